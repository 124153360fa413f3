//! Measures new clients while twice as many come as the servers can serve.
//!
//! The speed of the machine changes within seconds. So a round has several turns, each with a peak and
//! an overload on fresh servers. The generator shares the cores, so it saves CPU time by `--joined`. The
//! table has the load that it did offer.
//!
//! The rate counts only exchanges that were completed during the load. The p99 covers all completed
//! exchanges, from the onset until the queues have drained.

use std::fmt::Write;
use std::time::Duration;

use anyhow::Result;

use crate::bindings::large_network;
use crate::case::{Case, Lab};
use crate::measure::{self, Measure, Sample};
use crate::report::thousands;

/// The turns of a round.
const TURNS: usize = 3;
/// The most exchanges that the generator can have in flight.
const OUTSTANDING_MAX: f64 = 65_535.0;
/// A client retransmits after this many seconds (RFC 2131 section 4.1).
const RETRANSMISSION_SECONDS: f64 = 4.0;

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
}

/// The rounds of one case.
pub(crate) struct Overload {
    case: &'static str,
    rounds: Vec<Round>,
}

/// Returns the generator's arguments for twice the `peak` rate.
fn twice(peak: f64) -> String {
    // Over half of the exchanges are dropped, and each occupies the generator until its timeout.
    let timeout = (OUTSTANDING_MAX / (1.4 * peak)).min(RETRANSMISSION_SECONDS);
    format!(
        "--rate {:.0} --outstanding {OUTSTANDING_MAX} --timeout {timeout:.2}s \
         --linger {RETRANSMISSION_SECONDS}s",
        2.0 * peak
    )
}

pub(crate) fn measure(lab: &Lab, case: &Case, duration: Duration, rounds: u32) -> Result<Overload> {
    let network = large_network(lab, "")?;
    let take = |arguments: &str| {
        let running = lab.start_with(case, &[("NETWORK", &*network)])?;
        let arguments = format!("--joined {arguments}");
        let arguments: Vec<String> = arguments.split(' ').map(str::to_owned).collect();
        measure::take_with(lab, case, &running, Measure::Dora512, &arguments, duration)
    };
    let cores = std::thread::available_parallelism()?.get() as f64;
    let cores_left = |sample: &Sample| cores - sample.generator_us * sample.rate / 1e6;
    let round = |_| {
        let mut round = Round::default();
        for _ in 0..TURNS {
            let peak = take("--outstanding 512 --linger 1ms")?;
            let overload = take(&twice(peak.rate))?;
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
         | CPU time left by the generator, of that at the peak |\n|---|---:|---:|---:|---:|---:|---:|"
    );
    for Overload { case, rounds } in measured {
        for Round { peak, offered, completed, p99_ms, late, cpu_left } in rounds {
            let (offered, completed, peak) = (offered / peak, completed / peak, thousands(*peak));
            let _ = writeln!(
                out,
                "| {case} | {peak} | {offered:.2} | {completed:.2} | {p99_ms:.0} | {late:.3} \
                 | {cpu_left:.2} |"
            );
        }
    }
    let _ = writeln!(out);
}
