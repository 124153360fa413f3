//! What a member reports after a restart or an outage.

use super::tests::{A, B, IsolatedMember, applied, at, bind, client, ip};
use super::*;
use crate::journal::plan_merges;
use crate::{JournalGate, MemberView, UnappliedLeases};
use replication_ledger::{
    Batch, BindingTimes, Command, Details, LogTime, Present, Proposal, ReferenceTable, Version,
    apply,
};

fn batch(seconds: u64, member: MemberId, commands: Vec<Command>) -> Batch {
    let proposal = Proposal { member, session: Session(1), sequence: 100 + seconds, commands };
    Batch { log_time: LogTime::of(at(seconds).lease), proposals: vec![proposal] }
}

fn commit(table: &mut ReferenceTable, batch: Batch) {
    apply(table, table.globals().applied_index + 1, batch);
}

fn present(now: PromiseTime) -> Present {
    let running_offset_millis = Some(now.running.millis_since(RunningTime(now.lease.0)));
    Present { running_offset_millis, ..Present::at(now.lease) }
}

// proves [AV-I6]
#[test]
fn unapplied_leases_are_reported_but_permit_nothing() {
    let (mut table, index) = applied();
    let unicast_renewal = Bind { details: Details::default(), ..bind(1, 1) };
    let refused = bind(5, 7);
    let binds = [bind(3, 7), unicast_renewal, refused].map(|bind| Command::Bind(Box::new(bind)));
    let mut unapplied = UnappliedLeases::default();
    unapplied.add(&table, index + 1, &batch(10, A, binds.into()));
    let gate = JournalGate::new(A, Journal::default()).with_unapplied(unapplied);

    let view = gate.view(&table);
    assert!(view.binding(ip(3)).is_none() && view.bindings_of_client(&client(7)).count() == 0);
    let reported = view.for_queries();
    let found: Vec<_> = reported.bindings_of_remote_id(&[7]).map(|found| found.address).collect();
    assert_eq!(found, [ip(3)]);
    let all: Vec<_> = reported.bindings_from(ip(0)).map(|found| found.address).collect();
    assert_eq!(all, [1, 2, 3, 5].map(ip));
    assert_eq!(reported.bindings_changed_after((0, ip(0))).count(), 4);
    let renewed = reported.bindings_of_remote_id(&[1]).map(|found| found.cltt.log_time());
    assert_eq!(renewed.collect::<Vec<_>>(), [at(10).lease], "it keeps its option 82");

    // Another leader has replaced the entry.
    commit(&mut table, batch(20, B, Vec::new()));
    assert!(gate.view(&table).for_queries().binding(ip(3)).is_none());
}

// proves [AV-T2]
#[test]
fn a_record_ends_by_the_running_time_and_not_before_a_committed_promise() {
    let mut member = IsolatedMember::new(&[], vec![]);
    member.promise(&Bind { lease_seconds: 100, ..bind(3, 7) }, 10);
    let seconds_left = |member: &IsolatedMember, now: PromiseTime| {
        let view = MemberView::new(&member.table, &member.journal, A, None);
        let binding = view.binding(ip(3)).expect("bound");
        present(now).end_of(binding, &view).lease_seconds_left(now.lease)
    };
    assert_eq!(seconds_left(&member, at(10)), 100);
    assert_eq!(seconds_left(&member, PromiseTime { lease: at(5_000).lease, ..at(10) }), 100);

    let longer = Command::Bind(Box::new(Bind { lease_seconds: 1_005, ..bind(3, 7) }));
    commit(&mut member.table, batch(5, A, vec![longer]));
    assert_eq!(seconds_left(&member, at(10)), 1_000);
}

// proves [AV-T2] [AV-T4]
#[test]
fn a_short_renewal_after_an_outage_keeps_its_time_through_a_restart_and_a_slow_merge() {
    let mut member = IsolatedMember::new(&[], vec![]);
    for version in 7..=9 {
        let raise = Command::RaiseVersion { version: Version(version) };
        commit(&mut member.table, batch(version.into(), A, vec![raise]));
    }
    member.promise(&Bind { lease_seconds: 3_000, ..bind(3, 7) }, 10);
    let rebooted =
        |seconds| PromiseTime { off_millis: 600_000, wall: at(seconds + 600).wall, ..at(seconds) };
    let IsolatedMember { mut table, journal, isolated } = member;
    let short = Bind { lease_seconds: 60, ..bind(3, 7) };
    let renewed = isolated.promise(&table, &journal, &short, rebooted(30), PromiseLimit::Open);
    let record = renewed.expect("permitted").record;
    let last_transaction = |view: &MemberView<'_, ReferenceTable>| {
        let binding = view.binding(ip(3)).expect("bound");
        BindingTimes::of(binding, view).past(binding.cltt)
    };

    let journal = Journal::load(&table, [record.clone()].into_iter(), 2, rebooted(40));
    assert_eq!(last_transaction(&MemberView::new(&table, &journal, A, None)), rebooted(30).wall);

    // The merge reaches the leader 10 s after it was sent.
    commit(&mut table, batch(660, A, plan_merges([record], 0, rebooted(50))));
    assert_eq!(last_transaction(&MemberView::of_applied(&table)), rebooted(30).wall);
}

// proves [AV-T2]
#[test]
fn a_record_keeps_its_length_if_the_lease_clock_was_behind_the_previous_one() {
    let mut member = IsolatedMember::new(&[], vec![]);
    member.promise(&Bind { lease_seconds: 10, ..bind(3, 7) }, 50);
    let IsolatedMember { table, mut journal, isolated } = member;
    let behind = PromiseTime { lease: at(20).lease, ..at(55) };
    let renewal = Bind { lease_seconds: 100, ..bind(3, 7) };
    let renewed = isolated.promise(&table, &journal, &renewal, behind, PromiseLimit::Open);
    journal.take(&table, &renewed.expect("permitted").record, behind);

    let view = MemberView::new(&table, &journal, A, None);
    let end = present(at(55)).end_of(view.binding(ip(3)).expect("bound"), &view);
    assert_eq!(end.lease_seconds_left(at(55).lease), 100);
}

// proves [AV-T4]
#[test]
fn an_unapplied_lease_after_an_outage_of_the_log_is_newer_than_the_journal() {
    let mut member = IsolatedMember::new(&[], vec![]);
    member.promise(&bind(1, 1), 300);
    let mut entry = batch(10, B, vec![Command::Bind(Box::new(bind(1, 1)))]);
    entry.log_time.wall = at(310).wall;
    let mut unapplied = UnappliedLeases::default();
    unapplied.add(&member.table, member.table.globals().applied_index + 1, &entry);

    let gate = JournalGate::new(A, member.journal).with_unapplied(unapplied);
    let view = gate.view(&member.table);
    assert_eq!(view.for_queries().binding(ip(1)).map(|newest| newest.promised_by), Some(B));
}

// proves
#[test]
fn a_reader_of_changes_gets_each_address_once_while_the_journal_hides_newer_entries() {
    let mut member = IsolatedMember::new(&[], vec![]);
    for address in [1, 3, 4] {
        member.promise(&bind(address, address), 20);
    }
    for address in [3, 1] {
        let command = Command::Bind(Box::new(bind(address, address)));
        commit(&mut member.table, batch(10 - u64::from(address), A, vec![command]));
    }
    let (view, mut after) = (member.view(), (0, LeaseKey::FIRST));
    let one_by_one = std::iter::from_fn(|| {
        after = view.change_position(view.bindings_changed_after(after).next()?);
        Some(after.1)
    });
    assert_eq!(Vec::from_iter(one_by_one.take(10)), [4, 2, 5, 3, 1].map(ip));
}
