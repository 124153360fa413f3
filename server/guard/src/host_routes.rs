//! Tells the kernel where each subscriber is: its hardware address, and a route if its interface
//! has no subnet.

use crate::error::GuardError;
use crate::link_message::Link;
use crate::links_by_name::LinksByName;
use crate::netlink_message::{Acknowledgement, NetlinkMessage, NetlinkWriter};
use crate::netlink_socket::NetlinkSocket;
use crate::route_message::{self, HostOnLink};
use crate::source::{InterfaceName, PacketSource, SourceChange};
use crate::vlans::links;
use nix::errno::Errno;
use nix::libc::NETLINK_ROUTE;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::net::Ipv4Addr;

/// Each host may cause three errors, and all errors must fit into the receive buffer.
pub(crate) const HOSTS_PER_DATAGRAM: usize = 200;

/// The interface, and the hardware address of the subscriber. `None` if the route must be removed.
type WantedRoute = (Link, Option<[u8; 6]>);

/// For each subscriber, a route to the interface and a permanent neighbour entry, so that the
/// kernel sends no ARP requests. They stay when the process ends.
pub struct HostRoutes {
    socket: NetlinkSocket,
    /// False if only neighbour entries are added.
    adds_routes: bool,
    /// The interfaces at the last [`HostRoutes::read`].
    links: LinksByName,
}

impl HostRoutes {
    /// Connects to the kernel.
    ///
    /// # Errors
    /// The system gives no socket.
    pub fn open() -> Result<HostRoutes, GuardError> {
        let socket = NetlinkSocket::open(NETLINK_ROUTE)?;
        Ok(HostRoutes { socket, adds_routes: true, links: LinksByName::new(&links()?) })
    }

    /// Does the same for interfaces with a subnet, whose subscribers need no route.
    ///
    /// # Errors
    /// The system gives no socket.
    pub fn open_for_neighbours() -> Result<HostRoutes, GuardError> {
        Ok(HostRoutes { adds_routes: false, ..HostRoutes::open()? })
    }

    /// Returns the subscribers that have a route from us, which an earlier process may have made.
    /// If the route or the neighbour entry is missing, the hardware address is 0: remove the
    /// subscriber or add it again.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn read(&mut self) -> Result<Vec<PacketSource>, GuardError> {
        let links = links()?;
        self.links = LinksByName::new(&links);
        let mut routes = BTreeSet::new();
        dump(&mut self.socket, &route_message::request_routes(), |message| {
            routes.extend(route_message::read_route(message));
        })?;
        let mut neighbours = BTreeMap::new();
        dump(&mut self.socket, &route_message::request_neighbours(), |message| {
            neighbours.extend(route_message::read_neighbour::<Ipv4Addr, 4>(message));
        })?;
        let routed = routes.iter().map(|(host, _)| host);
        let hosts: BTreeSet<_> = routed.chain(neighbours.keys()).copied().collect();
        let source = |host: HostOnLink| {
            let link = links.get(&host.1)?;
            let is_routed = !self.adds_routes || routes.contains(&(host, link.routing_table()));
            let hardware = neighbours.get(&host).filter(|_| is_routed).copied().unwrap_or_default();
            Some(PacketSource { address: host.0, interface: link.name, hardware })
        };
        Ok(hosts.into_iter().filter_map(source).collect())
    }

    /// Adds the missing subscribers and removes all others. Call it whenever an interface has
    /// changed. Interfaces that do not exist are skipped.
    ///
    /// # Errors
    /// The first of the changes that failed. All others were made.
    pub fn load(&mut self, wanted: &[PacketSource]) -> Result<(), GuardError> {
        let present = BTreeSet::from_iter(self.read()?);
        let as_stored = |source: &PacketSource| match self.links.get(&source.interface)? {
            Link { is_ethernet: true, .. } => Some(*source),
            _ => Some(PacketSource { hardware: [0; 6], ..*source }),
        };
        let wanted: BTreeSet<_> = wanted.iter().filter_map(as_stored).collect();
        let old: Vec<_> = present.difference(&wanted).copied().map(SourceChange::Remove).collect();
        let new: Vec<_> = wanted.difference(&present).copied().map(SourceChange::Add).collect();
        self.change(&old).and(self.change(&new))
    }

    /// Adds and removes routes. Adding replaces a route of the same address, and removing a missing
    /// one changes nothing. Of several changes of one address the last counts.
    ///
    /// # Errors
    /// The first of the changes that failed. All others were made.
    pub fn change(&mut self, changes: &[SourceChange]) -> Result<(), GuardError> {
        let mut wanted: BTreeMap<HostOnLink, WantedRoute> = BTreeMap::new();
        let mut result = Ok(());
        for change in changes {
            let (source, hardware) = match change {
                SourceChange::Add(source) => (source, Some(source.hardware)),
                SourceChange::Remove(source) => (source, None),
            };
            if let Some(link) = self.links.get(&source.interface) {
                wanted.insert((source.address, link.index), (*link, hardware));
            } else if hardware.is_some() {
                // Without the interface, there are no routes.
                let missing = Acknowledgement { error: Errno::ENODEV as i32, ..Default::default() };
                result = result.and(Err(failure(source.address, source.interface, missing)));
            }
        }
        // If an address moves to another interface, the new route replaces the old one. So there
        // always is one.
        let mut wanted: Vec<_> = wanted.into_iter().collect();
        wanted.sort_by_key(|(_, (_, hardware))| hardware.is_none());
        for part in wanted.chunks(HOSTS_PER_DATAGRAM) {
            result = result.and(self.send(part));
        }
        result
    }

    fn send(&mut self, hosts: &[(HostOnLink, WantedRoute)]) -> Result<(), GuardError> {
        let mut writer = NetlinkWriter::default();
        for (sequence, &((address, index), (link, hardware))) in (0..).zip(hosts) {
            if hardware.is_none() {
                route_message::remove_route(&mut writer, sequence, address, &link);
            } else if self.adds_routes {
                route_message::add_route(&mut writer, sequence, address, &link);
            }
            if link.is_ethernet {
                route_message::set_neighbour(
                    &mut writer,
                    sequence,
                    (&address.octets(), index),
                    hardware,
                );
            }
        }
        for answer in self.socket.request(&writer.finish())? {
            if let Some(((address, _), (link, hardware))) = hosts.get(answer.sequence as usize)
                && is_failure(&answer, hardware.is_some())
            {
                return Err(failure(*address, link.name, answer));
            }
        }
        Ok(())
    }
}

/// Calls `each` with every route or neighbour.
pub(crate) fn dump(
    socket: &mut NetlinkSocket,
    request: &[u8],
    each: impl FnMut(&NetlinkMessage),
) -> Result<(), GuardError> {
    let (result, _) = socket.dump(request, each)?;
    match result.error {
        0 => Ok(()),
        _ => Err(GuardError::refused("the request to list routes".to_owned(), result)),
    }
}

/// False if the entry is as wanted, or if its interface is down or gone.
pub(crate) fn is_failure(answer: &Acknowledgement, adds: bool) -> bool {
    match Errno::from_raw(answer.error) {
        Errno::ENETDOWN | Errno::ENODEV => false,
        Errno::ESRCH | Errno::ENOENT => adds,
        _ => answer.error != 0,
    }
}

pub(crate) fn failure(
    address: impl Display,
    interface: InterfaceName,
    answer: Acknowledgement,
) -> GuardError {
    match Errno::from_raw(answer.error) {
        Errno::EPERM => GuardError::NotPermitted,
        _ => GuardError::refused(format!("a route to {address} on {interface}"), answer),
    }
}
