//! Leases that have ended. They are remembered while another server may still report them as
//! active.
//!
//! Servers that were cut off from each other have different data. If the server that has the
//! release answers first, the older record of another server must not restore the lease.

use super::order::SAME_TIME;
use crate::boot_time::BootTime;
use std::collections::{BTreeMap, BTreeSet};

/// The most endings that are remembered. Beyond that, the oldest one is dropped.
const ENDINGS_MAX: usize = 262_144;

/// The time of the last ending of each address.
#[derive(Debug)]
pub(crate) struct Endings<K> {
    by_address: BTreeMap<K, BootTime>,
    by_time: BTreeSet<(BootTime, K)>,
}

impl<K> Default for Endings<K> {
    fn default() -> Self {
        Endings { by_address: BTreeMap::new(), by_time: BTreeSet::new() }
    }
}

impl<K: Copy + Ord> Endings<K> {
    /// Records the end of the lease of this address.
    pub(crate) fn add(&mut self, address: K, ended_at: BootTime) {
        if self.by_address.get(&address).is_some_and(|known| *known >= ended_at) {
            return;
        }
        self.remove(address);
        if self.by_address.len() >= ENDINGS_MAX
            && let Some((_, oldest)) = self.by_time.pop_first()
        {
            self.by_address.remove(&oldest);
        }
        self.by_address.insert(address, ended_at);
        self.by_time.insert((ended_at, address));
    }

    /// Removes the ending, because the address has a lease again.
    pub(crate) fn remove(&mut self, address: K) {
        if let Some(ended_at) = self.by_address.remove(&address) {
            self.by_time.remove(&(ended_at, address));
        }
    }

    /// True if the lease has ended after this last transaction of its client.
    pub(crate) fn has_since(&self, address: K, last_transaction: Option<BootTime>) -> bool {
        let both = self.by_address.get(&address).copied().zip(last_transaction);
        both.is_some_and(|(ended_at, last)| ended_at.since(last) >= SAME_TIME)
    }

    /// True if the lease with this last transaction may be the one that has ended. An operator's
    /// release is no transaction of the client, so it has the same time.
    pub(crate) fn may_be_of(&self, address: K, last_transaction: Option<BootTime>) -> bool {
        last_transaction.is_some_and(|last| self.is_recent(address, last))
    }

    /// True if the lease ended less than [`SAME_TIME`] before this time, or after it.
    pub(crate) fn is_recent(&self, address: K, time: BootTime) -> bool {
        self.by_address.get(&address).is_some_and(|ended_at| time.since(*ended_at) < SAME_TIME)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lease_before_its_ending_is_over() {
        let mut endings = Endings::default();
        let address = 7;
        let at = |seconds: i64| Some(BootTime(seconds * 1000));
        assert!(!endings.has_since(address, at(10)));
        endings.add(address, BootTime(100_000));
        endings.add(address, BootTime(50_000));
        assert!(endings.has_since(address, at(98)) && !endings.has_since(address, at(99)));
        assert!(!endings.has_since(address, None));
        endings.remove(address);
        assert!(!endings.has_since(address, at(10)));
    }

    #[test]
    fn a_year_of_releases_takes_bounded_memory() {
        let mut endings = Endings::default();
        for number in 0..300_000 {
            endings.add(number, BootTime(number));
        }
        assert_eq!((endings.by_address.len(), endings.by_time.len()), (ENDINGS_MAX, ENDINGS_MAX));
    }
}
