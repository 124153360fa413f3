//! The history of an address: every member knows the clients that had it, even after its own crash.

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use std::time::Duration;
use tests::client::Client;
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::wait::{self, TIMEOUT};

/// The network has one address, which all clients get in turn.
const NETWORK: &str = r#"
[[subnet]]
prefix = "10.16.0.0/16"
pools = ["10.16.1.5-10.16.1.5"]
relays = ["127.0.1.1", "127.0.1.2", "127.0.1.3"]
"#;
const ADDRESS: &str = "10.16.1.5";
/// The timeout after which the client sends its message to the other server.
const PATIENCE: Duration = Duration::from_millis(300);

/// Returns the hardware addresses of the clients that had the address, and whether each still has
/// it.
fn holders(member: &MemberProcess, more: &[&str]) -> Result<Vec<(String, bool)>> {
    let arguments = [&["lease", "history", "--ip", ADDRESS, "--output", "json"], more].concat();
    let listing: Value = serde_json::from_str(&member.succeed(&arguments)?)?;
    let items = listing.as_array().context("an array")?;
    let holder = |item: &Value| {
        let mac = item["mac"].as_str().context("a hardware address")?;
        Ok((mac.to_owned(), item["end"].is_null()))
    };
    items.iter().map(holder).collect()
}

#[test]
fn every_member_knows_who_had_an_address() -> Result<()> {
    let mut cluster = Cluster::start_with(2, true, NETWORK)?;
    let mut expected = Vec::new();
    for number in 1..=3 {
        let client = Client::new(number);
        let mut relay = cluster.relay(1, 0)?;
        let mut servers = cluster.servers().into_iter().cycle();
        // The address is free as soon as both servers know that the previous client has released
        // it. One of them owns it then.
        let ack = wait::until("a lease", 2 * TIMEOUT, || {
            let relay = relay.toward(servers.next()?);
            relay.exchange(&client.discover(), PATIENCE).ok()?;
            client.obtain(relay).ok()
        })?;
        // A renewal must not appear as another client.
        relay.exchange(&client.request_extension(ack.yiaddr), TIMEOUT)?;
        if number < 3 {
            relay.send(&client.release(ack.yiaddr, ack.address(54).context("option 54")?))?;
        }
        let mac = client.mac.map(|octet| format!("{octet:02x}")).join(":");
        expected.push((mac, number == 3));
    }
    cluster.wait_level()?;
    let leader = cluster.leader()?;
    cluster.members[leader].kill()?;
    cluster.members[leader].start()?;
    cluster.wait_ready()?;
    for member in &cluster.members {
        let found = holders(member, &[])?;
        ensure!(found == expected, "{}: {found:?}, not {expected:?}", member.name);
    }
    let before = holders(&cluster.members[0], &["--at", "2020-01-01 12:00"])?;
    ensure!(before.is_empty(), "nobody had it then: {before:?}");
    let in_zone = |zone: &str| -> Result<String> {
        let mut command = std::process::Command::new(tests::member::binary()?);
        command.args(["lease", "history", "--ip", ADDRESS, "--at", "2020-07-01 12:00"]);
        command.env("LEASEHOLD_DATA", cluster.members[0].data_dir()).env("TZ", zone);
        Ok(String::from_utf8(command.output()?.stderr)?)
    };
    let (known, unknown) = (in_zone("Europe/Berlin")?, in_zone("Europe/Atlantis")?);
    ensure!(known.contains("Leases at 2020-07-01T10:00:00Z"), "{known}");
    ensure!(unknown.contains("TZ=Europe/Atlantis is not a time zone"), "{unknown}");
    Ok(())
}
