//! `leasehold why`: any member shows the messages of a client that any member received, and why it
//! was not answered.

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::client::Client;
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::packet::{Packet, option};
use tests::wait;

/// One address behind the first relay agent, and only known clients behind the second one.
const NETWORK: &str = r#"
[[subnet]]
prefix = "10.16.0.0/16"
pools = ["10.16.0.10"]
relays = ["127.0.1.1"]

[[subnet]]
prefix = "10.17.0.0/16"
pools = ["10.17.0.10-10.17.0.99"]
relays = ["127.0.1.2"]
clients = { known_only = true }
"#;

fn hex(octets: &[u8], separator: &str) -> String {
    octets.iter().map(|octet| format!("{octet:02x}")).collect::<Vec<_>>().join(separator)
}

/// Returns what this member reports about a client, as soon as one of its lines has this value.
fn why(at: &MemberProcess, key: [&str; 2], field: &str, value: &str) -> Result<Vec<Value>> {
    let mut last = String::new();
    let found = wait::until("the exchange", wait::TIMEOUT, || {
        last = match at.succeed(&["why", key[0], key[1], "--output", "json"]) {
            Ok(text) => text,
            Err(error) => error.to_string(),
        };
        let items: Vec<Value> = serde_json::from_str(&last).ok()?;
        items.iter().any(|item| item[field] == value).then_some(items)
    });
    found.with_context(|| format!("{}, {key:?}, {field} = {value}: {last}", at.name))
}

#[test]
fn every_member_knows_how_a_client_got_its_address() -> Result<()> {
    let cluster = Cluster::start(2, true)?;
    let client = Client::new(1);
    let ack = client.obtain(&cluster.relay(1, 0)?)?;
    let (mac, address) = (hex(&client.mac, ":"), ack.yiaddr.to_string());
    // The witness serves no clients, so it queries the servers.
    for member in &cluster.members {
        let items = why(member, ["--mac", &mac], "reply", "ack")?;
        let item = items.iter().find(|item| item["reply"] == "ack").context("just found")?;
        ensure!(item["address"] == address.as_str() && item["message"] == "request", "{item}");
        ensure!(item["relay"] == "127.0.1.1" && item["member"] == 1, "{item}");
        ensure!(item["subnet"] == "10.16.0.0/12" && item["reason"].is_null(), "{item}");
    }
    // Each key of the client finds it, in the form in which other commands print the key.
    let client_id = hex(client.client_id.as_deref().context("a client identifier")?, "");
    for key in [
        ["--mac", &hex(&client.mac, "").to_uppercase()],
        ["--client-id", &client_id],
        ["--circuit-id", "0x00000001"],
        ["--remote-id", "0x025b00000001"],
        ["--ip", &address],
    ] {
        let items = why(&cluster.members[1], key, "reply", "ack")?;
        ensure!(items.iter().all(|item| item["mac"] == mac.as_str()), "{key:?}: {items:?}");
    }
    Ok(())
}

#[test]
fn the_reasons_for_silence_are_told_apart() -> Result<()> {
    let cluster = Cluster::start_with(1, false, NETWORK)?;
    let member = &cluster.members[0];
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    let check = |number: u32, relay: u8, reason: &str| -> Result<()> {
        let client = Client::new(number);
        cluster.relay(relay, 0)?.send(&client.discover())?;
        let items = why(member, ["--mac", &hex(&client.mac, "-")], "reason", reason)?;
        ensure!(items.len() == 1 && items[0]["reply"].is_null(), "{items:?}");
        let text = member.succeed(&["why", "--mac", &hex(&client.mac, ":")])?;
        ensure!(text.contains(&format!("\n{reason}: ")), "the reason is explained: {text}");
        Ok(())
    };
    check(2, 1, "no_address")?;
    check(3, 2, "not_known")?;
    check(4, 3, "no_subnet")?;
    let unknown = member.succeed(&["why", "--mac", "02:ff:ff:ff:ff:ff"])?;
    ensure!(unknown.starts_with("No message from this client has been recorded"), "{unknown}");
    ensure!(unknown.contains("An overloaded server does not record all messages"), "{unknown}");
    Ok(())
}

#[test]
fn a_server_that_does_not_answer_is_named() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    let client = Client::new(1);
    client.obtain(&cluster.relay(1, 0)?)?;
    cluster.members[1].kill()?;
    let (member, mac) = (&cluster.members[0], hex(&client.mac, ":"));
    why(member, ["--mac", &mac], "reply", "ack")?;
    let output = member.command(&["why", "--mac", &mac])?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{errors}");
    let name = &cluster.members[1].name;
    ensure!(errors.contains(&format!("{name} did not respond")), "{errors}");
    Ok(())
}

#[test]
fn the_partner_is_no_foreign_server() -> Result<()> {
    let cluster = Cluster::start(2, true)?;
    let (client, mut relay) = (Client::new(1), cluster.relay(1, 0)?);
    let (member, mac) = (&cluster.members[0], hex(&client.mac, ":"));
    let offer = relay.exchange(&client.discover(), wait::TIMEOUT)?;
    let request = client.request_offered(&offer);
    relay.toward(cluster.servers()[1]).send(&request)?;
    // This waits until the partner has ignored it.
    why(member, ["--mac", &mac], "reason", "other_server")?;
    relay.toward(cluster.servers()[0]).exchange(&request, wait::TIMEOUT)?;
    let items = why(member, ["--mac", &mac], "reply", "ack")?;
    ensure!(items.iter().all(|item| item["reason"] != "other_server"), "{items:?}");
    // The client takes the offer of a foreign server next.
    let foreign = Packet { yiaddr: [192, 168, 0, 5].into(), ..offer.without(option::SERVER_ID) };
    let foreign = client.request_offered(&foreign.with(option::SERVER_ID, [192, 168, 0, 1]));
    relay.toward(cluster.servers()[1]).send(&foreign)?;
    why(member, ["--mac", &mac], "reason", "other_server").map(drop)
}
