//! IPv6 subnets, prefix pools and options as objects, and hosts with both families.

use super::*;
use replication_ledger::{Bind, Details6, IaType, Identity6, Prefix6, Reserved};
use serde_json::{Value, json};

const BOTH: &str = r#"
[[subnet]]
prefix = "10.0.0.0/24"
name = "north"
network = "north"
labels = ["north"]
[[subnet6]]
prefix = "2001:db8:1::/64"
name = "north"
network = "north"
labels = ["north"]
pools = ["2001:db8:1::/64"]
prefix_pools = ["homes"]
[[subnet6]]
prefix = "2001:db8:2::/64"
network = "south"
reservation = [{ remote-id = "shop", prefix = "2001:db8:900::/48" }]
[[prefix_pool]]
name = "homes"
prefix = "2001:db8:100::/48"
length = 56
labels = ["north"]
[[prefix_pool]]
name = "shops"
prefix = "2001:db8:200::/40"
length = 48
"#;
const MAC: &str = "02:00:00:00:00:01";

fn both() -> Called {
    let called = Called::new();
    called.configure(BOTH, 1);
    called
}

fn read(called: &Called, path: &str) -> Value {
    let (status, body) = called.get(path);
    assert_eq!(status, 200, "{path}: {body}");
    serde_json::from_str(&body).expect("it is JSON")
}

/// Leases an address or a prefix to [`MAC`] for a day.
fn lease(called: &Called, text: &str) {
    let (vpn, prefix): (_, Prefix6) = (VpnNumber::GLOBAL, text.parse().unwrap());
    let kind = if prefix.is_address() { IaType::Address } else { IaType::Prefix };
    let client = ClientKey::ipv6(kind, Identity6::Duid(text.as_bytes(), 1));
    // The clock of the member stands still, and the API reads that of the system. The ledger adds
    // a thousandth for clock drift.
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let valid_seconds = ((now - 1_000_000 + 86_400) * 1000 / 1001).try_into().unwrap();
    let details = Details6 { valid_seconds, ..Details6::new(vpn, prefix, text.as_bytes(), 1) };
    let bind = called.member.running.read(|view| {
        let key = view.globals().spaces.key_of(vpn, prefix).expect("it is configured");
        let reservation = Reserved::of(view, key).map(|reserved| reserved.keys()[0].clone());
        Bind {
            reservation,
            ..Bind::ipv6(key, client, ops_config::value::mac(MAC).unwrap(), details)
        }
    });
    called.member.promise(bind);
}

#[test]
fn each_family_has_its_own_objects_and_changes_keep_the_text() {
    let called = both();
    let ipv4 = || {
        ["/v1/subnets?settings=true", "/v1/subnets/north", "/v1/options"]
            .map(|it| read(&called, it))
    };
    let before = ipv4();
    assert!(!json!(before).to_string().contains("db8"));
    assert_eq!(read(&called, "/v1/subnets6/north"), read(&called, "/v1/subnets6/2001:DB8:1:0::"));
    called.done("POST /v1/pools6", json!({"name": "lab", "prefix": "fd00:1::/56", "length": 64}));
    called.done(
        "PUT /v1/labels/ipam/subnets6",
        json!([{"prefix": "fd00::/64", "prefix_pools": ["lab"]}]),
    );
    called.done("POST /v1/subnets6/fd00::/pools", json!({"range": "fd00::100-fd00::1ff"}));
    called.done("PUT /v1/labels/ipam/subnets", json!([]));
    lease(&called, "fd00::123");
    let pool = &read(&called, "/v1/subnets6?label=ipam")["items"][0]["pools"][0];
    assert_eq!(
        json!([pool["range"], pool["size"], pool["states"]["active"]]),
        json!(["fd00::100/120", 256, 1])
    );
    called.refused("DELETE /v1/pools6/lab", Value::Null, 409, "subnet fd00::/64 uses prefix pool");
    called.refused(
        "POST /v1/subnets6",
        json!({"prefix": "fd00:1::/64"}),
        422,
        "prefix_pool lab: this pool would delegate",
    );
    called.refused("PUT /v1/labels/ipam/subnets6", json!([]), 409, "1 leases would be revoked");
    called.done("DELETE /v1/subnets6/fd00::/pools/fd00::100%2F120", Value::Null);
    called.done("PUT /v1/labels/ipam/subnets6", json!([]));
    called.done("DELETE /v1/pools6/lab", Value::Null);
    assert_eq!(called.source(), BOTH);
    called.done("PUT /v1/options6/dns-servers", json!({"value": ["2001:db8::53"]}));
    assert_eq!(read(&called, "/v1/options6")["items"][0]["name"], "dns-servers");
    assert_eq!(ipv4(), before);
}

#[test]
fn another_length_ends_leases_and_its_prefixes_wait_for_them() {
    let called = both();
    lease(&called, "2001:db8:100:100::/56");
    lease(&called, "2001:db8:1::7");
    let mut subnet = read(&called, "/v1/subnets6/north");
    subnet["reservation"] = json!([{"duid": "00:02:01", "address": "2001:db8:1::7"}]);
    let effect = &called.done("PUT /v1/subnets6/north?dry_run=true", subnet)["effect"];
    assert_eq!(json!([effect["leases_ended"], effect["leases_not_renewed"]]), json!([0, 1]));
    let mut pool = read(&called, "/v1/pools6/homes");
    pool["length"] = 60.into();
    called.refused(
        "PUT /v1/pools6/homes?max_leases_ended=0",
        pool.clone(),
        409,
        "1 leases would be revoked",
    );
    let effect = &called.done("PUT /v1/pools6/homes", pool)["effect"];
    assert_eq!(json!([effect["pools"], effect["pools6"][0]["pool"]]), json!([[], "homes"]));
    assert!(matches!(effect["prefixes_wait_seconds"].as_u64(), Some(80_000..=86_406)), "{effect}");
    let mut subnet = read(&called, "/v1/subnets6/north");
    subnet["options"] = json!({"dns-servers": ["2001:db8::53"]});
    let effect = &called.done("PUT /v1/subnets6/north?dry_run=true", subnet)["effect"];
    assert!(effect.is_object() && effect["prefixes_wait_seconds"].is_null(), "{effect}");
    let pool = &read(&called, "/v1/pools6")["items"][0];
    assert!(pool["usage"]["size"] == 4096 && pool["waiting"].as_u64() >= Some(16), "{pool}");
    let host = json!({"remote-id": "new", "ipv6": {"prefix": "2001:db8:100:110::/60"}});
    assert_eq!(
        called.done("PUT /v1/hosts/a", host)["occupied6"][0]["prefix"],
        "2001:db8:100:100::/56"
    );
}

#[test]
fn a_change_without_ipv6_keeps_that_part_of_a_host() {
    let (called, put, sync) = (both(), "PUT /v1/hosts/a", "PUT /v1/labels/ipam/hosts");
    let old = json!({"name": "a", "mac": MAC, "address": "10.0.0.7", "labels": "ipam"});
    let with = |ipv6: &Value| {
        let mut host = old.clone();
        host["ipv6"] = ipv6.clone();
        host
    };
    let ipv6 = json!({
        "duid": ["000201"], "address": ["2001:db8:1::7"], "prefix": ["2001:db8:800::/48"],
        "options": {"aftr-name": "aftr.example"},
    });
    called.done(put, old.clone());
    let first = read(&called, "/v1/hosts/a/history")["items"][0]["revision"].clone();
    called.done(put, with(&ipv6));
    assert_eq!(called.done(put, old.clone())["changed"], 0);
    assert_eq!(called.done(sync, json!([old]))["changed"], json!([]));
    assert_eq!(read(&called, "/v1/hosts?duid=00:02:01")["items"][0]["ipv6"], ipv6);
    lease(&called, "2001:db8:800::/48");
    called.refused(sync, json!([with(&Value::Null)]), 409, "1 leases would be revoked");
    called.done("POST /v1/hosts/a/rollback", json!({"revision": first}));
    assert_eq!(read(&called, "/v1/hosts/a").get("ipv6"), None);
}

#[test]
fn a_refusal_names_what_a_reservation_overlaps() {
    let called = both();
    called.done("PUT /v1/hosts/a", json!({"mac": MAC, "ipv6": {"prefix": "2001:db8:800::/48"}}));
    let check = |prefix: &str, status, words| {
        let host = json!({"name": "b", "ipv6": {"duid": "000202", "prefix": prefix}});
        called.refused("PUT /v1/labels/ipam/hosts?dry_run=true", json!([host]), status, words);
        called.refused("PUT /v1/hosts/b", host, status, words);
    };
    check("2001:db8:800::/48", 409, "/48 is reserved for host a");
    check("2001:db8:800:100::/56", 409, "which is reserved for host a");
    check("2001:db8:900::/40", 409, "in network.toml");
    check("2001:db8:100::/60", 400, "the prefix pool homes");
    let pool = json!({"name": "more", "prefix": "2001:db8:800::/40", "length": 56});
    called.refused("POST /v1/pools6?dry_run=true", pool, 409, "host a: 2001:db8:800::/48 overlaps");
    let (status, body) =
        called.put_config("?dry_run=true", None, &BOTH.replace("900::/48", "800::/56"));
    assert!(
        status == 422 && body.contains("2001:db8:800::/48 is already reserved for host a"),
        "{body}"
    );
}

#[test]
fn a_limited_token_stays_within_its_subnets_and_prefix_pools() {
    let mut called = both();
    let token =
        called.done("POST /v1/tokens", json!({"name": "n", "role": "network", "label": "north"}));
    called.secret = token["secret"].as_str().expect("a new token has one").to_owned();
    let subnet = |key: &str, value| {
        let mut subnet = json!({"prefix": "2001:db8:3::/64", "labels": ["north"]});
        subnet[key] = value;
        subnet
    };
    let reserving = |prefix| subnet("reservation", json!([{"mac": MAC, "prefix": prefix}]));
    let check = |body, words| called.refused("POST /v1/subnets6", body, 403, words);
    check(subnet("labels", json!([])), "does not have the required label");
    check(subnet("network", json!("south")), "is on the same link as 2001:db8:2::/64");
    check(subnet("prefix_pools", json!(["shops"])), "prefix pool shops");
    check(subnet("prefix", json!("2001:db8:200::/48")), "prefix pool shops");
    check(subnet("interface_ids", json!(["eth0"])), "clients that belong to other subnets");
    called.member.recent6.relay_sources.add("2001:db8:3::9".parse().unwrap(), 0);
    check(subnet("pools", json!(["2001:db8:3::/64"])), "a relay agent sends from 2001:db8:3::9");
    check(reserving("2001:db8:200::/48"), "in a prefix pool that has the required label");
    called.done("POST /v1/subnets6", reserving("2001:db8:100::/56"));
    let ipv4 = json!({"prefix": "10.9.0.0/24", "labels": ["north"], "network": "south"});
    called.refused("POST /v1/subnets", ipv4, 403, "is on the same link");
    for path in ["subnets6/2001:db8:2::", "pools6/homes", "options6/dns-servers"] {
        called.refused(&format!("DELETE /v1/{path}"), Value::Null, 403, "north");
    }
    let host = |ipv6| json!({"mac": "02:00:00:00:00:02", "address": "10.0.0.7", "ipv6": ipv6});
    for ipv6 in [json!({"address": "2001:db8:2::7"}), json!({"prefix": "2001:db8:200::/48"})] {
        called.refused(
            "PUT /v1/hosts/a",
            host(ipv6),
            403,
            "in a subnet or prefix pool with that label",
        );
    }
    called.done(
        "PUT /v1/hosts/a",
        host(json!({"address": "2001:db8:1::7", "prefix": "2001:db8:100:100::/56"})),
    );
    let line = |subnet| json!({"circuit-id": "port", "ipv6": {"subnet": subnet}});
    called.refused("PUT /v1/hosts/b", line("2001:db8:2::/64"), 403, "does not have that label");
    called.done("PUT /v1/hosts/b", json!({"remote-id": "b", "ipv6": {"address": "2001:db8:3::7"}}));
    called.refused("DELETE /v1/subnets6/2001:db8:3::", Value::Null, 403, "for example, b");
}

#[test]
fn a_host_may_name_a_subnet_of_each_family() {
    let (called, ipv6) = (both(), json!({"subnet": "2001:db8:2::/64", "lease": "3d"}));
    let line = json!({"circuit-id": "port", "ipv6": ipv6});
    called.done("PUT /v1/hosts/a", line.clone());
    let mut old = json!({"circuit-id": "port", "address": "10.0.0.7"});
    called.refused(
        "PUT /v1/hosts/a",
        old.clone(),
        400,
        "the reservation would not apply to DHCPv4",
    );
    old["subnet"] = "10.0.0.0/24".into();
    called.done("PUT /v1/hosts/a", old);
    let found = &read(&called, "/v1/hosts?circuit-id=port")["items"];
    assert_eq!((&found[0]["ipv6"], found.get(1)), (&ipv6, None));
    called.refused(
        "PUT /v1/hosts/b",
        line.clone(),
        409,
        "host a already uses one of this host's identifiers",
    );
    called.done("PUT /v1/hosts/a", json!({"mac": MAC, "ipv6": null}));
    called.done("PUT /v1/hosts/b", line);
    let check = |ipv6, words| {
        called.refused("PUT /v1/hosts/a", json!({"mac": MAC, "ipv6": ipv6}), 400, words)
    };
    check(json!({"subnet": "2001:db8:2::/65"}), "is not defined in network.toml");
    check(
        json!({"subnet": "2001:db8:2::/64", "address": "2001:db8:1::7"}),
        "not in any subnet where",
    );
    check(json!({"lease": "infinite"}), "ipv6.lease: the duration is too long");
}

#[test]
fn a_reservation_needs_a_key_that_clients_of_its_family_send() {
    let (called, put) = (both(), "PUT /v1/hosts/a");
    let by_duid = json!({"address": "10.0.0.7", "ipv6": {"duid": "000201"}});
    called.refused(put, by_duid, 400, "DHCPv4 clients are not identified by DUID");
    for ipv6 in [json!({"address": "2001:db8:1::7"}), json!({"prefix": "2001:db8:800::/48"})] {
        let host = json!({"client-id": "0107", "ipv6": ipv6});
        called.refused(put, host, 400, "DHCPv6 clients are not identified by client-id");
    }
    let ipv6 = json!({"duid": "000201", "address": "2001:db8:1::7"});
    called.done(put, json!({"client-id": "0107", "address": "10.0.0.7", "ipv6": ipv6}));
}
