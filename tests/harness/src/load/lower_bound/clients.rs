//! The DHCP side of the lower bound. It sends offers at once, and holds DHCPACKs back.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, UdpSocket};
use std::os::fd::BorrowedFd;

use anyhow::{Result, bail};

use crate::load::null_server::{answer, destination};
use crate::load::packet::{BUF, Reply, kind};
use crate::load::socket::{BATCH, BatchSocket};

/// The length of a lease in the log: the start of its DHCPACK, with the address and the client.
pub(super) const RECORD_LEN: usize = 220;

/// Further requests are dropped. The follower's records thus fit into the TCP buffers, and the
/// servers cannot block each other by writing at the same time.
const MAX_WAITING: usize = 512;

/// The offset of the last octet of the client's MAC address.
const MAC_END: usize = 33;

/// The clients that a server answers, by their MAC address.
#[derive(Clone, Copy)]
pub(super) enum Share {
    All,
    Even,
    Odd,
}

impl Share {
    fn includes(self, packet: &[u8]) -> bool {
        packet.get(MAC_END).is_some_and(|octet| match self {
            Share::All => true,
            Share::Even => octet % 2 == 0,
            Share::Odd => octet % 2 == 1,
        })
    }
}

struct Datagram {
    octets: [u8; BUF],
    len: usize,
    to: SocketAddrV4,
}

impl Datagram {
    fn queue(&self, socket: &mut BatchSocket) {
        socket.queue(&[self.to], |buffer| {
            buffer[..self.len].copy_from_slice(&self.octets[..self.len]);
            self.len
        });
    }
}

pub(super) struct Clients {
    socket: BatchSocket,
    server: Ipv4Addr,
    share: Share,
    /// The unsent DHCPACKs, in the order of their records.
    waiting: VecDeque<Datagram>,
}

impl Clients {
    pub(super) fn new(socket: UdpSocket, share: Share) -> Result<Self> {
        let SocketAddr::V4(address) = socket.local_addr()? else { bail!("not an IPv4 socket") };
        let socket = BatchSocket::new(socket.into(), None)?;
        Ok(Clients { socket, server: *address.ip(), share, waiting: VecDeque::new() })
    }

    pub(super) fn descriptor(&self) -> BorrowedFd<'_> {
        self.socket.descriptor()
    }

    /// Reads the datagrams that have arrived, and adds a record for each DHCPREQUEST.
    pub(super) fn receive(&mut self, records: &mut Vec<u8>) {
        loop {
            let received = self.socket.receive(false);
            for index in 0..received {
                let Some(reply) = self.reply_to(index) else { continue };
                match Reply::read(&reply.octets[..reply.len]).map(|reply| reply.kind) {
                    Some(kind::OFFER) => reply.queue(&mut self.socket),
                    Some(kind::ACK) if self.waiting.len() < MAX_WAITING => {
                        records.extend_from_slice(&reply.octets[..RECORD_LEN]);
                        self.waiting.push_back(reply);
                    }
                    _ => {}
                }
            }
            self.socket.flush();
            if received < BATCH || self.waiting.len() == MAX_WAITING {
                return;
            }
        }
    }

    fn reply_to(&self, index: usize) -> Option<Datagram> {
        let (packet, from) = self.socket.datagram(index);
        let from = from.filter(|_| self.share.includes(packet))?;
        let mut octets = [0; BUF];
        let len = answer(packet, self.server, &mut octets)?;
        Some(Datagram { to: destination(&octets, from), octets, len })
    }

    /// Sends the DHCPACKs of the oldest `count` records.
    pub(super) fn acknowledge(&mut self, count: usize) {
        self.waiting.drain(..count).for_each(|ack| ack.queue(&mut self.socket));
        self.socket.flush();
    }
}
