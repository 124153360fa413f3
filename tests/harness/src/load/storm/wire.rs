//! The messages of both families in one form. An IPv4 address is kept as an IPv4-mapped lease.

use std::net::{Ipv4Addr, SocketAddrV4, SocketAddrV6};

use super::Region;
use super::client::{Client, Family, State};
use crate::load::WantedIas;
use crate::load::packet::{Fields, Reply, Style, Templates, kind};
use crate::load::socket::Endpoint;
use crate::load::v6::leases::Holder;
use crate::load::v6::packet::{Agent, Answer, Question, client_of};
use crate::packet6::{Lease6, kind as kind6};

/// A client, its leases and their server.
#[derive(Clone, Copy, Default)]
pub(super) struct Binding {
    pub(super) holder: Holder,
    /// The server's IPv4 address, or the index of its DUID.
    pub(super) server: u32,
}

#[derive(Clone, Copy)]
pub(super) enum Verdict {
    Offered {
        immediate: bool,
    },
    Granted,
    /// A DHCPNAK, or a Reply that lacks the address or the prefix.
    Refused,
}

pub(super) struct Response {
    pub(super) xid: u32,
    pub(super) verdict: Verdict,
    pub(super) binding: Binding,
}

pub(super) trait Wire {
    const FAMILY: Family;
    type Address: Endpoint;

    /// Writes the message of the client's state, and returns its length.
    fn write(&mut self, client: &Client, offer: &Binding, out: &mut [u8]) -> usize;

    /// Returns `None` for a datagram that a client ignores.
    fn read(&mut self, datagram: &[u8]) -> Option<Response>;
}

pub(super) struct Wire4 {
    region: Region,
    templates: Templates,
}

impl Wire4 {
    pub(super) fn new(region: Region) -> Self {
        let templates = Templates::new(Style {
            client_id: true,
            option_82: true,
            clients_per_relay: Some(region.per_agent()),
            one_mac: false,
            one_line: false,
            lines: None,
            source_port: false,
        });
        Wire4 { region, templates }
    }
}

impl Wire for Wire4 {
    const FAMILY: Family = Family::V4;
    type Address = SocketAddrV4;

    fn write(&mut self, client: &Client, offer: &Binding, out: &mut [u8]) -> usize {
        let offered = offer.holder.leases[0].and_then(|lease| lease.address.to_ipv4_mapped());
        let fields = Fields {
            xid: client.xid,
            secs: (client.elapsed_ms / 1000).try_into().unwrap_or(u16::MAX),
            client: offer.holder.client,
            giaddr: self.region.agent_of(offer.holder.client).address(),
            ciaddr: Ipv4Addr::UNSPECIFIED,
            requested: offered.unwrap_or(Ipv4Addr::UNSPECIFIED),
            server: offer.server.into(),
        };
        match client.state {
            State::Requesting => self.templates.request.write(&fields, out),
            _ => self.templates.discover.write(&fields, out),
        }
    }

    fn read(&mut self, datagram: &[u8]) -> Option<Response> {
        let reply = Reply::read(datagram)?;
        let (address, valid) = (reply.yiaddr.to_ipv6_mapped(), reply.lease_seconds);
        let lease = Lease6 { address, len: 128, preferred: valid, valid };
        let (verdict, lease) = match reply.kind {
            kind::OFFER => (Verdict::Offered { immediate: true }, Some(lease)),
            kind::ACK if valid > 0 => (Verdict::Granted, Some(lease)),
            kind::NAK => (Verdict::Refused, None),
            _ => return None,
        };
        let holder = Holder { client: reply.client?, leases: [lease, None] };
        let binding = Binding { holder, server: reply.server.into() };
        Some(Response { xid: reply.xid, verdict, binding })
    }
}

pub(super) struct Wire6 {
    region: Region,
    server_duids: Vec<Vec<u8>>,
    message: Vec<u8>,
}

impl Wire6 {
    pub(super) fn new(region: Region) -> Self {
        Wire6 { region, server_duids: Vec::new(), message: Vec::new() }
    }

    fn index_of(&mut self, duid: &[u8]) -> u32 {
        let known = self.server_duids.iter().position(|known| known == duid);
        known.unwrap_or_else(|| {
            self.server_duids.push(duid.to_vec());
            self.server_duids.len() - 1
        }) as u32
    }
}

impl Wire for Wire6 {
    const FAMILY: Family = Family::V6;
    type Address = SocketAddrV6;

    fn write(&mut self, client: &Client, offer: &Binding, out: &mut [u8]) -> usize {
        let Binding { holder, server } = *offer;
        let relay = self.region.agent_of(holder.client);
        let (kind, holder, duid): (_, _, &[u8]) = match client.state {
            State::Requesting => (kind6::REQUEST, holder, &self.server_duids[server as usize]),
            _ => (kind6::SOLICIT, Holder { leases: [None; 2], ..holder }, &[]),
        };
        let elapsed_centiseconds = (client.elapsed_ms / 10).try_into().unwrap_or(u16::MAX);
        let question = Question { kind, xid: client.xid, elapsed_centiseconds, holder };
        let agent = Agent {
            link_address: relay.address6(),
            interface_id: None,
            relay_id: Some(&relay.duid()),
            source_port: false,
        };
        question.write(&agent, WantedIas::Both, duid, &mut self.message);
        out[..self.message.len()].copy_from_slice(&self.message);
        self.message.len()
    }

    fn read(&mut self, datagram: &[u8]) -> Option<Response> {
        let answer = Answer::read(datagram)?;
        let verdict = match (answer.kind, answer.leases.iter().all(Option::is_some)) {
            (kind6::ADVERTISE, true) => Verdict::Offered { immediate: answer.is_most_preferred() },
            (kind6::REPLY, true) => Verdict::Granted,
            (kind6::REPLY, false) => Verdict::Refused,
            _ => return None,
        };
        let holder = Holder { client: client_of(datagram)?, leases: answer.leases };
        let binding = Binding { holder, server: self.index_of(answer.server_duid) };
        Some(Response { xid: answer.xid, verdict, binding })
    }
}
