//! RADIUS hosts among the operator's hosts.

use super::{mac, network, put, shows};
use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use std::time::Duration;
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::Cluster;
use tests::packet6::option::{ELAPSED_TIME, IA_NA};
use tests::radius::RadiusServer;
use tests::radius::attribute::{FRAMED_IP_ADDRESS, FRAMED_POOL};
use tests::wait;

#[test]
fn they_are_listed_but_never_exported_changed_or_pruned() -> Result<()> {
    let radius = RadiusServer::start()?;
    radius.accept(&mac(1), &[(FRAMED_IP_ADDRESS, &[10, 16, 9, 9]), (FRAMED_POOL, b"gold")]);
    let cluster = Cluster::start6(1, false, &network(&[&radius], ""))?;
    let (member, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let address = || anyhow::Ok(Client::new(1).obtain(&relay)?.yiaddr.to_string());
    ensure!(address()? == "10.16.9.9");
    member.succeed(&["host", "add", "zebra", "--mac", &mac(2)])?;

    let list = |filter: &[&str]| -> Result<Vec<Value>> {
        let command = [&["host", "list", "--output", "json"], filter].concat();
        Ok(serde_json::from_str(&member.succeed(&command)?)?)
    };
    let sources = |filter: &[&str]| -> Result<Value> {
        Ok(list(filter)?.iter().map(|row| row["source"].clone()).collect())
    };
    ensure!(sources(&["--source", "all"])? == json!(["radius", "database"]));
    ensure!(sources(&["--source", "database"])? == json!(["database"]));
    ensure!(sources(&["--source", "all", "--mac", &mac(1)])? == json!(["radius"]));
    let listed = list(&["--source", "radius"])?;
    let name = listed[0]["host"]["name"].as_str().context("no name")?;
    shows(member, &["host", "show", name], &["\"radius\": {", "pool gold: there is no"])?;
    shows(member, &["subscriber", "--mac", &mac(1)], &[name])?;
    for text in [member.succeed(&["host", "export"])?, member.get("/v1/hosts")?.1] {
        ensure!(text.contains("zebra") && !text.contains(name), "{text}");
    }
    ensure!(member.get("/v1/hosts")?.1.contains("\"total\":1"));

    let revision = listed[0]["host"]["version"].as_str().and_then(|text| text.split_once('-'));
    let file = cluster.folder().join("hosts.jsonl").display().to_string();
    std::fs::write(&file, json!({ "name": name, "mac": mac(1) }).to_string())?;
    for command in [
        &["host", "set", name, "--note", "mine"][..],
        &["host", "rollback", name, revision.context("no version")?.1],
        &["host", "import", &file, "--replace"],
    ] {
        shows(member, command, &["comes from RADIUS, and is read-only"])?;
    }
    put(member, "/v1/labels/netbox/hosts", &json!([]))?;
    ensure!(list(&["--source", "radius"])? == listed);

    shows(member, &["host", "remove", name], &["removed", "is created again"])?;
    ensure!(list(&["--source", "radius"])?.is_empty());
    ensure!(address()? == "10.16.9.9");
    member.succeed(&["host", "add", "mine", "--mac", &mac(1), "--address", "10.16.9.10"])?;
    ensure!(address()? == "10.16.9.10");
    Ok(())
}

/// Returns a pair with a witness, whose RADIUS server accepts the first client.
fn rechecking_cluster() -> Result<(RadiusServer, Cluster)> {
    let radius = RadiusServer::start()?;
    radius.accept(&mac(1), &[]);
    let cluster = Cluster::start6(2, true, &network(&[&radius], "recheck = '1s'"))?;
    Ok((radius, cluster))
}

/// Blocks the first client, while one server decides its renewal without knowing of the block.
/// `renew_at` sends the renewal to the server with that index.
fn check_crossing_renewal(
    (radius, cluster): &(RadiusServer, Cluster),
    family: &str,
    mut renew_at: impl FnMut(usize) -> Result<u32>,
) -> Result<()> {
    cluster.wait_level()?;
    let prompt = cluster.leader()?.min(1);
    let lagging = &cluster.members[1 - prompt];
    let list = ["lease", "list", "--state", "active", "--family", family, "--output", "json"];
    let has_no_lease = || {
        let listed: Vec<Value> = serde_json::from_str(&cluster.members[prompt].succeed(&list)?)?;
        ensure!(listed.is_empty(), "{listed:?}");
        Ok(())
    };
    ensure!(has_no_lease().is_err());

    radius.reject(&mac(1));
    wait::hold(Duration::from_secs(1));
    lagging.pause()?;
    renew_at(1 - prompt)?;
    wait::success(|| {
        renew_at(prompt)?;
        has_no_lease()
    })?;
    lagging.resume()?;
    wait::hold(Duration::from_secs(1));
    cluster.wait_level()?;
    wait::success(has_no_lease)
}

#[test]
fn a_renewal_that_crosses_the_block_is_revoked_too() -> Result<()> {
    let site @ (_, cluster) = &rechecking_cluster()?;
    let (client, mut relay) = (Client::new(1), cluster.relay(1, 0)?);
    let renewal = client.request_extension(client.obtain(&relay)?.yiaddr);
    check_crossing_renewal(site, "ipv4", |server| {
        relay.toward(cluster.servers()[server]).send(&renewal)
    })
}

#[test]
fn a_dhcpv6_renewal_that_crosses_the_block_is_revoked_too() -> Result<()> {
    let site @ (_, cluster) = &rechecking_cluster()?;
    let (client, mut relay) = (Client6::new(1).only(IA_NA), cluster.relay6(0)?);
    // After so long, both servers answer, whichever is responsible for the client.
    let renewal = client.renew(&client.obtain(&relay)?).without(ELAPSED_TIME);
    let renewal = renewal.with(ELAPSED_TIME, u16::MAX.to_be_bytes());
    check_crossing_renewal(site, "ipv6", |server| {
        relay.toward(cluster.servers6()[server]).send(&renewal)
    })
}
