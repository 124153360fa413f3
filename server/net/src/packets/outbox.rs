//! The datagrams of a batch: those that were received, and the replies that wait to be sent.

use crate::packets::family::Family;
use crate::packets::local_address::LocalAddress;
use crate::packets::sockets::ReplyRoute;
use server_link::EthernetAddress;
use server_rules::Revocation;
use std::ops::Range;
use std::time::Duration;

/// A received datagram.
#[derive(Clone)]
pub(crate) struct Datagram<'b, F: Family> {
    pub(crate) octets: &'b [u8],
    pub(crate) source: F::Address,
    /// The address to which it was sent, if its socket has all addresses.
    pub(crate) local: Option<LocalAddress>,
    /// The sender of its frame, on a direct link.
    pub(crate) hardware: Option<EthernetAddress>,
    /// How often it was processed before. That happens after each probe, and after a refusal.
    pub(crate) passes: u8,
    /// See [`server_rules::ParsedMessage::is_overdue`].
    pub(crate) is_overdue: bool,
}

/// A copy of a datagram that has not been processed yet.
pub(crate) struct OwnedDatagram<F: Family> {
    octets: Box<[u8]>,
    source: F::Address,
    local: Option<LocalAddress>,
    hardware: Option<EthernetAddress>,
    is_overdue: bool,
}

impl<F: Family> OwnedDatagram<F> {
    pub(crate) fn new(datagram: &Datagram<'_, F>) -> Self {
        let Datagram { octets, source, local, hardware, is_overdue, .. } = *datagram;
        OwnedDatagram { octets: octets.into(), source, local, hardware, is_overdue }
    }

    pub(crate) fn borrowed(&self) -> Datagram<'_, F> {
        let OwnedDatagram { ref octets, source, local, hardware, is_overdue } = *self;
        Datagram { octets, source, local, hardware, passes: 0, is_overdue }
    }
}

/// Encoded replies with their addresses. It is used again for every batch.
pub(crate) struct Outbox<F: Family> {
    pub(crate) octets: Vec<u8>,
    /// Replies that are sent by UDP sockets.
    pub(crate) replies: Vec<OutgoingReply<F, F::Address>>,
    /// Replies that are sent as frames, with the positions of their direct links.
    pub(crate) frames: Vec<(usize, OutgoingReply<F, Recipient<F>>)>,
    /// The value of [`OutgoingReply::received_later`] for the next replies.
    pub(crate) received_later: Duration,
}

/// An encoded reply.
pub(crate) struct OutgoingReply<F: Family, T> {
    /// Its position in [`Outbox::octets`].
    pub(crate) octets: Range<usize>,
    pub(crate) to: T,
    /// The source address, if a wildcard socket must use a specific one.
    pub(crate) from: Option<LocalAddress>,
    pub(crate) message_type: F::MessageType,
    /// The time between the oldest request of the outbox and the request for this reply.
    pub(crate) received_later: Duration,
    /// The lease that ends if this reply is sent.
    pub(crate) revocation: Option<Revocation>,
}

/// The recipient of a frame.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Recipient<F: Family> {
    /// The IP address and the UDP port.
    pub(crate) to: F::Address,
    /// The hardware address. `None` for a broadcast.
    pub(crate) hardware: Option<EthernetAddress>,
}

impl<F: Family> Default for Outbox<F> {
    fn default() -> Self {
        let (octets, replies, frames, received_later) = Default::default();
        Outbox { octets, replies, frames, received_later }
    }
}

impl<F: Family> Outbox<F> {
    /// Adds the reply that `encode` writes.
    pub(crate) fn put(
        &mut self,
        route: ReplyRoute<F>,
        message_type: F::MessageType,
        encode: impl FnOnce(&mut Vec<u8>),
    ) {
        let start = self.octets.len();
        encode(&mut self.octets);
        self.post(start, route, message_type, None);
    }

    /// Adds a reply of another outbox.
    pub(crate) fn copy<T>(
        &mut self,
        from: &Outbox<F>,
        reply: &OutgoingReply<F, T>,
        route: ReplyRoute<F>,
    ) {
        self.received_later = reply.received_later;
        let start = self.octets.len();
        self.octets.extend_from_slice(&from.octets[reply.octets.clone()]);
        self.post(start, route, reply.message_type, reply.revocation);
    }

    /// Adds the octets since `start` as a reply.
    pub(crate) fn post(
        &mut self,
        start: usize,
        route: ReplyRoute<F>,
        message_type: F::MessageType,
        revocation: Option<Revocation>,
    ) {
        let (octets, received_later) = (start..self.octets.len(), self.received_later);
        match route {
            ReplyRoute::Ip(to, from) => self.replies.push(OutgoingReply {
                octets,
                to,
                from,
                message_type,
                received_later,
                revocation,
            }),
            ReplyRoute::Frame(link, to) => {
                let reply = OutgoingReply {
                    octets,
                    to,
                    from: None,
                    message_type,
                    received_later,
                    revocation,
                };
                self.frames.push((link, reply))
            }
        }
    }

    pub(crate) fn clear(&mut self) {
        self.octets.clear();
        self.replies.clear();
        self.frames.clear();
    }
}
