//! The cluster's random number for IPv6, and the keyed hash that uses it.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Keeps outsiders from computing which IPv6 addresses are leased. Safety does not depend on it.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Salt(pub u128);

impl fmt::Debug for Salt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Salt(..)")
    }
}

impl Salt {
    /// SipHash-2-4. Stored keys contain its results, so the function must never change.
    #[expect(deprecated, reason = "its successor has no key and no fixed algorithm")]
    pub(super) fn hash(self, octets: &[u8]) -> u64 {
        use std::hash::{Hasher, SipHasher};
        // The casts cut on purpose: each takes one half of the bits.
        let mut hasher = SipHasher::new_with_keys(self.0 as u64, (self.0 >> 64) as u64);
        hasher.write(octets);
        hasher.finish()
    }

    /// A DUID-UUID (RFC 6355) that does not reveal the salt.
    pub(crate) fn duid(self) -> Vec<u8> {
        let mut uuid = [b"duid-1", b"duid-2"].map(|half| self.hash(half).to_be_bytes()).concat();
        // The version and the variant of a random UUID (RFC 9562 section 5.4).
        uuid[6] = uuid[6] & 0x0f | 0x40;
        uuid[8] = uuid[8] & 0x3f | 0x80;
        [&[0, 4], &uuid[..]].concat()
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn it_is_the_published_function() {
        let octets: [u8; 16] = std::array::from_fn(|position| position as u8);
        let salt = super::Salt(u128::from_le_bytes(octets));
        assert_eq!(salt.hash(&octets[..15]), 0xa129_ca61_49be_45e5);
    }
}
