use super::*;
use crate::answer::{ServerClock, read};
use crate::query::QueryFormat;
use crate::scripted::{NOW, ServerMessage, now};
use server_wire::Message;

/// Returns the record that a server would send with this message.
fn record(server: u16, said: ServerMessage) -> Record {
    let octets = said.octets();
    let message = Message::decode(&octets).expect("well formed");
    let clock = &mut ServerClock::default();
    let reply = read(&message, &QueryFormat::default(), clock, now(), ServerIndex(server));
    reply.expect("a reply").record.expect("about an address")
}

fn active() -> ServerMessage {
    ServerMessage::new(13, 1).about([10, 0, 0, 1]).mac(1)
}

fn base(said: ServerMessage) -> ServerMessage {
    said.seconds(152, NOW as u32)
}

#[test]
fn the_newer_record_is_found_as_rfc_6926_says() {
    // proves [B-47] [Q-09] [L-18] [D-49]
    let check =
        |first: ServerMessage, second: ServerMessage, first_is_better: bool, expected: Reason| {
            let (first, second) = (record(0, first), record(1, second));
            let order = |better| if better { Ordering::Greater } else { Ordering::Less };
            assert_eq!(better(&first, &second), (order(first_is_better), expected));
            // The order of arrival does not matter.
            assert_eq!(better(&second, &first), (order(!first_is_better), expected));
        };
    let (cltt, start) = (91, 153);
    let with_time = |code, seconds| base(active()).seconds(code, seconds);
    let both = |last, since| base(active()).seconds(cltt, last).seconds(start, since);
    use Reason::*;
    // Both have the last transaction. The later one is better, even by one second.
    check(with_time(cltt, 10), with_time(cltt, 11), true, LastTransaction);
    check(with_time(cltt, 100), with_time(cltt, 5), false, LastTransaction);
    check(both(10, 90), both(11, 1), true, LastTransaction);
    // One has it. It is compared with the start-time-of-state of the other.
    check(with_time(cltt, 10), with_time(start, 50), true, LastTransactionOrState);
    check(with_time(cltt, 50), with_time(start, 10), false, LastTransactionOrState);
    // None has it.
    check(with_time(start, 50), with_time(start, 10), false, StartOfState);
    // The times are equal. The local record is better.
    let remote = |said: ServerMessage| said.with(157, [1]);
    check(remote(with_time(cltt, 10)), with_time(cltt, 10), false, Local);
    check(remote(both(10, 1)), both(10, 9), false, Local);
    check(with_time(start, 10), remote(with_time(start, 10)), true, Local);
    check(remote(active()), active(), false, Local);
    // The further rules.
    check(with_time(cltt, 10), ServerMessage::new(11, 1).about([10, 0, 0, 1]), true, HasTime);
    check(remote(both(10, 9)), ServerMessage::new(11, 1).about([10, 0, 0, 1]), true, HasTime);
    check(both(10, 5), both(10, 2), false, LaterState);
    check(active(), ServerMessage::new(11, 1).about([10, 0, 0, 1]), true, Active);
    check(active(), active(), true, Order);
}

#[test]
fn a_second_is_no_clear_answer_without_a_base_time() {
    // proves [B-47]
    let said = |seconds| active().seconds(91, seconds);
    let (first, second) = (record(0, said(10)), record(1, said(11).with(157, [1])));
    assert_eq!(better(&second, &first), (Ordering::Less, Reason::Local));
    let second = record(1, said(9).with(157, [1]));
    assert_eq!(better(&first, &second), (Ordering::Greater, Reason::Local));
    let second = record(1, said(8).with(157, [1]));
    assert_eq!(better(&first, &second), (Ordering::Less, Reason::LastTransaction));
}

#[test]
fn ages_decide_between_servers_whose_clocks_are_hours_apart() {
    // proves [B-47]
    let said = |behind: i64, age| active().seconds(152, (NOW - behind) as u32).seconds(91, age);
    for (behind_new, behind_old) in [(0, 7200), (7200, 0), (7200, 3600)] {
        let (new, old) = (record(1, said(behind_new, 16)), record(0, said(behind_old, 26).mac(2)));
        assert_eq!(better(&new, &old), (Ordering::Greater, Reason::LastTransaction));
        let times = [new.last_transaction, old.last_transaction];
        assert_eq!(times, [-16, -26].map(|seconds| Some(now().plus(seconds))));
    }
    // Each correction is rounded, so this may be one transaction, which the operator then revoked.
    let revoked = said(7200, 11).with(156, [6]).seconds(153, 1);
    let (revoked, active) = (record(0, revoked), record(1, said(7200, 10).seconds(153, 10)));
    assert_eq!(better(&revoked, &active), (Ordering::Greater, Reason::LaterState));
}

#[test]
fn what_a_server_says_later_replaces_what_it_said() {
    let said = |base: i64, cltt: u32| {
        record(0, active().seconds(152, (NOW + base) as u32).seconds(91, cltt))
    };
    // A difference of up to two seconds from our clock is ignored.
    let (early, late) = (said(0, 1), said(2, 500));
    assert_eq!(better(&early, &late), (Ordering::Less, Reason::SentLater));
    assert_eq!(better(&late, &early), (Ordering::Greater, Reason::SentLater));
    assert_eq!(better(&early, &early), (Ordering::Less, Reason::SentLater));
}

#[test]
fn disjoint_answers_are_put_together_and_overlapping_ones_decided() {
    // proves [D-48] [D-49]
    let mut known = Reconciler::new(true);
    let about = |last: u8| ServerMessage::new(13, 1).about([10, 0, 0, last]).mac(last);
    assert_eq!(known.add(record(0, about(1).seconds(91, 9))), RecordEffect::First);
    assert_eq!(known.add(record(1, about(2).seconds(91, 9))), RecordEffect::First);
    assert_eq!(known.add(record(1, about(1).seconds(91, 9))), RecordEffect::Same);
    let other_client = about(1).mac(99).seconds(91, 3);
    let newer = RecordEffect::Better(Reason::LastTransaction);
    assert_eq!(known.add(record(2, other_client)), newer);
    let stale = about(1).mac(98).seconds(91, 900);
    assert_eq!(known.add(record(3, stale)), RecordEffect::Worse(Reason::LastTransaction));
    assert_eq!(known.len(), 2);

    let first = known.get([10, 0, 0, 1].into()).expect("known");
    assert_eq!(first.best.server, ServerIndex(2));
    assert_eq!((first.reason, first.agreeing_len()), (Some(Reason::LastTransaction), 1));
    let mut losers: Vec<_> =
        first.losers().iter().map(|loser| (loser.record.server.0, loser.reason)).collect();
    losers.sort_unstable_by_key(|(server, _)| *server);
    let reason = Some(Reason::LastTransaction);
    assert_eq!(losers, [(0, reason), (1, reason), (3, reason)]);
    let second = known.get([10, 0, 0, 2].into()).expect("known");
    assert!(!second.is_disputed() && second.losers().is_empty());
}

#[test]
fn servers_that_say_the_same_agree_and_nobody_loses_who_is_not_kept() {
    let mut known = Reconciler::new(false);
    let said = || active().seconds(91, 10).with(61, [1, 2]);
    assert_eq!(known.add(record(0, said())), RecordEffect::First);
    assert_eq!(known.add(record(1, said().with(157, [1]))), RecordEffect::Same);
    assert_eq!(known.add(record(1, said())), RecordEffect::Same);
    let found = known.get([10, 0, 0, 1].into()).expect("known");
    assert_eq!((found.agreeing_len(), found.is_disputed()), (2, false));
    assert_eq!(known.add(record(2, said().mac(5))), RecordEffect::Worse(Reason::Order));
    let found = known.get([10, 0, 0, 1].into()).expect("known");
    assert_eq!((found.agreeing_len(), found.is_disputed()), (2, true));
    assert!(found.losers().is_empty());
}

#[test]
fn one_server_alone_disputes_nothing() {
    let mut known = Reconciler::new(true);
    let said = |last| base(active()).mac(last).seconds(91, 10);
    known.add(record(0, said(1)));
    let replaced = known.add(record(0, said(2)));
    assert_eq!(replaced, RecordEffect::Better(Reason::SentLater));
    let found = known.get([10, 0, 0, 1].into()).expect("known");
    assert!(!found.is_disputed() && found.losers().is_empty());
    assert_eq!(found.best.hardware().expect("present").octets[5], 2);
}

#[test]
fn the_same_address_in_two_vpns_is_two_addresses() {
    let mut known = Reconciler::new(false);
    known.add(record(0, active()));
    known.add(record(0, active().with(221, [255])));
    assert_eq!(known.len(), 1, "the default VPN may be named");
    assert_eq!(known.add(record(0, active().with(221, [0, b'a']))), RecordEffect::First);
    assert_eq!(known.add(record(0, active().with(221, [0, b'b']))), RecordEffect::First);
    assert_eq!(known.add(record(1, active().with(221, [0, b'a']))), RecordEffect::Same);
    assert_eq!((known.len(), known.iter().count()), (3, 3));
}

#[test]
fn a_free_address_is_not_disputed_between_its_owner_and_the_other_server() {
    let (available, active, remote) = (1, 2, 7);
    for (state, is_disputed) in [(available, false), (active, true)] {
        let mut known = Reconciler::new(false);
        for (server, state) in [(0, remote), (1, state)] {
            known.add(record(
                server,
                ServerMessage::new(11, 1).about([10, 0, 0, 1]).with(156, [state]),
            ));
        }
        assert_eq!(known.get([10, 0, 0, 1].into()).expect("known").is_disputed(), is_disputed);
    }
}
