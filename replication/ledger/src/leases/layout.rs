//! The pools and reservations of both families, as keys. All rules of ownership read them here, so
//! they do not depend on the family.

use crate::hosts::reserved::reserved_for;
use crate::{
    Binding, Claim, ConfiguredKeys, Globals, HostTable, KeyRange, LeaseKey, LedgerView, Prefix6,
    Refusal, ReservationKey, Reserved, Settings, Spaces, reserved_in,
};

/// The use of each key under one configuration and one set of hosts.
#[derive(Clone, Copy, Debug)]
pub struct Layout<'a> {
    pub(crate) settings: &'a Settings,
    pub(crate) spaces: &'a Spaces,
    pub(crate) keys: &'a ConfiguredKeys,
    pub(crate) hosts: &'a HostTable,
}

/// The use of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeyUse {
    /// The key is in a pool and not reserved.
    Pool,
    /// The key is reserved, inside or outside a pool.
    Reserved,
    /// The key is neither reserved nor in a pool.
    Outside,
}

impl<'a> Layout<'a> {
    /// The active layout.
    pub fn of(view: &'a impl LedgerView) -> Layout<'a> {
        let Globals { settings, spaces, configured_keys: keys, .. } = view.globals();
        Layout { settings, spaces, keys, hosts: view.hosts() }
    }

    /// All pools, those of IPv4 first.
    pub fn pools(self) -> impl Iterator<Item = KeyRange> + 'a {
        self.settings.pools().chain(self.keys.pools.iter().copied())
    }

    /// The pools that overlap this range, in order.
    pub fn pools_near(self, range: KeyRange) -> impl Iterator<Item = KeyRange> + 'a {
        self.settings.pools_near(range).chain(self.keys.pools_near(range))
    }

    /// The pool that has this key.
    pub fn pool_of(self, key: LeaseKey) -> Option<KeyRange> {
        match self.settings.subnet_of(key) {
            Some(subnet) => Some(subnet.pool_of(key.ip)?.within(key.vpn)),
            None => self.keys.pools_near(KeyRange::one(key)).next(),
        }
    }

    /// The client that this key is reserved for.
    #[inline]
    pub(crate) fn reserved(self, key: LeaseKey) -> Option<Reserved<'a>> {
        if !self.spaces.is_ipv6(key.vpn) {
            return reserved_for(self.settings, self.hosts, key);
        }
        let reservation = self.keys.reservation(&self.settings.ipv6, key);
        reservation
            .map(Reserved::Reservation6)
            .or_else(|| Some(Reserved::Host(self.hosts.with_lease_key(key)?)))
    }

    /// The IPv6 address or prefix that is reserved with this key.
    pub fn reserved_prefix(self, key: LeaseKey) -> Option<Prefix6> {
        let vpn = self.spaces.get(key.vpn)?.vpn;
        let has_key = |lease: &Prefix6| self.spaces.key_of(vpn, *lease) == Some(key);
        match self.keys.reservation(&self.settings.ipv6, key) {
            Some(reservation) => reservation.leases().find(has_key),
            None => self.hosts.with_lease_key(key)?.leases6().find(has_key),
        }
    }

    /// The reserved keys of this range, ascending.
    pub(crate) fn reserved_in(self, range: KeyRange) -> Vec<LeaseKey> {
        let ipv6 = self.keys.reserved_in(range).chain(self.hosts.lease_keys_in(range));
        let mut keys: Vec<_> = reserved_in(self.settings, self.hosts, range).chain(ipv6).collect();
        keys.sort();
        keys.dedup();
        keys
    }

    /// The keys that the configuration reserves, without those of hosts.
    pub fn reservations(self) -> impl Iterator<Item = LeaseKey> + 'a {
        self.settings
            .reservations()
            .map(|(key, _)| key)
            .chain(self.keys.reservations.keys().copied())
    }

    /// The client and the IPv6 lease for which the configuration reserves this key.
    pub(crate) fn reservation(
        self,
        key: LeaseKey,
    ) -> Option<(&'a ReservationKey, Option<Prefix6>)> {
        match self.keys.reservation(&self.settings.ipv6, key) {
            Some(reservation) => Some((&reservation.key, self.reserved_prefix(key))),
            None => Some((&self.settings.reservation_of(key)?.key, None)),
        }
    }

    /// Checks that the lease is in a pool or reserved. Returns the client that it is reserved for.
    #[inline]
    pub(crate) fn find(self, claim: Claim<'_>) -> Result<Option<Reserved<'a>>, Refusal> {
        let key = claim.address;
        // [AV-S1] Under another key, the lease would not meet its earlier holder.
        let has_key = match claim.ipv6 {
            Some(lease) => self.spaces.key_of(lease.vpn, lease.prefix) == Some(key),
            None => !self.spaces.is_ipv6(key.vpn),
        };
        match (self.reserved(key), claim.ipv6) {
            _ if !has_key => Err(Refusal::WrongKey),
            (Some(_), Some(lease)) if self.reserved_prefix(key) != Some(lease.prefix) => {
                Err(Refusal::ReservedForAnother)
            }
            (None, Some(lease)) if !self.settings.ipv6.in_pool(lease.vpn, lease.prefix) => {
                Err(Refusal::NoPool)
            }
            (None, None) if !self.settings.in_pool(key) => Err(Refusal::NoPool),
            (reserved, _) => Ok(reserved),
        }
    }

    /// Checks that the lease is in a pool, or reserved for this client. Returns the reservation.
    ///
    /// # Errors
    /// The reason for which no member may promise it.
    #[inline]
    pub fn admit(self, claim: Claim<'_>) -> Result<Option<Reserved<'a>>, Refusal> {
        match self.find(claim)? {
            Some(reserved) if !reserved.has_key(claim.reservation) => {
                Err(Refusal::ReservedForAnother)
            }
            reserved => Ok(reserved),
        }
    }

    /// False if the IPv4 lease of this binding has left its pool, or is reserved for another client.
    pub fn admits_holder(self, binding: &Binding) -> bool {
        let found = self.find(Claim::ipv4(binding.address, &binding.client, None));
        found.is_ok_and(|reserved| {
            reserved.is_none_or(|owner| owner.fits_holder(binding, self.settings))
        })
    }

    /// Cuts a range into parts of one use each, in order.
    pub fn parts(self, range: KeyRange) -> Vec<(KeyRange, KeyUse)> {
        let pools = || self.pools_near(range).filter_map(|pool| pool.intersection(&range));
        let outside = range.without(pools()).into_iter().map(|gap| (gap, KeyUse::Outside));
        let mut parts = Vec::new();
        for (whole, usual) in pools().map(|pool| (pool, KeyUse::Pool)).chain(outside) {
            let reserved = self.reserved_in(whole).into_iter().map(KeyRange::one);
            parts.extend(whole.without(reserved.clone()).into_iter().map(|part| (part, usual)));
            parts.extend(reserved.map(|part| (part, KeyUse::Reserved)));
        }
        parts.sort_by_key(|(part, _)| part.first_address());
        parts
    }

    /// The parts of a range that have this use, in order.
    pub(crate) fn parts_for(
        self,
        range: KeyRange,
        wanted: KeyUse,
    ) -> impl Iterator<Item = KeyRange> + use<> {
        self.parts(range).into_iter().filter(move |(_, it)| *it == wanted).map(|(part, _)| part)
    }
}
