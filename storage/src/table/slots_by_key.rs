//! Finds slots by a key that many records may share, such as a client or a remote-id.
//!
//! One device can have a hundred thousand records: a client that returns each address and takes the
//! next, or a hardware address with many client identifiers. Finding, adding and removing a record
//! must cost the same for it as for any other client.
//!
//! Most keys have one record, whose slot stands in a hash table itself. If several records share a
//! key, the hash table refers to an set that is ordered by their ages (see `places`). Promises and
//! quarantines have the lowest age, and older records a higher one. So a search for a promise does
//! not read old records. There are many small hash tables, because a large one would stop the
//! member whenever it grows.
//!
//! Other keys may have the same hash, so readers must compare the values. A record must be removed
//! under the age that it was added with.

use super::number_map::NumberMap;
use super::places::{FewSlots, Places};
use super::slab::Slab;
use replication_ledger::Binding;
use std::cmp::Ordering;
use std::num::NonZeroU32;

/// Number of small hash tables. Each doubles at its 890th key. With 1,024 of them, that would
/// happen just before a million subscribers, for whom the server is made.
const SHARDS_LEN: usize = 1280;

/// Slots by the hash of a key of their records.
pub(super) struct SlotsByKey {
    shards: Vec<NumberMap>,
    /// The records of keys that several records share.
    shared: Vec<Places>,
    /// Positions in `shared` that are not in use.
    unused: Vec<u32>,
}

/// The records with one hash, in four octets. There are millions of them.
#[derive(Clone, Copy)]
struct PackedSlots(u32);

/// The records with one hash.
enum Slots {
    /// The slot of the only record.
    One(u32),
    /// The position in [`SlotsByKey::shared`].
    Several(u32),
}

impl PackedSlots {
    /// This bit makes a number a position. No memory holds so many records that a slot has it.
    const SEVERAL: u32 = 1 << 31;

    fn get(self) -> Slots {
        match self.0 & PackedSlots::SEVERAL {
            0 => Slots::One(self.0),
            _ => Slots::Several(self.0 & !PackedSlots::SEVERAL),
        }
    }
}

impl From<Slots> for PackedSlots {
    fn from(slots: Slots) -> PackedSlots {
        let (number, bit) = match slots {
            Slots::One(slot) => (slot, 0),
            Slots::Several(position) => (position, PackedSlots::SEVERAL),
        };
        assert_eq!(number & PackedSlots::SEVERAL, 0, "2^31 records");
        PackedSlots(number | bit)
    }
}

/// The order of records with the same key. It changes only with the state of a record, not with
/// renewals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Age(NonZeroU32);

/// The place of a record among those with the same key: its age and its slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Place(Age, u32);

impl Place {
    pub(super) fn of(slot: u32, slab: &Slab) -> Place {
        Place(slab.age(slot), slot)
    }

    pub(super) fn slot(self) -> u32 {
        self.1
    }
}

impl Age {
    pub(super) fn of(binding: &Binding) -> Age {
        if binding.is_held() {
            return Age(NonZeroU32::MIN);
        }
        // The seconds need more than 32 bits only after the year 2105.
        let seconds = u32::try_from(binding.cltt.log_time().seconds()).unwrap_or(u32::MAX);
        let age = (u32::MAX - 1).saturating_sub(seconds).max(2);
        Age(NonZeroU32::new(age).unwrap_or(NonZeroU32::MAX))
    }
}

impl Ord for Age {
    fn cmp(&self, other: &Age) -> Ordering {
        #[cfg(test)]
        tests::COMPARISONS.set(tests::COMPARISONS.get() + 1);
        self.0.cmp(&other.0)
    }
}

impl PartialOrd for Age {
    fn partial_cmp(&self, other: &Age) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Default for SlotsByKey {
    fn default() -> SlotsByKey {
        let shards = vec![NumberMap::default(); SHARDS_LEN];
        SlotsByKey { shards, shared: Vec::new(), unused: Vec::new() }
    }
}

impl SlotsByKey {
    fn get(&self, hash: u64) -> Option<Slots> {
        self.shards[shard_of(hash)].get(hash as u32).map(|packed| PackedSlots(packed).get())
    }

    fn set(&mut self, hash: u64, slots: Slots) {
        self.shards[shard_of(hash)].set(hash as u32, PackedSlots::from(slots).0);
    }

    /// Inserts a record under its present age. Returns the others with this hash, if they are few.
    pub(super) fn insert(&mut self, hash: u64, slot: u32, slab: &Slab) -> Option<FewSlots> {
        let Some(known) = self.get(hash) else {
            self.set(hash, Slots::One(slot));
            return Some(FewSlots::EMPTY);
        };
        let position = match known {
            Slots::One(other) => {
                let position = self.unused.pop().unwrap_or_else(|| {
                    self.shared.push(Places::Few(FewSlots::EMPTY));
                    // There are fewer sets than slots, which have numbers of 32 bits.
                    self.shared.len() as u32 - 1
                });
                self.shared[position as usize] = Places::Few(FewSlots::one(other));
                self.set(hash, Slots::Several(position));
                position
            }
            Slots::Several(position) => position,
        };
        let records = &mut self.shared[position as usize];
        let others = records.few();
        records.insert(slot, slab);
        others
    }

    /// Inserts many records, one table after the other, so that each is in the processor's cache.
    pub(super) fn insert_all(&mut self, mut records: Vec<(u64, u32)>, slab: &Slab) {
        records.sort_unstable_by_key(|(hash, _)| shard_of(*hash));
        for (hash, slot) in records {
            self.insert(hash, slot, slab);
        }
    }

    /// Removes a record that was inserted under this age. Returns the others, if they are few.
    pub(super) fn remove(&mut self, hash: u64, age: Age, slot: u32) -> Option<FewSlots> {
        let Some(Slots::Several(position)) = self.get(hash) else {
            self.shards[shard_of(hash)].remove(hash as u32);
            return Some(FewSlots::EMPTY);
        };
        let records = &mut self.shared[position as usize];
        records.remove(Place(age, slot));
        let others = records.few();
        if let Some(slot) = records.only() {
            self.set(hash, Slots::One(slot));
            self.unused.push(position);
        }
        others
    }

    /// Brings the place of this hash into the processor's cache.
    pub(super) fn prefetch(&self, hash: u64) {
        self.shards[shard_of(hash)].prefetch(hash as u32);
    }

    /// Returns the slots with this hash, if they are few.
    pub(super) fn few(&self, hash: u64) -> Option<FewSlots> {
        let (few, many) = self.find_all(hash);
        many.is_none().then_some(few)
    }

    /// Returns the slots that share their hash with more than a few.
    pub(super) fn crowded_slots(&self) -> Vec<u32> {
        self.shared.iter().flat_map(|places| places.many_after(None)).map(Place::slot).collect()
    }

    /// Returns the slots with this hash, those with the lowest age first. A few others may be among
    /// them.
    pub(super) fn find(&self, hash: u64) -> impl Iterator<Item = u32> + '_ {
        let (few, many) = self.find_all(hash);
        few.slots().chain(many.into_iter().flat_map(|it| it.many_after(None)).map(Place::slot))
    }

    /// Continues [`SlotsByKey::find`] after this place, so that a long list can be read in
    /// portions.
    pub(super) fn find_after<'a>(
        &'a self,
        hash: u64,
        after: Option<Place>,
        slab: &'a Slab,
    ) -> impl Iterator<Item = Place> + 'a {
        let (few, many) = self.find_all(hash);
        let few = few.slots().map(|slot| Place::of(slot, slab)).filter(move |it| Some(*it) > after);
        few.chain(many.into_iter().flat_map(move |places| places.many_after(after)))
    }

    /// Returns the few slots with this hash, or the places of many.
    fn find_all(&self, hash: u64) -> (FewSlots, Option<&Places>) {
        match self.get(hash) {
            None => (FewSlots::EMPTY, None),
            Some(Slots::One(slot)) => (FewSlots::one(slot), None),
            Some(Slots::Several(position)) => match &self.shared[position as usize] {
                Places::Few(few) => (*few, None),
                many => (FewSlots::EMPTY, Some(many)),
            },
        }
    }
}

/// Selects a table by bits that its keys do not have.
fn shard_of(hash: u64) -> usize {
    (hash >> 32) as usize % SHARDS_LEN
}

#[cfg(test)]
mod tests {
    use super::super::Table;
    use replication_ledger::view::contract;
    use replication_ledger::{
        BindingState, ClientKey, LeaseKey, LedgerTable, LedgerView, Line, LineCounts, Timestamp,
        VpnNumber,
    };
    use std::cell::Cell;

    thread_local! {
        /// How often records with the same key were compared.
        pub(super) static COMPARISONS: Cell<usize> = const { Cell::new(0) };
    }

    const RECORDS_LEN: u32 = 100_000;

    /// A table in which one device has had this many addresses. It has the last one still.
    fn with_history(len: u32, client_of: fn(u32) -> ClientKey) -> Table {
        let mut table = Table::default();
        let mut binding = contract::sample();
        binding.details = replication_ledger::Details::relayed(vec![1, 1, 7, 2, 1, 8].into());
        for number in 0..len {
            binding.address = LeaseKey::global((0x0a00_0000 + number).into());
            binding.client = client_of(number);
            binding.cltt = replication_ledger::PastTime::at(Timestamp::from_seconds(number.into()));
            binding.state = BindingState::Active;
            table.put(binding.clone());
            if number + 1 < len {
                table.amend(binding.address, |binding| binding.state = BindingState::Free);
            }
        }
        table
    }

    /// Comparisons while `body` runs.
    fn comparisons(body: impl FnOnce()) -> usize {
        COMPARISONS.set(0);
        body();
        COMPARISONS.get()
    }

    #[test]
    fn a_record_costs_the_same_after_a_long_history_of_its_device() {
        let client = |number: u32| ClientKey::from_identifier(&number.to_be_bytes());
        let same = |_| ClientKey::from_identifier(&[1]);
        for client_of in [client, same] {
            let mut table = with_history(RECORDS_LEN, client_of);
            let mut binding = contract::sample();
            binding.client = client_of(0);
            binding.address = LeaseKey::global([10, 200, 0, 1].into());
            let count = comparisons(|| table.put(binding.clone()));
            // Two sets are searched, one level for each factor of at least six.
            assert!(count < 300, "{count} comparisons to add a record");
            let address = binding.address;
            let count = comparisons(|| {
                table.amend(address, |binding| binding.state = BindingState::Free);
                table.amend(address, |binding| binding.state = BindingState::Active);
            });
            assert!(count < 1200, "{count} comparisons to free an address and to promise it again");
        }
    }

    #[test]
    fn what_a_device_holds_is_found_before_its_history() {
        let table = with_history(RECORDS_LEN, |_| ClientKey::from_identifier(&[1]));
        let last = LeaseKey::global((0x0a00_0000 + RECORDS_LEN - 1).into());
        let held = table.binding(last).expect("the last one");
        let mut first = [None, None, None];
        let count = comparisons(|| {
            first = [
                table.bindings_of_client(&held.client).next(),
                table.bindings_of_hardware(&held.hardware).next(),
                table.bindings_of_remote_id(&[8]).next(),
            ];
        });
        assert_eq!(first, [Some(held); 3]);
        assert!(count < 500, "{count} comparisons");
        let mut counts = Vec::new();
        let count = comparisons(|| {
            let lines = [Line::Remote(&[8]), Line::CircuitOfRemote(&[8], &[7]), Line::Remote(&[9])];
            counts = lines.map(|line| table.counts_of_line(VpnNumber::GLOBAL, line)).to_vec();
        });
        let one = LineCounts { active: 1, declined: 0 };
        assert_eq!((counts, count), (vec![one, one, LineCounts::default()], 0));
    }
}
