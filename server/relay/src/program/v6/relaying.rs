//! Passes IPv6 packets and the leases of an earlier run to the tracker.

use super::kernel_tables::Routes6;
use super::state_file;
use crate::program::clock::{Clocks, boot_time};
use crate::program::device::{Device, Relaying};
use crate::program::filters::Filters;
use crate::program::start::Startup;
use crate::program::state_dir::mac_text;
use crate::settings::ConcentratorSettings;
use crate::tracking::{Event, Sender};
use crate::v6::agent::Request6;
use crate::v6::concentrator::{Concentrator6, PrefixLimit, V6};
use crate::v6::found::combine;
use crate::v6::leases::Attachment;
use server_guard::{PacketReport, RouteEntry};
use server_link::frame6;
use server_wire::v6::{MessageType, PORT_SERVER};
use std::net::{IpAddr, SocketAddr};

impl Relaying for V6 {
    const NAME: &str = "DHCPv6";
    const IS_IPV6: bool = true;
    const PORT: u16 = PORT_SERVER;
    // A second server's Reply causes no change, but must not overtake the route.
    const ALL_REPLIES_WAIT: bool = true;
    // Only one member of a cluster answers each client.
    const PROBES_SERVERS: bool = true;

    fn uses_kernel(_: &ConcentratorSettings) -> bool {
        true
    }

    fn restore(
        startup: &Startup,
        filters: &mut Filters<V6>,
        routes: &mut Routes6,
    ) -> Concentrator6 {
        let Startup { access, state_dir, relay_id, .. } = startup;
        let routed = routes.kernel.read().into_iter().flatten().filter_map(|entry| {
            let RouteEntry::Route { prefix, interface, next_hop } = entry else { return None };
            let interface = access.find(interface)?;
            Some((prefix, Attachment { interface, next_hop: Some(next_hop), hardware: None }))
        });
        let permitted = filters.read().into_iter().map(|(interface, it)| {
            (it.address, Attachment { interface, next_hop: None, hardware: Some(it.hardware) })
        });
        let in_file = state_file::parse(&state_dir.subscribers6(), &access.by_name, Clocks::now());
        let found = combine(in_file, routed.chain(permitted).collect::<Vec<_>>());
        Concentrator6::new(access.settings.clone(), relay_id.clone(), boot_time(), found)
    }

    fn take_packet(device: &mut Device<V6>, sender: Sender, packet: &[u8]) {
        let Some(datagram) = frame6::read(packet) else { return };
        let (source, to, octets) = (datagram.source, *datagram.destination.ip(), datagram.octets);
        let own = &device.tracker.agent.link(sender.interface).addresses;
        let is_unicast = own.iter().any(|(address, _)| *address == to);
        // The kernel forwards all others, if the guard permits them.
        if is_unicast || to.is_multicast() {
            let request = Request6 { sender, source, is_unicast, octets };
            device.take_message(*source.ip(), Event::ClientMessage(request));
        }
    }

    fn take_datagram(device: &mut Device<V6>, from: SocketAddr, octets: &[u8]) {
        if octets.first() == Some(&MessageType::LEASEQUERY_REPLY.0) {
            device.queries.receive(from, octets);
        } else if let IpAddr::V6(source) = from.ip() {
            device.take_message(source, Event::ServerMessage { source, octets });
        }
    }

    fn is_forged_reply(_: &[u8]) -> bool {
        false
    }

    fn take_packet_report(device: &mut Device<V6>, report: PacketReport) {
        if let PacketReport::Refused6(source) = report {
            device.take_refused(source);
        }
    }

    fn log(settings: &ConcentratorSettings, PrefixLimit { prefix, lease }: PrefixLimit) {
        tracing::warn!(
            event = "prefix_limit_reached",
            %prefix,
            duid = mac_text(&lease.duid),
            interface = settings.interface(lease.at.interface).name,
            "no route was installed for the delegated prefix; raise prefixes_max or \
             prefixes_per_client in relay.toml"
        );
    }
}
