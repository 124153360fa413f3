//! The time of something that has happened, such as a client's last transaction.

use crate::{Timestamp, Version};
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;

/// The bits for the log time, which last until the year 2527.
const LOG_TIME_BITS: u32 = 44;
const LOG_TIME_MAX: u64 = (1 << LOG_TIME_BITS) - 1;
/// About 12 days.
const SECONDS_BEFORE_MAX: u64 = u64::MAX >> LOG_TIME_BITS;

/// A past moment, in log time.
///
/// The log time stands still during an outage. That only postpones a deadline, which is a
/// [`Timestamp`], but it makes a past moment look more recent. So this type has no arithmetic:
/// [`BindingTimes`](crate::BindingTimes) and [`Present`](crate::Present) convert it [AV-T4].
///
/// An isolated server may serve clients while the log time stands still. Such a transaction has the
/// log time at which the log continued, and the number of seconds before that in the highest bits.
/// These bits are zero before [`PastTime::EXACT_SINCE`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PastTime(u64);

impl PastTime {
    /// The version from which merges and imports keep the true time of a transaction.
    pub const EXACT_SINCE: Version = Version(9);

    /// The moment at which the log had this time.
    pub const fn at(moment: Timestamp) -> PastTime {
        PastTime(if moment.0 < LOG_TIME_MAX { moment.0 } else { LOG_TIME_MAX })
    }

    /// A moment of the outage that ended at the log time `end`.
    pub(crate) fn before(end: Timestamp, seconds: u64) -> PastTime {
        PastTime(PastTime::at(end).0 | seconds.min(SECONDS_BEFORE_MAX) << LOG_TIME_BITS)
    }

    /// What the lease clock showed. Use it to compute and compare with deadlines, never for an age.
    pub const fn log_time(self) -> Timestamp {
        Timestamp(self.0 & LOG_TIME_MAX)
    }

    /// For how long the log time still stood still after this moment, in milliseconds.
    pub(crate) fn millis_before(self) -> i64 {
        (self.0 >> LOG_TIME_BITS) as i64 * 1000
    }

    /// A number that grows with the time.
    pub fn sort_key(self) -> u64 {
        self.0.rotate_right(LOG_TIME_BITS) ^ SECONDS_BEFORE_MAX
    }

    /// The earliest time that is later than this one.
    pub fn next(self) -> PastTime {
        match self.0 >> LOG_TIME_BITS {
            0 => PastTime::at(self.log_time().plus_millis(1)),
            seconds => PastTime::before(self.log_time(), seconds - 1),
        }
    }
}

impl Ord for PastTime {
    fn cmp(&self, other: &PastTime) -> Ordering {
        self.sort_key().cmp(&other.sort_key())
    }
}

impl PartialOrd for PastTime {
    fn partial_cmp(&self, other: &PastTime) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn moments_of_an_outage_sort_before_its_end() {
        let end = Timestamp(5_000);
        let ascending = [
            PastTime::at(Timestamp(4_999)),
            PastTime::before(end, u64::MAX),
            PastTime::before(end, 2),
            PastTime::before(end, 1),
            PastTime::at(end),
            PastTime::at(Timestamp(5_001)),
        ];
        assert!(ascending.is_sorted_by(|one, next| one < next));
        assert!(ascending[2..].windows(2).all(|pair| pair[0].next() == pair[1]));
        assert_eq!(ascending[1].log_time(), end);
    }
}
