//! Joins DHCPv6 to the shared packet path.

use crate::backend::LeaseBackend;
use crate::limits::SOLICIT_AGE_MAX;
use crate::metrics::{FamilyMetrics, ThreadCounters};
use crate::packets::family::Family;
use crate::packets::origin::{Origin, Purpose};
use crate::packets::outbox::Datagram;
use crate::packets::receive::{BatchOutput, Dispatcher};
use crate::packets::service::Service;
use crate::packets::sockets::SocketId;
use crate::packets::transmit::{Completed, Replies};
use crate::v6::{dispatch, outcomes};
use nix::sys::socket::SockaddrIn6;
use server_link::frame::UdpDatagram;
use server_link::{Interface, Neighbours, Wanted, frame6};
use server_rules::v6::{Arrival, ParsedMessage};
use server_rules::{ClientMessage, V6};
use server_wire::v6::{MessageType, PORT_SERVER, Packet};
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddrV6};
use std::time::Duration;

/// DHCPv6.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Dhcp6;

impl Family for Dhcp6 {
    type Address = SocketAddrV6;
    type Sockaddr = SockaddrIn6;
    type LinkAddress = Ipv6Addr;
    /// The label, because a sender can choose among 256 types.
    type MessageType = &'static str;
    type Pending = outcomes::Pending;
    type Recent = ClientMessage<V6>;

    const NAME: &str = "dhcp6";
    const WANTED: Wanted = Wanted::Multicasts6;
    const SERVES_POINT_TO_POINT: bool = true;
    const METRICS: FamilyMetrics = FamilyMetrics::DHCP6;
    const SEARCH_AGE_MAX: Duration = SOLICIT_AGE_MAX;

    fn type_label(label: &'static str) -> &'static str {
        label
    }

    /// The global addresses name the subnet, so there must be one. The link-local address is last.
    fn addresses_of(interface: &Interface) -> Vec<Ipv6Addr> {
        let mut all: Vec<Ipv6Addr> = interface.global_addresses6().map(|own| own.address).collect();
        all.extend(interface.link_local().filter(|_| !all.is_empty()));
        all
    }

    fn neighbours() -> io::Result<Neighbours> {
        Neighbours::read6()
    }

    fn ip_of(own: Ipv6Addr) -> IpAddr {
        own.into()
    }

    fn with_scope(mut address: SocketAddrV6, interface: u32) -> SocketAddrV6 {
        address.set_scope_id(interface);
        address
    }

    fn scope_of(address: SocketAddrV6) -> Option<u32> {
        Some(address.scope_id())
    }

    fn read_frame(packet: &[u8]) -> Option<UdpDatagram<'_, SocketAddrV6>> {
        frame6::read(packet).filter(|datagram| !datagram.source.ip().is_unspecified())
    }

    fn write_frame(packet: &mut Vec<u8>, own: &[Ipv6Addr], to: SocketAddrV6, reply: &[u8]) -> bool {
        let from = own[if to.ip().is_unicast_link_local() { own.len() - 1 } else { 0 }];
        frame6::write(packet, SocketAddrV6::new(from, PORT_SERVER, 0, 0), to, reply)
    }

    fn search_type() -> Self::MessageType {
        MessageType::SOLICIT.as_str()
    }

    fn is_search(datagram: &[u8]) -> bool {
        matches!(&Packet::decode(datagram), Ok(it) if Purpose::Search == it.message.message_type.into())
    }

    fn with_origin<R>(datagram: &[u8], body: impl FnOnce(Purpose, Origin<'_>) -> R) -> Option<R> {
        let decoded = Packet::decode(datagram);
        let packet = decoded.as_ref().ok()?;
        // The caller accounts for the source.
        let arrival = Arrival {
            source: Ipv6Addr::UNSPECIFIED,
            source_port: 0,
            link: None,
            frame_source: None,
        };
        Some(body(
            packet.message.message_type.into(),
            (&ParsedMessage::new(packet, arrival)).into(),
        ))
    }

    fn dispatch<'b, P: LeaseBackend>(
        dispatcher: &Dispatcher<P, Dhcp6>,
        socket_id: SocketId,
        datagrams: impl ExactSizeIterator<Item = Datagram<'b, Dhcp6>> + Clone,
        output: &mut BatchOutput<Dhcp6>,
        counters: &mut ThreadCounters<Dhcp6>,
    ) {
        let received_on = dispatcher.sockets.received_on(socket_id);
        dispatch::dispatch(&dispatcher.service, &received_on, datagrams, output, counters);
    }

    fn take(pending: &mut outcomes::Pending) -> outcomes::Pending {
        pending.take()
    }

    fn add_replies<P: LeaseBackend>(
        dispatcher: &Dispatcher<P, Dhcp6>,
        batch: &mut Completed<P::Error, Dhcp6>,
        replies: &mut Replies<Dhcp6>,
    ) {
        outcomes::add_replies(dispatcher, batch, replies);
    }

    fn remember<P>(service: &Service<P>, recent: &mut Vec<ClientMessage<V6>>) {
        service.recent6.add(recent);
    }
}

impl From<MessageType> for Purpose {
    fn from(message_type: MessageType) -> Purpose {
        match message_type {
            MessageType::SOLICIT => Purpose::Search,
            MessageType::REQUEST | MessageType::RENEW | MessageType::REBIND => Purpose::Lease,
            MessageType::CONFIRM | MessageType::INFORMATION_REQUEST => Purpose::Information,
            MessageType::DECLINE => Purpose::Decline,
            MessageType::LEASEQUERY => Purpose::Leasequery,
            _ => Purpose::Other,
        }
    }
}

impl<'m> From<&'m ParsedMessage<'_>> for Origin<'m> {
    fn from(parsed: &'m ParsedMessage<'_>) -> Origin<'m> {
        // A relay agent without a global address on the link is known by its source address.
        let is_unnamed = parsed.link_address().is_unspecified() && !parsed.packet.layers.is_empty();
        Origin {
            relay: if is_unnamed { parsed.arrival.source } else { parsed.link_address() }.into(),
            client_id: parsed.duid,
            hardware: &parsed.hardware,
            circuit_id: parsed.interface_id(),
            remote_id: parsed.remote_id(),
        }
    }
}
