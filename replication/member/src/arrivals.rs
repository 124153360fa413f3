//! When the entries at the end of a member's log arrived there.
//!
//! An entry may be committed long after it was written, for example at the end of a network
//! partition. The lease clock counts from its arrival, so that the log's time does not stand still
//! meanwhile [AV-T1].

use crate::authority::BootTime;
use std::collections::VecDeque;

/// Moments at which the log had its present entries.
#[derive(Clone, Debug, Default)]
pub struct Arrivals {
    /// The index of the last entry at each moment. Both ascend.
    ends: VecDeque<(u64, BootTime)>,
    /// The entries up to this index come from a snapshot.
    snapshot_index: u64,
}

impl Arrivals {
    /// Records that the log ends with this entry now.
    pub fn note(&mut self, last_index: u64, now: BootTime) {
        if self.ends.back().is_none_or(|(known, _)| *known < last_index) {
            self.ends.push_back((last_index, now));
        }
    }

    /// Records that the log has lost its entries after this index.
    pub fn truncate_after(&mut self, last_kept: u64) {
        self.ends.truncate(self.ends.partition_point(|(end, _)| *end < last_kept) + 1);
        if let Some((end, _)) = self.ends.back_mut() {
            *end = last_kept.min(*end);
        }
    }

    /// Records that a snapshot replaces the entries up to this index, perhaps with other ones.
    pub fn replace_through(&mut self, index: u64) {
        self.snapshot_index = self.snapshot_index.max(index);
    }

    /// Returns a moment at which the log had the newest applied entry. Forgets older entries.
    pub fn of_applied(&mut self, index: u64) -> Option<BootTime> {
        self.ends.drain(..self.ends.partition_point(|(end, _)| *end < index));
        self.ends.front().map(|(_, at)| *at).filter(|_| index > self.snapshot_index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // proves [AV-T1]
    #[test]
    fn an_entry_never_inherits_the_arrival_of_one_that_it_replaces() {
        let mut arrivals = Arrivals::default();
        for (index, at) in [(3, 10), (6, 20), (6, 25), (8, 30)] {
            arrivals.note(index, BootTime(at));
        }
        arrivals.truncate_after(4);
        assert_eq!(arrivals.clone().of_applied(5), None);
        arrivals.note(9, BootTime(40));
        let times = [3, 4, 5].map(|index| arrivals.of_applied(index).map(|at| at.0));
        assert_eq!(times, [Some(10), Some(20), Some(40)]);
        arrivals.replace_through(8);
        assert_eq!([8, 9].map(|index| arrivals.of_applied(index)), [None, Some(BootTime(40))]);
    }
}
