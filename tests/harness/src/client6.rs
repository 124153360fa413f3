//! Scripted DHCPv6 clients behind a relay agent that the test simulates.
//!
//! The relay agent sends Relay Source Port (RFC 8357), so it can use any port and needs no
//! privilege.

use std::net::{Ipv6Addr, SocketAddrV6, UdpSocket};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};

use crate::client::{RETRY, fresh_xid};
use crate::load::{circuit_id_of, mac_of, remote_id_of};
use crate::packet6::{Layer, Options, Packet6, kind, option};
use crate::wait;

/// The link-address of a new relay agent. It is in the subnet of [`crate::cluster::NETWORK6`].
pub const LINK: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 1, 0, 0, 0, 0, 1);
/// The enterprise number for documentation (RFC 5612), which precedes each Remote-ID.
pub const ENTERPRISE: u32 = 32_473;

/// A relay agent that sends to one server.
pub struct Relay6 {
    socket: UdpSocket,
    link: Ipv6Addr,
    server: SocketAddrV6,
}

impl Relay6 {
    /// Binds a free port.
    ///
    /// # Errors
    /// The machine has no IPv6.
    pub fn bind(server: SocketAddrV6) -> Result<Self> {
        let own = if server.ip().is_loopback() { "[::1]:0" } else { "[::]:0" };
        Ok(Relay6 { socket: UdpSocket::bind(own).context("no IPv6")?, link: LINK, server })
    }

    /// Sets the link-address.
    pub fn on_link(self, link: Ipv6Addr) -> Self {
        Relay6 { link, ..self }
    }

    /// Sends to another server from now on. Returns the same relay agent.
    pub fn toward(&mut self, server: SocketAddrV6) -> &mut Self {
        self.server = server;
        self
    }

    /// Sends octets as they are.
    ///
    /// # Errors
    /// The kernel refuses to send them.
    pub fn send_octets(&self, octets: &[u8]) -> Result<()> {
        self.socket.send_to(octets, self.server).map(drop).context("cannot send")
    }

    /// Returns a message with a new transaction id. Its outermost layer becomes that of this agent.
    pub fn forwarded(&self, packet: &Packet6) -> Packet6 {
        let mut packet = Packet6 { xid: fresh_xid() & 0x00ff_ffff, ..packet.clone() };
        if let Some(layer) = packet.layers.last_mut() {
            layer.link = self.link;
            layer.options.push((option::RELAY_SOURCE_PORT, vec![0, 0]));
        }
        packet
    }

    /// Forwards a message once. Returns its transaction id.
    ///
    /// # Errors
    /// The kernel refuses to send.
    pub fn send(&self, packet: &Packet6) -> Result<u32> {
        let packet = self.forwarded(packet);
        self.send_octets(&packet.encode()).map(|()| packet.xid)
    }

    /// Returns the next message that arrives within `timeout`, whatever message it answers.
    ///
    /// # Errors
    /// The received octets are no DHCPv6 message.
    pub fn receive(&self, timeout: Duration) -> Result<Option<Packet6>> {
        self.socket.set_read_timeout(Some(timeout.max(Duration::from_millis(1))))?;
        let mut buffer = [0; 8192];
        let len = self.socket.recv(&mut buffer).ok();
        len.map(|len| Packet6::decode(&buffer[..len])).transpose()
    }

    /// Sends a message, and repeats it until the reply arrives. Each repetition adds 4 s to its
    /// Elapsed Time, so that a server soon answers in place of another.
    ///
    /// # Errors
    /// There was no reply within `timeout`.
    pub fn exchange(&self, packet: &Packet6, timeout: Duration) -> Result<Packet6> {
        self.exchange_beside(packet, timeout, &mut Vec::new())
    }

    fn exchange_beside(
        &self,
        packet: &Packet6,
        timeout: Duration,
        others: &mut Vec<Packet6>,
    ) -> Result<Packet6> {
        let (start, mut packet, mut hundredths) = (Instant::now(), self.forwarded(packet), 0_u16);
        while start.elapsed() < timeout {
            self.send_octets(&packet.encode())?;
            while let Some(reply) = self.receive(RETRY)? {
                if reply.xid == packet.xid {
                    return Ok(reply);
                }
                others.push(reply);
            }
            hundredths = hundredths.saturating_add(400);
            packet = packet
                .without(option::ELAPSED_TIME)
                .with(option::ELAPSED_TIME, hundredths.to_be_bytes());
        }
        bail!("{}: no reply to DHCPv6 message type {} in {timeout:?}", self.server, packet.kind)
    }

    /// Sends `packet` once, and then gets an address for a new client. Returns the answer to
    /// `packet` if it has arrived by then. So no timeout is needed to show that there is none.
    ///
    /// # Errors
    /// The new client got no address.
    pub fn answer_if_any(&self, packet: &Packet6) -> Result<Option<Packet6>> {
        let (xid, mut others) = (self.send(packet)?, Vec::new());
        let marker = Client6::new(0xff00_0000 | xid).only(option::IA_NA);
        let advertise = self.exchange_beside(&marker.solicit(), wait::TIMEOUT, &mut others)?;
        self.exchange_beside(&marker.request(&advertise), wait::TIMEOUT, &mut others)?;
        Ok(others.into_iter().find(|reply| reply.xid == xid))
    }
}

/// A client that sends the messages that the test chooses.
#[derive(Clone, Debug)]
pub struct Client6 {
    /// Its hardware address, which the relay agent sends in option 79.
    pub mac: [u8; 6],
    /// Its DUID.
    pub duid: Vec<u8>,
    /// The option code and the IAID of each IA that it solicits.
    pub ias: Vec<(u16, u32)>,
    /// Further options of its relay agent.
    pub relay_options: Options,
}

impl Client6 {
    /// Returns client `number`, which wants an address and a prefix. It has the hardware address
    /// and the line of the IPv4 client with this number, and a DUID-LL.
    pub fn new(number: u32) -> Self {
        let mac = mac_of(number);
        let remote_id = [&ENTERPRISE.to_be_bytes()[..], &remote_id_of(number)].concat();
        Client6 {
            mac,
            duid: [&[0, 3, 0, 1][..], &mac].concat(),
            ias: vec![(option::IA_NA, 1), (option::IA_PD, 2)],
            relay_options: vec![
                (option::INTERFACE_ID, circuit_id_of(number).to_vec()),
                (option::REMOTE_ID, remote_id),
            ],
        }
    }

    /// Keeps only its IA_NA or only its IA_PD.
    pub fn only(mut self, code: u16) -> Self {
        self.ias.retain(|(known, _)| *known == code);
        self
    }

    /// Returns its link-local address, from which no hardware address follows.
    pub fn link_local(&self) -> Ipv6Addr {
        let low = self.mac.iter().fold(0, |bits, octet| bits << 8 | u128::from(*octet));
        Ipv6Addr::from_bits(0xfe80 << 112 | low)
    }

    /// Returns a message of this type without IAs, in a layer for [`Relay6`].
    pub fn message(&self, kind: u8) -> Packet6 {
        let mut options = self.relay_options.clone();
        options.push((option::CLIENT_LINK_LAYER_ADDRESS, [&[0, 1][..], &self.mac].concat()));
        let layers = vec![Layer::forward(self.link_local(), options)];
        Packet6 { kind, layers, ..Packet6::default() }
            .with(option::CLIENT_ID, self.duid.clone())
            .with(option::ELAPSED_TIME, [0, 0])
            .with(option::OPTION_REQUEST, option::DNS_SERVERS.to_be_bytes())
    }

    /// Returns a Solicit.
    pub fn solicit(&self) -> Packet6 {
        let add = |packet: Packet6, (code, iaid): &(u16, u32)| packet.with_ia(*code, *iaid, &[]);
        self.ias.iter().fold(self.message(kind::SOLICIT), add)
    }

    /// Returns a Request for the leases of an Advertise.
    pub fn request(&self, advertise: &Packet6) -> Packet6 {
        self.about(kind::REQUEST, advertise)
    }

    /// Returns a Renew for the leases of a Reply.
    pub fn renew(&self, reply: &Packet6) -> Packet6 {
        self.about(kind::RENEW, reply)
    }

    /// Returns a Rebind for the leases of a Reply.
    pub fn rebind(&self, reply: &Packet6) -> Packet6 {
        self.about(kind::REBIND, reply).without(option::SERVER_ID)
    }

    /// Returns a Release for the leases of a Reply.
    pub fn release(&self, reply: &Packet6) -> Packet6 {
        self.about(kind::RELEASE, reply)
    }

    /// Returns a Decline for the addresses of a Reply.
    pub fn decline(&self, reply: &Packet6) -> Packet6 {
        self.about(kind::DECLINE, reply).without(option::IA_PD)
    }

    /// Returns a Confirm for the addresses of a Reply.
    pub fn confirm(&self, reply: &Packet6) -> Packet6 {
        self.about(kind::CONFIRM, reply).without(option::SERVER_ID).without(option::IA_PD)
    }

    fn about(&self, kind: u8, answer: &Packet6) -> Packet6 {
        let server = answer.option(option::SERVER_ID).unwrap_or_default();
        let mut packet = self.message(kind).with(option::SERVER_ID, server);
        for code in [option::IA_NA, option::IA_PD] {
            for ia in answer.ias(code) {
                let valid = ia.leases.iter().filter(|lease| lease.valid > 0);
                let leases: Vec<_> = valid.map(|lease| (lease.address, lease.len)).collect();
                packet = packet.with_ia(code, ia.iaid, &leases);
            }
        }
        packet
    }

    /// Gets a lease for each IA with Solicit, Advertise, Request and Reply. Returns the Reply.
    ///
    /// # Errors
    /// An answer is missing or has another type, or an IA got no lease.
    pub fn obtain(&self, relay: &Relay6) -> Result<Packet6> {
        let advertise = relay.exchange(&self.solicit(), wait::TIMEOUT)?;
        ensure!(advertise.kind == kind::ADVERTISE, "no Advertise but type {}", advertise.kind);
        let reply = relay.exchange(&self.request(&advertise), wait::TIMEOUT)?;
        ensure!(reply.kind == kind::REPLY, "no Reply but type {}", reply.kind);
        let ias = [option::IA_NA, option::IA_PD].map(|code| reply.ias(code));
        ensure!(reply.leases().len() == self.ias.len(), "an IA got no lease: {ias:?}");
        Ok(reply)
    }
}
