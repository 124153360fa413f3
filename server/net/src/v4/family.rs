//! Joins DHCPv4 to the shared packet path.

use crate::backend::LeaseBackend;
use crate::limits::DISCOVER_AGE_MAX;
use crate::metrics::{FamilyMetrics, ThreadCounters};
use crate::packets::family::Family;
use crate::packets::origin::{Origin, Purpose};
use crate::packets::outbox::Datagram;
use crate::packets::receive::{BatchOutput, Dispatcher};
use crate::packets::service::Service;
use crate::packets::sockets::SocketId;
use crate::packets::transmit::{Completed, Replies};
use crate::v4::{dispatch, outcomes};
use nix::sys::socket::SockaddrIn;
use server_link::frame::{self, UdpDatagram};
use server_link::{Interface, LinkAddress, Neighbours, Wanted};
use server_rules::{ClientMessage, ParsedMessage};
use server_wire::{BOOTP_PORT_SERVER, Message, MessageType, OptionCode};
use std::io;
use std::net::{IpAddr, SocketAddrV4};
use std::time::Duration;

/// The position of the first option, after the header and the magic cookie (RFC 2131 section 3).
const OPTIONS_OFFSET: usize = 240;

/// DHCPv4 and BOOTP.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Dhcp4;

impl Family for Dhcp4 {
    type Address = SocketAddrV4;
    type Sockaddr = SockaddrIn;
    type LinkAddress = LinkAddress;
    /// `None` for BOOTP.
    type MessageType = Option<MessageType>;
    type Pending = outcomes::Pending;
    type Recent = ClientMessage;

    const NAME: &str = "dhcp";
    const WANTED: Wanted = Wanted::Broadcasts;
    /// The link protocol assigns the IPv4 address of a peer, as IPCP does for PPP (RFC 1332).
    const SERVES_POINT_TO_POINT: bool = false;
    const METRICS: FamilyMetrics = FamilyMetrics::DHCP4;
    const SEARCH_AGE_MAX: Duration = DISCOVER_AGE_MAX;

    fn type_label(message_type: Option<MessageType>) -> &'static str {
        message_type.map_or("bootp", MessageType::as_str)
    }

    fn addresses_of(interface: &Interface) -> Vec<LinkAddress> {
        interface.addresses.clone()
    }

    fn neighbours() -> io::Result<Neighbours> {
        Neighbours::read()
    }

    fn ip_of(own: LinkAddress) -> IpAddr {
        own.address.into()
    }

    fn read_frame(packet: &[u8]) -> Option<UdpDatagram<'_>> {
        frame::read_broadcast(packet)
    }

    fn write_frame(
        packet: &mut Vec<u8>,
        own: &[LinkAddress],
        to: SocketAddrV4,
        reply: &[u8],
    ) -> bool {
        let from = own.iter().find(|own| own.has_beside(*to.ip())).unwrap_or(&own[0]);
        frame::write(packet, SocketAddrV4::new(from.address, BOOTP_PORT_SERVER), to, reply)
    }

    fn search_type() -> Self::MessageType {
        Some(MessageType::Discover)
    }

    fn is_search(datagram: &[u8]) -> bool {
        // Nearly all clients put the message type first, which saves decoding the other options.
        let message_type = match datagram.get(OPTIONS_OFFSET..) {
            Some(&[code, 1, number, ..]) if OptionCode(code) == OptionCode::DHCP_MESSAGE_TYPE => {
                MessageType::from_u8(number)
            }
            _ => Message::decode(datagram).ok().and_then(|message| message.message_type()),
        };
        Purpose::from(message_type) == Purpose::Search
    }

    fn with_origin<R>(datagram: &[u8], body: impl FnOnce(Purpose, Origin<'_>) -> R) -> Option<R> {
        let decoded = Message::decode(datagram);
        let message = decoded.as_ref().ok()?;
        Some(body(message.message_type()?.into(), (&ParsedMessage::new(message)).into()))
    }

    fn dispatch<'b, P: LeaseBackend>(
        Dispatcher { service, sockets, .. }: &Dispatcher<P, Dhcp4>,
        socket_id: SocketId,
        datagrams: impl ExactSizeIterator<Item = Datagram<'b, Dhcp4>> + Clone,
        output: &mut BatchOutput<Dhcp4>,
        counters: &mut ThreadCounters<Dhcp4>,
    ) {
        let received_on = sockets.received_on(socket_id);
        dispatch::dispatch(service, sockets, &received_on, datagrams, output, counters);
    }

    fn take(pending: &mut outcomes::Pending) -> outcomes::Pending {
        pending.take()
    }

    fn add_replies<P: LeaseBackend>(
        dispatcher: &Dispatcher<P, Dhcp4>,
        batch: &mut Completed<P::Error, Dhcp4>,
        replies: &mut Replies<Dhcp4>,
    ) {
        outcomes::add_replies(dispatcher, batch, replies);
    }

    fn remember<P>(service: &Service<P>, recent: &mut Vec<ClientMessage>) {
        service.recent.add(recent);
    }
}

impl From<Option<MessageType>> for Purpose {
    fn from(message_type: Option<MessageType>) -> Purpose {
        message_type.map_or(Purpose::Other, Purpose::from)
    }
}

impl From<MessageType> for Purpose {
    fn from(message_type: MessageType) -> Purpose {
        match message_type {
            MessageType::Discover => Purpose::Search,
            MessageType::Request => Purpose::Lease,
            MessageType::Inform => Purpose::Information,
            MessageType::Decline => Purpose::Decline,
            MessageType::LeaseQuery | MessageType::DraftLeaseQuery => Purpose::Leasequery,
            _ => Purpose::Other,
        }
    }
}

impl<'m> From<&'m ParsedMessage<'_>> for Origin<'m> {
    fn from(parsed: &'m ParsedMessage<'_>) -> Origin<'m> {
        Origin {
            relay: parsed.message.header.giaddr.into(),
            client_id: parsed.client_id,
            hardware: &parsed.hardware,
            circuit_id: parsed.circuit_id(),
            remote_id: parsed.remote_id(),
        }
    }
}
