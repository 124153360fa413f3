//! Clients on the link of the members. All members receive their broadcasts.

use crate::fixture::{Ask, Fixture, OTHER_ID, OUR_ID, Reply, Seen, ip, settings};
use crate::{DecisionContext, DropReason, NetworkIndex, address_of_link};
use replication_ledger::LedgerView;
use server_wire::MessageType::{Ack, Inform, Nak, Offer};
use server_wire::{Message, MessageType};
use std::net::Ipv4Addr;

const LINK: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 2);

/// Sends the message as a broadcast without a relay agent.
fn broadcast(fixture: &mut Fixture, ask: Ask) -> Result<(MessageType, Ipv4Addr), DropReason> {
    let ask = ask.giaddr(Ipv4Addr::UNSPECIFIED);
    match fixture.see_from(&ask.encode(), Some(LINK)) {
        Seen::Replied(reply) => Ok((reply.message_type, reply.header.yiaddr)),
        Seen::Promised { pending, .. } => Ok((Ack, pending.address.ip)),
        Seen::Dropped(reason) => Err(reason),
        other => panic!("{other:?}"),
    }
}

// proves [AV-Q7]
#[test]
fn of_two_members_on_a_link_one_answers() {
    let address = ip("10.0.0.10");
    let check = |theirs: bool, ask: Ask, expected| {
        let mut fixture = Fixture::new();
        assert_eq!(fixture.obtain(1), address);
        if theirs {
            fixture.give_buckets_to(2);
        }
        assert_eq!(broadcast(&mut fixture, ask.clone()), expected, "{theirs} {ask:?}");
    };
    let silent = Err(DropReason::NotMyBucket);
    for (ask, expected) in [
        (Ask::discover(1), (Offer, address)),
        (Ask::init_reboot(1, address), (Ack, address)),
        (Ask::init_reboot(1, ip("10.9.0.10")), (Nak, Ipv4Addr::UNSPECIFIED)),
        (Ask::rebinding(1, address), (Ack, address)),
        (Ask::new(Inform, 1).ciaddr(address), (Ack, Ipv4Addr::UNSPECIFIED)),
    ] {
        check(false, ask.clone(), Ok(expected));
        check(true, ask, silent);
    }
    // The member that the client has chosen answers, whatever its bucket is. The other one drops
    // its offer.
    check(true, Ask::selecting(1, OUR_ID, address), Ok((Ack, address)));
    check(false, Ask::selecting(1, OTHER_ID, address), Err(DropReason::OtherServer));
}

// proves [AV-Q7]
#[test]
fn the_other_member_answers_a_client_that_nobody_answered() {
    let mut fixture = Fixture::new();
    fixture.give_buckets_to(2);
    let offered = broadcast(&mut fixture, Ask::discover(1).secs(3));
    assert_eq!(offered, Ok((Offer, ip("10.0.0.10"))));
    let mut fixture = Fixture::new();
    fixture.give_buckets_to(2);
    // The other member is not reachable.
    fixture.serving.clear();
    assert_eq!(broadcast(&mut fixture, Ask::discover(1)), Ok((Offer, ip("10.0.0.10"))));
}

#[test]
fn an_interface_with_several_addresses_is_on_the_link_of_the_address_that_the_client_names() {
    let fixture = Fixture::with_settings(settings());
    let index = NetworkIndex::new(&fixture.table.globals().settings);
    let context = DecisionContext {
        is_unconfirmed: false,
        is_late: false,
        view: &fixture.table,
        index: &index,
        me: &fixture.me,
        mode: fixture.mode,
        now: fixture.now,
        knowledge: replication_member::Knowledge::complete(fixture.now),
        serving: &fixture.serving,
        findings: Default::default(),
    };
    let check = |addresses: &[&str], ask: Ask, expected: Option<&str>| {
        let octets = ask.encode();
        let message = Message::decode(&octets).expect("tests write messages correctly");
        let addresses = addresses.iter().map(|address| ip(address));
        let chosen = address_of_link(&message, addresses, &context);
        assert_eq!(chosen, expected.map(ip), "{ask:?}");
    };
    // 10.0.0.0/24 and 10.0.1.0/24 are one link. 10.9.0.0/24 is another one. 172.16.0.0/24 is not
    // configured.
    let all = ["172.16.0.9", "10.0.0.2", "10.9.0.2"];
    check(&all, Ask::discover(1), Some("10.0.0.2"));
    check(&all, Ask::init_reboot(1, ip("10.9.0.10")), Some("10.9.0.2"));
    check(&all, Ask::rebinding(1, ip("10.9.0.10")), Some("10.9.0.2"));
    check(&all, Ask::init_reboot(1, ip("10.0.1.10")), Some("10.0.0.2"));
    check(&all, Ask::init_reboot(1, ip("192.168.0.7")), Some("10.0.0.2"));
    check(&all[..1], Ask::discover(1), Some("172.16.0.9"));
    check(&[], Ask::discover(1), None);
}

fn offer_on_link(fixture: &mut Fixture) -> Reply {
    let ask = Ask::discover(1).giaddr(Ipv4Addr::UNSPECIFIED);
    let Seen::Replied(offer) = fixture.see_from(&ask.encode(), Some(LINK)) else {
        panic!("no offer")
    };
    offer
}

#[test]
fn the_identifier_is_the_address_on_the_link_if_the_server_listens_there() {
    let virtual_address = ip("10.0.0.3");
    let cases = [
        (OUR_ID, vec![OUR_ID], OUR_ID),
        (OUR_ID, vec![OUR_ID, LINK], LINK),
        (OUR_ID, vec![Ipv4Addr::UNSPECIFIED], LINK),
        (virtual_address, vec![virtual_address, LINK], virtual_address),
    ];
    for (server_identifier, addresses, expected) in cases {
        let mut fixture = Fixture::new();
        (fixture.me.server_identifier, fixture.me.addresses) = (server_identifier, addresses);
        assert_eq!(offer_on_link(&mut fixture).number(54), Some(expected.into()));
        let relayed = fixture.serve(&Ask::discover(2)).expect("an offer");
        assert_eq!(relayed.number(54), Some(server_identifier.into()));
    }
}

#[test]
fn replies_have_the_broadcast_bit_if_the_subnet_says_so() {
    for always_broadcast in [false, true] {
        let mut settings = settings();
        settings.subnets[0].clients.always_broadcast = always_broadcast;
        let mut fixture = Fixture::with_settings(settings);
        assert_eq!(offer_on_link(&mut fixture).header.broadcast(), always_broadcast);
        let address = fixture.obtain(1);
        let ack = fixture.serve(&Ask::rebinding(1, address)).expect("a DHCPACK");
        assert!(!ack.header.broadcast(), "this client has an address");
    }
}
