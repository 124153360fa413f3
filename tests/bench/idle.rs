//! The part `idle`: CPU time and disk writes of a cluster without clients. A case and its baseline
//! are observed during the same seconds.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::Result;

use crate::bindings::written;
use crate::case::{Case, Lab, RunningCase};
use crate::measure::servers_seconds;
use crate::report::{median, ratios};

/// A round is this many times `--duration`, because CPU time is counted in steps of 10 ms.
pub(crate) const STRETCH: u32 = 10;
/// The work of forming the cluster ends within this time.
const SETTLE: Duration = Duration::from_secs(5);

const HEAD: &str = "### Idle members, all together\n\n\
    | server | CPU, % of a core | disk writes, KiB per second |\n|---|---:|---:|\n";

/// CPU time in hundredths of a second, and KiB written.
type Usage = [f64; 2];

/// The table rows of one case.
pub(crate) struct Rows {
    own: String,
    /// The baseline's usage and the ratios to it.
    baseline: Option<String>,
}

/// Measures a case and its baseline, if the group has one.
pub(crate) fn measure(lab: &Lab, group: &[Case], duration: Duration, rounds: u32) -> Result<Rows> {
    let labs = (0..group.len()).map(|number| lab.further(number)).collect::<Result<Vec<_>>>()?;
    let running = labs.iter().zip(group).map(|(lab, case)| lab.start(case));
    let running = running.collect::<Result<Vec<_>>>()?;
    sleep(SETTLE);
    let rounds = (0..rounds).map(|_| per_second(&running, STRETCH * duration));
    let rounds = rounds.collect::<Result<Vec<_>>>()?;
    let row = |at: usize, name: &str| {
        let [cpu, disk] = [0, 1].map(|column| median(rounds.iter().map(|it| it[at][column])));
        format!("| {name} | {cpu:.2} | {disk:.1} |\n")
    };
    let baseline = group.get(1).map(|baseline| {
        let [cpu, disk] =
            [0, 1].map(|column| ratios(rounds.iter().map(|it| [it[0][column], it[1][column]])));
        row(1, baseline.name) + &format!("| this build relative to it | {cpu} | {disk} |\n")
    });
    Ok(Rows { own: row(0, group[0].title), baseline })
}

pub(crate) fn tables(out: &mut String, details: &mut String, measured: &[Rows]) {
    out.extend([HEAD, &measured.iter().map(|rows| &*rows.own).collect::<String>(), "\n"]);
    let baselines: String = measured.iter().filter_map(|rows| rows.baseline.as_deref()).collect();
    if !baselines.is_empty() {
        details.extend([HEAD, &baselines, "\n"]);
    }
}

fn per_second(running: &[RunningCase<'_>], duration: Duration) -> Result<Vec<Usage>> {
    let read = || running.iter().map(usage).collect::<Result<Vec<_>>>();
    let (before, start) = (read()?, Instant::now());
    sleep(duration);
    let (after, seconds) = (read()?, start.elapsed().as_secs_f64());
    let both = before.iter().zip(after);
    Ok(both.map(|(before, after)| [0, 1].map(|at| (after[at] - before[at]) / seconds)).collect())
}

fn usage(running: &RunningCase<'_>) -> Result<Usage> {
    let bytes = running.processes()?.iter().map(|(_, id)| written(*id)).sum::<Result<u64>>()?;
    Ok([100.0 * servers_seconds(running)?, bytes as f64 / 1024.0])
}
