//! The relation between log time and wall time, over the life of the log.

use crate::{LogTime, PastTime, Timestamp};
use serde::{Deserialize, Serialize};

/// How far the wall clock was ahead of the log's time, for each part of the log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WallClock {
    /// The beginning of each part by the log's time, and the difference in milliseconds.
    steps: Vec<(Timestamp, i64)>,
}

/// A change of the difference begins another part only if it is larger, in milliseconds.
const STEP_MILLIS: u64 = 1000;
/// The part of the log's time that stands for a time at which it stood still, in milliseconds.
const SPREAD_MILLIS: i64 = 1000;
/// The most parts that are kept. The oldest ones are deleted.
const STEPS_LEN_MAX: usize = 1024;

impl WallClock {
    /// Returns the time at which a restored log continues. `last` is that of its last entry.
    ///
    /// Merged transactions from the gap are spread over the second before this time. That second
    /// must follow the backup, or the backup's last transactions would look newer than them.
    // [AV-T1] Apart from that second, the log's time has stood still.
    pub fn after_restore(last: LogTime, wall: Timestamp) -> LogTime {
        let elapsed = wall.millis_since(last.wall).clamp(0, SPREAD_MILLIS);
        LogTime { at: last.at.plus_millis(elapsed), wall }
    }

    /// True if this time of an entry begins another part.
    pub(crate) fn has_stepped(&self, time: LogTime) -> bool {
        let difference = time.wall.millis_since(time.at);
        self.steps.last().is_none_or(|(_, known)| known.abs_diff(difference) > STEP_MILLIS)
    }

    /// Begins another part with this time of an entry.
    pub(crate) fn step(&mut self, time: LogTime) {
        if self.steps.len() >= STEPS_LEN_MAX {
            self.steps.remove(0);
        }
        self.steps.push((time.at, time.wall.millis_since(time.at)));
    }

    /// Converts a moment of the log's time to the wall-clock time that it had.
    pub fn wall_of(&self, moment: Timestamp) -> Timestamp {
        let after = self.steps.partition_point(|(begin, _)| *begin <= moment);
        let step = self.steps.get(after.saturating_sub(1));
        moment.plus_millis(step.map_or(0, |(_, difference)| *difference))
    }

    /// Converts a past time to the wall time that the leader's clock showed then.
    pub(crate) fn recorded_time_of(&self, time: PastTime) -> Timestamp {
        self.wall_of(time.log_time()).plus_millis(-time.millis_before())
    }

    /// The present difference between wall time and log time, in milliseconds.
    pub fn offset_millis(&self) -> i64 {
        self.steps.last().map_or(0, |(_, difference)| *difference)
    }

    /// Converts a deadline to wall time. It moves with each outage until it has passed.
    ///
    /// The log time never runs faster than real time. So if the difference was larger in the past,
    /// a clock has been corrected since, and the present difference counts.
    pub fn deadline(&self, moment: Timestamp) -> Timestamp {
        self.wall_of(moment).min(moment.plus_millis(self.offset_millis()))
    }

    /// Converts a past time to wall time. Later outages do not move it.
    // [AV-T4]
    pub fn time_of(&self, time: PastTime) -> Timestamp {
        self.deadline(time.log_time()).plus_millis(-time.millis_before())
    }

    /// For how many milliseconds the log time has stood still since a past time.
    pub fn outage_millis_since(&self, time: PastTime) -> i64 {
        time.log_time().plus_millis(self.offset_millis()).millis_since(self.time_of(time))
    }

    /// The inverse of [`WallClock::time_of`]. A time within an outage is rounded down to a second.
    // [AV-T2]
    pub(crate) fn past_time_of(&self, wall: Timestamp, now: LogTime) -> PastTime {
        let earliest = now.from_wall(wall);
        let mut moment = earliest;
        for pair in self.steps.windows(2).rev() {
            let ((_, difference_before), (begin, _)) = (pair[0], pair[1]);
            if moment >= begin {
                break;
            }
            moment = wall.plus_millis(difference_before.saturating_neg());
            if moment >= begin {
                let millis = self.deadline(begin).0.saturating_sub(wall.0);
                return PastTime::before(begin, millis.div_ceil(1000)).max(PastTime::at(earliest));
            }
        }
        PastTime::at(moment.max(earliest))
    }

    /// [`WallClock::past_time_of`] for version 8, which spreads the times of an outage over the
    /// second before the log continued. They keep their order, but look as old as the outage.
    pub(crate) fn moment_of(&self, wall: Timestamp, now: LogTime) -> Timestamp {
        // The log's time never runs faster than real time, so this is a lower bound.
        let earliest = now.from_wall(wall);
        let mut moment = earliest;
        for pair in self.steps.windows(2).rev() {
            let ((_, difference_before), (begin, difference)) = (pair[0], pair[1]);
            if moment >= begin {
                break;
            }
            moment = wall.plus_millis(difference_before.saturating_neg());
            let first = begin.plus_millis(-SPREAD_MILLIS);
            if moment > first {
                let still = i128::from(difference.saturating_sub(difference_before).max(0));
                let spread = i128::from(SPREAD_MILLIS);
                let millis = i128::from(moment.millis_since(first)) * spread / (spread + still);
                moment = first.plus_millis(millis.min(spread) as i64);
            }
        }
        moment.max(earliest)
    }

    /// Returns the earliest time that a leader's wall clock has shown during the `seconds` of the
    /// log's time before `now`. A record with an earlier wall time is older than that, whichever
    /// clocks were wrong meanwhile.
    // [AV-T1] No wall clock deletes anything.
    pub fn earliest_within(&self, seconds: u32, now: Timestamp) -> Timestamp {
        let since = now.plus_millis(-i64::from(seconds) * 1000);
        let later = &self.steps[self.steps.partition_point(|(begin, _)| *begin <= since)..];
        let first = if later.len() < self.steps.len() {
            self.wall_of(since)
        } else if self.steps.len() >= STEPS_LEN_MAX {
            // The part of that moment was deleted, and the oldest one left may be a wrong clock's.
            since.plus_millis(later.iter().map(|(_, difference)| *difference).min().unwrap_or(0))
        } else {
            // The log is not that old.
            Timestamp(0)
        };
        let beginnings = later.iter().map(|(begin, difference)| begin.plus_millis(*difference));
        beginnings.fold(first, Timestamp::min)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_has_the_wall_time_of_its_own_part() {
        let mut clock = WallClock::default();
        // The log stands still for a minute, then a clock is set back by ten.
        for (at, wall) in [(1_000, 1_000), (2_000, 2_400), (3_000, 63_000), (4_000, 4_000)] {
            let time = LogTime { at: Timestamp(at), wall: Timestamp(wall) };
            if clock.has_stepped(time) {
                clock.step(time);
            }
        }
        let check = |moment: u64, wall: u64| {
            assert_eq!(clock.wall_of(Timestamp(moment)), Timestamp(wall), "{moment}");
        };
        check(500, 500);
        check(2_900, 2_900);
        check(3_500, 63_500);
        check(4_100, 4_100);
        assert_eq!(clock.wall_of(Timestamp::NEVER), Timestamp::NEVER);
    }

    // proves [AV-T2]
    #[test]
    fn a_wall_time_is_converted_across_outages_and_wrong_clocks() {
        // Pairs of log time and wall time, in seconds. The last pair is the present.
        let moment = |parts: &[(u64, u64)], wall: u64| {
            let (clock, now) = clock_with(parts);
            clock.moment_of(Timestamp::from_seconds(wall), now).seconds()
        };
        let outage = [(1000, 1000), (1500, 1560), (1600, 1660)];
        assert_eq!([1400, 1530, 1570].map(|wall| moment(&outage, wall)), [1400, 1499, 1510]);
        assert_eq!(moment(&[(1000, 1000), (1500, 9000), (1600, 1600)], 1400), 1400, "corrected");
        assert_eq!(moment(&[(1000, 9000), (1600, 1600)], 1400), 1400, "set back");
    }

    /// A clock with these pairs of log time and wall time, in seconds, and the last pair.
    fn clock_with(parts: &[(u64, u64)]) -> (WallClock, LogTime) {
        let (mut clock, mut now) = (WallClock::default(), LogTime::default());
        for (at, wall) in parts {
            let [at, wall] = [*at, *wall].map(Timestamp::from_seconds);
            now = LogTime { at, wall };
            if clock.has_stepped(now) {
                clock.step(now);
            }
        }
        (clock, now)
    }

    // proves [AV-T2] [AV-T4]
    #[test]
    fn a_past_time_survives_outages_before_and_after_it() {
        let parts = [(1000, 1000), (1500, 2100), (1600, 2200), (1700, 9000), (1800, 9100)];
        let ((clock, now), (later, _)) = (clock_with(&parts[..3]), clock_with(&parts));
        let mut previous = PastTime::default();
        for wall in (900..2200).map(Timestamp::from_seconds) {
            let time = clock.past_time_of(wall, now);
            assert_eq!((clock.time_of(time), later.time_of(time)), (wall, wall));
            assert!(std::mem::replace(&mut previous, time) < time);
        }
    }

    // proves [AV-T4]
    #[test]
    fn a_corrected_clock_leaves_no_past_time_in_the_future() {
        let shown = |parts: &[(u64, u64)], moment| {
            clock_with(parts).0.time_of(PastTime::at(Timestamp::from_seconds(moment))).seconds()
        };
        let ahead = [(1000, 1000), (1500, 9000), (1600, 1600)];
        assert_eq!([1400, 1550].map(|moment| shown(&ahead, moment)), [1400, 1550]);
        assert_eq!(shown(&[(1000, 1000), (1500, 5), (1600, 1660)], 1400), 1400);
    }

    // proves [AV-T2]
    #[test]
    fn transactions_keep_their_order_while_the_log_stands_still() {
        let time = |at, wall| {
            let [at, wall] = [at, wall].map(Timestamp::from_seconds);
            LogTime { at, wall }
        };
        let mut clock = WallClock::default();
        clock.step(time(1000, 1000));
        clock.step(time(1500, 2100));
        let walls = (1490..2110).map(Timestamp::from_seconds);
        let moments: Vec<_> = walls.map(|wall| clock.moment_of(wall, time(1600, 2200))).collect();
        assert!(moments.is_sorted_by(|one, next| one < next), "{moments:?}");
    }

    // proves [AV-T1]
    #[test]
    fn no_wrong_clock_makes_a_record_look_old() {
        // Times of the log and of the wall clock, in seconds. The last 100 s before 2000 are kept.
        let earliest = |parts: &[(u64, u64)]| {
            let mut clock = WallClock::default();
            for (at, wall) in parts {
                let (at, wall) = (Timestamp::from_seconds(*at), Timestamp::from_seconds(*wall));
                clock.step(LogTime { at, wall });
            }
            clock.earliest_within(100, Timestamp::from_seconds(2000)).seconds()
        };
        assert_eq!(earliest(&[(1000, 1000)]), 1900);
        assert_eq!(earliest(&[(1000, 1000), (1500, 1560)]), 1960, "after an outage");
        assert_eq!(earliest(&[(1000, 1000), (1990, 9000)]), 1900, "ahead now");
        assert_eq!(earliest(&[(1000, 9000), (1950, 1950)]), 1950, "ahead then");
        assert_eq!(earliest(&[(1000, 9000), (1950, 1950), (1960, 9960)]), 1950, "right between");
        assert_eq!(earliest(&[(1000, 1000), (1950, 5), (1960, 1960)]), 5, "behind between");
        assert_eq!(earliest(&[(1950, 9000)]), 0, "a young log");
        let in_turns = (0..=STEPS_LEN_MAX as u64).map(|turn| (1950, 1950 + turn % 2 * 7000));
        assert_eq!(earliest(&in_turns.collect::<Vec<_>>()), 1900, "more parts than are kept");
    }
}
