//! A message of a DHCPv6 client, for the table of recent clients.

use super::{ClientFacts, ClientMessage, Leases, V6};
use crate::context::Findings;
use crate::v4::parsed_message::hash_identifiers;
use crate::v6::{Arrival, ParsedMessage, Summary};
use crate::why::drop_reason::DropReason;
use replication_ledger::Prefix6;
use server_wire::v6::{Message, MessageType, Options, Packet, RelayLayers};
use std::hash::RandomState;
use std::net::Ipv6Addr;

impl ClientMessage<V6> {
    /// Returns a message that has no reply yet. `None` if it is no message of a client. `at_millis`
    /// counts from any fixed moment.
    pub fn new6(
        parsed: &ParsedMessage<'_>,
        findings: Findings,
        revision: u64,
        at_millis: u64,
        keys: &RandomState,
    ) -> Option<Self> {
        let Packet { layers, message } = parsed.packet;
        if message.message_type.is_from_server() || message.message_type == MessageType::LEASEQUERY
        {
            return None;
        }
        let identifiers =
            [parsed.duid, parsed.interface_id(), parsed.remote_id(), parsed.subscriber_id];
        let identifiers = identifiers.map(Option::unwrap_or_default);
        let named =
            message.ias().filter_map(|ia| ia.leases().next()).chain(message.options.leases());
        let named = named.filter(|lease| !lease.address.is_unspecified());
        let sender = parsed.is_relayed().then_some(parsed.arrival.source);
        let client_address = parsed.client_address().octets();
        Some(ClientMessage {
            // Devices with a cloned DUID are different clients.
            client: hash_identifiers(
                keys,
                [parsed.duid.or(Some(&client_address)), Some(parsed.hardware.octets())],
            ),
            facts: ClientFacts::of(
                findings.mac_source.map_or(parsed.hardware, |it| parsed.hardware_from(&[it])),
                identifiers,
                findings.subnet6,
                findings.classes,
                revision,
            ),
            at_millis,
            relay: layers.link_address().or(sender).unwrap_or(Ipv6Addr::UNSPECIFIED),
            address: named.map(|lease| Prefix6::new(lease.address, lease.length)).collect(),
            message: message.message_type.as_str(),
            reply: "",
            reason: findings.reason(),
            has_lease: false,
        })
    }

    /// Returns a datagram that could not be decoded as a message of the client that its relay layers
    /// or its DUID name. `None` if they cannot be decoded either.
    pub fn unreadable_of_client6(
        octets: &[u8],
        source: Ipv6Addr,
        reason: DropReason,
        at_millis: u64,
        keys: &RandomState,
    ) -> Option<Self> {
        let (layers, inner) = RelayLayers::decode(octets).ok()?;
        let client_id = inner.and_then(Message::salvage_client_id);
        if client_id.is_none() && layers.is_empty() {
            return None;
        }
        let message = Message {
            message_type: MessageType::SOLICIT,
            transaction_id: [0; 3],
            client_id,
            server_id: None,
            options: Options::default(),
        };
        let packet = Packet { layers, message };
        let parsed = ParsedMessage::new(
            &packet,
            Arrival { source, source_port: 0, link: None, frame_source: None },
        );
        let known = Self::new6(&parsed, Findings::default(), 0, at_millis, keys)?;
        Some(ClientMessage { message: ClientMessage::UNREADABLE, reason: reason.as_str(), ..known })
    }

    /// Returns the link-address of the message, or else its relay agent. `None` for a direct client.
    pub fn relay(&self) -> Option<Ipv6Addr> {
        Some(self.relay).filter(|relay| !relay.is_unspecified())
    }

    /// Records the reply.
    pub fn set_summary(&mut self, summary: Summary) {
        if summary.leases != Leases::default() {
            self.address = summary.leases;
        }
        self.reply = summary.message_type.as_str();
        self.has_lease = summary.has_lease;
        self.explain_reply(summary.reason);
    }
}
