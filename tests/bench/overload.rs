//! Measures new clients and renewals while three times the peak rate of new clients is offered.
//!
//! The speed of the machine changes within seconds. So a round has several turns, each with a peak and
//! an overload on fresh servers. The generator shares the cores, so it saves CPU time by `--joined`. The
//! table has the load that it did offer.
//!
//! The rate counts only exchanges that were completed during the load. The p99 covers all completed
//! exchanges, from the onset until the queues have drained.

use std::fmt::Write;
use std::process::{Child, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use crate::bindings::large_network;
use crate::case::{Case, Lab, RunningCase};
use crate::measure::{self, Measure, Sample};
use crate::report::thousands;

/// The turns of a round.
const TURNS: usize = 3;
/// The most exchanges that the generator can have in flight.
const OUTSTANDING_MAX: f64 = 65_535.0;
/// A client retransmits after this many seconds (RFC 2131 section 4.1).
const RETRANSMISSION_SECONDS: f64 = 4.0;

/// The offered rate, as a multiple of the peak.
const FACTOR: f64 = 3.0;
/// The renewals per second during the overload, and the number of clients that send them.
const RENEWALS_PER_SECOND: u32 = 500;
const RENEWING_CLIENTS: u32 = 5_000;
/// The port of their relay agent, because the new clients use port 67.
const RENEWAL_RELAY: &str = "10.16.0.2:6767";

/// New clients per second in one round, as the mean of its turns.
#[derive(Default)]
struct Round {
    peak: f64,
    offered: f64,
    completed: f64,
    /// The latency of the exchanges that were completed under overload.
    p99_ms: f64,
    /// Replies that no client waited for, as a share of the completed exchanges. The p99 omits them.
    late: f64,
    /// The CPU time that the generator leaves to the servers, as a share of that at the peak.
    cpu_left: f64,
    /// The latency of the renewals that were answered under overload.
    renewals_p99_ms: f64,
    unanswered_renewals_percent: f64,
}

/// The rounds of one case.
pub(crate) struct Overload {
    case: &'static str,
    rounds: Vec<Round>,
}

/// Returns the generator's arguments for [`FACTOR`] times the `peak` rate.
fn overloading(peak: f64) -> String {
    // Most exchanges are not answered, and each of those occupies the generator until its timeout.
    let timeout = (OUTSTANDING_MAX / ((FACTOR - 0.6) * peak)).min(RETRANSMISSION_SECONDS);
    format!(
        "--rate {:.0} --outstanding {OUTSTANDING_MAX} --timeout {timeout:.2}s \
         --linger {RETRANSMISSION_SECONDS}s",
        FACTOR * peak
    )
}

fn words(arguments: &str) -> Vec<String> {
    arguments.split_whitespace().map(str::to_owned).collect()
}

/// Gives leases to some clients, and starts a second generator that renews them.
fn start_renewals(lab: &Lab, running: &RunningCase<'_>, duration: Duration) -> Result<Child> {
    let start = |arguments: String, file_option: &str| {
        let mut command = lab.generator();
        command.args(["run", "--relay", RENEWAL_RELAY, "--giaddrs", "1"]).args(words(&arguments));
        command.args(running.targets()?.iter().flat_map(|target| ["--server", target]));
        command.arg(file_option).arg(running.file("renewing-clients"));
        command.stdout(Stdio::piped()).spawn().context("cannot run the generator")
    };
    summary_of(start(format!("--count {RENEWING_CLIENTS} --first-client 900000000"), "--acks")?)?;
    let load = format!(
        "--work renew --rate {RENEWALS_PER_SECOND} --duration {}ms \
         --timeout {RETRANSMISSION_SECONDS}s --linger {RETRANSMISSION_SECONDS}s",
        duration.as_millis()
    );
    start(load, "--leases")
}

/// Waits for a generator, and returns its summary.
fn summary_of(generator: Child) -> Result<Value> {
    let output = generator.wait_with_output()?;
    ensure!(output.status.success(), "the generator of the renewals failed");
    serde_json::from_slice(&output.stdout).context("the summary of the renewals")
}

pub(crate) fn measure(lab: &Lab, case: &Case, duration: Duration, rounds: u32) -> Result<Overload> {
    let network = large_network(lab, "")?;
    let start = || lab.start_with(case, &[("NETWORK", &*network)]);
    let take = |running: &RunningCase<'_>, arguments: &str| {
        let arguments = words(&format!("--joined {arguments}"));
        measure::take_with(lab, case, running, Measure::Dora512, &arguments, duration)
    };
    let cores = std::thread::available_parallelism()?.get() as f64;
    let cores_left = |sample: &Sample| cores - sample.generator_us * sample.rate / 1e6;
    let round = |_| {
        let mut round = Round::default();
        for _ in 0..TURNS {
            let peak = take(&start()?, "--outstanding 512 --linger 1ms")?;
            let running = start()?;
            let renewing = start_renewals(lab, &running, duration)?;
            let overload = take(&running, &overloading(peak.rate));
            let renewals = summary_of(renewing)?;
            let overload = overload?;
            let number = |value: &Value| value.as_f64().unwrap_or(f64::NAN) / TURNS as f64;
            round.renewals_p99_ms += number(&renewals["renew"]["p99_ms"]);
            round.unanswered_renewals_percent += number(&renewals["drop_percent"]);
            round.late += overload.extra_replies / overload.done / TURNS as f64;
            round.cpu_left += cores_left(&overload) / cores_left(&peak) / TURNS as f64;
            round.p99_ms += overload.p99_ms / TURNS as f64;
            round.peak += peak.rate / TURNS as f64;
            round.offered += overload.offered / TURNS as f64;
            round.completed += overload.rate_under_load / TURNS as f64;
        }
        Ok(round)
    };
    Ok(Overload { case: case.name, rounds: (0..rounds).map(round).collect::<Result<_>>()? })
}

pub(crate) fn table(out: &mut String, measured: &[Overload]) {
    // Writing to a String does not fail.
    let _ = writeln!(
        out,
        "### New clients per second under overload\n\n\
         | server | peak | offered, of the peak | completed, of the peak | their p99 ms \
         | replies after the timeout, of the completed \
         | CPU time left by the generator, of that at the peak \
         | renewals: p99 ms | renewals: unanswered, % |\n\
         |---|---:|---:|---:|---:|---:|---:|---:|---:|"
    );
    for Overload { case, rounds } in measured {
        for round @ Round { peak, offered, completed, p99_ms, late, cpu_left, .. } in rounds {
            let (offered, completed, peak) = (offered / peak, completed / peak, thousands(*peak));
            let _ = writeln!(
                out,
                "| {case} | {peak} | {offered:.2} | {completed:.2} | {p99_ms:.0} | {late:.3} \
                 | {cpu_left:.2} | {:.0} | {:.1} |",
                round.renewals_p99_ms, round.unanswered_renewals_percent
            );
        }
    }
    let _ = writeln!(out);
}
