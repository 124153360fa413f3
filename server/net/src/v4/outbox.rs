//! The datagrams of a batch: those that were received, and the replies that wait to be sent.

use crate::v4::sockets::ReplyRoute;
use server_link::EthernetAddress;
use server_wire::MessageType;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::Range;
use std::time::Duration;

/// A received datagram.
pub(crate) struct Datagram<'b> {
    pub(crate) octets: &'b [u8],
    pub(crate) source: SocketAddrV4,
    /// The address to which it was sent, if its socket has all addresses.
    pub(crate) local: Option<Ipv4Addr>,
    /// The number of addresses that were probed for it. It is processed again after each probe.
    pub(crate) probes: u8,
}

/// Encoded replies with their addresses. It is used again for every batch.
#[derive(Default)]
pub(crate) struct Outbox {
    pub(crate) octets: Vec<u8>,
    /// Replies that are sent by UDP sockets.
    pub(crate) replies: Vec<OutgoingReply<SocketAddrV4>>,
    /// Replies that are sent as frames, with the positions of their direct links.
    pub(crate) frames: Vec<(usize, OutgoingReply<Recipient>)>,
    /// The value of [`OutgoingReply::received_later`] for the next replies.
    pub(crate) received_later: Duration,
}

/// An encoded reply.
pub(crate) struct OutgoingReply<T> {
    /// Its position in [`Outbox::octets`].
    pub(crate) octets: Range<usize>,
    pub(crate) to: T,
    /// `None` for a BOOTREPLY.
    pub(crate) message_type: Option<MessageType>,
    /// The time between the oldest request of the outbox and the request for this reply.
    pub(crate) received_later: Duration,
}

/// The recipient of a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Recipient {
    /// The IP address and the UDP port.
    pub(crate) to: SocketAddrV4,
    /// The hardware address. `None` for a broadcast.
    pub(crate) hardware: Option<EthernetAddress>,
}

impl Outbox {
    /// Adds the reply that `encode` writes.
    pub(crate) fn put(
        &mut self,
        route: ReplyRoute,
        message_type: Option<MessageType>,
        encode: impl FnOnce(&mut Vec<u8>),
    ) {
        let start = self.octets.len();
        encode(&mut self.octets);
        self.post(start, route, message_type);
    }

    /// Adds a reply of another outbox.
    pub(crate) fn copy<T>(&mut self, from: &Outbox, reply: &OutgoingReply<T>, route: ReplyRoute) {
        self.received_later = reply.received_later;
        let octets = &from.octets[reply.octets.clone()];
        self.put(route, reply.message_type, |buffer| buffer.extend_from_slice(octets));
    }

    /// Adds the octets since `start` as a reply.
    pub(crate) fn post(
        &mut self,
        start: usize,
        route: ReplyRoute,
        message_type: Option<MessageType>,
    ) {
        let (octets, received_later) = (start..self.octets.len(), self.received_later);
        match route {
            ReplyRoute::Ip(to) => {
                self.replies.push(OutgoingReply { octets, to, message_type, received_later })
            }
            ReplyRoute::Frame(link, to) => {
                self.frames.push((link, OutgoingReply { octets, to, message_type, received_later }))
            }
        }
    }

    pub(crate) fn clear(&mut self) {
        self.octets.clear();
        self.replies.clear();
        self.frames.clear();
    }
}
