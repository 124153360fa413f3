//! Measures new clients while twice as many come as the servers can serve.
//!
//! Each round starts the servers afresh for its peak, and again for the overload. The generator shares
//! the cores, so it may not reach twice the peak. The table has the load that it did offer.

use std::fmt::Write;
use std::time::Duration;

use anyhow::Result;

use crate::bindings::large_network;
use crate::case::{Case, Lab};
use crate::measure::{self, Measure, Sample};
use crate::report::thousands;

/// The peak and the overload of each round.
pub(crate) struct Overload {
    case: &'static str,
    rounds: Vec<[Sample; 2]>,
}

pub(crate) fn measure(lab: &Lab, case: &Case, duration: Duration, rounds: u32) -> Result<Overload> {
    let network = large_network(lab, "")?;
    let take = |arguments: &str| {
        let running = lab.start_with(case, &[("NETWORK", &*network)])?;
        let arguments: Vec<String> = arguments.split(' ').map(str::to_owned).collect();
        measure::take_with(lab, case, &running, Measure::Dora512, &arguments, duration)
    };
    let round = |_| {
        let peak = take("--outstanding 512")?;
        // A dropped exchange keeps its place until the timeout, and the places are limited.
        let twice = format!("--rate {:.0} --outstanding 65535 --timeout 500ms", 2.0 * peak.rate);
        Ok([peak, take(&twice)?])
    };
    Ok(Overload { case: case.name, rounds: (0..rounds).map(round).collect::<Result<_>>()? })
}

pub(crate) fn table(out: &mut String, measured: &[Overload]) {
    // Writing to a String does not fail.
    let _ = writeln!(
        out,
        "### New clients per second under overload\n\n\
         | server | peak | offered, of the peak | completed, of the peak |\n|---|---:|---:|---:|"
    );
    for Overload { case, rounds } in measured {
        for [peak, overload] in rounds {
            let completed = overload.rate / peak.rate;
            let offered = completed / (1.0 - overload.drop_percent / 100.0);
            let peak = thousands(peak.rate);
            let _ = writeln!(out, "| {case} | {peak} | {offered:.2} | {completed:.2} |");
        }
    }
    let _ = writeln!(out);
}
