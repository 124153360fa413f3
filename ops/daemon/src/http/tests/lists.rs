//! The lists that cover both address families.

use super::leases6::NETWORK6;
use super::search::{column, page};
use super::*;
use serde_json::{Value, json};

const OFFICE: &str = r#"
[[subnet]]
prefix = "10.0.0.0/16"
name = "Office"
pools = ["10.0.0.10-10.0.15.9"]
"#;

/// Returns a member with two clients, each of which has a lease of every type.
fn site() -> Called {
    let called = Called::new();
    called.configure(&format!("{OFFICE}{NETWORK6}"), 1);
    called.member.bind(2);
    called.bind6(2);
    called
}

fn post(called: &Called, path: &str, body: &Value) {
    let (status, body) = called.call("POST", path, "application/json", &body.to_string());
    assert_eq!(status, 200, "{body}");
}

#[test]
fn leases_of_all_types_are_filtered_and_sorted() {
    let called = site();
    called.end6("2001:db8:1::10");
    for (query, expected) in [
        ("", "10 11 1::10 1::11 100:1000::/56 100:1100::/56"),
        ("kind=ipv6&descending=true", "1::11 1::10"),
        ("subnet=2001:db8:1::/64&active=true", "1::11 100:1000::/56 100:1100::/56"),
        ("subnet=2001:db8:2::/64", ""),
        ("prefix_pool=homes", "100:1000::/56 100:1100::/56"),
        ("text=2001:db8:100:11ab::1", "100:1100::/56"),
        ("text=10.0.0.0/24", "10 11"),
        ("text=db8:1:", "1::10 1::11"),
        ("text=00:04:d0:01", "1::11 100:1100::/56"),
        ("text=02:00:00:00:00:01", "11 1::11 100:1100::/56"),
    ] {
        let found =
            column(&called, &format!("/v1/search/all-leases?sort=address&{query}"), "address");
        assert_eq!(found.replace("2001:db8:", ""), expected, "{query}");
    }
    assert_eq!(page(&called, "/v1/search/all-leases")["items"][0]["subnet_name"], "Office");
    assert_eq!(called.get("/v1/search/all-leases?prefix_pool=none").0, 404);
}

#[test]
fn pages_of_a_large_site_agree_with_a_full_scan() {
    let called = site();
    let expires = crate::runtime::now().seconds() + 600;
    for third in 1..=10 {
        let leases = (1..=250).map(|fourth| {
            let mac = format!("02:00:00:01:{third:02x}:{fourth:02x}");
            json!({ "ip": format!("10.0.{third}.{fourth}"), "mac": mac, "expires": expires })
        });
        post(&called, "/v1/leases", &leases.collect());
    }
    let addresses = |query: &str| {
        let (mut found, mut after) = (Vec::new(), String::new());
        loop {
            let page = page(&called, &format!("/v1/search/all-leases?{query}{after}"));
            assert_eq!(page["total"], 2506, "{query}{after}");
            found.extend(
                page["items"].as_array().expect("a list").iter().map(|it| it["address"].clone()),
            );
            let Some(next) = page["next"].as_str() else { return found };
            after = format!("&after={next}");
        }
    };
    let mut expected = addresses("descending=true&limit=10000");
    expected.reverse();
    // These page boundaries fall among the leases of each type.
    for query in ["limit=501", "limit=2503", "limit=2503&sort=address"] {
        assert_eq!(addresses(query), expected, "{query}");
    }
}

#[test]
fn utilization_covers_subnets_and_prefix_pools() {
    let called = site();
    for (query, expected) in [
        ("text=", "0/16 1::/64 2::/64 100::/48"),
        ("sort=exhaustion", "100::/48 0/16 1::/64 2::/64"),
        ("kind=subnet6&text=south", "2::/64"),
        ("contains=2001:db8:100:5::1", "100::/48"),
        ("prefix=10.0.0.0/24", ""),
    ] {
        let found = column(&called, &format!("/v1/utilization?{query}"), "prefix");
        assert_eq!(found.replace("2001:db8:", ""), expected, "{query}");
    }
    let items = &page(&called, "/v1/utilization")["items"];
    let counts = [1, 2, 3].map(|row| ["size", "used", "free"].map(|field| &items[row][field]));
    assert_eq!(json!(counts), json!([[null, 2, null], [0, 0, 0], [256, 2, 254]]));
    let trend = page(&called, "/v1/utilization/trend?prefix_pool=homes");
    assert_eq!(trend["day"], json!([{ "at": trend["month"][0]["at"], "used": 2, "free": 254 }]));
    assert_eq!(called.get("/v1/utilization/trend?prefix=10.9.0.0/24").0, 404);
    assert_eq!(called.get("/v1/utilization/trend").0, 400);
}

#[test]
fn ipv6_reservations_are_mapped_and_found() {
    let called = site();
    let ipv6 = json!({ "duid": "00:04:ab:cd", "prefix": "2001:db8:100:200::/56" });
    post(&called, "/v1/hosts", &json!([{ "name": "router", "ipv6": ipv6 }]));
    let cells = &page(&called, "/v1/address-map6?prefix_pool=homes")["items"][0]["cells"];
    assert_eq!(cells[0x11]["first"], "2001:db8:100:1100::");
    for (cell, state) in [(2, "reserved"), (0x11, "leased"), (0xff, "unused")] {
        assert_eq!(cells[cell][state], 1, "{state}");
    }
    assert_eq!(page(&called, "/v1/address-map6?prefix=2001:db8:1::/64")["items"], json!([]));
    for query in ["subnet=2001:db8:100::/48", "text=2001:db8:100:2ff::1", "text=0004abcd"] {
        assert_eq!(column(&called, &format!("/v1/search/hosts?{query}"), "name"), "router");
    }
}

#[test]
fn prefix_pools_are_selected_by_name() {
    let called = site();
    assert_eq!(page(&called, "/v1/pools6?name=homes"), page(&called, "/v1/pools6"));
    assert_eq!(page(&called, "/v1/pools6?name=other")["items"], json!([]));
}
