//! The filter, routes and neighbour entries for IPv4, as the thread of `kernel` changes them.

use crate::program::access_sockets::AccessSockets;
use crate::program::kernel::{KernelInterface, SUBSCRIBERS_MAX, Tables, guarded};
use crate::settings::{AttachedNetwork, GuardMode};
use crate::v4::concentrator::Reply;
use crate::v4::subscribers::GuardChange;
use crate::vpns::VpnIndex;
use server_guard::{
    GuardCounters, GuardError, HostRoutes, KernelTable, PacketSource, Ruleset, SourceChange, Vlan,
};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// The group of the packets that the kernel reports.
pub(crate) const LOG_GROUP: u16 = 100;

/// What the rules must know about this machine and its servers.
pub(crate) struct Site {
    pub(crate) networks: BTreeMap<VpnIndex, Vec<AttachedNetwork>>,
    pub(crate) vlans: Vec<Vlan>,
    pub(crate) relay: Vec<Ipv4Addr>,
    pub(crate) own: Vec<Ipv4Addr>,
    pub(crate) dhcp_to: Vec<Ipv4Addr>,
}

/// The connections to the kernel.
pub(crate) struct Tables4 {
    pub(crate) interfaces: Vec<KernelInterface>,
    pub(crate) tables: BTreeMap<VpnIndex, KernelTable>,
    pub(crate) routes: HostRoutes,
    pub(crate) sockets: AccessSockets,
}

impl Tables for Tables4 {
    type Site = Site;
    type Change = GuardChange;
    type Reply = Reply;
    type Counters = GuardCounters;

    fn change(&mut self, changes: &[GuardChange]) -> Result<(), GuardError> {
        let mut by_vpn: BTreeMap<VpnIndex, Vec<SourceChange>> = BTreeMap::new();
        let mut neighbours = Vec::new();
        for change in changes {
            let source = self.source(change);
            let update = if change.passes {
                SourceChange::Add(source)
            } else {
                SourceChange::Remove(source)
            };
            by_vpn.entry(change.address.vpn).or_default().push(update);
            neighbours.extend(self.has_neighbour(change).then_some(update));
        }
        let mut failed = None;
        for (vpn, changes) in &by_vpn {
            let table = self.tables.get_mut(vpn);
            if let Some(Err(error)) = table.map(|table| table.change(changes)) {
                failed = Some(error);
            }
        }
        if let Err(error) = self.routes.change(&neighbours) {
            tracing::warn!(event = "host_routes_refused", %error);
        }
        failed.map_or(Ok(()), Err)
    }

    fn load(&mut self, site: Site, all: &[GuardChange], is_open: bool) -> Result<(), GuardError> {
        let mut failed = None;
        let vpns: Vec<VpnIndex> = self.tables.keys().copied().collect();
        for vpn in vpns {
            let ruleset = self.ruleset(vpn, &site, is_open);
            let sources = all.iter().filter(|change| change.address.vpn == vpn);
            let sources: Vec<PacketSource> = sources.map(|change| self.source(change)).collect();
            let table = self.tables.get_mut(&vpn);
            if let Some(Err(error)) = table.map(|table| table.load(&ruleset, &sources)) {
                failed = Some(error);
            }
        }
        self.load_routes(all);
        failed.map_or(Ok(()), Err)
    }

    fn send(&self, reply: Reply) {
        self.sockets.send(reply.to, &reply.octets);
    }

    fn set_open(&mut self, is_open: bool) {
        for interface in self.interfaces.iter().filter(|one| one.mode == GuardMode::Filter) {
            // Without a table, all packets are permitted anyway.
            let table = self.tables.get_mut(&interface.vpn);
            let _ = table.map(|table| table.set_learning(interface.name, is_open));
        }
    }

    fn counters(&mut self) -> GuardCounters {
        let mut sum = GuardCounters::default();
        for table in self.tables.values_mut() {
            let found = table.counters().unwrap_or_default();
            sum.spoofed += found.spoofed;
            sum.foreign += found.foreign;
            sum.unknown += found.unknown;
            sum.forged_dhcp += found.forged_dhcp;
            sum.other_frames += found.other_frames;
        }
        sum
    }
}

impl Tables4 {
    /// Adds all missing routes and neighbour entries, and removes those of earlier subscribers.
    fn load_routes(&mut self, all: &[GuardChange]) {
        let wanted = all.iter().filter(|change| self.has_neighbour(change));
        let wanted: BTreeSet<PacketSource> = wanted.map(|change| self.source(change)).collect();
        let routes = &mut self.routes;
        let changed = routes.read().and_then(|present| {
            let old = present.into_iter().filter(|route| !wanted.contains(route));
            let old = old.map(SourceChange::Remove);
            routes.change(
                &old.chain(wanted.iter().copied().map(SourceChange::Add)).collect::<Vec<_>>(),
            )
        });
        if let Err(error) = changed {
            tracing::warn!(event = "host_routes_refused", %error);
        }
    }

    fn ruleset(&self, vpn: VpnIndex, site: &Site, is_open: bool) -> Ruleset {
        let attached = site.networks.get(&vpn).into_iter().flatten();
        Ruleset {
            interfaces: guarded(&self.interfaces, vpn, is_open),
            attached: attached.map(|network| (network.address, network.len)).collect(),
            vlans: site.vlans.clone(),
            relay: site.relay.clone(),
            own: site.own.clone(),
            dhcp_to: site.dhcp_to.clone(),
            log_group: LOG_GROUP,
            bound_max: SUBSCRIBERS_MAX,
        }
    }

    fn has_neighbour(&self, change: &GuardChange) -> bool {
        self.interfaces[usize::from(change.interface.0)].has_neighbours
    }

    fn source(&self, change: &GuardChange) -> PacketSource {
        PacketSource {
            address: change.address.ip,
            interface: self.interfaces[usize::from(change.interface.0)].name,
            hardware: change.hardware,
        }
    }
}
