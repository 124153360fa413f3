//! Subscriber keys, limits per key and computed values in a running cluster.

use super::*;
use tests::cluster::status;

fn network(key: &str, addresses: u32) -> String {
    format!(
        r#"
        [[key]]
        name = "modem"
        value = '{key}'
        [[class]]
        name = "cpe"
        match = 'chaddr != relay.remote-id[0..6]'
        limit = {{ per = "modem", addresses = {addresses} }}
        [[subnet]]
        prefix = "198.18.0.0/24"
        relays = ["127.0.1.1"]
        pools = ["198.18.0.10-198.18.0.39"]
        boot.file = {{ compute = '"cm/" + hex(chaddr, "") + ".cfg"' }}
        options.host-name = {{ compute = 'relay.circuit-id' }}
        "#
    )
}

const MODEM: &str = "relay.remote-id[0..6]";

/// Returns a client behind a modem. It is the modem itself if both numbers are equal.
fn behind(modem: u8, device: u8, circuit_id: u8) -> Client {
    let relay_agent = Some(vec![1, 1, circuit_id, 2, 7, 2, 0x5e, 0, 0, 0, modem, device]);
    Client { mac: [2, 0x5e, 0, 0, 0, device], client_id: None, relay_agent }
}

fn start() -> Result<Cluster> {
    let cluster = Cluster::start(1, false)?;
    wait::until("format 9", wait::TIMEOUT, || {
        status(&cluster.members[0]).ok()?["version"].as_u64().filter(|format| *format >= 9)
    })?;
    cluster.apply(&network(MODEM, 1))?;
    Ok(cluster)
}

#[test]
fn a_limit_per_key_survives_a_restart_and_its_advice_works() -> Result<()> {
    let mut cluster = start()?;
    let relay = cluster.relay(1, 0)?;
    let modem = behind(1, 1, b'a').obtain(&relay)?;
    assert!(modem.file.starts_with(b"cm/025e00000001.cfg"), "{modem:?}");
    assert_eq!(modem.option(12), Some(b"a".to_vec()));
    behind(1, 11, b'a').obtain(&relay)?;
    cluster.members[0].stop()?;
    cluster.members[0].start()?;
    cluster.wait_ready()?;

    let at = &cluster.members[0];
    assert_eq!(behind(2, 21, b';').obtain(&relay)?.option(12), None);
    wait::until("the metric", wait::TIMEOUT, || {
        let invalid = at.metric("leasehold_values_discarded_total", &["reason=\"invalid\""]);
        invalid.ok()?.filter(|count| *count >= 1.0)
    })?;
    let advice = advice_for(at, &relay, &behind(1, 12, b'a').discover(), "key_limit")?;
    ensure!(advice.contains("raise the limit"), "{advice}");
    has_no_problem(at)?;
    cluster.apply(&network(MODEM, 2))?;
    behind(1, 12, b'a').obtain(&relay).map(drop)
}

#[test]
fn hosts_with_a_key_are_served_and_blocked_and_keep_the_key_from_changing() -> Result<()> {
    let cluster = start()?;
    let (at, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let refusal = |arguments: &[&str]| -> Result<String> {
        let output = at.command(arguments)?;
        ensure!(!output.status.success(), "{arguments:?}");
        Ok(String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let error = refusal(&["host", "add", "flat", "--key", "port=7"])?;
    ensure!(error.contains("no [[key]] named `port`") && error.contains("modem"), "{error}");
    let key = "modem=0x025e00000001";
    at.succeed(&["host", "add", "flat", "--key", key, "--address", "198.18.0.7"])?;
    let error = refusal(&["why", "flat"])?;
    ensure!(error.contains("cannot tell which clients have the key"), "{error}");
    assert_eq!(behind(1, 11, b'a').obtain(&relay)?.yiaddr.to_string(), "198.18.0.7");
    let diagnosis = at.succeed(&["why", "flat"])?;
    ensure!(diagnosis.contains("02:5e:00:00:00:0b"), "{diagnosis}");
    assert_eq!(json(at, &["host", "list", "--key", key])?[0]["key"][0], key);
    let table = at.succeed(&["host", "export", "--format", "csv"])?;
    ensure!(table.contains("modem=0x025e00000001"), "{table}");

    let changed = network("relay.remote-id", 1);
    let error = format!("{:#}", cluster.apply_once(&changed).expect_err("a host uses the key"));
    ensure!(error.contains("cannot remove the key `modem` or change its `value`"), "{error}");

    let other = behind(2, 21, b'a').obtain(&relay)?.yiaddr.to_string();
    at.succeed(&["host", "set", "flat", "--blocked"])?;
    let active = json(at, &["lease", "list", "--family", "ipv4", "--state", "active"])?;
    ensure!(
        active.as_array().is_some_and(|all| all.len() == 1 && all[0]["ip"] == other),
        "{active}"
    );
    at.succeed(&["host", "remove", "flat"])?;
    cluster.apply(&changed)
}
