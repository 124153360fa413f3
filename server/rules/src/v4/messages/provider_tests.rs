//! Proxies, BNGs and small clients, as provider networks have them.

use crate::fixture::{Ask, Fixture, OUR_ID, RELAY, at, ip, settings};
use crate::v4::parsed_message::ParsedMessage;
use crate::v4::request::type_of;
use crate::{Arrival, DropReason, Intent, decide};
use replication_ledger::{
    Authoritative, BindingState, Command, DraftNumbers, LedgerView, Prefix, Prefix6, Settings,
    Version,
};
use replication_member::{Knowledge, Mode};
use server_wire::Message;
use server_wire::MessageType::{self, Ack, Decline, Nak, Offer, Release};
use std::net::Ipv4Addr;

fn changed(change: impl FnOnce(&mut Settings)) -> Fixture {
    let mut settings = settings();
    change(&mut settings);
    Fixture::with_settings(settings)
}

fn fate(fixture: &mut Fixture, ask: &Ask) -> Result<MessageType, DropReason> {
    fixture.serve(ask).map(|reply| reply.message_type)
}

/// Returns the command for a message that is sent from this address.
fn command_for(fixture: &mut Fixture, ask: &Ask, source: Ipv4Addr) -> Option<Command> {
    let octets = ask.encode();
    let message = Message::decode(&octets).expect("well formed");
    let arrival = Arrival { source, source_port: 67, local: OUR_ID, link: None };
    fixture.with_context(|context, offers| {
        match decide(&ParsedMessage::new(&message), arrival, context, offers) {
            Intent::Record(command) | Intent::Promise { command, .. } => Some(command),
            _ => None,
        }
    })
}

/// True if the message, sent from this address, ends a lease.
fn ends_lease(fixture: &mut Fixture, ask: &Ask, source: Ipv4Addr) -> bool {
    command_for(fixture, ask, source).is_some_and(|command| command.ended_address().is_some())
}

// proves [AV-Q7]
#[test]
fn the_granting_server_answers_relayed_renewals_from_any_bucket() {
    let mut fixture = Fixture::new();
    let address = fixture.obtain(1);
    fixture.give_buckets_to(2);
    assert_eq!(fate(&mut fixture, &Ask::rebinding(1, address)), Ok(Ack));
    assert_eq!(fate(&mut fixture, &Ask::rebinding(2, address)), Err(DropReason::NotMyBucket));
    assert_eq!(fate(&mut fixture, &Ask::init_reboot(1, address)), Err(DropReason::NotMyBucket));
}

// proves [AV-Q7]
#[test]
fn every_message_of_a_single_server_relay_is_handled() {
    for (listed, is_handled) in [(RELAY, true), (ip("10.9.9.9"), false)] {
        let relays = vec![Prefix6::single(listed.to_ipv6_mapped())];
        let mut fixture = changed(|settings| settings.single_server_relays = relays);
        let address = fixture.obtain(1);
        fixture.give_buckets_to(2);
        assert_eq!(fate(&mut fixture, &Ask::discover(2)) == Ok(Offer), is_handled);
        assert_eq!(fate(&mut fixture, &Ask::init_reboot(1, address)) == Ok(Ack), is_handled);
        // With sub-option 11, option 54 names all servers.
        let overridden = [&[11, 4][..], &RELAY.octets()].concat();
        for ask in [Ask::new(Release, 1).ciaddr(address), Ask::new(Decline, 1).address(50, address)]
        {
            let ask = ask.address(54, RELAY).relay(&overridden);
            assert_eq!(ends_lease(&mut fixture, &ask, RELAY), is_handled);
        }
    }
}

// proves [H-53]
#[test]
fn a_relayed_decline_needs_no_option_54_but_must_come_from_the_holder() {
    let mut fixture = Fixture::new();
    let address = fixture.obtain(1);
    let decline = |number| Ask::new(Decline, number).address(50, address);
    assert!(ends_lease(&mut fixture, &decline(1), RELAY));
    assert!(!ends_lease(&mut fixture, &decline(2), RELAY));
    assert!(!ends_lease(&mut fixture, &decline(1).giaddr(Ipv4Addr::UNSPECIFIED), address));
}

// proves [H-54]
#[test]
fn a_listed_relay_agent_releases_without_giaddr_and_a_neighbour_does_not() {
    let uplink = ip("10.200.0.1");
    let listed = |address, len| vec![Prefix { address: ip(address), len }];
    for (permitted, is_listed) in
        [(listed("10.0.0.0", 8), true), (listed("0.0.0.0", 0), false), (Vec::new(), false)]
    {
        let mut fixture = changed(|settings| settings.packet_rules.permitted_relays = permitted);
        let (address, neighbour) = (fixture.obtain(1), fixture.obtain(2));
        let release = Ask::new(Release, 1).ciaddr(address).giaddr(Ipv4Addr::UNSPECIFIED);
        assert_eq!(ends_lease(&mut fixture, &release, uplink), is_listed);
        for source in [neighbour, ip("10.0.0.200"), ip("10.0.0.5"), ip("198.51.100.1")] {
            assert!(!ends_lease(&mut fixture, &release, source), "{source}");
        }
    }
}

// proves [H-54]
#[test]
fn the_source_that_relayed_the_grant_releases_without_giaddr() {
    let (uplink, other) = (ip("10.200.0.1"), ip("10.200.0.2"));
    for version in [8, 9] {
        let mut fixture = Fixture::new();
        fixture.commit(1, Command::RaiseVersion { version: Version(version) });
        let (address, neighbour) = (fixture.obtain(1), fixture.obtain(2));
        let rebinding = Ask::rebinding(1, address);
        let command = command_for(&mut fixture, &rebinding, uplink).expect("a promise");
        fixture.commit(1, command);
        assert_eq!(fate(&mut fixture, &Ask::renewing(1, address)), Ok(Ack));

        let release =
            |number, ciaddr| Ask::new(Release, number).ciaddr(ciaddr).giaddr(Ipv4Addr::UNSPECIFIED);
        assert_eq!(ends_lease(&mut fixture, &release(1, address), uplink), version == 9);
        assert!(!ends_lease(&mut fixture, &release(1, address), other));
        assert!(!ends_lease(&mut fixture, &release(2, neighbour), uplink));
        assert_eq!(fate(&mut fixture, &rebinding.giaddr(ip("10.0.0.2"))), Ok(Ack));
        assert!(!ends_lease(&mut fixture, &release(1, address), uplink), "the client has moved");
    }
}

#[test]
fn a_release_or_decline_may_omit_the_client_identifier() {
    let mut fixture = Fixture::new();
    let identified = |ask: Ask| ask.with(61, b"\0router");
    let address = fixture.serve(&identified(Ask::discover(1))).expect("an offer").header.yiaddr;
    assert_eq!(fate(&mut fixture, &identified(Ask::selecting(1, OUR_ID, address))), Ok(Ack));
    for number in [1, 2] {
        let release = Ask::new(Release, number).ciaddr(address);
        for ask in [release, Ask::new(Decline, number).address(50, address)] {
            assert!(!ends_lease(&mut fixture, &ask.clone().with(61, b"\0other"), RELAY));
            assert_eq!(ends_lease(&mut fixture, &ask, RELAY), number == 1);
        }
    }
}

#[test]
fn an_offer_may_be_accepted_without_a_server_identifier() {
    let requests: [fn(Ipv4Addr) -> Ask; 4] = [
        |address| Ask::rebinding(1, address).with(61, &[1, 2, 0, 0, 0, 0, 1]),
        |address| Ask::init_reboot(1, address),
        |address| Ask::rebinding(1, address),
        |address| Ask::selecting(1, Ipv4Addr::UNSPECIFIED, address),
    ];
    for request in requests {
        let mut fixture = Fixture::new();
        let address = fixture.serve(&Ask::discover(1)).expect("an offer").header.yiaddr;
        assert_eq!(fate(&mut fixture, &request(address)), Ok(Ack));
        assert_eq!(fate(&mut fixture, &request(address)), Ok(Ack), "it is now a known lease");
        let release = Ask::new(Release, 1).ciaddr(address).address(54, Ipv4Addr::UNSPECIFIED);
        assert!(ends_lease(&mut fixture, &release, RELAY));
    }
}

// proves [AV-Q7]
#[test]
fn with_a_shared_identifier_the_offer_of_another_server_is_left_to_it() {
    let mut fixture = Fixture::new();
    let overridden = [&[11, 4][..], &RELAY.octets()].concat();
    let request = |address| Ask::selecting(1, RELAY, ip(address)).relay(&overridden);
    assert_eq!(command_for(&mut fixture, &request("10.0.0.16"), RELAY), None);
    assert_eq!(fate(&mut fixture, &request("10.0.0.10")), Ok(Ack));
    let taken = Ask::selecting(2, RELAY, ip("10.0.0.10")).relay(&overridden);
    assert_eq!(fate(&mut fixture, &taken), Ok(Nak));
}

#[test]
fn the_offered_address_may_be_in_ciaddr() {
    let mut fixture = Fixture::new();
    let address = fixture.serve(&Ask::discover(1)).expect("an offer").header.yiaddr;
    let request = |number| Ask::selecting(number, OUR_ID, address).ciaddr(address);
    assert_eq!(fate(&mut fixture, &request(2)), Err(DropReason::UnknownClient));
    assert_eq!(fate(&mut fixture, &request(1)), Ok(Ack));
}

// proves [H-47] [H-50] [AV-I3]
#[test]
fn another_devices_lease_is_refused_only_by_a_server_that_is_certain() {
    let check = |prepare: fn(&mut Fixture), authoritative, expected| {
        let mut fixture =
            changed(|settings| settings.subnets[0].clients.authoritative = authoritative);
        let address = fixture.obtain(1);
        prepare(&mut fixture);
        let same_mac = Ask::rebinding(1, address).with(61, b"\0other");
        for ask in [Ask::rebinding(2, address), same_mac] {
            assert_eq!(fate(&mut fixture, &ask).ok(), expected);
        }
        for silent in [Ask::init_reboot(2, address), Ask::renewing(2, address)] {
            assert_eq!(fate(&mut fixture, &silent).ok(), None);
        }
        let lease = fixture.table.binding(at(address)).expect("it was granted");
        assert_eq!(lease.state, BindingState::Active);
    };
    let usual = settings().subnets[0].clients.authoritative;
    check(|_| {}, usual, Some(Nak));
    check(|_| {}, Authoritative::Nothing, None);
    check(|fixture| fixture.mode = Mode::Isolated, usual, None);
    let lose_journal = |fixture: &mut Fixture| {
        fixture.knows = |known| Knowledge { journal_lost_at: Some(known.now.lease), ..known };
    };
    check(lose_journal, usual, None);
}

#[test]
fn a_configured_query_type_replaces_only_types_that_servers_do_not_receive() {
    let read = |sent: MessageType, lease_query| {
        let octets = Ask::new(sent, 1).encode();
        let numbers = DraftNumbers { lease_query, ..DraftNumbers::default() };
        type_of(&Message::decode(&octets).expect("well formed"), &numbers)
    };
    assert_eq!(read(MessageType::LeaseActive, 13), Ok(Some(MessageType::DraftLeaseQuery)));
    assert_eq!(read(MessageType::LeaseActive, 19), Ok(Some(MessageType::LeaseActive)));
    assert_eq!(read(MessageType::Inform, 8), Ok(Some(MessageType::Inform)));
}
