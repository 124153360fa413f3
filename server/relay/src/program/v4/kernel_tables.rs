//! The filter, routes and neighbour entries for IPv4, as the thread of `kernel` changes them.

use crate::program::access::Access;
use crate::program::device::Sockets;
use crate::program::filters::{Site, source_change};
use crate::program::kernel::{Forwarding, SUBSCRIBERS_MAX};
use crate::program::links::Linking;
use crate::program::survey::Survey;
use crate::settings::{AccessInterface, GuardMode};
use crate::v4::concentrator::{Reply, V4};
use crate::v4::subscribers::GuardChange;
use crate::vpns::VpnIndex;
use server_guard::{GuardError, HostRoutes, KernelTable, PacketSource, Ruleset};
use server_link::frame;
use server_wire::{BOOTP_PORT_CLIENT, BOOTP_PORT_SERVER};
use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;

pub(crate) struct Routes4 {
    access: Arc<Access>,
    kernel: HostRoutes,
}

impl Routes4 {
    /// Without the filter, other hosts than the subscribers may use their addresses, and need ARP.
    fn neighbour(&self, change: &GuardChange) -> Option<PacketSource> {
        let settings = &self.access.settings;
        let is_filtered = settings.interface(change.interface).guard == GuardMode::Filter;
        (settings.guard.host_routes || is_filtered).then(|| source(&self.access, change))
    }
}

impl Forwarding for V4 {
    type Guard = KernelTable;
    type Routes = Routes4;
    const TABLE: &str = "leasehold";
    const LOG_GROUP: u16 = 100;

    fn mode(interface: &AccessInterface) -> GuardMode {
        interface.guard
    }

    fn ruleset(Site { access, survey, members, guarded, vlans }: Site<'_>) -> Ruleset {
        let settings = &access.settings;
        let links: Vec<_> = members.iter().map(|it| V4::link(settings, survey, *it)).collect();
        let relay: BTreeSet<_> =
            links.iter().filter_map(|it| it.gateway).chain(settings.address).collect();
        let assigned = members.iter().filter_map(|it| survey.get(*it)).flat_map(|it| &it.addresses);
        let own: BTreeSet<_> = assigned.map(|it| it.address).chain(relay.iter().copied()).collect();
        Ruleset {
            interfaces: guarded,
            attached: links
                .iter()
                .flat_map(|it| &it.networks)
                .map(|it| (it.address, it.len))
                .collect(),
            vlans,
            relay: Vec::from_iter(relay),
            own: Vec::from_iter(own),
            dhcp_to: settings.servers.iter().map(|server| *server.ip()).collect(),
            log_group: Self::LOG_GROUP,
            bound_max: SUBSCRIBERS_MAX,
        }
    }

    fn source(access: &Access, change: &GuardChange) -> Option<(VpnIndex, PacketSource, bool)> {
        Some((change.address.vpn, source(access, change), change.passes))
    }

    fn open_routes(access: Arc<Access>) -> Result<Routes4, GuardError> {
        let kernel = match access.settings.guard.host_routes {
            true => HostRoutes::open()?,
            false => HostRoutes::open_for_neighbours()?,
        };
        Ok(Routes4 { access, kernel })
    }

    fn load_routes(routes: &mut Routes4, _: &Survey, all: &[GuardChange]) {
        let wanted: Vec<_> = all.iter().filter_map(|change| routes.neighbour(change)).collect();
        report(routes.kernel.load(&wanted));
    }

    fn change_routes(routes: &mut Routes4, changes: &[GuardChange]) {
        let change = |it: &GuardChange| Some(source_change(routes.neighbour(it)?, it.passes));
        let changes: Vec<_> = changes.iter().filter_map(change).collect();
        report(routes.kernel.change(&changes));
    }

    fn remove_routes() -> Result<(), GuardError> {
        HostRoutes::open()?.load(&[])
    }

    fn send(sockets: &Sockets<Ipv4Addr>, Reply { to, octets }: Reply) {
        let Some(open) = sockets.access.get(to.interface) else { return };
        let from = SocketAddrV4::new(open.source, BOOTP_PORT_SERVER);
        let destination = SocketAddrV4::new(to.ip, BOOTP_PORT_CLIENT);
        let mut packet = Vec::with_capacity(octets.len() + 28);
        let is_written = frame::write(&mut packet, from, destination, &octets);
        if let Some(Err(error)) = is_written.then(|| open.socket.send(&packet, to.hardware)) {
            tracing::debug!(event = "reply_not_sent", client = %to.ip, %error);
        }
    }
}

fn source(access: &Access, change: &GuardChange) -> PacketSource {
    PacketSource {
        address: change.address.ip,
        interface: access.name(change.interface),
        hardware: change.hardware,
    }
}

fn report(routes: Result<(), GuardError>) {
    if let Err(error) = routes {
        tracing::warn!(event = "host_routes_refused", %error);
    }
}
