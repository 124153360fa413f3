//! The table of subscribers: the client of each address, and its interface.
//!
//! There is one [`Subscriber`] for each VPN and address. `gleaning` and `merging` decide about it.
//! Every change must go through [`Subscribers::set`], which compares the permitted client before
//! and after it. The resulting [`GuardChange`]s are all that the kernel needs.

use super::moves::RelayPath;
use crate::boot_time::BootTime;
use crate::settings::{InterfaceIndex, ServerSet};
use crate::tracking::order::SAME_TIME;
use crate::tracking::{LeaseStatus, SubscriberState, Table};
use crate::vpns::VpnIndex;
use server_link::EthernetAddress;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::Ipv4Addr;
use std::ops::Bound::{Excluded, Unbounded};

/// An address in its VPN.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct SubscriberAddress {
    /// The VPN.
    pub(crate) vpn: VpnIndex,
    /// The address.
    pub(crate) ip: Ipv4Addr,
}

impl fmt::Display for SubscriberAddress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.ip.fmt(formatter)
    }
}

/// The client that has an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Subscriber {
    /// How certain the lease is.
    pub(crate) state: SubscriberState,
    /// The client's Ethernet address.
    pub(crate) hardware: EthernetAddress,
    /// `None`: only a server has named the client, with a circuit-id that no interface has.
    pub(crate) interface: Option<InterfaceIndex>,
    /// Option 61.
    pub(crate) client_id: Option<Box<[u8]>>,
    /// Sub-option 2 of option 82.
    pub(crate) remote_id: Option<Box<[u8]>>,
    /// The relay agent and circuit through which it was leased.
    pub(crate) path: Option<RelayPath>,
    /// The end of the lease.
    pub(crate) ends: BootTime,
    /// The client's last transaction. `None` if no server has reported it.
    pub(crate) last_transaction: Option<BootTime>,
}

/// A host that is permitted or refused from now on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GuardChange {
    /// True if it is permitted.
    pub(crate) passes: bool,
    /// Its address.
    pub(crate) address: SubscriberAddress,
    /// Its interface.
    pub(crate) interface: InterfaceIndex,
    /// Its Ethernet address.
    pub(crate) hardware: EthernetAddress,
}

/// All subscribers.
#[derive(Debug, Default)]
pub(crate) struct Subscribers {
    by_address: BTreeMap<SubscriberAddress, Entry>,
    /// The time of the next check of each address.
    wakes: BTreeSet<(BootTime, SubscriberAddress)>,
    changes: Vec<GuardChange>,
}

#[derive(Debug)]
struct Entry {
    subscriber: Subscriber,
    wake_at: BootTime,
    /// The servers that have reported this lease with this end.
    known_to: ServerSet,
}

impl Entry {
    fn status(&self) -> LeaseStatus {
        let Subscriber { state, ends, last_transaction, .. } = self.subscriber;
        LeaseStatus { state, ends, last_transaction, known_to: self.known_to }
    }
}

impl Table<SubscriberAddress> for Subscribers {
    fn len(&self) -> usize {
        self.by_address.len()
    }

    fn covering(&self, address: SubscriberAddress) -> Option<LeaseStatus> {
        self.by_address.get(&address).map(Entry::status)
    }

    fn after(
        &self,
        address: Option<SubscriberAddress>,
    ) -> impl Iterator<Item = (SubscriberAddress, LeaseStatus)> {
        let range = self.by_address.range((address.map_or(Unbounded, Excluded), Unbounded));
        range.map(|(address, entry)| (*address, entry.status()))
    }

    fn remove(&mut self, address: SubscriberAddress) {
        self.set(address, None);
    }

    fn remove_known_to(&mut self, address: SubscriberAddress, server: ServerSet) {
        if let Some(entry) = self.by_address.get_mut(&address) {
            entry.known_to = entry.known_to.without(server);
        }
    }

    fn next_wake(&self) -> Option<BootTime> {
        self.wakes.first().map(|(wake_at, _)| *wake_at)
    }
}

impl Subscribers {
    /// Returns the client of an address.
    pub(crate) fn get(&self, address: SubscriberAddress) -> Option<&Subscriber> {
        self.by_address.get(&address).map(|entry| &entry.subscriber)
    }

    /// Returns every subscriber, by VPN and address.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (SubscriberAddress, &Subscriber)> {
        self.by_address.iter().map(|(address, entry)| (*address, &entry.subscriber))
    }

    /// Sets the client of an address, and the time of its next check. `None`: no client has it.
    pub(crate) fn set(
        &mut self,
        address: SubscriberAddress,
        holder: Option<(Subscriber, BootTime)>,
    ) {
        let wake_at = holder.as_ref().map(|(_, wake_at)| *wake_at);
        let before = match holder {
            Some((subscriber, wake_at)) => {
                let same_lease = self.by_address.get(&address).filter(|before| {
                    let ends = (before.subscriber.ends, subscriber.ends);
                    before.subscriber.hardware == subscriber.hardware
                        && ends.0.since(ends.1).max(ends.1.since(ends.0)) < SAME_TIME
                });
                let known_to = same_lease.map(|before| before.known_to).unwrap_or_default();
                self.by_address.insert(address, Entry { subscriber, wake_at, known_to })
            }
            None => self.by_address.remove(&address),
        };
        if let Some(before) = &before {
            self.wakes.remove(&(before.wake_at, address));
        }
        if let Some(wake_at) = wake_at.filter(|wake_at| *wake_at != BootTime::NEVER) {
            self.wakes.insert((wake_at, address));
        }
        let before = before.and_then(|entry| passing(address, &entry.subscriber));
        let after = self.get(address).and_then(|subscriber| passing(address, subscriber));
        if before != after {
            // The old client is removed first, so that two clients never have the address.
            self.changes.extend(before.map(|change| GuardChange { passes: false, ..change }));
            self.changes.extend(after);
        }
    }

    /// Records that this server has the lease that the table has for an address.
    pub(crate) fn add_known_to(&mut self, address: SubscriberAddress, server: ServerSet) {
        if let Some(entry) = self.by_address.get_mut(&address) {
            entry.known_to.add(server);
        }
    }

    /// Returns an address whose check is due. It is not returned again before [`Subscribers::set`].
    pub(crate) fn pop_due(&mut self, now: BootTime) -> Option<SubscriberAddress> {
        let first = self.wakes.first().copied().filter(|(wake_at, _)| *wake_at <= now)?;
        self.wakes.remove(&first);
        Some(first.1)
    }

    /// Returns all permitted hosts.
    pub(crate) fn all_passing(&self) -> Vec<GuardChange> {
        self.iter().filter_map(|(address, subscriber)| passing(address, subscriber)).collect()
    }

    /// Returns the changes for the kernel since the last call.
    pub(crate) fn take_changes(&mut self) -> Vec<GuardChange> {
        std::mem::take(&mut self.changes)
    }
}

/// Returns the entry of this subscriber in the kernel's table, if its interface is known.
fn passing(address: SubscriberAddress, subscriber: &Subscriber) -> Option<GuardChange> {
    let interface = subscriber.interface?;
    Some(GuardChange { passes: true, address, interface, hardware: subscriber.hardware })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADDRESS: SubscriberAddress =
        SubscriberAddress { vpn: VpnIndex(0), ip: Ipv4Addr::new(10, 9, 0, 5) };

    fn subscriber(last: u8, interface: Option<u16>) -> Subscriber {
        Subscriber {
            state: SubscriberState::Leased,
            hardware: [2, 0, 0, 0, 0, last],
            interface: interface.map(InterfaceIndex),
            client_id: None,
            remote_id: None,
            path: None,
            ends: BootTime(100),
            last_transaction: None,
        }
    }

    #[test]
    fn the_kernel_hears_only_of_changes_of_who_passes() {
        let mut table = Subscribers::default();
        let mut check = |holder: Option<Subscriber>, expected: &[(bool, u8, u16)]| {
            table.set(ADDRESS, holder.map(|holder| (holder, BootTime(50))));
            let changes = table.take_changes().into_iter();
            let found: Vec<_> = changes
                .map(|change| (change.passes, change.hardware[5], change.interface.0))
                .collect();
            assert_eq!(found, expected);
        };
        check(Some(subscriber(1, None)), &[]);
        check(Some(subscriber(1, Some(0))), &[(true, 1, 0)]);
        check(Some(Subscriber { ends: BootTime(900), ..subscriber(1, Some(0)) }), &[]);
        check(Some(subscriber(1, Some(3))), &[(false, 1, 0), (true, 1, 3)]);
        check(Some(subscriber(2, Some(3))), &[(false, 1, 3), (true, 2, 3)]);
        check(None, &[(false, 2, 3)]);
        check(None, &[]);
    }

    #[test]
    fn an_address_is_due_once_at_its_last_time() {
        let mut table = Subscribers::default();
        table.set(ADDRESS, Some((subscriber(1, None), BootTime(50))));
        table.set(ADDRESS, Some((subscriber(1, None), BootTime(70))));
        assert_eq!((table.next_wake(), table.pop_due(BootTime(69))), (Some(BootTime(70)), None));
        assert_eq!(table.pop_due(BootTime(70)), Some(ADDRESS));
        assert_eq!((table.next_wake(), table.pop_due(BootTime(999))), (None, None));
        table.set(ADDRESS, Some((subscriber(1, None), BootTime::NEVER)));
        assert_eq!(table.next_wake(), None);
    }
}
