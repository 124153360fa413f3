//! Scripted clients behind a relay agent that the test simulates. A test sends one message at a
//! time, and can check every field of the reply.

use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};

use crate::packet::{Packet, kind, option};
use crate::wait;

/// Virtual Subnet Selection, RFC 6607 §3.3.
const VSS: u8 = 151;

/// The time without a reply after which the client sends its message again.
pub(crate) const RETRY: Duration = Duration::from_millis(250);

/// The number of the next marker: a client that only shows that the server has processed all
/// earlier messages. No other client has a number near it.
static MARKERS: AtomicU32 = AtomicU32::new(0xfff0_0000);
static XIDS: AtomicU32 = AtomicU32::new(0x1000_0000);

/// Returns a transaction id that no other exchange of this process has.
pub fn fresh_xid() -> u32 {
    XIDS.fetch_add(1, Ordering::Relaxed)
}

/// A relay agent that the test simulates. It binds its giaddr, and sends to one server.
pub struct Relay {
    socket: UdpSocket,
    giaddr: Ipv4Addr,
    server: SocketAddrV4,
}

impl Relay {
    /// Binds `address`, whose IP address becomes giaddr.
    ///
    /// # Errors
    /// The address cannot be bound.
    pub fn bind(address: SocketAddrV4, server: SocketAddrV4) -> Result<Self> {
        // When a test starts a process, that process has copies of all sockets of this one for a
        // moment, including those that were closed here. So a port may seem to be in use.
        let what = format!("free port {address}");
        let socket = wait::until(&what, wait::TIMEOUT, || UdpSocket::bind(address).ok())?;
        Ok(Relay { socket, giaddr: *address.ip(), server })
    }

    /// Sends to another server from now on. Returns the same relay agent.
    pub fn toward(&mut self, server: SocketAddrV4) -> &mut Self {
        self.server = server;
        self
    }

    /// The relay agent's address.
    pub fn giaddr(&self) -> Ipv4Addr {
        self.giaddr
    }

    /// Sends octets as they are.
    ///
    /// # Errors
    /// The kernel refuses to send them.
    pub fn send_octets(&self, octets: &[u8]) -> Result<()> {
        self.socket.send_to(octets, self.server).context("cannot send")?;
        Ok(())
    }

    /// Forwards a client's message with its own giaddr and a new transaction id. Returns that id.
    ///
    /// # Errors
    /// The kernel refuses to send.
    pub fn send(&self, packet: &Packet) -> Result<u32> {
        let mut packet = packet.clone();
        packet.xid = fresh_xid();
        packet.giaddr = self.giaddr;
        self.send_octets(&packet.encode())?;
        Ok(packet.xid)
    }

    /// Returns the next message that arrives within `timeout`, whatever message it answers.
    ///
    /// # Errors
    /// The received octets are no DHCP message.
    pub fn receive(&self, timeout: Duration) -> Result<Option<Packet>> {
        self.socket.set_read_timeout(Some(timeout.max(Duration::from_millis(1))))?;
        let mut buffer = [0u8; 2048];
        match self.socket.recv_from(&mut buffer) {
            Ok((length, _)) => Packet::decode(&buffer[..length]).map(Some),
            Err(_) => Ok(None), // Nothing in time, or a port unreachable from a killed member.
        }
    }

    /// Sends a message, and repeats it until the reply arrives.
    ///
    /// # Errors
    /// There was no reply within `timeout`.
    pub fn exchange(&self, packet: &Packet, timeout: Duration) -> Result<Packet> {
        self.exchange_beside(packet, timeout, &mut Vec::new())
    }

    /// Does the same as [`Relay::exchange`]. Replies to other messages that arrive before are added
    /// to `others`.
    fn exchange_beside(
        &self,
        packet: &Packet,
        timeout: Duration,
        others: &mut Vec<Packet>,
    ) -> Result<Packet> {
        let start = Instant::now();
        let mut packet = packet.clone();
        packet.xid = fresh_xid();
        packet.giaddr = self.giaddr;
        while start.elapsed() < timeout {
            self.send_octets(&packet.encode())?;
            // A client increases `secs` with each retransmission (RFC 2131 §4.1). A server that
            // does not have the bucket of the client answers when `secs` shows that no other server
            // does. Here that takes no real time.
            packet.secs = packet.secs.saturating_add(4);
            let sent = Instant::now();
            while let Some(left) = RETRY.checked_sub(sent.elapsed()) {
                match self.receive(left)? {
                    Some(reply) if reply.xid == packet.xid => return Ok(reply),
                    Some(reply) => others.push(reply),
                    None => break,
                }
            }
        }
        bail!("{}: no reply to message type {} in {timeout:?}", self.server, packet.kind())
    }

    /// Sends octets as they are, once. Returns the octets of the reply with this transaction id.
    ///
    /// # Errors
    /// There was no reply within [`crate::wait::TIMEOUT`].
    pub fn exchange_octets(&self, octets: &[u8], xid: u32) -> Result<Vec<u8>> {
        self.send_octets(octets)?;
        self.socket.set_read_timeout(Some(crate::wait::TIMEOUT))?;
        let mut buffer = [0u8; 2048];
        loop {
            let length = self.socket.recv(&mut buffer).context("no reply")?;
            let reply = &buffer[..length];
            if reply.get(4..8) == Some(&xid.to_be_bytes()[..]) {
                return Ok(reply.to_vec());
            }
        }
    }

    /// Checks that the server does not answer `packet`. See [`Relay::answer_if_any`].
    ///
    /// # Errors
    /// The packet was answered, or the marker client got no address.
    pub fn stays_silent(&self, packet: &Packet) -> Result<()> {
        match self.answer_if_any(packet)? {
            Some(reply) => bail!("answered with message type {}: {reply:?}", reply.kind()),
            None => Ok(()),
        }
    }

    /// Sends `packet` once, and then gets an address for a new client, the marker. Returns the
    /// answer to `packet`, or `None` if none has arrived by then. So the test needs no timeout to
    /// show that a server does not answer.
    ///
    /// # Errors
    /// The marker client got no address.
    pub fn answer_if_any(&self, packet: &Packet) -> Result<Option<Packet>> {
        let xid = self.send(packet)?;
        self.answer_before_marker(xid)
    }

    /// Does the same as [`Relay::answer_if_any`], but leaves the giaddr of the packet as it is.
    ///
    /// # Errors
    /// The marker client got no address.
    pub fn answer_if_any_to(&self, packet: &Packet) -> Result<Option<Packet>> {
        let packet = Packet { xid: fresh_xid(), ..packet.clone() };
        self.send_octets(&packet.encode())?;
        self.answer_before_marker(packet.xid)
    }

    /// Sends octets as they are. Returns the reply with this transaction id, or `None` if there is
    /// none. See [`Relay::answer_if_any`].
    ///
    /// # Errors
    /// The marker client got no address.
    pub fn answer_if_any_to_octets(&self, octets: &[u8], xid: u32) -> Result<Option<Packet>> {
        self.send_octets(octets)?;
        self.answer_before_marker(xid)
    }

    /// Does the same as [`Relay::answer_if_any`] with a given marker client, for servers that do
    /// not serve every client.
    ///
    /// # Errors
    /// The marker client got no address.
    pub fn answer_if_any_before(&self, packet: &Packet, marker: &Client) -> Result<Option<Packet>> {
        let xid = self.send(packet)?;
        self.answer_before(xid, marker)
    }

    fn answer_before_marker(&self, xid: u32) -> Result<Option<Packet>> {
        self.answer_before(xid, &Client::new(MARKERS.fetch_add(1, Ordering::Relaxed)))
    }

    fn answer_before(&self, xid: u32, marker: &Client) -> Result<Option<Packet>> {
        let (mut others, timeout) = (Vec::new(), crate::wait::TIMEOUT);
        let offer = self.exchange_beside(&marker.discover(), timeout, &mut others)?;
        self.exchange_beside(&marker.request_offered(&offer), timeout, &mut others)?;
        Ok(others.into_iter().find(|reply| reply.xid == xid))
    }
}

/// A client that sends the messages that the test chooses.
#[derive(Clone, Debug)]
pub struct Client {
    /// Its hardware address.
    pub mac: [u8; 6],
    /// Its client identifier, if it sends one.
    pub client_id: Option<Vec<u8>>,
    /// The option 82 that its relay agent adds, if any.
    pub relay_agent: Option<Vec<u8>>,
}

impl Client {
    /// Returns client `number`. It has the same identifiers as client `number` of the load
    /// generator.
    pub fn new(number: u32) -> Self {
        let (circuit_id, remote_id) =
            (crate::load::circuit_id_of(number), crate::load::remote_id_of(number));
        let relay_agent = [&[1, 4][..], &circuit_id, &[2, 6], &remote_id].concat();
        Client {
            mac: crate::load::mac_of(number),
            client_id: Some(crate::load::client_id_of(number).to_vec()),
            relay_agent: Some(relay_agent),
        }
    }

    /// Removes the client identifier, so that the hardware address identifies the client.
    pub fn without_client_id(mut self) -> Self {
        self.client_id = None;
        self
    }

    /// Sets the VPN of the client, which its relay agent sends. `vpn` is the value of sub-option
    /// 151 (RFC 6607 section 3.3).
    pub fn within(mut self, vpn: &[u8]) -> Self {
        let named = crate::requestor::sub_option(VSS, vpn);
        self.relay_agent.get_or_insert_default().extend(named);
        self
    }

    /// Returns a message of this type with the client's identity and the option 82 of its relay
    /// agent.
    pub fn message(&self, message_type: u8) -> Packet {
        let mut packet = Packet::new(message_type, self.mac);
        if let Some(client_id) = &self.client_id {
            packet = packet.with(option::CLIENT_ID, client_id.clone());
        }
        if let Some(relay_agent) = &self.relay_agent {
            packet = packet.with(option::RELAY_AGENT, relay_agent.clone());
        }
        packet
    }

    /// Returns a DHCPDISCOVER (RFC 2131 §4.4.1).
    pub fn discover(&self) -> Packet {
        let wanted = [option::SUBNET_MASK, option::ROUTERS, option::DOMAIN_NAME_SERVERS];
        self.message(kind::DISCOVER).with(option::PARAMETERS, wanted)
    }

    /// Returns a DHCPREQUEST in state SELECTING, with the address and the server of the offer (RFC
    /// 2131 §4.3.2).
    pub fn request_offered(&self, offer: &Packet) -> Packet {
        let server = offer.option(option::SERVER_ID).unwrap_or_default();
        self.message(kind::REQUEST)
            .with(option::SERVER_ID, server)
            .with(option::REQUESTED_ADDRESS, offer.yiaddr.octets())
    }

    /// Returns a DHCPREQUEST in state INIT-REBOOT (RFC 2131 §4.3.2).
    pub fn request_reboot(&self, address: Ipv4Addr) -> Packet {
        self.message(kind::REQUEST).with(option::REQUESTED_ADDRESS, address.octets())
    }

    /// Returns a DHCPREQUEST in state RENEWING or REBINDING that a relay agent forwards (RFC 2131
    /// §4.3.2).
    pub fn request_extension(&self, address: Ipv4Addr) -> Packet {
        Packet { ciaddr: address, ..self.message(kind::REQUEST) }
    }

    /// Returns a DHCPRELEASE (RFC 2131 §4.4.6).
    pub fn release(&self, address: Ipv4Addr, server: Ipv4Addr) -> Packet {
        let packet = self.message(kind::RELEASE).with(option::SERVER_ID, server.octets());
        Packet { ciaddr: address, ..packet }
    }

    /// Returns a DHCPDECLINE (RFC 2131 §4.4.4).
    pub fn decline(&self, address: Ipv4Addr, server: Ipv4Addr) -> Packet {
        self.message(kind::DECLINE)
            .with(option::SERVER_ID, server.octets())
            .with(option::REQUESTED_ADDRESS, address.octets())
    }

    /// Returns a DHCPINFORM (RFC 2131 §4.4.3).
    pub fn inform(&self, address: Ipv4Addr) -> Packet {
        let wanted = [option::SUBNET_MASK, option::ROUTERS];
        let packet = self.message(kind::INFORM).with(option::PARAMETERS, wanted);
        Packet { ciaddr: address, ..packet }
    }

    /// Gets an address with DISCOVER, OFFER, REQUEST and ACK. Returns the DHCPACK.
    ///
    /// # Errors
    /// A reply is missing, or has another type.
    pub fn obtain(&self, relay: &Relay) -> Result<Packet> {
        let offer = relay.exchange(&self.discover(), crate::wait::TIMEOUT)?;
        ensure!(offer.kind() == kind::OFFER, "no OFFER but type {}", offer.kind());
        let ack = relay.exchange(&self.request_offered(&offer), crate::wait::TIMEOUT)?;
        ensure!(ack.kind() == kind::ACK, "no ACK but type {}", ack.kind());
        ensure!(ack.yiaddr == offer.yiaddr, "offered {}, given {}", offer.yiaddr, ack.yiaddr);
        Ok(ack)
    }

    /// Gets a lease as a small device does: `secs` is always 0, and each message is repeated after
    /// a second. Returns the DHCPACK.
    ///
    /// # Errors
    /// The client has no address after 10 s (invariant 7 of docs/develop/promises.md).
    pub fn obtain_oddly(&self, relay: &Relay) -> Result<Packet> {
        let limit = crate::tier::deadline(Duration::from_secs(10));
        let (start, mut next) = (Instant::now(), self.discover());
        while start.elapsed() < limit {
            let xid = relay.send(&next)?;
            let reply = loop {
                match relay.receive(Duration::from_secs(1))? {
                    Some(reply) if reply.xid != xid => {}
                    reply => break reply,
                }
            };
            match reply {
                Some(offer) if offer.kind() == kind::OFFER => next = self.request_offered(&offer),
                Some(ack) if ack.kind() == kind::ACK => return Ok(ack),
                Some(_) => next = self.discover(),
                None => {}
            }
        }
        bail!(
            "{}: no address in {limit:?}; the last message had type {}",
            relay.server,
            next.kind()
        )
    }
}
