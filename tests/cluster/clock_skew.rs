//! Members with a wrong wall clock: they serve like others, operators are told of the difference,
//! and no lease ends early on any member.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK};
use tests::member::MemberProcess;
use tests::packet::{kind, option};
use tests::wait;

use crate::advice::{has_no_problem, problem};

/// The lease time. It is shorter than the difference of the clocks, so a member that used its own
/// clock would end the leases at once.
const LEASE: Duration = Duration::from_secs(15);

/// Compiles C source into a library for `LD_PRELOAD`, and returns its path.
pub(crate) fn preloaded(folder: &Path, name: &str, text: &str) -> Result<String> {
    let (source, library) = (folder.join(format!("{name}.c")), folder.join(format!("{name}.so")));
    fs::write(&source, text)?;
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-O2", "-o"]).arg(&library).arg(&source);
    let output = compiler.output().context("no C compiler")?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(library.display().to_string())
}

/// Returns a library that changes the wall clock of a process by so many seconds.
pub(crate) fn skewed_clock(folder: &Path, seconds: i64) -> Result<String> {
    let text = format!("#define SKEW ({seconds})\n{}", include_str!("skewed_clock.c"));
    preloaded(folder, &format!("skewed_clock{seconds}"), &text)
}

/// Changes the wall clock that the member sees after its next starts by so many seconds.
fn skew(member: &mut MemberProcess, folder: &Path, seconds: i64) -> Result<()> {
    member.set_environment("LD_PRELOAD", &skewed_clock(folder, seconds)?);
    Ok(())
}

/// Returns the difference between the clock of member `of` and that of the called member, in
/// seconds.
fn skew_shown(member: &MemberProcess, of: u64) -> Option<f64> {
    let (_, body) = member.get("/v1/cluster").ok()?;
    let body: serde_json::Value = serde_json::from_str(&body).ok()?;
    let members = body.get("members")?.as_array()?;
    let shown = members.iter().find(|shown| shown["id"].as_u64() == Some(of))?;
    shown.get("clock_skew_seconds")?.as_f64()
}

// proves [AV-T1] [AV-T4]
#[test]
fn a_clock_that_is_a_minute_off_is_shown_and_ends_no_lease_early() -> Result<()> {
    let mut cluster = Cluster::unformed(2, true)?;
    let folder = cluster.folder().to_owned();
    skew(&mut cluster.members[1], &folder, 55)?;
    for member in &mut cluster.members {
        member.start()?;
    }
    cluster.form()?;
    let lease = format!("default = \"{}s\"\nmin = \"1s\"", LEASE.as_secs());
    cluster.apply(&NETWORK.replace("default = \"2h\"", &lease))?;
    cluster.wait_ready()?;

    let shown = wait::until("skew to be measured", wait::TIMEOUT, || {
        skew_shown(&cluster.members[0], 2).filter(|shown| *shown > 1.0)
    })?;
    ensure!((54.0..56.0).contains(&shown), "{shown} s");
    let table = cluster.members[0].succeed(&["cluster", "status"])?;
    let row = table.lines().find(|line| line.contains(" m2 ")).context("a row for m2")?;
    let mut millis =
        row.split_whitespace().filter_map(|cell| cell.strip_suffix("ms")?.parse().ok());
    ensure!(millis.any(|skew: f64| (54e3..56e3).contains(&skew)), "no skew in: {row}");
    for member in &cluster.members {
        wait::until("warning about the clock", wait::TIMEOUT, || {
            member.log().contains("clock_skewed").then_some(())
        })
        .with_context(|| member.last_words())?;
    }

    let mut addresses = Vec::new();
    let before = Instant::now();
    for server in 0..2 {
        let client = Client::new(1 + server as u32);
        let ack = client.obtain(&cluster.relay(1, server)?)?;
        let received = ack.number(option::LEASE_TIME);
        ensure!(received == Some(LEASE.as_secs() as u32), "{received:?} s from server {server}");
        addresses.push(ack.yiaddr);
    }
    // The lease time of a client starts with its request. So each client may use its address at
    // least until this loop ends.
    let mut seen = BTreeSet::new();
    while before.elapsed() < LEASE {
        for member in &cluster.members {
            let listing = member.leases()?;
            // A listing that arrived after the lease time proves nothing.
            let in_time = before.elapsed() < LEASE;
            for address in addresses.iter().filter(|_| in_time) {
                let key = (&member.name, *address);
                // A lease is missing until the member has applied it.
                match listing.leases.iter().find(|lease| lease.ip == *address) {
                    Some(lease) => {
                        ensure!(lease.state == "active", "{}: {lease:?}", member.name);
                        seen.insert(key);
                    }
                    None => ensure!(!seen.contains(&key), "{key:?} is gone"),
                }
            }
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    ensure!(seen.len() == cluster.members.len() * addresses.len(), "seen as active: {seen:?}");
    for (server, address) in addresses.iter().enumerate() {
        let client = Client::new(1 + server as u32);
        let request = client.request_extension(*address);
        let ack = cluster.relay(1, 1 - server)?.exchange(&request, wait::TIMEOUT)?;
        ensure!((ack.kind(), ack.yiaddr) == (kind::ACK, *address), "{ack:?}");
    }
    Ok(())
}

// proves [AV-T1]
#[test]
fn a_member_that_starts_with_a_clock_a_year_ahead_serves_and_ends_no_lease() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    let client = Client::new(1);
    let ack = client.obtain(&cluster.relay(1, 1)?)?;
    let folder = cluster.folder().to_owned();
    cluster.members[1].stop()?;
    skew(&mut cluster.members[1], &folder, 365 * 86_400)?;
    cluster.members[1].start()?;
    cluster.wait_ready()?;
    let renew = |cluster: &Cluster, server: usize| -> Result<()> {
        let relay = cluster.relay(1, server)?;
        let renewed = relay.exchange(&client.request_extension(ack.yiaddr), wait::TIMEOUT)?;
        ensure!((renewed.kind(), renewed.yiaddr) == (kind::ACK, ack.yiaddr), "{renewed:?}");
        Ok(())
    };
    let active_everywhere = |cluster: &Cluster| -> Result<()> {
        for member in &cluster.members[..2] {
            let listing = member.leases()?;
            let lease = listing.leases.iter().find(|lease| lease.ip == ack.yiaddr);
            ensure!(lease.is_some_and(|lease| lease.state == "active"), "{lease:?}");
        }
        Ok(())
    };
    renew(&cluster, 1)?;
    // The member with the wrong clock becomes the leader, whose time is that of the log.
    cluster.members[0].succeed(&["cluster", "transfer", "--to", "2"])?;
    Client::new(2).obtain(&cluster.relay(1, 0)?)?;
    active_everywhere(&cluster)?;

    ensure!(problem(&cluster.members[0], "clock_skew")?.starts_with("Fix time synchronization on"));
    cluster.members[1].stop()?;
    cluster.members[1].set_environment("LD_PRELOAD", "");
    cluster.members[1].start()?;
    cluster.wait_ready()?;
    has_no_problem(&cluster.members[0])?;
    active_everywhere(&cluster)?;
    renew(&cluster, 0)
}

// proves [AV-T1]
#[test]
fn a_leader_whose_clock_is_a_year_ahead_deletes_no_history() -> Result<()> {
    let mut cluster = Cluster::start(1, false)?;
    let (relay, client) = (cluster.relay(1, 0)?, Client::new(1));
    let ack = client.obtain(&relay)?;
    relay.send(&client.release(ack.yiaddr, ack.address(54).context("option 54")?))?;
    let address = ack.yiaddr.to_string();
    let rows = |member: &MemberProcess, arguments: &[&str]| -> Result<Vec<serde_json::Value>> {
        Ok(serde_json::from_str(&member.succeed(&[arguments, &["--output", "json"]].concat())?)?)
    };
    let history = ["lease", "history", "--ip", &address];
    let ended = wait::until("ended lease", wait::TIMEOUT, || {
        let rows = rows(&cluster.members[0], &history).ok()?;
        (!rows.first()?["end"].is_null()).then_some(rows)
    })?;
    let folder = cluster.folder().to_owned();
    // Old records are deleted when the ledger is flushed, as at each stop.
    for (days, lease) in [(400, "3h"), (0, "4h")] {
        cluster.members[0].stop()?;
        skew(&mut cluster.members[0], &folder, days * 86_400)?;
        cluster.members[0].start()?;
        cluster.apply(&NETWORK.replace("2h", lease))?;
    }
    let kept = rows(&cluster.members[0], &history)?;
    ensure!(kept == ended, "{ended:?} became {kept:?}");
    let revisions = rows(&cluster.members[0], &["config", "history"])?;
    ensure!(revisions.len() == 3, "{revisions:?}");
    Ok(())
}
