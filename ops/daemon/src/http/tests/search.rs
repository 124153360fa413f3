//! Searches and the map of addresses over HTTP.

use super::member::lease_of;
use super::*;
use replication_ledger::{Bind, Details};
use serde_json::{Value, json};

const SITE: &str = r#"
[[subnet]]
prefix = "10.0.0.0/16"
name = "Library"
vlan = 204
pools = ["10.0.0.10-10.0.0.99", "10.0.200.0/23"]

[[subnet]]
prefix = "10.0.0.0/24"
vpn = "red"
labels = ["guests"]
pools = ["10.0.0.10-10.0.0.99"]
"#;

/// Returns a member with five leases and three hosts, and two more leases in a VPN.
fn site() -> Called {
    let called = Called::new();
    called.configure(SITE, 1);
    for (number, name) in (0..).zip(["pc", "Zoe-iPhone", "", "ann-iphone", "Printer"]) {
        called.member.promise(Bind {
            details: Details::ipv4(
                &[1, 1, number, 2, 2, b'r', b'1'],
                name.as_bytes(),
                if number == 2 { b"MSFT 5.0" } else { &[] },
            ),
            ..lease_of(VpnNumber::GLOBAL, number)
        });
    }
    let red = called.member.running.read(|view| ops_config::number_of_vpn(view.globals(), "red"));
    called.member.bind_in(red.expect("it is configured"), 2);
    let hosts = json!([
        { "name": "printer", "mac": "02:00:00:00:00:04", "address": "10.0.0.14" },
        { "name": "Switch", "mac": "02:00:00:00:ab:cd", "address": "10.0.0.2", "note": "attic" },
        { "name": "unpaid", "remote-id": "line-9", "blocked": true },
    ]);
    let (status, body) = called.call("POST", "/v1/hosts", "application/json", &hosts.to_string());
    assert_eq!(status, 200, "{body}");
    called
}

pub(super) fn page(called: &Called, path: &str) -> Value {
    let (status, body) = called.get(path);
    assert_eq!(status, 200, "{path}: {body}");
    serde_json::from_str(&body).expect("it is JSON")
}

/// Returns one field of all rows, read in pages of two.
pub(super) fn column(called: &Called, path: &str, field: &str) -> String {
    let (mut found, mut after) = (Vec::new(), String::new());
    loop {
        let page = page(called, &format!("{path}&limit=2{after}"));
        let items = page["items"].as_array().expect("a list").iter();
        found.extend(items.map(|item| item[field].as_str().expect("a text").to_owned()));
        let Some(next) = page["next"].as_str() else {
            assert_eq!(page["total"], found.len(), "{path}");
            return found.join(" ").replace("10.0.0.", "");
        };
        after = format!("&after={next}");
    }
}

#[test]
fn leases_are_found_by_parts_and_sorted() {
    let called = site();
    for (query, expected) in [
        ("text=", "10 11 12 13 14 10 11"),
        ("vpn=red", "10 11"),
        ("subnet=10.0.0.11/32", "11 11"),
        ("subnet=10.0.0.12/30&vpn=&descending=true", "14 13 12"),
        ("subnet=10.0.1.0/24", ""),
        ("text=IPHONE", "11 13"),
        ("text=iphone+ann", "13"),
        ("text=00-03", "13"),
        ("text=msft", "12"),
        ("text=0.0.14", "14"),
        ("sort=hostname&vpn=", "13 10 14 11 12"),
        ("sort=expires&vpn=red", "11 10"),
    ] {
        assert_eq!(
            column(&called, &format!("/v1/search/leases?{query}"), "ip"),
            expected,
            "{query}"
        );
    }
    let lease = |text| page(&called, &format!("/v1/search/leases?text={text}"))["items"][0].clone();
    assert_eq!(lease("msft")["vendor_class"], "MSFT 5.0");
    assert_eq!(lease("printer")["host"], "printer");
}

#[test]
fn hosts_and_subnets_are_found_by_parts() {
    let called = site();
    for (query, expected) in [
        ("text=", "printer Switch unpaid"),
        ("sort=address", "Switch printer unpaid"),
        ("subnet=10.0.0.0/16&descending=true", "Switch printer"),
        ("vpn=red", ""),
        ("text=ABCD+attic", "Switch"),
        ("kind=blocked&text=line", "unpaid"),
    ] {
        assert_eq!(
            column(&called, &format!("/v1/search/hosts?{query}"), "name"),
            expected,
            "{query}"
        );
    }
    let sizes = |query: &str| -> Vec<Value> {
        let found = page(&called, &format!("/v1/search/subnets?{query}"));
        found["items"].as_array().expect("a list").iter().map(|it| it["size"].clone()).collect()
    };
    assert_eq!(sizes("text=libr+vlan+204"), [602]);
    assert_eq!(sizes("text=guests"), [90]);
    assert_eq!(sizes("prefix=10.0.0.7/32"), [602, 90]);
    assert!(sizes("prefix=10.1.0.0/16").is_empty());
}

#[test]
fn the_map_counts_each_address_by_its_use() {
    let called = site();
    assert_eq!(called.call("DELETE", "/v1/leases/10.0.0.11", "text/plain", "").0, 204);
    let map = page(&called, "/v1/address-map?prefix=10.0.0.0/16");
    let first = json!({
        "first": "10.0.0.0", "leased": 3, "reserved_leased": 1, "reserved": 1, "declined": 0,
        "ended": 1, "unused": 85, "held": 0, "outside": 165,
    });
    assert_eq!((&map["items"][0], &map["cell_size"]), (&first, &json!(256)));
    assert_eq!(map["items"][201]["unused"], 256);
    let part = page(&called, "/v1/address-map?prefix=10.0.0.8/29&vpn=red");
    let leased = part["items"].as_array().expect("a list").iter().map(|it| it["leased"].clone());
    assert_eq!(leased.collect::<Vec<_>>(), [0, 0, 1, 1, 0, 0, 0, 0]);
}

#[test]
fn wrong_searches_name_their_parameter() {
    let called = Called::configured();
    for (path, status, text) in [
        ("/v1/address-map?prefix=10.0.0.0/16", 404, "there is no subnet that contains 10.0.0.0/16"),
        ("/v1/address-map?prefix=ten", 400, "prefix: `ten`"),
        ("/v1/search/leases?after=x", 400, "after: use the `next` value"),
        ("/v1/search/hosts?vpn=blue", 404, "blue"),
        (&format!("/v1/search/subnets?text={}", "a+".repeat(17)), 400, "at most 16 search terms"),
    ] {
        let (found, body) = called.get(path);
        assert!(found == status && body.contains(text), "{path}: {found} {body}");
    }
}
