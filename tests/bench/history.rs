//! Measures the processor time of each kind of message after a simulated year, and compares it with
//! that for an empty ledger.
//!
//! The ledger of a year is made in minutes. Clients get and release addresses until each address of
//! the pool has belonged to one of them. Many more do so on one line with one hardware address.
//! Then this member and one with an empty ledger run side by side and get short loads in turns.
//! The speed of a virtual machine changes within seconds, so long loads could not be compared.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

use crate::bindings::{fill, written_at_rest};
use crate::case::{Case, Lab, RunningCase};
use crate::measure::{self, Measure};

/// One in so many of the former clients belongs to the line and the hardware address with a
/// history.
const SHARE_OF_LINE: u32 = 10;
/// The first number of the clients that are measured. Those of the next turn follow.
const FIRST_CLIENT: u32 = 1_000_000_000;
const CLIENTS_EACH: u32 = 10_000_000;
/// The number of short loads into which each round is divided.
const TURNS: u32 = 4;
/// The number of releases in a second. Nothing answers them, so a closed loop would flood the
/// member.
const RELEASES: &str = "10000";

/// The line with a history has limits, so that they are checked for its clients.
const LIMITS: &str = "
[clients]
addresses_per_mac = 256
addresses_per_circuit_id = 1000
";

/// New clients that release their addresses soon, so that there are few leases at a time.
const COME_AND_GO: [&str; 2] = ["--work", "dora=1,release=3"];
/// Clients of one line with one hardware address. The member has at most 32 offers for them at a
/// time.
const ONE_LINE: [&str; 4] = ["--one-line", "--one-mac", "--outstanding", "16"];

/// Processor time of one kind of message, in microseconds.
pub(crate) struct MessageCost {
    message: &'static str,
    empty_us: f64,
    year_us: f64,
}

/// Makes the history, and measures this number of rounds. Returns means, because medians would
/// hide the compactions.
pub(crate) fn measure(
    lab: &Lab,
    case: &Case,
    former_clients: u32,
    duration: Duration,
    rounds: u32,
) -> Result<Vec<MessageCost>> {
    let limits = lab.file("limits.toml");
    fs::write(&limits, LIMITS).context("limits.toml")?;
    let limits = limits.display().to_string();
    let settings = [("NETWORK_MORE", limits.as_str())];
    let (old_lab, old_case) = (lab.further(0)?, case.named("leasehold-single-year"));
    let old = old_lab.start_with(&old_case, &settings)?;
    come_and_go(&old_lab, &old_case, &old, former_clients, &[])?;
    come_and_go(&old_lab, &old_case, &old, former_clients / SHARE_OF_LINE, &ONE_LINE)?;
    let (_, id) = old.processes()?.first().cloned().context("no process")?;
    written_at_rest(id)?;
    let mut costs: BTreeMap<&str, Vec<MessageCost>> = BTreeMap::new();
    // Half of the usual time is enough, and the pool has room for the clients of all rounds.
    let duration = duration / 2 / TURNS;
    for round in 0..rounds {
        let empty = lab.start_with(case, &settings)?;
        for turn in round * TURNS..(round + 1) * TURNS {
            let both = loads(&empty, turn).into_iter().zip(loads(&old, turn));
            for ((message, for_empty), (_, for_old)) in both {
                let take = |lab, case, running, arguments: &[String]| {
                    let sample = measure::take_with(
                        lab,
                        case,
                        running,
                        Measure::Dora64,
                        arguments,
                        duration,
                    )?;
                    ensure!(
                        sample.drop_percent < 1.0,
                        "{message}: {:.1} % dropped",
                        sample.drop_percent
                    );
                    Ok(sample)
                };
                let empty_us = take(lab, case, &empty, &for_empty)?.server_us;
                let year_us = take(&old_lab, &old_case, &old, &for_old)?.server_us;
                let cost = MessageCost { message, empty_us, year_us };
                costs.entry(message).or_default().push(cost);
            }
        }
    }
    let means = costs.into_iter().map(|(message, turns)| {
        let mean =
            |of: fn(&MessageCost) -> f64| turns.iter().map(of).sum::<f64>() / turns.len() as f64;
        MessageCost {
            message,
            empty_us: mean(|cost| cost.empty_us),
            year_us: mean(|cost| cost.year_us),
        }
    });
    Ok(means.collect())
}

/// Gives an address to so many clients, which release it.
fn come_and_go(
    lab: &Lab,
    case: &Case,
    running: &RunningCase<'_>,
    clients: u32,
    more: &[&str],
) -> Result<()> {
    // Half of the exchanges are releases.
    let summary = fill(lab, case, running, 2 * clients, &[&COME_AND_GO[..], more].concat())?;
    let done = summary["dora"]["count"].as_u64().unwrap_or(0);
    ensure!(done >= u64::from(clients) * 9 / 10, "only {done} of {clients} clients were served");
    Ok(())
}

/// Returns each kind of message with the arguments of the generator.
fn loads(running: &RunningCase<'_>, turn: u32) -> [(&'static str, Vec<String>); 7] {
    let acks = running.file("acks").display().to_string();
    let first = (FIRST_CLIENT + 2 * turn * CLIENTS_EACH).to_string();
    let second = (FIRST_CLIENT + (2 * turn + 1) * CLIENTS_EACH).to_string();
    let of_leases = |work| vec!["--leases", &acks, "--work", work];
    let loads = [
        ("new client", vec!["--first-client", &first, "--acks", &acks]),
        ("renewal", of_leases("renew")),
        ("leasequery by address", of_leases("query-ip")),
        ("leasequery by hardware address", of_leases("query-mac")),
        ("leasequery by client identifier", of_leases("query-client-id")),
        ("release", [of_leases("release"), vec!["--rate", RELEASES]].concat()),
        (
            "new client of the same line and card",
            [&["--first-client", &*second][..], &COME_AND_GO, &ONE_LINE].concat(),
        ),
    ];
    loads.map(|(message, arguments)| (message, arguments.into_iter().map(str::to_owned).collect()))
}

pub(crate) fn table(out: &mut String, case: &Case, costs: &[MessageCost]) {
    // Writing to a String does not fail.
    let _ = writeln!(
        out,
        "### CPU time after a simulated year, {}\n\n\
         | message | empty server, µs | after a year, µs | ratio |\n|---|---:|---:|---:|",
        case.name
    );
    for MessageCost { message, empty_us, year_us } in costs {
        let ratio = year_us / empty_us;
        let _ = writeln!(out, "| {message} | {empty_us:.1} | {year_us:.1} | {ratio:.2} |");
    }
    let _ = writeln!(out);
}
