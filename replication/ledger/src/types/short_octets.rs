//! Octets that need no allocation if they are few. Each message makes and copies a client key
//! several times.
//!
//! The type is 8 bytes larger than `Octets`. So it would waste memory for values that are often
//! empty or long.

use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};

/// The most octets that need no allocation. That is enough for the usual client identifiers of RFC
/// 2132 and RFC 4361.
const INLINE_LEN_MAX: usize = 22;

/// An immutable sequence of octets, which is serialised as one byte string.
#[derive(Clone)]
pub(crate) enum ShortOctets {
    Inline { len: u8, octets: [u8; INLINE_LEN_MAX] },
    Allocated(Box<[u8]>),
}

impl ShortOctets {
    /// Returns the octets of `first`, followed by those of `second`.
    #[inline]
    pub(crate) fn joined(first: &[u8], second: &[u8]) -> ShortOctets {
        let len = first.len() + second.len();
        if len > INLINE_LEN_MAX {
            return ShortOctets::Allocated([first, second].concat().into());
        }
        let mut octets = [0; INLINE_LEN_MAX];
        octets[..first.len()].copy_from_slice(first);
        octets[first.len()..len].copy_from_slice(second);
        ShortOctets::Inline { len: len as u8, octets }
    }
}

impl std::ops::Deref for ShortOctets {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match self {
            ShortOctets::Inline { len, octets } => &octets[..usize::from(*len)],
            ShortOctets::Allocated(octets) => octets,
        }
    }
}

impl PartialEq for ShortOctets {
    fn eq(&self, other: &ShortOctets) -> bool {
        self[..] == other[..]
    }
}

impl Eq for ShortOctets {}

impl Ord for ShortOctets {
    fn cmp(&self, other: &ShortOctets) -> Ordering {
        self[..].cmp(other)
    }
}

impl PartialOrd for ShortOctets {
    fn partial_cmp(&self, other: &ShortOctets) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for ShortOctets {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self[..].hash(hasher);
    }
}

impl Serialize for ShortOctets {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self)
    }
}

impl<'de> Deserialize<'de> for ShortOctets {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_bytes(ShortOctetsVisitor)
    }
}

struct ShortOctetsVisitor;

impl Visitor<'_> for ShortOctetsVisitor {
    type Value = ShortOctets;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a byte string")
    }

    fn visit_bytes<E: Error>(self, octets: &[u8]) -> Result<ShortOctets, E> {
        Ok(ShortOctets::joined(octets, &[]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::collection::vec;
    use proptest::prelude::*;
    use std::hash::{BuildHasher, RandomState};

    proptest! {
        #[test]
        fn short_and_long_octets_behave_like_a_slice(
            one in vec(0..2u8, 0..2 * INLINE_LEN_MAX),
            other in vec(0..2u8, 0..2 * INLINE_LEN_MAX),
        ) {
            let joined = ShortOctets::joined;
            let (first, second) = (joined(&one, &[]), joined(&[], &other));
            prop_assert_eq!((&first[..], &second[..]), (&one[..], &other[..]));
            prop_assert_eq!(first.cmp(&second), one.cmp(&other));
            let keys = RandomState::new();
            prop_assert_eq!(keys.hash_one(&first), keys.hash_one(&one));
            prop_assert_eq!(joined(&one, &other).to_vec(), [one, other].concat());
        }
    }
}
