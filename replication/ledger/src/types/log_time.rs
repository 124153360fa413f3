//! The time of the log, by which leases are counted [AV-Q6].

use serde::{Deserialize, Serialize};

/// Milliseconds since 1970-01-01 00:00:00 UTC.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Timestamp(pub u64);

impl Timestamp {
    /// A moment that never comes: the end of an infinite lease, which has 0xffffffff seconds (RFC
    /// 2131 §3.3).
    pub const NEVER: Timestamp = Timestamp(u64::MAX);

    /// The moment this many whole seconds after the beginning of 1970.
    pub fn from_seconds(seconds: u64) -> Timestamp {
        Timestamp(seconds.saturating_mul(1000))
    }

    /// Whole seconds since 1970, rounded down.
    pub fn seconds(self) -> u64 {
        self.0 / 1000
    }

    /// The moment `seconds` later. 0xffffffff seconds are infinity ([H-08]).
    pub fn plus_seconds(self, seconds: u32) -> Timestamp {
        if seconds == u32::MAX {
            return Timestamp::NEVER;
        }
        Timestamp(self.0.saturating_add(u64::from(seconds) * 1000))
    }

    /// Whole seconds from `earlier` to this moment, 0 if `earlier` is later. The result is
    /// 0xffffffff only if this moment never comes.
    pub fn seconds_since(self, earlier: Timestamp) -> u32 {
        if self == Timestamp::NEVER {
            return u32::MAX;
        }
        let seconds = self.0.saturating_sub(earlier.0) / 1000;
        u32::try_from(seconds).unwrap_or(u32::MAX - 1).min(u32::MAX - 1)
    }

    /// The end of a lease of `seconds` that begins at this moment. The client's clock may be slower
    /// than the log's, so the lease lasts 1/1000 longer here than the reply said.
    // [AV-Q6] No quartz clock is off by 1/1000, so a lease never ends here before it ends for its
    // client.
    pub fn lease_end(self, seconds: u32) -> Timestamp {
        if seconds == u32::MAX {
            return Timestamp::NEVER;
        }
        Timestamp(self.0.saturating_add(u64::from(seconds) * LEASE_MILLIS_PER_SECOND))
    }

    /// The seconds that are left of a lease at `now`, as its client counts them. This is the
    /// inverse of [`Timestamp::lease_end`].
    pub fn lease_seconds_left(self, now: Timestamp) -> u32 {
        if self == Timestamp::NEVER {
            return u32::MAX;
        }
        let seconds = self.0.saturating_sub(now.0) / LEASE_MILLIS_PER_SECOND;
        u32::try_from(seconds).unwrap_or(u32::MAX - 1).min(u32::MAX - 1)
    }

    /// The moment `millis` later, or earlier if `millis` is negative. [`Timestamp::NEVER`] does not
    /// change.
    pub fn plus_millis(self, millis: i64) -> Timestamp {
        match self {
            Timestamp::NEVER => Timestamp::NEVER,
            Timestamp(at) => Timestamp(at.saturating_add_signed(millis)),
        }
    }

    /// Milliseconds from `earlier` to this moment, negative if `earlier` is later.
    pub fn millis_since(self, earlier: Timestamp) -> i64 {
        // Only with [`Timestamp::NEVER`] the difference does not fit. It is then `i64::MAX`, even
        // if `earlier` is the one that never comes.
        i64::try_from(i128::from(self.0) - i128::from(earlier.0)).unwrap_or(i64::MAX)
    }
}

/// Milliseconds of the log's time for one second of a lease.
const LEASE_MILLIS_PER_SECOND: u64 = 1001;

/// The time of one log entry. The leader that proposes the entry sets it.
///
/// Leases are counted by `at`, which never goes back. It runs with the leader's boot clock, and so
/// never faster than real time. It stands still while no member runs, and nobody can set it. `wall`
/// is only for people and other machines.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogTime {
    /// The time by which leases are counted.
    pub at: Timestamp,
    /// The leader's wall clock at that moment. It may be wrong, and may go back from one entry to
    /// the next.
    pub wall: Timestamp,
}

impl LogTime {
    /// A log time whose two values are equal, as in a log whose time never stood still.
    pub fn of(now: Timestamp) -> LogTime {
        LogTime { at: now, wall: now }
    }

    /// This time, with `at` raised to that of `previous` if it is older.
    // [AV-Q6] The log's time never goes back.
    pub fn not_before(self, previous: LogTime) -> LogTime {
        LogTime { at: self.at.max(previous.at), ..self }
    }

    /// Converts a deadline to wall time. For a past time, see [`crate::WallClock::time_of`].
    pub fn to_wall(self, moment: Timestamp) -> Timestamp {
        moment.plus_millis(self.wall.millis_since(self.at))
    }

    /// Converts wall time to a moment of the log's time.
    pub fn from_wall(self, wall: Timestamp) -> Timestamp {
        wall.plus_millis(self.at.millis_since(self.wall))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time(at: u64, wall: u64) -> LogTime {
        LogTime { at: Timestamp(at), wall: Timestamp(wall) }
    }

    // proves [AV-Q6]
    #[test]
    fn the_log_s_time_never_goes_back_and_the_wall_clock_may() {
        assert_eq!(time(5, 70).not_before(time(1, 80)), time(5, 70));
        assert_eq!(time(1, 90).not_before(time(5, 80)), time(5, 90));
    }

    #[test]
    fn moments_are_shown_as_the_wall_clock_has_them() {
        let behind = time(1_000, 61_000);
        assert_eq!(behind.to_wall(Timestamp(500)), Timestamp(60_500));
        assert_eq!(behind.from_wall(Timestamp(60_500)), Timestamp(500));
        assert_eq!(behind.to_wall(Timestamp::NEVER), Timestamp::NEVER);
        assert_eq!(time(61_000, 1_000).to_wall(Timestamp(500)), Timestamp(0));
    }

    // proves [AV-Q6]
    #[test]
    fn a_lease_runs_a_thousandth_longer_than_its_client_is_told() {
        let (begun, day) = (Timestamp(5), 86_400);
        let end = begun.lease_end(day);
        assert_eq!(end.millis_since(begun), 86_486_400);
        assert_eq!(end.lease_seconds_left(begun), day);
        assert_eq!(begun.lease_seconds_left(end), 0);
        assert_eq!(begun.lease_end(u32::MAX), Timestamp::NEVER);
        assert_eq!(Timestamp::NEVER.lease_seconds_left(begun), u32::MAX);
    }

    // proves [H-08]
    #[test]
    fn infinity_is_never_and_stays_infinite() {
        assert_eq!(Timestamp(5).plus_seconds(u32::MAX), Timestamp::NEVER);
        assert_eq!(Timestamp::NEVER.seconds_since(Timestamp(5)), u32::MAX);
        assert_eq!(Timestamp(5000).plus_seconds(10).seconds_since(Timestamp(5000)), 10);
        assert_eq!(Timestamp(1).seconds_since(Timestamp(5000)), 0);
    }
}
