//! The part `journal`: a partner returns to a server that has granted many leases without it.

use std::net::SocketAddrV4;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::sleep;
use std::time::{Duration, Instant};

use ::tests::load::{LoadOptions, Summary, run};
use anyhow::{Context, Result, ensure};

use crate::bindings::{fill, large_network};
use crate::case::{Case, Lab};
use crate::measure::RELAY;
use crate::report::thousands;

const SURVIVOR: &str = "server1";
const PARTNER: &str = "server2";
const RENEWALS_PER_SECOND: f64 = 2_000.0;
/// The duration of the renewals before the partner starts, and after the journal is gone.
const MARGIN: Duration = Duration::from_secs(3);
const MERGE_LIMIT: Duration = Duration::from_secs(300);
const GAP_MAX: Duration = Duration::from_secs(5);

pub(crate) const HEAD: &str = "### A partner returns\n\n\
    | journal records | replicated after | longest time without a DHCPACK | renewals | \
    unanswered | p99 |\n|---:|---:|---:|---:|---:|---:|\n";

/// Returns a row of the table.
pub(crate) fn measure(lab: &Lab, case: &Case, leases: u32) -> Result<String> {
    let network = large_network(lab, "")?;
    let running = lab.start_with(case, &[("NETWORK", &network)])?;
    lab.drive(case, &["kill", PARTNER])?;
    let acks = running.file("journal-acks");
    fill(lab, case, &running, leases, &["--acks", &acks.display().to_string()])?;
    let records = unmerged(lab, case)?;
    ensure!(records >= f64::from(leases), "the journal has only {records} records");

    // Clients renew by unicast, so the partner cannot answer for the survivor.
    let survivor: SocketAddrV4 = running.targets()?.first().context("no server")?.parse()?;
    let options = LoadOptions {
        work: "renew".parse().map_err(anyhow::Error::msg)?,
        leases: Some(acks),
        rate: Some(RENEWALS_PER_SECOND),
        outstanding: Some(60_000),
        duration: MERGE_LIMIT + 2 * MARGIN,
        ..LoadOptions::new(vec![survivor], RELAY.parse()?)
    };
    let stop = AtomicBool::new(false);
    let (merged, renewals) = std::thread::scope(|scope| {
        let load = scope.spawn(|| lab.namespace("load").run(|| run(&options, &stop)));
        sleep(MARGIN);
        let merged = return_partner(lab, case);
        sleep(MARGIN);
        stop.store(true, Ordering::Relaxed);
        (merged, load.join().expect("the load does not panic"))
    });
    let (merged, renewals) = (merged?, renewals?);
    let held = lab.metric(case, PARTNER, "leasehold_addresses", &["state=\"active\""])?;
    ensure!(held >= records, "the partner has only {held} of {records} leases");
    row(records, merged, &renewals)
}

fn unmerged(lab: &Lab, case: &Case) -> Result<f64> {
    lab.metric(case, SURVIVOR, "leasehold_journal_unmerged_records", &[])
}

/// Starts the partner, and returns the time until the survivor's journal is empty.
fn return_partner(lab: &Lab, case: &Case) -> Result<Duration> {
    let start = Instant::now();
    lab.drive(case, &["again", PARTNER])?;
    while unmerged(lab, case)? > 0.0 {
        ensure!(start.elapsed() < MERGE_LIMIT, "the journal is not merged in {MERGE_LIMIT:?}");
        sleep(Duration::from_millis(500));
    }
    Ok(start.elapsed())
}

fn row(records: f64, merged: Duration, renewals: &Summary) -> Result<String> {
    let gap = Duration::from_secs_f64(renewals.longest_gap_ms / 1e3);
    ensure!(gap <= GAP_MAX, "no renewal was answered for {gap:.1?}; the merge took {merged:.1?}");
    ensure!(renewals.naks == 0, "{} renewals were refused", renewals.naks);
    let latency = renewals.renew.as_ref().context("no renewal was answered")?;
    Ok(format!(
        "| {} | {:.1} s | {:.2} s | {} | {} | {:.0} ms |\n",
        thousands(records),
        merged.as_secs_f64(),
        gap.as_secs_f64(),
        thousands(renewals.started as f64),
        thousands(renewals.drops as f64),
        latency.p99_ms,
    ))
}
