//! New leases that are still being committed, but have no offer.
//!
//! Until the ledger has a lease, its offer counts towards the limit of its circuit. A sender can
//! make the server drop that offer, for example by naming another server in a second request. The
//! lease then counts here, or the circuit could exceed its limit during every commit.

use crate::allocation::offers::CircuitKey;
use replication_ledger::{ClientKey, Timestamp, VpnAddress};
use std::collections::{BTreeMap, BTreeSet};

/// The leases, by address and by circuit. Normally there are none.
#[derive(Debug, Default)]
pub(super) struct Uncommitted {
    by_address: BTreeMap<VpnAddress, Lease>,
    by_circuit: BTreeSet<(CircuitKey, VpnAddress)>,
    /// The second in which expired entries were last deleted.
    swept_in: u64,
}

#[derive(Debug)]
struct Lease {
    client: ClientKey,
    circuit: CircuitKey,
    until: Timestamp,
}

impl Uncommitted {
    /// Counts a lease on its circuit until it is removed, or at most until `until`.
    pub(super) fn insert(
        &mut self,
        address: VpnAddress,
        client: ClientKey,
        circuit: CircuitKey,
        until: Timestamp,
    ) {
        self.remove(address);
        self.by_address.insert(address, Lease { client, circuit, until });
        self.by_circuit.insert((circuit, address));
    }

    pub(super) fn remove(&mut self, address: VpnAddress) {
        if let Some(lease) = self.by_address.remove(&address) {
            self.by_circuit.remove(&(lease.circuit, address));
        }
    }

    pub(super) fn contains(&self, address: VpnAddress, now: Timestamp) -> bool {
        self.by_address.get(&address).is_some_and(|lease| lease.until > now)
    }

    /// Deletes the leases whose outcome never arrived. It scans them at most once per second.
    pub(super) fn expire(&mut self, now: Timestamp) {
        if std::mem::replace(&mut self.swept_in, now.seconds()) != now.seconds() {
            self.by_address.retain(|_, lease| lease.until > now);
            self.by_circuit.retain(|(_, address)| self.by_address.contains_key(address));
        }
    }

    pub(super) fn on_circuit(
        &self,
        circuit: CircuitKey,
        now: Timestamp,
    ) -> impl Iterator<Item = (VpnAddress, &ClientKey)> {
        let keys = self.by_circuit.range((circuit, VpnAddress::FIRST)..);
        keys.take_while(move |(of, _)| *of == circuit).filter_map(move |(_, address)| {
            let lease = self.by_address.get(address).filter(|lease| lease.until > now)?;
            Some((*address, &lease.client))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_remains_of_removed_and_expired_leases() {
        let at = Timestamp::from_seconds;
        let address = |last| VpnAddress::global([10, 0, 0, last].into());
        let [a, b] = [b"a", b"b"].map(|id| CircuitKey::new(b"relay", Some(id), None, 200));
        let mut leases = Uncommitted::default();
        for (last, circuit, until) in [(1, a, 3), (2, a, 5), (3, a, 5), (3, b, 5)] {
            leases.insert(address(last), ClientKey::from_identifier(&[last]), circuit, at(until));
        }
        let counts = |now| [a, b].map(|circuit| leases.on_circuit(circuit, at(now)).count());
        assert_eq!([2, 3, 5].map(counts), [[2, 1], [1, 1], [0, 0]]);
        leases.expire(at(3));
        leases.remove(address(2));
        leases.remove(address(3));
        assert!(leases.by_address.is_empty() && leases.by_circuit.is_empty());
    }
}
