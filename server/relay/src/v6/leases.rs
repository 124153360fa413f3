//! The table of IPv6 addresses and delegated prefixes. No two of one VPN overlap.

use crate::boot_time::BootTime;
use crate::settings::{AccessInterface6, InterfaceIndex, ServerSet};
use crate::tracking::order::SAME_TIME;
use crate::tracking::{LeaseStatus, SubscriberState, Table};
use crate::vpns::VpnIndex;
use server_guard::Ipv6Prefix;
use server_link::EthernetAddress;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;
use std::net::Ipv6Addr;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

/// An address or a prefix in its VPN.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct VpnPrefix {
    pub(crate) vpn: VpnIndex,
    pub(crate) prefix: Ipv6Prefix,
}

impl VpnPrefix {
    pub(crate) fn covers(self, other: VpnPrefix) -> bool {
        self.vpn == other.vpn && self.prefix.covers(other.prefix)
    }
}

impl fmt::Display for VpnPrefix {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.prefix.fmt(formatter)
    }
}

/// The neighbour that sends and receives the packets of a lease: its client, or a relay agent in
/// between.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Attachment {
    pub(crate) interface: InterfaceIndex,
    /// The source of its DHCPv6 messages. Without it, there is no route.
    pub(crate) next_hop: Option<Ipv6Addr>,
    /// Without it, no packet passes the guard.
    pub(crate) hardware: Option<EthernetAddress>,
}

impl Attachment {
    /// True unless the two are known to be different hosts.
    pub(crate) fn may_be(self, other: Attachment) -> bool {
        self.interface == other.interface
            && match self.hardware.zip(other.hardware) {
                Some((ours, theirs)) => ours == theirs,
                None => {
                    self.next_hop.zip(other.next_hop).is_none_or(|(ours, theirs)| ours == theirs)
                }
            }
    }
}

/// One lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Lease6 {
    pub(crate) state: SubscriberState,
    /// Empty for a static host, and for a lease that only the kernel had.
    pub(crate) duid: Arc<[u8]>,
    pub(crate) at: Attachment,
    /// The end of the valid lifetime.
    pub(crate) ends: BootTime,
    /// `None` if no server has confirmed the lease since the start.
    pub(crate) last_transaction: Option<BootTime>,
    /// The servers that have reported that transaction.
    pub(crate) known_to: ServerSet,
}

impl Lease6 {
    /// Returns a lease of which nothing else is known.
    pub(crate) fn at(at: Attachment) -> Lease6 {
        Lease6 {
            state: SubscriberState::Leased,
            duid: Arc::default(),
            at,
            ends: BootTime::NEVER,
            last_transaction: None,
            known_to: ServerSet::default(),
        }
    }

    /// True unless it is known to belong to another client.
    pub(crate) fn may_be_of(&self, duid: &[u8]) -> bool {
        self.state != SubscriberState::Static && (self.duid.is_empty() || *self.duid == *duid)
    }

    /// Adds a server's answer to the same transaction. An isolated server gives a shorter lifetime
    /// than the others, and the client may have taken either Reply, so the longer one counts.
    pub(super) fn confirm(&mut self, server: ServerSet, ends: BootTime) {
        if !self.known_to.overlaps(server) && ends.since(self.ends) >= SAME_TIME {
            self.ends = ends;
        }
        self.known_to.add(server);
    }

    fn status(&self) -> LeaseStatus {
        let Lease6 { state, ends, last_transaction, known_to, .. } = *self;
        LeaseStatus { state, ends, last_transaction, known_to }
    }

    fn kept_until(&self) -> BootTime {
        match self.state {
            SubscriberState::Doubtful(until) => until,
            _ => self.ends,
        }
    }
}

/// Something that the kernel must know.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KernelEntry {
    Lease(VpnPrefix, Attachment),
    /// The route of a lease that was renewed. It is written again, because the kernel may have
    /// refused it, or a network manager may have deleted it.
    Renewed(VpnPrefix, Attachment),
    /// The hardware address of a next hop, which all its leases share.
    NextHop(InterfaceIndex, Ipv6Addr, EthernetAddress),
}

/// An entry that is added (true) or removed (false).
pub(crate) type KernelChange = (KernelEntry, bool);

/// All leases.
#[derive(Debug, Default)]
pub(crate) struct Leases6 {
    // [Z-11] [Z-12] Neither the DUID nor the IA is a part of the key.
    by_prefix: BTreeMap<VpnPrefix, Lease6>,
    by_end: BTreeSet<(BootTime, VpnPrefix)>,
    /// The newest hardware address of each next hop, and the number of its leases.
    next_hops: HashMap<(InterfaceIndex, Ipv6Addr), (EthernetAddress, u32)>,
    /// The numbers of delegated prefixes.
    of_interface: BTreeMap<InterfaceIndex, u32>,
    of_client: HashMap<(InterfaceIndex, Arc<[u8]>), u32>,
    changes: Vec<KernelChange>,
}

impl Table<VpnPrefix> for Leases6 {
    fn len(&self) -> usize {
        self.by_prefix.len()
    }

    fn covering(&self, key: VpnPrefix) -> Option<LeaseStatus> {
        let (first, lease) = self.overlapping(key).next()?;
        first.covers(key).then(|| lease.status())
    }

    fn after(&self, key: Option<VpnPrefix>) -> impl Iterator<Item = (VpnPrefix, LeaseStatus)> {
        let range = self.by_prefix.range((key.map_or(Unbounded, Excluded), Unbounded));
        range.map(|(key, lease)| (*key, lease.status()))
    }

    fn remove(&mut self, key: VpnPrefix) {
        if let Some(at) = self.take(key) {
            self.changes.push((KernelEntry::Lease(key, at), false));
        }
    }

    fn remove_known_to(&mut self, key: VpnPrefix, server: ServerSet) {
        if let Some(lease) = self.by_prefix.get_mut(&key) {
            lease.known_to = lease.known_to.without(server);
        }
    }

    fn next_wake(&self) -> Option<BootTime> {
        self.by_end.first().map(|(at, _)| *at)
    }
}

impl Leases6 {
    pub(crate) fn get(&self, key: VpnPrefix) -> Option<&Lease6> {
        self.by_prefix.get(&key)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (VpnPrefix, &Lease6)> {
        self.by_prefix.iter().map(|(key, lease)| (*key, lease))
    }

    /// Returns the lease around a prefix, or those inside it.
    pub(crate) fn overlapping(&self, key: VpnPrefix) -> impl Iterator<Item = (VpnPrefix, &Lease6)> {
        let around = self.by_prefix.range(..key).next_back().filter(|(it, _)| it.covers(key));
        let inside = self.by_prefix.range(key..).take_while(move |(it, _)| key.covers(**it));
        around.into_iter().chain(inside).map(|(key, lease)| (*key, lease))
    }

    /// Returns the hardware address of a next hop.
    pub(crate) fn hardware_of(
        &self,
        interface: InterfaceIndex,
        next_hop: Ipv6Addr,
    ) -> Option<EthernetAddress> {
        self.next_hops.get(&(interface, next_hop)).map(|(hardware, _)| *hardware)
    }

    /// [Z-13] True if the limits of its interface permit this lease. Replacing one always fits.
    pub(crate) fn has_room(
        &self,
        key: VpnPrefix,
        lease: &Lease6,
        limits: &AccessInterface6,
    ) -> bool {
        let interface = lease.at.interface;
        let is_below = |count: Option<&u32>, max| count.copied().unwrap_or(0) < max;
        key.prefix.is_address()
            || is_below(self.of_interface.get(&interface), limits.prefixes_max)
                && is_below(
                    self.of_client.get(&(interface, Arc::clone(&lease.duid))),
                    limits.prefixes_per_client,
                )
            || self.overlapping(key).any(|(_, held)| held.at.interface == interface)
    }

    /// Sets a lease, and removes all others that overlap it.
    pub(crate) fn insert(&mut self, key: VpnPrefix, lease: Lease6) {
        // Counting it first keeps the entry of a next hop that stays.
        self.count(key, &lease);
        let mut is_new = true;
        for old in self.overlapping(key).map(|(old, _)| old).collect::<Vec<_>>() {
            match self.take(old) {
                Some(at) if (old, at) == (key, lease.at) => is_new = false,
                at => self.changes.extend(at.map(|at| (KernelEntry::Lease(old, at), false))),
            }
        }
        self.changes.extend(is_new.then_some((KernelEntry::Lease(key, lease.at), true)));
        self.by_end.insert((lease.kept_until(), key));
        self.by_prefix.insert(key, lease);
    }

    /// Gives the kernel the route of a lease again, if the table has it at this place.
    pub(super) fn repeat_route(&mut self, key: VpnPrefix, at: Attachment) {
        if self.get(key).is_some_and(|held| held.at == at) {
            self.changes.push((KernelEntry::Renewed(key, at), true));
        }
    }

    fn count(&mut self, key: VpnPrefix, lease: &Lease6) {
        let Attachment { interface, next_hop, hardware } = lease.at;
        if let Some((next_hop, hardware)) = next_hop.zip(hardware) {
            let (known, count) = self.next_hops.entry((interface, next_hop)).or_default();
            if *count == 0 || *known != hardware {
                self.changes.push((KernelEntry::NextHop(interface, next_hop, hardware), true));
            }
            (*known, *count) = (hardware, *count + 1);
        }
        if !key.prefix.is_address() {
            *self.of_interface.entry(interface).or_default() += 1;
            *self.of_client.entry((interface, Arc::clone(&lease.duid))).or_default() += 1;
        }
    }

    /// Removes a lease from all indexes.
    fn take(&mut self, key: VpnPrefix) -> Option<Attachment> {
        let lease = self.by_prefix.remove(&key)?;
        self.by_end.remove(&(lease.kept_until(), key));
        let Attachment { interface, next_hop, hardware } = lease.at;
        if let Some((next_hop, _)) = next_hop.zip(hardware)
            && let Some((hardware, count)) = self.next_hops.get_mut(&(interface, next_hop))
        {
            *count -= 1;
            if *count == 0 {
                self.changes.push((KernelEntry::NextHop(interface, next_hop, *hardware), false));
                self.next_hops.remove(&(interface, next_hop));
            }
        }
        if !key.prefix.is_address() {
            self.of_interface.entry(interface).and_modify(|count| *count -= 1);
            if let Some((client, count @ 2..)) =
                self.of_client.remove_entry(&(interface, lease.duid))
            {
                self.of_client.insert(client, count - 1);
            }
        }
        Some(lease.at)
    }

    /// Removes the leases that have ended.
    pub(crate) fn expire(&mut self, now: BootTime) {
        while let Some(&(at, key)) = self.by_end.first()
            && at <= now
        {
            self.remove(key);
        }
    }

    /// Returns the changes that fill an empty kernel.
    pub(crate) fn all_entries(&self) -> Vec<KernelChange> {
        let next_hops = self.next_hops.iter().map(|(&(interface, address), &(hardware, _))| {
            KernelEntry::NextHop(interface, address, hardware)
        });
        let leases = self.iter().map(|(key, lease)| KernelEntry::Lease(key, lease.at));
        next_hops.chain(leases).map(|entry| (entry, true)).collect()
    }

    /// Returns the changes for the kernel since the last call.
    pub(crate) fn take_changes(&mut self) -> Vec<KernelChange> {
        std::mem::take(&mut self.changes)
    }
}
