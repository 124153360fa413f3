//! A client that has more addresses than an answer over UDP has room for.

use std::net::Ipv4Addr;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::client::Client;
use tests::cluster::Cluster;

const NETWORK: &str = r#"
[clients]
addresses_per_remote_id = 0
addresses_per_circuit_id = 0

[[subnet]]
prefix = "10.16.0.0/16"
pools = ["10.16.1.0-10.16.255.250"]
relays = ["127.0.1.1", "127.0.1.2", "127.0.1.3"]

[leasequery]
permitted = ["127.0.0.0/8"]
"#;

#[test]
fn the_requestor_gets_the_addresses_that_a_datagram_lacks_over_tcp() -> Result<()> {
    let mut cluster = Cluster::unformed(1, false)?;
    let member = &mut cluster.members[0];
    // UDP and TCP use the same port, as the documents require.
    member.addresses.leasequery = member.addresses.dhcp;
    member.configure("")?;
    member.start()?;
    cluster.form()?;
    cluster.apply(NETWORK)?;
    cluster.wait_ready()?;

    let relay = cluster.relay(1, 0)?;
    let behind_modem = Client::new(1).relay_agent;
    let mut leased: Vec<Ipv4Addr> = Vec::new();
    for number in 1..=400 {
        let client = Client { relay_agent: behind_modem.clone(), ..Client::new(number) };
        leased.push(client.obtain(&relay)?.yiaddr);
    }
    leased.sort_unstable();

    let member = &cluster.members[0];
    let (server, port) = (member.addresses.dhcp.to_string(), member.addresses.dhcp.port());
    let remote_id = behind_modem.context("option 82")?[8..].to_vec();
    let remote_id: String = remote_id.iter().map(|octet| format!("{octet:02x}")).collect();
    let text = member.succeed(&[
        "leasequery",
        "--server",
        &server,
        "--output",
        "json",
        "--udp",
        "--giaddr",
        "127.0.1.3",
        "--source-port",
        &port.to_string(),
        "--remote-id",
        &format!("0x{remote_id}"),
    ])?;
    let lines: Vec<Value> = serde_json::from_str(&text).with_context(|| text.clone())?;
    let addresses = lines.iter().filter_map(|line| line["ip"].as_str()?.parse().ok());
    let mut found: Vec<Ipv4Addr> = addresses.collect();
    found.sort_unstable();
    ensure!(found == leased, "{} of {}", found.len(), leased.len());
    Ok(())
}
