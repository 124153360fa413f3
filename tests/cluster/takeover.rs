//! The leader is killed many times under load: no promise may be lost, and clients may wait only
//! for a short time.

use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use tests::check::check;
use tests::cluster::Cluster;
use tests::load::{Ack, Background, LoadOptions, Retransmit, read_acks, service_gap};
use tests::tier::{deadline, is_long};
use tests::wait;

/// The number of DHCPACKs that must follow each kill. They show that the cluster serves again.
const ACKS_BETWEEN: u64 = 200;
/// The last DHCPACK of a killed member may be recorded so long before or after the time of the
/// kill.
const KILL_SEEN: Duration = Duration::from_millis(300);
/// The longest permitted median of the times without a DHCPACK after a kill, for clients that
/// retransmit every 100 ms.
const MEDIAN_GAP_MAX: Duration = Duration::from_secs(1);

fn kill_count() -> u64 {
    if is_long() { 20 } else { 8 }
}

fn wall_us() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_micros() as u64)
}

/// Waits until the ACK file has so many further lines. Each has more than 100 octets.
fn wait_for_acks(path: &Path, more: u64) -> Result<()> {
    let length = || std::fs::metadata(path).map_or(0, |file| file.len());
    let start = length();
    wait::until("service after the kill", wait::TIMEOUT, || {
        (length() > start + more * 100).then_some(())
    })
}

// proves [AV-Q1]
#[test]
#[ignore = "test-system/load: generates load"]
fn no_acked_binding_is_lost_when_the_leader_is_killed_repeatedly() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    let acks_path = cluster.folder().join("acks");
    let mut options = LoadOptions::new(cluster.servers(), cluster.relay_address(1));
    options.rate = Some(500.0);
    // The retransmissions of 5,000 clients would overload the light build.
    options.outstanding = Some(if is_long() { 5_000 } else { 250 });
    options.duration = Duration::from_secs(3600);
    options.retransmit = Retransmit::Every(Duration::from_millis(100));
    options.linger = deadline(Duration::from_secs(10));
    options.acks = Some(acks_path.clone());
    let load = Background::start(options, None);
    wait_for_acks(&acks_path, ACKS_BETWEEN)?;

    let mut kills = Vec::new();
    for _ in 0..kill_count() {
        let leader = cluster.leader()?;
        let at = wall_us();
        cluster.members[leader].kill()?;
        kills.push(at);
        wait_for_acks(&acks_path, ACKS_BETWEEN)
            .with_context(|| format!("after the kill of m{}", leader + 1))
            .with_context(|| cluster.last_words())?;
        cluster.members[leader].start()?;
        cluster.wait_ready()?;
    }

    let summary = load.stop()?;
    cluster.wait_ready()?;
    cluster.wait_level()?;
    let acks = read_acks(&acks_path)?;
    assert_nothing_lost(&cluster, &acks)?;
    assert_service_went_on(&acks, &kills)?;
    ensure!(summary.duplicates == 0, "{} addresses had two clients", summary.duplicates);
    ensure!(summary.unfinished == 0, "{} clients were never served", summary.unfinished);
    Ok(())
}

fn assert_nothing_lost(cluster: &Cluster, acks: &[Ack]) -> Result<()> {
    let listings =
        cluster.members.iter().map(|member| member.leases()).collect::<Result<Vec<_>>>()?;
    let checked = check(acks, &listings, wall_us() / 1_000_000);
    let shown: Vec<String> = checked.violations.iter().take(20).map(|v| v.to_string()).collect();
    ensure!(
        checked.violations.is_empty(),
        "{} violations, the first of them:\n{}",
        checked.violations.len(),
        shown.join("\n")
    );
    ensure!(checked.promises as u64 >= kill_count() * ACKS_BETWEEN / 2, "{checked:?}");
    Ok(())
}

fn assert_service_went_on(acks: &[Ack], kills: &[u64]) -> Result<()> {
    let mut gaps: Vec<Duration> = kills
        .iter()
        .map(|at| service_gap(acks, *at, KILL_SEEN).context("no ACK near a kill"))
        .collect::<Result<_>>()?;
    gaps.sort_unstable();
    let median = gaps[gaps.len() / 2];
    println!("service gaps of {} kills: median {median:?}, all {gaps:?}", kills.len());
    ensure!(median < deadline(MEDIAN_GAP_MAX), "the median service gap is {median:?}: {gaps:?}");
    Ok(())
}
