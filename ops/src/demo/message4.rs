//! Encodes the DHCPv4 messages of simulated clients.

use anyhow::{Context, Result};
use server_wire::{Header, MessageWriter, Op, OptionCode, SubOptionCode, SubOptionWriter};
use std::net::Ipv4Addr;
use std::time::Duration;

/// The buffer size in octets, which is enough for every request and reply.
pub(super) const DATAGRAM_LEN: usize = 1500;
/// RFC 8357 §4.1.
pub(super) const SOURCE_PORT: SubOptionCode = SubOptionCode(19);
const CIRCUIT_ID: SubOptionCode = SubOptionCode(1);
const REMOTE_ID: SubOptionCode = SubOptionCode(2);
const HTYPE_ETHERNET: u8 = 1;
/// RFC 2131 figure 2.
const BROADCAST: u16 = 0x8000;
const DISCOVER: u8 = 1;
const REQUEST: u8 = 3;
const RELEASE: u8 = 7;

/// An address and the server that offered or granted it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Lease4 {
    pub(super) address: Ipv4Addr,
    pub(super) server: Ipv4Addr,
}

/// What a client asks for, in either address family. `L` is the lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action<L> {
    Discover,
    Request(L),
    Renew(L),
    Release(L),
}

/// The fields that a relay agent adds.
pub(super) struct Relay4<'a> {
    pub(super) giaddr: Ipv4Addr,
    pub(super) circuit_id: &'a str,
    pub(super) remote_id: &'a str,
}

pub(super) struct Message4<'a> {
    pub(super) action: Action<Lease4>,
    pub(super) xid: u32,
    pub(super) elapsed: Duration,
    pub(super) hardware: [u8; 6],
    /// Additional options. A DHCPRELEASE omits them (RFC 2131 table 5).
    pub(super) options: &'a [(OptionCode, &'a str)],
}

impl Message4<'_> {
    /// Encodes the message as forwarded by `relay`, or as a broadcast if there is none.
    pub(super) fn encode(&self, relay: Option<&Relay4<'_>>) -> Result<Vec<u8>> {
        let mut buffer = Vec::new();
        let information = relay.map(Relay4::information);
        let mut writer = MessageWriter::new(&mut buffer, DATAGRAM_LEN);
        writer.header(&self.header(relay));
        self.write_options(&mut writer)?;
        if let Some(information) = &information {
            writer
                .relay_agent_information(information)
                .context("option 82 does not fit in the message")?;
        }
        Ok(writer.finish().octets.to_vec())
    }

    fn header(&self, relay: Option<&Relay4<'_>>) -> Header {
        let secs = u16::try_from(self.elapsed.as_secs()).unwrap_or(u16::MAX);
        let mut header = Header { xid: self.xid, secs, ..Header::new(Op::BootRequest) };
        header.set_chaddr(HTYPE_ETHERNET, &self.hardware);
        match relay {
            Some(relay) => (header.hops, header.giaddr) = (1, relay.giaddr),
            // One socket receives the replies for all clients.
            None => header.flags = BROADCAST,
        }
        if let Action::Renew(lease) | Action::Release(lease) = self.action {
            header.ciaddr = lease.address;
        }
        header
    }

    fn write_options(&self, writer: &mut MessageWriter<'_>) -> Result<()> {
        let message_type = match self.action {
            Action::Discover => DISCOVER,
            Action::Request(_) | Action::Renew(_) => REQUEST,
            Action::Release(_) => RELEASE,
        };
        put(writer, OptionCode::DHCP_MESSAGE_TYPE, &[message_type])?;
        if let Action::Request(offer) = self.action {
            put(writer, OptionCode::REQUESTED_IP_ADDRESS, &offer.address.octets())?;
        }
        if let Action::Request(lease) | Action::Release(lease) = self.action {
            put(writer, OptionCode::SERVER_IDENTIFIER, &lease.server.octets())?;
        }
        if message_type == RELEASE {
            return Ok(());
        }
        put(writer, OptionCode::PARAMETER_REQUEST_LIST, &[1, 3, 6, 51, 54, 58, 59])?;
        self.options.iter().try_for_each(|(code, text)| put(writer, *code, text.as_bytes()))
    }
}

impl Relay4<'_> {
    fn information(&self) -> Vec<u8> {
        let mut information = Vec::new();
        let mut writer = SubOptionWriter::new(&mut information);
        // The demo's identifiers are far below the limit of 255 octets.
        writer.put(CIRCUIT_ID, self.circuit_id.as_bytes());
        writer.put(REMOTE_ID, self.remote_id.as_bytes());
        writer.put(SOURCE_PORT, &[]);
        information
    }
}

pub(super) fn put(writer: &mut MessageWriter<'_>, code: OptionCode, value: &[u8]) -> Result<()> {
    writer.option(code, value).with_context(|| format!("option {code} does not fit in the message"))
}
