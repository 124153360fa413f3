use crate::testing::invariants;
use crate::{
    AddressRange, Batch, Bind, BindingState, ClientKey, Command, Details, DnsNames,
    HardwareAddress, JournalKind, JournalRecord, KeyRange, LeaseKey, LedgerView, LogTime, MemberId,
    Merge, Merged, Outcome, Prefix, Proposal, ReferenceTable, Refusal, RequestedNames, Reservation,
    ReservationKey, Role, RunningTime, Session, Settings, Subnet, Timestamp, Vpn, apply,
};
use std::net::Ipv4Addr;

mod ended_twice;
mod holdings;
mod hostnames;

const A: MemberId = MemberId(1);
const B: MemberId = MemberId(2);
const NOW: u64 = 1_000_000;

fn ip(last: u8) -> LeaseKey {
    LeaseKey::global(Ipv4Addr::new(10, 0, 0, last))
}

/// A VPN with the same addresses, pools and owners.
fn red() -> Vpn {
    Vpn::named(b"\0red"[..].into())
}

fn hardware(client: u8) -> HardwareAddress {
    HardwareAddress::new(1, &[2, 0, 0, 0, 0, client])
}

fn requested_names(number: u8) -> RequestedNames {
    let name = vec![1, number, 0].into();
    RequestedNames::Names(Box::new(DnsNames {
        name,
        ttl_seconds: 600,
        forward: true,
        reverse: true,
    }))
}

fn client(number: u8) -> ClientKey {
    ClientKey::from_hardware(&hardware(number))
}

fn bind_of(address: u8, number: u8) -> Bind {
    Bind {
        address: ip(address),
        client: client(number),
        hardware: hardware(number),
        lease_seconds: 3600,
        reservation: None,
        giaddr: Ipv4Addr::UNSPECIFIED,
        details: Details::default(),
        classes: Default::default(),
        names: RequestedNames::Unsaid,
        is_renewal: false,
    }
}

struct Cluster {
    table: ReferenceTable,
    index: u64,
    now: u64,
    /// The seconds by which the wall clock is ahead of the log's time.
    ahead: u64,
}

impl Cluster {
    /// A cluster in which A owns .1 to .4 and B owns .5 to .8. Client 42 has a reservation for .9,
    /// and client 1 has .1 for an hour.
    fn new() -> Cluster {
        let mut cluster =
            Cluster { table: ReferenceTable::default(), index: 0, now: NOW, ahead: 0 };
        for member in [A, B] {
            let (name, role) = (format!("member-{member}"), Role::Server);
            cluster.commit(
                A,
                Command::Enroll { member, name, role, server_identifier: None, key: None },
            );
            cluster.commit(A, Command::ContactRestored { member, session: Session(1) });
        }
        let settings = Box::new(settings());
        cluster.commit(A, Command::Configure { replaces_revision: 0, settings });
        cluster.bind(A, 1, 1);
        cluster
    }

    fn commit(&mut self, member: MemberId, command: Command) -> Outcome {
        self.index += 1;
        let proposal =
            Proposal { member, session: Session(1), sequence: self.index, commands: vec![command] };
        let [at, wall] = [self.now, self.now + self.ahead].map(Timestamp::from_seconds);
        let log_time = LogTime { at, wall };
        let batch = Batch { log_time, proposals: vec![proposal] };
        apply(&mut self.table, self.index, batch).remove(0).remove(0)
    }

    fn bind(&mut self, sender: MemberId, address: u8, number: u8) {
        let outcome = self.commit(sender, Command::Bind(Box::new(bind_of(address, number))));
        assert!(matches!(outcome, Outcome::Bound { .. }), "{outcome:?}");
    }

    fn merge(&mut self, record: JournalRecord) -> Merged {
        match self.commit(record.member, self.sent(record)) {
            Outcome::Merged(merged) => merged,
            other => panic!("{other:?}"),
        }
    }

    /// The command by which the record's member sends it now, directly after the record before it.
    fn sent(&self, record: JournalRecord) -> Command {
        let (follows, sent_at) = (record.sequence - 1, ran(self.now - NOW));
        let is_over = record.until <= sent_at;
        Command::Merge(Box::new(Merge {
            record,
            follows,
            sent_at,
            is_over,
            off_millis: 0,
            sent_wall: None,
        }))
    }

    fn next(&self, member: MemberId) -> u64 {
        crate::merged_sequence(self.table.globals(), member) + 1
    }

    fn shown(&self, address: u8) -> Option<(BindingState, ClientKey, u64)> {
        let binding = self.table.binding(ip(address))?;
        Some((binding.state, binding.client.clone(), binding.until.seconds()))
    }
}

/// The running time of every member, `seconds` after the start.
fn ran(seconds: u64) -> RunningTime {
    RunningTime(1_000_000 + seconds * 1000)
}

fn settings() -> Settings {
    let subnet = Subnet {
        pools: vec![AddressRange { first: ip(1).ip, last: ip(8).ip }],
        reservations: vec![Reservation::new(ReservationKey::Hardware(hardware(42)), ip(9).ip)],
        ..Subnet::new(Prefix { address: ip(0).ip, len: 24 })
    };
    let of_red = Subnet { vpn: red(), ..subnet.clone() };
    Settings { subnets: vec![subnet, of_red], ..Settings::default() }
}

/// A promise that `member` made 100 s after the start, and that ends `until` seconds after the
/// start.
fn promise(
    cluster: &Cluster,
    member: MemberId,
    address: u8,
    number: u8,
    until: u64,
) -> JournalRecord {
    JournalRecord {
        member,
        session: Session(2),
        sequence: cluster.next(member),
        kind: JournalKind::Promise,
        address: ip(address),
        client: client(number),
        hardware: hardware(number),
        until: ran(until),
        cltt: ran(100),
        since: ran(100),
        off_millis: 0,
        base_index: cluster.table.binding(ip(address)).map_or(0, |b| b.changed_index),
        reservation: (number == 42).then(|| ReservationKey::Hardware(hardware(42))),
        giaddr: Ipv4Addr::UNSPECIFIED,
        details: Details::relayed(vec![1, 1, number].into()),
        classes: Default::default(),
        names: requested_names(number),
        later_off_millis: 0,
        first: None,
    }
}

#[test]
fn every_row_of_the_merge_table() {
    use BindingState::*;
    type Prepare = fn(&mut Cluster);
    let check = |prepare: Prepare, address, number, until, merged, expected| {
        let mut cluster = Cluster::new();
        let record = promise(&cluster, A, address, number, until);
        prepare(&mut cluster);
        assert_eq!(cluster.merge(record), merged, "{address} to {number} until {until}");
        let expected: Option<(BindingState, u8, u64)> = expected;
        let expected = expected
            .map(|(state, client_number, until)| (state, client(client_number), NOW + until));
        assert_eq!(cluster.shown(address), expected, "{address} to {number} until {until}");
        // A merged promise gets its DNS names with the merge, and only if it becomes active.
        let requested =
            cluster.table.names().get(ip(address)).and_then(|names| names.requested.clone());
        let requested = requested.map(|requested| {
            (requested.client, RequestedNames::Names(Box::new(requested.records)))
        });
        let named = (merged == Merged::Active).then(|| (client(number), requested_names(number)));
        assert_eq!(requested, named, "{address} to {number} until {until}");
        assert_eq!(invariants::names_follow_promises(&cluster.table), Ok(()));
        let conflicts = u64::from(merged == Merged::Conflict);
        assert_eq!(cluster.table.globals().conflicts, conflicts);
    };
    let nothing: Prepare = |_| {};
    // The address is bound to the same client: the later end counts.
    check(nothing, 1, 1, 9000, Merged::Active, Some((Active, 1, 9000)));
    check(nothing, 1, 1, 200, Merged::Active, Some((Active, 1, 3603)));
    // The binding has ended: only its last client may get the address.
    let released: Prepare = |cluster| {
        cluster.commit(
            A,
            Command::Release { address: ip(1), client: client(1), base_index: u64::MAX },
        );
    };
    check(released, 1, 1, 9000, Merged::Active, Some((Active, 1, 9000)));
    check(released, 1, 2, 9000, Merged::Conflict, Some((Released, 1, 0)));
    // The address is free and A's own, disowned but not granted, reserved for this client, or
    // reserved for it until a moment ago.
    check(nothing, 2, 5, 9000, Merged::Active, Some((Active, 5, 9000)));
    let disowned: Prepare = |cluster| {
        cluster.commit(
            A,
            Command::Disown { range: KeyRange { last: ip(3).ip, ..KeyRange::one(ip(2)) } },
        );
    };
    check(disowned, 2, 5, 9000, Merged::Active, Some((Active, 5, 9000)));
    check(nothing, 9, 42, 9000, Merged::Active, Some((Active, 42, 9000)));
    let unreserved: Prepare = |cluster| {
        let mut settings = Box::new(settings());
        settings.subnets[0].reservations.clear();
        cluster.commit(A, Command::Configure { replaces_revision: 1, settings });
    };
    check(unreserved, 9, 42, 9000, Merged::Active, Some((Active, 42, 9000)));
    // In all other cases a promise that still runs is a conflict, and one that is over is history.
    check(nothing, 6, 5, 9000, Merged::Conflict, None);
    check(nothing, 1, 5, 9000, Merged::Conflict, Some((Active, 1, 3603)));
    let later: Prepare = |cluster| cluster.now += 500;
    check(later, 6, 5, 400, Merged::History, None);
    check(later, 1, 5, 400, Merged::History, Some((Active, 1, 3603)));
    // The same client declined the address. The newer of the two counts, and the quarantine lasts
    // at least as long as the promise.
    let declined: Prepare = |cluster| {
        let (address, client) = (ip(1), client(1));
        cluster.commit(
            A,
            Command::Decline { address, client, base_index: u64::MAX, quarantine_seconds: 50 },
        );
    };
    check(declined, 1, 1, 9000, Merged::Active, Some((Active, 1, 9000)));
    let declined_later: Prepare = |cluster| {
        cluster.now += 200;
        let (address, client) = (ip(1), client(1));
        cluster.commit(
            A,
            Command::Decline { address, client, base_index: u64::MAX, quarantine_seconds: 50 },
        );
    };
    check(declined_later, 1, 1, 9000, Merged::History, Some((Declined, 1, 9000)));
}

// proves [AV-I5]
#[test]
fn a_record_is_merged_once_and_in_order() {
    let mut cluster = Cluster::new();
    let first = promise(&cluster, A, 2, 5, 900);
    let second = JournalRecord { sequence: 2, ..promise(&cluster, A, 3, 6, 900) };
    let outcome = cluster.commit(A, cluster.sent(second.clone()));
    assert_eq!(outcome, Outcome::Refused(Refusal::MergeGap));
    assert_eq!(cluster.merge(first.clone()), Merged::Active);
    cluster.commit(A, Command::Release { address: ip(2), client: client(5), base_index: u64::MAX });
    assert_eq!(cluster.merge(first), Merged::Known, "a duplicate revives nothing");
    assert_eq!(cluster.shown(2).map(|shown| shown.0), Some(BindingState::Released));
    assert_eq!(cluster.merge(second.clone()), Merged::Active);
    let stranger = JournalRecord { member: MemberId(9), ..second };
    let outcome = cluster.commit(A, cluster.sent(stranger));
    assert_eq!(outcome, Outcome::Refused(Refusal::NoSuchMember));
}

// proves [AV-I3]
#[test]
fn a_merged_release_ends_only_the_promise_it_was_made_for() {
    let release = |cluster: &Cluster, address, number| JournalRecord {
        kind: JournalKind::Release,
        ..promise(cluster, A, address, number, 100)
    };
    let mut cluster = Cluster::new();
    let record = release(&cluster, 1, 1);
    cluster.bind(B, 1, 1);
    assert_eq!(cluster.merge(record), Merged::History, "renewed by the other meanwhile");
    assert_eq!(cluster.shown(1).map(|shown| shown.0), Some(BindingState::Active));
    let record = release(&cluster, 1, 1);
    assert_eq!(cluster.merge(record), Merged::Ended);
    assert_eq!(cluster.shown(1), Some((BindingState::Released, client(1), NOW + 100)));
    assert_eq!(cluster.table.binding(ip(1)).map(|b| b.end_index), Some(cluster.index));
    // The client got and gave up the address during one isolation.
    let record = release(&cluster, 2, 5);
    assert_eq!(cluster.merge(record), Merged::Ended);
    assert_eq!(cluster.shown(2).map(|shown| shown.0), Some(BindingState::Released));
    assert!(cluster.table.names().is_empty(), "no name was sent to DNS, and none is due");
    let record = release(&cluster, 6, 5);
    assert_eq!(cluster.merge(record), Merged::History, "never its own to give");
}

#[test]
fn a_conflict_is_kept_with_both_promises() {
    let mut cluster = Cluster::new();
    let record = promise(&cluster, A, 1, 5, 9000);
    assert_eq!(cluster.merge(record), Merged::Conflict);
    let kept = cluster.table.globals().conflict_events.front().expect("kept");
    assert_eq!((kept.address, kept.client.clone(), kept.member), (ip(1), client(5), A));
    let committed = kept.committed.as_ref().expect("client 1 has it");
    assert_eq!((committed.client.clone(), committed.promised_by), (client(1), A));
    for _ in 0..crate::CONFLICTS_LEN_MAX {
        let record = promise(&cluster, A, 1, 5, 9000);
        cluster.merge(record);
    }
    let globals = cluster.table.globals();
    assert_eq!(globals.conflict_events.len(), crate::CONFLICTS_LEN_MAX);
    assert_eq!(globals.conflicts, crate::CONFLICTS_LEN_MAX as u64 + 1);
}

#[test]
fn a_promise_of_another_vpn_meets_nobody_here() {
    let mut cluster = Cluster::new();
    let address = LeaseKey { vpn: red().number(), ..ip(1) };
    let record = JournalRecord { address, base_index: 0, ..promise(&cluster, A, 1, 5, 9000) };
    let here = cluster.shown(1);
    assert_eq!(cluster.merge(record), Merged::Active);
    assert_eq!(cluster.shown(1), here, "client 1 keeps it");
    let there = cluster.table.binding(address).map(|b| (b.state, b.client.clone()));
    assert_eq!(there, Some((BindingState::Active, client(5))));
    let base_index = cluster.table.binding(address).map_or(0, |b| b.changed_index);
    let kind = JournalKind::Release;
    let record = JournalRecord { address, base_index, kind, ..promise(&cluster, A, 1, 5, 9000) };
    assert_eq!(cluster.merge(record), Merged::Ended);
    assert_eq!(cluster.shown(1), here);
    assert_eq!(cluster.table.globals().conflicts, 0);
}
