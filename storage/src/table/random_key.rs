//! Random keys for the indexes.

use std::hash::{BuildHasher, Hasher, RandomState};

/// Returns the keyed hash of one value. Unlike `hash_one`, it does not hash the length separately.
pub(super) fn hash_octets(keys: &RandomState, octets: &[u8]) -> u64 {
    let mut hasher = keys.build_hasher();
    hasher.write(octets);
    hasher.finish()
}
