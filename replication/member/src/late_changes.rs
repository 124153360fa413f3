//! Changes that reached this member later than the times in their bindings say.
//!
//! A requestor asks for the changes since the last base-time that it received. Bindings only have
//! the times of their transactions. A merge or an import brings earlier times, and so does catching
//! up after a partition or a restart. Such changes also count as made when they arrived [AV-I6].

use replication_ledger::Timestamp;
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;

/// The most arrivals and corrections that are kept apart. Older ones are joined.
const LEN_MAX: usize = 32;
/// Arrivals within this time count as one.
const JOIN_MILLIS: i64 = 2_000;

/// Log entries that were applied late.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Arrival {
    first_index: u64,
    last_index: u64,
    /// The cluster's wall time when the first and the last part arrived.
    from: Timestamp,
    until: Timestamp,
}

/// A moment at which the cluster's wall time went back. Past times have moved back with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Correction {
    /// The latest base-time that was sent before.
    from: Timestamp,
    millis: i64,
    /// The lease clock at that moment.
    at: Timestamp,
}

/// The late changes of one member, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LateChanges {
    arrivals: Vec<Arrival>,
    corrections: Vec<Correction>,
}

impl LateChanges {
    /// Notes that the entries after `after_index`, up to `last_index`, had arrived by `at`.
    pub fn arrived(&mut self, after_index: u64, last_index: u64, at: Timestamp) {
        if last_index <= after_index {
            return;
        }
        let new = Arrival { first_index: after_index + 1, last_index, from: at, until: at };
        match self.arrivals.last_mut() {
            Some(last) if at.millis_since(last.until) < JOIN_MILLIS => last.join(new),
            _ => self.arrivals.push(new),
        }
        if self.arrivals.len() > LEN_MAX {
            let oldest = self.arrivals.remove(0);
            self.arrivals[0].join(oldest);
        }
    }

    /// Counts all entries after `after_index` as arriving `now`.
    pub(crate) fn still_arriving(&mut self, after_index: u64, now: Timestamp) {
        let first_index = after_index.saturating_add(1);
        self.arrivals.push(Arrival { first_index, last_index: u64::MAX, from: now, until: now });
    }

    /// Notes that the cluster's wall time went back from `from` to `to`, at the log time `at`.
    pub fn went_back(&mut self, from: Timestamp, to: Timestamp, at: Timestamp) {
        self.corrections.push(Correction { from, millis: from.millis_since(to), at });
        if self.corrections.len() > LEN_MAX {
            self.corrections.remove(0);
        }
    }

    /// Converts a base-time that this member may have sent within the last `history_seconds` to the
    /// earliest time that it can mean today. `now` is the lease clock.
    pub fn corrected(&self, start: Timestamp, history_seconds: u32, now: Timestamp) -> Timestamp {
        self.corrections.iter().fold(start, |start, correction| {
            let is_recent = now.seconds_since(correction.at) <= history_seconds;
            let may_precede =
                start <= correction.from && correction.from.seconds_since(start) <= history_seconds;
            start.plus_millis(if is_recent && may_precede { -correction.millis } else { 0 })
        })
    }

    /// The log indexes of the changes that may have arrived late within these times.
    pub fn within(&self, times: RangeInclusive<Timestamp>) -> Vec<RangeInclusive<u64>> {
        let overlaps =
            |arrival: &&Arrival| arrival.from <= *times.end() && arrival.until >= *times.start();
        let found = self.arrivals.iter().filter(overlaps);
        found.map(|arrival| arrival.first_index..=arrival.last_index).collect()
    }
}

impl Arrival {
    fn join(&mut self, other: Arrival) {
        self.first_index = self.first_index.min(other.first_index);
        self.last_index = self.last_index.max(other.last_index);
        (self.from, self.until) = (self.from.min(other.from), self.until.max(other.until));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> Timestamp {
        Timestamp::from_seconds(seconds)
    }

    // proves [AV-I6]
    #[test]
    fn a_full_list_forgets_no_arrival() {
        let mut late = LateChanges::default();
        (1..=100).for_each(|number| late.arrived(number * 10, number * 10 + 1, at(number * 100)));
        assert_eq!(late.arrivals.len(), LEN_MAX);
        for number in 1..=100 {
            let found = late.within(at(number * 100)..=at(number * 100));
            assert!(found.iter().any(|range| range.contains(&(number * 10 + 1))), "{number}");
        }
        assert_eq!(late.within(at(9_950)..=Timestamp::NEVER), [RangeInclusive::new(1001, 1001)]);
    }

    // proves [AV-I6]
    #[test]
    fn a_base_time_from_before_a_correction_moves_back_with_it() {
        let mut late = LateChanges::default();
        late.went_back(at(90_000), at(1_000), at(1_000));
        let corrected = |start, now| late.corrected(at(start), 3600, at(now)).seconds();
        assert_eq!(corrected(89_990, 1_100), 990);
        assert_eq!(corrected(1_050, 1_100), 1_050, "it was sent after the correction");
        assert_eq!(corrected(89_990, 90_000), 89_990, "the correction is too long ago");
    }
}
