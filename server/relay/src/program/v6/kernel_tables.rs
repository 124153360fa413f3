//! The filter, routes and neighbour entries for IPv6, as the thread of `kernel` changes them.

use crate::program::access_sockets::AccessSockets;
use crate::program::kernel::{KernelInterface, SUBSCRIBERS_MAX, Tables, guarded};
use crate::program::server_socket::ServerSocket;
use crate::settings::{ConcentratorSettings, GuardMode};
use crate::v6::agent::Link6;
use crate::v6::concentrator::Reply6;
use crate::v6::leases::{KernelChange, KernelEntry};
use crate::vpns::VpnIndex;
use nix::net::if_::if_nametoindex;
use server_guard::{
    GuardError, GuardTable6, Ipv6Prefix, PacketSource, PrefixRoutes, RouteEntry, Ruleset6,
    SourceChange, Vlan,
};
use server_link::frame6;
use server_wire::v6::{PORT_CLIENT, PORT_SERVER};
use std::collections::BTreeMap;
use std::net::{Ipv6Addr, SocketAddrV6};
use std::sync::Arc;

/// The group of the IPv6 packets that the kernel reports.
pub(super) const LOG_GROUP6: u16 = 101;
/// The most addresses and prefixes of one VPN. Most subscribers have one of each.
const LEASES_MAX: u32 = 2 * SUBSCRIBERS_MAX;

/// The connections to the kernel.
pub(super) struct Tables6 {
    pub(super) settings: Arc<ConcentratorSettings>,
    pub(super) interfaces: Vec<KernelInterface>,
    /// The addresses of each interface at the last load.
    pub(super) links: Vec<Link6>,
    pub(super) tables: BTreeMap<VpnIndex, GuardTable6>,
    pub(super) routes: PrefixRoutes,
    pub(super) sockets: AccessSockets<Ipv6Addr>,
    pub(super) udp: Arc<ServerSocket>,
}

impl Tables for Tables6 {
    type Site = (Vec<Link6>, Vec<Vlan>);
    type Change = KernelChange;
    type Reply = Reply6;
    type Counters = [u64; 5];

    fn load(
        &mut self,
        (links, vlans): Self::Site,
        all: &[KernelChange],
        is_open: bool,
    ) -> Result<(), GuardError> {
        self.links = links;
        let routes = all.iter().filter_map(|(entry, _)| self.route(*entry)).collect();
        report(self.routes.load(&routes));
        let sources = self.sources_by_vpn(all, |source, _| source);
        let rulesets: Vec<_> =
            self.tables.keys().map(|vpn| self.ruleset(*vpn, &vlans, is_open)).collect();
        let mut result = Ok(());
        for ((vpn, table), ruleset) in self.tables.iter_mut().zip(rulesets) {
            result = result.and(table.load(&ruleset, sources.get(vpn).map_or(&[], Vec::as_slice)));
        }
        result
    }

    fn change(&mut self, changes: &[KernelChange]) -> Result<(), GuardError> {
        let routes: Vec<_> =
            changes.iter().filter_map(|&(entry, adds)| Some((self.route(entry)?, adds))).collect();
        report(self.routes.change(&routes));
        let change = |source, adds| {
            if adds { SourceChange::Add(source) } else { SourceChange::Remove(source) }
        };
        let mut result = Ok(());
        for (vpn, changes) in self.sources_by_vpn(changes, change) {
            result = result.and(self.tables.get_mut(&vpn).map_or(Ok(()), |it| it.change(&changes)));
        }
        result
    }

    /// Sends a frame if it can, because neighbour discovery for thousands of clients overflows the
    /// kernel's table. The kernel sends the rest: fragments, and replies to routed relay agents.
    fn send(&self, Reply6 { interface, mut to, hardware, octets }: Reply6) {
        let Some(open) = self.sockets.get(interface) else { return };
        let (from, mut packet) = (SocketAddrV6::new(open.gateway, PORT_SERVER, 0, 0), Vec::new());
        let is_sent = hardware.is_some()
            && (to.port() == PORT_CLIENT || to.ip().is_unicast_link_local())
            && frame6::write(&mut packet, from, to, &octets)
            && open.socket.send(&packet, hardware).is_ok();
        if !is_sent && let Ok(index) = if_nametoindex(&self.settings.interface(interface).name[..])
        {
            to.set_scope_id(index);
            self.udp.send(&octets, to);
        }
    }

    fn set_open(&mut self, is_open: bool) {
        for interface in self.interfaces.iter().filter(|it| it.mode == GuardMode::Filter) {
            if let Some(guard) = self.tables.get_mut(&interface.vpn) {
                // This fails if the table is gone, and then all packets pass anyway.
                let _ = guard.table.set_learning(interface.name, is_open);
            }
        }
    }

    fn counters(&mut self) -> [u64; 5] {
        let all = self.tables.values_mut().filter_map(|table| table.counters().ok());
        all.fold([0; 5], |sum, found| std::array::from_fn(|at| sum[at] + found[at]))
    }
}

impl Tables6 {
    /// [Z-15] Returns the route of a lease. An address on the link needs only a neighbour entry.
    fn route(&self, entry: KernelEntry) -> Option<RouteEntry> {
        let (interface, address, hardware) = match entry {
            KernelEntry::NextHop(interface, address, hardware) => (interface, address, hardware),
            KernelEntry::Lease(key, at) | KernelEntry::Renewed(key, at) => {
                let position = usize::from(at.interface.0);
                if !self.links[position].has_on_link(key.prefix) {
                    let (interface, next_hop) = (self.interfaces[position].name, at.next_hop?);
                    return Some(RouteEntry::Route { prefix: key.prefix, interface, next_hop });
                }
                (at.interface, key.prefix.address(), at.hardware?)
            }
        };
        let KernelInterface { name, has_neighbours, .. } =
            self.interfaces[usize::from(interface.0)];
        has_neighbours.then_some(RouteEntry::Neighbour(PacketSource {
            address,
            interface: name,
            hardware,
        }))
    }

    fn sources_by_vpn<T>(
        &self,
        changes: &[KernelChange],
        item: impl Fn(PacketSource<Ipv6Prefix>, bool) -> T,
    ) -> BTreeMap<VpnIndex, Vec<T>> {
        let mut by_vpn: BTreeMap<VpnIndex, Vec<T>> = BTreeMap::new();
        for &(entry, adds) in changes {
            if let KernelEntry::Lease(key, at) = entry
                && let Some(hardware) = at.hardware
            {
                let interface = self.interfaces[usize::from(at.interface.0)].name;
                let source = PacketSource { address: key.prefix, interface, hardware };
                by_vpn.entry(key.vpn).or_default().push(item(source, adds));
            }
        }
        by_vpn
    }

    fn ruleset(&self, vpn: VpnIndex, vlans: &[Vlan], is_open: bool) -> Ruleset6 {
        let (mut own, mut slaac) = (Vec::new(), Vec::new());
        let all = self.interfaces.iter().zip(self.links.iter().zip(&self.settings.interfaces));
        for (interface, (link, configured)) in all.filter(|(interface, _)| interface.vpn == vpn) {
            own.extend(link.addresses.iter().map(|(address, _)| (interface.name, *address)));
            let networks = link.networks().filter(|it| configured.ipv6.slaac && it.length() == 64);
            slaac.extend(networks.map(|network| (interface.name, network.address())));
        }
        Ruleset6 {
            interfaces: guarded(&self.interfaces, vpn, is_open),
            vlans: vlans.to_vec(),
            own,
            slaac,
            dhcp_to: self.settings.servers6.iter().map(|server| *server.ip()).collect(),
            log_group: LOG_GROUP6,
            bound_max: LEASES_MAX,
        }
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
