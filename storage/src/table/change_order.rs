//! All records in the order of their newest change.
//!
//! An ordered set of log indexes and addresses would take 30 octets for each record. The records
//! have both values already. So only their slots are listed, in short sorted chunks, which takes 5.

use super::slab::Slab;
use replication_ledger::{Binding, LeaseKey};
use std::collections::BTreeMap;

/// A longer chunk is divided.
const CHUNK_LEN_MAX: usize = 127;
/// A shorter chunk joins the one before it.
const CHUNK_LEN_MIN: usize = 16;

/// The log index of a record's newest change, and its address.
pub(super) type ChangeKey = (u64, LeaseKey);

/// The bound of the first chunk, which always exists.
const FIRST: ChangeKey = (0, LeaseKey::FIRST);

pub(super) fn change_key(binding: &Binding) -> ChangeKey {
    (binding.changed_index, binding.address)
}

/// Slots in the order of the [`ChangeKey`]s of their records.
pub(super) struct ChangeOrder {
    /// Each chunk has the records from its bound up to the bound of the next one.
    chunks: BTreeMap<ChangeKey, Vec<u32>>,
}

impl Default for ChangeOrder {
    fn default() -> ChangeOrder {
        ChangeOrder { chunks: BTreeMap::from([(FIRST, Vec::new())]) }
    }
}

impl ChangeOrder {
    /// Sorts all records.
    pub(super) fn load(slab: &Slab) -> ChangeOrder {
        let all = slab.all().map(|(slot, record)| (change_key(&record.binding), slot));
        let mut all: Vec<_> = all.collect();
        all.sort_unstable();
        let mut order = ChangeOrder::default();
        for chunk in all.chunks(CHUNK_LEN_MAX) {
            order.chunks.insert(chunk[0].0, chunk.iter().map(|(_, slot)| *slot).collect());
        }
        order
    }

    /// Adds a record as it is now.
    pub(super) fn insert(&mut self, slot: u32, slab: &Slab) {
        let key = key_of(slot, slab);
        self.grow(key, slab, |chunk| {
            // Only records of the same entry can follow. A binary search would read older ones,
            // which the processor's cache no longer has.
            let before = chunk.iter().rposition(|other| key_of(*other, slab) < key);
            chunk.insert(before.map_or(0, |position| position + 1), slot);
        });
    }

    /// Removes a record that was added under this key.
    pub(super) fn remove(&mut self, slot: u32, key: ChangeKey, slab: &Slab) {
        let (&bound, chunk) = self.chunk_of(key);
        if let Some(position) = chunk.iter().position(|other| *other == slot) {
            chunk.remove(position);
        }
        if chunk.len() < CHUNK_LEN_MIN && bound != FIRST {
            let rest = self.chunks.remove(&bound).unwrap_or_default();
            self.grow(bound, slab, |before| before.extend(rest));
        }
    }

    /// Returns the slots of the records after this key.
    pub(super) fn after(&self, key: ChangeKey, slab: &Slab) -> impl Iterator<Item = u32> + use<'_> {
        let (bound, chunk) = self.chunks.range(..=key).next_back().expect("the first chunk stays");
        let skipped = chunk.partition_point(|slot| key_of(*slot, slab) <= key);
        self.chunks.range(bound..).flat_map(|(_, chunk)| chunk).skip(skipped).copied()
    }

    fn chunk_of(&mut self, key: ChangeKey) -> (&ChangeKey, &mut Vec<u32>) {
        self.chunks.range_mut(..=key).next_back().expect("the first chunk stays")
    }

    /// Calls `add` with the chunk of this key, and divides the chunk if it has become too long.
    fn grow(&mut self, key: ChangeKey, slab: &Slab, add: impl FnOnce(&mut Vec<u32>)) {
        let (_, chunk) = self.chunk_of(key);
        add(chunk);
        if chunk.len() > CHUNK_LEN_MAX {
            let later = chunk.split_off(chunk.len() / 2);
            chunk.shrink_to_fit();
            self.chunks.insert(key_of(later[0], slab), later);
        }
    }
}

fn key_of(slot: u32, slab: &Slab) -> ChangeKey {
    change_key(&slab.get(slot).binding)
}

#[cfg(test)]
mod tests {
    use super::super::Table;
    use super::*;
    use replication_ledger::view::contract;
    use replication_ledger::{LedgerTable, LedgerView};

    #[test]
    fn records_that_renewals_leave_behind_stay_in_order_and_share_chunks() {
        const RECORDS: u32 = 600;
        let (mut table, mut binding) = (Table::default(), contract::sample());
        // In each round one more record is not renewed any more.
        for round in 0..RECORDS {
            for number in (round..RECORDS).rev() {
                binding.address = LeaseKey::global(number.into());
                binding.changed_index = u64::from(round) + 1;
                table.put(binding.clone());
            }
        }
        let listed = table.bindings_changed_after(FIRST).map(|b| u32::from(b.address.ip));
        assert!(listed.eq(0..RECORDS));
        assert!(table.by_change.chunks.len() <= RECORDS as usize / CHUNK_LEN_MIN + 1);
    }
}
