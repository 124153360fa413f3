//! Reads the fields by which a request and its reply belong together.

use crate::capture::Datagram;
use server_wire::{Message, MessageType, Op, OptionCode, v6};
use std::hash::{DefaultHasher, Hash, Hasher};

/// Option 53 of the leasequery in draft-ietf-dhc-leasequery-01, as Cisco devices send it.
const DRAFT_LEASEQUERY: u8 = 13;

pub(crate) fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Transaction {
    pub(crate) is_request: bool,
    pub(crate) message_type: Option<u8>,
    /// Identifies the transaction ID and the client.
    pub(crate) key: u64,
    /// The key that a leasequery with this transaction ID has. Its reply names another client.
    pub(crate) query_key: u64,
    /// True for a DHCPDISCOVER and its reply, whose transaction ID the DHCPREQUEST reuses. `None` if
    /// the options are malformed.
    pub(crate) is_discovery: Option<bool>,
    /// Identifies the relay agents on the way.
    pub(crate) path: u64,
    /// Larger for a copy of the message that has passed more relay agents.
    pub(crate) depth: usize,
    /// Identifies the content, apart from the hop count.
    pub(crate) content: u64,
    /// For a reply: identifies its server.
    pub(crate) server: u64,
    /// For a reply: true if it offers or grants a lease.
    pub(crate) has_lease: bool,
}

impl Transaction {
    /// Returns `None` if not even the header is readable.
    pub(crate) fn of(datagram: &Datagram) -> Option<Transaction> {
        if datagram.source.is_ipv4() { of_v4(&datagram.payload) } else { of_v6(&datagram.payload) }
    }
}

fn of_v4(payload: &[u8]) -> Option<Transaction> {
    let (message, is_whole) = match Message::decode(payload) {
        Ok(message) => (message, true),
        Err(_) => (Message::decode_without_options(payload).ok()?, false),
    };
    let (header, message_type) = (&message.header, message.message_type());
    let is_request = header.op == Op::BootRequest;
    if !is_request && !is_whole {
        return None;
    }
    let is_query = is_request
        && (message_type == Some(MessageType::LeaseQuery)
            || message.message_type_number() == Some(DRAFT_LEASEQUERY));
    let query_key = hash((4, header.xid));
    let is_discovery = match message_type {
        Some(MessageType::Discover | MessageType::Offer) => true,
        Some(MessageType::Ack) => message.option(OptionCode::RAPID_COMMIT).is_some(),
        _ => false,
    };
    Some(Transaction {
        is_request,
        message_type: message.message_type_number(),
        key: if is_query { query_key } else { hash((4, header.xid, header.chaddr())) },
        query_key,
        is_discovery: is_whole.then_some(is_discovery),
        path: hash(header.giaddr),
        depth: usize::from(!header.giaddr.is_unspecified()),
        content: hash(&payload[4..]),
        server: hash(message.server_identifier()),
        has_lease: !header.yiaddr.is_unspecified(),
    })
}

fn of_v6(payload: &[u8]) -> Option<Transaction> {
    let (layers, inner) = v6::RelayLayers::decode(payload).ok()?;
    let inner = inner?;
    let &[message_type, transaction_id @ ..] = inner.first_chunk::<4>()?;
    let is_request = !v6::MessageType(message_type).is_from_server();
    let reply = if is_request { None } else { Some(v6::Message::decode(inner).ok()?) };
    let key = hash((6, transaction_id, v6::Message::salvage_client_id(inner)));
    let hops =
        layers.outwards().map(|layer| (layer.header.link_address, layer.header.peer_address));
    let mut leases = reply.iter().flat_map(v6::Message::ias).flat_map(v6::Ia::leases);
    Some(Transaction {
        is_request,
        message_type: Some(message_type),
        key,
        query_key: key,
        is_discovery: None,
        path: hops.fold(0, |path, hop| hash((path, hop))),
        depth: layers.outwards().count(),
        content: hash(payload),
        server: hash(reply.and_then(|reply| reply.server_id)),
        has_lease: leases.any(|lease| lease.valid_seconds > 0),
    })
}
