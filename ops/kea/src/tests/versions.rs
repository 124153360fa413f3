//! The differences between Kea 2.2 and 3.2.

use super::leases::{FIRST, addresses, copy_lease, lease6, with_lease};
use super::*;
use crate::{LeaseCount, PoolCount};
use ops_config::KeaVersion;
use replication_ledger::{Details, Version, VpnNumber};

const NETWORK: &str = r#"
prefix_pool = [{ name = "homes", id = 5, prefix = "2001:db8:100::/40", length = 56 }]
[[subnet]]
id = 1
prefix = "10.0.0.0/16"
pools = ["10.0.0.1-10.0.0.9", "10.0.2.0-10.0.2.9"]
pool = [{ id = 1, range = "10.0.1.0-10.0.1.99", exclude = ["10.0.1.10-10.0.1.19"] }]
options.routers = ["10.0.9.1"]
[[subnet6]]
id = 1
prefix = "2001:db8::/64"
pools = ["2001:db8::/64"]
prefix_pools = ["homes"]
"#;

fn server(version: KeaVersion) -> Fixture {
    let mut server = with_lease(Fixture::with_network(NETWORK, Version(9)));
    server.version = version;
    server
}

/// Returns the text of the reply to a command without `service`.
fn unnamed(server: &Fixture, command: &str) -> String {
    server.send(json!({ "command": command })).unwrap().collect()
}

#[test]
fn without_a_service_the_command_selects_the_family() {
    let current = server(KeaVersion::V3_2);
    for (command, expected) in [
        ("subnet4-list", "10.0.0.0/16"),
        ("subnet6-list", "2001:db8::/64"),
        ("statistic-get-all", "pkt4-sent"),
        ("version-get", "3.2.0"),
        ("config-get", "Dhcp4"),
        ("config-get", "Control-agent"),
    ] {
        assert!(unnamed(&current, command).contains(expected), "{command}");
    }
    assert!(current.done(4, "config-get", Value::Null).get("Control-agent").is_none());
    let old = server(KeaVersion::V2_2);
    assert!(unnamed(&old, "subnet4-list").contains(r#""result":2"#));
    assert!(!unnamed(&old, "config-get").contains("Dhcp4"));
}

#[test]
fn pools_without_an_id_get_the_lowest_unused_one() {
    let server = server(KeaVersion::V3_2);
    let ids = |pools: &Value| {
        Value::from_iter(pools.as_array().unwrap().iter().map(|pool| pool["pool-id"].clone()))
    };
    let subnet4 = &server.done(4, "subnet4-get", json!({"id": 1}))["subnet4"][0];
    assert_eq!(ids(&subnet4["pools"]), json!([0, 1, 1, 2]));
    let subnet6 = &server.done(6, "subnet6-get", json!({"id": 1}))["subnet6"][0];
    assert_eq!([ids(&subnet6["pools"]), ids(&subnet6["pd-pools"])], [json!([0]), json!([5])]);
    assert_eq!(server.done(4, "lease4-get", json!({"ip-address": FIRST.ip}))["pool-id"], 1);
    let prefix = json!({"ip-address": lease6(&server, "2001:db8:100::/56"), "type": "IA_PD"});
    assert_eq!(server.done(6, "lease6-get", prefix)["pool-id"], 5);
}

#[test]
fn declined_addresses_count_as_assigned_in_subnets_and_pools() {
    let pool =
        |first: [u8; 4], active, declined| PoolCount { first: first.into(), active, declined };
    let count = LeaseCount {
        vpn: VpnNumber::GLOBAL,
        link: Some(FIRST.ip.into()),
        is_prefix: false,
        prefix_pool: None,
        active: 10,
        declined: 2,
        address_pools: vec![pool([10, 0, 1, 0], 3, 2), pool([10, 0, 1, 20], 4, 0)],
    };
    let mut server = server(KeaVersion::V3_2);
    server.counts = vec![count];
    let all = server.done(4, "statistic-get-all", Value::Null);
    for (name, expected) in [
        ("assigned-addresses", 12),
        ("subnet[1].assigned-addresses", 12),
        ("subnet[1].pool[0].assigned-addresses", 0),
        ("subnet[1].pool[1].total-addresses", 90),
        ("subnet[1].pool[1].assigned-addresses", 9),
        ("subnet[1].pool[1].declined-addresses", 2),
    ] {
        assert_eq!(all[name][0][0], expected, "{name}");
    }
    let global = server.done(4, "statistic-global-get-all", Value::Null);
    assert_eq!(global["assigned-addresses"], all["assigned-addresses"]);
    assert!(!global.to_string().contains("subnet["));
    for (version, assigned) in [(KeaVersion::V3_2, 12), (KeaVersion::V2_2, 10)] {
        server.version = version;
        let table = server.done(4, "stat-lease4-get", Value::Null);
        assert_eq!(table["result-set"]["rows"], json!([[1, 109, 0, assigned, 2]]));
    }
}

#[test]
fn ipv6_statistics_have_the_new_column_name_and_exact_sizes() {
    let text = unnamed(&server(KeaVersion::V3_2), "stat-lease6-get");
    assert!(text.contains(r#""assigned-nas","declined-addresses""#), "{text}");
    assert!(text.contains("[[1,18446744073709551616,0,0,0,65536,0,0]]"), "{text}");
    let old = server(KeaVersion::V2_2).done(6, "stat-lease6-get", Value::Null);
    assert_eq!(old["result-set"]["columns"][4], "declined-nas");
}

#[test]
fn replies_for_2_2_have_no_newer_field() {
    for (command, field) in [
        ("config-get", "hash"),
        ("config-get", "pool-id"),
        ("config-get", "never-send"),
        ("status-get", "dhcp-state"),
        ("statistic-get-all", "pool["),
        ("lease4-get-all", "pool-id"),
        ("lease4-get-all", r#"{"remote-id":"AB","sub-options":"0x0101CD0201AB"}"#),
    ] {
        for version in [KeaVersion::V2_2, KeaVersion::V3_2] {
            let server = server(version);
            copy_lease(&server, FIRST, Details::ipv4(&[1, 1, 0xcd, 2, 1, 0xab], &[], &[]));
            let text = server.done(4, command, Value::Null).to_string();
            assert_eq!(text.contains(field), version == KeaVersion::V3_2, "{field}: {text}");
        }
    }
}

#[test]
fn the_hash_changes_with_the_configuration_of_its_family() {
    let hashes = |network: &str| {
        let mut server = Fixture::with_network(network, Version(9));
        server.version = KeaVersion::V3_2;
        [4, 6].map(|family| {
            let hash = server.done(family, "config-hash-get", Value::Null)["hash"].take();
            assert_eq!(hash, server.done(family, "config-get", Value::Null)["hash"]);
            hash
        })
    };
    let before = hashes(NETWORK);
    let after = hashes(&NETWORK.replace("10.0.9.1", "10.0.9.2"));
    assert!(before[0] != after[0] && before[1] == after[1]);
}

#[test]
fn config_write_succeeds_unless_a_file_is_expected() {
    let server = server(KeaVersion::V2_2);
    server.done(4, "config-write", Value::Null);
    server.refused(4, "config-write", json!({"filename": "backup.json"}), "cluster backup");
}

#[test]
fn a_search_by_mac_address_finds_only_its_own_family() {
    let server = server(KeaVersion::V3_2);
    let address6 = lease6(&server, "2001:db8::7/128");
    for (family, expected) in [(4, FIRST.ip.into()), (6, address6)] {
        let command = format!("lease{family}-get-by-hw-address");
        let found = server.done(family, &command, json!({"hw-address": "02:00:00:00:00:01"}));
        assert_eq!(addresses(&found), [expected]);
    }
}
