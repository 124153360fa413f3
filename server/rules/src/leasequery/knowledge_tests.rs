//! DHCPv4 replies after an outage, and of a member that may lack leases.

use super::tcp::line_tests::{
    CONNECTED, Keyed, Line, ReceivedReply, bulk, draft, lease, query, release,
};
use super::udp::tests::{by_address, by_hardware};
use crate::DropReason::{self, QueryDataIncomplete};
use crate::fixture::{Ask, Fixture, LEASE_SECONDS, at, ip};
use crate::leasequery::{CloseReason, Next};
use replication_ledger::{Command, LeasequeryDialect, LedgerView, Timestamp};
use replication_member::{Currency, Knowledge};
use server_wire::MessageType::{self, DraftKnown, LeaseActive, LeaseUnassigned, LeaseUnknown};
use server_wire::{DraftStatusCode, StatusCode};
use std::net::Ipv4Addr;

const UNUSED: &str = "10.0.0.15";

/// Client 1 has a lease, and client 2 has released one.
fn with_clients(dialect: LeasequeryDialect) -> (Line, [Ipv4Addr; 2]) {
    let mut line = Line::new(dialect);
    line.configure(|settings| (settings.active.enabled, settings.active.insecure) = (true, true));
    let addresses = [1, 2].map(|number| lease(line.fixture(), number, b"relay", &[number]));
    release(line.fixture(), 2, addresses[1]);
    line.pass(30);
    (line, addresses)
}

fn lose_entries(line: &mut Line) {
    line.fixture().commit(1, Command::AssertLostEntries);
    line.pass(1);
}

fn fall_behind(line: &mut Line) {
    line.fixture().knows = |known| Knowledge { currency: Currency::Behind, ..known };
}

fn udp(fixture: &mut Fixture, ask: &Ask) -> Result<MessageType, DropReason> {
    fixture.serve(ask).map(|reply| reply.message_type)
}

fn of_2001(mut ask: Ask) -> Ask {
    ask.message_type = Some(233);
    ask
}

/// Returns the addresses of an answer, and the status code of its last message.
fn summary(replies: &[ReceivedReply]) -> (Vec<Ipv4Addr>, Option<u8>) {
    let addresses = replies.iter().map(|reply| reply.header.ciaddr);
    let status = replies.last().and_then(|reply| reply.option(151)).map(|value| value[0]);
    (addresses.filter(|address| !address.is_unspecified()).collect(), status)
}

fn since(message_type: MessageType, start: u32) -> Ask {
    query(message_type, 7).with(55, &[91, 152, 153]).with(154, &start.to_be_bytes())
}

fn base_time(line: &Line) -> u32 {
    line.call_time().knowledge.now.wall.seconds() as u32
}

// proves [AV-T4]
#[test]
fn every_dialect_counts_outages_in_the_age_but_not_in_the_lease_time() {
    let (mut line, [leased, _]) = with_clients(LeasequeryDialect::Rfc);
    let ask = bulk().by_hardware(1).with(55, &[51, 91, 152, 153]);
    let before = line.ask(&ask).remove(0);
    line.fixture().stand_still(600);
    // This one is not in the log yet.
    line.fixture().knows = |mut known| {
        known.now.wall = known.now.wall.plus_seconds(70);
        known
    };
    let after = line.ask(&ask).remove(0);
    assert_eq!([91, 153].map(|code| after.u32(code)), [Some(700); 2]);
    assert_eq!(after.u32(152), before.u32(152).map(|base_time| base_time + 670));
    assert_eq!(after.u32(51), before.u32(51));
    for ask in [by_address(leased), of_2001(by_address(leased))] {
        let reply = line.fixture().serve(&ask).expect("a reply");
        assert_eq!((reply.number(91), reply.number(51)), (Some(700), before.u32(51)));
    }
    line.dialect = LeasequeryDialect::Draft;
    line.reconnect(CONNECTED);
    assert_eq!(line.ask(&draft().by_hardware(1).with(55, &[91]))[0].u32(91), Some(700));
}

// proves [AV-T4] [B-20]
#[test]
fn a_query_by_time_selects_by_true_times() {
    let (mut line, _) = with_clients(LeasequeryDialect::Rfc);
    let start = base_time(&line);
    let later = lease(line.fixture(), 3, b"relay", b"3");
    line.pass(5);
    line.fixture().stand_still(7200);
    let mut changed = |start| summary(&line.ask(&since(MessageType::BulkLeaseQuery, start))).0;
    assert_eq!(changed(start), [later]);
    assert_eq!(changed(start + 3600), [] as [Ipv4Addr; 0]);
}

// proves [AV-I6]
#[test]
fn a_member_that_may_lack_leases_reports_them_and_denies_nothing() {
    let lose_journal = |line: &mut Line| {
        line.fixture().knows =
            |known| Knowledge { journal_lost_at: Some(known.now.lease), ..known };
    };
    let resume = |line: &mut Line| {
        lose_entries(line);
        line.fixture().commit(1, Command::Resume { base_index: u64::MAX });
    };
    for cause in [fall_behind, lose_entries, lose_journal, resume] {
        let (mut line, [leased, released]) = with_clients(LeasequeryDialect::Rfc);
        cause(&mut line);
        line.pass(3);
        let fixture = line.fixture();
        assert_eq!(udp(fixture, &by_address(leased)), Ok(LeaseActive));
        assert_eq!(udp(fixture, &of_2001(by_hardware(1))), Ok(DraftKnown));
        let unknown = [released, ip(UNUSED), ip("192.0.2.77")].map(by_address);
        for ask in unknown.into_iter().chain([by_hardware(2), by_hardware(9)]) {
            assert_eq!(udp(fixture, &ask), Err(QueryDataIncomplete));
            assert_eq!(udp(fixture, &of_2001(ask)), Err(QueryDataIncomplete));
        }
        let terminated = Some(StatusCode::QueryTerminated as u8);
        assert_eq!(summary(&line.ask(&bulk())), (vec![leased], terminated));
        assert_eq!(summary(&line.ask(&bulk().by_hardware(9))), (vec![], terminated));
        let catch_up = line.ask(&since(MessageType::ActiveLeaseQuery, base_time(&line)));
        assert_eq!(summary(&catch_up), (vec![], Some(StatusCode::DataMissing as u8)));
    }
}

// proves [AV-I6] [D-39]
#[test]
fn the_draft_ends_an_incomplete_answer_with_a_failure() {
    let (mut line, [leased, released]) = with_clients(LeasequeryDialect::Draft);
    lose_entries(&mut line);
    let numbers = line.fixture().table.globals().settings.leasequery.numbers;
    let mut types = |ask: Ask| {
        let replies = line.ask(&ask);
        let status = replies.last().and_then(|reply| reply.option(numbers.status_code));
        assert!(status.is_none_or(|value| value[1] == DraftStatusCode::QueryTerminated as u8));
        replies.iter().map(|reply| reply.number).collect::<Vec<_>>()
    };
    assert_eq!(types(draft().by_relay_id(b"relay")), [13, numbers.lease_query_fail]);
    assert_eq!(types(draft().ciaddr(released)), [numbers.lease_query_fail]);
    assert_eq!(types(draft().ciaddr(leased)), [13, numbers.lease_done]);
}

// proves [AV-I6]
#[test]
fn after_a_loss_only_a_new_release_is_reported_until_the_lost_leases_have_expired() {
    let (mut line, [first, _]) = with_clients(LeasequeryDialect::Rfc);
    let second = lease(line.fixture(), 3, b"relay", b"3");
    line.pass(100);
    lose_entries(&mut line);
    assert_eq!(line.ask(&query(MessageType::ActiveLeaseQuery, 7)), []);
    release(line.fixture(), 1, first);
    line.pass(u64::from(LEASE_SECONDS) - 50);
    line.fixture().commit(1, Command::Expire { addresses: vec![at(second)] });
    line.go();
    assert_eq!(summary(&line.replies()).0, [first], "the other lease may have been renewed");
    line.reconnect(CONNECTED);
    assert_eq!(summary(&line.ask(&bulk())).0, [first]);
    let fixture = line.fixture();
    assert_eq!(udp(fixture, &by_address(first)), Ok(LeaseUnassigned));
    assert_eq!(udp(fixture, &by_hardware(1)), Ok(LeaseUnknown));
    assert_eq!(udp(fixture, &by_address(second)), Err(QueryDataIncomplete));

    fixture.now = fixture.table.globals().assertion.expect("the loss").wait_until;
    fixture.settle();
    assert_eq!(udp(fixture, &by_address(second)), Ok(LeaseUnassigned));
    assert_eq!(summary(&line.ask(&bulk())).1, None);
}

// proves [AV-I6]
#[test]
fn an_isolated_member_denies_and_completes_but_has_no_catch_up_for_its_journal() {
    let (mut line, _) = with_clients(LeasequeryDialect::Rfc);
    line.fixture().knows = |known| Knowledge { has_journal: true, ..known };
    assert_eq!(udp(line.fixture(), &by_address(ip(UNUSED))), Ok(LeaseUnassigned));
    assert_eq!(summary(&line.ask(&bulk())).1, None);
    let catch_up = line.ask(&since(MessageType::ActiveLeaseQuery, base_time(&line)));
    assert_eq!(summary(&catch_up).1, Some(StatusCode::DataMissing as u8));
}

// proves [AV-I6] [A-25] [B-20]
#[test]
fn a_change_that_arrived_late_counts_as_made_then() {
    let (mut line, [leased, _]) = with_clients(LeasequeryDialect::Rfc);
    let start = base_time(&line);
    let index = line.fixture().table.binding(at(leased)).expect("a lease").changed_index;
    line.ledger.late.arrived(index - 1, index, Timestamp::from_seconds((start + 20).into()));
    line.pass(60);
    let mut check = |message_type, start, expected: &[Ipv4Addr]| {
        line.reconnect(CONNECTED);
        assert_eq!(summary(&line.ask(&since(message_type, start))).0, expected);
    };
    for message_type in [MessageType::ActiveLeaseQuery, MessageType::BulkLeaseQuery] {
        check(message_type, start, &[leased]);
        check(message_type, start + 50, &[]);
    }
}

// proves [AV-I6]
#[test]
fn a_new_connection_waits_briefly_for_a_member_that_returns() {
    let (mut line, _) = with_clients(LeasequeryDialect::Rfc);
    fall_behind(&mut line);
    line.reconnect(CONNECTED);
    assert_eq!(line.ask(&bulk()), []);
    line.fixture().knows = |known| known;
    line.go();
    let (addresses, status) = summary(&line.replies());
    assert_eq!((addresses.is_empty(), status), (false, None));
}

// proves [AV-I6]
#[test]
fn unreliable_data_is_not_reported_at_all() {
    let (mut line, [leased, _]) = with_clients(LeasequeryDialect::Rfc);
    line.ask(&query(MessageType::ActiveLeaseQuery, 7));
    line.fixture().knows = |known| Knowledge { currency: Currency::Unreliable, ..known };
    assert_eq!(udp(line.fixture(), &by_address(leased)), Err(QueryDataIncomplete));
    assert_eq!(line.go(), Next::Close(CloseReason::DataIncomplete));
    assert_eq!(summary(&line.replies()).1, Some(StatusCode::QueryTerminated as u8));
}
