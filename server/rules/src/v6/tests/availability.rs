//! Which member answers, and what it says when it is alone, overloaded or too late.

use super::*;
use crate::v6::{Answer, ParsedMessage, Repeated, answer, repeat};
use replication_member::{BootTime, PromiseLimit, RepeatFacts};

const THEIRS: &str = "2001:db8:100:f00::/56";

fn after_seconds(ask: &Ask, seconds: u16) -> Ask {
    ask.clone().with(8, &(seconds * 100).to_be_bytes())
}

// proves [AV-Q7]
#[test]
fn another_member_answers_after_takeover_or_when_the_owner_is_gone() {
    let mut fixture = Fixture6::new();
    let renew = router(1).then(Type::RENEW, &fixture.obtain(&router(1)));
    fixture.cluster.give_buckets_to(2);
    assert_eq!(fixture.serve(&router(2)), Err(DropReason::NotMyBucket));
    let offered = fixture.reply(&after_seconds(&router(2), 9)).leases();
    assert_eq!(fixture.reply(&router(2).then(Type::REQUEST, &offered)).leases(), offered);
    // This client always sends an elapsed time of 0.
    assert_eq!(fixture.serve(&router(3)), Err(DropReason::NotMyBucket));
    fixture.cluster.pass(9);
    fixture.reply(&router(3));
    assert_eq!(fixture.serve(&renew), Err(DropReason::NotMyBucket));
    fixture.cluster.serving.clear();
    assert!(fixture.reply(&renew).summary.has_lease);
}

// proves [AV-Q7]
#[test]
fn an_isolated_member_that_can_be_outvoted_answers_only_after_takeover() {
    let mut fixture = Fixture6::new();
    let leases = fixture.obtain(&router(1));
    let (member, name, role) = (MemberId(3), "witness".into(), Role::Witness);
    fixture.succeed(Command::Enroll { member, name, role, server_identifier: None, key: None });
    fixture.cluster.mode = Mode::Isolated;
    for ask in [router(1).then(Type::RENEW, &leases), router(2)] {
        assert_eq!(fixture.serve(&ask), Err(DropReason::NotMyBucket));
        assert_eq!(fixture.reply(&after_seconds(&ask, 9)).leases().len(), 1);
    }
    let offered = fixture.reply(&after_seconds(&router(3), 9)).leases();
    assert_eq!(fixture.reply(&router(3).then(Type::REQUEST, &offered)).leases(), offered);

    let left = fixture.binding(offered[0]).until.seconds_since(fixture.cluster.now);
    fixture.cluster.pass(u64::from(left) - 30);
    let urgent = router(3).then(Type::RENEW, &offered);
    assert_eq!(fixture.reply(&urgent).leases(), offered, "a lease that is about to expire");
}

#[test]
fn a_request_for_the_offer_of_a_dead_member_gets_another_lease() {
    let mut fixture = Fixture6::new();
    fixture.give_away(THEIRS);
    let request = router(1).then(Type::REQUEST, &[lease(THEIRS)]);
    for mode in [Mode::Isolated, Mode::Quorum] {
        fixture.cluster.mode = mode;
        assert_eq!(fixture.serve(&request), Err(DropReason::NotMyBucket));
    }
    fixture.cluster.serving.clear();
    // It has just sent an Advertise, so it may answer although it does not count as serving.
    assert_eq!(fixture.serve(&request), Err(DropReason::NotMyBucket));
    assert_eq!(fixture.reply(&after_seconds(&request, 1)).leases(), [lease("2001:db8:100::/56")]);
}

#[test]
fn a_member_without_prefixes_leaves_the_client_to_one_that_has_some() {
    let (mut fixture, solicit) = (Fixture6::new(), Ask::solicit(1).on(SECOND_LINK));
    fixture.give_away("2001:db8:100::/52");
    assert_eq!(fixture.serve(&solicit), Err(DropReason::AddressesElsewhere));
    assert_eq!(fixture.reply(&after_seconds(&solicit, 10)).leases().len(), 1);
    fixture.cluster.mode = Mode::Isolated;
    assert_eq!(fixture.reply(&solicit).leases().len(), 1);
    assert_eq!(fixture.serve(&solicit.only(PD)), Err(DropReason::AddressesElsewhere));
}

// proves [AV-S7]
#[test]
fn a_member_says_nothing_about_a_lease_that_another_may_have_promised() {
    let mut fixture = Fixture6::new();
    fixture.give_away(THEIRS);
    fixture.cluster.serving.clear();
    let address = fixture.obtain(&Ask::solicit(1).only(NA))[0];
    let unknown = Ask::solicit(3).then(Type::REBIND, &[lease("2001:db8:1::9"), lease(THEIRS)]);
    assert_eq!(fixture.reply(&unknown).statuses(), [StatusCode::NO_BINDING]);
    let taken = fixture.obtain(&router(2))[0];
    for (mode, prefix) in [
        (Mode::Quorum, lease(THEIRS)),
        (Mode::Isolated, lease(THEIRS)),
        (Mode::Isolated, taken),
        (Mode::Isolated, lease("2001:db8:999::/56")),
    ] {
        fixture.cluster.mode = mode;
        for message_type in [Type::RENEW, Type::REBIND] {
            let both = Ask::solicit(1).then(message_type, &[address, prefix]);
            let reply = fixture.reply(&both);
            assert_eq!((reply.leases(), reply.statuses().len()), (vec![address], 1));
            assert!(fixture.serve(&both.only(PD)).is_err());
        }
    }
    assert_eq!(
        fixture.serve(&router(1).then(Type::RELEASE, &[taken])),
        Err(DropReason::LeaseUncertain)
    );
    let moved = Ask::solicit(1).on(SECOND_LINK).then(Type::REBIND, &[address]);
    assert_eq!(fixture.reply(&moved).revoked(), [address]);
}

// proves [AV-S7]
#[test]
fn a_released_lease_is_not_taken_back_while_another_server_may_have_given_it_again() {
    for is_settled in [false, true] {
        let mut fixture = Fixture6::new();
        // The second lease is decided without knowledge of the first, as in a journal.
        let second = router(1).then(Type::REQUEST, &[lease("2001:db8:100:500::/56")]);
        let second = fixture.see(&second.encode()).expect("a promise");
        let first = vec![lease("2001:db8:100:600::/56")];
        assert_eq!(fixture.reply(&router(1).then(Type::REQUEST, &first)).leases(), first);
        fixture.reply(&router(1).then(Type::RELEASE, &first));
        assert!(fixture.finish(second).is_ok());
        if is_settled {
            fixture.cluster.settle();
        }
        let reply = fixture.reply(&router(1).then(Type::RENEW, &first));
        assert_eq!(reply.revoked(), if is_settled { first } else { Vec::new() });
    }
}

// proves [AV-Q7]
#[test]
fn a_request_for_an_offer_gets_the_lease_that_was_committed_meanwhile() {
    for seconds in [0, 5] {
        let mut fixture = Fixture6::new().upgraded();
        let ask = |wish| router(1).then(Type::REQUEST, &[lease(wish)]);
        let (committed, offered) = ("2001:db8:100:500::/56", "2001:db8:100:600::/56");
        let pending = fixture.see(&ask(committed).encode()).expect("a promise");
        assert_eq!(
            fixture.reply(&router(1).then(Type::SOLICIT, &[lease(offered)])).leases(),
            [lease(offered)]
        );
        assert!(fixture.finish(pending).is_ok());
        fixture.cluster.pass(seconds);
        assert_eq!(fixture.reply(&ask(offered)).leases(), [lease(committed)]);
    }
}

// proves [AV-S6]
#[test]
fn an_isolated_member_tells_less_than_its_limit_or_nothing() {
    let mut fixture = Fixture6::with(|settings| settings.mclt_seconds = 600);
    let renew = router(1).then(Type::RENEW, &fixture.obtain(&router(1)));
    fixture.cluster.mode = Mode::Isolated;
    for ask in [&renew, &router(2)] {
        fixture.limit = PromiseLimit::Open;
        let told = fixture
            .reply(ask)
            .lease_options()
            .map(|it| (it.preferred_seconds, it.valid_seconds))
            .next();
        assert_eq!(told, Some((595, 595)));
        fixture.limit = PromiseLimit::Until(BootTime(64_000));
        assert_eq!(fixture.serve(ask), Err(DropReason::Refused(Refusal::NoAuthority)));
    }
}

#[test]
fn a_lost_race_is_decided_again_and_never_becomes_a_status() {
    let mut fixture = Fixture6::new();
    let offered = fixture.reply(&Ask::solicit(1)).leases();
    let request = Ask::solicit(1).then(Type::REQUEST, &offered);
    let seen = fixture.see(&request.encode()).expect("a promise");
    fixture.give_away(&offered[1].to_string());
    assert_eq!(
        fixture.finish(seen),
        Err(Answer::DecideAgain(DropReason::Refused(Refusal::NotOwner)))
    );
    let leases = fixture.reply(&request).leases();
    assert!(leases[0] == offered[0] && leases[1] != offered[1]);
}

// proves [AV-G4]
#[test]
fn a_reply_needs_a_permit_for_each_lease() {
    let mut fixture = Fixture6::new();
    let request = Ask::solicit(1).then(Type::REQUEST, &[]).encode();
    let Ok(Seen::Promised(commands, pending, held)) = fixture.see(&request) else {
        panic!("no promise")
    };
    let bound = fixture.cluster.commit_all(1, commands).remove(0);
    for second in [None, Some(bound.clone().into())] {
        let mut outcomes = [Some(crate::fixture::gated(bound.clone())), second].into_iter();
        let mut sent = Vec::new();
        let result = answer(&pending, &mut outcomes, &held, &mut fixture.cluster.offers, &mut sent);
        assert_eq!((result, sent.len()), (Answer::Drop(DropReason::NotProposed), 0));
    }
}

#[test]
fn a_late_release_does_not_end_a_newer_promise() {
    let mut fixture = Fixture6::new();
    let prefix = fixture.obtain(&router(1));
    let release = fixture.see(&router(1).then(Type::RELEASE, &prefix).encode()).expect("an end");
    fixture.obtain(&router(1));
    assert!(fixture.finish(release).is_ok());
    assert_eq!(fixture.binding(prefix[0]).state, BindingState::Active);
}

// proves [AV-Q10]
#[test]
fn beyond_the_rate_a_renewal_gets_the_rest_of_its_lifetimes() {
    let (mut fixture, client) = (Fixture6::new(), Ask::solicit(1));
    let leases = fixture.obtain(&client);
    fixture.cluster.pass(50_000);
    let globals = fixture.cluster.table.globals();
    let latest = fixture.cluster.now.plus_seconds(globals.settings.margin_seconds);
    let rest = fixture.binding(leases[0]).until.lease_seconds_left(latest) - REPLY_SECONDS;
    let durable_index = globals.applied_index;
    let mut told = |ask: Ask, is_end_pending| {
        let peers = vec![(MemberId(2), durable_index)];
        let facts = RepeatFacts {
            me: MemberId(1),
            mode: Mode::Quorum,
            durable_index,
            peers,
            is_end_pending,
        };
        let octets = ask.encode();
        let packet = server_wire::v6::Packet::decode(&octets).expect("it is valid");
        let parsed = ParsedMessage::new(&packet, FROM_RELAY);
        fixture.with_context(|context, offers| {
            Some(match repeat(&parsed, context, offers, |_| facts.clone())? {
                Repeated::FromMemory(plan) => {
                    Reply::of(&plan).lease_options().map(|it| it.valid_seconds).collect()
                }
                Repeated::ThroughGate(..) => Vec::new(),
            })
        })
    };
    assert_eq!(told(client.then(Type::RENEW, &leases), false), Some(vec![rest; 2]));
    assert_eq!(told(client.then(Type::RENEW, &leases), true), Some(vec![]));
    assert_eq!(told(client.then(Type::REQUEST, &leases), false), Some(vec![]));
    assert_eq!(told(Ask::solicit(2).then(Type::RENEW, &leases), false), None);
}

// proves [AV-W4]
#[test]
fn after_a_lossy_recovery_a_renewing_client_waits_and_then_adopts_its_leases() {
    let mut fixture = Fixture6::new();
    let lossy = Some(LossyRecovery { lease_seconds_max: 0, authority_over: true });
    let (set_aside, ended) = (Vec::new(), Vec::new());
    let assertion =
        PartnerDown { epoch: 1, survivor: MemberId(1), known_index: 0, set_aside, ended, lossy };
    fixture.succeed(Command::AssertPartnerDown(Box::new(assertion)));
    fixture.cluster.pass(5);
    let unseen = [lease("2001:db8:1::abcd"), lease(THEIRS)];
    let renew = Ask::solicit(1).then(Type::RENEW, &unseen);
    assert_eq!(fixture.serve(&renew), Err(DropReason::LeaseUncertain));
    fixture.succeed(Command::Resume { base_index: u64::MAX });
    assert_eq!(fixture.reply(&renew).leases(), unseen);
    assert_eq!(fixture.reply(&Ask::solicit(2).then(Type::REBIND, &unseen)).revoked(), unseen);
    let second = lease("2001:db8:100:e00::/56");
    let greedy = fixture.serve(&router(1).then(Type::RENEW, &[second]));
    assert!(!greedy.is_ok_and(|reply| reply.leases().contains(&second)));
}

#[test]
fn a_client_that_does_not_count_its_time_gets_a_part_of_its_leases_too() {
    let (mut fixture, solicit) = (Fixture6::new(), Ask::solicit(1).on(SECOND_LINK));
    fixture.give_away("2001:db8:100::/52");
    assert_eq!(fixture.serve(&solicit), Err(DropReason::AddressesElsewhere));
    fixture.cluster.pass(10);
    assert_eq!(fixture.reply(&solicit).leases().len(), 1);
}

#[test]
fn no_client_waits_for_an_address_that_the_other_server_cannot_give() {
    let (mut fixture, solicit) = (Fixture6::new(), Ask::solicit(2).on(SECOND_LINK));
    fixture.give_away("2001:db8:2::/127");
    fixture.obtain(&Ask::solicit(1).on(SECOND_LINK));
    fixture.give_away("2001:db8:2::3");
    assert_eq!(fixture.serve(&solicit), Err(DropReason::AddressesElsewhere));
    fixture.cluster.offers.infrastructure.members = vec![lease("2001:db8:2::3").address];
    let reply = fixture.reply(&solicit);
    assert_eq!((reply.leases().len(), reply.summary.reason), (1, "no_address"));
    assert!(fixture.findings(&solicit).starved.is_empty());
}

// proves [AV-Q3]
#[test]
fn a_late_copy_of_a_release_does_not_end_the_next_lease() {
    let mut fixture = Fixture6::new().upgraded();
    let prefix = fixture.obtain(&router(1));
    let release = router(1).then(Type::RELEASE, &prefix);
    fixture.reply(&release);
    assert_eq!(fixture.obtain(&router(1)), prefix);
    for mode in [Mode::Isolated, Mode::Quorum] {
        fixture.cluster.mode = mode;
        assert_eq!(fixture.reply(&after_seconds(&release, 3)).statuses(), []);
        assert_eq!(fixture.binding(prefix[0]).state, BindingState::Active);
    }
    // All messages of the fixture have the same transaction ID.
    fixture.cluster.pass(61);
    fixture.reply(&release);
    assert_eq!(fixture.binding(prefix[0]).state, BindingState::Released);
}

// proves [AV-Q3]
#[test]
fn a_release_that_got_no_binding_does_not_end_a_later_lease() {
    let mut fixture = Fixture6::new().upgraded();
    let prefix = Fixture6::new().upgraded().obtain(&router(1));
    let release = router(1).then(Type::RELEASE, &prefix);
    assert_eq!(fixture.reply(&release).statuses(), [StatusCode::NO_BINDING]);
    assert_eq!(fixture.obtain(&router(1)), prefix);
    fixture.reply(&release);
    assert_eq!(fixture.binding(prefix[0]).state, BindingState::Active);
}

// proves [AV-W4]
#[test]
fn a_refused_adoption_is_one_conflict() {
    let mut fixture = Fixture6::new().upgraded();
    let earlier = fixture.obtain(&router(1));
    fixture.cluster.pass(1);
    fixture.succeed(Command::Resume { base_index: u64::MAX });
    let since = fixture.obtain(&router(2));
    for (number, lease, conflicts) in [(3, &earlier, 0), (3, &since, 1), (4, &since, 1)] {
        assert_eq!(&fixture.reply(&router(number).then(Type::RENEW, lease)).revoked(), lease);
        assert_eq!(fixture.cluster.table.globals().conflicts, conflicts);
    }
    let conflict = &fixture.cluster.table.globals().conflict_events[0];
    assert_eq!(
        conflict.ipv6.as_ref().map(|it| (it.prefix, it.duid())),
        Some((since[0], &*duid(3)))
    );
    assert_eq!(fixture.reply(&router(2).then(Type::RENEW, &since)).leases(), since);
}

// proves [AV-Q5]
#[test]
fn a_router_waits_for_the_first_prefix_pool_while_its_owner_serves() {
    let mut fixture = Fixture6::new();
    fixture.give_away("2001:db8:100::/52");
    assert_eq!(fixture.serve(&router(1)), Err(DropReason::AddressesElsewhere));
    fixture.cluster.pass(3);
    assert_eq!(fixture.obtain(&router(1))[0].len, 60);
    fixture.cluster.serving.clear();
    assert_eq!(fixture.obtain(&router(2))[0].len, 60);
}

// proves [AV-S8]
#[test]
fn from_version_8_on_the_longest_lifetime_of_hosts_falls() {
    for (mut fixture, expected) in [(Fixture6::new(), 900), (Fixture6::new().upgraded(), 500)] {
        for (name, number, seconds) in [("a", 1, 500), ("b", 2, 900), ("b", 2, 100)] {
            let mut host = Host::new(name, [ReservationKey::RemoteId(vec![number].into())]);
            host.lease_seconds = Some(seconds);
            host.ipv6 = Some(Box::new(Host6 { valid_seconds: Some(seconds), ..Host6::default() }));
            fixture.put(host);
        }
        let globals = fixture.cluster.table.globals();
        assert_eq!([globals.host_lease_seconds_max, globals.host_valid_seconds_max], [expected; 2]);
    }
}
