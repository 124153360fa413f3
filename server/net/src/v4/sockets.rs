//! The sockets of the packet path: UDP sockets, and packet sockets on the links of direct clients.

use crate::metrics::ThreadCounters;
use crate::v4::direct_link::DirectLink;
use crate::v4::dispatch::ReceivedOn;
use crate::v4::outbox::{Outbox, Recipient};
use crate::v4::receive::{Buffer, ReceivedDatagram};
use crate::v4::reply_address::{Ports, ReplyAddress};
use crate::v4::udp::{DatagramHeaders, UdpEndpoint, headers};
use server_link::Queue;
use server_rules::DropReason;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// All sockets of the packet path.
#[derive(Debug)]
pub(crate) struct Sockets {
    pub(crate) udp: Vec<UdpEndpoint>,
    pub(crate) links: Vec<DirectLink>,
    /// The Linux VRF of the UDP sockets, and of those for probes and for the partner.
    pub(crate) vrf: Option<String>,
    /// True if every interface divides joined replies.
    pub(crate) may_join: AtomicBool,
}

/// Identifies a socket by its position in [`Sockets`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SocketId {
    Udp(usize),
    Link(usize),
}

/// The way by which a reply is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReplyRoute {
    /// By a UDP socket. The kernel chooses the route.
    Ip(SocketAddrV4),
    /// As a frame on the direct link with this position.
    Frame(usize, Recipient),
}

impl Sockets {
    /// Returns every socket.
    pub(crate) fn all(&self) -> impl Iterator<Item = SocketId> + use<> {
        (0..self.udp.len()).map(SocketId::Udp).chain((0..self.links.len()).map(SocketId::Link))
    }

    /// Returns the name of the thread that serves the socket. The system shortens it to 15 octets.
    pub(crate) fn name(&self, socket_id: SocketId) -> String {
        match socket_id {
            SocketId::Udp(number) => format!("dhcp-{}", self.udp[number].local),
            SocketId::Link(number) => format!("dhcp-{}", self.links[number].name()),
        }
    }

    /// Makes the headers for the batches of this socket.
    pub(crate) fn headers(&self, socket_id: SocketId) -> DatagramHeaders {
        match socket_id {
            SocketId::Udp(number) => self.udp[number].headers(),
            SocketId::Link(_) => headers(0),
        }
    }

    pub(crate) fn queue(&self, socket_id: SocketId) -> Queue {
        match socket_id {
            SocketId::Udp(number) => self.udp[number].queue(),
            SocketId::Link(number) => self.links[number].queue(),
        }
    }

    /// Waits for a datagram, at most [`STOP_CHECK_EVERY`](crate::limits::STOP_CHECK_EVERY). Then
    /// receives all that have arrived.
    pub(crate) fn receive(
        &self,
        socket_id: SocketId,
        headers: &mut DatagramHeaders,
        buffers: &mut [Buffer],
        received: &mut Vec<ReceivedDatagram>,
        counters: &mut ThreadCounters,
    ) {
        match socket_id {
            SocketId::Udp(number) => self.udp[number].receive(headers, buffers, received, counters),
            SocketId::Link(number) => self.links[number].receive(buffers, received, counters),
        }
    }

    /// Returns the address and the ports of a socket.
    pub(crate) fn received_on(&self, socket_id: SocketId) -> ReceivedOn {
        match socket_id {
            SocketId::Udp(number) => {
                let UdpEndpoint { local, ports, .. } = self.udp[number];
                ReceivedOn { socket_id, local, ports, link: None, trusts_option_82: false }
            }
            SocketId::Link(number) => {
                // Without addresses the interface has no subnet, so the messages are dropped.
                let link = self.links[number].addresses().unwrap_or_else(|| [].into());
                let ports = Ports::DHCP;
                let local = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, ports.relay);
                let trusts_option_82 = self.links[number].trusts_option_82;
                ReceivedOn { socket_id, local, ports, link: Some(link), trusts_option_82 }
            }
        }
    }

    /// Returns the route of a reply to a datagram that this socket has received.
    ///
    /// # Errors
    /// No interface is on the link of the client.
    pub(crate) fn route(
        &self,
        socket_id: SocketId,
        to: ReplyAddress,
    ) -> Result<ReplyRoute, DropReason> {
        let frame = |link, to, hardware| Ok(ReplyRoute::Frame(link, Recipient { to, hardware }));
        match (to, socket_id) {
            // Only a packet socket on the client's link can address a frame.
            (ReplyAddress::Hardware(to, hardware), SocketId::Link(link)) => {
                frame(link, to, Some(hardware))
            }
            (ReplyAddress::Hardware(..), SocketId::Udp(_)) => Err(DropReason::NoPath),
            (ReplyAddress::Unicast(to), _) => Ok(ReplyRoute::Ip(to)),
            (ReplyAddress::Broadcast { port, near }, _) => {
                let to = SocketAddrV4::new(Ipv4Addr::BROADCAST, port);
                let link = match socket_id {
                    SocketId::Link(link) => Some(link),
                    // The kernel would choose a link by its routes, and not by the client's
                    // address.
                    SocketId::Udp(_) => self.links.iter().position(|link| link.has_beside(near)),
                };
                link.map_or(Ok(ReplyRoute::Ip(to)), |link| frame(link, to, None))
            }
        }
    }

    /// Sends all replies in the outbox. They answer datagrams that this socket has received.
    /// Replies for which a socket has no room are added to `unsent`. Without it, this call waits.
    pub(crate) fn send(
        &self,
        socket_id: SocketId,
        outbox: &Outbox,
        received_at: Instant,
        counters: &mut ThreadCounters,
        mut unsent: Option<&mut Outbox>,
    ) {
        let socket = match socket_id {
            SocketId::Udp(number) => self.udp.get(number),
            // Packet sockets send frames only. For a relay agent that broadcasts its messages, any
            // UDP socket will do.
            SocketId::Link(_) => self.udp.first(),
        };
        let may_join = self.may_join.load(Ordering::Relaxed);
        match socket {
            Some(socket) => {
                socket.send(outbox, may_join, received_at, counters, unsent.as_deref_mut())
            }
            None => counters.dropped_many(DropReason::NoPath, outbox.replies.len() as u64),
        }
        for (link, reply) in &outbox.frames {
            if !self.links[*link].send(outbox, reply, received_at, counters, unsent.is_none())
                && let Some(unsent) = &mut unsent
            {
                unsent.copy(outbox, reply, ReplyRoute::Frame(*link, reply.to));
            }
        }
    }
}
