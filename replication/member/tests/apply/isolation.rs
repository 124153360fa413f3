//! Tests of the gate to the journal, and of what a survivor gains by the end of its log.

use super::*;
use replication_ledger::RunningTime;
use replication_member::{
    BootTime, Journal, JournalGate, Narrowing, PromiseLimit, PromiseTime, Unconfirmed,
    plan_assertion, plan_merges,
};

// proves [AV-G1]
#[test]
fn a_promise_enters_the_journal_only_in_its_own_phase() {
    let cluster = Cluster::new();
    let now = PromiseTime {
        boot: BootTime(1_000),
        lease: Timestamp(5_000),
        wall: Timestamp(5_000),
        running: RunningTime(1_000),
        off_millis: 0,
        contact_off_millis: 0,
    };
    let mut gate = JournalGate::new(A, Journal::default());
    let open = |gate: &mut JournalGate, number| {
        let unconfirmed = Unconfirmed { narrowing: Narrowing::default(), log_changes: 0 };
        gate.open(number, Session(1), &cluster.table, unconfirmed, Vec::new());
        gate.limit(PromiseLimit::Open, now.boot);
    };
    let promise = |gate: &mut JournalGate, number| {
        let command = bind("10.0.0.1", 1);
        gate.promise(number, &cluster.table, &command, now, PromiseLimit::Open).map(drop)
    };
    assert_eq!(promise(&mut gate, 5), Err(Refusal::NoAuthority), "never opened");
    open(&mut gate, 5);
    assert_eq!(promise(&mut gate, 5), Ok(()));
    gate.close();
    assert_eq!(promise(&mut gate, 5), Err(Refusal::NoAuthority), "closed");
    open(&mut gate, 7);
    assert_eq!(promise(&mut gate, 5), Err(Refusal::NoAuthority), "decided in an earlier phase");
    assert_eq!(promise(&mut gate, 7), Ok(()));
}

/// The gate of A, open under the number 5, and the clocks of this moment.
pub(super) fn isolated(cluster: &Cluster, narrowing: Narrowing) -> (JournalGate, PromiseTime) {
    let now = PromiseTime {
        boot: BootTime(1_000),
        lease: time(cluster.now),
        wall: time(cluster.now),
        running: RunningTime(1_000),
        off_millis: 0,
        contact_off_millis: 0,
    };
    let mut gate = JournalGate::new(A, Journal::default());
    gate.open(5, Session(1), &cluster.table, Unconfirmed { narrowing, log_changes: 0 }, Vec::new());
    gate.limit(PromiseLimit::Open, now.boot);
    (gate, now)
}

// proves [AV-G4] [AV-I5]
#[test]
fn the_journal_permits_an_ack_only_for_a_durable_record() {
    let cluster = Cluster::new();
    let is_permitted = |durable, later_millis, closes| {
        let (mut gate, now) = isolated(&cluster, Narrowing::default());
        let command = bind("10.0.0.1", 1);
        let recorded = gate.promise(5, &cluster.table, &command, now, PromiseLimit::Open);
        let held = recorded.ok().flatten().expect("the address is its own").outcome;
        if closes {
            gate.close();
        }
        let answered = gate.answer(held, durable, now.boot.plus_millis(later_millis));
        answered.is_some_and(|outcome| outcome.permit.is_some())
    };
    assert!(is_permitted(1, 0, false));
    assert!(!is_permitted(0, 0, false), "it is not on the disk");
    assert!(!is_permitted(1, 2_001, false), "it is too late");
    assert!(!is_permitted(1, 0, true), "the phase has ended");
}

/// Returns a cluster with one committed lease, and a journal of A with its renewal and three new
/// leases. The first `merged` of these four records are merged.
fn partly_merged(merged: usize) -> (Cluster, JournalGate) {
    let mut cluster = Cluster::new();
    assert!(is_bound(cluster.bind(B, "10.0.0.5", 5)));
    let (mut gate, now) = isolated(&cluster, Narrowing::default());
    let records = [1, 2, 4, 5].map(|number| {
        let command = bind(&format!("10.0.0.{number}"), number);
        let recorded = gate.promise(5, &cluster.table, &command, now, PromiseLimit::Open);
        recorded.expect("A may promise it").expect("a promise has a record").record
    });
    for command in plan_merges(records.into_iter().take(merged), 0, now) {
        cluster.command(A, command);
    }
    (cluster, gate)
}

// proves [AV-I6]
#[test]
fn each_lease_is_counted_once_during_a_merge() {
    for merged in 0..=4 {
        let (cluster, gate) = partly_merged(merged);
        let pool = range("10.0.0.1", "10.0.0.8");
        assert_eq!(cluster.table.unassigned_count(pool), 7 - merged.min(3) as u64);
        let view = gate.view(&cluster.table);
        assert_eq!(view.unassigned_count(pool), 4, "{merged} merged");
        assert_eq!(view.unassigned_count(range("10.0.0.2", "10.0.0.3")), 1, "{merged} merged");
    }
}

// proves [AV-J6]
#[test]
fn merged_records_count_toward_the_limit_of_a_visit() {
    let (cluster, gate) = partly_merged(3);
    let (view, mut visited) = (gate.view(&cluster.table), Vec::new());
    let mut visit = |first| view.visit_journaled(first, 2, |binding| visited.push(binding.address));
    assert_eq!(visit(LeaseKey::FIRST), Some(ip("10.0.0.4")));
    assert_eq!(visit(ip("10.0.0.4")), None);
    assert_eq!(visited, [ip("10.0.0.5")]);
}

// proves [AV-I4]
#[test]
fn the_journal_takes_an_endless_lease_only_if_the_client_has_it() {
    let endless = |address, client| {
        let Command::Bind(bind) = bind(address, client) else { unreachable!() };
        Command::Bind(Box::new(Bind { lease_seconds: u32::MAX, ..*bind }))
    };
    let mut cluster = Cluster::new();
    assert!(is_bound(cluster.command(A, endless("10.0.0.1", 1))));
    assert!(is_bound(cluster.bind(A, "10.0.0.2", 2)));
    let (mut gate, now) = isolated(&cluster, Narrowing::default());
    let mut until = |command| {
        let recorded = gate.promise(5, &cluster.table, &command, now, PromiseLimit::Open);
        recorded.map(|recorded| recorded.expect("a promise has a record").record.until)
    };
    assert_eq!(until(endless("10.0.0.1", 1)), Ok(RunningTime::NEVER));
    assert_eq!(until(endless("10.0.0.2", 2)), Err(Refusal::NoAuthority), "its lease has an end");
    assert_eq!(until(endless("10.0.0.3", 3)), Err(Refusal::NoAuthority), "a new client");
}

#[test]
fn a_survivor_sets_aside_what_it_gains_by_entries_that_nobody_confirmed() {
    let mut cluster = Cluster::new();
    let theirs = ip("10.0.0.8");
    assert_eq!(cluster.owner("10.0.0.8"), Some(Ownership::Owned(B)));
    let committed = cluster.table.clone();
    let range = KeyRange::one(theirs);
    cluster.done(B, Command::Disown { range });
    cluster.settle(&[A, B]);
    cluster.done(A, Command::Grant { range, owner: Some(A) });
    let planned = plan_assertion(&committed, &cluster.table, A, &[], &[], None);
    let set_aside = planned.expect("A is a server").set_aside;
    assert!(set_aside.iter().any(|range| range.contains(theirs)), "{set_aside:?}");
}

// proves [AV-I3]
#[test]
fn a_client_may_take_back_a_release_that_is_only_in_the_journal() {
    // A committed lease, and one that was granted in isolation.
    for (address, number) in [("10.0.0.5", 1), ("10.0.0.1", 2)] {
        let mut cluster = Cluster::new();
        assert!(is_bound(cluster.bind(B, "10.0.0.5", 1)));
        let (mut gate, now) = isolated(&cluster, Narrowing::default());
        let record = |gate: &mut JournalGate, command: &Command| {
            gate.promise(5, &cluster.table, command, now, PromiseLimit::Open).map(drop)
        };
        let is_offered = |gate: &JournalGate, number| {
            let client = client(number);
            gate.view(&cluster.table).may_offer(Claim::ipv4(ip(address), &client, None), now.lease)
        };
        let release =
            Command::Release { address: ip(address), client: client(number), base_index: 0 };
        for _ in 0..2 {
            assert_eq!(record(&mut gate, &bind(address, number)), Ok(()));
            assert_eq!(record(&mut gate, &release), Ok(()));
            assert_eq!(record(&mut gate, &bind(address, 9)), Err(Refusal::NotYetFree));
            assert!(is_offered(&gate, number) && !is_offered(&gate, 9));
        }
        // The others may have committed the release, and freed the address.
        let mut narrowing = Narrowing::default();
        narrowing.by_log([&release]);
        gate.update(&cluster.table, Unconfirmed { narrowing, log_changes: 1 });
        assert_eq!(record(&mut gate, &bind(address, number)), Err(Refusal::NotWhileIsolated));
        assert!(!is_offered(&gate, number));
    }
}
