//! The tests set the time themselves.

use super::*;
use server_rules::ParsedMessage;
use server_wire::{Header, Message, MessageType, MessageWriter, Op, OptionCode};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

const RELAY: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 1);

/// A message of client `number` behind circuit `circuit`, if it has one.
fn message(message_type: MessageType, number: u32, circuit: Option<u8>) -> Vec<u8> {
    let mut octets = Vec::new();
    let circuit_id = [1, 1, circuit.unwrap_or_default()];
    let mut writer = MessageWriter::new(&mut octets, 548);
    let mut header = Header { giaddr: RELAY, hlen: 6, ..Header::new(Op::BootRequest) };
    header.chaddr_field[..4].copy_from_slice(&number.to_be_bytes());
    writer.header(&header);
    if circuit.is_some() {
        writer.relay_agent_information(&circuit_id).expect("room");
    }
    writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, message_type as u8 + 1).expect("room");
    writer.finish();
    octets
}

struct Fixture {
    guard: RateGuard,
    rates: Rates,
    started: Instant,
}

impl Fixture {
    fn new(rates: Rates) -> Fixture {
        let guard = RateGuard::default();
        let started = guard.started;
        Fixture { guard, rates, started }
    }

    /// Sends messages at this time in milliseconds. Returns how many are admitted, and the reasons
    /// for the others.
    fn pass(&mut self, at: u64, messages: &[Vec<u8>]) -> (usize, BTreeMap<&'static str, usize>) {
        self.guard.begin(self.started + Duration::from_millis(at));
        let (mut passed, mut dropped) = (0, BTreeMap::new());
        for octets in messages {
            let message = Message::decode(octets).expect("tests write messages correctly");
            let parsed = ParsedMessage::new(&message);
            match self.guard.admit(&parsed, message.message_type(), self.rates) {
                Ok(()) => passed += 1,
                Err(reason) => *dropped.entry(reason.as_str()).or_default() += 1,
            }
        }
        (passed, dropped)
    }
}

const DISCOVER: MessageType = MessageType::Discover;
/// Rates for circuits that are lines of single subscribers.
const LINES: Rates = Rates { client: 10, circuit: 100, relay: 0 };
const BURST_SECONDS: usize = RATE_BURST.as_secs() as usize;

#[test]
fn a_client_beyond_its_rate_does_not_affect_its_neighbours() {
    let mut fixture = Fixture::new(LINES);
    let flood = vec![message(DISCOVER, 1, Some(1)); 1000];
    let (passed, dropped) = fixture.pass(0, &flood);
    assert_eq!(passed, 10 * BURST_SECONDS);
    assert_eq!(dropped, BTreeMap::from([("client_rate", 1000 - passed)]));
    let (passed, _) = fixture.pass(1000, &flood);
    assert_eq!(passed, 10, "a second later");
    let neighbour = vec![message(DISCOVER, 2, Some(1)); 10];
    assert_eq!(fixture.pass(1000, &neighbour).0, 10, "another client of the same circuit");
    let (passed, _) = fixture.pass(1_000_000, &flood);
    assert_eq!(passed, 10 * BURST_SECONDS, "after a pause");
}

#[test]
fn messages_in_a_clients_name_from_elsewhere_do_not_count_for_it() {
    let mut fixture = Fixture::new(LINES);
    let from_elsewhere = [Some(2), None].map(|circuit| vec![message(DISCOVER, 1, circuit); 1000]);
    fixture.pass(0, &from_elsewhere.concat());
    assert_eq!(fixture.pass(0, &vec![message(DISCOVER, 1, Some(1)); 10]).0, 10);
}

#[test]
fn a_few_requests_of_each_batch_are_answered_beyond_the_rate() {
    let mut guard = RateGuard::default();
    for _ in 0..2 {
        guard.begin(Instant::now());
        assert!(!guard.may_repeat(Some(DISCOVER)));
        let request = Some(MessageType::Request);
        let answered = (0..100).filter(|_| guard.may_repeat(request)).count();
        assert_eq!(answered, REPEATS_PER_BATCH_MAX as usize);
    }
}

#[test]
fn many_clients_of_one_circuit_share_its_rate() {
    let mut fixture = Fixture::new(LINES);
    let flood: Vec<_> = (0..5000).map(|number| message(DISCOVER, number, Some(1))).collect();
    let (passed, dropped) = fixture.pass(0, &flood);
    assert_eq!(passed, 100 * BURST_SECONDS);
    assert_eq!(dropped, BTreeMap::from([("circuit_rate", 5000 - passed)]));
    assert_eq!(fixture.pass(0, &[message(DISCOVER, 9999, Some(2))]).0, 1, "another circuit");
    assert_eq!(fixture.pass(0, &[message(DISCOVER, 9999, None)]).0, 1, "no circuit at all");
}

#[test]
fn a_relay_agent_has_a_rate_only_if_it_is_configured() {
    let flood: Vec<_> = (0..5000).map(|number| message(DISCOVER, number, None)).collect();
    assert_eq!(Fixture::new(LINES).pass(0, &flood).0, 5000);
    let mut fixture = Fixture::new(Rates { relay: 50, ..LINES });
    let (passed, dropped) = fixture.pass(0, &flood);
    assert_eq!(passed, 50 * BURST_SECONDS);
    assert_eq!(dropped, BTreeMap::from([("relay_rate", 5000 - passed)]));
}

#[test]
fn a_subnet_replaces_the_rates_that_it_has() {
    let subnet = MessageRates { client: Some(0), circuit: None, relay: Some(50) };
    assert_eq!(LINES.within(subnet), Rates { client: 0, circuit: 100, relay: 50 });
    assert_eq!(LINES.within(MessageRates::default()), LINES);
}

#[test]
fn zero_means_no_limit_except_for_declines_of_a_circuit() {
    let mut fixture = Fixture::new(Rates { client: 0, circuit: 0, relay: 0 });
    let flood = vec![message(DISCOVER, 1, Some(1)); 1000];
    assert_eq!(fixture.pass(0, &flood).0, 1000);
    let declines = |circuit| {
        let each = (0..100).map(|number| message(MessageType::Decline, number, circuit));
        each.collect::<Vec<_>>()
    };
    let (passed, dropped) = fixture.pass(0, &declines(Some(1)));
    assert_eq!(passed, DECLINE_BURST as usize);
    assert_eq!(dropped, BTreeMap::from([("decline_rate", 100 - passed)]));
    let later = DECLINE_EVERY.as_millis() as u64;
    assert_eq!(fixture.pass(later, &declines(Some(1))).0, 1);
    assert_eq!(
        fixture.pass(later, &declines(None)).0,
        100,
        "declines without a circuit are not limited"
    );
}

#[test]
fn empty_identifiers_are_exempt_from_the_decline_limit_but_not_from_the_circuit_rate() {
    let (empty, named): (Option<&[u8]>, Option<&[u8]>) = (Some(b""), Some(b"port 1"));
    let hardware = replication_ledger::HardwareAddress::default();
    let admitted = |(circuit_id, remote_id)| {
        let Fixture { mut guard, rates, .. } = Fixture::new(Rates { client: 0, ..LINES });
        let relay = RELAY.into();
        let origin = Origin { relay, client_id: None, hardware: &hardware, circuit_id, remote_id };
        (0..1000).filter(|_| guard.admit(origin, Purpose::Decline, rates).is_ok()).count()
    };
    let circuit_burst = LINES.circuit as usize * RATE_BURST.as_secs() as usize;
    assert_eq!(admitted((None, None)), 1000);
    assert_eq!([(None, empty), (empty, None), (empty, empty)].map(admitted), [circuit_burst; 3]);
    assert_eq!([(empty, named), (named, empty)].map(admitted), [DECLINE_BURST as usize; 2]);
}

#[test]
fn leasequeries_are_not_counted() {
    let mut fixture = Fixture::new(LINES);
    let queries = vec![message(MessageType::LeaseQuery, 1, None); 1000];
    assert_eq!(fixture.pass(0, &queries).0, 1000);
}

#[test]
fn invented_clients_neither_enlarge_the_tables_nor_reset_a_bucket() {
    let mut fixture = Fixture::new(Rates { client: 10, circuit: 0, relay: 0 });
    let flood = vec![message(DISCOVER, u32::MAX, None); 100];
    fixture.pass(0, &flood);
    let size = fixture.guard.clients.sets.len();
    for wave in 0..4 {
        let invented: Vec<_> = (0..2 * CLIENT_BUCKETS as u32)
            .map(|number| message(DISCOVER, wave << 24 | number, None))
            .collect();
        let (passed, _) = fixture.pass(1, &invented);
        assert_eq!(passed, invented.len(), "no client is refused because of another");
        assert_eq!(fixture.pass(1, &flood).0, 0, "the bucket of the first client is kept");
    }
    assert_eq!(fixture.guard.clients.sets.len(), size);
}

#[test]
fn the_first_refusal_is_reported_once() {
    let mut buckets = BucketTable::new(BUCKETS_PER_SET);
    let rate = Rate::per_second(10);
    let mut first_refusals = |at: u64, times: usize| {
        let takes = (0..times).map(|_| buckets.take(7, rate, Duration::from_millis(at)));
        takes.filter(|taken| *taken == BucketResult::FirstRefusal).count()
    };
    assert_eq!(first_refusals(0, 1000), 1);
    assert_eq!(first_refusals(100, 1000), 0, "the bucket was not full in between");
    assert_eq!(first_refusals(3000, 1000), 0, "the bucket was not full in between");
    assert_eq!(first_refusals(100_000, 1000), 1, "the bucket was full in between");
}
