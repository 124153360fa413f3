//! The filter, routes and neighbour entries for IPv6, as the thread of `kernel` changes them.

use crate::program::access::Access;
use crate::program::device::Sockets;
use crate::program::filters::Site;
use crate::program::kernel::{Forwarding, SUBSCRIBERS_MAX};
use crate::program::links::Linking;
use crate::program::survey::Survey;
use crate::settings::{AccessInterface, GuardMode};
use crate::v6::agent::Link6;
use crate::v6::concentrator::{Reply6, V6};
use crate::v6::leases::{KernelChange, KernelEntry};
use crate::vpns::VpnIndex;
use server_guard::{
    GuardError, GuardTable6, Ipv6Prefix, PacketSource, PrefixRoutes, RouteEntry, Ruleset6,
};
use server_link::frame6;
use server_wire::v6::{PORT_CLIENT, PORT_SERVER};
use std::collections::BTreeSet;
use std::net::{Ipv6Addr, SocketAddrV6};
use std::sync::Arc;

/// The most addresses and prefixes of one VPN. Most subscribers have one of each.
const LEASES_MAX: u32 = 2 * SUBSCRIBERS_MAX;

pub(crate) struct Routes6 {
    access: Arc<Access>,
    /// The addresses of each interface at the last load.
    links: Vec<Link6>,
    pub(super) kernel: PrefixRoutes,
}

impl Forwarding for V6 {
    type Guard = GuardTable6;
    type Routes = Routes6;
    const TABLE: &str = "leasehold6";
    const LOG_GROUP: u16 = 101;

    fn mode(interface: &AccessInterface) -> GuardMode {
        interface.ipv6.guard
    }

    fn ruleset(Site { access, survey, members, guarded, vlans }: Site<'_>) -> Ruleset6 {
        let (settings, mut own, mut slaac) = (&access.settings, Vec::new(), Vec::new());
        for &interface in members {
            let (name, link) = (access.name(interface), V6::link(settings, survey, interface));
            own.extend(link.addresses.iter().map(|(address, _)| (name, *address)));
            if settings.interface(interface).ipv6.slaac {
                let networks = link.networks().filter(|network| network.length() == 64);
                slaac.extend(networks.map(|network| (name, network.address())));
            }
        }
        Ruleset6 {
            interfaces: guarded,
            vlans,
            own,
            slaac,
            dhcp_to: settings.servers6.iter().map(|server| *server.ip()).collect(),
            log_group: Self::LOG_GROUP,
            bound_max: LEASES_MAX,
        }
    }

    fn source(
        access: &Access,
        &(entry, adds): &KernelChange,
    ) -> Option<(VpnIndex, PacketSource<Ipv6Prefix>, bool)> {
        let KernelEntry::Lease(key, at) = entry else { return None };
        let (interface, hardware) = (access.name(at.interface), at.hardware?);
        Some((key.vpn, PacketSource { address: key.prefix, interface, hardware }, adds))
    }

    fn open_routes(access: Arc<Access>) -> Result<Routes6, GuardError> {
        let links = vec![Link6::default(); access.settings.interfaces.len()];
        Ok(Routes6 { access, links, kernel: PrefixRoutes::open()? })
    }

    fn load_routes(routes: &mut Routes6, survey: &Survey, all: &[KernelChange]) {
        let settings = &routes.access.settings;
        for (link, (interface, _)) in routes.links.iter_mut().zip(settings.all_interfaces()) {
            link.update(&V6::link(settings, survey, interface));
        }
        let wanted = all.iter().filter_map(|(entry, _)| routes.route(*entry)).collect();
        report(routes.kernel.load(&wanted));
    }

    fn change_routes(routes: &mut Routes6, changes: &[KernelChange]) {
        let changes: Vec<_> = changes
            .iter()
            .filter_map(|&(entry, adds)| Some((routes.route(entry)?, adds)))
            .collect();
        report(routes.kernel.change(&changes));
    }

    fn remove_routes() -> Result<(), GuardError> {
        PrefixRoutes::open()?.load(&BTreeSet::new())
    }

    /// Sends a frame if it can, because neighbour discovery for thousands of clients overflows the
    /// kernel's table. The kernel sends the rest: fragments, and replies to routed relay agents.
    fn send(sockets: &Sockets<Ipv6Addr>, Reply6 { interface, mut to, hardware, octets }: Reply6) {
        let Some(open) = sockets.access.get(interface) else { return };
        let (from, mut packet) = (SocketAddrV6::new(open.source, PORT_SERVER, 0, 0), Vec::new());
        let is_sent = hardware.is_some()
            && (to.port() == PORT_CLIENT || to.ip().is_unicast_link_local())
            && frame6::write(&mut packet, from, to, &octets)
            && open.socket.send(&packet, hardware).is_ok();
        if !is_sent {
            to.set_scope_id(open.index);
            sockets.servers.send(&octets, (None, to.into()));
        }
    }
}

impl Routes6 {
    /// [Z-15] Returns the route of a lease. An address on the link needs only a neighbour entry.
    fn route(&self, entry: KernelEntry) -> Option<RouteEntry> {
        let (interface, address, hardware) = match entry {
            KernelEntry::NextHop(interface, address, hardware) => (interface, address, hardware),
            KernelEntry::Lease(key, at) | KernelEntry::Renewed(key, at) => {
                let position = usize::from(at.interface.0);
                if !self.links[position].has_on_link(key.prefix) {
                    let (interface, next_hop) = (self.access.name(at.interface), at.next_hop?);
                    return Some(RouteEntry::Route { prefix: key.prefix, interface, next_hop });
                }
                (at.interface, key.prefix.address(), at.hardware?)
            }
        };
        let is_filtered = V6::mode(self.access.settings.interface(interface)) == GuardMode::Filter;
        let neighbour = PacketSource { address, interface: self.access.name(interface), hardware };
        is_filtered.then_some(RouteEntry::Neighbour(neighbour))
    }
}

fn report(routes: Result<(), GuardError>) {
    if let Err(error) = routes {
        let error = format!("{:#}", anyhow::Error::from(error));
        tracing::warn!(
            event = "prefix_route_refused",
            error,
            "a subscriber is unreachable because its route or neighbor entry could not be installed"
        );
    }
}
