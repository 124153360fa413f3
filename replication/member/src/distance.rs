//! Timeouts between members that are far apart, or on a slow link.
//!
//! Each limit of the time for an answer is that of a LAN, plus some *patience*. The patience follows
//! the measured round trip, and is next to nothing on a LAN. No promise depends on it: a member may
//! treat its quorum as lost at any time (AV-P0).

use crate::limits;

/// The durations of the newest exchanges of reports with one member.
#[derive(Clone, Copy, Debug, Default)]
pub struct RoundTrips {
    /// In milliseconds, the newest first.
    newest: [i64; 9],
    len: usize,
}

impl RoundTrips {
    pub(crate) fn add(&mut self, millis: i64) {
        self.newest.rotate_right(1);
        self.newest[0] = millis;
        self.len = (self.len + 1).min(self.newest.len());
    }

    /// The median in milliseconds, so that one lost packet or one busy moment changes nothing.
    pub fn usual_millis(&self) -> i64 {
        let mut sorted = self.newest;
        sorted[..self.len].sort_unstable();
        sorted[self.len.saturating_sub(1) / 2]
    }

    /// True if the median is of many exchanges. The first one includes the wait for a connection.
    pub(crate) fn is_settled(&self) -> bool {
        self.len == self.newest.len()
    }

    /// The time by which an answer may be later than on a LAN, in milliseconds. It is enough for a
    /// round trip, and for TCP to repeat a lost segment.
    // [AV-N1]
    pub fn patience_millis(&self) -> i64 {
        self.usual_millis().saturating_mul(4).min(limits::PATIENCE_MILLIS_MAX)
    }
}

/// The time that a message of so many bytes may need beyond a short one, in milliseconds.
// [AV-N2] TCP ends a transfer that makes no progress. No deadline ends one that does.
pub fn transfer_millis(bytes: usize) -> i64 {
    let millis = bytes.saturating_sub(limits::SHORT_MESSAGE_BYTES) / limits::BYTES_PER_MILLI_MIN;
    i64::try_from(millis).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn patience_after(millis: &[i64]) -> i64 {
        let mut round_trips = RoundTrips::default();
        millis.iter().for_each(|millis| round_trips.add(*millis));
        round_trips.patience_millis()
    }

    // [AV-N1]
    #[test]
    fn patience_follows_the_usual_round_trip() {
        assert_eq!(patience_after(&[]), 0);
        assert_eq!(patience_after(&[200]), 800);
        assert_eq!(patience_after(&[1, 900, 1, 0, 350, 1]), 4);
        assert_eq!(patience_after(&[0, 0, 0, 0, 0, 0, 0, 0, 90, 90, 90, 90, 90]), 360);
        assert_eq!(patience_after(&[i64::MAX]), limits::PATIENCE_MILLIS_MAX);
    }

    // [AV-N2]
    #[test]
    fn a_large_message_has_time_for_a_slow_link() {
        assert_eq!(transfer_millis(1_000), 0);
        let at_one_megabit = 5_000_000 / 125;
        assert!(transfer_millis(5_000_000) > 10 * at_one_megabit);
    }
}
