//! The socket of a relay agent, or of all clients on one link. One system call sends or receives a
//! batch of messages.

use std::array;
use std::io::{IoSlice, IoSliceMut};
use std::net::{SocketAddr, SocketAddrV4, SocketAddrV6, UdpSocket};
use std::ops::Range;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};

use anyhow::{Context, Result};
use nix::errno::Errno;
use nix::sys::socket::{
    ControlMessage, MsgFlags, MultiHeaders, SockaddrIn, SockaddrIn6, SockaddrLike, recvmmsg,
    sendmmsg, sendmsg, setsockopt, sockopt,
};

use super::link::{self, HEADERS, Route};
use super::packet::BUF;

/// The most datagrams that one system call sends or receives.
pub(super) const BATCH: usize = 64;

/// The length of a receive buffer in octets: one Ethernet frame. Replies may be longer than
/// requests.
pub(super) const RECEIVE_BUF: usize = 1514;

/// The requested length of the kernel's buffers in octets. They must not overflow when many
/// messages arrive together.
const KERNEL_BUFFER: usize = 16 << 20;

/// The address of a socket of either family.
pub(super) trait Endpoint: Copy + Ord + Into<SocketAddr> {
    /// The kernel's form of it.
    type Raw: SockaddrLike + Copy + From<Self> + Into<Self>;
}

impl Endpoint for SocketAddrV4 {
    type Raw = SockaddrIn;
}

impl Endpoint for SocketAddrV6 {
    type Raw = SockaddrIn6;
}

/// Receives datagrams in batches, and collects datagrams to send them in batches.
pub(super) struct BatchSocket<A: Endpoint = SocketAddrV4> {
    socket: OwnedFd,
    /// On a link: the hardware address of the gateway. Messages are sent as whole frames then.
    gateway: Option<[u8; 6]>,
    /// Datagrams of one length for one server pass the kernel as one packet (`UDP_SEGMENT`).
    pub(super) joins: bool,
    send_headers: MultiHeaders<A::Raw>,
    /// The buffers for messages to be sent. Each has room for the headers of a frame before the
    /// message.
    send_buffers: Vec<[u8; HEADERS + BUF]>,
    /// Buffer, octets and destination of each datagram. One buffer may be sent to several servers.
    queue: Vec<(usize, Range<usize>, Option<A::Raw>)>,
    used_buffers: usize,
    receive_headers: MultiHeaders<A::Raw>,
    receive_buffers: Vec<[u8; RECEIVE_BUF]>,
    /// Buffer, octets and sender of each datagram that was received last.
    received: Vec<(usize, Range<usize>, Option<A>)>,
    pub(super) sent: u64,
    pub(super) send_errors: u64,
}

impl<A: Endpoint> BatchSocket<A> {
    /// Binds `address`.
    ///
    /// # Errors
    /// The address is in use or does not belong to this machine, or its port needs privileges.
    pub(super) fn bind(address: A) -> Result<Self> {
        let address: SocketAddr = address.into();
        let socket = UdpSocket::bind(address).with_context(|| format!("cannot bind {address}"))?;
        BatchSocket::new(socket.into(), None)
    }

    /// Sends and receives whole frames on an interface. Unicast messages go to the gateway.
    ///
    /// # Errors
    /// There is no such interface, or this process lacks CAP_NET_RAW.
    pub(super) fn on_link(interface: &str, gateway: [u8; 6]) -> Result<Self> {
        BatchSocket::new(link::open(interface)?, Some(gateway))
    }

    /// Uses an open socket: for datagrams, or with a gateway's hardware address on a link.
    ///
    /// # Errors
    /// The kernel gives no buffers.
    pub(super) fn new(socket: OwnedFd, gateway: Option<[u8; 6]>) -> Result<Self> {
        // Only root may exceed the limit of the system. Others get as much as the limit permits.
        if setsockopt(&socket, sockopt::RcvBufForce, &KERNEL_BUFFER).is_err() {
            setsockopt(&socket, sockopt::RcvBuf, &KERNEL_BUFFER).context("receive buffer")?;
        }
        setsockopt(&socket, sockopt::SndBuf, &KERNEL_BUFFER).context("send buffer")?;
        Ok(BatchSocket {
            socket,
            gateway,
            joins: false,
            send_headers: MultiHeaders::preallocate(BATCH, None),
            send_buffers: vec![[0; HEADERS + BUF]; BATCH],
            queue: Vec::with_capacity(BATCH),
            used_buffers: 0,
            receive_headers: MultiHeaders::preallocate(BATCH, None),
            receive_buffers: vec![[0; RECEIVE_BUF]; BATCH],
            received: Vec::with_capacity(BATCH),
            sent: 0,
            send_errors: 0,
        })
    }

    /// Returns the descriptor of the socket, for a caller that waits for it.
    pub(super) fn descriptor(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }

    /// Adds one packet to the queue for each destination. `write` writes it into a buffer. If there
    /// is no room, the queue is sent before.
    pub(super) fn queue(&mut self, destinations: &[A], write: impl FnOnce(&mut [u8]) -> usize) {
        if self.queue.len() + destinations.len() > BATCH {
            self.flush();
        }
        let buffer = self.used_buffers;
        self.used_buffers += 1;
        let (headers, message) = self.send_buffers[buffer].split_at_mut(HEADERS);
        let end = HEADERS + write(message);
        match (self.gateway, destinations.first().map(|to| (*to).into())) {
            (None, _) => {
                let each = destinations.iter().map(|to| Some(A::Raw::from(*to)));
                self.queue.extend(each.map(|to| (buffer, HEADERS..end, to)));
            }
            // A client on a link sends each message once, whatever the number of servers is.
            (Some(gateway), Some(SocketAddr::V4(to))) => {
                Route::of_message(message, to, gateway).write(end - HEADERS, headers);
                self.queue.push((buffer, 0..end, None));
            }
            (Some(_), _) => {}
        }
    }

    /// Adds a datagram with any addresses to the queue. Only for sockets on a link.
    pub(super) fn queue_frame(&mut self, route: &Route, datagram: &[u8]) {
        if self.queue.len() == BATCH {
            self.flush();
        }
        let buffer = self.used_buffers;
        self.used_buffers += 1;
        let (headers, message) = self.send_buffers[buffer].split_at_mut(HEADERS);
        route.write(datagram.len(), headers);
        message[..datagram.len()].copy_from_slice(datagram);
        self.queue.push((buffer, 0..HEADERS + datagram.len(), None));
    }

    /// Sends the queue. If the kernel refuses a datagram because its server has ended, the datagram
    /// is counted and dropped. The load on the other servers continues.
    pub(super) fn flush(&mut self) {
        if self.joins {
            self.send_joined();
        }
        let mut done = 0;
        while done < self.queue.len() {
            let part = &self.queue[done..];
            let slices: [[IoSlice<'_>; 1]; BATCH] = array::from_fn(|at| {
                let octets = part
                    .get(at)
                    .map(|(buffer, octets, _)| &self.send_buffers[*buffer][octets.clone()]);
                [IoSlice::new(octets.unwrap_or_default())]
            });
            let addresses: [Option<A::Raw>; BATCH] =
                array::from_fn(|at| part.get(at).and_then(|(_, _, to)| *to));
            let fd = self.socket.as_raw_fd();
            let none: [ControlMessage<'_>; 0] = [];
            let slices = &slices[..part.len()];
            match sendmmsg(fd, &mut self.send_headers, slices, addresses, none, MsgFlags::empty()) {
                Ok(results) => {
                    let sent = results.count();
                    self.sent += sent as u64;
                    done += sent;
                }
                Err(Errno::EINTR) => {}
                Err(_) => {
                    self.send_errors += 1;
                    done += 1;
                }
            }
        }
        self.queue.clear();
        self.used_buffers = 0;
    }

    fn send_joined(&mut self) {
        let kind = |(_, octets, to): &(usize, Range<usize>, Option<A::Raw>)| {
            (to.map(Into::<A>::into), octets.len())
        };
        self.queue.sort_by_key(kind);
        for alike in self.queue.chunk_by(|one, other| kind(one) == kind(other)) {
            let slices: Vec<IoSlice<'_>> = alike
                .iter()
                .map(|(buffer, octets, _)| {
                    IoSlice::new(&self.send_buffers[*buffer][octets.clone()])
                })
                .collect();
            let (fd, len) = (self.socket.as_raw_fd(), slices[0].len() as u16);
            let segments = [ControlMessage::UdpGsoSegments(&len)];
            match sendmsg(fd, &slices, &segments, MsgFlags::empty(), alike[0].2.as_ref()) {
                Ok(_) => self.sent += alike.len() as u64,
                Err(_) => self.send_errors += alike.len() as u64,
            }
        }
        self.queue.clear();
    }

    /// Receives the datagrams that have arrived. If `wait` is true, waits for one datagram. Returns
    /// their number. [`BatchSocket::datagram`] returns the datagrams.
    pub(super) fn receive(&mut self, wait: bool) -> usize {
        let mut buffers = self.receive_buffers.iter_mut();
        let mut slices: [[IoSliceMut<'_>; 1]; BATCH] = array::from_fn(|_| {
            let buffer = buffers.next().map_or(&mut [][..], |buffer| &mut buffer[..]);
            [IoSliceMut::new(buffer)]
        });
        let flags = if wait { MsgFlags::MSG_WAITFORONE } else { MsgFlags::MSG_DONTWAIT };
        let fd = self.socket.as_raw_fd();
        // There is no datagram, or an ICMP error shows that a server was killed.
        let Ok(results) = recvmmsg(fd, &mut self.receive_headers, &mut slices, flags, None) else {
            return 0;
        };
        self.received.clear();
        for (buffer, message) in results.enumerate() {
            let from = message.address.map(Into::into);
            self.received.push((buffer, 0..message.bytes, from));
        }
        if self.gateway.is_some() {
            let buffers = &self.receive_buffers;
            self.received.retain_mut(|(buffer, octets, _)| {
                let reply = link::reply_in(&buffers[*buffer][octets.clone()]);
                reply.map(|reply| *octets = reply).is_some()
            });
        }
        self.received.len()
    }

    /// Returns datagram `index` of the last [`BatchSocket::receive`], and its sender.
    pub(super) fn datagram(&self, index: usize) -> (&[u8], Option<A>) {
        let (buffer, octets, from) = &self.received[index];
        (&self.receive_buffers[*buffer][octets.clone()], *from)
    }
}
