//! Tests of bulk and active DHCPv6 leasequery.

use super::*;
use crate::fixture::RELAY;
use crate::leasequery::tcp::line_tests::{self as v4, CONNECTED, Keyed};
use crate::leasequery::{CloseReason, Connected, Next, TlsOffer};
use crate::limits::{LEASES_PER_ANSWER_MAX, OLD_RECORDS_MAX};
use replication_ledger::LeasequeryDialect;
use server_wire::MessageType as MessageType4;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::Duration;

fn send(line: &mut Line, message: &[u8]) {
    let frame = [&(message.len() as u16).to_be_bytes()[..], message].concat();
    line.connection.receive(&frame, line.call_time());
}

fn answer(line: &mut Line) -> Vec<Vec<u8>> {
    line.go();
    messages(line)
}

fn news(line: &mut Line) -> Vec<String> {
    answer(line).iter().map(|message| outline(message)).collect()
}

pub(super) fn ask(line: &mut Line, message_type: u8, options: &[Vec<u8>]) -> Vec<String> {
    send(line, &message(message_type, options));
    news(line)
}

pub(super) fn time(line: &Line, code: u16, seconds_ago: u64) -> Vec<u8> {
    option(
        code,
        &((line.call_time().knowledge.now.wall.seconds() - 946_684_800 - seconds_ago) as u32)
            .to_be_bytes(),
    )
}

pub(super) fn with_subscribers(count: u8) -> Line {
    let mut line = connection();
    (1..=count).for_each(|number| subscribe(line.fixture(), number));
    line
}

fn leases(messages: &[Vec<u8>]) -> Vec<Ipv6Addr> {
    messages.iter().flat_map(|message| client_data(message).leases()).map(|it| it.address).collect()
}

// proves [Y-14] [Y-15] [Y-17]
#[test]
fn each_key_finds_each_of_its_clients_once() {
    let line = &mut with_subscribers(2);
    v4::lease(line.fixture(), 1, b"relay-1", b"cm-2");
    give(line.fixture(), &[on_link(1, 3, 7)]);
    let (first, second) = (" 100:100:: 1::1", " 100:200:: 1::2");
    for (query, expected) in [
        (by_relay(ANY), &[first, second, " 3::7"][..]),
        (by(4, ANY, &[]), &[first, second, " 3::7"]),
        (by_relay(address(1, 1)), &[first, second]),
        (by(4, address(2, 1), &[]), &[" 3::7"]),
        (by_duid(1, ANY), &[first, " 3::7"]),
        (by_address(delegated(2).last()), &[second]),
        (by_address(address(1, 2)), &[second]),
        (by(5, ANY, &option(37, b"\0\0\0\x09cm-2")), &[second]),
        (by(5, ANY, &option(37, b"\0\0\0\0cm-2")), &[second]),
    ] {
        let answer = ask(line, 14, &[query]);
        let (types, mut clients): (Vec<_>, Vec<_>) = answer.iter().map(|it| it.split_at(2)).unzip();
        assert_eq!(
            types.concat(),
            format!("15{}16", "17".repeat(expected.len() - 1)),
            "{answer:?}"
        );
        clients.sort_unstable();
        assert_eq!(clients[1..], *expected);
    }
    assert_eq!(ask(line, 14, &[by_relay(address(9, 1))]), ["15 NotConfigured"]);
    assert_eq!(ask(line, 14, &[by(5, ANY, &option(37, b"\0\0\0\x08cm-2"))]), ["15"]);
    assert_eq!(ask(line, 14, &[by_relay(ANY), option(68, RED)]), ["15"]);
}

// proves [Y-16] [Y-19] [Y-20]
#[test]
fn a_requestor_that_closed_its_side_gets_the_whole_answer() {
    let line = &mut with_subscribers(2);
    send(line, &message(14, &[by_relay(ANY)]));
    line.connection.end_of_stream();
    assert_eq!(line.go(), Next::Close(CloseReason::EndOfStream));
    let found: Vec<_> = messages(line).iter().map(|it| codes(options(it))).collect();
    assert_eq!(found, [&[1, 2, 45][..], &[45], &[]]);

    line.reconnect(CONNECTED6);
    ask(line, 14, &[by_relay(ANY)]);
    assert_eq!(line.connection.send_timeout(), Duration::from_secs(300));
    line.pass(300);
    assert_eq!(line.go(), Next::Close(CloseReason::DataTimeout));
}

// proves [Y-17] [Y-18] [Y-20]
#[test]
fn a_late_error_is_in_the_last_message_and_closes_the_connection() {
    let line = &mut with_subscribers(70);
    line.configure(|settings| settings.queries_per_connection_max = 1);
    line.len_max = 1;
    send(line, &message(14, &[by_relay(ANY)]));
    assert_eq!((line.proceed(), line.connection.wants_octets()), (Next::More, false));
    line.ledger.lost.store(true, Ordering::Relaxed);
    assert_eq!(line.go(), Next::Close(CloseReason::Failed));
    assert_eq!(news(line).pop().as_deref(), Some("16 UnspecFail"));
    line.reconnect(Connected { requestor: address(1, 1).into(), ..CONNECTED6 });
    assert_eq!(line.go(), Next::Close(CloseReason::NotPermitted));
}

#[test]
fn changes_during_an_answer_hide_no_lease() {
    // Either kind of lease may have the lower keys. The other kind arrives or ends at every point.
    let kinds: [fn(u8) -> Prefix6; 2] =
        [delegated, |number| Prefix6::single(address(1, number.into()))];
    for (stays, changes) in [(kinds[0], kinds[1]), (kinds[1], kinds[0])] {
        for query in [by_relay(ANY), by(4, ANY, &[])] {
            for calls in 1..5 {
                let line = &mut with_subscribers(2);
                give(line.fixture(), &[3, 4].map(|number| details(number, 1, stays(number))));
                line.len_max = 1;
                send(line, &message(14, std::slice::from_ref(&query)));
                (0..calls).for_each(|_| _ = line.proceed());
                give(line.fixture(), &[details(4, 1, changes(4))]);
                release(line, changes(2));
                let found = leases(&answer(line));
                assert!((1..=4).all(|number| found.contains(&stays(number).address)), "{found:?}");
            }
        }
    }
}

#[test]
fn a_client_with_very_many_leases_gets_each_once() {
    let line = &mut connection();
    let many: Vec<_> =
        (1..=9 * LEASES_PER_ANSWER_MAX as u16).map(|host| on_link(1, 1, host)).collect();
    give(line.fixture(), &many);
    send(line, &message(14, &[by_duid(1, ANY)]));
    let found = leases(&answer(line));
    assert_eq!((found.len(), BTreeSet::from_iter(&found).len()), (many.len(), many.len()));
}

// proves [Y-25] [Y-26] [Y-29]
#[test]
fn an_active_query_reports_changes_until_the_server_stops() {
    let line = &mut with_subscribers(1);
    assert_eq!(ask(line, 22, &[option(6, &[0, 100])]), ["15"]);
    subscribe(line.fixture(), 2);
    v4::lease(line.fixture(), 2, b"relay-1", b"cm-2");
    assert_eq!(news(line), ["17 100:200:: 1::2"]);
    release(line, delegated(2));
    assert_eq!(news(line), ["17 -100:200::", "17 1::2"]);
    line.pass(60);
    assert_eq!(answer(line), [[vec![17, 0, 0, 7], time(line, 100, 0)].concat()]);
    assert_eq!(line.connection.send_timeout(), Duration::from_secs(120));
    let mut beside = message(14, &[by_relay(ANY)]);
    beside[3] = 8;
    send(line, &beside);
    assert_eq!(news(line), ["15 NotAllowed"]);
    line.connection.shut_down();
    let last = answer(line).remove(0);
    assert_eq!((&outline(&last)[..], codes(options(&last))), ("16 QueryTerminated", vec![100, 13]));
}

// proves [Y-27] [Y-28]
#[test]
fn missed_changes_come_by_a_catch_up_or_by_a_bulk_query() {
    let line = &mut with_subscribers(2);
    line.pass(1000);
    release(line, delegated(2));
    let (start, end) = (time(line, 101, 10), time(line, 102, 0));
    let mut check = |message_type, options: &[Vec<u8>], expected: &[&str]| {
        line.reconnect(CONNECTED6);
        assert_eq!(ask(line, message_type, options), expected);
    };
    check(
        22,
        &[start.clone(), by_relay(ANY)],
        &["15", "17 -100:200::", "17 1::2", "17 CatchUpComplete"],
    );
    check(22, &[start.clone(), by_duid(1, ANY)], &["15", "17 CatchUpComplete"]);
    check(22, &[option(101, &[0; 4])], &["15 DataMissing"]);
    check(14, &[by_relay(ANY), start, end.clone()], &["15 -100:200::", "17 1::2", "16"]);
    check(22, &[end], &["15 MalformedQuery"]);
    assert_eq!(line.go(), Next::Close(CloseReason::ActiveRefused));
}

// proves [Y-22] [Y-23]
#[test]
fn active_queries_need_their_settings_and_tls() {
    let line = &mut connection();
    line.configure(|settings| settings.active = Default::default());
    assert_eq!(ask(line, 23, &[]), ["7 TLSConnectionRefused"]);
    assert_eq!(ask(line, 22, &[]), ["15 NotSupported"]);
    line.configure(|settings| settings.active.enabled = true);
    line.reconnect(CONNECTED6);
    assert_eq!(ask(line, 22, &[]), ["15 NotAllowed"]);

    let secure = Connected { tls: TlsOffer::Required, ..CONNECTED6 };
    line.reconnect(secure);
    assert_eq!(ask(line, 14, &[by_relay(ANY)]), ["15 NotAllowed"]);
    assert_eq!(line.go(), Next::Close(CloseReason::NotPermitted));
    line.reconnect(secure);
    assert_eq!((ask(line, 23, &[]), line.go()), (vec!["7".to_owned()], Next::StartTls));
    line.connection.secured(true, line.call_time());
    assert_eq!(ask(line, 22, &[]), ["15"]);
}

#[test]
fn ipv4_queries_get_the_same_answers_with_ipv6_leases_in_the_ledger() {
    let answers = |has_ipv6: bool| {
        let line = &mut connection();
        let start = (line.call_time().knowledge.now.wall.seconds() as u32).to_be_bytes();
        v4::lease(line.fixture(), 1, b"relay-1", b"cm-1");
        let former = v4::lease(line.fixture(), 3, b"relay-1", b"cm-3");
        v4::release(line.fixture(), 3, former);
        line.pass(5);
        if has_ipv6 {
            (1..=2).for_each(|number| subscribe(line.fixture(), number));
            for ended in (0..=OLD_RECORDS_MAX as u16).map(|host| on_link(3, 2, host + 1)) {
                give(line.fixture(), std::slice::from_ref(&ended));
                release(line, ended.prefix);
            }
        }
        let mut answers = Vec::new();
        let all_vpns = || v4::bulk().with(221, &[254]);
        let active =
            v4::query(MessageType4::ActiveLeaseQuery, 7).with(221, &[254]).with(154, &start);
        for (dialect, query) in [
            (LeasequeryDialect::Rfc, all_vpns()),
            (LeasequeryDialect::Rfc, all_vpns().with(154, &start)),
            (LeasequeryDialect::Rfc, all_vpns().by_hardware(1)),
            (LeasequeryDialect::Rfc, all_vpns().by_remote_id(b"cm-1")),
            (LeasequeryDialect::Rfc, all_vpns().by_relay_id(b"relay-1")),
            (LeasequeryDialect::Rfc, active),
            (LeasequeryDialect::Draft, v4::draft().by_relay_id(b"relay-1")),
            (LeasequeryDialect::Draft, v4::draft().by_remote_id(b"cm-2")),
        ] {
            line.dialect = dialect;
            line.reconnect(CONNECTED);
            let replies = line.ask(&query);
            assert!(!replies.is_empty());
            answers.push(format!("{replies:?}"));
        }
        let of_2001 = v4::query(MessageType4::DraftLeaseQuery, 7).by_hardware(3);
        for query in [v4::draft().by_hardware(1), v4::draft().by_remote_id(b"cm-2"), of_2001] {
            let crate::fixture::Seen::Answered(reply) = line.fixture().see(&query.giaddr(RELAY))
            else {
                panic!("no answer")
            };
            answers.push(format!("{reply:?}"));
        }
        answers
    };
    answers(true).iter().zip(&answers(false)).for_each(|(with, without)| assert_eq!(with, without));
}
