//! The sockets of the packet path: UDP sockets, and packet sockets on the links of direct clients.

use crate::error::ListenError;
use crate::metrics::ThreadCounters;
use crate::packets::direct_link::DirectLink;
use crate::packets::family::Family;
use crate::packets::local_address::LocalAddress;
use crate::packets::outbox::{Outbox, Recipient};
use crate::packets::receive::{Buffer, ReceivedDatagram};
use crate::packets::stop::Stop;
use crate::packets::udp::{DatagramHeaders, UdpEndpoint};
use server_link::Queue;
use server_rules::DropReason;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// All sockets of one family.
#[derive(Debug)]
pub(crate) struct Sockets<F: Family> {
    pub(crate) udp: Vec<UdpEndpoint<F>>,
    pub(crate) links: Vec<DirectLink<F>>,
    /// The Linux VRF of the UDP sockets, and of those for probes and for the partner.
    pub(crate) vrf: Option<String>,
    /// The ports of replies, if they do not follow from the listening port.
    pub(crate) relay_port: Option<u16>,
    pub(crate) client_port: Option<u16>,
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
#[derive(Clone, Copy, Debug)]
pub(crate) enum ReplyRoute<F: Family> {
    /// By a UDP socket. The kernel chooses the route, and the source address if none is given.
    Ip(F::Address, Option<LocalAddress>),
    /// As a frame on the direct link with this position.
    Frame(usize, Recipient<F>),
}

impl<F: Family> Sockets<F> {
    /// Binds the addresses. The links are served after their first update.
    pub(crate) fn bind(
        listen: &[F::Address],
        vrf: Option<&str>,
        links: Vec<DirectLink<F>>,
    ) -> Result<Self, ListenError> {
        let udp = listen.iter().map(|address| UdpEndpoint::bind(*address, vrf));
        let (udp, vrf) = (udp.collect::<Result<_, _>>()?, vrf.map(str::to_owned));
        let may_join = AtomicBool::new(false);
        Ok(Sockets { udp, links, vrf, relay_port: None, client_port: None, may_join })
    }

    /// Returns every socket.
    pub(crate) fn all(&self) -> impl Iterator<Item = SocketId> + use<F> {
        (0..self.udp.len()).map(SocketId::Udp).chain((0..self.links.len()).map(SocketId::Link))
    }

    /// Returns the name of the thread that serves the socket. The system shortens it to 15 octets.
    pub(crate) fn name(&self, socket_id: SocketId) -> String {
        match socket_id {
            SocketId::Udp(number) => format!("{}-{}", F::NAME, self.udp[number].local),
            SocketId::Link(number) => format!("{}-{}", F::NAME, self.links[number].name()),
        }
    }

    /// Makes the headers for the batches of this socket.
    pub(crate) fn headers(&self, socket_id: SocketId) -> DatagramHeaders<F> {
        match socket_id {
            SocketId::Udp(number) => self.udp[number].headers(),
            SocketId::Link(_) => DatagramHeaders::<F>::preallocate(0, None),
        }
    }

    pub(crate) fn queue(&self, socket_id: SocketId) -> Queue {
        match socket_id {
            SocketId::Udp(number) => self.udp[number].queue(),
            SocketId::Link(number) => self.links[number].queue(),
        }
    }

    /// Waits for a datagram or the stop. Returns at once for a link, whose socket may be replaced.
    pub(crate) fn wait_while_idle(&self, socket_id: SocketId, stop: &Stop) {
        if let SocketId::Udp(number) = socket_id {
            self.udp[number].wait_while_idle(stop);
        }
    }

    /// Receives the datagrams that have arrived. It may wait
    /// [`STOP_CHECK_EVERY`](crate::limits::STOP_CHECK_EVERY) for the first.
    pub(crate) fn receive(
        &self,
        socket_id: SocketId,
        headers: &mut DatagramHeaders<F>,
        may_wait: bool,
        buffers: &mut [Buffer],
        received: &mut Vec<ReceivedDatagram<F>>,
        counters: &mut ThreadCounters<F>,
    ) {
        match socket_id {
            SocketId::Udp(number) => {
                self.udp[number].receive(headers, may_wait, buffers, received, counters)
            }
            SocketId::Link(number) => {
                self.links[number].receive(may_wait, buffers, received, counters)
            }
        }
    }

    /// Sends all replies in the outbox. They answer datagrams that this socket has received.
    /// Replies for which a socket has no room are added to `unsent`. Without it, this call waits.
    pub(crate) fn send(
        &self,
        socket_id: SocketId,
        outbox: &Outbox<F>,
        received_at: Instant,
        counters: &mut ThreadCounters<F>,
        mut unsent: Option<&mut Outbox<F>>,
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
