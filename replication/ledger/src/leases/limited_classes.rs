//! The classes with an address limit that a promise counts towards.
//!
//! The number of a class follows from its name, so it is the same in every revision of the
//! configuration. The binding stores the classes that its client was in when the promise was made
//! or last extended. So all members count alike.

use crate::types::stable_hash::{stable_hash, stable_hash_64};
use crate::{IaType, Octets, Version};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The number under which leases are counted: that of a class, or of one key value within a class.
///
/// The numbers of classes have 32 bits. Integers are stored with a variable length, so these have
/// the same bytes as in data formats before 9.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct ClassNumber(pub u64);

impl ClassNumber {
    /// The bit that distinguishes the numbers of key values.
    const OF_KEY: u64 = 1 << 63;

    /// The number of the class with this name. If two names have the same number, the configuration
    /// is refused.
    pub fn of(name: &str) -> ClassNumber {
        ClassNumber(stable_hash(name.as_bytes()).into())
    }

    /// The number under which the same class counts its IPv6 leases of this type.
    pub fn of_ipv6(name: &str, ia_type: IaType) -> ClassNumber {
        ClassNumber(stable_hash(&[&[0xff, ia_type as u8], name.as_bytes()].concat()).into())
    }

    /// The number under which a class counts the leases with this value of a key. IPv4 leases have
    /// no `ia_type`. With 32 bits, two of 100,000 subscribers would probably share a limit.
    pub fn of_key(name: &str, ia_type: Option<IaType>, value: &[u8]) -> ClassNumber {
        // A name is UTF-8, so 0xff cannot be part of it.
        let separator = [0xff, ia_type.map_or(0xff, |ia_type| ia_type as u8)];
        let octets = [name.as_bytes(), &separator, value].into_iter().flatten().copied();
        ClassNumber(stable_hash_64(octets) | Self::OF_KEY)
    }

    /// True if this is the number of a key value.
    pub fn is_of_key(self) -> bool {
        self.0 & Self::OF_KEY != 0
    }
}

/// The class in which another server counted a lease that is being imported.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Billing {
    /// The name of the class.
    pub class: String,
    /// The client's value of the key by which the class counts.
    pub subclass: Option<Octets>,
}

/// A set of classes. Most promises count towards none, and an empty set takes only eight bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LimitedClasses(Option<Box<Box<[ClassNumber]>>>);

impl LimitedClasses {
    /// The first version in which importing a lease again makes it count toward further limits.
    pub const RECOUNT_SINCE: Version = Version(9);
    /// The maximum size of a union: a total and a limit per key for each of 256 classes.
    const UNION_LEN_MAX: usize = 512;

    /// Returns the numbers that are in either set.
    pub(crate) fn union(&self, other: &LimitedClasses) -> LimitedClasses {
        let further = other.numbers().iter().filter(|number| !self.contains(**number));
        self.numbers().iter().chain(further).take(Self::UNION_LEN_MAX).copied().collect()
    }

    /// The numbers of the classes.
    pub fn numbers(&self) -> &[ClassNumber] {
        self.0.as_deref().map_or(&[], |numbers| numbers)
    }

    /// True if the set contains this class.
    pub fn contains(&self, class: ClassNumber) -> bool {
        self.numbers().contains(&class)
    }
}

impl FromIterator<ClassNumber> for LimitedClasses {
    fn from_iter<I: IntoIterator<Item = ClassNumber>>(numbers: I) -> Self {
        let mut numbers = numbers.into_iter().peekable();
        let first = numbers.peek().copied();
        LimitedClasses(first.map(|_| Box::new(numbers.collect())))
    }
}

impl Serialize for LimitedClasses {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.numbers().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for LimitedClasses {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Vec::<ClassNumber>::deserialize(deserializer)?.into_iter().collect())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_class_takes_a_pointers_room_and_equals_every_other_none() {
        assert_eq!(size_of::<LimitedClasses>(), size_of::<usize>());
        let none: LimitedClasses = [].into_iter().collect();
        assert_eq!((none.clone(), none.numbers().len()), (LimitedClasses::default(), 0));
        let voip = ClassNumber::of("voip");
        let one: LimitedClasses = [voip].into_iter().collect();
        assert!(one.contains(voip) && !one.contains(ClassNumber::of("tv")));
    }
}
