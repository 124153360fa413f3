//! Leasequery replies after a reboot and after a restore, in both families and all dialects.

use std::ops::RangeInclusive;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6, status};
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::packet6::option;
use tests::requestor::{Key, query};
use tests::wait::{self, TIMEOUT};

use crate::clock_skew::{preloaded, skewed_clock};
use crate::incomplete_data::query6;

/// Covers the rounding of times, and the time that a reply takes.
const TOLERANCE: i64 = 4;
/// It is well above the tolerance, so that a missing outage shows.
const OUTAGE: Duration = Duration::from_secs(12);

fn network() -> String {
    NETWORK.replace("10.31.255.0", "10.16.1.99").replace("/8\"]", "/8\", \"::1/128\"]") + NETWORK6
}

fn unix_now() -> Result<i64> {
    Ok(UNIX_EPOCH.elapsed()?.as_secs().try_into()?)
}

/// Gives client `number` leases of both families. Returns the times at which that may be reported.
fn subscribe(cluster: &Cluster, server: usize, number: u32) -> Result<RangeInclusive<i64>> {
    let before = unix_now()?;
    Client::new(number).obtain(&cluster.relay(1, server)?)?;
    Client6::new(number).obtain(&cluster.relay6(server)?)?;
    Ok(before - TOLERANCE..=unix_now()? + TOLERANCE)
}

/// Runs `leasehold leasequery`. Returns its exit status, and the active records of this client.
fn ask(member: &MemberProcess, words: &str, number: u32) -> Result<(Option<i32>, Vec<Value>)> {
    let line = format!("leasequery --output json {words}");
    let output = member.command(&line.split(' ').collect::<Vec<_>>())?;
    let mut records: Vec<Value> = serde_json::from_slice(&output.stdout).unwrap_or_default();
    records.retain(|record| record["mac"] == mac(number) && record["state"] == "active");
    Ok((output.status.code(), records))
}

fn mac(number: u32) -> String {
    Client::new(number).mac.map(|octet| format!("{octet:02x}")).join(":")
}

/// Returns the last transaction of a client as one server reports it to each kind of query.
fn reported(cluster: &Cluster, server: usize, number: u32) -> Result<Vec<i64>> {
    let member = &cluster.members[server];
    let (udp, tcp) = (member.addresses.dhcp, member.addresses.leasequery);
    let (six, mac) = (cluster.servers6()[server], mac(number));
    let duid: String =
        Client6::new(number).duid.iter().map(|octet| format!("{octet:02x}")).collect();
    let queries = [
        format!("--server {udp} --giaddr 127.0.1.3 --source-port 0 --mac {mac}"),
        format!("--server {udp} --giaddr 127.0.1.3 --source-port 0 --mac {mac} --dialect draft"),
        format!("--server {tcp} --all"),
        format!("--server {tcp} --tcp --mac {mac} --dialect draft"),
        format!("--server {six} --source-port 0 --duid {duid}"),
        format!("--server {six} --all"),
    ];
    let time = |words: &String| {
        let (_, records) = ask(member, words, number)?;
        let text = records.first().and_then(|record| record["last_transaction"].as_str());
        let text = text.with_context(|| format!("{words}: no record"))?;
        Ok(text.parse::<jiff::Timestamp>()?.as_second())
    };
    queries.iter().map(time).collect()
}

fn is_reported_within(
    cluster: &Cluster,
    (server, number): (usize, u32),
    expected: &RangeInclusive<i64>,
) -> Result<()> {
    let mut times = reported(cluster, server, number)?;
    for resource in ["/v1/leases", "/v1/leases6"] {
        let (_, body) = cluster.members[server].get(&format!("{resource}?mac={}", mac(number)))?;
        let body: Value = serde_json::from_str(&body)?;
        times.push(body["items"][0]["cltt"].as_i64().with_context(|| body.to_string())?);
    }
    ensure!(times.iter().all(|time| expected.contains(time)), "{times:?}, not {expected:?}");
    Ok(())
}

fn wait_for_isolation(member: &MemberProcess) -> Result<()> {
    wait::until("isolation", TIMEOUT, || (status(member).ok()?["mode"] == "isolated").then_some(()))
}

// proves [AV-T4] [AV-I6]
#[test]
#[ignore = "test-system: keeps servers off for half a minute"]
fn past_times_do_not_move_when_servers_reboot() -> Result<()> {
    let mut cluster = Cluster::start6(2, false, &network())?;
    let new_boot = preloaded(cluster.folder(), "new_boot", include_str!("new_boot.c"))?;
    let committed = subscribe(&cluster, 0, 1)?;
    cluster.wait_level()?;
    // A killed member applies its log again only up to the commit index that it has stored.
    std::thread::sleep(Duration::from_secs(3));
    cluster.members.iter_mut().for_each(|member| member.set_environment("LD_PRELOAD", &new_boot));

    // The first server grants leases alone, and then both are off.
    cluster.members[1].kill()?;
    wait_for_isolation(&cluster.members[0])?;
    let journaled = subscribe(&cluster, 0, 2)?;
    cluster.members[0].kill()?;
    std::thread::sleep(OUTAGE);
    cluster.members[0].start()?;
    wait_for_isolation(&cluster.members[0])?;
    is_reported_within(&cluster, (0, 1), &committed)?;
    is_reported_within(&cluster, (0, 2), &journaled)?;
    let after_reboot =
        wait::until("leases after the reboot", TIMEOUT, || subscribe(&cluster, 0, 3).ok())?;
    is_reported_within(&cluster, (0, 3), &after_reboot)?;

    // The second server cannot measure its outage, so its records must lose.
    cluster.members[0].kill()?;
    let set_back = format!("{new_boot} {}", skewed_clock(cluster.folder(), -7200)?);
    cluster.members[1].set_environment("LD_PRELOAD", &set_back);
    cluster.members[1].start()?;
    wait_for_isolation(&cluster.members[1])?;
    let times = reported(&cluster, 1, 1)?;
    ensure!(times.iter().all(|time| time < committed.start()), "{times:?}");

    cluster.members[1].kill()?;
    cluster.members[1].set_environment("LD_PRELOAD", &new_boot);
    std::thread::sleep(OUTAGE);
    let before_merge = unix_now()? - TOLERANCE;
    cluster.members.iter_mut().try_for_each(MemberProcess::start)?;
    cluster.wait_ready()?;
    cluster.wait_level()?;
    for server in [0, 1] {
        for (number, expected) in [(1, &committed), (2, &journaled), (3, &after_reboot)] {
            is_reported_within(&cluster, (server, number), expected)?;
        }
        let member = &cluster.members[server];
        for place in
            [member.addresses.leasequery.to_string(), cluster.servers6()[server].to_string()]
        {
            let words = format!("--server {place} --all --start-time {before_merge}");
            ensure!(!ask(member, &words, 2)?.1.is_empty(), "{words}: a merge is a change");
        }
    }
    Ok(())
}

// proves [AV-I6]
#[test]
#[ignore = "test-system: waits for queries that get no reply"]
fn a_restored_server_denies_no_lease_even_after_a_resume() -> Result<()> {
    let mut cluster = Cluster::unformed(2, false)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::serve_ipv6)?;
    cluster.members[0].start()?;
    cluster.members[0].succeed(&["cluster", "init"])?;
    cluster.apply(&network())?;
    cluster.wait_ready()?;
    let saved = subscribe(&cluster, 0, 1)?;
    let file = cluster.folder().join("backup").display().to_string();
    cluster.members[0].succeed(&["cluster", "backup", &file, "--no-password"])?;
    subscribe(&cluster, 0, 2)?;
    cluster.members[0].kill()?;
    std::thread::sleep(OUTAGE);
    let config = cluster.members[1].config_path().display().to_string();
    cluster.members[1].succeed(&["cluster", "restore", &file, "--config", &config, "--yes"])?;
    cluster.members[1].start()?;
    cluster.wait_ready()?;

    let (member, relay, relay6) = (&cluster.members[1], cluster.relay(2, 1)?, cluster.relay6(1)?);
    for is_resumed in [false, true] {
        if is_resumed {
            wait::success(|| member.succeed(&["cluster", "resume", "--yes"]).map(drop))?;
        }
        is_reported_within(&cluster, (1, 1), &saved)?;
        let lost = relay.exchange(&query(&Key::Mac(Client::new(2).mac)), Duration::from_secs(2));
        ensure!(lost.is_err(), "{lost:?}");
        let lost = relay6.exchange(&query6(&Client6::new(2)), TIMEOUT)?;
        ensure!(lost.status() == Some(1) && lost.option(option::CLIENT_ID).is_some(), "{lost:?}");
        for place in [member.addresses.leasequery.to_string(), cluster.servers6()[1].to_string()] {
            let (exit_status, known) = ask(member, &format!("--server {place} --all"), 1)?;
            ensure!(exit_status == Some(1) && !known.is_empty(), "{place}: {exit_status:?}");
        }
    }

    // A release since the restore is certain.
    let client = Client::new(3);
    let address = client.obtain(&relay)?.yiaddr;
    relay.send(&client.release(address, *member.addresses.dhcp.ip()))?;
    wait::until("a denial", TIMEOUT, || {
        let reply = relay.exchange(&query(&Key::Ip(address)), TIMEOUT).ok()?;
        (reply.kind() == kind::LEASEUNASSIGNED).then_some(())
    })
}
