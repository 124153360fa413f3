//! The same clients as home routers: each asks for an IPv6 address and a delegated prefix.
//!
//! They have the hardware addresses of the DHCPv4 clients, and take the same way to the servers.

use super::clients::{REPLY_TIMEOUT, WAITING_MAX, remote_id};
use super::message4::DATAGRAM_LEN;
use super::message6::{Message6, Relay6, valid_leases};
use anyhow::{Context, Result, ensure};
use replication_ledger::Prefix6;
use server_link::frame6;
use server_wire::v6::{
    ALL_AGENTS_AND_SERVERS, IaType, MessageType, PORT_CLIENT, PORT_SERVER, Packet,
};
use std::collections::BTreeSet;
use std::net::{Ipv6Addr, SocketAddrV6, UdpSocket};
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// The relay agent's address on the link of the routers.
pub(super) const LINK_ADDRESS: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0x77, 0, 0, 0, 0, 1);
/// The Ethernet group of ff02::1:2.
const ETHERNET_ALL_AGENTS: [u8; 6] = [0x33, 0x33, 0, 1, 0, 2];
const ETHERTYPE_IPV6: [u8; 2] = [0x86, 0xdd];
const ETHERNET_HEADER_LEN: usize = 14;

/// All routers.
pub(super) struct DemoRouters {
    /// The socket of their relay agent, or a packet socket on the link of a concentrator.
    socket: UdpSocket,
    /// The servers of that relay agent. `None` behind a concentrator.
    servers: Option<Vec<SocketAddrV6>>,
    server_id: Vec<u8>,
    /// The address and the prefix of each router, from its last Advertise or Reply.
    pub(super) leases: Vec<Vec<Prefix6>>,
}

impl DemoRouters {
    /// Returns routers on the link of this packet socket, or else behind a relay agent on loopback.
    pub(super) fn new(
        link: Option<OwnedFd>,
        servers: Vec<SocketAddrV6>,
        count: u32,
    ) -> Result<DemoRouters> {
        let (socket, servers) = match link {
            Some(frames) => (frames.into(), None),
            None => (UdpSocket::bind((Ipv6Addr::LOCALHOST, 0))?, Some(servers)),
        };
        socket.set_read_timeout(Some(REPLY_TIMEOUT))?;
        Ok(DemoRouters {
            socket,
            servers,
            server_id: Vec::new(),
            leases: vec![Vec::new(); count as usize],
        })
    }

    /// Returns the delegated prefixes that the routers have accepted.
    pub(super) fn prefixes(&self) -> Vec<Prefix6> {
        self.leases.iter().flatten().copied().filter(|lease| !lease.is_address()).collect()
    }

    /// Lets every router send these messages, each until it is answered with both leases.
    pub(super) fn round(
        &mut self,
        messages: &[MessageType],
        deadline: Instant,
        stop: &AtomicBool,
    ) -> Result<()> {
        let count = self.leases.len();
        for first in (0..count).step_by(WAITING_MAX) {
            for message_type in messages {
                self.exchange(
                    first..count.min(first + WAITING_MAX),
                    *message_type,
                    deadline,
                    stop,
                )?;
            }
        }
        Ok(())
    }

    fn exchange(
        &mut self,
        routers: Range<usize>,
        message_type: MessageType,
        deadline: Instant,
        stop: &AtomicBool,
    ) -> Result<()> {
        let (began, mut waiting) = (Instant::now(), BTreeSet::from_iter(routers));
        while !waiting.is_empty() {
            let sent = Instant::now();
            ensure!(!stop.load(Ordering::Relaxed), "interrupted");
            ensure!(sent < deadline, "some simulated routers did not get a DHCPv6 lease in time");
            waiting.iter().try_for_each(|number| self.send(*number, message_type, began))?;
            while !waiting.is_empty() && sent.elapsed() < REPLY_TIMEOUT {
                if let Some((number, leases)) = self.receive(message_type)
                    && waiting.remove(&number)
                {
                    self.leases[number] = leases;
                }
            }
        }
        Ok(())
    }

    /// Reads one packet. Returns the router and its two leases if it answers a message of this type.
    fn receive(&mut self, answered: MessageType) -> Option<(usize, Vec<Prefix6>)> {
        let mut buffer = [0; DATAGRAM_LEN];
        let len = self.socket.recv(&mut buffer).ok()?;
        let datagram = match self.servers {
            Some(_) => &buffer[..len],
            None => frame6::read(buffer.get(ETHERNET_HEADER_LEN..len)?)?.octets,
        };
        let message = Packet::decode(datagram).ok()?.message;
        self.server_id = message.server_id?.to_vec();
        let [asked, number @ ..] = message.transaction_id;
        let leases = valid_leases(&message);
        (asked == answered.0 && leases.len() == IaType::ALL.len())
            .then(|| (u16::from_be_bytes(number).into(), leases))
    }

    fn send(&self, number: usize, message_type: MessageType, began: Instant) -> Result<()> {
        // There are at most 50,000 routers.
        let [high, low] = (number as u16).to_be_bytes();
        let hardware = [2, 0, 0, 0, high, low];
        let message = Message6 {
            message_type,
            transaction_id: [message_type.0, high, low],
            elapsed: began.elapsed(),
            hardware,
            hostname: None,
            server_id: &self.server_id,
            ia_types: &IaType::ALL,
            leases: &self.leases[number],
        };
        let Some(servers) = &self.servers else {
            let mut frame = [&ETHERNET_ALL_AGENTS[..], &hardware, &ETHERTYPE_IPV6].concat();
            let to = SocketAddrV6::new(ALL_AGENTS_AND_SERVERS, PORT_SERVER, 0, 0);
            frame6::write(
                &mut frame,
                SocketAddrV6::new(message.link_local(), PORT_CLIENT, 0, 0),
                to,
                &message.encode()?,
            );
            return self
                .socket
                .send(&frame)
                .map(drop)
                .context("the simulated routers lost their network connection");
        };
        let forward = message.encode_relayed(&Relay6 {
            link_address: LINK_ADDRESS,
            interface_id: None,
            remote_id: &remote_id(number),
        })?;
        // A server that was killed refuses the datagram. The other one receives it.
        servers.iter().for_each(|server| drop(self.socket.send_to(&forward, server)));
        Ok(())
    }
}
