//! Pages of neighbouring addresses, with the slot of each and a bitmap of taken addresses.
//!
//! An IPv6 space has 2^32 keys, and imported or reserved addresses lie anywhere in it. A page for
//! each would take 4 KiB, so such keys are in a sorted map until their page has enough of them.
//! Taken IPv6 keys are also counted by blocks, so a count reads a few hundred numbers at most.

use super::NONE;
use replication_ledger::{KeyRange, LeaseKey};
use std::collections::{BTreeMap, BTreeSet};

/// Addresses in one page; a power of two.
const PAGE_LEN: u64 = 1024;
const PAGE_WORDS: usize = PAGE_LEN as usize / 64;
/// The most IPv6 records in the range of a page that does not exist.
const SPARSE_LEN_MAX: usize = 16;
/// The sizes of the counted blocks, as powers of two.
const BLOCK_BITS: [u32; 3] = [26, 20, 14];

/// The slots of all keys.
#[derive(Default)]
pub(super) struct Pages {
    pages: BTreeMap<u64, Box<Page>>,
    /// The keys without a page.
    sparse: BTreeMap<u64, SparseKey>,
    /// The upper halves of the IPv6 keys.
    spaces: BTreeSet<u64>,
    /// The number of taken IPv6 keys in each block, for each of [`BLOCK_BITS`].
    blocks: [BTreeMap<u64, u32>; BLOCK_BITS.len()],
}

struct SparseKey {
    slot: u32,
    is_taken: bool,
}

struct Page {
    slots: [u32; PAGE_LEN as usize],
    taken: [u64; PAGE_WORDS],
}

impl Page {
    fn empty() -> Box<Page> {
        Box::new(Page { slots: [NONE; PAGE_LEN as usize], taken: [0; PAGE_WORDS] })
    }

    /// Returns the former value.
    fn set_taken(&mut self, offset: usize, taken: bool) -> bool {
        let (word, bit) = (offset / 64, 1u64 << (offset % 64));
        let was_taken = self.taken[word] & bit != 0;
        match taken {
            true => self.taken[word] |= bit,
            false => self.taken[word] &= !bit,
        }
        was_taken
    }

    /// Returns the first offset in `from..=to` that is not taken.
    fn first_untaken(&self, from: u64, to: u64) -> Option<u64> {
        (from / 64..=to / 64).find_map(|word| {
            let free = !self.taken[word as usize] & bits_between(word * 64, from, to);
            (free != 0).then(|| word * 64 + u64::from(free.trailing_zeros()))
        })
    }

    fn taken_count(&self, from: u64, to: u64) -> u64 {
        let counts = (from / 64..=to / 64).map(|word| {
            (self.taken[word as usize] & bits_between(word * 64, from, to)).count_ones()
        });
        counts.map(u64::from).sum()
    }
}

impl Pages {
    pub(super) fn slot_of(&self, key: LeaseKey) -> Option<u32> {
        let (page, offset) = page_of(key.to_bits());
        match self.pages.get(&page) {
            Some(page) => Some(page.slots[offset]).filter(|slot| *slot != NONE),
            None => self.sparse.get(&key.to_bits()).map(|key| key.slot),
        }
    }

    /// Adds a key that is not taken.
    pub(super) fn insert(&mut self, key: LeaseKey, slot: u32, is_ipv6: bool) {
        let bits = key.to_bits();
        let (number, offset) = page_of(bits);
        if let Some(page) = self.pages.get_mut(&number) {
            page.slots[offset] = slot;
            return;
        }
        self.sparse.insert(bits, SparseKey { slot, is_taken: false });
        let of_page = number * PAGE_LEN..=bits | (PAGE_LEN - 1);
        if is_ipv6 {
            self.spaces.insert(bits >> 32);
            if self.sparse.range(of_page.clone()).count() <= SPARSE_LEN_MAX {
                return;
            }
        }
        let mut page = Page::empty();
        while let Some((&bits, key)) = self.sparse.range(of_page.clone()).next() {
            let (_, offset) = page_of(bits);
            page.slots[offset] = key.slot;
            page.set_taken(offset, key.is_taken);
            self.sparse.remove(&bits);
        }
        self.pages.insert(number, page);
    }

    pub(super) fn set_taken(&mut self, key: LeaseKey, taken: bool) {
        let bits = key.to_bits();
        let (page, offset) = page_of(bits);
        let was_taken = match self.pages.get_mut(&page) {
            Some(page) => Some(page.set_taken(offset, taken)),
            None => self.sparse.get_mut(&bits).map(|it| std::mem::replace(&mut it.is_taken, taken)),
        };
        if was_taken == Some(!taken) && self.spaces.contains(&(bits >> 32)) {
            for (counts, size) in self.blocks.iter_mut().zip(BLOCK_BITS) {
                let count = counts.entry(bits >> size).or_default();
                *count = count.saturating_add_signed(if taken { 1 } else { -1 });
            }
        }
    }

    /// Returns the slots in order of their keys, beginning at `first`.
    pub(super) fn slots_from(&self, first: LeaseKey) -> impl Iterator<Item = u32> + '_ {
        let first = first.to_bits();
        let mut pages = self.pages.range(first / PAGE_LEN..).peekable();
        let mut sparse = self.sparse.range(first..).peekable();
        let runs = std::iter::from_fn(move || {
            let next_page = pages.peek().map_or(u64::MAX, |(number, _)| **number);
            if let Some((_, key)) = sparse.next_if(|(bits, _)| **bits / PAGE_LEN < next_page) {
                return Some(std::slice::from_ref(&key.slot));
            }
            let (number, page) = pages.next()?;
            Some(&page.slots[first.saturating_sub(number * PAGE_LEN) as usize..])
        });
        runs.flatten().copied().filter(|slot| *slot != NONE)
    }

    /// Returns the lowest key of `range` that no binding takes.
    pub(super) fn first_untaken(&self, range: KeyRange) -> Option<LeaseKey> {
        let (mut next, last) = (range.first_address().to_bits(), range.last_address().to_bits());
        loop {
            let end = (next | (PAGE_LEN - 1)).min(last);
            let found = match self.pages.get(&(next / PAGE_LEN)) {
                None => (next..=end).find(|it| self.sparse.get(it).is_none_or(|it| !it.is_taken)),
                Some(page) => {
                    let offset = page.first_untaken(next % PAGE_LEN, end % PAGE_LEN);
                    offset.map(|offset| next - next % PAGE_LEN + offset)
                }
            };
            if found.is_some() || end == last {
                return found.map(LeaseKey::from_bits);
            }
            next = end + 1;
        }
    }

    /// Returns how many keys of `range` are taken by bindings.
    pub(super) fn taken_count(&self, range: KeyRange) -> u64 {
        let (first, last) = (range.first_address().to_bits(), range.last_address().to_bits());
        match self.spaces.contains(&(first >> 32)) {
            true => self.taken_in_blocks(0, first, last),
            false => self.taken_in_pages(first, last),
        }
    }

    /// Adds up the blocks of this level that lie inside `first..=last`, and smaller ones at the ends.
    fn taken_in_blocks(&self, level: usize, first: u64, last: u64) -> u64 {
        let Some(size) = BLOCK_BITS.get(level) else {
            let sparse = self.sparse.range(first..=last).filter(|(_, key)| key.is_taken);
            return sparse.count() as u64 + self.taken_in_pages(first, last);
        };
        let counts =
            self.blocks[level].range(first >> size..=last >> size).map(|(block, count)| {
                let begin = block << size;
                let end = begin | ((1 << size) - 1);
                match first <= begin && end <= last {
                    true => u64::from(*count),
                    false => self.taken_in_blocks(level + 1, first.max(begin), last.min(end)),
                }
            });
        counts.sum()
    }

    fn taken_in_pages(&self, first: u64, last: u64) -> u64 {
        let pages = self.pages.range(first / PAGE_LEN..=last / PAGE_LEN);
        let counts = pages.map(|(number, page)| {
            let begin = number * PAGE_LEN;
            let from = first.max(begin) - begin;
            let to = last.min(begin | (PAGE_LEN - 1)) - begin;
            page.taken_count(from, to)
        });
        counts.sum()
    }
}

/// Returns a mask of the bits in `from..=to`, for the word that begins at offset `begin`. The word
/// and the range must overlap.
fn bits_between(begin: u64, from: u64, to: u64) -> u64 {
    let low = from.saturating_sub(begin);
    let high = (to - begin).min(63);
    (u64::MAX << low) & (u64::MAX >> (63 - high))
}

/// Returns the number of an address's page, and the offset there. The number includes the VPN, so
/// no page has addresses of two VPNs.
fn page_of(bits: u64) -> (u64, usize) {
    (bits / PAGE_LEN, (bits % PAGE_LEN) as usize)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn key(number: u32) -> LeaseKey {
        LeaseKey::from_bits(0xffff_fffe << 32 | u64::from(number))
    }

    /// Keys anywhere, and crowds at the ends of the space and at the borders of pages and blocks.
    fn numbers() -> impl Strategy<Value = u32> {
        let borders = prop::sample::select(vec![0u32, 1 << 10, 1 << 14, 3 << 20, 5 << 26]);
        let near = (borders, -24..24).prop_map(|(at, offset)| at.wrapping_add_signed(offset));
        prop_oneof![1 => any::<u32>(), 9 => near]
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(60))]
        #[test]
        fn an_ipv6_space_answers_like_a_sorted_map(
            changes in prop::collection::vec((numbers(), prop::bool::weighted(0.8)), 0..600),
            ranges in prop::collection::vec((numbers(), numbers()), 30),
        ) {
            let (mut pages, mut plain) = (Pages::default(), BTreeMap::new());
            for (slot, (number, taken)) in (0..).zip(changes) {
                if pages.slot_of(key(number)).is_none() {
                    pages.insert(key(number), slot, true);
                }
                pages.set_taken(key(number), taken);
                plain.entry(number).or_insert((slot, false)).1 = taken;
            }
            for (one, other) in ranges.into_iter().chain([(0, u32::MAX)]) {
                let (first, last) = (one.min(other), one.max(other));
                let range = KeyRange::new(key(0).vpn, first, last);
                let taken = plain.range(first..=last).filter(|(_, (_, taken))| *taken).count();
                prop_assert_eq!(pages.taken_count(range), taken as u64);
                let free = (first..=last).find(|it| plain.get(it).is_none_or(|(_, taken)| !taken));
                prop_assert_eq!(pages.first_untaken(range), free.map(key));
                let slots = plain.range(first..).map(|(_, (slot, _))| *slot);
                prop_assert!(pages.slots_from(key(first)).eq(slots));
            }
        }
    }

    #[test]
    fn an_ipv6_page_is_made_for_its_17th_record() {
        let mut pages = Pages::default();
        (0..16).for_each(|slot| pages.insert(key(slot * 60), slot, true));
        pages.insert(key(1024), 16, true);
        assert_eq!((pages.pages.len(), pages.sparse.len()), (0, 17));
        pages.insert(key(1023), 17, true);
        assert_eq!((pages.pages.len(), pages.sparse.len()), (1, 1));
    }
}
