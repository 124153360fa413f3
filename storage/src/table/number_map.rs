//! A hash table from random 32-bit keys to 32-bit numbers.
//!
//! A million leases have five million index entries. `HashMap` adds a control byte to each, which
//! moves its table into the allocator's next size class and costs a second cache miss.
//!
//! This table uses linear probing without wrapping around. A key's *home* is its fraction of the
//! table, and all entries are sorted by key. So a search ends at the first key that is not lower.

use super::NONE;

#[derive(Clone, Copy)]
struct Entry {
    key: u32,
    value: u32,
}

impl Entry {
    /// Its key ends every search.
    const VACANT: Entry = Entry { key: u32::MAX, value: NONE };

    fn is_vacant(&self) -> bool {
        self.value == NONE
    }
}

/// The keys must be evenly distributed, and no value may be [`NONE`].
#[derive(Clone, Default)]
pub(super) struct NumberMap {
    /// Each entry is at or after its home, with no vacancy between them.
    entries: Vec<Entry>,
    /// The number of positions that are homes. The rest takes the overflow of the last ones.
    homes: u32,
    len: u32,
}

impl NumberMap {
    fn home(&self, key: u32) -> usize {
        ((u64::from(key) * u64::from(self.homes)) >> u32::BITS) as usize
    }

    /// Returns the position of a key, or else the position at which it belongs.
    fn search(&self, key: u32) -> Result<usize, usize> {
        let home = self.home(key);
        let position = home + self.entries[home..].iter().take_while(|it| it.key < key).count();
        match self.entries.get(position) {
            Some(entry) if entry.key == key && !entry.is_vacant() => Ok(position),
            _ => Err(position),
        }
    }

    /// Brings the home of a key into the processor's cache.
    pub(super) fn prefetch(&self, key: u32) {
        std::hint::black_box(self.entries.get(self.home(key)).copied());
    }

    pub(super) fn get(&self, key: u32) -> Option<u32> {
        self.search(key).ok().map(|position| self.entries[position].value)
    }

    /// Adds a key, or replaces its value.
    pub(super) fn set(&mut self, key: u32, value: u32) {
        debug_assert_ne!(value, NONE);
        if self.len >= self.homes / 8 * 7 {
            self.grow();
        }
        match self.search(key) {
            Ok(position) => self.entries[position].value = value,
            Err(position) => self.insert_at(position, Entry { key, value }),
        }
    }

    /// Moves the entries between this position and the next vacancy up by one.
    fn insert_at(&mut self, position: usize, mut entry: Entry) {
        self.len += 1;
        for next in &mut self.entries[position..] {
            entry = std::mem::replace(next, entry);
            if entry.is_vacant() {
                return;
            }
        }
        self.entries.reserve_exact(1);
        self.entries.push(entry);
    }

    pub(super) fn remove(&mut self, key: u32) {
        let Ok(mut gap) = self.search(key) else { return };
        while let Some(&next) = self.entries.get(gap + 1)
            && !next.is_vacant()
            && self.home(next.key) <= gap
        {
            self.entries[gap] = next;
            gap += 1;
        }
        self.entries[gap] = Entry::VACANT;
        self.len -= 1;
    }

    fn grow(&mut self) {
        let size = (2 * self.homes).next_power_of_two().max(8);
        let old = std::mem::replace(&mut self.entries, vec![Entry::VACANT; size as usize]);
        (self.homes, self.len) = (size - size / 128, 0);
        let mut position = 0;
        for entry in old.into_iter().filter(|it| !it.is_vacant()) {
            position = self.home(entry.key).max(position);
            self.insert_at(position, entry);
            position += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    /// Keys that repeat, and crowds at both ends of the table.
    fn keys() -> impl Strategy<Value = u32> {
        prop_oneof![0..20u32, u32::MAX - 20.., (0..256u32).prop_map(|it| it << 24)]
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(30))]
        #[test]
        fn it_answers_like_a_sorted_map(
            steps in prop::collection::vec((keys(), prop::bool::weighted(0.7)), 0..800),
        ) {
            let (mut map, mut plain) = (NumberMap::default(), BTreeMap::new());
            for (value, (key, is_set)) in (0..).zip(steps) {
                prop_assert_eq!(map.get(key), plain.remove(&key));
                if is_set {
                    map.set(key, value);
                    plain.insert(key, value);
                } else {
                    map.remove(key);
                }
            }
            prop_assert_eq!(map.len as usize, plain.len());
            prop_assert!(plain.iter().all(|(key, value)| map.get(*key) == Some(*value)));
        }
    }

    #[test]
    fn a_shard_for_a_million_keys_takes_8_kib() {
        let mut map = NumberMap::default();
        (0..880u32).for_each(|number| map.set(number.wrapping_mul(0x9e37_79b9), number));
        assert_eq!(map.entries.capacity() * size_of::<Entry>(), 8192);
    }
}
