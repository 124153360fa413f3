//! Keys and limits per key in a pair: after a lease import, a failure, a partition and a restore.

use anyhow::{Context, Result, ensure};
use serde_json::json;
use std::net::Ipv4Addr;
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6, status};
use tests::packet::Packet;
use tests::packet6::option;
use tests::wait::{self, TIMEOUT};

use crate::outage_fixture::{boot_into_isolation, wait_for_isolation, wait_for_stored_authority};

const KEY: &str = "[[key]]\nname = 'modem'\nvalue = 'relay.remote-id'\nfamily = 'all'\n";
const CLASS: &str = "[[class]]\nname = 'cpe'\nfamily = 'all'\nmatch = 'exists relay.remote-id'\n\
    limit = { per = 'modem', addresses = 1, prefixes = 1 }\n";
const RESERVED: Ipv4Addr = Ipv4Addr::new(10, 16, 0, 7);

fn network(classes: &str) -> String {
    format!("{}{NETWORK6}{KEY}{classes}", NETWORK.replace("10.31.255.0", "10.16.4.255"))
}

fn wait_for_keys(cluster: &Cluster) -> Result<()> {
    wait::until("format 9", TIMEOUT, || {
        status(&cluster.members[0]).ok()?["version"].as_u64().filter(|format| *format >= 9)
    })
    .map(drop)
}

fn start_pair(classes: &str) -> Result<Cluster> {
    let cluster = Cluster::start6(2, false, NETWORK)?;
    wait_for_keys(&cluster)?;
    cluster.apply(&network(classes))?;
    cluster.wait_ready()?;
    Ok(cluster)
}

/// Reserves an address for the modem `h`.
fn add_host(cluster: &Cluster) -> Result<()> {
    let arguments = ["host", "add", "flat", "--key", "modem=h", "--address", &RESERVED.to_string()];
    cluster.members[0].succeed(&arguments).map(drop)
}

fn device(number: u32, modem: char) -> Client {
    Client { relay_agent: Some(vec![2, 1, modem as u8]), ..Client::new(number) }
}

fn device6(number: u32, modem: char) -> Client6 {
    let relay_options = vec![(option::REMOTE_ID, vec![0, 0, 0, 9, modem as u8])];
    Client6 { relay_options, ..Client6::new(number).only(option::IA_PD) }
}

/// Obtains an address and a prefix.
fn obtain(cluster: &Cluster, server: usize, number: u32, modem: char) -> Result<Ipv4Addr> {
    device6(number, modem).obtain(&cluster.relay6(server)?)?;
    Ok(device(number, modem).obtain(&cluster.relay(1, server)?)?.yiaddr)
}

/// Checks that a server refuses a further device of this modem in both families. Each call needs
/// its own `number`, because `why` remembers earlier refusals.
fn is_at_limit(cluster: &Cluster, server: usize, number: u32, modem: char) -> Result<()> {
    let (relay, relay6) = (cluster.relay(1, server)?, cluster.relay6(server)?);
    let mac = crate::outage_fixture::mac(number);
    // Every server answers a client that has been trying for this long.
    let discover = Packet { secs: 60, ..device(number, modem).discover() };
    let solicit = device6(number, modem).solicit().without(option::ELAPSED_TIME);
    let solicit = solicit.with(option::ELAPSED_TIME, 6000_u16.to_be_bytes());
    for family in ["ipv4", "ipv6"] {
        wait::success(|| {
            match family {
                "ipv4" => relay.send(&discover)?,
                _ => relay6.send(&solicit)?,
            };
            let why = ["why", "--mac", &mac, "--family", family];
            let items = crate::waits::json(&cluster.members[server], &why)?;
            let mut reasons = items.as_array().into_iter().flatten().map(|item| &item["reason"]);
            ensure!(
                reasons.any(|reason| reason == "key_limit"),
                "server {server}, {family}: {items}"
            );
            Ok(())
        })?;
    }
    Ok(())
}

/// Imports leases, and returns the warnings.
fn import(cluster: &Cluster, file: &str) -> Result<String> {
    let output = cluster.members[0].command_with_input(&["lease", "import", "/dev/stdin"], file)?;
    let succeeded = String::from_utf8_lossy(&output.stdout).contains(" 0 left out");
    ensure!(output.status.success() && succeeded, "{output:?}");
    Ok(String::from_utf8(output.stderr)?)
}

#[test]
fn existing_leases_count_once_they_are_exported_and_imported() -> Result<()> {
    let old = start_pair("")?;
    obtain(&old, 0, 1, 'a')?;
    let export = |family| old.members[0].succeed(&["lease", "export", "--family", family]);
    let files = [export("ipv4")?, export("ipv6")?];
    old.apply(&network("[[class]]\nname = 'cpe'\nfamily = 'all'\nmatch = 'not known'\n"))?;
    let limit = "per=modem,addresses=1,prefixes=1";
    old.members[0].succeed(&["class", "set", "cpe", "--limit", limit])?;
    let offer = old.relay(1, 0)?.exchange(&device(2, 'a').discover(), TIMEOUT);
    offer.context("the first lease predates the limit")?;
    obtain(&old, 0, 3, 'b')?;
    is_at_limit(&old, 0, 6, 'b')?;
    for cluster in [&old, &start_pair(CLASS)?] {
        for file in &files {
            let warnings = import(cluster, file)?;
            ensure!(!warnings.contains("limit"), "{warnings}");
        }
        is_at_limit(cluster, 0, 4, 'a')?;
        is_at_limit(cluster, 1, 5, 'a')?;
        obtain(cluster, 1, 1, 'a')?;
    }
    Ok(())
}

#[test]
fn an_import_warns_of_leases_that_it_cannot_count() -> Result<()> {
    let cluster = start_pair(CLASS)?;
    let leases = [
        json!({ "ip": "10.16.1.5", "mac": "02:00:00:00:00:05" }),
        json!({ "prefix": "2001:db8:100::/56", "duid": "000301", "iaid": 1 }),
    ];
    for lease in leases {
        let warnings = import(&cluster, &lease.to_string())?;
        ensure!(warnings.contains("does not show the class or key of 1 lease"), "{warnings}");
    }
    Ok(())
}

#[test]
fn the_remaining_server_enforces_limits_and_finds_hosts() -> Result<()> {
    let mut cluster = start_pair(CLASS)?;
    add_host(&cluster)?;
    let first = obtain(&cluster, 0, 1, 'a')?;
    assert_eq!(obtain(&cluster, 1, 4, 'h')?, RESERVED);
    is_at_limit(&cluster, 1, 2, 'a')?;
    cluster.members[0].kill()?;
    wait_for_isolation(&cluster.members[1])?;

    is_at_limit(&cluster, 1, 3, 'a')?;
    assert_eq!(obtain(&cluster, 1, 1, 'a')?, first);
    assert_eq!(obtain(&cluster, 1, 4, 'h')?, RESERVED);
    obtain(&cluster, 1, 5, 'b')?;
    is_at_limit(&cluster, 1, 6, 'b')?;

    cluster.members[0].start()?;
    cluster.wait_ready()?;
    wait_for_leases(&cluster, 3)?;
    is_at_limit(&cluster, 0, 7, 'a')?;
    is_at_limit(&cluster, 0, 8, 'b')
}

fn wait_for_leases(cluster: &Cluster, count: usize) -> Result<()> {
    cluster.members.iter().try_for_each(|member| {
        wait::until("the merged leases", TIMEOUT, || {
            let is_merged = status(member).ok()?["mode"] == "quorum";
            (is_merged && member.leases().ok()?.leases.len() == count).then_some(())
        })
        .with_context(|| member.last_words())
    })
}

#[test]
fn each_side_of_a_partition_counts_separately_and_all_leases_count_after_it() -> Result<()> {
    let mut cluster = start_pair(CLASS)?;
    obtain(&cluster, 0, 1, 'a')?;
    is_at_limit(&cluster, 1, 2, 'a')?;
    wait_for_stored_authority();
    cluster.members[1].kill()?;
    boot_into_isolation(&mut cluster, 1)?;
    wait_for_isolation(&cluster.members[0])?;

    let mut addresses = Vec::new();
    for (server, number) in [(0, 10), (1, 20)] {
        is_at_limit(&cluster, server, number + 1, 'a')?;
        addresses.push(obtain(&cluster, server, number, 'b')?);
        is_at_limit(&cluster, server, number + 2, 'b')?;
    }
    obtain(&cluster, 1, 30, 'c')?;

    cluster.members[1].kill()?;
    cluster.members[1].start()?;
    cluster.wait_ready()?;
    wait_for_leases(&cluster, 4)?;
    for (server, number) in [(0, 40), (1, 50)] {
        is_at_limit(&cluster, server, number, 'b')?;
        is_at_limit(&cluster, server, number + 1, 'c')?;
        let renewed = [obtain(&cluster, server, 10, 'b')?, obtain(&cluster, server, 20, 'b')?];
        assert_eq!(renewed[..], addresses, "a subscriber above its limit keeps its leases");
    }
    Ok(())
}

#[test]
fn limits_and_hosts_with_keys_survive_a_backup_and_restore() -> Result<()> {
    let mut old = start_pair(CLASS)?;
    add_host(&old)?;
    let first = obtain(&old, 0, 1, 'a')?;
    let file = old.folder().join("backup").display().to_string();
    old.members[0].succeed(&["cluster", "backup", &file, "--no-password"])?;
    old.members.iter_mut().try_for_each(|member| member.kill())?;

    let mut cluster = Cluster::unformed(3, false)?;
    cluster.members.drain(..2);
    let member = &mut cluster.members[0];
    member.serve_ipv6()?;
    let config = member.config_path().display().to_string();
    member.succeed(&["cluster", "restore", &file, "--config", &config, "--yes"])?;
    member.start()?;
    wait::success(|| member.succeed(&["cluster", "resume", "--yes"]).map(drop))?;

    is_at_limit(&cluster, 0, 2, 'a')?;
    assert_eq!(obtain(&cluster, 0, 1, 'a')?, first);
    assert_eq!(obtain(&cluster, 0, 3, 'h')?, RESERVED);
    let changed = network(CLASS).replace("value = 'relay.remote-id'", "value = 'relay.circuit-id'");
    let error = format!("{:#}", cluster.apply_once(&changed).expect_err("a host uses the key"));
    ensure!(error.contains("cannot remove the key `modem`"), "{error}");
    Ok(())
}
