//! Queries by time after a restore, when the lease clock is behind the time of day.

use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Result, ensure};
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::member::MemberProcess;
use tests::wait;

/// The minimum age of the backup. It is more than twice [`TOLERANCE`].
const BACKUP_AGE: Duration = Duration::from_secs(10);
/// Covers the rounding of both clocks, and the time that a reply takes.
const TOLERANCE: Duration = Duration::from_secs(4);

/// Returns a cluster whose second member was restored from a backup of the first.
fn restored_cluster() -> Result<Cluster> {
    let mut cluster = Cluster::unformed(2, false)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::serve_ipv6)?;
    cluster.members[0].start()?;
    cluster.members[0].succeed(&["cluster", "init"])?;
    let network = NETWORK.replace("10.31.255.0", "10.16.1.99");
    cluster.apply(&(network.replace("/8\"]", "/8\", \"::1/128\"]") + NETWORK6))?;
    cluster.wait_ready()?;
    let file = cluster.folder().join("backup").display().to_string();
    cluster.members[0].succeed(&["cluster", "backup", &file, "--no-password"])?;
    cluster.members[0].kill()?;
    std::thread::sleep(BACKUP_AGE);

    let member = &mut cluster.members[1];
    let config = member.config_path().display().to_string();
    member.succeed(&["cluster", "restore", &file, "--config", &config, "--yes"])?;
    member.start()?;
    wait::success(|| member.succeed(&["cluster", "resume", "--yes"]).map(drop))?;
    cluster.wait_ready()?;
    Ok(cluster)
}

// proves [B-10] [Y-27]
#[test]
fn start_and_end_times_refer_to_the_local_clock_after_a_restore() -> Result<()> {
    let cluster = restored_cluster()?;
    let before = (UNIX_EPOCH.elapsed()? - TOLERANCE).as_secs();
    let address = Client::new(1).obtain(&cluster.relay(1, 1)?)?.yiaddr;
    let address6 = Client6::new(1).obtain(&cluster.relay6(1)?)?.addresses()[0].address;
    let after = (UNIX_EPOCH.elapsed()? + TOLERANCE).as_secs();

    let member = &cluster.members[1];
    for (server, address) in [
        (member.addresses.leasequery.to_string(), address.to_string()),
        (cluster.servers6()[1].to_string(), address6.to_string()),
    ] {
        for (times, is_listed) in [
            (format!("--start-time {before}"), true),
            (format!("--start-time {before} --end-time {after}"), true),
            (format!("--end-time {before}"), false),
            (format!("--start-time {after}"), false),
        ] {
            let line = format!("leasequery --server {server} --all {times}");
            let output = member.command(&line.split(' ').collect::<Vec<_>>())?;
            let found = String::from_utf8_lossy(&output.stdout).contains(&address);
            // The server may lack leases, so no reply is complete.
            ensure!((found, output.status.code()) == (is_listed, Some(1)), "{line}: {output:?}");
        }
    }
    Ok(())
}
