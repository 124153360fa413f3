use super::*;
use replication_ledger::view::contract;
use replication_ledger::{
    BindingTimes, LedgerTable, LedgerView, PastTime, Present, ReferenceTable,
};

const START: u64 = 10_000_000;

/// A member whose wall clock is `ahead` seconds ahead of the cluster's.
struct Tracked {
    tracker: KnowledgeTracker,
    table: ReferenceTable,
    seconds: u64,
    ahead: i64,
    started: Timestamp,
    repair: Option<Repair>,
}

impl Tracked {
    fn serving(ahead: i64) -> Tracked {
        let tracker = KnowledgeTracker::start(StoredKnowledge::default(), 1, 0);
        let (table, started) = (ReferenceTable::default(), Timestamp::from_seconds(START));
        let mut member = Tracked { tracker, table, seconds: START, ahead, started, repair: None };
        member.turn(0, true);
        member
    }

    fn lease(&self) -> Timestamp {
        Timestamp::from_seconds(self.seconds)
    }

    fn own_wall(&self) -> Timestamp {
        self.lease().plus_millis(self.ahead * 1000)
    }

    /// Lets ten seconds pass, in which these entries are applied.
    fn turn(&mut self, entries: u64, is_serving: bool) {
        self.seconds += 10;
        let (lease, own_wall) = (self.lease(), self.own_wall());
        self.table.globals_mut().applied_index += entries;
        let (boot, globals, repair) = (BootTime(lease.0 as i64), self.table.globals(), self.repair);
        self.tracker.follow(&Turn { boot, own_wall, lease, is_serving, repair, globals });
    }

    /// Starts the process again. The wall clock has gained these seconds on the lease clock.
    fn restart(&mut self, boot_id: u128, gained: i64) {
        let (stored, applied) = (self.tracker.stored(), self.table.globals().applied_index);
        self.tracker = KnowledgeTracker::start(StoredKnowledge::clone(stored), boot_id, applied);
        (self.ahead, self.started) = (self.ahead + gained, self.lease());
        self.turn(0, false);
    }

    fn now(&self) -> Present {
        let clock = self.tracker.clock(self.table.globals(), self.started);
        clock.present(self.lease(), self.own_wall())
    }

    fn age(&self, moment: Timestamp) -> u32 {
        let (now, times) = (self.now(), BindingTimes::of(&contract::sample(), &self.table));
        now.wall.seconds_since(now.time_of(PastTime::at(moment), &times))
    }

    fn is_late(&self, index: u64, since: Timestamp) -> bool {
        let late = self.tracker.late_changes(self.now().wall).within(since..=Timestamp::NEVER);
        late.iter().any(|indexes| indexes.contains(&index))
    }
}

// proves [AV-T4]
#[test]
fn the_time_off_counts_whatever_the_constant_error_of_the_clock_is() {
    for ahead in [0, 7200, -7200] {
        let mut member = Tracked::serving(ahead);
        let granted = member.lease();
        member.restart(2, 600);
        assert_eq!(member.age(granted), 610);
        member.restart(2, 0);
        assert_eq!(member.age(granted), 620, "a restart of the process forgets nothing");
    }
}

// proves [AV-T4]
#[test]
fn a_clock_that_went_back_makes_records_older_only_after_a_reboot() {
    let mut member = Tracked::serving(0);
    let granted = member.lease();
    member.restart(1, -7200);
    assert_eq!(member.age(granted), 10);
    member.restart(2, 60);
    assert!(member.age(granted) > 86_400, "the length of the outage is unknown");
    assert_eq!(member.age(member.lease()), 0, "a transaction since the boot");
    member.ahead += 7200;
    assert_eq!(member.age(granted), 80, "the clock is corrected");
}

// proves [AV-I6]
#[test]
fn entries_that_a_member_has_missed_stay_late_across_restarts() {
    let mut member = Tracked::serving(0);
    member.turn(5, true);
    member.turn(0, false);
    let base_time = member.now().wall;
    member.turn(3, false);
    assert!(member.is_late(6, base_time), "it is still catching up");
    member.restart(1, 0);
    member.turn(2, true);
    member.turn(4, true);
    member.restart(1, 0);
    member.turn(0, true);
    let late: Vec<_> = (1..=14).filter(|index| member.is_late(*index, base_time)).collect();
    assert_eq!(late, [6, 7, 8, 9, 10]);
    assert!(!member.is_late(6, member.now().wall));
}

// proves [AV-F3] [AV-I6]
#[test]
fn a_lost_journal_is_remembered_beyond_a_resumption() {
    let (mut member, until) = (Tracked::serving(0), Timestamp(5_000));
    member.repair = Some(Repair::KeepsBack { until });
    member.turn(1, true);
    member.repair = None;
    member.restart(1, 0);
    assert!(member.tracker.journal_lost_at(Timestamp(4_999)).is_some());
    assert_eq!(member.tracker.journal_lost_at(until), None);
}
