//! Clients, relay agents and configurations that are not as the RFCs want them.

use crate::DropReason;
use crate::fixture::{
    Ask, Fixture, OTHER_ID, OUR_ID, RELAY, Reply, Seen, at, client, global, ip, option, settings,
};
use replication_ledger::{
    BindingState, Class, ClientKey, Command, Condition, FAILS, Field, HOLDS, LedgerView, Part,
    Prefix, Question, Reservation, ReservationKey, Settings, Step, Subnet, Test, VendorClass,
};
use server_wire::MessageType::{self, Ack, Decline, Nak, Offer, Release};
use std::net::Ipv4Addr;

/// The client identifier of type 1 for client 1.
const USUAL_ID: &[u8] = &[1, 2, 0, 0, 0, 0, 1];

fn changed(change: impl FnOnce(&mut Settings)) -> Fixture {
    let mut settings = settings();
    change(&mut settings);
    Fixture::with_settings(settings)
}

fn fate(fixture: &mut Fixture, ask: &Ask) -> Result<MessageType, DropReason> {
    fixture.serve(ask).map(|reply| reply.message_type)
}

fn offered(fixture: &mut Fixture, ask: &Ask) -> Ipv4Addr {
    fixture.serve(ask).expect("an offer").header.yiaddr
}

/// Returns the DHCPACK of an exchange whose messages are changed so.
fn lease(fixture: &mut Fixture, number: u8, change: impl Fn(Ask) -> Ask) -> Reply {
    let offer = fixture.serve(&change(Ask::discover(number))).expect("an offer");
    let server = Ipv4Addr::from(offer.number(54).expect("a server"));
    let request = change(Ask::selecting(number, server, offer.header.yiaddr));
    let ack = fixture.serve(&request).expect("a reply");
    assert_eq!(ack.message_type, Ack);
    ack
}

fn with_id(has_it: bool) -> impl Fn(Ask) -> Ask {
    move |ask| if has_it { ask.with(61, USUAL_ID) } else { ask }
}

// proves [AV-Q7] [O-40]
#[test]
fn a_client_that_always_sends_secs_0_is_answered_when_it_has_tried_for_long_enough() {
    let mut fixture = Fixture::new();
    let address = fixture.obtain(2);
    fixture.give_buckets_to(2);
    fixture.pass(60);
    for (ask, reply) in [(Ask::discover(1), Offer), (Ask::init_reboot(2, address), Ack)] {
        assert_eq!(fate(&mut fixture, &ask), Err(DropReason::NotMyBucket));
        fixture.pass(2);
        assert_eq!(fate(&mut fixture, &ask), Err(DropReason::NotMyBucket));
        fixture.pass(1);
        assert_eq!(fate(&mut fixture, &ask), Ok(reply));
    }
    fixture.pass(5);
    let served = Ask::init_reboot(2, address);
    assert_eq!(fate(&mut fixture, &served), Err(DropReason::NotMyBucket), "a new exchange");
    fixture.pass(600);
    assert_eq!(fate(&mut fixture, &Ask::discover(1)), Err(DropReason::NotMyBucket), "much later");
}

// proves [H-29]
#[test]
fn a_client_is_the_same_with_and_without_its_usual_identifier() {
    for at_first in [true, false] {
        let (first, later) = (with_id(at_first), with_id(!at_first));
        let mut fixture = Fixture::new();
        let address = offered(&mut fixture, &first(Ask::discover(1)));
        let asks = [
            Ask::selecting(1, OUR_ID, address),
            Ask::renewing(1, address),
            Ask::rebinding(1, address),
            Ask::init_reboot(1, address),
            Ask::discover(1),
        ];
        for ask in asks.map(&later) {
            let reply = fixture.serve(&ask).expect("a reply");
            assert_eq!(reply.header.yiaddr, address, "{ask:?}");
            assert_eq!(reply.option(61).is_some(), !at_first, "it gets what it sent");
        }
        let stored = if at_first { ClientKey::from_identifier(USUAL_ID) } else { client(1) };
        assert_eq!(fixture.table.binding(at(address)).map(|it| &it.client), Some(&stored));
        let decline = Ask::new(Decline, 1).address(54, OUR_ID).address(50, address);
        assert!(matches!(fixture.see(&later(decline)), Seen::Recorded(_)));
        let release = Ask::new(Release, 1).address(54, OUR_ID).ciaddr(address);
        let Seen::Recorded(released) = fixture.see(&later(release)) else { panic!("ignored") };
        fixture.commit(1, released);
        assert_eq!(offered(&mut fixture, &later(Ask::discover(1))), address, "its old one");
        let another = Ask::discover(1).with(61, &[0, 2, 0, 0, 0, 0, 1]);
        assert_ne!(offered(&mut fixture, &another), address, "another identifier");
    }
}

#[test]
fn two_leases_under_both_keys_of_a_client_stay() {
    let mut fixture = Fixture::new();
    let addresses = [true, false].map(|has_id| {
        // Both offers come first, so that neither key has a lease yet.
        offered(&mut fixture, &with_id(has_id)(Ask::discover(1)))
    });
    assert_ne!(addresses[0], addresses[1]);
    let leases = [true, false].into_iter().zip(addresses);
    for (has_id, address) in leases.clone() {
        let request = with_id(has_id)(Ask::selecting(1, OUR_ID, address));
        assert_eq!(fate(&mut fixture, &request), Ok(Ack));
    }
    for (has_id, address) in leases {
        assert_eq!(offered(&mut fixture, &with_id(has_id)(Ask::discover(1))), address);
        assert_eq!(fate(&mut fixture, &with_id(has_id)(Ask::renewing(1, address))), Ok(Ack));
    }
}

#[test]
fn a_reservation_by_the_usual_identifier_is_for_a_client_that_sends_none() {
    let reserved = ip("10.0.0.205");
    let mut fixture = changed(|settings| {
        let key = ReservationKey::ClientIdentifier(USUAL_ID.into());
        settings.subnets[0].reservations.push(Reservation::new(key, reserved));
    });
    assert_eq!(fixture.obtain(1), reserved);
    assert_eq!(fate(&mut fixture, &Ask::renewing(1, reserved)), Ok(Ack));
}

// proves [O-01]
#[test]
fn any_option_82_is_served_and_goes_back_as_it_came() {
    let values: [&[u8]; 4] =
        [b"olt-east pon 0/2/11", b"\x01\x01a\xff", b"\x0c\x00\x05\x02ab", b"\x98\x04abcd"];
    for value in values {
        let ack = lease(&mut Fixture::new(), 1, |ask| ask.relay(value));
        assert_eq!((ack.option(82), ack.option(54)), (Some(value), Some(&OUR_ID.octets()[..])));
    }
    let port = lease(&mut Fixture::new(), 1, |ask| ask.relay(b"\x01\x06port-7\x00"));
    assert_eq!(port.header.yiaddr, ip("10.0.0.202"), "what stands before the fault counts");
}

#[test]
fn the_sub_options_of_cisco_choose_the_link_and_the_server_identifier() {
    let value = [150, 4, 10, 9, 0, 0, 152, 4, 10, 9, 0, 1];
    let ack = lease(&mut Fixture::new(), 1, |ask| ask.relay(&value));
    assert_eq!(ack.header.yiaddr, ip("10.9.0.10"));
    assert_eq!((ack.option(54), ack.option(82)), (Some(&[10, 9, 0, 1][..]), Some(&value[..])));
}

#[test]
fn text_is_compared_without_a_trailing_nul() {
    let mut fixture = changed(|settings| {
        let test = Test::Among(vec![b"till-3"[..].into()]);
        let question = Question::Value(Part::whole(Field::Option(12)), test);
        let condition = Condition { steps: vec![Step { question, yes: HOLDS, no: FAILS }] };
        let options = vec![option(42, &[10, 0, 0, 9])];
        settings.classes = vec![Class { options, ..Class::new("tills", condition) }];
        let (identifier, options) = (b"acme"[..].into(), vec![option(156, b"country=7")]);
        settings.vendor_classes = vec![VendorClass { identifier, options }];
    });
    let ask = Ask::discover(1).with(12, b"till-3\0").with(60, b"acme\0");
    let offer = fixture.serve(&ask).expect("an offer");
    assert_eq!(offer.option(42), Some(&[10, 0, 0, 9][..]));
    assert_eq!(offer.option(156), Some(&b"country=7"[..]));
}

#[test]
fn no_client_gets_the_address_of_a_router_a_relay_agent_or_a_server() {
    let giaddr = ip("192.0.2.3");
    let mut fixture = changed(|settings| {
        settings.subnets.push(Subnet {
            pools: vec![global("192.0.2.1", "192.0.2.6").addresses()],
            options: vec![option(3, &[192, 0, 2, 4])],
            relays: vec![ip("192.0.2.5")],
            ..Subnet::new(Prefix { address: ip("192.0.2.0"), len: 24 })
        });
    });
    for taken in [OUR_ID, OTHER_ID, giaddr, ip("192.0.2.4"), ip("192.0.2.5")] {
        let wish = Ask::discover(1).giaddr(giaddr).address(50, taken);
        assert_eq!(offered(&mut fixture, &wish), ip("192.0.2.6"));
        assert_eq!(fate(&mut fixture, &Ask::selecting(2, OUR_ID, taken).giaddr(giaddr)), Ok(Nak));
    }
    assert_eq!(fate(&mut fixture, &Ask::discover(2).giaddr(giaddr)), Err(DropReason::NoAddress));
}

#[test]
fn routers_keep_addresses_back_only_on_their_own_link() {
    let wish = |named_by: usize| {
        let mut fixture =
            changed(|it| it.subnets[named_by].options = vec![option(3, &[10, 0, 0, 12])]);
        offered(&mut fixture, &Ask::discover(1).address(50, ip("10.0.0.12"))) == ip("10.0.0.12")
    };
    assert_eq!([0, 1, 2].map(wish), [false, false, true]);
}

#[test]
fn a_client_that_becomes_the_router_keeps_its_lease() {
    let mut fixture = Fixture::new();
    let address = fixture.obtain(1);
    let mut settings = Box::new(Settings { revision: 2, ..settings() });
    settings.subnets[0].options = vec![option(3, &[RELAY.octets(), address.octets()].concat())];
    fixture.commit(1, Command::Configure { replaces_revision: 1, settings });
    assert_eq!(fate(&mut fixture, &Ask::renewing(1, address)), Ok(Ack));
    assert_eq!(fixture.obtain(1), address);
    let state = fixture.table.binding(at(address)).map(|binding| binding.state);
    assert_eq!(state, Some(BindingState::Active));
}
