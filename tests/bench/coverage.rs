//! Measures the CPU time that relay coverage adds with 10,000 relay agents. Two pairs run on
//! loopback, one of them with `member.relay_coverage = false`, and get the load in turns.

use std::fmt::Write;
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::num::NonZeroU32;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use anyhow::{Result, ensure};
use tests::cluster::{Cluster, NETWORK, wait_until_redundant};
use tests::load::{self, LoadOptions};
use tests::wait;

use crate::measure::cluster_seconds;
use crate::report::{median, thousands};

const RELAYS: u32 = 10_000;
const FIRST_RELAY: Ipv4Addr = Ipv4Addr::new(127, 64, 0, 1);
const ROUNDS: usize = 8;
/// The members copy the changed paths once in this time.
const TURN: Duration = Duration::from_secs(5);
/// At this rate, every path changes in each turn, and the fewest clients share the cost of copying.
const STEADY_RATE: f64 = RELAYS as f64 / TURN.as_secs_f64();

struct Pair {
    cluster: Cluster,
    next_client: u32,
}

impl Pair {
    fn start(has_coverage: bool) -> Result<Pair> {
        let address = |offset| format!("\"{}\"", Ipv4Addr::from(FIRST_RELAY.to_bits() + offset));
        let relays = Vec::from_iter((0..RELAYS).map(address)).join(", ");
        let mut cluster = Cluster::unformed(2, false)?;
        for member in &mut cluster.members {
            member.set_environment("LEASEHOLD_MEMBER__RELAY_COVERAGE", &has_coverage.to_string());
        }
        let cluster = cluster.started(&NETWORK.replace("\"127.0.1.1\"", &relays))?;
        wait_until_redundant(&cluster)?;
        let mut pair = Pair { cluster, next_client: 0 };
        pair.serve(None)?;
        let expected = if has_coverage { RELAYS as usize } else { 0 };
        wait::success(|| {
            let listed =
                pair.cluster.members[0].succeed(&["cluster", "relays", "--output", "csv"])?;
            let covered = listed.matches(",covered,").count();
            ensure!(covered == expected, "{covered} relay agents are covered");
            Ok(())
        })?;
        Ok(pair)
    }

    /// Gives it the load of one turn. Returns the number of served clients.
    fn serve(&mut self, rate: Option<f64>) -> Result<f64> {
        let port = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?.local_addr()?.port();
        let options = LoadOptions {
            giaddrs: NonZeroU32::new(RELAYS),
            rate,
            duration: TURN,
            first_client: self.next_client,
            ..LoadOptions::new(self.cluster.servers(), SocketAddrV4::new(FIRST_RELAY, port))
        };
        let summary = load::run(&options, &AtomicBool::new(false))?;
        ensure!(summary.drop_percent < 1.0, "{} exchanges were dropped", summary.drops);
        self.next_client += u32::try_from(summary.started)?;
        Ok(summary.done as f64)
    }

    fn seconds(&self) -> Result<f64> {
        cluster_seconds(&self.cluster)
    }
}

/// Returns the microseconds per client of each pair. Work after its turn counts too.
fn round(pairs: &mut [Pair; 2], first: usize, rate: Option<f64>) -> Result<[f64; 2]> {
    let (before, mut clients) = ([pairs[0].seconds()?, pairs[1].seconds()?], [0.0; 2]);
    for turn in [first, 1 - first] {
        clients[turn] = pairs[turn].serve(rate)?;
    }
    let cost = |it: usize| pairs[it].seconds().map(|now| (now - before[it]) * 1e6 / clients[it]);
    Ok([cost(0)?, cost(1)?])
}

/// Returns the part's table as Markdown.
pub(crate) fn measure() -> Result<String> {
    let mut text = format!(
        "### Relay coverage\n\n| {} relay agents | µs per client without | with | median ratio | \
         ratios of the rounds |\n|---|---:|---:|---:|---|\n",
        thousands(RELAYS.into())
    );
    let steady = format!("{} clients per second", thousands(STEADY_RATE));
    for (name, rate) in [("peak load", None), (&steady[..], Some(STEADY_RATE))] {
        let mut pairs = [Pair::start(false)?, Pair::start(true)?];
        let rounds = (0..ROUNDS).map(|number| round(&mut pairs, number % 2, rate));
        let rounds = rounds.collect::<Result<Vec<_>>>()?;
        let [without, with] = [0, 1].map(|side| median(rounds.iter().map(|costs| costs[side])));
        let ratios = Vec::from_iter(rounds.iter().map(|[without, with]| with / without));
        let all = Vec::from_iter(ratios.iter().map(|ratio| format!("{ratio:.2}"))).join(" ");
        writeln!(text, "| {name} | {without:.0} | {with:.0} | {:.3} | {all} |", median(&ratios))?;
    }
    Ok(text + "\n")
}
