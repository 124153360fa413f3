//! Remembers when something was seen, in a fixed amount of memory.
//!
//! Anybody can invent clients, so a key has one place, and a later key with the same place replaces
//! it. Callers must be right, only slower, if a sighting is forgotten.

use crate::limits::SIGHTINGS;
use replication_ledger::Timestamp;
use std::hash::{DefaultHasher, Hash, Hasher};

/// Times by key.
#[derive(Debug, Default)]
pub(crate) struct Sightings {
    /// It is part of each hash, so that nobody can choose whose sighting to replace.
    seed: u64,
    /// The hash of a key, with its time. Empty until the first sighting.
    places: Vec<(u64, Timestamp)>,
}

impl Sightings {
    pub(crate) fn seeded(seed: u64) -> Sightings {
        Sightings { seed, places: Vec::new() }
    }

    /// Returns the time that was noted last for this key.
    pub(crate) fn get(&self, key: impl Hash) -> Option<Timestamp> {
        if self.places.is_empty() {
            return None;
        }
        let hash = self.hash(key);
        let (found, at) = self.places[place_of(hash)];
        (found == hash).then_some(at)
    }

    /// Returns the time of this key, which is `now` if the key is new. The caller may change it.
    pub(crate) fn note(&mut self, key: impl Hash, now: Timestamp) -> &mut Timestamp {
        self.places.resize(SIGHTINGS, (0, Timestamp(0)));
        let hash = self.hash(key);
        let place = &mut self.places[place_of(hash)];
        if place.0 != hash {
            *place = (hash, now);
        }
        &mut place.1
    }

    fn hash(&self, key: impl Hash) -> u64 {
        let mut hasher = DefaultHasher::new();
        (self.seed, key).hash(&mut hasher);
        hasher.finish()
    }
}

fn place_of(hash: u64) -> usize {
    hash as usize % SIGHTINGS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_keys_takes_no_more_memory_and_gives_no_key_a_wrong_time() {
        let mut sightings = Sightings::seeded(7);
        assert_eq!((sightings.get(1_u64), sightings.places.len()), (None, 0));
        let keys = 0..4 * SIGHTINGS as u64;
        for key in keys.clone() {
            assert_eq!(*sightings.note(key, Timestamp(key)), Timestamp(key));
            assert_eq!(*sightings.note(key, Timestamp::NEVER), Timestamp(key));
        }
        assert_eq!(sightings.places.len(), SIGHTINGS);
        assert!(keys.into_iter().all(|key| sightings.get(key).is_none_or(|at| at.0 == key)));
    }
}
