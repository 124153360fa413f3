//! Tracks the progress of a journal's merge, and chooses the size of its next batch.
//!
//! A merge that makes no progress times out (AV-N2). Progress is visible only when a whole batch has
//! been applied, so each batch must be small enough for the link. The first one fits the slowest
//! supported link, and later ones grow while they complete in time.

use crate::authority::BootTime;
use crate::limits::{MERGE_RECORDS_MAX, MERGE_RECORDS_MIN, PROPOSAL_TIMEOUT_MILLIS};

/// A batch is at most this many times as large as the one before it.
const GROWTH_MAX: usize = 4;

/// The progress of one attempt to merge.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MergeProgress {
    /// The number of the newest merged record.
    merged: u64,
    /// The start of the attempt, or the moment at which its last batch was applied.
    pub(crate) moved_at: BootTime,
    /// The duration of the fastest batch. Smaller batches would not be faster, because round trips
    /// and disk syncs take this long.
    fastest_millis: i64,
    /// The number of records in the next batch.
    pub(crate) batch_len: usize,
}

impl MergeProgress {
    pub(crate) fn begin(merged: u64, now: BootTime) -> MergeProgress {
        let (fastest_millis, batch_len) = (PROPOSAL_TIMEOUT_MILLIS, MERGE_RECORDS_MIN);
        MergeProgress { merged, moved_at: now, fastest_millis, batch_len }
    }

    /// Takes the number of the newest merged record.
    pub(crate) fn observe(&mut self, merged: u64, now: BootTime) {
        if merged == self.merged {
            return;
        }
        let took = now.millis_since(self.moved_at).max(1);
        (self.merged, self.moved_at) = (merged, now);
        self.fastest_millis = self.fastest_millis.min(took);
        let target = self.fastest_millis + (PROPOSAL_TIMEOUT_MILLIS - self.fastest_millis) / 3;
        // Both times are positive.
        let fitting = (self.batch_len as i64 * target / took) as usize;
        self.batch_len =
            fitting.min(self.batch_len * GROWTH_MAX).clamp(MERGE_RECORDS_MIN, MERGE_RECORDS_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the size of the 20th batch, and the longest time that any batch took.
    fn settle(fixed_millis: i64, records_per_second: i64) -> (usize, i64) {
        let (mut progress, mut longest) = (MergeProgress::begin(0, BootTime(0)), 0);
        for merged in 1..20 {
            let took = fixed_millis + progress.batch_len as i64 * 1_000 / records_per_second;
            longest = longest.max(took);
            progress.observe(merged, progress.moved_at.plus_millis(took));
        }
        (progress.batch_len, longest)
    }

    // proves [AV-N2]
    #[test]
    fn batches_grow_as_far_as_the_timeout_allows() {
        assert_eq!(settle(2, 100_000).0, MERGE_RECORDS_MAX, "a LAN");
        assert_eq!(settle(900, 100_000).0, MERGE_RECORDS_MAX, "slow disks");
        for (fixed_millis, records_per_second) in [(500, 400), (50, 25)] {
            let (len, longest) = settle(fixed_millis, records_per_second);
            assert!(
                len > MERGE_RECORDS_MIN && longest < PROPOSAL_TIMEOUT_MILLIS,
                "{len} {longest}"
            );
        }
    }
}
