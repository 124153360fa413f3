//! A member with a large log is killed many times while it writes and purges the log. It must serve
//! after each start.

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::Cluster;
use tests::load::{Background, LoadOptions, Retransmit};
use tests::packet::kind;
use tests::tier::is_long;
use tests::wait::{self, TIMEOUT};

/// The number of starts, and the size of the log at each of them.
struct Size {
    starts: u64,
    log_octets: u64,
}

const SHORT: Size = Size { starts: 5, log_octets: 20 << 20 };
const LONG: Size = Size { starts: 210, log_octets: 100 << 20 };
/// One of so many kills waits for a purge. Most runs of the member are too short for one.
const STARTS_PER_PURGE: u64 = 21;

fn octets_in(folder: &Path) -> u64 {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.metadata().ok()).map(|file| file.len()).sum()
}

/// Waits as long as the log grows, because its rate depends on the machine.
fn wait_for_size(log: &Path, octets: u64) -> Result<()> {
    let mut size = octets_in(log);
    while size <= octets {
        size = wait::until("larger log", 2 * TIMEOUT, || {
            Some(octets_in(log)).filter(|now| *now > octets.min(size + (1 << 20)))
        })
        .with_context(|| format!("the log reached only {} MiB", size >> 20))?;
    }
    Ok(())
}

/// Waits until the log has shrunk by more than a flush of its write buffer explains.
fn wait_for_purge(log: &Path) -> Result<()> {
    let mut largest = 0;
    wait::until("purge", 3 * TIMEOUT, || {
        let size = octets_in(log);
        largest = size.max(largest);
        (largest - size > 16 << 20).then_some(())
    })
}

#[test]
#[ignore = "test-long/endurance: needs tens of thousands of leases"]
fn a_member_with_a_large_log_serves_after_each_kill() -> Result<()> {
    let mut cluster = Cluster::start(1, false)?;
    let client = Client::new(0xff00_0001);
    let relay = cluster.relay(2, 0)?;
    let address = client.obtain(&relay)?.yiaddr;
    let mut options = LoadOptions::new(cluster.servers(), cluster.relay_address(1));
    // The log is purged every minute, except for a fixed number of entries. Renewals make large
    // entries, because admission control does not pace them.
    options.work = "dora=1,renew=9".parse().map_err(anyhow::Error::msg)?;
    options.outstanding = Some(4096);
    options.duration = Duration::from_secs(24 * 3600);
    options.clients = 100_000;
    options.retransmit = Retransmit::Every(Duration::from_millis(500));
    options.linger = Duration::from_secs(20);
    let load = Background::start(options, None);
    let log = cluster.members[0].data_dir().join("log");
    let Size { starts, log_octets } = if is_long() { LONG } else { SHORT };
    let (mut smallest, mut slowest) = (u64::MAX, Duration::ZERO);
    for number in 0..starts {
        wait_for_size(&log, log_octets)?;
        // The member does some work every second. So each round kills it at another moment of the
        // second.
        wait::hold(Duration::from_millis(number * 37 % 1000));
        if (number + 1) % STARTS_PER_PURGE == 0 {
            wait_for_purge(&log)?;
        }
        smallest = smallest.min(octets_in(&log));
        let member = &mut cluster.members[0];
        member.kill()?;
        let start = Instant::now();
        member.start()?;
        wait::until("ready member", TIMEOUT, || member.is_ready().then_some(()))
            .with_context(|| format!("start {number}: {}", member.last_words()))?;
        let ack = relay
            .exchange(&client.request_extension(address), TIMEOUT)
            .with_context(|| format!("start {number}: {}", member.last_words()))?;
        ensure!((ack.kind(), ack.yiaddr) == (kind::ACK, address), "start {number}: {ack:?}");
        slowest = slowest.max(start.elapsed());
    }
    let summary = load.stop()?;
    ensure!(summary.duplicates == 0, "{} addresses had two clients", summary.duplicates);
    println!(
        "{starts} starts with a log of {} MiB or more, the slowest served after {slowest:.1?}",
        smallest >> 20
    );
    Ok(())
}
