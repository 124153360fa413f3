//! The marked windows of one pool (AV-Q8).

use replication_ledger::{KeyRange, LeaseKey, LedgerView, MemberId};
use std::collections::VecDeque;

/// The windows of a pool have at most one in so many of the member's free addresses there. A new
/// window has half as many.
const FREE_PER_MARKED: u64 = 8;
/// The most addresses of a window, free or not.
const WINDOW_LEN_MAX: u64 = 1 << 14;
/// The maximum number of windows in a pool.
const WINDOWS_MAX: usize = 16;

/// The windows of a pool, oldest first.
#[derive(Clone, Debug, Default)]
pub(super) struct Windows(VecDeque<Window>);

#[derive(Clone, Copy, Debug)]
struct Window {
    range: KeyRange,
    first_write: u64,
}

/// The circumstances in which a window is opened.
pub(super) struct Opening<'a, V> {
    pub(super) me: MemberId,
    pub(super) pool: KeyRange,
    pub(super) view: &'a V,
    /// The number of the write that will have the window.
    pub(super) write: u64,
}

impl<V: LedgerView> Opening<'_, V> {
    fn free_in(&self, range: KeyRange) -> u64 {
        self.view.free_count(self.me, range)
    }

    /// Returns the number of free addresses that the windows of the pool may have together.
    fn marked_max(&self) -> u64 {
        self.free_in(self.pool) / FREE_PER_MARKED
    }

    /// Returns a range from this address on with at most `free_max` free addresses, or with only
    /// this address.
    fn range_from(&self, address: LeaseKey, free_max: u64) -> KeyRange {
        let rest = self.pool.part(address.ip, self.pool.last);
        let len_max = rest.size().min(WINDOW_LEN_MAX);
        // The length is at most that of `rest`, so the sum fits.
        let first =
            |len: u64| rest.part(address.ip, (u32::from(address.ip) + (len - 1) as u32).into());
        let mut len = free_max.clamp(1, len_max);
        while len < len_max && self.free_in(first((2 * len).min(len_max))) <= free_max {
            len = (2 * len).min(len_max);
        }
        first(len)
    }
}

impl Windows {
    /// Returns a window where the allocator begins in an unused pool. A pool with few free
    /// addresses gets none.
    pub(super) fn at_first_free(opening: &Opening<'_, impl LedgerView>) -> Option<Windows> {
        let first = opening.view.next_free(opening.me, opening.pool)?;
        (opening.marked_max() >= 2).then(|| {
            let mut windows = Windows::default();
            windows.open(first, opening);
            windows
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn ranges(&self) -> impl Iterator<Item = KeyRange> {
        self.0.iter().map(|window| window.range)
    }

    /// Returns the number of the write since which a window has contained this address.
    pub(super) fn first_write_with(&self, address: LeaseKey) -> Option<u64> {
        let window = self.0.iter().find(|window| window.range.contains(address));
        window.map(|window| window.first_write)
    }

    /// Adds a window that begins with this address.
    pub(super) fn open(&mut self, address: LeaseKey, opening: &Opening<'_, impl LedgerView>) {
        let marked_max = opening.marked_max();
        let range = opening.range_from(address, marked_max / 2);
        self.0.push_back(Window { range, first_write: opening.write });
        self.trim(marked_max, opening);
    }

    /// Adds the window that follows the newest one, if the pool's last proposal was in that. A pool
    /// with few free addresses gets none.
    pub(super) fn open_next(&mut self, last: LeaseKey, opening: &Opening<'_, impl LedgerView>) {
        let marked_max = opening.marked_max();
        let current = self.0.back().map(|window| window.range).filter(|range| range.contains(last));
        match current.filter(|range| range.last < opening.pool.last && marked_max >= 2) {
            Some(range) => self.open(range.at((range.last.to_bits() + 1).into()), opening),
            None => self.0.retain(|window| opening.free_in(window.range) > 0),
        }
    }

    /// Drops the older windows that are used up or exceed the limits.
    fn trim(&mut self, marked_max: u64, opening: &Opening<'_, impl LedgerView>) {
        let (mut kept, mut marked) = (VecDeque::new(), 0);
        for window in self.0.iter().rev().take(WINDOWS_MAX) {
            let free = opening.free_in(window.range);
            marked += free;
            // A window that is used up would bar its addresses once they are free again.
            if kept.is_empty() || (free > 0 && marked <= marked_max) {
                kept.push_front(*window);
            }
        }
        self.0 = kept;
    }
}
