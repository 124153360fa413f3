//! The time after which a replaced concentrator has the routes of all delegated prefixes back.
//!
//! The generator plays the old device. The new one starts with an empty kernel and no table, and
//! filters. No subscriber sends anything, so only bulk leasequery can bring the routes.

use std::fs;
use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

use crate::case::{Case, Lab};
use crate::relaying::{Agent, RunningAgent, fresh_folder};
use crate::report::median;

const SUBSCRIBERS: usize = 10_000;
const RELAY_ID: &str = "00030001020000000099";
const POLL: Duration = Duration::from_millis(10);
const DEADLINE: Duration = Duration::from_secs(60);

/// The head of the table.
pub(crate) const HEAD: &str = "### A replaced concentrator: from its start to the last route\n\n\
    | servers | subscribers with address and prefix | Relay-ID | median s | slowest s |\n\
    |---|---:|---|---:|---:|\n";

/// Returns the rows of one case.
pub(crate) fn measure(lab: &Lab, case: &Case, state: &Path, rounds: u32) -> Result<String> {
    let case = case.with_ipv6(case.name, "both");
    let running = lab.start(&case)?;
    let mut generator = running.relaying(lab.generator())?;
    generator.args(["--relay-id", RELAY_ID, "--interface-id", "eth1", "--retransmit", "1s"]);
    let output =
        generator.args(["--duration", "5m", "--clients", &SUBSCRIBERS.to_string()]).output()?;
    ensure!(output.status.success(), "the generator: {}", String::from_utf8_lossy(&output.stderr));
    let servers: Vec<_> =
        (1..=running.targets()?.len()).map(|it| format!("2001:db8:ff::{it}")).collect();
    let mut rows = String::new();
    for (title, relay_id) in [("copied", Some(RELAY_ID)), ("new", None)] {
        let times = (0..rounds).map(|_| replace(lab, state, &servers, relay_id));
        let times = times.collect::<Result<Vec<f64>>>()?;
        let (slowest, middle) = (times.iter().copied().fold(0.0, f64::max), median(times));
        rows +=
            &format!("| {} | {SUBSCRIBERS} | {title} | {middle:.2} | {slowest:.2} |\n", case.name);
    }
    Ok(rows)
}

/// Starts a new device, and returns the seconds until the kernel has all routes.
fn replace(lab: &Lab, state: &Path, servers: &[String], relay_id: Option<&str>) -> Result<f64> {
    let folder = fresh_folder(state, servers, "guard6 = \"filter\"\n")?;
    if let Some(relay_id) = relay_id {
        fs::create_dir(folder.join("state"))?;
        fs::write(folder.join("state/relay-id"), relay_id)?;
    }
    let inside = || lab.namespace("relay").command();
    let listed = || -> Result<usize> {
        let output = inside().args(["ip", "-6", "route", "show", "proto", "67"]).output()?;
        Ok(String::from_utf8_lossy(&output.stdout).matches("/56 via fe80:").count())
    };
    ensure!(listed()? == 0, "the routes of an earlier device are still there");
    let began = Instant::now();
    let agent = RunningAgent::spawn(lab, Agent::Ours, &folder)?;
    // Listing all routes at each poll would take CPU time from the concentrator.
    while route_count(agent.0.id())? < SUBSCRIBERS || listed()? < SUBSCRIBERS {
        ensure!(began.elapsed() < DEADLINE, "only {} routes; see {}", listed()?, folder.display());
        sleep(POLL);
    }
    let seconds = began.elapsed().as_secs_f64();
    drop(agent);
    ensure!(inside().arg(lab.relay()).arg("unguard").status()?.success(), "unguard failed");
    Ok(seconds)
}

/// Returns the number of all IPv6 routes in the network namespace of a process.
fn route_count(process: u32) -> Result<usize> {
    let text = fs::read_to_string(format!("/proc/{process}/net/rt6_stats"))
        .context("the concentrator has ended")?;
    Ok(usize::from_str_radix(text.split(' ').nth(3).context("rt6_stats is too short")?, 16)?)
}
