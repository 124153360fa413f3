//! Tests of the shared policy. Each body runs for both families.

use super::test_rig::{LEASE_TIME, Lease, Rig, TestFamily};
use super::{Event, Report};
use crate::fixture::mac;
use crate::settings::{InterfaceIndex, ServerSet};
use crate::v4::concentrator::V4;
use crate::v6::concentrator::V6;

macro_rules! both_families {
    ($rig:ident: $($test:ident,)*) => {$(
        mod $test {
            #[test]
            fn ipv4() {
                super::$test(super::Rig::<super::V4>::$rig());
            }

            #[test]
            fn ipv6() {
                super::$test(super::Rig::<super::V6>::$rig());
            }
        }
    )*};
}

both_families! {
    new:
    bulk_leasequery_recovers_the_table,
    guard_opens_without_table_and_server,
    negative_answers_are_cached,
    planned_query_ignores_a_cached_negative_answer,
    lease_that_a_server_omits_is_queried,
    lease_is_missing_if_named_before_or_new,
    conflict_is_counted_and_reported_once,
    query_decides_between_clients_with_equal_times,
    slow_bulk_answer_does_not_restore_a_revoked_lease,
    answer_that_crosses_a_release_does_not_restore_the_lease,
    leases_are_polled_without_bulk_leasequery,
    during_an_outage_only_a_server_that_knew_a_lease_revokes_it,
    redundant_agent_may_name_the_link_differently,
    restored_server_does_not_bring_back_the_former_client,
    server_that_has_lost_a_renewal_cannot_revoke_the_lease,
    unstored_renewal_does_not_prevent_a_revocation,
    silence_keeps_a_lease_until_its_limit,
    guard_closes_in_time_although_answers_continue,
    incomplete_reply_leaves_the_rest_to_single_queries,
}

both_families! {
    with_lines:
    lines_that_share_a_link_stay_distinct,
    move_to_another_router_withdraws_the_route,
    redundant_agent_on_a_line_is_not_a_move,
}

both_families! {
    with_two_prefixes:
    redundant_agent_may_use_another_prefix_of_the_link,
}

fn bulk_leasequery_recovers_the_table<F: TestFamily>(mut rig: Rig<F>) {
    rig.refuse(9);
    rig.refuse(200);
    rig.receive(&Vec::from_iter((2..102).map(|number| rig.lease(number, 60))));
    assert!(rig.wait(0).is_empty());
    rig.handle(Event::AllRecordsReceived);
    assert_eq!(rig.wait(0), [200]);
    assert!(rig.wait(10).is_empty() && !rig.is_open);
    assert!((2..102).all(|number| rig.holder(number) == Some(number)));
    assert!(matches!(rig.reports[..], [Report::Recovered { leases_len: 100 }]));
}

fn guard_opens_without_table_and_server<F: TestFamily>(mut rig: Rig<F>) {
    rig.wait(2);
    assert!(!rig.is_open);
    rig.wait(1);
    assert!(rig.is_open);
    rig.handle(Event::AllRecordsReceived);
    assert!(!rig.is_open);
    let closed = Rig::with(|settings| settings.guard.opens_without_server = false);
    for mut rig in [rig, closed] {
        rig.wait(100);
        assert!(!rig.is_open);
    }
}

fn negative_answers_are_cached<F: TestFamily>(mut rig: Rig<F>) {
    let (first, none) = (ServerSet::of(0), ServerSet::default());
    for (managed_by, is_complete, seconds) in
        [(first, false, 10), (first, true, 60), (none, true, 300)]
    {
        rig.refuse(7);
        assert_eq!(rig.wait(1), [7]);
        rig.end_query(7, &[], managed_by, is_complete);
        rig.wait(seconds - 1);
        rig.refuse(7);
        assert!(rig.wait(1).is_empty() && rig.holder(7).is_none());
    }
}

fn planned_query_ignores_a_cached_negative_answer<F: TestFamily>(mut rig: Rig<F>) {
    rig.refuse(7);
    assert_eq!(rig.wait(1), [7]);
    rig.answer(7, &[]);
    rig.tracker.queries.plan(F::key(7), rig.now);
    assert_eq!(rig.wait(0), [7]);
}

fn lease_that_a_server_omits_is_queried<F: TestFamily>(mut rig: Rig<F>) {
    rig.receive(&[rig.lease(7, 600)]);
    for (is_complete, holder) in [(false, Some(7)), (true, None)] {
        rig.handle(Event::NamedBySome(vec![F::key(7)]));
        assert_eq!(rig.wait(1), [7]);
        rig.end_query(7, &[], ServerSet::of(1), is_complete);
        assert_eq!(rig.holder(7), holder);
    }
}

fn lease_is_missing_if_named_before_or_new<F: TestFamily>(mut rig: Rig<F>) {
    rig.receive(&[rig.lease(2, 10), rig.lease(3, 10), rig.lease(4, 10), rig.lease(5, 0)]);
    let [kept, ended, new] = [2, 3, 5].map(F::key);
    assert_eq!(rig.tracker.missing(&[kept].into(), &[kept, ended].into(), rig.now), [ended, new]);
}

fn conflict_is_counted_and_reported_once<F: TestFamily>(mut rig: Rig<F>) {
    let (older, newer) = (rig.lease(7, 600), Lease { client: 6, server: 1, ..rig.lease(7, 60) });
    rig.receive(&[older, older, newer, older]);
    assert_eq!((rig.holder(7), rig.tracker.counters.conflicts), (Some(6), 2));
    let [Report::Conflict { key, passes, refused }] = &rig.reports[..] else {
        panic!("expected one conflict")
    };
    assert_eq!((*key, &passes[..], &refused[..]), (F::key(7), &mac(6)[..], &mac(7)[..]));
}

fn query_decides_between_clients_with_equal_times<F: TestFamily>(mut rig: Rig<F>) {
    let (first, second) = (rig.lease(7, 60), Lease { client: 6, ..rig.lease(7, 59) });
    rig.receive(&[first, second]);
    assert_eq!((rig.wait(60), rig.holder(7)), (vec![7], Some(7)));
    rig.answer(7, &[second]);
    assert_eq!(rig.holder(7), Some(6));
}

fn slow_bulk_answer_does_not_restore_a_revoked_lease<F: TestFamily>(mut rig: Rig<F>) {
    for (number, is_active) in [(7, false), (8, true)] {
        let lease = rig.lease(number, 600);
        rig.receive(&[lease, Lease { is_active: false, ..lease }, lease]);
        assert_eq!((rig.wait(0), rig.holder(number)), (vec![number], None));
        rig.answer(number, &[Lease { is_active, ..lease }]);
        assert_eq!(rig.holder(number).is_some(), is_active);
    }
}

fn answer_that_crosses_a_release_does_not_restore_the_lease<F: TestFamily>(mut rig: Rig<F>) {
    rig.handle(Event::AllRecordsReceived);
    for (number, is_active) in [(7, false), (8, true)] {
        let lease = rig.lease(number, 0);
        rig.receive(&[lease]);
        rig.tracker.end(rig.now, F::key(number));
        rig.refuse(number);
        assert_eq!(rig.wait(0), [number]);
        rig.answer(number, &[lease]);
        assert_eq!(rig.holder(number), None);
        // The client may have got the lease again through another relay agent.
        assert_eq!(rig.wait(2), [number]);
        rig.answer(number, &[Lease { is_active, ..lease }]);
        assert_eq!(rig.holder(number).is_some(), is_active);
    }
}

fn leases_are_polled_without_bulk_leasequery<F: TestFamily>(mut rig: Rig<F>) {
    let leases = Vec::from_iter((2..200).map(|number| rig.lease(number, 10)));
    rig.receive(&leases);
    rig.handle(Event::NoBulkLeasequery);
    assert!(rig.wait(44).is_empty());
    for is_revoked in [false, false, true] {
        assert_eq!(rig.wait(45), Vec::from_iter(2..200));
        rig.answer(2, if is_revoked { &[] } else { &leases[..1] });
        leases[1..].iter().for_each(|lease| rig.answer(lease.number, &[*lease]));
        assert_eq!((rig.holder(2).is_none(), rig.holder(3)), (is_revoked, Some(3)));
    }
    rig.handle(Event::Followed(true));
    assert!(rig.wait(90).is_empty());
    rig.handle(Event::Followed(false));
    rig.handle(Event::AllRecordsReceived);
    assert!(rig.wait(90).is_empty());
}

fn during_an_outage_only_a_server_that_knew_a_lease_revokes_it<F: TestFamily>(mut rig: Rig<F>) {
    let of_other_server = |number| Lease { server: 1, ..rig.lease(number, 10) };
    let (unknown, renewed) = (of_other_server(3), of_other_server(4));
    let expiring = rig.lease(5, 3553);
    rig.receive(&[rig.lease(2, 10), unknown, rig.lease(4, 1800), renewed, expiring]);
    rig.handle(Event::NoBulkLeasequery);
    assert_eq!(rig.wait(46), [2, 3, 4, 5]);
    (2..=5).for_each(|number| rig.end_query(number, &[], ServerSet::of(0), false));
    assert_eq!([2, 3, 4, 5].map(|it| rig.holder(it)), [None, Some(3), Some(4), Some(5)]);
}

// proves [Z-19]
fn restored_server_does_not_bring_back_the_former_client<F: TestFamily>(mut rig: Rig<F>) {
    let (former, current) = (Lease { client: 6, ..rig.lease(7, 900) }, rig.lease(7, 60));
    rig.receive(&[current]);
    // The former lease is in the backup, and later expires.
    for records in [&[former][..], &[]] {
        rig.tracker.recheck(rig.now, F::key(7));
        rig.answer(7, records);
        assert_eq!(rig.holder(7), Some(7));
    }
}

// proves [Z-19]
fn server_that_has_lost_a_renewal_cannot_revoke_the_lease<F: TestFamily>(mut rig: Rig<F>) {
    let (in_backup, renewed) = (rig.lease(7, 1860), rig.lease(7, 60));
    for (records, holder) in [([renewed, in_backup], Some(7)), ([in_backup, renewed], None)] {
        rig.receive(&records);
        rig.tracker.recheck(rig.now, F::key(7));
        rig.answer(7, &[]);
        assert_eq!(rig.holder(7), holder);
    }
}

fn unstored_renewal_does_not_prevent_a_revocation<F: TestFamily>(mut rig: Rig<F>) {
    let lease = rig.lease(7, 60);
    rig.receive(&[lease]);
    let times = (Some(rig.lease(7, 600).renewed), lease.renewed.plus(LEASE_TIME));
    rig.tracker.note_outdated(F::key(7), ServerSet::of(0), true, times);
    rig.tracker.recheck(rig.now, F::key(7));
    rig.answer(7, &[]);
    assert_eq!(rig.holder(7), None);
}

fn silence_keeps_a_lease_until_its_limit<F: TestFamily>(mut rig: Rig<F>) {
    rig.receive(&[rig.lease(7, 0)]);
    rig.handle(Event::IncompleteRecordsReceived);
    rig.handle(Event::NoBulkLeasequery);
    let mut asked_count = 0;
    for minute in 1..=121 {
        for number in rig.wait(60) {
            asked_count += 1;
            rig.handle(Event::QueryEnded { key: F::key(number), answer: Default::default() });
        }
        assert!(minute >= 60 || rig.holder(7) == Some(7), "minute {minute}");
    }
    assert!(asked_count >= 59 && rig.holder(7).is_none(), "{asked_count}");
}

fn guard_closes_in_time_although_answers_continue<F: TestFamily>(first: Rig<F>) {
    for (mut rig, event, limit) in
        [(first, Event::IncompleteRecordsReceived, 10), (Rig::new(), Event::ServerAnswered, 60)]
    {
        rig.wait(100);
        rig.handle(event);
        for _ in 0..limit {
            assert!(rig.is_open);
            rig.handle(Event::ServerAnswered);
            rig.wait(1);
        }
        assert!(!rig.is_open);
    }
}

fn incomplete_reply_leaves_the_rest_to_single_queries<F: TestFamily>(mut rig: Rig<F>) {
    rig.refuse(9);
    rig.handle(Event::IncompleteRecordsReceived);
    assert_eq!((rig.wait(100), rig.is_open), (vec![9], false));
    rig.end_query(9, &[Lease { server: 1, ..rig.lease(9, 60) }], ServerSet::of(1), false);
    assert_eq!(rig.holder(9), Some(9));
    assert!(!rig.tracker.recovery.is_complete() && rig.reports.is_empty());
}

fn redundant_agent_may_name_the_link_differently<F: TestFamily>(mut rig: Rig<F>) {
    // Its name for this link may even be our name for another link.
    for (known, lost, circuit) in [(2, 3, "vlan7"), (4, 5, "sub1")] {
        rig.receive(&[rig.lease(known, 1800)]);
        rig.receive(&[known, lost].map(|number| Lease { circuit, ..rig.lease(number, 0) }));
        rig.wait(3000);
        assert_eq!([known, lost].map(|it| rig.holder(it)), [Some(known), Some(lost)]);
    }
}

fn lines_that_share_a_link_stay_distinct<F: TestFamily>(mut rig: Rig<F>) {
    let second = InterfaceIndex(1);
    for (number, circuit, line) in [(2, "sub1", Some(second)), (3, "vlan7", None)] {
        rig.receive(&[Lease { circuit, ..rig.lease(number, 0) }]);
        assert_eq!(F::permitted(&rig.tracker, number).map(|(_, line)| line), line);
    }
}

// proves [Z-19]
fn move_to_another_router_withdraws_the_route<F: TestFamily>(mut rig: Rig<F>) {
    let new = Some(&b"new"[..]);
    for (number, identity, is_polled) in
        [(2, None, false), (3, None, true), (4, new, false), (5, new, true)]
    {
        let here = rig.lease(number, 600);
        let there = Lease { circuit: "vlan7", identity, ..rig.lease(number, 10) };
        rig.receive(&[here]);
        if is_polled {
            rig.tracker.recheck(rig.now, F::key(number));
            rig.answer(number, &[there]);
        } else {
            rig.receive(&[there]);
        }
        rig.receive(&[Lease { server: 1, ..here }]);
        assert_eq!((rig.holder(number), rig.tracker.counters.conflicts), (None, 0));
        rig.receive(&[rig.lease(number, 0)]);
        assert_eq!(rig.holder(number), Some(number), "it has moved back");
    }
}

fn redundant_agent_on_a_line_is_not_a_move<F: TestFamily>(mut rig: Rig<F>) {
    let (ours, theirs) = (rig.lease(7, 1), Lease { circuit: "vlan7", ..rig.lease(7, 0) });
    rig.receive(&[ours, theirs]);
    assert!(rig.wait(45).is_empty());
    rig.tracker.recheck(rig.now, F::key(7));
    rig.answer(7, &[theirs]);
    assert_eq!(rig.holder(7), Some(7));
}

// proves [Z-19]
fn redundant_agent_may_use_another_prefix_of_the_link<F: TestFamily>(mut rig: Rig<F>) {
    // This relay agent has also relayed the exchange, or has missed it.
    for (number, age) in [(2, 0), (3, 600)] {
        let theirs = Lease { circuit: "vlan7", ..rig.lease(number, 0) };
        rig.receive(&[rig.lease(number, age), theirs]);
        rig.tracker.recheck(rig.now, F::key(number));
        rig.answer(number, &[theirs]);
        assert_eq!(rig.holder(number), Some(number));
    }
}
