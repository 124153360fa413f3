//! The list of the reservations in network.toml and in the host database.

use super::search::page;
use super::*;
use crate::scan::SCAN_LEN;
use serde_json::{Value, json};
use std::collections::BTreeSet;

const SITE: &str = r#"
[[subnet]]
prefix = "10.0.0.0/24"
labels = ["north"]
reservation = [
  { mac = "02:00:00:00:00:05", address = "10.0.0.5", hostname = "Camera", boot.file = "cam.efi" },
  { match = 'known', address = "10.0.0.3" },
]

[[subnet]]
prefix = "10.0.0.0/24"
vpn = "red"
reservation = [{ mac = "02:00:00:00:00:05", address = "10.0.0.6" }]

[[subnet6]]
prefix = "2001:db8:1::/64"
reservation = [
  { duid = "00:03:00:01:02:00:00:00:00:07", address = "2001:db8:1::7", hostname = "nas" },
  { remote-id = "modem-1", prefix = "2001:db8:900::/48" },
]
"#;

fn site() -> Called {
    let called = Called::new();
    called.configure(SITE, 1);
    let hosts = json!([
        { "name": "printer", "mac": "02:00:00:00:00:04", "address": "10.0.0.4", "labels": ["ipam"] },
        { "name": "attic", "remote-id": "line-9", "blocked": true, "note": "x".repeat(200) },
    ]);
    called.done("POST /v1/hosts", hosts);
    called
}

/// Reads all pages, and returns the name of each host, or the address of a file reservation.
fn listed(called: &Called, query: &str, limit: usize) -> Vec<String> {
    let (mut found, mut after) = (Vec::new(), String::new());
    loop {
        let page = page(called, &format!("/v1/reservations?limit={limit}&{query}{after}"));
        found.extend(page["items"].as_array().unwrap().iter().map(short_name));
        let Some(next) = page["next"].as_str() else {
            assert_eq!(page["total"], json!(query.contains("sort").then_some(found.len())));
            return found;
        };
        after = format!("&after={next}");
    }
}

fn short_name(item: &Value) -> String {
    let (host, ipv6) = (&item["host"], &item["host"]["ipv6"]);
    let texts = [&host["name"], &host["address"][0], &ipv6["address"][0], &ipv6["prefix"][0]];
    let text = texts.into_iter().filter_map(Value::as_str).find(|text| !text.is_empty());
    text.unwrap().replace("10.0.0.", "").replace("2001:db8:", "")
}

#[test]
fn both_sources_are_filtered_sorted_and_paged() {
    let called = site();
    for (query, expected) in [
        ("", "3 5 1::7 900::/48 6 attic printer"),
        ("source=database", "attic printer"),
        ("source=file&vpn=", "3 5 1::7 900::/48"),
        ("vpn=red", "6"),
        ("sort=name", "attic 5 1::7 printer 3 900::/48 6"),
        ("descending=true", "6 900::/48 3 printer 1::7 5 attic"),
        ("sort=address", "3 printer 5 6 1::7 900::/48 attic"),
        ("sort=source", "attic printer 5 1::7 3 900::/48 6"),
        ("sort=note&source=database", "attic printer"),
        ("name=Cam", "5"),
        ("name=pr", "printer"),
        ("mac=0200.0000.0005", "5 6"),
        ("mac=02:00:00:00:00:04", "printer"),
        ("remote_id=modem-1", "900::/48"),
        ("duid=00030001020000000007", "1::7"),
        ("search=KNOWN", "3"),
        ("search=camera+efi", "5"),
        ("search=2001:db8:900:7::1", "900::/48"),
        ("kind=ipv6", "1::7 900::/48"),
        ("kind=boot-file", "5"),
        ("kind=blocked", "attic"),
        ("label=ipam", "printer"),
        ("label=north", ""),
        ("subnet=10.0.0.0/24&vpn=", "3 5 printer"),
        ("subnet=10.0.0.5/32", "5"),
        ("subnet=2001:db8:1::/64", "1::7 900::/48"),
    ] {
        for limit in [1, 2, 100] {
            assert_eq!(listed(&called, query, limit).join(" "), expected, "{query}, by {limit}");
        }
    }
}

#[test]
fn each_reservation_names_its_source() {
    let called = site();
    let first = |query| page(&called, &format!("/v1/reservations?{query}"))["items"][0].clone();
    let host = json!({ "name": "", "subnet": "10.0.0.0/24", "address": ["10.0.0.3"] });
    assert_eq!(first("search=known"), json!({ "source": "file", "match": "known", "host": host }));
    assert_eq!(first("vpn=red")["host"]["vpn"], "red");
    assert_eq!(first("name=nas")["host"]["ipv6"]["subnet"], "2001:db8:1::/64");
    let printer = page(&called, "/v1/hosts/printer");
    assert_eq!(first("name=printer"), json!({ "source": "database", "host": printer }));
}

#[test]
fn the_host_routes_ignore_network_toml() {
    let called = site();
    for path in ["/v1/hosts", "/v1/search/hosts"] {
        let hosts = page(&called, path);
        assert_eq!((hosts["items"].as_array().unwrap().len(), &hosts["total"]), (2, &json!(2)));
    }
    called.done("PUT /v1/labels/north/hosts", json!([]));
    assert_eq!(listed(&called, "source=file", 100).len(), 5);
}

#[test]
fn a_limited_token_reads_the_whole_list() {
    let called = site();
    let token = json!({ "name": "north", "role": "operate", "label": "north" });
    let token = called.done("POST /v1/tokens", token);
    let secret = token["secret"].as_str().unwrap();
    for path in ["/v1/hosts", "/v1/reservations"] {
        let seen = called.send_with(secret, &format!("GET {path}"), &Value::Null);
        assert_eq!(seen, (200, page(&called, path)));
    }
}

#[test]
fn lists_longer_than_a_portion_are_complete() {
    let (called, count) = (Called::new(), SCAN_LEN + 100);
    let client = |source: u8, number: usize| {
        let (high, low) = (number / 200, number % 200 + 1);
        (format!("02:00:00:{source:02x}:{high:02x}:{low:02x}"), format!("10.{source}.{high}.{low}"))
    };
    let mut network = "[[subnet]]\nprefix = \"10.0.0.0/8\"\n".to_owned();
    for (mac, address) in (0..count).map(|number| client(1, number)) {
        network += &format!("[[subnet.reservation]]\nmac = \"{mac}\"\naddress = \"{address}\"\n");
    }
    called.configure(&network, 1);
    let hosts = (0..count).map(|number| client(2, number));
    let hosts =
        Vec::from_iter(hosts.map(|(mac, address)| json!({ "mac": mac, "address": address })));
    for batch in hosts.chunks(2000) {
        called.done("POST /v1/hosts", json!(batch));
    }
    for query in ["", "sort=key&descending=true"] {
        let found = listed(&called, query, 1500);
        assert_eq!([found.len(), BTreeSet::from_iter(&found).len()], [2 * count; 2], "{query}");
    }
}

#[test]
fn invalid_parameters_are_named() {
    let called = site();
    for (query, status, text) in [
        ("source=disk", 400, "source"),
        ("after=x", 400, "after: use the `next` value"),
        ("subnet=ten", 400, "subnet: `ten`"),
        ("vpn=blue", 404, "blue"),
        ("mac=02:00:00:00:00:05&remote-id=a", 400, "only one host identifier"),
        (&format!("search={}", "a+".repeat(17)), 400, "at most 16 search terms"),
    ] {
        called.refused(&format!("GET /v1/reservations?{query}"), Value::Null, status, text);
    }
}
