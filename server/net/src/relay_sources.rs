//! The addresses from which relay agents have lately sent, where these are not on their clients' link.
//!
//! Without `permitted_relays`, a pool over such an address cuts the relay agent off. No
//! configuration names them, so only this list can tell before the pool is made.

use parking_lot::Mutex;
use std::collections::HashSet;
use std::hash::Hash;

/// A generation ends with this many addresses, or after this time. Two are kept.
const GENERATION_LEN_MAX: usize = 16_384;
const GENERATION_MILLIS: u64 = 24 * 3_600_000;

/// Packet threads add addresses, and the admin API reads them.
#[derive(Debug)]
pub struct RelaySources<A>(Mutex<Generations<A>>);

#[derive(Debug)]
struct Generations<A> {
    older: HashSet<A>,
    newer: HashSet<A>,
    newer_since_millis: u64,
}

impl<A> Default for RelaySources<A> {
    fn default() -> Self {
        let (older, newer) = Default::default();
        RelaySources(Mutex::new(Generations { older, newer, newer_since_millis: 0 }))
    }
}

impl<A: Copy + Eq + Hash> RelaySources<A> {
    /// Adds an address, unless another thread uses the list: its relay agent will send again.
    pub fn add(&self, source: A, now_millis: u64) {
        let Some(mut known) = self.0.try_lock() else { return };
        let is_old = now_millis.saturating_sub(known.newer_since_millis) >= GENERATION_MILLIS;
        if is_old || known.newer.len() == GENERATION_LEN_MAX {
            known.older = std::mem::take(&mut known.newer);
            known.newer_since_millis = now_millis;
        }
        known.newer.insert(source);
    }

    /// Returns the addresses, in no order.
    pub fn all(&self) -> Vec<A> {
        let known = self.0.lock();
        known.older.union(&known.newer).copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;

    #[test]
    fn addresses_are_forgotten_after_two_days_or_in_a_flood() {
        let (sources, first) = (RelaySources::default(), Ipv4Addr::new(192, 0, 2, 1));
        sources.add(first, 0);
        sources.add(Ipv4Addr::LOCALHOST, GENERATION_MILLIS);
        assert!(sources.all().contains(&first));
        sources.add(Ipv4Addr::LOCALHOST, 2 * GENERATION_MILLIS);
        assert_eq!(sources.all(), [Ipv4Addr::LOCALHOST]);
        (0..100_000).for_each(|bits| sources.add(Ipv4Addr::from_bits(bits), 0));
        assert!(sources.all().len() <= 2 * GENERATION_LEN_MAX);
    }
}
