//! Opaque octets, such as client identifiers, options and names in wire format.

use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};

/// The most octets that need no allocation. That is enough for the usual client identifiers of RFC
/// 2132 and RFC 4361.
const INLINE_LEN_MAX: usize = 22;

/// An immutable sequence of octets. It is serialised as one byte string and not octet by octet,
/// because hundreds of thousands of bindings are encoded at once.
#[derive(Clone)]
pub struct Octets(Stored);

#[derive(Clone)]
enum Stored {
    Inline { len: u8, octets: [u8; INLINE_LEN_MAX] },
    Allocated(Box<[u8]>),
}

impl Octets {
    /// Returns the octets of `first`, followed by those of `second`.
    #[inline]
    pub(crate) fn joined(first: &[u8], second: &[u8]) -> Octets {
        let len = first.len() + second.len();
        if len > INLINE_LEN_MAX {
            return Octets(Stored::Allocated([first, second].concat().into()));
        }
        let mut octets = [0; INLINE_LEN_MAX];
        octets[..first.len()].copy_from_slice(first);
        octets[first.len()..len].copy_from_slice(second);
        Octets(Stored::Inline { len: len as u8, octets })
    }

    /// True if there are no octets.
    pub fn is_empty(&self) -> bool {
        self[..].is_empty()
    }
}

impl Default for Octets {
    fn default() -> Octets {
        Octets::joined(&[], &[])
    }
}

impl std::ops::Deref for Octets {
    type Target = [u8];

    #[inline]
    fn deref(&self) -> &[u8] {
        match &self.0 {
            Stored::Inline { len, octets } => &octets[..usize::from(*len)],
            Stored::Allocated(octets) => octets,
        }
    }
}

impl From<&[u8]> for Octets {
    #[inline]
    fn from(octets: &[u8]) -> Self {
        Octets::joined(octets, &[])
    }
}

impl From<Vec<u8>> for Octets {
    fn from(octets: Vec<u8>) -> Self {
        match octets.len() {
            ..=INLINE_LEN_MAX => octets[..].into(),
            _ => Octets(Stored::Allocated(octets.into())),
        }
    }
}

impl PartialEq for Octets {
    fn eq(&self, other: &Octets) -> bool {
        self[..] == other[..]
    }
}

impl Eq for Octets {}

impl Ord for Octets {
    fn cmp(&self, other: &Octets) -> Ordering {
        self[..].cmp(other)
    }
}

impl PartialOrd for Octets {
    fn partial_cmp(&self, other: &Octets) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Hash for Octets {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self[..].hash(hasher);
    }
}

impl fmt::Debug for Octets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Prints lower-case hexadecimal digits without separators.
impl fmt::Display for Octets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.iter().try_for_each(|octet| write!(f, "{octet:02x}"))
    }
}

impl Serialize for Octets {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self)
    }
}

impl<'de> Deserialize<'de> for Octets {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_bytes(OctetsVisitor)
    }
}

struct OctetsVisitor;

impl<'de> Visitor<'de> for OctetsVisitor {
    type Value = Octets;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a byte string")
    }

    fn visit_bytes<E: Error>(self, octets: &[u8]) -> Result<Octets, E> {
        Ok(octets.into())
    }

    fn visit_byte_buf<E: Error>(self, octets: Vec<u8>) -> Result<Octets, E> {
        Ok(octets.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Octets, A::Error> {
        let mut octets = Vec::with_capacity(seq.size_hint().unwrap_or(0).min(4096));
        while let Some(octet) = seq.next_element()? {
            octets.push(octet);
        }
        Ok(octets.into())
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
            let (first, second) = (Octets::from(&one[..]), Octets::from(other.clone()));
            prop_assert_eq!((&first[..], &second[..]), (&one[..], &other[..]));
            prop_assert_eq!(first.cmp(&second), one.cmp(&other));
            let keys = RandomState::new();
            prop_assert_eq!(keys.hash_one(&first), keys.hash_one(&one));
            prop_assert_eq!(Octets::joined(&one, &other), Octets::from([one, other].concat()));
        }
    }
}
