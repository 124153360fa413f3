//! The addresses from which relay agents have lately sent, where these differ from their giaddr.
//!
//! Without `permitted_relays`, a pool over such an address cuts the relay agent off. No
//! configuration names them, so only this list can tell before the pool is made.

use parking_lot::Mutex;
use std::collections::HashSet;
use std::net::Ipv4Addr;

/// A generation ends with this many addresses, or after this time. Two are kept.
const GENERATION_LEN_MAX: usize = 16_384;
const GENERATION_MILLIS: u64 = 24 * 3_600_000;

/// Packet threads add addresses, and the admin API reads them.
#[derive(Debug, Default)]
pub struct RelaySources(Mutex<Generations>);

#[derive(Debug, Default)]
struct Generations {
    older: HashSet<Ipv4Addr>,
    newer: HashSet<Ipv4Addr>,
    newer_since_millis: u64,
}

impl RelaySources {
    /// Adds an address, unless another thread uses the list: its relay agent will send again.
    pub fn add(&self, source: Ipv4Addr, now_millis: u64) {
        let Some(mut known) = self.0.try_lock() else { return };
        let is_old = now_millis.saturating_sub(known.newer_since_millis) >= GENERATION_MILLIS;
        if is_old || known.newer.len() == GENERATION_LEN_MAX {
            known.older = std::mem::take(&mut known.newer);
            known.newer_since_millis = now_millis;
        }
        known.newer.insert(source);
    }

    /// Returns the addresses, in no order.
    pub fn all(&self) -> Vec<Ipv4Addr> {
        let known = self.0.lock();
        known.older.union(&known.newer).copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
