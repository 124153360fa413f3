//! Tests of which clients are kept, which are replaced, and how they are found.

use super::*;
use crate::fixture::{Ask, OTHER_ID, RELAY, ip};
use crate::{DropReason, Findings};
use replication_ledger::{Prefix, Settings, VpnNumber};
use server_wire::{Message, MessageType};
use std::hash::RandomState;
use std::net::Ipv4Addr;

struct Fixture {
    table: RecentClients,
    keys: RandomState,
    now: u64,
}

impl Fixture {
    fn new(clients: usize) -> Fixture {
        Fixture { table: RecentClients::new(clients), keys: RandomState::new(), now: 0 }
    }

    fn message(&mut self, ask: &Ask, findings: Findings) -> Option<ClientMessage> {
        self.now += 1000;
        let octets = ask.encode();
        let message = Message::decode(&octets).expect("tests write messages correctly");
        ClientMessage::new(&crate::ParsedMessage::new(&message), findings, 1, self.now, &self.keys)
    }

    fn drop(&mut self, ask: &Ask, reason: DropReason) {
        let mut message = self.message(ask, Findings::default()).expect("of a client");
        message.set_silence(reason.as_str());
        self.table.add(&message);
    }

    fn lease(&mut self, ask: &Ask, address: Ipv4Addr) {
        let mut message = self.message(ask, Findings::default()).expect("of a client");
        message.set_reply(Some(MessageType::Ack), address, "");
        message.set_lease();
        self.table.add(&message);
    }

    fn search(&self, wanted: &ClientSearch) -> Vec<RecentClient> {
        (0..self.table.parts()).flat_map(|part| self.table.search(part, wanted)).collect()
    }

    /// Returns the exchanges of client `number`, if it is in the table: message, reply or reason,
    /// and count.
    fn exchanges(&self, number: u8) -> Option<Vec<String>> {
        let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, number]);
        let found = self.search(&ClientSearch::Hardware(hardware)).pop()?;
        let exchanges = found.exchanges.iter();
        let text = |e: &Exchange| format!("{} {}{} {}", e.message, e.reply, e.reason, e.count);
        Some(exchanges.map(text).collect())
    }
}

/// Returns a client of a flood, with a hardware address of its own.
fn invented(number: u32) -> Ask {
    let mut ask = Ask::discover(0);
    ask.header.set_chaddr(1, &[&[6, 6][..], &number.to_be_bytes()].concat());
    ask
}

#[test]
fn a_client_fills_exactly_its_octets() {
    assert_eq!(size_of::<Slot>(), 256);
    assert!(size_of::<Slot<super::super::V6>>() <= 512);
}

#[test]
fn free_places_take_no_memory() {
    let mut fixture = Fixture::new(CLIENTS_PER_SET);
    for number in 1..=40 {
        fixture.drop(&Ask::discover(number), DropReason::NoAddress);
        fixture.lease(&Ask::selecting(number, OTHER_ID, ip("10.0.0.10")), ip("10.0.0.10"));
    }
    assert_eq!(fixture.table.slots[0].iter().flatten().count(), CLIENTS_PER_SET / 2);
}

#[test]
fn a_flood_of_invented_clients_replaces_only_clients_without_a_lease() {
    let mut fixture = Fixture::new(64);
    fixture.drop(&Ask::discover(1), DropReason::NoAddress);
    fixture.lease(&Ask::selecting(2, OTHER_ID, ip("10.0.0.10")), ip("10.0.0.10"));
    for number in 0..10_000 {
        fixture.drop(&invented(number), DropReason::NoAddress);
    }
    assert_eq!(fixture.exchanges(1), None);
    assert_eq!(fixture.exchanges(2), Some(vec!["request ack 1".to_owned()]));
}

#[test]
fn the_client_that_was_silent_for_longest_makes_room() {
    // There is one set.
    let mut fixture = Fixture::new(CLIENTS_PER_SET);
    for number in 1..=CLIENTS_PER_SET as u8 / 2 {
        fixture.drop(&Ask::discover(number), DropReason::NoAddress);
    }
    fixture.drop(&Ask::discover(1), DropReason::NoAddress);
    fixture.drop(&Ask::discover(99), DropReason::NoAddress);
    assert_eq!(fixture.exchanges(2), None);
    assert_eq!(fixture.exchanges(1), Some(vec!["discover no_address 2".to_owned()]));
    assert!(fixture.exchanges(3).is_some() && fixture.exchanges(99).is_some());
}

#[test]
fn a_client_keeps_its_history_when_it_gets_a_lease_and_after_that() {
    let mut fixture = Fixture::new(64);
    let request = Ask::selecting(1, OTHER_ID, ip("10.0.0.10"));
    fixture.drop(&Ask::discover(1), DropReason::NoAddress);
    fixture.drop(&Ask::discover(1), DropReason::NoAddress);
    fixture.lease(&request, ip("10.0.0.10"));
    fixture.drop(&Ask::discover(1), DropReason::ClientRate);
    let expected = ["discover client_rate 1", "request ack 1", "discover no_address 2"];
    assert_eq!(fixture.exchanges(1), Some(expected.map(str::to_owned).to_vec()));
    for number in 0..1000 {
        fixture.drop(&invented(number), DropReason::NoAddress);
    }
    assert!(fixture.exchanges(1).is_some());
    // A fifth kind replaces the one that was repeated longest ago.
    fixture.drop(&request, DropReason::OtherServer);
    fixture.drop(&Ask::discover(1), DropReason::NoSubnet);
    let kinds = fixture.exchanges(1).expect("it is there");
    assert_eq!(kinds.len(), EXCHANGES_PER_CLIENT);
    assert!(!kinds.contains(&"discover no_address 2".to_owned()), "{kinds:?}");
}

#[test]
fn clients_are_found_by_each_key() {
    let mut fixture = Fixture::new(1024);
    let relayed = |number: u8, words: &[u8]| Ask::discover(number).relay(words);
    fixture.drop(&relayed(1, b"\x01\x06port-7\x02\x05modem"), DropReason::NoAddress);
    fixture.drop(&relayed(2, b"\x06\x05smith").with(61, b"\x01pc"), DropReason::NoAddress);
    let unreadable = DropReason::NotRequest;
    let message = ClientMessage::unreadable(RELAY, unreadable, 9, &fixture.keys);
    fixture.table.add(&message);
    fixture.lease(&Ask::renewing(3, ip("10.0.0.12")), ip("10.0.0.12"));
    let check = |wanted: ClientSearch, expected: &[u8]| {
        let found = fixture.search(&wanted);
        let mut numbers: Vec<u8> = found
            .iter()
            .map(|client| client.facts.hardware.octets().last().copied().unwrap_or_default())
            .collect();
        numbers.sort_unstable();
        assert_eq!(numbers, expected, "{wanted:?}");
    };
    use IdentifierKind::*;
    let by = |kind, octets: &[u8]| ClientSearch::Identifier(kind, octets.into());
    check(by(CircuitId, b"port-7"), &[1]);
    check(by(CircuitId, b"port-"), &[]);
    check(by(RemoteId, b"modem"), &[1]);
    check(by(SubscriberId, b"smith"), &[2]);
    check(by(ClientId, b"\x01pc"), &[2]);
    check(by(ClientId, b""), &[]);
    // The hardware type does not matter.
    check(ClientSearch::Hardware(HardwareAddress::new(6, &[2, 0, 0, 0, 0, 3])), &[3]);
    check(ClientSearch::Address(ip("10.0.0.12"), None), &[3]);
    let holder = HardwareAddress::new(1, &[2, 0, 0, 0, 0, 1]);
    check(ClientSearch::Address(ip("10.0.0.12"), Some(holder)), &[1, 3]);
    check(ClientSearch::Address(RELAY, None), &[0]);
}

#[test]
fn clients_are_found_by_the_reason_of_their_newest_message() {
    let mut fixture = Fixture::new(1024);
    fixture.drop(&Ask::discover(1), DropReason::NoAddress);
    fixture.drop(&Ask::discover(2), DropReason::NoAddress);
    fixture.lease(&Ask::discover(2), ip("10.0.0.12"));
    fixture.drop(&Ask::discover(3), DropReason::Blocked);
    let check = |reasons, expected: &[u8]| {
        let found = fixture.search(&ClientSearch::Reasons(reasons));
        let numbers = found.iter().filter_map(|client| client.facts.hardware.octets().last());
        let mut numbers: Vec<u8> = numbers.copied().collect();
        numbers.sort_unstable();
        assert_eq!(numbers, expected, "{reasons:?}");
    };
    check(&["no_address"], &[1]);
    check(&["no_address", "blocked"], &[1, 3]);
    check(&["no_subnet"], &[]);
}

#[test]
fn a_renewal_without_option_82_keeps_what_is_known_of_the_line() {
    let mut fixture = Fixture::new(64);
    let subnet = Some((VpnNumber::GLOBAL, Prefix { address: ip("10.0.0.0"), len: 24 }));
    let findings = Findings { subnet, ..Findings::default() };
    let relayed = Ask::discover(1).relay(b"\x01\x06port-7");
    let message = fixture.message(&relayed, findings).expect("of a client");
    fixture.table.add(&message);
    fixture.drop(&Ask::renewing(1, ip("10.0.0.12")), DropReason::NotMyBucket);
    let found = fixture.search(&ClientSearch::Address(ip("10.0.0.12"), None));
    let facts = found[0].facts;
    assert!(facts.has_identifier(IdentifierKind::CircuitId, b"port-7"));
    assert_eq!(facts.subnet(), subnet);
    // Classes are positions in the settings, so they may mean others after a change.
    let with_revision = |revision| Settings { revision, ..Settings::default() };
    assert!(
        facts.classes(&with_revision(1)).is_some() && facts.classes(&with_revision(2)).is_none()
    );
}

#[test]
fn only_messages_that_name_their_client_are_kept() {
    let mut fixture = Fixture::new(64);
    let mut nameless = Ask::discover(1);
    nameless.header.set_chaddr(1, &[]);
    let mut check = |ask: Ask, expected: bool| {
        assert_eq!(fixture.message(&ask, Findings::default()).is_some(), expected, "{ask:?}");
    };
    check(Ask::discover(1), true);
    check(Ask { message_type: None, ..Ask::discover(1) }, true);
    check(nameless.clone(), false);
    check(nameless.with(61, b"\x01pc"), true);
    check(Ask::new(MessageType::LeaseQuery, 1), false);
    check(Ask::new(MessageType::Offer, 1), false);
}
