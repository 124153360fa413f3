use super::record::{Record, Recorder, Status};
use super::scan::Scan;
use crate::fixture::{Ledger, bind, prefix6, radius, radius_host};
use crate::packet::attribute;
use replication_ledger::{
    Bind, ClassFamily, Command, Details, Field, HostChange, KeyDefinition, LedgerView, Operation,
    ReplacedHost, Slice, Timestamp, UserNameSource, Value,
};
use server_rules::NetworkIndex;
use std::net::Ipv6Addr;

/// The attributes from which FreeRADIUS computes Acct-Unique-Session-Id.
const HASHED: [u8; 7] = [
    attribute::USER_NAME,
    attribute::ACCT_SESSION_ID,
    attribute::NAS_IPV6_ADDRESS,
    attribute::NAS_IP_ADDRESS,
    attribute::NAS_IDENTIFIER,
    attribute::NAS_PORT_ID,
    attribute::NAS_PORT,
];

fn with_recorder<R>(ledger: &Ledger, work: impl FnOnce(Recorder<'_>) -> R) -> R {
    let globals = ledger.table.globals();
    let index = NetworkIndex::new(&globals.settings);
    work(Recorder { globals, hosts: ledger.table.hosts(), index: &index })
}

/// Returns the records of the events since the last call.
fn sent<const N: usize>(ledger: &mut Ledger) -> [Record; N] {
    let events = std::mem::take(&mut ledger.table.events);
    let records: Vec<Record> = with_recorder(ledger, |recorder| {
        events.iter().filter_map(|(id, event)| recorder.of_event(*id, event)).collect()
    });
    records.try_into().unwrap()
}

fn scanned(scan: &mut Scan, ledger: &Ledger) -> Vec<Record> {
    let now = ledger.now.at;
    let found = scan.step(&ledger.table, now).into_iter();
    with_recorder(ledger, |recorder| {
        found.map(|(status, lease)| recorder.of_lease(status, lease, now).unwrap()).collect()
    })
}

fn values(record: &Record, kind: u8) -> Vec<&[u8]> {
    record.attributes.all(kind).collect()
}

fn number(record: &Record, kind: u8) -> u32 {
    u32::from_be_bytes(values(record, kind)[0].try_into().unwrap())
}

fn session(record: &Record) -> [Vec<&[u8]>; 7] {
    HASHED.map(|kind| values(record, kind))
}

#[test]
fn start_and_stop_describe_the_lease() {
    let mut ledger = Ledger::new();
    ledger.put(radius_host(5, &[b"gold", b"ai:0123456789abcdef0123456789abcdef"]));
    let began = ledger.now.wall;
    let address = ledger.grant(bind(0, 5));
    ledger.grant(bind(1, 6));
    ledger.pass(98);
    ledger.release(address);

    let [start, stop] = sent(&mut ledger);
    assert_eq!(number(&start, attribute::ACCT_STATUS_TYPE), 1);
    assert_eq!(start.text(attribute::USER_NAME), "02:00:00:00:00:05");
    assert_eq!(start.text(attribute::NAS_PORT_ID), "port");
    assert_eq!(values(&start, attribute::FRAMED_IP_ADDRESS), [[10, 0, 0, 5]]);
    assert_eq!(values(&start, attribute::CLASS), [b"gold"]);
    assert_eq!(u64::from(number(&start, attribute::EVENT_TIMESTAMP)), began.seconds());
    // Sessions that are open during an upgrade depend on this value.
    assert_eq!(start.text(attribute::ACCT_SESSION_ID), "01A3185C67704CEC1B872B986319");

    assert_eq!(session(&stop), session(&start));
    assert_eq!(number(&stop, attribute::ACCT_STATUS_TYPE), 2);
    assert_eq!(number(&stop, attribute::ACCT_SESSION_TIME), 100);
    assert_eq!(number(&stop, attribute::ACCT_TERMINATE_CAUSE), 1);
    let request = stop.request(began.plus_seconds(130));
    assert_eq!(request.attributes.all(attribute::ACCT_DELAY_TIME).next().unwrap(), [0, 0, 0, 30]);
}

#[test]
fn ipv6_address_and_prefix_are_two_sessions() {
    let mut ledger = Ledger::new();
    let leases = ["2001:db8:1::5/128", "2001:db8:100:500::/56"];
    let keys = leases.map(|lease| ledger.grant6(lease, 5));
    let [address, prefix] = sent(&mut ledger);
    let octets = leases.map(|lease| prefix6(lease).address.octets());
    assert_eq!(values(&address, attribute::FRAMED_IPV6_ADDRESS), [octets[0]]);
    let delegated = [&[0, 56][..], &octets[1]].concat();
    assert_eq!(values(&prefix, attribute::DELEGATED_IPV6_PREFIX), [&delegated[..]]);
    assert_ne!(session(&address), session(&prefix));

    keys.into_iter().for_each(|key| ledger.release(key));
    let stops: [Record; 2] = sent(&mut ledger);
    assert_eq!(stops.each_ref().map(session), [session(&address), session(&prefix)]);
}

#[test]
fn stop_matches_its_start_after_the_host_the_hostname_and_the_clock_have_changed() {
    for step_millis in [-86_400_000, 86_400_000] {
        let mut ledger = Ledger::new();
        ledger.put(radius_host(5, &[b"gold"]));
        let address = ledger.grant(bind(0, 5));
        let [start] = sent(&mut ledger);

        ledger.now.wall = ledger.now.wall.plus_millis(step_millis);
        // A unicast renewal has neither giaddr nor option 82.
        let details = Details::ipv4(&[], b"renamed", &[]);
        ledger.grant(Bind { details, giaddr: [0; 4].into(), ..bind(0, 5) });
        ledger.change(HostChange {
            name: "radius-5".into(),
            replaces: ReplacedHost::Any,
            host: None,
        });
        ledger.commit(Command::Reset { address });
        let [stop] = sent(&mut ledger);
        assert_eq!((stop.status, session(&stop)), (Status::Stop, session(&start)));
        assert!(start.at <= stop.at && stop.at <= ledger.now.wall.max(start.at));

        let began = ledger.now.wall;
        ledger.grant(bind(0, 6));
        let [later] = sent(&mut ledger);
        assert_eq!(later.at, began);
    }
}

#[test]
fn move_to_another_line_stops_the_session_under_its_old_name() {
    let mut ledger = Ledger::with(|all| radius(all).user_name = UserNameSource::CircuitId);
    ledger.grant(bind(0, 5));
    ledger.grant(Bind { details: Details::ipv4(b"\x01\x05other", &[], &[]), ..bind(0, 5) });
    let [start, stop, next] = sent(&mut ledger);
    assert_eq!(session(&stop), session(&start));
    assert_eq!([stop, next].map(|record| record.text(attribute::USER_NAME)), ["port", "other"]);
}

#[test]
fn another_value_of_a_named_key_stops_the_session() {
    let mut ledger = Ledger::with(|all| {
        let (name, value) = (
            "relay".to_owned(),
            Value {
                operations: vec![Operation::Field(
                    Field::RelayAddress,
                    Slice { start: 0, end: None },
                )],
            },
        );
        radius(all).user_name = UserNameSource::Key(name.clone());
        all.keys = vec![KeyDefinition { name, value, condition: None, family: ClassFamily::Ipv4 }];
    });
    ledger.grant(bind(0, 5));
    ledger.grant(Bind { giaddr: [0; 4].into(), ..bind(0, 5) });
    ledger.grant(Bind { giaddr: [10, 0, 0, 2].into(), ..bind(0, 5) });
    let [start, stop, next] = sent(&mut ledger);
    assert_eq!(session(&stop), session(&start));
    assert_ne!(next.text(attribute::USER_NAME), start.text(attribute::USER_NAME));
}

#[test]
fn records_over_ipv6_name_the_cluster_and_not_the_member() {
    let server = (Ipv6Addr::LOCALHOST, 1813).into();
    let mut ledger = Ledger::with(|all| radius(all).accounting_servers.push(server));
    ledger.grant(bind(0, 5));
    let [start] = sent(&mut ledger);
    let mapped: Ipv6Addr = "::ffff:192.0.2.1".parse().unwrap();
    assert_eq!(values(&start, attribute::NAS_IPV6_ADDRESS), [mapped.octets()]);
}

#[test]
fn sessions_are_stopped_after_their_subnet_has_left_radius() {
    let mut ledger = Ledger::new();
    let keys = [ledger.grant(bind(0, 5)), ledger.grant6("2001:db8:1::5/128", 5)];
    let starts: [Record; 2] = sent(&mut ledger);
    ledger.configure(|all| {
        all.subnets[0].clients.uses_radius = false;
        all.ipv6.subnets.clear();
    });
    let later = ledger.grant(bind(0, 6));
    ledger.release(later);
    for address in keys {
        if ledger.table.binding(address).is_some_and(|lease| lease.has_open_holding()) {
            ledger.release(address);
        }
    }
    let mut stops: [Record; 2] = sent(&mut ledger);
    stops.sort_by_key(|stop| stop.lease);
    assert_eq!(stops.each_ref().map(session), starts.each_ref().map(session));
}

#[test]
fn running_leases_are_started_once_when_their_subnet_becomes_accounted() {
    let mut ledger = Ledger::with(|all| radius(all).accounting_servers.clear());
    ledger.grant(bind(0, 5));
    let late = ledger.grant(bind(1, 6));
    let [] = sent(&mut ledger);
    ledger.pass(1000);
    let enabled = ledger.now.wall;
    ledger.configure(|all| {
        radius(all).accounting_servers = vec![([192, 0, 2, 30], 1813).into()];
        radius(all).interim_seconds = 0;
    });
    ledger.grant(bind(0, 7));
    let [_] = sent(&mut ledger);
    let mut scan = Scan::after(None);
    let [start] = scanned(&mut scan, &ledger).try_into().unwrap();
    assert_eq!((start.status, start.at), (Status::Start, enabled));
    assert_eq!(scanned(&mut scan, &ledger), []);

    ledger.configure(|all| all.subnets[1].clients.uses_radius = true);
    let [start] = scanned(&mut scan, &ledger).try_into().unwrap();
    assert_eq!((start.status, start.address), (Status::Start, late));
    ledger.pass(99);
    assert_eq!(scanned(&mut scan, &ledger), []);
    ledger.release(late);
    let [stop] = sent(&mut ledger);
    assert_eq!(session(&stop), session(&start));
    assert_eq!(number(&stop, attribute::ACCT_SESSION_TIME), 100);
}

#[test]
fn each_session_is_updated_once_per_interval_across_leaders() {
    let mut ledger = Ledger::new();
    ledger.grant(bind(0, 5));
    ledger.grant6("2001:db8:100:500::/56", 5);
    let starts: [Record; 2] = sent(&mut ledger);
    ledger.grant(bind(1, 6));
    ledger.grant(Bind { lease_seconds: 300, ..bind(0, 7) });
    let (mut done_until, mut updates) = (None::<Timestamp>, Vec::new());
    for _ in 0..200 {
        ledger.pass(10);
        let mut scan = Scan::after(done_until);
        updates.extend(scanned(&mut scan, &ledger));
        done_until = scan.done_until;
    }
    assert_eq!(updates.len(), 6);
    for start in &starts {
        let own = updates.iter().filter(|update| session(update) == session(start));
        let intervals = own.map(|update| number(update, attribute::ACCT_SESSION_TIME) / 600);
        assert_eq!(intervals.collect::<Vec<_>>(), [1, 2, 3]);
    }
    assert!(updates.iter().all(|update| update.status == Status::InterimUpdate));
}

#[test]
fn scan_is_paced_and_misses_no_lease() {
    let mut ledger = Ledger::with(|all| all.subnets[1].clients.uses_radius = true);
    for number in 1..=200 {
        ledger.grant(bind(0, number));
        ledger.grant(bind(1, number));
    }
    let mut scan = Scan::after(Some(ledger.now.at));
    ledger.pass(7200);
    let lens = [(); 3].map(|()| scanned(&mut scan, &ledger).len());
    assert_eq!(lens, [256, 144, 0], "the missed updates of a session become one");
}
