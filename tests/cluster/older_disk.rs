//! A member starts with an older state of its disk, as after a snapshot of its virtual machine was
//! restored. With a witness it must recover by itself. In a pair it must stop, and must not prevent
//! a partner-down (docs/develop/promises.md, R1).

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::wait::{self, TIMEOUT};

/// The members record every 10 s what they know of each other's disks. They compare a disk with
/// what they knew 10 s earlier.
const KNOWN_WELL: Duration = Duration::from_secs(21);

pub(crate) fn copy(from: &Path, to: &Path) -> Result<()> {
    let status = Command::new("cp").arg("-a").arg(from).arg(to).status()?;
    ensure!(status.success(), "cannot copy {}", from.display());
    Ok(())
}

/// Waits until a member reports this mode, which includes the reason if the member is silent.
pub(crate) fn in_mode(member: &MemberProcess, mode: &str) -> Result<()> {
    wait::until(&format!("{} {mode}", member.name), TIMEOUT, || {
        let said = member.succeed(&["cluster", "status"]).ok()?;
        said.contains(mode).then_some(())
    })
    .with_context(|| member.last_words())
}

/// Waits until a rolled-back member has a quorum, and holds addresses for its lost journal.
pub(crate) fn has_recovered(member: &MemberProcess) -> Result<()> {
    in_mode(member, "cannot be reassigned until")?;
    in_mode(member, "mode       quorum")?;
    let set_aside = member.data_dir().join("damaged").read_dir()?.flatten();
    let has_both =
        |folder: &Path| ["log", "ledger-current"].iter().all(|name| folder.join(name).exists());
    ensure!(set_aside.map(|entry| entry.path()).any(|folder| has_both(&folder)));
    Ok(())
}

/// Stops the second server and copies its disk, runs it for a while, and then restores the copy.
fn set_back(cluster: &mut Cluster) -> Result<()> {
    let data = cluster.members[1].data_dir();
    let older = cluster.folder().join("older");
    cluster.members[1].stop()?;
    copy(&data, &older)?;
    cluster.members[1].start()?;
    cluster.wait_ready()?;
    Client::new(2).obtain(&cluster.relay(1, 1)?)?;
    wait::hold(KNOWN_WELL);
    cluster.members[1].stop()?;
    std::fs::remove_dir_all(&data)?;
    copy(&older, &data)?;
    cluster.members[1].start()
}

// proves [AV-R1]
#[test]
fn a_member_with_an_older_disk_recovers_and_the_others_go_on() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    set_back(&mut cluster)?;
    has_recovered(&cluster.members[1])?;
    ensure!(cluster.members[1].leases()?.leases.len() == 1, "it has the lease that it had lost");
    for place in [0, 2] {
        ensure!(cluster.members[place].is_ready(), "{}", cluster.members[place].last_words());
    }
    Client::new(3).obtain(&cluster.relay(1, 0)?)?;
    Ok(())
}

#[test]
fn a_pair_goes_on_without_the_member_with_an_older_disk() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    let client = Client::new(1);
    let address = client.obtain(&cluster.relay(1, 0)?)?.yiaddr;
    set_back(&mut cluster)?;
    in_mode(&cluster.members[1], "silent (replaced)")?;
    let survivor = &cluster.members[0];
    in_mode(survivor, "isolated")?;
    let relay = cluster.relay(1, 0)?;
    let renew = || relay.exchange(&client.request_extension(address), TIMEOUT);
    ensure!(renew()?.kind() == kind::ACK);

    // The process of the silent member still runs, and the operator need not stop it. The command
    // may fail at first, because the survivor had contact with it a moment ago.
    wait::until("partner-down", TIMEOUT, || {
        survivor.succeed(&["cluster", "partner-down", "--yes"]).ok()
    })?;
    in_mode(survivor, "sole")?;
    ensure!(renew()?.kind() == kind::ACK);
    Ok(())
}
