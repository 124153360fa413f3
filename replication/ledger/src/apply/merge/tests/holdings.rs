//! The history and the events after a merge. Times are seconds of the wall clock since the start.

use super::*;
use crate::{
    Details, Event, FirstTransaction, HeldSince, Holding, ImportedLease, LeaseEnd, Ownership,
    Version,
};

impl Cluster {
    /// Client 1 has .1 until second 3,603. B is lost from second 3,000 on.
    fn without_b() -> Cluster {
        let mut cluster = Cluster::new();
        cluster.commit(A, Command::RaiseVersion { version: HeldSince::SINCE });
        cluster.now = NOW + 3000;
        cluster.commit(A, Command::ContactLost { member: B });
        cluster.table.events.clear();
        cluster
    }

    fn expire_at(&mut self, seconds: u64, address: u8) {
        self.now = NOW + seconds;
        let outcome = self.commit(A, Command::Expire { addresses: vec![ip(address)] });
        assert_eq!(outcome, Outcome::Done { count: 1 });
    }

    fn free_with_b(&mut self, address: u8) {
        self.commit(B, Command::ContactRestored { member: B, session: Session(1) });
        self.commit(A, Command::Settle { indexes: vec![(A, self.index), (B, self.index)] });
        let outcome = self.commit(A, Command::Free { addresses: vec![ip(address)] });
        assert_eq!(outcome, Outcome::Done { count: 1 });
    }

    /// Merges a record of B, which has run for `ran_seconds` and was off for `off_seconds`.
    fn merge_after(&mut self, record: JournalRecord, ran_seconds: u64, off_seconds: u64) {
        let (follows, sent_at, off_millis) =
            (record.sequence - 1, ran(ran_seconds), off_seconds * 1000);
        let merge = Merge { record, follows, sent_at, is_over: false, off_millis, sent_wall: None };
        self.commit(B, Command::Merge(Box::new(merge)));
    }

    fn lease_events(&self) -> Vec<(Option<LeaseEnd>, u64, u64)> {
        let events = self.table.events.iter().filter_map(|(_, event)| match event {
            Event::LeaseBegan(holding) => Some((None, holding)),
            Event::LeaseEnded(holding, why) => Some((Some(*why), holding)),
            _ => None,
        });
        events.map(|(why, holding)| (why, times(holding).0, times(holding).1)).collect()
    }
}

fn times(holding: &Holding) -> (u64, u64) {
    (holding.begin.seconds() - NOW, holding.end.seconds() - NOW)
}

/// A record of B for a client whose transactions were from `first` to `last`.
fn journaled(
    cluster: &Cluster,
    address: u8,
    (first, last): (u64, u64),
    until: u64,
) -> JournalRecord {
    JournalRecord {
        cltt: ran(last),
        first: Some(FirstTransaction { at: ran(first), ..FirstTransaction::default() }),
        details: Details::default(),
        ..promise(cluster, B, address, address, until)
    }
}

fn released(record: JournalRecord) -> JournalRecord {
    JournalRecord { kind: JournalKind::Release, until: record.cltt, ..record }
}

// proves [AV-J3]
#[test]
fn a_lease_that_a_lost_server_has_renewed_never_ends() {
    let mut cluster = Cluster::without_b();
    let record = journaled(&cluster, 1, (3100, 3500), 6000);
    cluster.expire_at(3700, 1);
    assert_eq!(cluster.merge(record), Merged::Active);
    assert_eq!(cluster.lease_events(), []);
    cluster.commit(B, Command::ContactRestored { member: B, session: Session(1) });
    cluster.expire_at(6100, 1);
    assert_eq!(cluster.lease_events(), [(Some(LeaseEnd::Expired), 0, 6000)]);
}

// proves [AV-J3]
#[test]
fn an_expiry_that_has_waited_is_published_once() {
    let expired = (Some(LeaseEnd::Expired), 0, 3603);
    let mut cluster = Cluster::without_b();
    cluster.expire_at(3700, 1);
    assert_eq!(cluster.lease_events(), []);
    cluster.free_with_b(1);
    assert_eq!(cluster.lease_events(), [expired]);
    cluster.bind(A, 1, 2);
    assert_eq!(cluster.lease_events(), [expired, (None, 3700, 7303)]);

    let mut cluster = Cluster::without_b();
    cluster.expire_at(3700, 1);
    cluster.bind(A, 1, 1);
    assert_eq!(cluster.lease_events(), [expired, (None, 3700, 7303)]);
}

// proves [AV-J2]
#[test]
fn a_release_that_comes_after_the_expiry_ends_the_holding() {
    let mut cluster = Cluster::without_b();
    let record = released(journaled(&cluster, 1, (3100, 3900), 0));
    cluster.expire_at(3700, 1);
    cluster.now = NOW + 4000;
    assert_eq!(cluster.merge(record), Merged::History);
    cluster.free_with_b(1);
    assert_eq!(cluster.lease_events(), [(Some(LeaseEnd::Released), 0, 3900)]);
}

// proves [AV-J2]
#[test]
fn renewals_between_two_committed_holdings_are_in_the_history() {
    for is_released in [false, true] {
        let mut cluster = Cluster::without_b();
        let record = journaled(&cluster, 1, (3100, 3900), 6000);
        cluster.expire_at(3700, 1);
        cluster.now = NOW + 4000;
        cluster.bind(A, 1, 1);
        cluster.table.events.clear();
        cluster.merge(if is_released { released(record) } else { record });
        let end = if is_released { 3900 } else { 4000 };
        assert_eq!(cluster.table.holdings.iter().map(times).collect::<Vec<_>>(), [(3100, end)]);
        assert_eq!(cluster.lease_events(), [], "the lease goes on");
    }
}

// proves [AV-J2]
#[test]
fn times_are_true_although_the_log_stood_still_and_the_member_was_off() {
    let mut cluster = Cluster::without_b();
    // B is off for a day, from second 3,500 on. The log's time stands still from second 3,000 on.
    cluster.ahead = 500 + 86_400;
    let running =
        JournalRecord { off_millis: 86_400_000, ..journaled(&cluster, 5, (3100, 3500), 3600) };
    cluster.merge_after(running, 3500, 86_400);
    cluster.merge_after(released(journaled(&cluster, 6, (3200, 3300), 0)), 3500, 86_400);
    cluster.merge_after(journaled(&cluster, 7, (3200, 3300), 3400), 3500, 86_400);
    cluster.commit(B, Command::ContactRestored { member: B, session: Session(1) });
    cluster.expire_at(3101, 7);
    cluster.expire_at(3101, 5);
    let (released, expired) = (Some(LeaseEnd::Released), Some(LeaseEnd::Expired));
    let ends = cluster.lease_events().into_iter().filter(|(why, ..)| why.is_some());
    let expected = [(released, 3200, 3300), (expired, 3200, 3400), (expired, 3100, 90_000)];
    assert_eq!(ends.collect::<Vec<_>>(), expected);
}

#[test]
fn a_move_to_another_line_during_an_isolation_begins_another_holding() {
    let mut cluster = Cluster::without_b();
    let record = journaled(&cluster, 1, (3100, 3200), 6000);
    cluster.now = NOW + 3300;
    cluster.merge(JournalRecord { details: Details::relayed(vec![1, 1, 9].into()), ..record });
    assert_eq!(cluster.lease_events(), [(Some(LeaseEnd::Moved), 0, 3100), (None, 3100, 6000)]);
}

// proves [AV-J2]
#[test]
fn a_visit_to_another_line_lasts_until_the_client_is_heard_on_its_first_one() {
    let mut cluster = Cluster::without_b();
    cluster.commit(A, Command::RaiseVersion { version: Version(8) });
    let record = journaled(&cluster, 1, (3100, 3100), 6000);
    cluster.now = NOW + 3200;
    cluster.bind(A, 1, 1);
    cluster.now = NOW + 3300;
    cluster.merge(JournalRecord { details: Details::relayed(vec![1, 1, 9].into()), ..record });
    assert_eq!(Vec::from_iter(cluster.table.holdings.iter().map(times)), [(3100, 3200)]);
}

// proves [AV-J2]
#[test]
fn a_release_from_before_a_pause_does_not_end_a_holding_that_was_renewed_since() {
    let mut cluster = Cluster::without_b();
    let record = released(journaled(&cluster, 1, (3100, 3200), 0));
    cluster.now = NOW + 3500;
    cluster.bind(A, 1, 1);
    // B does not run from second 3,300 to second 7,300.
    cluster.now = NOW + 7300;
    cluster.merge_after(record, 3300, 4000);
    cluster.commit(B, Command::ContactRestored { member: B, session: Session(1) });
    cluster.expire_at(7301, 1);
    assert_eq!(cluster.lease_events(), [(Some(LeaseEnd::Expired), 0, 7103)]);
}

// proves [AV-I6]
#[test]
fn the_next_client_of_an_address_has_a_later_transaction_than_the_former_one() {
    type Takes = fn(&mut Cluster, MemberId);
    let merged: Takes = |cluster, owner| {
        let record = promise(cluster, owner, 1, 5, 9000);
        cluster.merge_after(record, 5000, 0);
    };
    let released: Takes = |cluster, owner| {
        let kind = JournalKind::Release;
        let record = JournalRecord { kind, ..promise(cluster, owner, 1, 5, 9000) };
        cluster.merge_after(record, 5000, 0);
    };
    let imported: Takes = |cluster, _| {
        let ranges = vec![KeyRange::one(ip(1))];
        cluster.commit(A, Command::AnnounceImport(ranges));
        let indexes = vec![(A, cluster.index), (B, cluster.index)];
        cluster.commit(A, Command::Settle { indexes });
        let lease =
            ImportedLease { bind: bind_of(1, 5), seen_seconds_ago: 5000, is_declined: false };
        cluster.commit(A, Command::ImportLeases(vec![lease]));
    };
    for takes in [merged, released, imported] {
        let mut cluster = Cluster::without_b();
        cluster.expire_at(3604, 1);
        cluster.free_with_b(1);
        let former = cluster.table.binding(ip(1)).expect("a free address keeps its record").cltt;
        let Some(Ownership::Owned(owner)) = cluster.table.globals().ownership.of(ip(1)) else {
            panic!("a free address has an owner");
        };
        takes(&mut cluster, owner);
        let binding = cluster.table.binding(ip(1)).expect("it is taken");
        assert_eq!((&binding.client, binding.cltt), (&client(5), former.next()));
    }
}

fn circuit(number: u8) -> Details {
    Details::relayed(vec![1, 1, number].into())
}

// proves [AV-T2]
#[test]
fn a_server_that_was_off_does_not_move_a_client_back_to_its_old_line() {
    // Entries of version 7 must replay as 0.2.0 applied them.
    for (version, expected) in [(7, 1), (8, 2)] {
        let mut cluster = Cluster::without_b();
        cluster.commit(A, Command::RaiseVersion { version: Version(version) });
        let old =
            JournalRecord { details: circuit(1), ..journaled(&cluster, 1, (3005, 3005), 6605) };
        cluster.now = NOW + 3020;
        cluster.commit(A, Command::Bind(Box::new(Bind { details: circuit(2), ..bind_of(1, 1) })));
        cluster.now = NOW + 3100;
        cluster.merge_after(old, 3010, 90);
        let binding = cluster.table.binding(ip(1)).expect("it is leased");
        assert_eq!(binding.details, circuit(expected), "version {version}");
        assert_eq!(binding.until.seconds(), NOW + 6695, "the end may be late");
    }
}

// proves [AV-T2]
#[test]
fn the_newer_of_two_journals_wins_if_the_server_that_was_off_leads() {
    for is_old_first in [true, false] {
        let mut cluster = Cluster::without_b();
        cluster.commit(A, Command::RaiseVersion { version: Version(8) });
        let old =
            JournalRecord { details: circuit(1), ..journaled(&cluster, 1, (3005, 3005), 6605) };
        let new = JournalRecord {
            member: A,
            details: circuit(2),
            ..journaled(&cluster, 1, (3020, 3020), 6620)
        };
        // The lease clock of B stood still for 90 s, and now gives the log its time.
        (cluster.now, cluster.ahead) = (NOW + 3010, 90);
        let mut merges = [(old, 3010, 90), (new, 3100, 0)];
        merges.rotate_left(usize::from(!is_old_first));
        for (record, ran_seconds, off_seconds) in merges {
            cluster.merge_after(record, ran_seconds, off_seconds);
        }
        assert_eq!(cluster.table.binding(ip(1)).map(|it| &it.details), Some(&circuit(2)));
    }
}

// proves [AV-T2] [AV-T4]
#[test]
fn a_transaction_during_an_outage_of_the_log_keeps_its_true_time() {
    // Entries of version 8 must replay as 0.3.0 applied them.
    for (version, expected) in [(8, [3009, 2510]), (9, [3500, 3100])] {
        let mut cluster = Cluster::without_b();
        cluster.commit(A, Command::RaiseVersion { version: Version(version) });
        (cluster.now, cluster.ahead) = (NOW + 3010, 590);
        let record = journaled(&cluster, 5, (3100, 3500), 6600);
        cluster.merge_after(JournalRecord { since: ran(3100), ..record }, 3600, 0);
        cluster.merge_after(released(journaled(&cluster, 6, (3200, 3300), 0)), 3600, 0);
        // A later outage moves nothing.
        (cluster.now, cluster.ahead) = (NOW + 3020, 9000);
        cluster.commit(B, Command::ContactRestored { member: B, session: Session(1) });
        let shown = |time| cluster.table.globals().wall_clock.time_of(time).seconds() - NOW;
        let [leased, ended] = [5, 6].map(|last| cluster.table.binding(ip(last)).expect("merged"));
        assert_eq!([leased.cltt, leased.state_began()].map(shown), expected);
        assert_eq!(shown(ended.state_began()), shown(ended.cltt));
    }
}

// proves [AV-T2]
#[test]
fn records_of_one_journal_within_a_second_of_an_outage_keep_their_order() {
    let mut cluster = Cluster::without_b();
    cluster.commit(A, Command::RaiseVersion { version: Version(9) });
    let record = journaled(&cluster, 5, (3100, 3100), 6700);
    (cluster.now, cluster.ahead) = (NOW + 3010, 590);
    for line in 1..=4 {
        let (sequence, details) = (record.sequence + u64::from(line) - 1, circuit(line));
        let cltt = record.cltt.plus_millis(line.into());
        cluster.merge_after(JournalRecord { sequence, details, cltt, ..record.clone() }, 3600, 0);
    }
    let binding = cluster.table.binding(ip(5)).expect("it is leased");
    assert_eq!(binding.details, circuit(4));
    assert_eq!(cluster.table.globals().wall_clock.time_of(binding.cltt).seconds(), NOW + 3100);
}
