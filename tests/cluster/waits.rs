//! Waits are named where they keep an address from a client, and their commands end them.

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::client::{Client, Relay};
use tests::cluster::{Cluster, status};
use tests::member::MemberProcess;
use tests::wait;

/// One address in the pool, and others for hosts. No host has an address of this range (RFC 2544).
pub(crate) const NETWORK: &str = r#"
[[subnet]]
prefix = "198.18.0.0/24"
pools = ["198.18.0.10"]
relays = ["127.0.1.1"]
options = { routers = ["198.18.0.1"] }
"#;

pub(crate) fn mac(client: &Client) -> String {
    client.mac.map(|octet| format!("{octet:02x}")).join(":")
}

pub(crate) fn json(at: &MemberProcess, arguments: &[&str]) -> Result<Value> {
    Ok(serde_json::from_str(&at.succeed(&[arguments, &["--output", "json"]].concat())?)?)
}

/// Returns the command of the only wait, which has this kind.
fn only_wait(at: &MemberProcess, kind: &str) -> Result<String> {
    wait::until(&format!("a wait of the kind {kind}"), wait::TIMEOUT, || {
        let waits = json(at, &["wait", "list"]).ok()?;
        let [only] = &waits.as_array()?[..] else { return None };
        (only["kind"] == kind && only["until"].is_u64())
            .then(|| only["command"].as_str())?
            .map(str::to_owned)
    })
}

/// Runs a command as a text has it.
pub(crate) fn follow(at: &MemberProcess, command: &str, more: &[&str]) -> Result<String> {
    let words: Vec<&str> = command.split(' ').skip(1).chain(more.iter().copied()).collect();
    at.succeed(&words)
}

/// Lets a client ask, and checks that `why` names this command.
fn why_names(at: &MemberProcess, client: &Client, relay: &Relay, command: &str) -> Result<()> {
    wait::success(|| {
        relay.send(&client.discover())?;
        let text = at.succeed(&["why", "--mac", &mac(client)])?;
        ensure!(text.contains(command), "{text}");
        Ok(())
    })
}

// proves [AV-W1]
#[test]
fn a_released_lease_waits_until_the_operator_says_that_its_device_is_gone() -> Result<()> {
    let cluster = Cluster::start_with(2, false, NETWORK)?;
    let (at, relay) = (&cluster.members[1], cluster.relay(1, 1)?);
    // The address may belong to the server that this client does not reach.
    let address = Client::new(1).obtain(&relay)?.yiaddr;
    let ip = address.to_string();
    let output = at.command(&["lease", "release", &ip, "--yes"])?;
    let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    ensure!(output.status.success() && said.contains("--now"), "{said}");
    let command = only_wait(at, "ended_lease")?;
    ensure!(String::from_utf8(at.command(&["lease", "show", &ip])?.stderr)?.contains(&command));

    follow(at, &command, &["--yes"])?;
    drop(relay);
    ensure!(Client::new(2).obtain(&cluster.relay(1, 0)?)?.yiaddr == address);
    ensure!(json(at, &["wait", "list"])? == Value::Array(Vec::new()));
    Ok(())
}

// proves [AV-W1]
#[test]
fn a_replaced_device_gets_the_address_of_its_host_and_its_quarantine_ends() -> Result<()> {
    let cluster = Cluster::start_with(1, false, &NETWORK.replace("pools", "# pools"))?;
    let (at, relay, ip) = (&cluster.members[0], cluster.relay(1, 0)?, "198.18.0.50");
    let [old, new, newest] = [1, 2, 3].map(Client::new);
    at.succeed(&["host", "add", "printer", "--mac", &mac(&old), "--address", ip])?;
    old.obtain(&relay)?;

    at.succeed(&["host", "set", "printer", "--mac", &mac(&new)])?;
    let command = only_wait(at, "ended_lease")?;
    why_names(at, &new, &relay, &command)?;
    follow(at, &command, &["--yes"])?;
    ensure!(new.obtain(&relay)?.yiaddr.to_string() == ip);

    at.succeed(&["host", "set", "printer", "--mac", &mac(&newest), "--now"])?;
    let ack = newest.obtain(&relay)?;
    relay.send(&newest.decline(ack.yiaddr, ack.address(54).context("option 54")?))?;
    let command = only_wait(at, "quarantine")?;
    why_names(at, &newest, &relay, &command)?;
    follow(at, &command, &["--yes"])?;
    ensure!(newest.obtain(&relay)?.yiaddr.to_string() == ip);
    Ok(())
}

// proves [AV-W3]
#[test]
fn the_addresses_of_a_lost_server_are_given_out_after_resume() -> Result<()> {
    let network = NETWORK.replace("198.18.0.10", "198.18.0.10-198.18.0.13");
    let mut cluster = Cluster::start_with(2, true, &network)?;
    tests::cluster::has_its_share(&cluster.members[0], 2)?;
    cluster.members[1].kill()?;
    let (at, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let command = only_wait(at, "lost_server")?;
    for words in [&["wait", "list"][..], &["wait", "list", "--family", "all"]] {
        let table = at.succeed(words)?;
        assert_eq!(table.matches("lost_server").count(), 1, "{table}");
    }
    let before = String::from_utf8(at.command(&["status"])?.stdout)?;
    ensure!(before.contains("temporarily unavailable") && !before.contains(&command), "{before}");
    (1..=2).try_for_each(|number| Client::new(number).obtain(&relay).map(drop))?;
    why_names(at, &Client::new(3), &relay, &command)?;
    for words in [&["status"][..], &["cluster", "status"]] {
        let output = at.command(words)?;
        let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        ensure!(said.contains(&command), "{words:?}: {said}");
    }
    follow(at, &command, &["--yes"])?;
    (3..=4).try_for_each(|number| Client::new(number).obtain(&relay).map(drop))
}

// proves [AV-W1]
#[test]
fn the_wait_for_a_revoked_infinite_lease_has_no_end_until_its_command_is_run() -> Result<()> {
    let cluster = Cluster::start_with(1, false, NETWORK)?;
    let (at, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    wait::until("format 8 or later", wait::TIMEOUT, || {
        status(at).ok()?["version"].as_u64().filter(|format| *format >= 8)
    })?;
    let (first, second) = (Client::new(1), Client::new(2));
    at.succeed(&["host", "add", "plc", "--mac", &mac(&first), "--lease", "infinite"])?;
    let address = first.obtain(&relay)?.yiaddr;
    at.succeed(&["host", "set", "plc", "--blocked"])?;

    let again = at.command(&["lease", "release", &address.to_string(), "--yes"])?;
    let error = String::from_utf8(again.stderr)?;
    ensure!(error.contains(&format!("active lease for {address}\nended_lease: ")), "{error}");
    let waits = json(at, &["wait", "list"])?;
    ensure!(waits[0]["kind"] == "ended_lease" && waits[0]["until"].is_null(), "{waits}");
    let command = waits[0]["command"].as_str().context("a command")?;
    follow(at, command, &["--yes"])?;
    assert_eq!(second.obtain(&relay)?.yiaddr, address);
    Ok(())
}
