//! The messages of clients, and the replies of an old server with the configuration `NETWORK`.

use super::recording::{Recording, udp};
use server_wire::v6::{IaLease, IaType, MessageType as Type6, OptionCode as Code6, RelayHeader};
use server_wire::{Header, MessageWriter, Op, OptionCode, v6};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

pub(super) const DISCOVER: u8 = 1;
pub(super) const OFFER: u8 = 2;
pub(super) const REQUEST: u8 = 3;
pub(super) const ACK: u8 = 5;
pub(super) const NAK: u8 = 6;
pub(super) const RELEASE: u8 = 7;
pub(super) const SERVER: [u8; 4] = [192, 0, 2, 1];
pub(super) const RELAY: [u8; 4] = [10, 0, 0, 1];
pub(super) const SERVER_DUID: &[u8] = b"\0\x03\0\x01server";

#[derive(Clone)]
pub(super) struct Message4 {
    pub(super) header: Header,
    pub(super) file: &'static [u8],
    pub(super) options: BTreeMap<u8, Vec<u8>>,
}

impl Message4 {
    /// Returns a relayed message of a client.
    pub(super) fn new(message_type: u8, client: u8) -> Self {
        let mut header = Header::new(Op::BootRequest);
        header.set_chaddr(1, &[2, 0, 0, 0, 0, client]);
        (header.xid, header.giaddr) = (client.into(), RELAY.into());
        let options = [(53, vec![message_type]), (55, vec![1, 3, 6, 43, 67])].into();
        Message4 { header, file: b"", options }
    }

    pub(super) fn with(mut self, code: u8, value: &[u8]) -> Self {
        self.options.insert(code, value.to_vec());
        self
    }

    pub(super) fn direct(mut self) -> Self {
        self.header.giaddr = Ipv4Addr::UNSPECIFIED;
        self
    }

    /// Returns the unicast renewal of 10.0.0.`host`.
    pub(super) fn renewal(client: u8, host: u8) -> Self {
        let mut message = Message4::new(REQUEST, client).direct();
        message.header.ciaddr = [10, 0, 0, host].into();
        message
    }

    /// Returns the request that accepts this offer.
    pub(super) fn accepting(&self, offer: &Message4) -> Self {
        let request = self.clone().with(53, &[REQUEST]).with(54, &offer.options[&54]);
        request.with(50, &offer.header.yiaddr.octets())
    }

    pub(super) fn bare_reply(&self, message_type: u8) -> Self {
        let header = Header { op: Op::BootReply, ..self.header };
        let options = [(53, vec![message_type]), (54, SERVER.to_vec())].into();
        Message4 { header, file: b"", options }
    }

    /// Returns a reply with 10.0.0.`host`.
    pub(super) fn reply(&self, message_type: u8, host: u8) -> Self {
        let mut reply = self.bare_reply(message_type);
        reply.header.yiaddr = [10, 0, 0, host].into();
        reply.with(1, &[255, 255, 255, 0]).with(3, &RELAY).with(51, &3600u32.to_be_bytes())
    }

    pub(super) fn payload(&self) -> Vec<u8> {
        let mut payload = Vec::new();
        let mut writer = MessageWriter::new(&mut payload, 1400);
        writer.header(&self.header);
        writer.file(self.file).unwrap();
        if let Some(value) = self.options.get(&82) {
            writer.relay_agent_information(value).unwrap();
        }
        for (code, value) in self.options.iter().rev().filter(|(code, _)| **code != 82) {
            writer.option(OptionCode(*code), value).unwrap();
        }
        writer.finish();
        payload
    }

    pub(super) fn packet(&self) -> Vec<u8> {
        let Header { op, giaddr, ciaddr, .. } = self.header;
        let (peer, server) = match (giaddr.is_unspecified(), ciaddr.is_unspecified(), op) {
            (false, ..) => (format!("{giaddr}:67"), "192.0.2.1:67"),
            (true, false, _) => (format!("{ciaddr}:68"), "192.0.2.1:67"),
            (true, true, Op::BootRequest) => ("0.0.0.0:68".to_owned(), "255.255.255.255:67"),
            (true, true, Op::BootReply) => ("255.255.255.255:68".to_owned(), "10.0.0.2:67"),
        };
        match op {
            Op::BootRequest => udp(&peer, server, &self.payload()),
            Op::BootReply => udp(server, &peer, &self.payload()),
        }
    }
}

#[derive(Clone)]
pub(super) struct Message6 {
    pub(super) message_type: Type6,
    pub(super) client: u8,
    pub(super) is_relayed: bool,
    /// The leases of IAs 1, 2 and so on. `::` is an IA without one.
    pub(super) leases: Vec<IaLease<'static>>,
    pub(super) options: Vec<(u16, Vec<u8>)>,
}

/// Returns an address, or a prefix of 56 bits.
pub(super) fn lease6(text: &str) -> IaLease<'static> {
    let lease = match text.strip_suffix("/56") {
        Some(prefix) => IaLease::prefix(prefix.parse().unwrap(), 56),
        None => IaLease::address(text.parse().unwrap()),
    };
    lease.lasting(1800, 3600)
}

impl Message6 {
    pub(super) fn new(message_type: Type6, client: u8, leases: &[&str]) -> Self {
        let leases = leases.iter().map(|text| lease6(text)).collect();
        let options = vec![(6, vec![0, 23]), (8, vec![0, 0])];
        Message6 { message_type, client, is_relayed: true, leases, options }
    }

    pub(super) fn reply(&self, leases: &[&str]) -> Self {
        let is_solicit = self.message_type == Type6::SOLICIT;
        let message_type = if is_solicit { Type6::ADVERTISE } else { Type6::REPLY };
        let reply = Message6::new(message_type, self.client, leases);
        Message6 { is_relayed: self.is_relayed, options: Vec::new(), ..reply }
    }

    fn write(&self, writer: &mut v6::Writer<'_>) {
        writer.header(self.message_type, [0, 0, self.client]);
        writer.option(Code6::CLIENT_ID, &[0, 3, 0, 1, 2, 0, 0, 0, 0, self.client]);
        if self.message_type.is_from_server()
            || [Type6::REQUEST, Type6::RENEW, Type6::RELEASE].contains(&self.message_type)
        {
            writer.option(Code6::SERVER_ID, SERVER_DUID);
        }
        for lease in &self.leases {
            writer.nested(lease.ia_type.code(), |writer| {
                let iaid = if lease.ia_type == IaType::Address { 1 } else { 2 };
                writer.octets(&[0, 0, 0, iaid, 0, 0, 0, 0, 0, 0, 0, 0]);
                if !lease.address.is_unspecified() {
                    writer.lease(lease);
                }
            });
        }
        self.options.iter().for_each(|(code, value)| writer.option(Code6(*code), value));
    }

    pub(super) fn packet(&self) -> Vec<u8> {
        let (is_reply, mut payload) = (self.message_type.is_from_server(), Vec::new());
        let header = RelayHeader {
            message_type: if is_reply { Type6::RELAY_REPLY } else { Type6::RELAY_FORWARD },
            hop_count: 0,
            link_address: "2001:db8:1::1".parse().unwrap(),
            peer_address: "fe80::c".parse().unwrap(),
        };
        let written = v6::Writer::append(&mut payload, |writer| {
            if !self.is_relayed {
                return self.write(writer);
            }
            writer.relay_header(&header);
            writer.nested(Code6::RELAY_MESSAGE, |writer| self.write(writer));
        });
        written.unwrap();
        let is_query = [Type6::LEASEQUERY, Type6::LEASEQUERY_REPLY].contains(&self.message_type);
        match (self.is_relayed || is_query, is_reply) {
            (true, false) => udp("[2001:db8:1::1]:547", "[2001:db8::1]:547", &payload),
            (true, true) => udp("[2001:db8::1]:547", "[2001:db8:1::1]:547", &payload),
            (false, false) => udp("[fe80::c]:546", "[ff02::1:2]:547", &payload),
            (false, true) => udp("[fe80::1]:547", "[fe80::c]:546", &payload),
        }
    }
}

impl Recording {
    pub(super) fn exchange(&mut self, request: &Message4, reply: &Message4) -> &mut Self {
        self.add(request.packet()).add(reply.packet())
    }

    /// Records four messages that lease 10.0.0.`host`. `change` alters both replies.
    pub(super) fn obtain_with(
        &mut self,
        discover: &Message4,
        host: u8,
        change: impl Fn(Message4) -> Message4,
    ) -> &mut Self {
        let offer = change(discover.reply(OFFER, host));
        let request = discover.accepting(&offer);
        self.exchange(discover, &offer).exchange(&request, &change(request.reply(ACK, host)))
    }

    pub(super) fn obtain(&mut self, client: u8, host: u8) -> &mut Self {
        self.obtain_with(&Message4::new(DISCOVER, client), host, |reply| reply)
    }

    pub(super) fn renew(&mut self, client: u8, host: u8) -> &mut Self {
        let renewal = Message4::renewal(client, host);
        self.exchange(&renewal, &renewal.reply(ACK, host))
    }

    pub(super) fn exchange6(&mut self, request: &Message6, leases: &[&str]) -> &mut Self {
        self.add(request.packet()).add(request.reply(leases).packet()).wait(1)
    }

    pub(super) fn obtain6(&mut self, client: u8, leases: &[&str]) -> &mut Self {
        let empty = leases.iter().map(|text| if text.contains('/') { "::/56" } else { "::" });
        self.exchange6(&Message6::new(Type6::SOLICIT, client, &Vec::from_iter(empty)), leases)
            .exchange6(&Message6::new(Type6::REQUEST, client, leases), leases)
    }
}
