//! Finds hosts by their keys.

use super::{Host, HostKey, KINDS_LEN};
use crate::{HostScope, VpnNumber};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// The position of a host in the index of keys. Hosts of many subnets may have the same key, such
/// as the first port of each switch. So positions are ordered by VPN and subnet before the number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct KeyPlace {
    hash: u64,
    vpn: VpnNumber,
    /// See [`HostScope::number`].
    scope: u64,
    /// Keeps different keys with the same hash apart.
    number: u32,
}

impl KeyPlace {
    /// All positions of keys with this hash, for clients of this VPN and subnet.
    fn all(hash: u64, vpn: VpnNumber, scope: HostScope) -> RangeInclusive<KeyPlace> {
        let at = |number| KeyPlace { hash, vpn, scope: scope.number(), number };
        at(0)..=at(u32::MAX)
    }

    fn first(hash: u64) -> KeyPlace {
        KeyPlace { hash, vpn: VpnNumber::GLOBAL, scope: 0, number: 0 }
    }
}

/// A set of hosts in which each key has one host per scope.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyIndex {
    by_key: BTreeMap<KeyPlace, Arc<Host>>,
    /// How many keys of each kind there are.
    kinds: [u64; KINDS_LEN],
}

impl KeyIndex {
    /// Returns the number of keys, each counted once per scope.
    pub fn len(&self) -> usize {
        self.by_key.len()
    }

    /// True if there is no host.
    pub fn is_empty(&self) -> bool {
        self.by_key.is_empty()
    }

    /// All hosts with this key.
    pub fn with_key<'t, 'k>(
        &'t self,
        key: HostKey<'k>,
    ) -> impl Iterator<Item = &'t Arc<Host>> + use<'t, 'k> {
        let (kind, _) = key.parts();
        let hash = key.hash();
        let range = (self.kinds[kind] > 0).then(|| self.by_key.range(KeyPlace::first(hash)..));
        let places = range.into_iter().flatten().take_while(move |(place, _)| place.hash == hash);
        // A host with two subnets has two places.
        let places = places.filter(|(place, host)| {
            host.scopes().next().is_some_and(|scope| scope.number() == place.scope)
        });
        places.map(|(_, host)| host).filter(move |host| host.has_key(key))
    }

    /// Returns the host of each key once, in the order of the keys' hashes, starting at `hash` and
    /// wrapping around. From a random start, the first hosts are a random sample.
    pub fn starting_at(&self, hash: u64) -> impl Iterator<Item = &Arc<Host>> {
        let start = KeyPlace::first(hash);
        self.by_key.range(start..).chain(self.by_key.range(..start)).map(|(_, host)| host)
    }

    /// The host with this key for the clients of this VPN and subnet.
    pub(super) fn at(
        &self,
        key: HostKey<'_>,
        vpn: VpnNumber,
        scope: HostScope,
    ) -> Option<&Arc<Host>> {
        let hosts = self.by_key.range(KeyPlace::all(key.hash(), vpn, scope));
        hosts
            .map(|(_, host)| host)
            .find(|host| host.has_key(key) && host.scopes().any(|own| own == scope))
    }

    /// The host of a client with these keys, the most important key first. `link` has the subnets
    /// of the client's link. If several have a host with the same key, the lowest counts, so that
    /// all members and all messages agree.
    pub fn find(
        &self,
        vpn: VpnNumber,
        keys: &[Option<HostKey<'_>>],
        link: impl Iterator<Item: Into<HostScope>> + Clone,
    ) -> Option<&Host> {
        if self.is_empty() {
            return None;
        }
        let known = keys.iter().flatten().filter(|key| self.kinds[key.parts().0] > 0);
        known.into_iter().find_map(|key| {
            let here = link.clone().filter_map(|subnet| self.at(*key, vpn, subnet.into()));
            let here = here.min_by_key(|host| (host.subnet, host.subnet6()));
            here.or_else(|| self.at(*key, vpn, HostScope::Vpn)).map(|host| &**host)
        })
    }

    pub(super) fn insert(&mut self, host: &Arc<Host>) {
        for (key, scope) in host.scoped_keys() {
            let all = KeyPlace::all(key.hash(), host.vpn, scope);
            let last = self.by_key.range(all.clone()).next_back();
            // Different keys seldom have the same hash, so there are always numbers left.
            let number = last.map_or(0, |(place, _)| place.number.wrapping_add(1));
            self.by_key.insert(KeyPlace { number, ..*all.start() }, Arc::clone(host));
            self.kinds[key.parts().0] += 1;
        }
    }

    pub(super) fn remove(&mut self, old: &Host) {
        for (key, scope) in old.scoped_keys() {
            let all = KeyPlace::all(key.hash(), old.vpn, scope);
            let place = self.by_key.range(all).find(|(_, host)| host.name == old.name);
            if let Some(place) = place.map(|(place, _)| *place) {
                self.by_key.remove(&place);
                self.kinds[key.parts().0] -= 1;
            }
        }
    }
}
