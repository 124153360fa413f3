//! New leases that are still being committed. They must count toward their limits, or a subscriber
//! could exceed them with a burst of requests during every commit.
//!
//! Until the ledger has a lease, its offer counts toward the limit of its circuit. A sender can make
//! the server drop that offer, for example by naming another server in a second request. The lease
//! then counts here. Limits per key do not count offers, so all their new leases are here.

use replication_ledger::{ClientKey, Timestamp, VpnAddress};
use std::collections::{BTreeMap, BTreeSet};

/// The leases, by address and by the groups `G` in which they count.
#[derive(Debug)]
pub(super) struct Uncommitted<G> {
    by_address: BTreeMap<VpnAddress, Lease<G>>,
    by_group: BTreeSet<(G, VpnAddress)>,
    /// The second in which expired entries were last deleted.
    swept_in: u64,
}

#[derive(Debug)]
struct Lease<G> {
    client: ClientKey,
    groups: Vec<G>,
    until: Timestamp,
}

impl<G> Default for Uncommitted<G> {
    fn default() -> Self {
        Uncommitted { by_address: BTreeMap::new(), by_group: BTreeSet::new(), swept_in: 0 }
    }
}

impl<G: Copy + Ord> Uncommitted<G> {
    /// Counts a lease in its groups until it is removed, or at most until `until`.
    pub(super) fn insert(
        &mut self,
        address: VpnAddress,
        client: ClientKey,
        groups: Vec<G>,
        until: Timestamp,
    ) {
        self.remove(address);
        self.by_group.extend(groups.iter().map(|group| (*group, address)));
        self.by_address.insert(address, Lease { client, groups, until });
    }

    pub(super) fn remove(&mut self, address: VpnAddress) {
        for group in self.by_address.remove(&address).into_iter().flat_map(|lease| lease.groups) {
            self.by_group.remove(&(group, address));
        }
    }

    pub(super) fn contains(&self, address: VpnAddress, now: Timestamp) -> bool {
        self.by_address.get(&address).is_some_and(|lease| lease.until > now)
    }

    /// Deletes the leases whose outcome never arrived. It scans them at most once per second.
    pub(super) fn expire(&mut self, now: Timestamp) {
        if std::mem::replace(&mut self.swept_in, now.seconds()) != now.seconds() {
            self.by_address.retain(|_, lease| lease.until > now);
            self.by_group.retain(|(_, address)| self.by_address.contains_key(address));
        }
    }

    pub(super) fn in_group(
        &self,
        group: G,
        now: Timestamp,
    ) -> impl Iterator<Item = (VpnAddress, &ClientKey)> {
        let keys = self.by_group.range((group, VpnAddress::FIRST)..);
        keys.take_while(move |(of, _)| *of == group).filter_map(move |(_, address)| {
            let lease = self.by_address.get(address).filter(|lease| lease.until > now)?;
            Some((*address, &lease.client))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::allocation::offers::CircuitKey;

    #[test]
    fn nothing_remains_of_removed_and_expired_leases() {
        let at = Timestamp::from_seconds;
        let address = |last| VpnAddress::global([10, 0, 0, last].into());
        let [a, b] = [b"a", b"b"].map(|id| CircuitKey::new(b"relay", Some(id), None, 200));
        let mut leases = Uncommitted::default();
        for (last, circuit, until) in [(1, a, 3), (2, a, 5), (3, a, 5), (3, b, 5)] {
            leases.insert(
                address(last),
                ClientKey::from_identifier(&[last]),
                vec![circuit],
                at(until),
            );
        }
        let counts = |now| [a, b].map(|circuit| leases.in_group(circuit, at(now)).count());
        assert_eq!([2, 3, 5].map(counts), [[2, 1], [1, 1], [0, 0]]);
        leases.expire(at(3));
        leases.remove(address(2));
        leases.remove(address(3));
        assert!(leases.by_address.is_empty() && leases.by_group.is_empty());
    }
}
