//! A member that knows its data to be incomplete must not present it as the cluster's.

use std::fs;

use anyhow::{Result, ensure};
use tests::client::Client;
use tests::client6::{Client6, LINK};
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::member::MemberProcess;
use tests::packet6::{Packet6, encode_options, option};
use tests::requestor::{Key, query};
use tests::wait::{self, TIMEOUT};

/// Returns a DHCPv6 LEASEQUERY by client ID (RFC 5007).
pub(crate) fn query6(client: &Client6) -> Packet6 {
    let key = encode_options(&[(option::CLIENT_ID, client.duid.clone())]);
    Packet6 { kind: 14, ..Packet6::default() }
        .with(option::CLIENT_ID, Client6::new(999).duid)
        .with(44, [&[2][..], &LINK.octets(), &key].concat())
}

/// Returns a pair with leases in both families. The first server has lost these databases, and
/// waits for the second, which is down.
fn rebuilding_pair(lost: &[&str]) -> Result<Cluster> {
    let network = NETWORK.replace(r#""127.0.0.0/8""#, r#""127.0.0.0/8", "::1/128""#) + NETWORK6;
    let mut cluster = Cluster::start6(2, false, &network)?;
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    Client6::new(1).obtain(&cluster.relay6(0)?)?;
    cluster.wait_level()?;
    cluster.members[1].stop()?;
    let member = &mut cluster.members[0];
    member.stop()?;
    for entry in fs::read_dir(member.data_dir())?.flatten() {
        let is_lost = lost.iter().any(|name| entry.file_name().to_string_lossy().starts_with(name));
        if is_lost && entry.path().is_dir() {
            fs::remove_file(entry.path().join("CURRENT"))?;
        }
    }
    member.start()?;
    Ok(cluster)
}

fn wait_for_counter(member: &MemberProcess, name: &str, count: f64) -> Result<()> {
    let value = || member.metric(name, &["data_incomplete"]).ok().flatten();
    wait::until(name, TIMEOUT, || (value()? >= count).then_some(()))
}

#[test]
fn a_rebuilding_member_refuses_backups_and_reads_until_it_has_caught_up() -> Result<()> {
    let mut cluster = rebuilding_pair(&["log", "ledger"])?;
    let file = cluster.folder().join("backup").display().to_string();
    let backup = ["cluster", "backup", &file, "--no-password"];
    let member = &cluster.members[0];
    for command in [&backup[..], &["lease", "export"], &["host", "list"], &["config", "show"]] {
        let output = member.command(command)?;
        let has_advice = String::from_utf8_lossy(&output.stderr).contains("Use another server");
        ensure!(output.status.code() == Some(1) && has_advice, "{command:?}: {output:?}");
    }
    ensure!(!fs::exists(&file)? && !fs::exists(format!("{file}.part"))?);
    let resources = "leases leases6 hosts subnets subnets6 pools pools6 conflicts conflicts6 waits \
                     waits6 dns dns6 names tokens history?ip=10.16.1.1 search/leases?text=10";
    for resource in resources.split(' ') {
        let (status, body) = member.get(&format!("/v1/{resource}"))?;
        ensure!(status == 503 && body.contains("data-incomplete"), "{resource}: {status} {body}");
    }
    ensure!(member.succeed(&["cluster", "status"])?.contains("repair"));
    ensure!(member.succeed(&["status"])?.contains("data is incomplete"));

    cluster.members[1].start()?;
    cluster.wait_ready()?;
    let member = &cluster.members[0];
    member.succeed(&backup)?;
    for resource in ["/v1/leases", "/v1/leases6"] {
        ensure!(member.get(resource)?.1.contains("active"), "{resource}");
    }
    Ok(())
}

#[test]
fn a_rebuilding_member_answers_no_leasequery_until_it_has_caught_up() -> Result<()> {
    let mut cluster = rebuilding_pair(&["log"])?;
    let (relay, relay6) = (cluster.relay(1, 0)?, cluster.relay6(0)?);
    let (query, query6) = (query(&Key::Mac(Client::new(1).mac)), query6(&Client6::new(1)));
    let member = &cluster.members[0];
    relay.send(&query)?;
    wait_for_counter(member, "leasehold_dhcp_drops_total", 1.0)?;
    relay6.send(&query6)?;
    wait_for_counter(member, "leasehold_dhcp6_drops_total", 1.0)?;
    let _ipv4 = std::net::TcpStream::connect(member.addresses.leasequery)?;
    let _ipv6 = std::net::TcpStream::connect(cluster.servers6()[0])?;
    wait_for_counter(member, "leasehold_leasequery_connections_refused_total", 2.0)?;
    ensure!(member.metric("leasehold_free_addresses", &[])?.is_none());

    cluster.members[1].start()?;
    cluster.wait_ready()?;
    ensure!(!relay.exchange(&query, TIMEOUT)?.ciaddr.is_unspecified());
    ensure!(relay6.exchange(&query6, TIMEOUT)?.option(45).is_some(), "no client data");
    Ok(())
}
