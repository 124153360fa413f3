//! Measures new clients of a pair while each sync of both disks takes 2 ms longer.
//!
//! Both members run with the library of `tests/availability/faulty_host.c`, which delays `fsync`
//! and `fdatasync`. The delay is switched on and off while they run. A metric of the log shows
//! whether its syncs were delayed at all. If a member synced in another way, its result would be
//! too good.

use std::fmt::Write;
use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::bindings::large_network;
use crate::case::{Case, Lab};
use crate::measure::{self, Measure, Sample};
use crate::report::{median, thousands};

const DELAY: Duration = Duration::from_millis(2);
/// The position of the delay in the file that the library reads.
const DELAY_AT: u64 = 8;
/// The distance between the first client numbers of two loads.
const CLIENTS_EACH: u32 = 10_000_000;

/// The loads without the delay, and those with it.
pub(crate) struct SlowDisk {
    case: &'static str,
    usual: Vec<Sample>,
    delayed: Vec<Sample>,
}

/// Measures loads with and without the delay, in turns.
pub(crate) fn measure(lab: &Lab, case: &Case, duration: Duration, rounds: u32) -> Result<SlowDisk> {
    let (library, host) = (lab.file("faulty_host.so"), lab.file("host"));
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("availability/faulty_host.c");
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-O2", "-o"]).args([&library, &source]);
    ensure!(compiler.status().context("cc")?.success(), "cc failed");
    fs::write(&host, [0; 16]).context("the file with the delay")?;
    let network = large_network(lab, "")?;
    let (library, host_path) = (library.display().to_string(), host.display().to_string());
    let settings =
        [("LD_PRELOAD", &*library), ("FAULTY_HOST", &*host_path), ("NETWORK", &*network)];
    let running = lab.start_with(case, &settings)?;
    let host = File::options().write(true).open(&host).context("the file with the delay")?;
    let mut measured = SlowDisk { case: case.name, usual: Vec::new(), delayed: Vec::new() };
    for turn in 0..2 * rounds {
        let is_delayed = turn % 2 == 1;
        let delay = if is_delayed { DELAY } else { Duration::ZERO };
        host.write_all_at(&(delay.as_micros() as i64).to_ne_bytes(), DELAY_AT)?;
        let first_client = (turn * CLIENTS_EACH).to_string();
        let arguments = ["--outstanding", "512", "--first-client", &first_client];
        let arguments = arguments.map(str::to_owned);
        let before = syncs(lab, case)?;
        let sample =
            measure::take_with(lab, case, &running, Measure::Dora512, &arguments, duration)?;
        let after = syncs(lab, case)?;
        let mean = (after.0 - before.0) / (after.1 - before.1).max(1.0);
        ensure!(
            !is_delayed || mean >= DELAY.as_secs_f64(),
            "the delay does not reach the syncs of the log, which take {:.2} ms",
            mean * 1e3
        );
        if is_delayed { &mut measured.delayed } else { &mut measured.usual }.push(sample);
    }
    Ok(measured)
}

/// The duration of all syncs of the first member's log, in seconds, and their number.
fn syncs(lab: &Lab, case: &Case) -> Result<(f64, f64)> {
    let metric = |name| lab.metric(case, "server1", name, &[]);
    Ok((metric("leasehold_log_fsync_seconds_sum")?, metric("leasehold_log_fsync_seconds_count")?))
}

pub(crate) fn table(out: &mut String, measured: &[SlowDisk]) {
    // Writing to a String does not fail.
    let _ = writeln!(
        out,
        "### New clients per second, 512 in flight, if every sync takes {} ms longer\n\n\
         | server | without the delay | with it | ratio |\n|---|---:|---:|---:|",
        DELAY.as_millis()
    );
    for SlowDisk { case, usual, delayed } in measured {
        let [usual, delayed] = [usual, delayed].map(|all| median(all.iter().map(|each| each.rate)));
        let ratio = delayed / usual;
        let _ = writeln!(
            out,
            "| {case} | {} | {} | {ratio:.2} |",
            thousands(usual),
            thousands(delayed)
        );
    }
    let _ = writeln!(out);
}
