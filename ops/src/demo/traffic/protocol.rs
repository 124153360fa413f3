//! Translates between the client state machine and relayed DHCPv4 or DHCPv6 messages.
//!
//! A transaction ID carries the number of the device and the serial number of its exchange.

use super::client::{Reply, Transmission};
use super::sites::Identity;
use crate::demo::message4::{Action, Lease4, Message4, Relay4};
use crate::demo::message6::{Message6, Relay6, valid_leases};
use anyhow::Result;
use replication_ledger::Prefix6;
use server_wire::{Message, MessageType, OptionCode, v6};
use std::net::{Ipv4Addr, Ipv6Addr};

/// Unlike in DHCPv4, a Request needs a different transaction ID than the Solicit before it.
const SOLICIT_BIT: u16 = 0x8000;

pub(super) struct Received<L> {
    pub(super) number: u16,
    pub(super) serial: u8,
    pub(super) reply: Reply<L>,
}

pub(super) trait Protocol {
    type Lease: Clone;

    fn is_used_by(device: &Identity) -> bool;
    fn encode(
        &self,
        number: u16,
        device: &Identity,
        sent: Transmission<Self::Lease>,
    ) -> Result<Vec<u8>>;
    fn decode(datagram: &[u8]) -> Option<Received<Self::Lease>>;
}

pub(super) struct Dhcp4 {
    pub(super) giaddr: Ipv4Addr,
}

impl Protocol for Dhcp4 {
    type Lease = Lease4;

    fn is_used_by(_: &Identity) -> bool {
        true
    }

    fn encode(
        &self,
        number: u16,
        device: &Identity,
        sent: Transmission<Lease4>,
    ) -> Result<Vec<u8>> {
        let Identity { hardware, circuit_id, remote_id, .. } = device;
        let [high, low] = number.to_be_bytes();
        let mut options = vec![(OptionCode::HOST_NAME, device.hostname.as_str())];
        options.extend(device.vendor_class.map(|it| (OptionCode::VENDOR_CLASS_IDENTIFIER, it)));
        let message = Message4 {
            action: sent.action,
            xid: u32::from_be_bytes([0, sent.serial, high, low]),
            elapsed: sent.elapsed,
            hardware: *hardware,
            options: &options,
        };
        message.encode(Some(&Relay4 { giaddr: self.giaddr, circuit_id, remote_id }))
    }

    fn decode(datagram: &[u8]) -> Option<Received<Lease4>> {
        let message = Message::decode(datagram).ok()?;
        let lease = Lease4 { address: message.header.yiaddr, server: message.server_identifier()? };
        let reply = match message.message_type()? {
            MessageType::Offer => Reply::Offered(lease),
            MessageType::Ack => Reply::Granted(lease),
            MessageType::Nak => Reply::Refused,
            _ => return None,
        };
        let [_, serial, number @ ..] = message.header.xid.to_be_bytes();
        Some(Received { number: u16::from_be_bytes(number), serial, reply })
    }
}

pub(super) struct Dhcp6 {
    pub(super) link_address: Ipv6Addr,
}

#[derive(Clone, Default)]
pub(super) struct Lease6 {
    server_id: Vec<u8>,
    prefixes: Vec<Prefix6>,
}

impl Protocol for Dhcp6 {
    type Lease = Lease6;

    fn is_used_by(device: &Identity) -> bool {
        !device.ia_types.is_empty()
    }

    fn encode(
        &self,
        number: u16,
        device: &Identity,
        sent: Transmission<Lease6>,
    ) -> Result<Vec<u8>> {
        let (message_type, id, lease) = match sent.action {
            Action::Discover => (v6::MessageType::SOLICIT, number | SOLICIT_BIT, Lease6::default()),
            Action::Request(lease) => (v6::MessageType::REQUEST, number, lease),
            Action::Renew(lease) => (v6::MessageType::RENEW, number, lease),
            Action::Release(lease) => (v6::MessageType::RELEASE, number, lease),
        };
        let [high, low] = id.to_be_bytes();
        let message = Message6 {
            message_type,
            transaction_id: [sent.serial, high, low],
            elapsed: sent.elapsed,
            hardware: device.hardware,
            hostname: (message_type != v6::MessageType::RELEASE)
                .then_some(device.hostname.as_str()),
            server_id: &lease.server_id,
            ia_types: device.ia_types,
            leases: &lease.prefixes,
        };
        message.encode_relayed(&Relay6 {
            link_address: self.link_address,
            interface_id: Some(&device.circuit_id),
            remote_id: &device.remote_id,
        })
    }

    fn decode(datagram: &[u8]) -> Option<Received<Lease6>> {
        let message = v6::Packet::decode(datagram).ok()?.message;
        let lease =
            Lease6 { server_id: message.server_id?.to_vec(), prefixes: valid_leases(&message) };
        let reply = match (message.message_type, lease.prefixes.is_empty()) {
            (v6::MessageType::ADVERTISE, false) => Reply::Offered(lease),
            (v6::MessageType::REPLY, false) => Reply::Granted(lease),
            (v6::MessageType::REPLY, true) => Reply::Refused,
            _ => return None,
        };
        let [serial, id @ ..] = message.transaction_id;
        Some(Received { number: u16::from_be_bytes(id) & !SOLICIT_BIT, serial, reply })
    }
}
