//! The faults and checks that the tests of leasequery after an outage share.

use std::ops::RangeInclusive;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6, status};
use tests::member::MemberProcess;
use tests::packet6::option;
use tests::requestor::{Key, query};
use tests::wait::{self, TIMEOUT};

use crate::clock_skew::preloaded;
use crate::incomplete_data::query6;

/// Covers the rounding of times, and the time that a reply takes.
pub(crate) const TOLERANCE: i64 = 4;
/// It is well above the tolerance, so that a missing outage shows.
pub(crate) const OUTAGE: Duration = Duration::from_secs(12);
/// The arguments that a DHCPv4 query over UDP needs on loopback.
pub(crate) const UDP4: &str = "--giaddr 127.0.1.3 --source-port 0";
/// A bulk query for all leases. By default, the command repeats it if the reply is incomplete.
pub(crate) const BULK: &str = "--all --attempts 1";

/// Returns a configuration for both families, with a pool that is small enough to list.
pub(crate) fn network() -> String {
    NETWORK.replace("10.31.255.0", "10.16.1.99").replace("/8\"]", "/8\", \"::1/128\"]") + NETWORK6
}

pub(crate) fn unix_now() -> Result<i64> {
    Ok(UNIX_EPOCH.elapsed()?.as_secs().try_into()?)
}

pub(crate) fn mac(number: u32) -> String {
    Client::new(number).mac.map(|octet| format!("{octet:02x}")).join(":")
}

/// Returns a library that makes each start of a member look like a reboot.
pub(crate) fn new_boot(cluster: &Cluster) -> Result<String> {
    preloaded(cluster.folder(), "new_boot", include_str!("new_boot.c"))
}

/// Waits until a new pair has stored its authority, without which a server boots into silence. It is
/// stored once a second, and no status shows that.
pub(crate) fn wait_for_stored_authority() {
    wait::hold(Duration::from_secs(4));
}

pub(crate) fn wait_for_isolation(member: &MemberProcess) -> Result<()> {
    wait::until("isolation", TIMEOUT, || (status(member).ok()?["mode"] == "isolated").then_some(()))
        .with_context(|| member.last_words())
}

/// Boots a server of a pair without contact, and waits until it is isolated.
pub(crate) fn boot_into_isolation(cluster: &mut Cluster, server: usize) -> Result<()> {
    boot_without_contact(cluster, server)?;
    wait_for_isolation(&cluster.members[server])
}

/// Boots a stopped server where it reaches no other member. Its next start is a boot with contact.
///
/// The boot clock keeps its value, so the outage seems to be at least as long as this machine's
/// uptime. A server that can be outvoted is therefore silent if the uptime exceeds the MCLT.
pub(crate) fn boot_without_contact(cluster: &mut Cluster, server: usize) -> Result<()> {
    let port = cluster.members[server].addresses.peer.port();
    let source = format!("#define PEER_PORT {port}\n{}", include_str!("cut_off.c"));
    let cut_off = preloaded(cluster.folder(), &format!("cut_off{server}"), &source)?;
    let new_boot = new_boot(cluster)?;
    let member = &mut cluster.members[server];
    member.set_environment("LD_PRELOAD", &format!("{new_boot} {cut_off}"));
    member.start()?;
    member.set_environment("LD_PRELOAD", &new_boot);
    Ok(())
}

/// Runs `leasehold leasequery`. Returns its exit status, and the active records.
pub(crate) fn ask(member: &MemberProcess, words: &str) -> Result<(Option<i32>, Vec<Value>)> {
    let line = format!("leasequery --output json {words}");
    let output = member.command(&line.split(' ').collect::<Vec<_>>())?;
    let mut records: Vec<Value> =
        serde_json::from_slice(&output.stdout).with_context(|| format!("{words}: {output:?}"))?;
    records.retain(|record| record["state"] == "active");
    Ok((output.status.code(), records))
}

/// Returns the first record of client `number`.
pub(crate) fn record_of(records: &[Value], number: u32) -> Option<&Value> {
    records.iter().find(|record| record["mac"] == mac(number))
}

/// Returns the last transaction of a client as one server reports it to each kind of query.
pub(crate) fn reported(cluster: &Cluster, server: usize, number: u32) -> Result<Vec<i64>> {
    let member = &cluster.members[server];
    let udp = member.addresses.dhcp;
    let tcp = member.addresses.leasequery;
    let server6 = cluster.servers6()[server];
    let mac = mac(number);
    let duid: String =
        Client6::new(number).duid.iter().map(|octet| format!("{octet:02x}")).collect();
    let queries = [
        format!("--server {udp} {UDP4} --mac {mac}"),
        format!("--server {udp} {UDP4} --mac {mac} --dialect draft"),
        format!("--server {tcp} {BULK}"),
        format!("--server {tcp} --tcp --attempts 1 --mac {mac} --dialect draft"),
        format!("--server {server6} --source-port 0 --duid {duid}"),
        format!("--server {server6} {BULK}"),
    ];
    let time = |words: &String| {
        let (_, records) = ask(member, words)?;
        let text =
            record_of(&records, number).and_then(|record| record["last_transaction"].as_str());
        let text = text.with_context(|| format!("{words}: no record of {mac}"))?;
        Ok(text.parse::<jiff::Timestamp>()?.as_second())
    };
    queries.iter().map(time).collect()
}

/// Checks the last transaction of a client in one server's replies to each kind of leasequery.
pub(crate) fn leasequery_reports_within(
    cluster: &Cluster,
    server: usize,
    number: u32,
    expected: &RangeInclusive<i64>,
) -> Result<()> {
    let times = reported(cluster, server, number)?;
    ensure!(
        times.iter().all(|time| expected.contains(time)),
        "server {server}, client {number}: {times:?}, not {expected:?}"
    );
    Ok(())
}

/// Checks that a server neither denies the leases of a client that it lacks, nor calls a bulk reply
/// complete. Its bulk replies must still have the leases of the client `known`.
pub(crate) fn denies_nothing(
    cluster: &Cluster,
    server: usize,
    lacking: u32,
    known: u32,
) -> Result<()> {
    let by_mac = query(&Key::Mac(Client::new(lacking).mac));
    let reply = cluster.relay(2, server)?.exchange(&by_mac, Duration::from_secs(2));
    ensure!(reply.is_err(), "{reply:?}");
    let reply = cluster.relay6(server)?.exchange(&query6(&Client6::new(lacking)), TIMEOUT)?;
    ensure!(reply.status() == Some(1) && reply.option(option::CLIENT_ID).is_some(), "{reply:?}");
    let member = &cluster.members[server];
    for place in [member.addresses.leasequery.to_string(), cluster.servers6()[server].to_string()] {
        let (exit_status, records) = ask(member, &format!("--server {place} {BULK}"))?;
        ensure!(
            exit_status == Some(1) && record_of(&records, known).is_some(),
            "{place}: {exit_status:?}, {records:?}"
        );
    }
    Ok(())
}
