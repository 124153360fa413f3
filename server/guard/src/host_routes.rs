//! Tells the kernel where each subscriber is: its hardware address, and a route if its interface
//! has no subnet.

use crate::error::GuardError;
use crate::netlink_message::{Acknowledgement, NetlinkMessage, NetlinkWriter};
use crate::netlink_socket::NetlinkSocket;
use crate::route_message::{self, HostOnLink};
use crate::source::{InterfaceName, PacketSource, SourceChange};
use netlink_sys::constants::NETLINK_ROUTE;
use nix::errno::Errno;
use nix::net::if_::{if_indextoname, if_nametoindex};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::net::Ipv4Addr;

/// Each host may cause two errors, and all errors must fit into the receive buffer.
pub(crate) const HOSTS_PER_DATAGRAM: usize = 200;

/// The interface, and the hardware address of the subscriber. `None` if the route must be removed.
type WantedRoute = (InterfaceName, Option<[u8; 6]>);

/// For each subscriber, a route to the interface and a permanent neighbour entry, so that the
/// kernel sends no ARP requests. They stay when the process ends.
pub struct HostRoutes {
    socket: NetlinkSocket,
    /// False if only neighbour entries are added.
    adds_routes: bool,
}

impl HostRoutes {
    /// Connects to the kernel.
    ///
    /// # Errors
    /// The system gives no socket.
    pub fn open() -> Result<HostRoutes, GuardError> {
        Ok(HostRoutes { socket: NetlinkSocket::open(NETLINK_ROUTE)?, adds_routes: true })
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
        let mut routes = BTreeSet::new();
        dump(&mut self.socket, &route_message::request_routes(), |message| {
            routes.extend(route_message::read_route(message));
        })?;
        let mut neighbours = BTreeMap::new();
        dump(&mut self.socket, &route_message::request_neighbours(), |message| {
            neighbours.extend(route_message::read_neighbour::<Ipv4Addr, 4>(message));
        })?;
        let hosts: BTreeSet<_> = routes.iter().chain(neighbours.keys()).copied().collect();
        let mut names = BTreeMap::new();
        let source = |host: HostOnLink| {
            let name = *names.entry(host.1).or_insert_with(|| interface_name(host.1));
            let neighbour =
                neighbours.get(&host).filter(|_| !self.adds_routes || routes.contains(&host));
            let hardware = neighbour.copied().unwrap_or_default();
            Some(PacketSource { address: host.0, interface: name?, hardware })
        };
        Ok(hosts.into_iter().filter_map(source).collect())
    }

    /// Adds and removes routes. Adding replaces a route of the same address, and removing a missing
    /// one changes nothing. Of several changes of one address the last counts.
    ///
    /// # Errors
    /// The first of the changes that failed. All others were made.
    pub fn change(&mut self, changes: &[SourceChange]) -> Result<(), GuardError> {
        let mut indexes = BTreeMap::new();
        let mut index = |name: InterfaceName| {
            *indexes.entry(name).or_insert_with(|| if_nametoindex(name.as_bytes()).ok())
        };
        let mut wanted: BTreeMap<HostOnLink, WantedRoute> = BTreeMap::new();
        let mut result = Ok(());
        for change in changes {
            let (source, hardware) = match change {
                SourceChange::Add(source) => (source, Some(source.hardware)),
                SourceChange::Remove(source) => (source, None),
            };
            if let Some(index) = index(source.interface) {
                wanted.insert((source.address, index), (source.interface, hardware));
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
        for (sequence, (host, (_, hardware))) in (0..).zip(hosts) {
            match hardware {
                Some(hardware) => {
                    if self.adds_routes {
                        route_message::add_route(&mut writer, sequence, *host);
                    }
                    route_message::add_neighbour(&mut writer, sequence, *host, *hardware);
                }
                None => route_message::remove(&mut writer, sequence, *host),
            }
        }
        for answer in self.socket.request(&writer.finish())? {
            let Some(((address, _), (interface, hardware))) = hosts.get(answer.sequence as usize)
            else {
                continue;
            };
            let is_gone = matches!(Errno::from_raw(answer.error), Errno::ESRCH | Errno::ENOENT);
            if answer.error != 0 && !(hardware.is_none() && is_gone) {
                return Err(failure(*address, *interface, answer));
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

fn interface_name(index: u32) -> Option<InterfaceName> {
    InterfaceName::from_kernel(if_indextoname(index).ok()?.as_bytes())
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
