//! Encodes the DHCPv6 messages of simulated clients, and reads the leases in replies.

use anyhow::Result;
use replication_ledger::Prefix6;
use server_wire::v6::{Ia, IaLease, IaType, Message, MessageType, OptionCode, RelayHeader, Writer};
use std::net::Ipv6Addr;
use std::time::Duration;

/// The type of a DUID-LL, and the hardware type of Ethernet.
const DUID_LL: [u8; 2] = [0, 3];
const ETHERNET: [u8; 2] = [0, 1];

/// The fields that a relay agent adds.
pub(super) struct Relay6<'a> {
    pub(super) link_address: Ipv6Addr,
    pub(super) interface_id: Option<&'a str>,
    pub(super) remote_id: &'a str,
}

pub(super) struct Message6<'a> {
    pub(super) message_type: MessageType,
    pub(super) transaction_id: [u8; 3],
    pub(super) elapsed: Duration,
    pub(super) hardware: [u8; 6],
    /// A single DNS label.
    pub(super) hostname: Option<&'a str>,
    /// Omitted from a Solicit.
    pub(super) server_id: &'a [u8],
    pub(super) ia_types: &'a [IaType],
    pub(super) leases: &'a [Prefix6],
}

impl Message6<'_> {
    pub(super) fn encode(&self) -> Result<Vec<u8>> {
        let centiseconds = u16::try_from(self.elapsed.as_millis() / 10).unwrap_or(u16::MAX);
        let duid = [&DUID_LL[..], &ETHERNET, &self.hardware].concat();
        let mut message = Vec::new();
        Writer::append(&mut message, |writer| {
            writer.header(self.message_type, self.transaction_id);
            writer.option(OptionCode::CLIENT_ID, &duid);
            writer.option(OptionCode::ELAPSED_TIME, &centiseconds.to_be_bytes());
            if self.message_type != MessageType::SOLICIT {
                writer.option(OptionCode::SERVER_ID, self.server_id);
            }
            if let Some(name) = self.hostname {
                // No flags, and a partial name (RFC 4704 §4.2).
                let fqdn = [&[0, name.len() as u8], name.as_bytes()].concat();
                writer.option(OptionCode::CLIENT_FQDN, &fqdn);
            }
            self.write_ias(writer);
        })?;
        Ok(message)
    }

    /// Encodes the message inside a Relay-forward message.
    pub(super) fn encode_relayed(&self, relay: &Relay6<'_>) -> Result<Vec<u8>> {
        let message = self.encode()?;
        let hardware = [&ETHERNET[..], &self.hardware].concat();
        let mut forward = Vec::new();
        Writer::append(&mut forward, |writer| {
            writer.relay_header(&RelayHeader {
                message_type: MessageType::RELAY_FORWARD,
                hop_count: 0,
                link_address: relay.link_address,
                peer_address: self.link_local(),
            });
            if let Some(interface_id) = relay.interface_id {
                writer.option(OptionCode::INTERFACE_ID, interface_id.as_bytes());
            }
            writer.option(OptionCode::REMOTE_ID, &[&[0; 4], relay.remote_id.as_bytes()].concat());
            writer.option(OptionCode::CLIENT_LINKLAYER_ADDRESS, &hardware);
            writer.option(OptionCode::RELAY_SOURCE_PORT, &[0, 0]);
            writer.option(OptionCode::RELAY_MESSAGE, &message);
        })?;
        Ok(forward)
    }

    /// Returns the client's link-local address, in modified EUI-64 format.
    pub(super) fn link_local(&self) -> Ipv6Addr {
        let [a, b, c, d, e, f] = self.hardware;
        Ipv6Addr::from([0xfe, 0x80, 0, 0, 0, 0, 0, 0, a ^ 2, b, c, 0xff, 0xfe, d, e, f])
    }

    fn write_ias(&self, writer: &mut Writer<'_>) {
        for &ia_type in self.ia_types {
            let leases = self.leases.iter().map(|held| match held.is_address() {
                true => IaLease::address(held.address),
                false => IaLease::prefix(held.address, held.len),
            });
            let leases = leases.filter(|lease| lease.ia_type == ia_type);
            writer.ia(ia_type, 1, 0, 0, |ia| leases.for_each(|lease| ia.lease(&lease)));
        }
    }
}

/// Returns the addresses and prefixes that an Advertise offers or a Reply grants.
pub(super) fn valid_leases(message: &Message<'_>) -> Vec<Prefix6> {
    let leases = message.ias().flat_map(Ia::leases).filter(|lease| lease.valid_seconds > 0);
    leases.map(|lease| Prefix6::new(lease.address, lease.length)).collect()
}
