//! The survivor of a pair is isolated for a day and renews every lease many times. Then its partner
//! must be back in seconds, and the memory must not depend on the number of renewals
//! (docs/develop/promises.md, J).

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tests::cluster::{Cluster, NETWORK, status};
use tests::load::{Background, ExchangeKind, LoadOptions, Mix, Retransmit, Summary, run};
use tests::member::MemberProcess;
use tests::tier::{deadline, is_long};
use tests::wait;

/// Leases without a quorum last four hours, so clients renew them every two.
const MCLT: &str = "[cluster]\nmclt = \"4h\"\n";

/// The number of clients, and of the renewals of each.
struct Size {
    clients: u32,
    renewals: u64,
}

const SHORT: Size = Size { clients: 20_000, renewals: 2 };
/// The load of a million clients in a day.
const LONG: Size = Size { clients: 1_000_000, renewals: 12 };

/// The longest time from the start of the partner until both serve with a quorum and nothing is
/// left to merge.
const BACK_WITHIN: Duration = Duration::from_secs(30);
const RESIDENT_OCTETS_MAX: u64 = 1 << 30;

fn active(member: &MemberProcess) -> Option<f64> {
    member.metric("leasehold_addresses", &["state=\"active\""]).ok()?
}

fn is_back(member: &MemberProcess) -> Option<()> {
    // Each scrape counts a million leases, which would slow down the merge. So it comes last.
    if !member.is_ready() || status(member).ok()?["mode"] != "quorum" {
        return None;
    }
    let records = member.metric("leasehold_journal_unmerged_records", &[]).ok()??;
    (records == 0.0).then_some(())
}

// proves [AV-J1]
#[test]
#[ignore = "test-long/endurance: needs tens of thousands of leases"]
fn a_pairs_survivor_hands_over_a_day_of_renewals_in_seconds() -> Result<()> {
    let size = if is_long() { LONG } else { SHORT };
    let network = format!("{MCLT}{NETWORK}");
    let mut cluster = Cluster::start_with(2, false, &network)?;
    let acks = cluster.folder().join("acks");
    let mut options = LoadOptions::new(cluster.servers(), cluster.relay_address(1));
    options.outstanding = Some(512);
    options.retransmit = Retransmit::Every(Duration::from_secs(1));
    options.linger = deadline(Duration::from_secs(20));
    options.duration = Duration::from_secs(24 * 3600);
    options.clients = size.clients;
    options.count = Some(size.clients.into());
    options.acks = Some(acks.clone());
    content(&run(&options, &false.into())?)?;

    cluster.members[1].kill()?;
    let survivor = &cluster.members[0];
    wait::until("isolated member", wait::TIMEOUT, || {
        (survivor.metric("leasehold_mode", &["mode=\"isolated\""]).ok()?? == 1.0).then_some(())
    })?;
    options.work = Mix::only(ExchangeKind::Renew);
    options.leases = Some(acks);
    options.acks = None;
    options.count = Some(size.renewals * u64::from(size.clients));
    let renewing = Instant::now();
    content(&run(&options, &false.into())?)?;
    let renewed = renewing.elapsed();
    let alone = survivor.resident_octets()?;

    // Clients continue to renew while the partner comes back.
    options.count = None;
    options.rate = Some(500.0);
    let load = Background::start(options, None);
    let start = Instant::now();
    cluster.members[1].start()?;
    for member in &cluster.members {
        let left = deadline(BACK_WITHIN).saturating_sub(start.elapsed());
        wait::until("member that is back", left, || is_back(member))
            .with_context(|| cluster.last_words())?;
    }
    let took = start.elapsed();
    let summary = load.stop()?;
    content(&summary)?;
    ensure!(took.as_secs_f64() - summary.seconds < 1.0, "the load missed part of the return");
    let silent = summary.renew.as_ref().context("no client renewed")?.max_ms / 1000.0;
    let mut resident = alone;
    for member in &cluster.members {
        resident = resident.max(member.resident_octets()?);
        ensure!(active(member) == Some(size.clients.into()), "{:?} are active", active(member));
    }
    println!(
        "{} clients, {} renewals each in {renewed:.0?}; both are back after {took:.1?}, a client \
         waited {silent:.1} s at most; {} MiB, {} MiB while alone",
        size.clients,
        size.renewals,
        resident >> 20,
        alone >> 20
    );
    ensure!(resident < RESIDENT_OCTETS_MAX, "{resident} octets are resident");
    Ok(())
}

/// Checks that no client was refused, got no answer, or got the address of another one.
fn content(summary: &Summary) -> Result<()> {
    let Summary { duplicates, renewals_refused, lapsed, unfinished, .. } = summary;
    let troubles = [duplicates, renewals_refused, lapsed, unfinished];
    ensure!(troubles.iter().all(|count| **count == 0), "clients are not content: {summary:?}");
    Ok(())
}
