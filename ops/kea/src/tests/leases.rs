//! Order, paging and streaming of leases.

use super::*;
use crate::Server;
use crate::limits::{LOOKAHEAD_SECONDS, SCAN_LEN, SORTED_LEN_MAX};
use replication_ledger::{
    Bind, ClientKey, Command, Details, Details6, HardwareAddress, LeaseKey, LedgerTable,
    LedgerView, Prefix6, VpnNumber,
};
use std::net::{IpAddr, Ipv4Addr};

pub(super) const FIRST: LeaseKey =
    LeaseKey { vpn: VpnNumber::GLOBAL, ip: Ipv4Addr::new(10, 0, 1, 0) };

/// Returns a server with a lease for [`FIRST`].
fn leased() -> Fixture {
    with_lease(Fixture::configured())
}

pub(super) fn with_lease(server: Fixture) -> Fixture {
    let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]);
    let bind = Bind {
        address: FIRST,
        client: ClientKey::from_hardware(&hardware),
        hardware,
        lease_seconds: u32::MAX,
        reservation: None,
        giaddr: Ipv4Addr::UNSPECIFIED,
        details: Details::default(),
        classes: Default::default(),
        names: Default::default(),
        is_renewal: false,
    };
    server.commit(Command::Bind(bind.into())).unwrap();
    server
}

pub(super) fn copy_lease(server: &Fixture, address: LeaseKey, details: Details) {
    let mut binding = server.table().binding(FIRST).unwrap().clone();
    (binding.address, binding.details) = (address, details);
    server.table().put(binding);
}

pub(super) fn lease6(server: &Fixture, text: &str) -> IpAddr {
    let prefix: Prefix6 = text.parse().unwrap();
    let key = server.read(|view| view.globals().spaces.key_of(FIRST.vpn, prefix));
    let details = Details6::new(FIRST.vpn, prefix, b"duid", 1);
    copy_lease(server, key.unwrap(), Details::V6(details));
    prefix.address.into()
}

pub(super) fn addresses(arguments: &Value) -> Vec<IpAddr> {
    let leases = arguments["leases"].as_array().unwrap().iter();
    leases.map(|it| it["ip-address"].as_str().unwrap().parse().unwrap()).collect()
}

fn paged(server: &Fixture, version: u8, limit: usize) -> Vec<IpAddr> {
    let mut all = Vec::new();
    loop {
        let from = all.last().map_or("start".to_owned(), IpAddr::to_string);
        let page = json!({"from": from, "limit": limit});
        let reply = server.call(version, &format!("lease{version}-get-page"), page);
        all.extend(addresses(&reply["arguments"]));
        if reply["result"] == 3 {
            return all;
        }
    }
}

#[test]
fn ipv6_pages_are_in_address_order_although_keys_are_hashed() {
    let (server, mut expected) = (leased(), Vec::new());
    for number in 1..=SCAN_LEN + 5 {
        let delegated = format!("2001:db8:1{:02x}:{:02x}00::/56", number / 256, number % 256);
        for text in [format!("2001:db8::{number:x}:0:1/128"), delegated] {
            expected.push(lease6(&server, &text));
        }
    }
    expected.sort();
    assert_eq!(paged(&server, 6, 300), expected);
    assert_eq!(addresses(&server.done(6, "lease6-get-all", json!({"subnets": [1]}))), expected);
    let by_mac = server.done(4, "lease4-get-by-hw-address", json!({"hw-address": "2:0:0:0:0:1"}));
    assert_eq!(addresses(&by_mac), [FIRST.ip]);
}

#[test]
fn an_address_in_two_vpns_is_listed_twice_and_never_guessed() {
    let server = leased();
    let vpn = server.read(|view| ops_config::number_of_vpn(view.globals(), "red")).unwrap();
    copy_lease(&server, LeaseKey { vpn, ..FIRST }, Details::default());
    assert_eq!(paged(&server, 4, 1), [FIRST.ip; 2]);
    server.refused(4, "lease4-del", json!({"ip-address": FIRST.ip}), "several VPNs");
    let lease = server.done(4, "lease4-get", json!({"ip-address": FIRST.ip, "subnet-id": 3}));
    assert_eq!(json!([lease["subnet-id"], lease["valid-lft"]]), json!([3, u32::MAX]));
}

#[test]
fn a_long_list_is_read_piece_by_piece_while_leases_change() {
    let (server, count) = (leased(), SORTED_LEN_MAX as u32 + 5);
    let key = |offset| LeaseKey::new(FIRST.vpn, FIRST.number() + offset);
    (1..count).for_each(|offset| copy_lease(&server, key(offset), Details::default()));
    let pieces = server.send(request(4, "lease4-get-all", &Value::Null)).unwrap();
    let mut pieces = pieces.inspect(|piece| assert!(piece.len() < 64 << 10));
    let mut text: String = pieces.by_ref().take(5).collect();
    server.commit(Command::Reset { address: key(5000) }).unwrap();
    text.extend(pieces);
    let expected = Vec::from_iter((0..count).filter(|it| *it != 5000).map(|it| key(it).ip));
    assert_eq!(addresses(&text.parse::<Value>().unwrap()[0]["arguments"]), expected);
}

#[test]
fn further_ipv6_pages_do_not_scan_the_subnet_again() {
    let server = leased();
    let lease = |number| lease6(&server, &format!("2001:db8::{number:x}/128"));
    let all = Vec::from_iter((1..SORTED_LEN_MAX + 9).map(lease));
    let cost = |from| server.cost(6, "lease6-get-page", json!({"from": from, "limit": 5}));
    assert!(cost("start") > 16);
    assert_eq!(cost("2001:db8::5"), 3);
    let across = json!({"from": all[SORTED_LEN_MAX - 3], "limit": 20});
    assert_eq!(addresses(&server.done(6, "lease6-get-page", across)), all[SORTED_LEN_MAX - 2..]);
}

#[test]
fn a_new_ipv6_lease_appears_in_a_new_listing_or_after_a_few_seconds() {
    let server = leased();
    let lease = |number: u8| lease6(&server, &format!("2001:db8::{number}/128"));
    let (first, last) = (lease(1), lease(9));
    assert_eq!(paged(&server, 6, 1), [first, last]);
    let third = lease(3);
    assert_eq!(paged(&server, 6, 1), [first, third, last]);
    let (second, mut later) = (lease(2), server.clone());
    later.elapsed_seconds = LOOKAHEAD_SECONDS;
    let page = later.done(6, "lease6-get-page", json!({"from": first, "limit": 1}));
    assert_eq!(addresses(&page), [second]);
}
