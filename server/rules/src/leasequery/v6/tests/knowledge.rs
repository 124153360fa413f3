//! Replies after an outage, and of a member that may lack leases.

use super::tcp::{ask, time, with_subscribers};
use super::*;
use crate::leasequery::v6::answer_datagram;
use replication_member::{Currency, Knowledge};
use server_wire::v6::Packet;

fn datagram(line: &mut Line, query: Vec<u8>) -> Vec<u8> {
    let (fixture, octets, mut out) = (line.fixture(), message(14, &[query]), Vec::new());
    let packet = Packet::decode(&octets).expect("a query");
    answer_datagram(&packet, REQUESTOR, &fixture.table, fixture.knowledge(), &mut out)
        .expect("a reply");
    out
}

// proves [AV-T4]
#[test]
fn the_age_counts_an_outage_and_the_lifetimes_do_not() {
    let line = &mut with_subscribers(1);
    line.pass(30);
    line.fixture().stand_still(600);
    let reply = datagram(line, by_address(address(1, 1)));
    let data = client_data(&reply);
    assert_eq!(data.get(OptionCode::CLT_TIME), Some(&630_u32.to_be_bytes()[..]));
    assert!(data.leases().map(|lease| lease.valid_seconds).eq([3570; 2]));
}

// proves [AV-I6]
#[test]
fn a_member_that_may_lack_leases_says_so() {
    let behind = |line: &mut Line| {
        line.fixture().knows = |known| Knowledge { currency: Currency::Behind, ..known };
    };
    let lossy = |line: &mut Line| {
        line.fixture().commit(1, Command::AssertLostEntries);
    };
    for cause in [behind, lossy] {
        let line = &mut with_subscribers(1);
        cause(line);
        line.pass(3);
        assert_eq!(outline(&datagram(line, by_duid(1, ANY))), "15 100:100:: 1::1");
        assert_eq!(outline(&datagram(line, by_duid(2, ANY))), "15 UnspecFail");
        assert_eq!(outline(&datagram(line, by_address(address(1, 2)))), "15 UnspecFail");
        assert_eq!(ask(line, 14, &[by_relay(ANY)]), ["15 100:100:: 1::1", "16 QueryTerminated"]);
        assert_eq!(ask(line, 14, &[by_address(address(1, 1))]), ["15 100:100:: 1::1", "16"]);
        assert_eq!(ask(line, 14, &[by_duid(2, ANY)]), ["15 QueryTerminated"]);
        assert_eq!(ask(line, 22, &[time(line, 101, 0)]), ["15 DataMissing"]);
    }
}

// proves [AV-I6]
#[test]
fn a_release_since_the_loss_is_reported() {
    let line = &mut with_subscribers(2);
    release(line, delegated(1));
    line.fixture().commit(1, Command::AssertLostEntries);
    line.pass(3);
    release(line, delegated(2));
    assert_eq!(outline(&datagram(line, by_address(delegated(1).address))), "15 UnspecFail");
    assert_eq!(outline(&datagram(line, by_address(delegated(2).address))), "15");
}

// proves [AV-I6] [Y-28]
#[test]
fn a_change_that_arrived_late_is_in_the_catch_up() {
    let line = &mut with_subscribers(1);
    line.pass(100);
    let (start, now) = (time(line, 101, 0), line.fixture().now);
    line.ledger.late.arrived(0, u64::MAX, now.plus_seconds(5));
    line.pass(10);
    assert_eq!(ask(line, 22, &[start]), ["15", "17 100:100:: 1::1", "17 CatchUpComplete"]);
}
