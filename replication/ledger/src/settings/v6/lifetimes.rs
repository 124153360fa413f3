//! The lifetimes of IPv6 addresses and delegated prefixes.

use crate::LeasePart;

/// The active lifetimes of a subnet. None is infinite.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lifetimes {
    /// The preferred lifetime, in seconds; at most the valid one.
    pub preferred_seconds: u32,
    /// The valid lifetime, in seconds.
    pub valid_seconds: u32,
    /// T1, as a part of the shortest preferred lifetime of a reply.
    pub renew: LeasePart,
    /// T2, as a part of the same.
    pub rebind: LeasePart,
}

impl Default for Lifetimes {
    /// T1 and T2 are those that RFC 9915 section 21.4 recommends.
    fn default() -> Self {
        Lifetimes {
            preferred_seconds: 12 * 3600,
            valid_seconds: 24 * 3600,
            renew: LeasePart::Permille(500),
            rebind: LeasePart::Permille(800),
        }
    }
}

/// Lifetimes that a class or a pool sets. The others come from the subnet, and so do T1 and T2.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LifetimeOverrides {
    /// The preferred lifetime, in seconds.
    pub preferred_seconds: Option<u32>,
    /// The valid lifetime, in seconds.
    pub valid_seconds: Option<u32>,
}

impl LifetimeOverrides {
    /// Returns these lifetimes, with those of `outer` where none is set. The preferred lifetime is
    /// cut to the valid one.
    pub fn within(&self, outer: Lifetimes) -> Lifetimes {
        let valid_seconds = self.valid_seconds.unwrap_or(outer.valid_seconds);
        let preferred_seconds = self.preferred_seconds.unwrap_or(outer.preferred_seconds);
        Lifetimes {
            preferred_seconds: preferred_seconds.min(valid_seconds),
            valid_seconds,
            ..outer
        }
    }

    /// Returns these lifetimes, with those of `other` where none is set.
    pub fn or(self, other: LifetimeOverrides) -> LifetimeOverrides {
        LifetimeOverrides {
            preferred_seconds: self.preferred_seconds.or(other.preferred_seconds),
            valid_seconds: self.valid_seconds.or(other.valid_seconds),
        }
    }
}
