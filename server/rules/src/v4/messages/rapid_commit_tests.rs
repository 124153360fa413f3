//! RFC 4039: two messages instead of four.

use crate::fixture::{Ask, Fixture, OTHER_ID, OUR_ID, Seen, at, client, ip, option, settings};
use crate::{DropReason, RequestState};
use replication_ledger::{Command, LedgerView, Refusal};
use server_wire::MessageType::{Ack, Offer};

/// Returns a fixture whose first link uses rapid commit.
fn fixture() -> Fixture {
    let mut settings = settings();
    settings.subnets[0].clients.rapid_commit = true;
    Fixture::with_settings(settings)
}

fn rapid(number: u8) -> Ask {
    Ask::discover(number).with(80, &[])
}

// proves [O-27] [O-28]
#[test]
fn a_discover_with_option_80_is_promised_and_then_acknowledged_with_it() {
    let mut fixture = fixture();
    let Seen::Promised { command, pending, .. } = fixture.see(&rapid(1)) else {
        panic!("no promise")
    };
    assert!(fixture.table.binding(at(ip("10.0.0.10"))).is_none(), "deciding changes nothing");
    assert_eq!((pending.state, pending.address), (RequestState::Init, at(ip("10.0.0.10"))));
    assert!(matches!(&command, Command::Bind(bind) if bind.client == client(1)), "{command:?}");
    let ack = fixture.serve(&rapid(1)).expect("an ack");
    assert_eq!((ack.message_type, ack.header.yiaddr), (Ack, ip("10.0.0.10")));
    assert_eq!(ack.option(80), Some(&[][..]));
    assert_eq!(ack.option(54), Some(&OUR_ID.octets()[..]));
    assert!(ack.number(51).is_some());
    let binding = fixture.table.binding(at(ip("10.0.0.10"))).expect("committed before it left");
    assert_eq!(binding.client, client(1));
}

// proves [O-27] [O-28] [O-29]
#[test]
fn option_80_is_in_no_other_reply() {
    let check = |fixture: &mut Fixture, ask: Ask, expected| {
        let reply = fixture.serve(&ask).expect("a reply");
        assert_eq!((reply.message_type, reply.option(80)), (expected, None), "{:?}", ask.options);
    };
    let mut unconfigured = Fixture::new();
    check(&mut unconfigured, rapid(1), Offer);
    let mut fixture = fixture();
    check(&mut fixture, Ask::discover(1), Offer);
    check(&mut fixture, Ask::discover(1).with(55, &[1, 80]), Offer);
    let selecting = Ask::selecting(1, OUR_ID, ip("10.0.0.10")).with(80, &[]).with(55, &[80]);
    check(&mut fixture, selecting, Ack);
    check(&mut fixture, Ask::renewing(1, ip("10.0.0.10")).with(80, &[]), Ack);
    let elsewhere = rapid(3).giaddr(ip("10.9.0.1"));
    check(&mut fixture, elsewhere, Offer);
}

// proves [O-30]
#[test]
fn who_steps_in_for_another_member_offers_only() {
    let mut fixture = fixture();
    fixture.give_buckets_to(2);
    assert_eq!(fixture.serve(&rapid(1)).expect_err("not ours"), DropReason::NotMyBucket);
    let offer = fixture.serve(&rapid(1).secs(10)).expect("an offer");
    assert_eq!((offer.message_type, offer.option(80)), (Offer, None));
    let taken = Ask::selecting(1, OTHER_ID, ip("10.0.0.16"));
    assert_eq!(fixture.serve(&taken).expect_err("another's"), DropReason::OtherServer);
}

// proves [O-31]
#[test]
fn a_client_that_prefers_ipv6_is_not_committed_to() {
    let mut settings = settings();
    settings.subnets[0].clients.rapid_commit = true;
    settings.subnets[0].options.push(option(108, &[0, 0, 7, 8]));
    let mut fixture = Fixture::with_settings(settings);
    let offer = fixture.serve(&rapid(1).with(55, &[1, 108])).expect("an offer");
    assert_eq!((offer.message_type, offer.option(80)), (Offer, None));
    let ack = fixture.serve(&rapid(2).with(55, &[1])).expect("an ack");
    assert_eq!((ack.message_type, ack.option(80)), (Ack, Some(&[][..])));
}

// proves [O-27]
#[test]
fn a_promise_that_is_refused_is_no_reason_for_a_nak() {
    let mut fixture = fixture();
    let Seen::Promised { command, ack, pending } = fixture.see(&rapid(1)) else {
        panic!("no promise")
    };
    let Command::Bind(mut faster) = command.clone() else { panic!("{command:?}") };
    faster.client = client(2);
    faster.hardware = crate::fixture::hardware(2);
    fixture.commit(1, Command::Bind(faster));
    let outcome = fixture.commit(1, command);
    let mut buffer = Vec::new();
    let answer = crate::fixture::answer(&pending, &outcome, &ack, &mut buffer);
    let refused = DropReason::Refused(Refusal::HeldByAnother);
    assert_eq!(answer, crate::Answer::Drop(refused));
}
