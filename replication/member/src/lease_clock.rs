//! The clocks by which leases are counted.
//!
//! A wall clock may be wrong when a machine starts, and may be set at any time. This must neither
//! end leases early nor keep them forever. So there are two other clocks, which run with the boot
//! clock:
//!
//! - The *lease clock* follows the log: it shows the log time of the newest applied entry, plus the
//!   boot time since its arrival (AV-T1). A leader writes its lease clock into new entries. So the log
//!   time never runs faster than real time, and stands still while no member runs.
//! - The *running time* shows for how long this machine has run, over all its boots. The journal
//!   uses it (AV-T2).
//!
//! Wall time counts only for the first time of a new log, and for how long the machine was off.

use crate::authority::BootTime;
use replication_ledger::{LogTime, RunningTime, Timestamp};
use serde::{Deserialize, Serialize};

/// The running time of a new member, about ten years. It is never negative, and a member must be able
/// to hand over transactions from before it joined or while it was off [AV-T2].
const FIRST_RUNNING_MILLIS: i64 = 3_650 * 86_400_000;

/// The clocks as a member stores them, together with its authority.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredClock {
    /// The boot in which this was stored.
    pub boot_id: u128,
    /// The moment of storing, on the clock of that boot.
    pub stored_at: BootTime,
    /// The lease clock at that moment.
    pub lease: Timestamp,
    /// Index of the newest entry that the lease clock has followed.
    pub followed: u64,
    /// The running time at that moment.
    pub running: RunningTime,
    /// For how many milliseconds the machine had been off, as of its last contact.
    pub off_millis: u64,
    /// The wall clock minus the running time at that contact.
    pub apart: i64,
}

/// A member's lease clock and running time.
#[derive(Clone, Copy, Debug)]
pub struct LeaseClock {
    boot_id: u128,
    /// The lease clock minus the boot clock, in milliseconds.
    lease_offset: i64,
    /// The running time minus the boot clock, in milliseconds.
    running_offset: i64,
    followed: u64,
    /// Index of the last entry in the log when the process started. Entries up to it are applied
    /// again, so their time is not the present one.
    replayed: u64,
    /// The moment of the stored clock, on the present boot clock.
    restored_at: BootTime,
    /// The member leads, so its own clock gives the log its time.
    leads: bool,
    /// For how many milliseconds the machine had been off at its last contact, and the wall clock
    /// minus the running time then. Both stay until the next contact. So a wall clock that is wrong
    /// meanwhile does no harm once it is corrected.
    off_at_contact: u64,
    apart: i64,
}

impl LeaseClock {
    /// Creates the clocks when the process starts. `log_end` is the index of the last entry in the
    /// log.
    pub fn start(
        boot_id: u128,
        now: BootTime,
        wall: Timestamp,
        stored: Option<StoredClock>,
        log_end: u64,
    ) -> LeaseClock {
        let Some(stored) = stored else {
            let lease_offset = offset(wall.0, now);
            let running_offset = FIRST_RUNNING_MILLIS.saturating_sub(now.0);
            let apart = offset(wall.0, BootTime(FIRST_RUNNING_MILLIS));
            return LeaseClock {
                boot_id,
                lease_offset,
                running_offset,
                followed: 0,
                replayed: log_end,
                restored_at: now,
                leads: false,
                off_at_contact: 0,
                apart,
            };
        };
        // In the same boot, both clocks have gone on. After a reboot, they continue from the stored
        // values.
        let since = match stored.boot_id == boot_id && stored.stored_at <= now {
            true => stored.stored_at,
            false => now,
        };
        LeaseClock {
            boot_id,
            lease_offset: offset(stored.lease.0, since),
            running_offset: offset(stored.running.0, since),
            followed: stored.followed,
            replayed: log_end,
            restored_at: since,
            leads: false,
            off_at_contact: stored.off_millis,
            apart: stored.apart,
        }
    }

    /// Sets the lease clock to the wall clock while no entry has ever had a time. After a start,
    /// entries may wait to be applied again: then the stored clock counts.
    pub fn begin(&mut self, now: BootTime, wall: Timestamp) {
        if self.followed == 0 {
            self.lease_offset = offset(wall.0, now);
        }
    }

    /// Follows an applied entry. An entry that is applied again after a start is older than now, so
    /// it moves the clock forward. It moves the clock back only if the stored clock was ahead of
    /// it: then the log has followed a leader with an earlier clock since.
    // [AV-T1] The clock shows the time of the newest applied entry, plus the boot time since its
    // arrival in the log.
    pub fn follow(&mut self, index: u64, time: LogTime, arrival: BootTime) {
        self.leads = false;
        if index > self.followed {
            // A clock that has followed no entry shows the wall clock, which says nothing here.
            let is_first = std::mem::replace(&mut self.followed, index) == 0;
            let of_entry = offset(time.at.0, arrival);
            self.lease_offset = match index > self.replayed || is_first {
                true => of_entry,
                false => {
                    let at_storing = offset(time.at.0, self.restored_at);
                    self.lease_offset.min(at_storing).max(of_entry)
                }
            };
        }
    }

    /// Follows an applied entry on a leader. The leader's own clock counts, unless an entry of an
    /// earlier leader is ahead of it. A new leader first follows the leaders before it.
    pub fn lead(&mut self, index: u64, time: LogTime, arrival: BootTime) {
        if !self.leads {
            self.follow(index, time, arrival);
            self.leads = true;
        }
        self.followed = self.followed.max(index);
        self.lease_offset = self.lease_offset.max(offset(time.at.0, arrival));
    }

    /// Notes that the member is in contact: the time for which the machine was off before is now
    /// final.
    pub fn settle(&mut self, now: BootTime, wall: Timestamp) {
        (self.off_at_contact, self.apart) = (self.off_millis(now, wall), self.apart(now, wall));
    }

    fn apart(&self, now: BootTime, wall: Timestamp) -> i64 {
        offset(wall.0, now).saturating_sub(self.running_offset)
    }

    /// For how many milliseconds this machine had been off, as of its last contact.
    pub fn contact_off_millis(&self) -> u64 {
        self.off_at_contact
    }

    /// The time by which leases are counted. It is never before `applied`, the time of the newest
    /// applied entry.
    pub fn lease(&self, now: BootTime, applied: LogTime) -> Timestamp {
        Timestamp(now.0.saturating_add(self.lease_offset).max(0) as u64).max(applied.at)
    }

    /// For how long this machine has run, over all its boots.
    pub fn running(&self, now: BootTime) -> RunningTime {
        RunningTime(now.0.saturating_add(self.running_offset).max(0) as u64)
    }

    /// For how many milliseconds this machine has been off, by the present wall clock.
    pub fn off_millis(&self, now: BootTime, wall: Timestamp) -> u64 {
        let off = self.apart(now, wall).saturating_sub(self.apart);
        self.off_at_contact.saturating_add_signed(off.max(0))
    }

    /// The clocks to store now.
    pub fn to_store(&self, now: BootTime, applied: LogTime) -> StoredClock {
        StoredClock {
            boot_id: self.boot_id,
            stored_at: now,
            lease: self.lease(now, applied),
            followed: self.followed,
            running: self.running(now),
            off_millis: self.off_at_contact,
            apart: self.apart,
        }
    }
}

fn offset(clock: u64, now: BootTime) -> i64 {
    i64::try_from(clock).unwrap_or(i64::MAX).saturating_sub(now.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    const WALL: u64 = 1_000_000;

    fn started(boot_id: u128, now: i64, wall: u64, stored: Option<StoredClock>) -> LeaseClock {
        LeaseClock::start(boot_id, BootTime(now), Timestamp(wall), stored, 0)
    }

    fn ran(millis: i64) -> RunningTime {
        RunningTime(0).plus_millis(FIRST_RUNNING_MILLIS + millis)
    }

    fn lease(clock: &LeaseClock, now: i64) -> u64 {
        clock.lease(BootTime(now), LogTime::default()).0
    }

    // proves [AV-T1]
    #[test]
    fn the_lease_clock_follows_the_log_and_no_wall_clock() {
        // The wall clock is a year ahead when the process starts.
        let mut clock = started(1, 500, WALL + 31_536_000_000, None);
        clock.follow(7, LogTime::of(Timestamp(WALL)), BootTime(1_000));
        assert_eq!(lease(&clock, 3_000), WALL + 2_000);
        clock.follow(7, LogTime::of(Timestamp(5)), BootTime(3_000));
        assert_eq!(lease(&clock, 3_000), WALL + 2_000, "it was followed already");
        clock.lead(7, LogTime::of(Timestamp(5)), BootTime(3_000));
        clock.lead(9, LogTime::of(Timestamp(5)), BootTime(3_000));
        clock.follow(9, LogTime::of(Timestamp(5)), BootTime(3_000));
        assert_eq!(lease(&clock, 3_000), WALL + 2_000, "a leader gives the time");
        clock.lead(9, LogTime::of(Timestamp(WALL + 2_500)), BootTime(3_000));
        assert_eq!(lease(&clock, 3_000), WALL + 2_500, "the leader before it was ahead");
        let mut restarted = LeaseClock { replayed: 11, ..clock };
        restarted.follow(10, LogTime::of(Timestamp(WALL + 2_000)), BootTime(3_000));
        assert_eq!(lease(&restarted, 3_000), WALL + 2_500, "it was in the log before");
        restarted.follow(11, LogTime::of(Timestamp(WALL - 50_000)), BootTime(3_000));
        assert_eq!(lease(&restarted, 3_000), WALL - 47_500, "the log had an earlier clock since");
        let applied = LogTime::of(Timestamp(WALL + 9_000));
        assert_eq!(clock.lease(BootTime(3_000), applied), Timestamp(WALL + 9_000));
    }

    // proves [AV-T2]
    #[test]
    fn both_clocks_go_on_after_a_restart_and_stand_still_while_the_machine_is_off() {
        let clock = started(1, 500, WALL, None);
        assert_eq!(clock.running(BootTime(600)), ran(100));
        let stored = clock.to_store(BootTime(600), LogTime::default());
        let off = |clock: &LeaseClock, now: i64, wall: u64| {
            clock.off_millis(BootTime(now), Timestamp(wall))
        };
        let same_boot = started(1, 800, WALL + 300, Some(stored));
        assert_eq!((lease(&same_boot, 800), off(&same_boot, 800, WALL + 300)), (WALL + 300, 0));
        assert_eq!(same_boot.running(BootTime(800)), ran(300));
        let rebooted = started(2, 50, WALL + 60_100, Some(stored));
        assert_eq!((lease(&rebooted, 50), off(&rebooted, 50, WALL + 60_100)), (WALL + 100, 60_000));
        // The wall clock was 30 s ahead at the start, and is now correct.
        assert_eq!(off(&rebooted, 1_050, WALL + 31_100), 30_000);
        assert_eq!(rebooted.running(BootTime(50)), ran(100));
    }

    #[test]
    fn only_a_log_without_times_begins_with_the_wall_clock() {
        let mut clock = started(1, 500, WALL, None);
        clock.begin(BootTime(600), Timestamp(WALL + 5_000));
        assert_eq!(lease(&clock, 600), WALL + 5_000);
        clock.follow(7, LogTime::of(Timestamp(WALL)), BootTime(700));
        let stored = clock.to_store(BootTime(700), LogTime::default());
        // After the restart, no entry is applied yet, and the wall clock is a day ahead.
        let mut rebooted = started(2, 50, WALL + 86_400_000, Some(stored));
        rebooted.begin(BootTime(60), Timestamp(WALL + 86_400_010));
        assert_eq!(lease(&rebooted, 60), WALL + 10);
    }

    // proves [AV-T1]
    #[test]
    fn a_clock_that_was_stored_before_its_first_entry_counts_for_nothing() {
        let stored =
            started(1, 500, WALL + 10_000, None).to_store(BootTime(500), LogTime::default());
        // The entry was made 300 ms later, and had not been applied when the process ended.
        let mut clock = LeaseClock::start(1, BootTime(900), Timestamp(WALL), Some(stored), 7);
        clock.follow(7, LogTime::of(Timestamp(WALL)), BootTime(900));
        assert_eq!(lease(&clock, 900), WALL);
    }

    // proves [AV-T3]
    #[test]
    fn a_pause_counts_as_time_off() {
        let mut clock = started(1, 500, WALL, None);
        clock.settle(BootTime(600), Timestamp(WALL + 100));
        assert_eq!(clock.off_millis(BootTime(700), Timestamp(WALL + 30_200)), 30_000);
        assert_eq!(lease(&clock, 700), WALL + 200, "it stood still");
    }
}
