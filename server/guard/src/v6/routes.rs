//! Gives the kernel the routes of delegated prefixes, and the hardware addresses of their next hops.

use super::prefix::Ipv6Prefix;
use super::route_message;
use crate::host_routes::{HOSTS_PER_DATAGRAM, dump, failure, is_failure};
use crate::links_by_name::LinksByName;
use crate::netlink_message::NetlinkWriter;
use crate::netlink_socket::NetlinkSocket;
use crate::route_message::{GET_NEIGHBOURS, GET_ROUTES, read_neighbour, request, set_neighbour};
use crate::vlans::links;
use crate::{GuardError, InterfaceName, PacketSource};
use nix::libc::NETLINK_ROUTE;
use std::collections::BTreeSet;
use std::net::Ipv6Addr;

/// An entry in the kernel's tables for forwarding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RouteEntry {
    /// A permanent neighbour entry, which no neighbour advertisement changes.
    Neighbour(PacketSource<Ipv6Addr>),
    /// A route.
    Route {
        /// Its destination.
        prefix: Ipv6Prefix,
        /// The interface of the next hop.
        interface: InterfaceName,
        /// The subscriber's router.
        next_hop: Ipv6Addr,
    },
}

impl RouteEntry {
    fn destination(self) -> (Ipv6Prefix, InterfaceName) {
        match self {
            RouteEntry::Neighbour(host) => (host.address.into(), host.interface),
            RouteEntry::Route { prefix, interface, .. } => (prefix, interface),
        }
    }
}

/// Our IPv6 routes and neighbour entries. They stay when the process ends.
// [Z-17] They have a protocol number of their own, by which a routing daemon announces and
// withdraws them.
pub struct PrefixRoutes {
    socket: NetlinkSocket,
    /// The interfaces at the last [`PrefixRoutes::read`].
    links: LinksByName,
}

impl PrefixRoutes {
    /// Connects to the kernel.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn open() -> Result<PrefixRoutes, GuardError> {
        Ok(PrefixRoutes {
            socket: NetlinkSocket::open(NETLINK_ROUTE)?,
            links: LinksByName::default(),
        })
    }

    /// Returns our entries, which an earlier process may have made.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn read(&mut self) -> Result<BTreeSet<RouteEntry>, GuardError> {
        let links = links()?;
        self.links = LinksByName::new(&links);
        let mut entries = BTreeSet::new();
        dump(&mut self.socket, &request(GET_ROUTES, &route_message::ALL), |message| {
            if let Some((prefix, next_hop, index)) = route_message::read(message)
                && let Some(link) = links.get(&index)
            {
                entries.insert(RouteEntry::Route { prefix, interface: link.name, next_hop });
            }
        })?;
        dump(&mut self.socket, &request(GET_NEIGHBOURS, &route_message::ALL), |message| {
            if let Some(((address, index), hardware)) = read_neighbour::<Ipv6Addr, 16>(message)
                && let Some(link) = links.get(&index)
            {
                let host = PacketSource { address, interface: link.name, hardware };
                entries.insert(RouteEntry::Neighbour(host));
            }
        })?;
        Ok(entries)
    }

    /// Adds the missing entries and removes all others of ours. Call it first, and whenever an
    /// interface has come up.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn load(&mut self, wanted: &BTreeSet<RouteEntry>) -> Result<(), GuardError> {
        let present = self.read()?;
        let old = present.difference(wanted).map(|entry| (*entry, false));
        let new = wanted.difference(&present).map(|entry| (*entry, true));
        self.change(&old.chain(new).collect::<Vec<_>>())
    }

    /// Adds (true) and removes (false) entries in this order. Those of interfaces that are down or
    /// gone are skipped.
    ///
    /// # Errors
    /// The first of the changes that failed. All others were made.
    pub fn change(&mut self, changes: &[(RouteEntry, bool)]) -> Result<(), GuardError> {
        let mut result = Ok(());
        for part in changes.chunks(HOSTS_PER_DATAGRAM) {
            result = result.and(self.send(part));
        }
        result
    }

    fn send(&mut self, changes: &[(RouteEntry, bool)]) -> Result<(), GuardError> {
        let mut writer = NetlinkWriter::default();
        for (sequence, &(entry, adds)) in (0..).zip(changes) {
            let Some(link) = self.links.get(&entry.destination().1) else { continue };
            match entry {
                RouteEntry::Neighbour(PacketSource { address, hardware, .. }) => {
                    set_neighbour(
                        &mut writer,
                        sequence,
                        (&address.octets(), link.index),
                        adds.then_some(hardware),
                    );
                }
                RouteEntry::Route { prefix, next_hop, .. } => {
                    route_message::write(&mut writer, sequence, adds, (prefix, next_hop), link);
                }
            }
        }
        for answer in self.socket.request(&writer.finish())? {
            let Some(&(entry, adds)) = changes.get(answer.sequence as usize) else { continue };
            if is_failure(&answer, adds) {
                let (prefix, interface) = entry.destination();
                return Err(failure(prefix, interface, answer));
            }
        }
        Ok(())
    }
}
