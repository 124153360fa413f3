//! The parts `everyday` and `latency`: new clients at fixed rates.
//!
//! Only one case runs at a time, and its CPU time counts only during the load. At a low rate, the
//! heartbeats between the turns of [`crate::turns`] would be a large part of the result.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::case::{Case, KEA_PAIR, Lab};
use crate::chart::{Curve, Point};
use crate::measure::{self, Measure, Sample};
use crate::report::{self, median, ratios, thousands};

pub(crate) const EVERYDAY: [u32; 1] = [1_000];
pub(crate) const RISING: [u32; 10] =
    [250, 500, 1_000, 2_000, 4_000, 8_000, 12_000, 16_000, 24_000, 32_000];

pub(crate) const WARM_UP: Duration = Duration::from_secs(1);
/// A load ends after this many clients, so that all loads together fit into the pool.
const MAX_CLIENTS: u32 = 100_000;

/// The samples of one case in one round, by offered rate.
pub(crate) struct Sweep {
    round: u32,
    case: &'static str,
    samples: Vec<(u32, Sample)>,
}

/// Offers these rates to a fresh server, up to the first that it does not sustain.
pub(crate) fn sweep(
    lab: &Lab,
    case: &Case,
    rates: &[u32],
    duration: Duration,
    round: u32,
) -> Result<Sweep> {
    let running = lab.start(case)?;
    let offer = |step: u32, rate: u32, duration: Duration| {
        let arguments =
            [format!("--rate={rate}"), format!("--first-client={}", step * 2 * MAX_CLIENTS)];
        let duration = duration.min(Duration::from_secs(MAX_CLIENTS.into()) / rate);
        measure::take_with(lab, case, &running, Measure::Paced, &arguments, duration)
    };
    ensure!(offer(0, rates[0], WARM_UP)?.rate > 0.0, "nothing was answered");
    let mut samples = Vec::new();
    for (step, &rate) in (1..).zip(rates) {
        let sample = offer(step, rate, duration)?;
        eprintln!("{:24} {rate:>9} /s, p99 {:.2} ms", case.name, sample.p99_ms);
        ensure!(sample.duplicates == 0, "{} duplicate addresses", sample.duplicates);
        let is_last = !sustains(rate, &sample);
        samples.push((rate, sample));
        if is_last {
            break;
        }
    }
    Ok(Sweep { round, case: case.name, samples })
}

/// If more than 1% of the clients are not served, there is no p99 of all clients.
fn sustains(rate: u32, sample: &Sample) -> bool {
    sample.rate >= 0.99 * f64::from(rate)
}

/// Returns the samples of a case at one rate, with their rounds.
fn at<'a>(sweeps: &'a [Sweep], case: &str, rate: u32) -> impl Iterator<Item = (u32, &'a Sample)> {
    sweeps.iter().filter(move |sweep| sweep.case == case).filter_map(move |sweep| {
        let (_, sample) = sweep.samples.iter().find(|(offered, _)| *offered == rate)?;
        Some((sweep.round, sample))
    })
}

/// Writes the medians of each case at each rate.
pub(crate) fn table(out: &mut String, cases: &[Case], rates: &[u32], sweeps: &[Sweep]) {
    *out += "### New clients at a fixed rate\n\n\
             | server | offered per second | served per second | p50 ms | p99 ms | CPU µs per client |\n\
             |---|---:|---:|---:|---:|---:|\n";
    for Case { name, .. } in cases {
        for &rate in rates.iter().filter(|rate| at(sweeps, name, **rate).next().is_some()) {
            let of =
                |value: fn(&Sample) -> f64| median(at(sweeps, name, rate).map(|it| value(it.1)));
            *out += &format!(
                "| {name} | {} | {} | {:.2} | {:.2} | {:.0} |\n",
                thousands(rate.into()),
                thousands(of(|sample| sample.rate)),
                of(|sample| sample.p50_ms),
                of(|sample| sample.p99_ms),
                of(|sample| sample.server_us),
            );
        }
    }
    *out += "\n";
}

/// Writes the ratios of our cases to their baselines and to Kea's hot standby.
pub(crate) fn everyday_ratios(out: &mut String, cases: &[Case], sweeps: &[Sweep]) {
    *out += "| ratio: median, and each round | CPU per client | p50 | p99 |\n|---|---|---|---|\n";
    let rounds = |case| at(sweeps, case, EVERYDAY[0]);
    let values: [fn(&Sample) -> f64; 3] = [|it| it.server_us, |it| it.p50_ms, |it| it.p99_ms];
    for case in cases.iter().filter(|case| case.is_ours() || case.is_baseline()) {
        let others = case.baseline().map(|it| it.name).into_iter().chain([KEA_PAIR]);
        for other in others.filter(|other| rounds(*other).next().is_some()) {
            let cells = values.map(|value| everyday_ratio(sweeps, [case.name, other], value));
            *out += &format!("| {} to {other} | {} |\n", case.name, cells.join(" | "));
        }
    }
    *out += "\n";
}

fn everyday_ratio(sweeps: &[Sweep], [one, other]: [&str; 2], value: fn(&Sample) -> f64) -> String {
    ratios(at(sweeps, one, EVERYDAY[0]).filter_map(|(round, ours)| {
        let (_, theirs) = at(sweeps, other, EVERYDAY[0]).find(|(theirs, _)| *theirs == round)?;
        Some([ours, theirs].map(value))
    }))
}

/// Writes the page's table for the part `everyday`.
pub(crate) fn everyday_table(out: &mut String, cases: &[Case], sweeps: &[Sweep]) {
    *out += "### Everyday load\n\n";
    report::head(out, cases, "");
    let mut row = |title, value: fn(&Sample) -> f64, text: fn(f64) -> String| {
        report::row(out, cases, title, |case| {
            let value = median(at(sweeps, case.name, EVERYDAY[0]).map(|it| value(it.1)));
            value.is_finite().then(|| text(value))
        });
    };
    row("Served per second", |it| it.rate, thousands);
    row("Time to a lease, p50", |it| it.p50_ms, |ms| format!("{ms:.1} ms"));
    row("Time to a lease, p99", |it| it.p99_ms, |ms| format!("{ms:.1} ms"));
    row("CPU time per client", |it| it.server_us, |us| format!("{} µs", thousands(us)));
    report::row(out, cases, "CPU time relative to Kea's hot standby", |case| {
        let kea = cases.iter().find(|other| case.is_compared_with(other))?;
        Some(everyday_ratio(sweeps, [case.name, kea.name], |it| it.server_us))
    });
    *out += "\n";
}

/// Writes the page's table for the part `latency`: the points of the chart.
pub(crate) fn latency_table(out: &mut String, cases: &[Case], sweeps: &[Sweep]) {
    *out += "### Latency against offered load, p50 / p99\n\n";
    report::head(out, cases, "New clients offered per second");
    for (step, rate) in RISING.into_iter().enumerate() {
        report::row(out, cases, &thousands(rate.into()), |case| {
            let [p50, p99] = curve(case, sweeps).points.get(step)?.ms;
            Some(format!("{p50:.1} / {p99:.1} ms"))
        });
    }
    *out += "\n";
}

/// Returns a case's median latencies at the rates that it sustained in most rounds.
pub(crate) fn curve(case: &Case, sweeps: &[Sweep]) -> Curve {
    let rounds = sweeps.iter().filter(|sweep| sweep.case == case.name).count();
    let point = |rate| {
        let samples = || at(sweeps, case.name, rate).map(|(_, sample)| sample);
        let ms = [median(samples().map(|it| it.p50_ms)), median(samples().map(|it| it.p99_ms))];
        let sustained = samples().filter(|sample| sustains(rate, sample)).count();
        (2 * sustained > rounds).then_some(Point { rate: rate.into(), ms })
    };
    let points = RISING.into_iter().map_while(point).collect();
    Curve { title: case.title, is_dashed: !case.is_group(), points }
}
