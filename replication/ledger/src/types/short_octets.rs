//! Octets that need no allocation if they are few. Each message makes and copies a client key
//! several times.
//!
//! [`ShortOctets`] is 8 bytes larger than `Octets`. So it would waste memory for values that are
//! often empty or long.

use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};

/// The most octets that need no allocation. That is enough for the usual client identifiers of RFC
/// 2132 and RFC 4361.
const INLINE_LEN_MAX: usize = 22;

/// Octets with the size of three pointers.
pub(crate) type ShortOctets = InlineOctets<INLINE_LEN_MAX>;

/// An immutable sequence of octets, which is serialised as one byte string. Up to `N` need no
/// allocation.
#[derive(Clone)]
pub(crate) enum InlineOctets<const N: usize> {
    Inline { len: u8, octets: [u8; N] },
    Allocated(Box<[u8]>),
}

impl<const N: usize> InlineOctets<N> {
    /// Returns the octets of `first`, followed by those of `second`.
    #[inline]
    pub(crate) fn joined(first: &[u8], second: &[u8]) -> Self {
        Self::concat([first, second])
    }

    /// Returns the octets of all parts.
    #[inline]
    pub(crate) fn concat<const PARTS: usize>(parts: [&[u8]; PARTS]) -> Self {
        const { assert!(N <= u8::MAX as usize) };
        if parts.iter().map(|part| part.len()).sum::<usize>() > N {
            return Self::Allocated(parts.concat().into());
        }
        let (mut octets, mut len) = ([0; N], 0);
        for part in parts {
            octets[len..len + part.len()].copy_from_slice(part);
            len += part.len();
        }
        Self::Inline { len: len as u8, octets }
    }
}

impl<const N: usize> Default for InlineOctets<N> {
    fn default() -> Self {
        Self::concat([])
    }
}

impl<const N: usize> fmt::Debug for InlineOctets<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        crate::Octets::from(&self[..]).fmt(f)
    }
}

impl<const N: usize> std::ops::Deref for InlineOctets<N> {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match self {
            Self::Inline { len, octets } => &octets[..usize::from(*len)],
            Self::Allocated(octets) => octets,
        }
    }
}

impl<const N: usize> PartialEq for InlineOctets<N> {
    fn eq(&self, other: &Self) -> bool {
        self[..] == other[..]
    }
}

impl<const N: usize> Eq for InlineOctets<N> {}

impl<const N: usize> Ord for InlineOctets<N> {
    fn cmp(&self, other: &Self) -> Ordering {
        self[..].cmp(other)
    }
}

impl<const N: usize> PartialOrd for InlineOctets<N> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<const N: usize> Hash for InlineOctets<N> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self[..].hash(hasher);
    }
}

impl<const N: usize> Serialize for InlineOctets<N> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self)
    }
}

impl<'de, const N: usize> Deserialize<'de> for InlineOctets<N> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_bytes(InlineOctetsVisitor)
    }
}

struct InlineOctetsVisitor<const N: usize>;

impl<const N: usize> Visitor<'_> for InlineOctetsVisitor<N> {
    type Value = InlineOctets<N>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a byte string")
    }

    fn visit_bytes<E: Error>(self, octets: &[u8]) -> Result<InlineOctets<N>, E> {
        Ok(InlineOctets::concat([octets]))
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
