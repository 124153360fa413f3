//! One load on one server that runs: the rate, the latency, and the processor time of both sides.
//!
//! The generator shares the cores with the servers, so its own processor time is measured, too.

use std::fs;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::cluster::Cluster;

use crate::case::{Case, Lab, RunningCase};

/// The number of kernel clock ticks in a second, in which /proc shows processor time. It is
/// constant on Linux.
const TICKS: f64 = 100.0;

/// The address of the relay agent that the generator simulates.
pub(crate) const RELAY: &str = "10.16.0.2:67";
pub(crate) const RELAY6: &str = "[2001:db8:ff::21]:547";

/// A kind of measurement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Measure {
    /// New clients at a fixed, low rate, to measure the latency.
    Paced,
    /// New clients, with 64 exchanges in flight.
    Dora64,
    /// New clients, with 512 exchanges in flight.
    Dora512,
    /// Renewals, with 64 exchanges in flight.
    Renew,
    /// Leasequeries by IP address, with 64 exchanges in flight.
    QueryIp,
    /// Leasequeries by hardware address, with 64 exchanges in flight.
    QueryMac,
}

/// All measures in their order. Renewals and queries use the leases that new clients got before.
pub(crate) const ALL: [Measure; 6] = [
    Measure::Paced,
    Measure::Dora64,
    Measure::Renew,
    Measure::QueryIp,
    Measure::QueryMac,
    Measure::Dora512,
];

impl Measure {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Measure::Paced => "dora-1000-per-second",
            Measure::Dora64 => "dora-64",
            Measure::Dora512 => "dora-512",
            Measure::Renew => "renew-64",
            Measure::QueryIp => "query-ip-64",
            Measure::QueryMac => "query-mac-64",
        }
    }

    pub(crate) fn title(self) -> &'static str {
        match self {
            Measure::Paced => "New clients at 1,000 a second (open loop): latency",
            Measure::Dora64 => "New clients, closed loop, 64 in flight",
            Measure::Dora512 => "New clients, closed loop, 512 in flight",
            Measure::Renew => "Renewals, closed loop, 64 in flight",
            Measure::QueryIp => "Leasequeries by IP address (UDP), closed loop, 64 in flight",
            Measure::QueryMac => {
                "Leasequeries by hardware address (UDP), closed loop, 64 in flight"
            }
        }
    }

    pub(crate) fn is_leasequery(self) -> bool {
        matches!(self, Measure::QueryIp | Measure::QueryMac)
    }

    /// True if it uses the leases of the clients of [`Measure::Dora64`].
    pub(crate) fn uses_leases(self) -> bool {
        matches!(self, Measure::Renew | Measure::QueryIp | Measure::QueryMac)
    }

    /// True if the rate is a result and not given, so that rates can be compared.
    pub(crate) fn is_rate(self) -> bool {
        self != Measure::Paced
    }

    /// Returns the key of the measured latency in the summary.
    fn latency(self) -> &'static str {
        match self {
            Measure::Paced | Measure::Dora64 | Measure::Dora512 => "dora",
            Measure::Renew => "renew",
            Measure::QueryIp | Measure::QueryMac => "query",
        }
    }

    /// Returns the file with the DHCPACKs that a turn writes, or whose leases it uses.
    pub(crate) fn acks(self, running: &RunningCase<'_>, turn: u32) -> PathBuf {
        let writer = if self.uses_leases() { Measure::Dora64 } else { self };
        running.file(&format!("acks-{}-{turn}", writer.name()))
    }

    /// Returns the arguments of the generator.
    pub(crate) fn arguments(self, running: &RunningCase<'_>, turn: u32) -> Vec<String> {
        let text = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        let leases = self.acks(running, turn).display().to_string();
        // Each load has client numbers of its own, so that the server does not know its clients.
        let from = |first: u32| format!("--first-client={}", first + turn * 10_000_000);
        match self {
            Measure::Paced => text(&["--rate", "1000", &from(900_000_000)]),
            Measure::Dora64 => text(&["--outstanding", "64", "--acks", &leases, &from(0)]),
            Measure::Dora512 => {
                text(&["--outstanding", "512", "--acks", &leases, &from(500_000_000)])
            }
            Measure::Renew if running.is_ipv6() => text(&["--leases", &leases]),
            Measure::Renew => text(&["--work", "renew", "--leases", &leases]),
            Measure::QueryIp => text(&["--work", "query-ip", "--leases", &leases]),
            Measure::QueryMac => text(&["--work", "query-mac", "--leases", &leases]),
        }
    }
}

/// The result of one load.
pub(crate) struct Sample {
    pub(crate) case: &'static str,
    pub(crate) measure: Measure,
    /// The number of completed exchanges, at least 1.
    pub(crate) done: f64,
    /// Exchanges per second that were completed.
    pub(crate) rate: f64,
    /// The same without those that were completed after the load had ended.
    pub(crate) rate_under_load: f64,
    /// Replies that came after the timeout, or from a second server.
    pub(crate) extra_replies: f64,
    /// Exchanges per second that were begun.
    pub(crate) offered: f64,
    pub(crate) p50_ms: f64,
    pub(crate) p99_ms: f64,
    pub(crate) drop_percent: f64,
    /// Processor time of all servers of the case for each exchange.
    pub(crate) server_us: f64,
    /// Processor time of the generator for each exchange.
    pub(crate) generator_us: f64,
    /// Processor time of all other processes of the machine, in per cent of a core.
    pub(crate) other_percent: f64,
    /// Addresses that were promised to two clients.
    pub(crate) duplicates: u64,
}

impl Sample {
    pub(crate) fn is(&self, case: &str, measure: Measure) -> bool {
        self.case == case && self.measure == measure
    }

    /// Fails if clients went unserved, as they do when a pool runs out, or shared an address.
    pub(crate) fn check(&self) -> Result<()> {
        ensure!(
            self.drop_percent < 1.0,
            "{:.1}% of the clients were not served",
            self.drop_percent
        );
        ensure!(self.duplicates == 0, "{} duplicate addresses", self.duplicates);
        Ok(())
    }

    #[cfg(test)]
    pub(crate) fn with_rate(case: &'static str, rate: f64) -> Self {
        Sample {
            case,
            measure: Measure::Dora64,
            done: rate,
            rate,
            rate_under_load: rate,
            extra_replies: 0.0,
            offered: rate,
            p50_ms: 1.0,
            p99_ms: 1.0,
            drop_percent: 0.0,
            server_us: 1.0,
            generator_us: 1.0,
            other_percent: 0.0,
            duplicates: 0,
        }
    }
}

/// Measures one load on a running case.
pub(crate) fn take(
    lab: &Lab,
    case: &Case,
    running: &RunningCase<'_>,
    measure: Measure,
    duration: Duration,
) -> Result<Sample> {
    take_with(lab, case, running, measure, &measure.arguments(running, 0), duration)
}

/// Like [`take`], with other arguments for the generator.
pub(crate) fn take_with(
    lab: &Lab,
    case: &Case,
    running: &RunningCase<'_>,
    measure: Measure,
    arguments: &[String],
    duration: Duration,
) -> Result<Sample> {
    let mut command = running.relaying(lab.generator())?;
    command.args(["--duration", &format!("{}ms", duration.as_millis())]);
    command.args(arguments);

    let (busy, served, start) = (machine_seconds()?, servers_seconds(running)?, Instant::now());
    let output = command.output().context("cannot run the generator")?;
    let span = start.elapsed().as_secs_f64();
    let (busy, served) = (machine_seconds()? - busy, servers_seconds(running)? - served);
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "the generator failed: {errors}");
    let summary: Value = serde_json::from_slice(&output.stdout).context("the summary")?;

    let number = |key: &str| summary[key].as_f64().unwrap_or(0.0);
    let latency = |key: &str| summary[measure.latency()][key].as_f64().unwrap_or(f64::NAN);
    let done = number("done").max(1.0);
    Ok(Sample {
        case: case.name,
        measure,
        done,
        rate: number("rate"),
        rate_under_load: number("done_under_load") / number("seconds"),
        extra_replies: number("extra_replies"),
        offered: number("started") / number("seconds"),
        p50_ms: latency("p50_ms"),
        p99_ms: latency("p99_ms"),
        drop_percent: number("drop_percent"),
        server_us: served * 1e6 / done,
        generator_us: number("cpu_seconds") * 1e6 / done,
        other_percent: 100.0 * (busy - served - number("cpu_seconds")).max(0.0) / span,
        duplicates: summary["duplicates"].as_u64().unwrap_or(0),
    })
}

/// Returns the processor seconds that all servers of the case have used.
pub(crate) fn servers_seconds(running: &RunningCase<'_>) -> Result<f64> {
    running.processes()?.iter().map(|(_, id)| process_seconds(*id)).sum()
}

/// Returns the CPU seconds that all members of a cluster on loopback have used.
pub(crate) fn cluster_seconds(cluster: &Cluster) -> Result<f64> {
    let processes = cluster.members.iter().map(|member| member.process_id());
    processes.map(|id| process_seconds(id.context("a member has stopped")?)).sum()
}

/// Returns the processor seconds that a process has used.
pub(crate) fn process_seconds(id: u32) -> Result<f64> {
    let text =
        fs::read_to_string(format!("/proc/{id}/stat")).context("a measured process is gone")?;
    Ok(seconds_in(&text))
}

/// Returns the processor seconds that the members' admin threads have used. These threads exit when
/// they are idle, so the result is the total minus the time of all other threads.
pub(crate) fn admin_seconds(cluster: &Cluster) -> Result<f64> {
    let mut seconds = cluster_seconds(cluster)?;
    for id in cluster.members.iter().filter_map(|member| member.process_id()) {
        for thread in fs::read_dir(format!("/proc/{id}/task"))? {
            let stat = fs::read_to_string(thread?.path().join("stat")).unwrap_or_default();
            if !stat.contains("(admin)") {
                seconds -= seconds_in(&stat);
            }
        }
    }
    Ok(seconds)
}

/// Reads the processor seconds from the `stat` file of a process or thread.
fn seconds_in(text: &str) -> f64 {
    // The name in parentheses may contain spaces. So the fields are counted from its end.
    let fields = text.rsplit(')').next().unwrap_or_default();
    let ticks = |at: usize| -> f64 {
        fields.split_whitespace().nth(at).and_then(|field| field.parse().ok()).unwrap_or(0.0)
    };
    (ticks(11) + ticks(12)) / TICKS
}

/// Returns the processor seconds that all processes of the machine have used.
fn machine_seconds() -> Result<f64> {
    let text = fs::read_to_string("/proc/stat").context("/proc/stat")?;
    let line = text.lines().next().unwrap_or_default();
    let fields: Vec<f64> =
        line.split_whitespace().skip(1).filter_map(|field| field.parse().ok()).collect();
    // The fields are user, nice, system, idle, iowait, irq and softirq. Idle and iowait do not
    // count.
    let busy: f64 = [0, 1, 2, 5, 6].iter().filter_map(|at| fields.get(*at)).sum();
    Ok(busy / TICKS)
}
