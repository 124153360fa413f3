//! Decides whether a quorum is in contact, and whether it works.
//!
//! A leader whose disk hangs still sends heartbeats, but nothing can be committed. A member that
//! relied only on heartbeats would wait for it forever. So there are two questions. A quorum is *in
//! contact* if a majority confirmed its leader less than a second ago. It *works* while new entries
//! are applied here. After a failure, it is trusted again only when the log has moved steadily for
//! some time (AV-D1 and AV-D3).

use crate::authority::BootTime;
use crate::limits;

/// The quorum, as this member sees it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Quorum {
    /// The latest moment at which a leader provably had a quorum.
    contact_at: Option<BootTime>,
    /// The beginning of the present contact.
    contact_since: BootTime,
    /// The last moment of a contact, even if that is forgotten; at first the member's start.
    away_since: BootTime,
    /// The newest applied index, and when it was first seen.
    applied: (u64, BootTime),
    /// The moment since which the log has moved without a long gap.
    steady_since: BootTime,
    failure: Option<Failure>,
    /// The patience with the most distant voter. News of a quorum take two exchanges: that of the
    /// leader with the voters, and that of this member with the leader.
    pub(crate) patience_millis: i64,
}

/// The newest failure of a quorum that was in contact.
#[derive(Clone, Copy, Debug)]
struct Failure {
    at: BootTime,
    /// The number of failures, each within ten minutes of the one before.
    count: u32,
}

impl Quorum {
    pub(crate) fn new(now: BootTime) -> Quorum {
        Quorum {
            contact_at: None,
            contact_since: now,
            away_since: now,
            applied: (0, now),
            steady_since: now,
            failure: None,
            patience_millis: 0,
        }
    }

    /// Notes that a leader had a quorum at the moment `at`.
    pub(crate) fn had_contact(&mut self, at: BootTime, now: BootTime) {
        if !self.is_in_contact(now) {
            self.contact_since = now;
        }
        self.contact_at = self.contact_at.max(Some(at.min(now)));
        self.away_since = self.away_since.max(at.min(now));
    }

    /// Forgets the contact, because a majority is known to be down.
    pub(crate) fn forget_contact(&mut self) {
        self.contact_at = None;
    }

    /// Forgets the contact after a pause of the machine. The time away begins now: nothing could
    /// arrive during the pause.
    pub(crate) fn paused(&mut self, now: BootTime) {
        (self.contact_at, self.away_since) = (None, now);
    }

    /// Notes the index up to which the log is applied here now.
    pub(crate) fn observe(&mut self, applied_index: u64, now: BootTime) {
        let (index, at) = self.applied;
        if applied_index != index {
            if now.millis_since(at) > limits::STEADY_GAP_MILLIS + self.patience_millis {
                self.steady_since = now;
            }
            self.applied = (applied_index, now);
            // [AV-D3] Ten minutes after a failure, the next new entry is enough. While one member
            // of a pair stays isolated, no address becomes free.
            if self
                .failure
                .is_some_and(|failure| now.millis_since(failure.at) >= limits::DISTRUST_MILLIS_MAX)
            {
                self.failure = None;
            }
        }
    }

    /// True if a leader had a quorum less than 1 s ago.
    pub(crate) fn is_in_contact(&self, now: BootTime) -> bool {
        let delay = limits::ISOLATION_DELAY_MILLIS + 2 * self.patience_millis;
        self.contact_at.is_some_and(|at| now.millis_since(at) < delay)
    }

    /// Milliseconds since the last contact with a quorum, or since the member's start or last pause
    /// if there was none.
    pub(crate) fn away_millis(&self, now: BootTime) -> i64 {
        now.millis_since(self.away_since)
    }

    /// True if new entries are applied here.
    // [AV-D1] A quorum works only while the log moves: the leader writes an entry about every 500
    // ms.
    pub(crate) fn works(&self, now: BootTime) -> bool {
        let moved_at = self.applied.1.max(self.contact_since);
        now.millis_since(moved_at) < limits::LOG_STANDSTILL_MILLIS + 2 * self.patience_millis
    }

    /// Notes that the quorum was in contact, but committed nothing, or not this member's return.
    pub(crate) fn failed(&mut self, now: BootTime) {
        let count = match self.failure {
            Some(before) if now.millis_since(before.at) < limits::DISTRUST_MILLIS_MAX => {
                before.count.saturating_add(1)
            }
            _ => 1,
        };
        self.failure = Some(Failure { at: now, count });
        self.steady_since = now;
    }

    /// True if an isolated member should return to this quorum.
    // [AV-D3] After a failure, the log must have moved for some time without a long gap. Otherwise
    // the member would change its mode again and again, and refuse clients each time.
    pub(crate) fn is_trusted(&self, now: BootTime) -> bool {
        let Some(failure) = self.failure else { return true };
        let is_moving =
            now.millis_since(self.applied.1) <= limits::STEADY_GAP_MILLIS + self.patience_millis;
        let needed = doubled(limits::STEADY_MILLIS, failure.count, limits::STEADY_MILLIS_MAX);
        is_moving && self.applied.1 > failure.at && now.millis_since(self.steady_since) >= needed
    }

    /// The timeout for one step of a return, in milliseconds.
    pub(crate) fn return_millis(&self, may_isolate: bool) -> i64 {
        let count = self.failure.map_or(1, |failure| failure.count);
        let max = match may_isolate {
            true => limits::RETURN_WITH_AUTHORITY_MILLIS_MAX,
            false => limits::RETURN_MILLIS_MAX,
        };
        doubled(limits::RETURN_MILLIS, count, max) + 2 * self.patience_millis
    }
}

/// Doubles a time for each failure after the first, up to `max`.
fn doubled(millis: i64, failures: u32, max: i64) -> i64 {
    let doublings = failures.saturating_sub(1).min(16);
    (millis << doublings).min(max)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A quorum that is in contact from 0 on, with an entry every 500 ms until `last_entry_at`.
    fn moving(last_entry_at: i64) -> Quorum {
        let mut quorum = Quorum::new(BootTime(0));
        for (index, at) in (0..=last_entry_at).step_by(500).enumerate() {
            quorum.had_contact(BootTime(at), BootTime(at));
            quorum.observe(index as u64 + 1, BootTime(at));
        }
        quorum
    }

    // proves [AV-D1]
    #[test]
    fn a_quorum_whose_log_stands_still_does_not_work() {
        let mut quorum = moving(3_000);
        for at in [3_900, 4_800] {
            quorum.had_contact(BootTime(at), BootTime(at));
        }
        assert!(quorum.works(BootTime(4_999)) && quorum.is_in_contact(BootTime(4_999)));
        assert!(!quorum.works(BootTime(5_000)), "heartbeats alone are not enough");
        // A contact that has just begun gets 2 s as well.
        let mut quorum = moving(0);
        quorum.had_contact(BootTime(9_000), BootTime(9_000));
        assert!(quorum.works(BootTime(10_999)) && !quorum.works(BootTime(11_000)));
    }

    // proves [AV-D3]
    #[test]
    fn after_a_failure_the_log_must_move_steadily_and_longer_each_time() {
        let mut quorum = moving(1_000);
        assert!(quorum.is_trusted(BootTime(1_000)));
        let mut now = 3_000;
        // The first time takes 500 ms longer, because the next entry ends a gap of more than 1.5 s.
        for needed in [5_500, 10_000, 20_000, 40_000, 60_000, 60_000] {
            quorum.failed(BootTime(now));
            assert!(!quorum.is_trusted(BootTime(now)));
            let failed_at = now;
            while !quorum.is_trusted(BootTime(now)) {
                now += 500;
                quorum.observe(now as u64, BootTime(now));
            }
            assert_eq!(now - failed_at, needed);
        }
        assert_eq!([quorum.return_millis(true), quorum.return_millis(false)], [4_000, 16_000]);
    }

    // proves [AV-D3]
    #[test]
    fn a_gap_begins_the_time_anew_and_after_ten_minutes_one_entry_is_enough() {
        let mut quorum = moving(1_000);
        quorum.failed(BootTime(3_000));
        for at in [3_500, 4_500, 6_500, 7_500] {
            quorum.observe(at as u64, BootTime(at));
        }
        assert!(!quorum.is_trusted(BootTime(8_500)), "2 s without an entry began it anew at 6.5 s");
        quorum.observe(9_000, BootTime(603_000));
        assert!(quorum.is_trusted(BootTime(603_000)));
    }

    // proves [AV-E2]
    #[test]
    fn the_time_away_begins_with_the_last_contact_also_if_that_is_forgotten() {
        let mut quorum = moving(90_000);
        quorum.had_contact(BootTime(90_000), BootTime(90_000));
        quorum.forget_contact();
        assert_eq!(quorum.away_millis(BootTime(91_000)), 1_000);
        quorum.paused(BootTime(500_000));
        assert_eq!(quorum.away_millis(BootTime(500_500)), 500, "nothing could arrive meanwhile");
    }
}
