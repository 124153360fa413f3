//! Measures servers with many bindings: the time to load them, their memory and disk space, and the
//! time until the server is ready again after it was stopped or killed.

use std::fmt::Write;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::process::resident_octets;

use crate::case::{Case, Lab, RunningCase};
use crate::leasequery;
use crate::report::thousands;

/// The longest time for loading.
const LOAD_LIMIT: &str = "15m";
/// The disk is at rest if a server writes less than `REST_OCTETS` in this time.
const REST: Duration = Duration::from_secs(3);
const REST_OCTETS: u64 = 64 << 10;
/// The longest time until the disk is at rest.
const REST_LIMIT: Duration = Duration::from_secs(120);

/// A network with 6,291,200 addresses for the clients of the lab's relay agent.
const LARGE_NETWORK: &str = r#"
[[subnet]]
prefix = "10.0.0.0/8"
pools = ["10.16.1.0-10.111.255.255"]
options = { routers = ["10.16.0.1"] }

[leasequery]
permitted = ["10.16.0.2/32", "192.0.2.0/24"]
"#;

/// Writes a network.toml with more than six million addresses and these further lines, and returns
/// its path.
pub(crate) fn large_network(lab: &Lab, more: &str) -> Result<String> {
    let path = lab.file("large-network.toml");
    fs::write(&path, [more, LARGE_NETWORK].concat()).context("large-network.toml")?;
    Ok(path.display().to_string())
}

/// The results with many bindings.
pub(crate) struct Loaded {
    pub(crate) case: &'static str,
    bindings: u64,
    seconds: f64,
    /// The name and the resident octets of each process.
    pub(crate) resident: Vec<(String, u64)>,
    /// The time from the start of a killed server until all servers are ready.
    pub(crate) killed: Duration,
    /// Resident octets of the restarted server.
    resident_after: u64,
    /// The same time for a server that was stopped.
    pub(crate) stopped: Duration,
    /// Addresses per second in the answer to a bulk leasequery for everything. Only ours has one.
    pub(crate) bulk_rate: Option<f64>,
}

/// Gives an address to so many clients. `more` are further arguments of the generator. Returns the
/// generator's summary.
pub(crate) fn fill(
    lab: &Lab,
    case: &Case,
    running: &RunningCase<'_>,
    bindings: u32,
    more: &[&str],
) -> Result<Value> {
    let mut command = running.relaying(lab.generator())?;
    command.args(["--outstanding", "512", "--retransmit", "1s", "--duration", LOAD_LIMIT]);
    command.arg(format!("--clients={bindings}"));
    command.args(case.ias.is_none().then(|| format!("--count={bindings}")));
    command.args(more);
    let output = command.output().context("cannot run the generator")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "the generator failed: {errors}");
    serde_json::from_slice(&output.stdout).context("the summary")
}

/// Loads so many bindings, then kills the first server, and later stops it. At last it is asked for
/// all bindings so many times, which also shows that it still has them.
pub(crate) fn load(lab: &Lab, case: &Case, bindings: u32, queries: u32) -> Result<Loaded> {
    let running = lab.start(case)?;
    let summary = fill(lab, case, &running, bindings, &[])?;
    let done = u32::try_from(summary["done"].as_u64().unwrap_or(0))?;
    // The generator may end before its last clients have retransmitted.
    ensure!(done >= bindings - bindings / 1000, "only {done} of {bindings} clients got an address");
    let resident = resident(&running)?;
    let (first, _) = resident.first().cloned().context("no process")?;
    let killed = restart(lab, case, "kill", &first)?;
    let resident_after = self::resident(&running)?
        .into_iter()
        .find(|(name, _)| *name == first)
        .map_or(0, |(_, octets)| octets);
    let stopped = restart(lab, case, "end", &first)?;
    let bulk_rate = (case.is_ours() && case.leasequery)
        .then(|| leasequery::read_all(lab, &running, done, queries));
    Ok(Loaded {
        case: case.name,
        bulk_rate: bulk_rate.transpose()?.as_ref().map(leasequery::per_second),
        bindings: done.into(),
        seconds: summary["seconds"].as_f64().unwrap_or(0.0),
        resident,
        killed,
        resident_after,
        stopped,
    })
}

/// Stops a server with this verb of the script and starts it again. Returns the time until all
/// servers were ready.
fn restart(lab: &Lab, case: &Case, verb: &str, server: &str) -> Result<Duration> {
    lab.drive(case, &[verb, server])?;
    let start = Instant::now();
    lab.drive(case, &["again", server])?;
    lab.drive(case, &["ready"])?;
    Ok(start.elapsed())
}

fn resident(running: &RunningCase<'_>) -> Result<Vec<(String, u64)>> {
    let processes = running.processes()?;
    processes.into_iter().map(|(name, id)| Ok((name, resident_octets(id)?))).collect()
}

/// The results with more bindings than the usual network has addresses.
pub(crate) struct LoadedMore {
    case: &'static str,
    one_mac: bool,
    bindings: u64,
    seconds: f64,
    resident: u64,
    /// The octets that the server wrote to its disk until it was at rest.
    written: u64,
    /// The longest time for applying a batch of log entries.
    longest_apply: Duration,
    /// The size of the data directory at rest, in bytes.
    disk: u64,
    /// The time until the server is ready after SIGKILL.
    killed: Duration,
}

/// Loads so many bindings into a member of ours. With `one_mac`, all clients have the same hardware
/// address.
pub(crate) fn load_more(
    lab: &Lab,
    case: &Case,
    bindings: u32,
    one_mac: bool,
) -> Result<LoadedMore> {
    let (limits, more): (&str, &[&str]) = match one_mac {
        true => ("[clients]\naddresses_per_mac = 0\n", &["--one-mac"]),
        false => ("", &[]),
    };
    let network = large_network(lab, limits)?;
    let running = lab.start_with(case, &[("NETWORK", &network)])?;
    let (name, id) = running.processes()?.first().cloned().context("no process")?;
    let summary = fill(lab, case, &running, bindings, more)?;
    let done = summary["done"].as_u64().unwrap_or(0);
    ensure!(done == u64::from(bindings), "only {done} of {bindings} clients got an address");
    let resident = resident_octets(id)?;
    let longest = lab.metric(case, &name, "leasehold_apply_longest_seconds", &[])?;
    let written = written_at_rest(id)?;
    let disk = disk_usage(&running.file(&format!("{name}/data")))?;
    let killed = restart(lab, case, "kill", &name)?;
    let held = lab.metric(case, &name, "leasehold_addresses", &["state=\"active\""])?;
    ensure!(held >= f64::from(bindings), "only {held} leases are left after the restart");
    Ok(LoadedMore {
        case: case.name,
        one_mac,
        bindings: done,
        seconds: summary["seconds"].as_f64().unwrap_or(0.0),
        resident,
        written,
        longest_apply: Duration::from_secs_f64(longest),
        disk,
        killed,
    })
}

/// Returns the bytes that a directory occupies, including preallocated space.
fn disk_usage(directory: &Path) -> Result<u64> {
    let output = Command::new("du").arg("-sB1").arg(directory).output().context("cannot run du")?;
    let text = String::from_utf8_lossy(&output.stdout);
    text.split('\t').next().and_then(|bytes| bytes.parse().ok()).context("du printed no size")
}

/// Waits until the process has hardly written to its disk for a while, and returns all octets that
/// it wrote.
pub(crate) fn written_at_rest(id: u32) -> Result<u64> {
    let (start, mut before) = (Instant::now(), written(id)?);
    loop {
        sleep(REST);
        let now = written(id)?;
        if now - before < REST_OCTETS || start.elapsed() > REST_LIMIT {
            return Ok(now);
        }
        before = now;
    }
}

/// The octets that a process has caused to be written to disks: `write_bytes` of `/proc/ID/io`.
pub(crate) fn written(id: u32) -> Result<u64> {
    let text = fs::read_to_string(format!("/proc/{id}/io")).context("no such process")?;
    let line = text.lines().find_map(|line| line.strip_prefix("write_bytes:"));
    line.and_then(|octets| octets.trim().parse().ok()).context("no write_bytes")
}

/// Writes the table of the part `bindings`.
pub(crate) fn table(out: &mut String, loaded: &[Loaded]) {
    if loaded.is_empty() {
        return;
    }
    // Writing to a String does not fail.
    let _ = writeln!(
        out,
        "### Many leases: memory and start time\n\n\
         | server | leases | loaded in s | resident MiB | ready after SIGKILL in s | \
         resident MiB then | ready after a clean stop in s |\n|---|---:|---:|---|---:|---:|---:|"
    );
    for each in loaded {
        let resident: Vec<String> =
            each.resident.iter().map(|(name, bytes)| format!("{name} {}", bytes >> 20)).collect();
        let _ = writeln!(
            out,
            "| {} | {} | {:.0} | {} | {:.1} | {} | {:.1} |",
            each.case,
            thousands(each.bindings as f64),
            each.seconds,
            resident.join(", "),
            each.killed.as_secs_f64(),
            each.resident_after >> 20,
            each.stopped.as_secs_f64(),
        );
    }
    let _ = writeln!(out);
}

/// Writes the table of the part `growth`.
pub(crate) fn growth_table<'a>(out: &mut String, loaded: impl Iterator<Item = &'a LoadedMore>) {
    let _ = writeln!(
        out,
        "### Growth with the number of leases\n\n\
         | server | leases | new clients per second | resident MiB | resident bytes per lease | \
         disk MiB | bytes written per lease, with compaction | longest `apply` ms | \
         ready after SIGKILL in s |\n\
         |---|---:|---:|---:|---:|---:|---:|---:|---:|"
    );
    for each in loaded {
        let leases = each.bindings as f64;
        let _ = writeln!(
            out,
            "| {} | {}{} | {} | {} | {} | {} | {} | {:.1} | {:.1} |",
            each.case,
            thousands(leases),
            if each.one_mac { ", all with one MAC" } else { "" },
            thousands(leases / each.seconds),
            each.resident >> 20,
            thousands(each.resident as f64 / leases),
            each.disk >> 20,
            thousands(each.written as f64 / leases),
            each.longest_apply.as_secs_f64() * 1e3,
            each.killed.as_secs_f64(),
        );
    }
    let _ = writeln!(out);
}
