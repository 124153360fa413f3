//! Tracks the progress of a journal's merge, and chooses the size of its next batch.
//!
//! A merge that makes no progress times out (AV-N2). Progress is visible only when a whole batch has
//! been applied, so each batch must be small enough for the link. The first one fits the slowest
//! supported link, and later ones grow while they complete in time.
//!
//! A large journal takes many seconds, so its server stays isolated and keeps serving meanwhile
//! (AV-J6). It merges in *passes*: each covers the records that existed when it began. The journal
//! closes when the rest fits into one batch, or when the passes no longer shrink.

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
    /// The current pass, while the journal is open.
    pass: Option<Pass>,
}

/// The record numbers of one pass. Replaced records leave gaps, so there may be fewer records.
#[derive(Clone, Copy, Debug)]
struct Pass {
    last: u64,
    len: u64,
}

impl MergeProgress {
    pub(crate) fn begin(merged: u64, now: BootTime) -> MergeProgress {
        let (fastest_millis, batch_len) = (PROPOSAL_TIMEOUT_MILLIS, MERGE_RECORDS_MIN);
        MergeProgress { merged, moved_at: now, fastest_millis, batch_len, pass: None }
    }

    /// True if the journal should stay open. `last` is the number of its newest record.
    pub(crate) fn needs_pass(&self, last: u64) -> bool {
        self.pass_for(last).is_some()
    }

    /// Begins the next pass if one is due.
    pub(crate) fn continue_passes(&mut self, last: u64) {
        self.pass = self.pass_for(last);
    }

    pub(crate) fn is_in_pass(&self) -> bool {
        self.pass.is_some()
    }

    /// Ends the passes, because the journal has closed. The batches keep their size.
    pub(crate) fn end_passes(&mut self) {
        self.pass = None;
    }

    fn pass_for(&self, last: u64) -> Option<Pass> {
        if self.pass.is_some_and(|pass| self.merged < pass.last) {
            return self.pass;
        }
        let len = last.saturating_sub(self.merged);
        // Halving bounds all passes together by twice the first, whatever the clients send.
        let has_shrunk = self.pass.is_none_or(|pass| len <= pass.len / 2);
        (has_shrunk && len > self.batch_len as u64).then_some(Pass { last, len })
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

    /// Merges until the journal closes. Returns the records merged until then, and those left.
    fn passes(mut last: u64, added_per_100_merged: u64) -> (u64, u64) {
        let (mut progress, mut merged) = (MergeProgress::begin(0, BootTime(0)), 0);
        while progress.needs_pass(last) {
            progress.continue_passes(last);
            let batch = (progress.batch_len as u64).min(last - merged);
            merged += batch;
            last += batch * added_per_100_merged / 100;
            progress.observe(merged, progress.moved_at.plus_millis(40));
        }
        (merged, last - merged)
    }

    // proves [AV-J6]
    #[test]
    fn the_journal_closes_when_one_batch_is_left_or_clients_outpace_the_merge() {
        assert_eq!(passes(MERGE_RECORDS_MIN as u64, 0), (0, MERGE_RECORDS_MIN as u64));
        for load in [0, 10, 45] {
            let (_, left) = passes(1_000_000, load);
            assert!(left <= MERGE_RECORDS_MAX as u64, "{load}: {left}");
        }
        for load in [50, 99, 300] {
            let (merged, _) = passes(1_000_000, load);
            assert!((1_000_000..2_100_000).contains(&merged), "{load}: {merged}");
        }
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
