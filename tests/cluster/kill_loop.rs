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
const LONG: Size = Size { starts: 200, log_octets: 100 << 20 };

fn octets_in(folder: &Path) -> u64 {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.metadata().ok()).map(|file| file.len()).sum()
}

#[test]
#[ignore = "test-long/endurance: needs tens of thousands of leases"]
fn a_member_with_a_large_log_serves_after_each_kill() -> Result<()> {
    let mut cluster = Cluster::start(1, false)?;
    let client = Client::new(0xff00_0001);
    let relay = cluster.relay(2, 0)?;
    let address = client.obtain(&relay)?.yiaddr;
    let mut options = LoadOptions::new(cluster.servers(), cluster.relay_address(1));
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
        wait::until("large log", 2 * TIMEOUT, || (octets_in(&log) > log_octets).then_some(()))?;
        // The member does some work every second. So each round kills it at another moment of the
        // second.
        wait::hold(Duration::from_millis(number * 37 % 1000));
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
