//! The hash indexes of the journal.
//!
//! Packet threads wait while a record is added, so an index must be fast with millions of entries.
//! A tree of that size costs several cache misses per lookup, and a single hash table would stall
//! all threads whenever it grows.

use replication_ledger::LeaseKey;
use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// Values by a hash, in up to 256 tables. It has no iterator, so its random order cannot affect a
/// simulation.
#[derive(Clone, Debug)]
pub(super) struct ShardedMap<V> {
    shards: BTreeMap<u8, HashMap<u64, V>>,
}

impl<V> Default for ShardedMap<V> {
    fn default() -> Self {
        ShardedMap { shards: BTreeMap::new() }
    }
}

impl<V> ShardedMap<V> {
    pub(super) fn get(&self, hash: u64) -> Option<&V> {
        self.shards.get(&(hash as u8))?.get(&hash)
    }

    pub(super) fn entry(&mut self, hash: u64) -> Entry<'_, u64, V> {
        self.shards.entry(hash as u8).or_default().entry(hash)
    }
}

/// An ordered set of addresses for each hash.
#[derive(Clone, Debug, Default)]
pub(crate) struct AddressIndex {
    /// The two lowest addresses, or the only one twice. A typical client has no more than that.
    lowest: ShardedMap<[LeaseKey; 2]>,
    /// All further addresses. No set is empty.
    others: ShardedMap<BTreeSet<LeaseKey>>,
}

impl AddressIndex {
    pub(crate) fn insert(&mut self, hash: u64, address: LeaseKey) {
        let lowest = self.lowest.entry(hash).or_insert([address; 2]);
        if lowest.contains(&address) {
            return;
        }
        let mut sorted = [lowest[0], lowest[1], address];
        sorted.sort_unstable();
        if lowest[0] == lowest[1] {
            *lowest = [sorted[0], sorted[2]];
        } else {
            *lowest = [sorted[0], sorted[1]];
            self.others.entry(hash).or_default().insert(sorted[2]);
        }
    }

    pub(super) fn remove(&mut self, hash: u64, address: LeaseKey) {
        let Entry::Occupied(mut lowest) = self.lowest.entry(hash) else { return };
        let is_lowest = lowest.get().contains(&address);
        let mut promoted = None;
        if let Entry::Occupied(mut others) = self.others.entry(hash) {
            if is_lowest {
                promoted = others.get_mut().pop_first();
            } else {
                others.get_mut().remove(&address);
            }
            if others.get().is_empty() {
                others.remove();
            }
        }
        if is_lowest {
            match lowest.get().iter().find(|it| **it != address) {
                Some(&kept) => lowest.insert([kept, promoted.unwrap_or(kept)]),
                None => lowest.remove(),
            };
        }
    }

    /// The addresses with this hash, ascending from `first`.
    pub(crate) fn range(&self, hash: u64, first: LeaseKey) -> impl Iterator<Item = LeaseKey> + '_ {
        let (lowest, others): (&[LeaseKey], _) = match self.lowest.get(hash) {
            None => (&[], None),
            Some(pair) if pair[0] == pair[1] => (&pair[..1], None),
            Some(pair) => (pair, self.others.get(hash)),
        };
        let others = others.map(|others| others.range(first..)).unwrap_or_default();
        lowest.iter().filter(move |it| **it >= first).chain(others).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(number: u32) -> LeaseKey {
        LeaseKey { ip: number.into(), ..LeaseKey::FIRST }
    }

    fn explore(index: &AddressIndex, expected: &BTreeSet<LeaseKey>, steps: u32) {
        for first in (0..5).map(key) {
            assert!(index.range(1, first).eq(expected.range(first..).copied()), "{index:?}");
        }
        assert!(index.range(257, key(0)).eq([key(2)]));
        assert_eq!(index.others.get(1).is_some(), expected.len() > 2);
        for address in (0..4).map(key).filter(|_| steps > 0) {
            let (mut index, mut expected) = (index.clone(), expected.clone());
            // Doing it twice must change nothing more.
            if expected.insert(address) {
                (0..2).for_each(|_| index.insert(1, address));
            } else {
                expected.remove(&address);
                (0..2).for_each(|_| index.remove(1, address));
            }
            explore(&index, &expected, steps - 1);
        }
    }

    #[test]
    fn every_short_sequence_of_changes_agrees_with_an_ordered_set() {
        let mut index = AddressIndex::default();
        index.insert(257, key(2));
        explore(&index, &BTreeSet::new(), 7);
    }
}
