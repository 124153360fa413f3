//! A packet socket (`packet(7)`) on one interface. It receives DHCP messages and sends IP packets.

use crate::Queue;
use crate::filter::filter;
use crate::frame6::{ALL_AGENTS, ALL_SERVERS};
use crate::interfaces::{ChangedInterfaces, ETHERNET};
use nix::errno::Errno;
use nix::libc;
use nix::sys::socket::sockopt::{RcvBuf, RcvBufForce, ReceiveTimeout, SndBuf, SndBufForce};
use nix::sys::socket::{
    LinkAddr, MsgFlags, SockaddrStorage, getsockname, recv, recvmsg, setsockopt,
};
use nix::sys::time::TimeVal;
use socket2::{Domain, SockAddr, SockAddrStorage, SockFilter, SockRef, Socket, Type};
use std::io::{self, IoSliceMut};
use std::net::Ipv6Addr;
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::time::Duration;

/// ETH_P_IP.
pub(crate) const ETHERTYPE_IPV4: u16 = 0x0800;
/// ETH_P_IPV6.
pub(crate) const ETHERTYPE_IPV6: u16 = 0x86dd;
/// ETH_P_ALL. Such a socket also receives outgoing frames, and those that the firewall drops.
const ETHERTYPE_ALL: u16 = 0x0003;
/// The length of an Ethernet address in octets.
const ETHERNET_LEN: u8 = 6;
const ETHERNET_BROADCAST: [u8; 6] = [0xff; 6];

/// A hardware address of Ethernet.
pub type EthernetAddress = [u8; 6];

/// The packets that a socket receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wanted {
    /// Broadcasts to the port of DHCP servers.
    Broadcasts,
    /// All packets to the port of DHCP servers that reach this machine, even if a firewall drops
    /// them. Also the replies to clients that other programs send on the interface.
    DhcpTraffic,
    /// Replies to clients.
    Replies,
    /// DHCPv6 messages to the two groups of servers.
    Multicasts6,
    /// All packets to the port of DHCPv6 servers that reach this machine, even if a firewall drops
    /// them.
    DhcpTraffic6,
}

/// The origin of a received packet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sender {
    /// The index of the interface on which it arrived.
    pub interface: u32,
    /// The source address of its frame. `None` unless the interface is Ethernet.
    pub hardware: Option<EthernetAddress>,
}

/// Bound to one interface, or shared by [`PacketSocket::ALL_BUT_ETHERNET`].
#[derive(Debug)]
pub struct PacketSocket<S = Socket> {
    socket: S,
    /// Holds the memberships in multicast groups.
    groups: Option<(Socket, &'static [Ipv6Addr])>,
    index: u32,
}

impl PacketSocket {
    /// In place of an index: all present and future interfaces that are not Ethernet. Such a socket
    /// joins no multicast group, because a point-to-point link delivers every packet.
    pub const ALL_BUT_ETHERNET: u32 = 0;

    /// Checks that this process may open packet sockets.
    ///
    /// # Errors
    /// `PermissionDenied` without the capability CAP_NET_RAW.
    pub fn probe() -> io::Result<()> {
        Socket::new(Domain::PACKET, Type::DGRAM, None).map(drop)
    }

    /// Opens a socket on an interface. `timeout` is that of [`PacketSocket::receive`], and less
    /// than a second.
    ///
    /// # Errors
    /// The interface does not exist, or the system has no packet socket.
    pub fn open(
        index: u32,
        wanted: Wanted,
        buffer_len: usize,
        timeout: Duration,
    ) -> io::Result<PacketSocket> {
        // Without a protocol, the socket receives nothing until it is bound. By then it has its
        // filter.
        let socket = Socket::new(Domain::PACKET, Type::DGRAM, None)?;
        let filter = filter(index, wanted).into_iter();
        let filter: Vec<_> =
            filter.map(|(code, yes, no, k)| SockFilter::new(code, yes, no, k)).collect();
        socket.attach_filter(&filter)?;
        // Only root may set more than the system's limit. Others get as much as the limit permits.
        if setsockopt(&socket, RcvBufForce, &buffer_len).is_err() {
            setsockopt(&socket, RcvBuf, &buffer_len)?;
        }
        let is_shared = index == Self::ALL_BUT_ETHERNET;
        // Packets that are queued on one slow link must leave room for the other links.
        if is_shared && setsockopt(&socket, SndBufForce, &buffer_len).is_err() {
            setsockopt(&socket, SndBuf, &buffer_len)?;
        }
        let join = |groups| (!is_shared).then(|| join(index, groups)).transpose();
        let timeout = TimeVal::new(0, i64::from(timeout.subsec_micros()));
        setsockopt(&socket, ReceiveTimeout, &timeout)?;
        let (ethertype, groups) = match wanted {
            Wanted::Broadcasts | Wanted::Replies => (ETHERTYPE_IPV4, None),
            Wanted::DhcpTraffic => (ETHERTYPE_ALL, None),
            // [V-02]
            Wanted::Multicasts6 => (ETHERTYPE_IPV6, join(&[ALL_AGENTS, ALL_SERVERS])?),
            Wanted::DhcpTraffic6 => (ETHERTYPE_ALL, join(&[ALL_AGENTS])?),
        };
        socket.bind(&link_address(index, ethertype, ETHERNET_BROADCAST))?;
        Ok(PacketSocket { socket, groups, index })
    }

    /// Makes the socket non-blocking, and hands its descriptor to a type of an event loop.
    ///
    /// # Errors
    /// Those of `register`.
    pub fn register<S>(
        self,
        register: impl FnOnce(OwnedFd) -> io::Result<S>,
    ) -> io::Result<PacketSocket<S>> {
        let PacketSocket { socket, groups, index } = self;
        socket.set_nonblocking(true)?;
        Ok(PacketSocket { socket: register(socket.into())?, groups, index })
    }
}

impl<S: AsFd + AsRawFd> PacketSocket<S> {
    /// Returns false after the interface was deleted, even if another one has its number now. The
    /// kernel unbinds the socket then. If the interface only goes down, the socket stays bound.
    fn serves(&self, index: u32) -> bool {
        // The pending error of an interface that went down would make the next send fail.
        let _ = SockRef::from(&self.socket).take_error();
        // The address is shorter than `LinkAddr` accepts.
        let bound = getsockname::<SockaddrStorage>(self.socket.as_raw_fd());
        bound.is_ok_and(|it| it.as_link_addr().map(LinkAddr::ifindex) == Some(index as usize))
    }

    /// Restores the multicast memberships if the interface has changed. Returns false if the socket
    /// must be replaced.
    pub fn resume(&self, index: u32, changed: &ChangedInterfaces) -> bool {
        self.serves(index) && (!changed.contains(index) || self.rejoin_groups().is_ok())
    }

    /// Joins the multicast groups again. The kernel drops the memberships of an interface without
    /// telling its sockets, for example while the MTU is below 1280.
    fn rejoin_groups(&self) -> io::Result<()> {
        self.leave_groups();
        let Some((socket, groups)) = &self.groups else { return Ok(()) };
        groups.iter().try_for_each(|group| socket.join_multicast_v6(group, self.index))
    }

    /// Leaves the multicast groups before another socket takes over. If the kernel has dropped the
    /// memberships, closing this socket later would cancel those of its successor.
    pub fn leave_groups(&self) {
        let Some((socket, groups)) = &self.groups else { return };
        for group in *groups {
            // It may have left already.
            let _ = socket.leave_multicast_v6(group, self.index);
        }
    }

    /// Returns the next packet from its IP header on, with its full length. Waits until the timeout
    /// if `may_wait` is true.
    pub fn receive(&self, buffer: &mut [u8], may_wait: bool) -> Result<usize, Errno> {
        let wait = if may_wait { MsgFlags::empty() } else { MsgFlags::MSG_DONTWAIT };
        recv(self.socket.as_raw_fd(), buffer, wait | MsgFlags::MSG_TRUNC)
    }

    /// Returns the state of the receive queue.
    pub fn queue(&self) -> Queue {
        Queue::of(self.socket.as_fd())
    }

    /// Returns the value that owns the descriptor.
    pub fn owner(&self) -> &S {
        &self.socket
    }

    /// Receives like [`PacketSocket::receive`] without waiting, and returns the sender's address
    /// too. It is all zeros unless the interface is Ethernet.
    ///
    /// # Errors
    /// `EAGAIN` if there is no packet. Others if the socket fails.
    pub fn receive_from(&self, buffer: &mut [u8]) -> Result<(usize, EthernetAddress), Errno> {
        let (len, sender) = self.receive_frame(buffer, false)?;
        Ok((len, sender.hardware.unwrap_or_default()))
    }

    /// Receives like [`PacketSocket::receive`], and returns the sender too.
    ///
    /// # Errors
    /// `EAGAIN` if there is no packet. Others if the socket fails.
    pub fn receive_frame(
        &self,
        buffer: &mut [u8],
        may_wait: bool,
    ) -> Result<(usize, Sender), Errno> {
        let flags = if may_wait { MsgFlags::empty() } else { MsgFlags::MSG_DONTWAIT };
        let mut parts = [IoSliceMut::new(buffer)];
        let received = recvmsg::<LinkAddr>(
            self.socket.as_raw_fd(),
            &mut parts,
            None,
            flags | MsgFlags::MSG_TRUNC,
        )?;
        let sender = received.address.map(|address| Sender {
            // Interface indexes have 32 bits.
            interface: address.ifindex() as u32,
            hardware: address.addr().filter(|_| address.hatype() == ETHERNET),
        });
        Ok((received.bytes, sender.unwrap_or_default()))
    }

    /// Sends an IP packet in a frame to this address, or as a broadcast if there is none.
    ///
    /// # Errors
    /// The interface is down or deleted, its queue is full, or the packet is longer than its MTU.
    /// Unless it may wait: the buffer of the socket is full.
    pub fn send(
        &self,
        packet: &[u8],
        to: Option<EthernetAddress>,
        may_wait: bool,
    ) -> io::Result<()> {
        self.send_on(self.index, packet, to, may_wait)
    }

    /// Sends like [`PacketSocket::send`] on the interface with this index. A point-to-point
    /// interface ignores `to`.
    ///
    /// # Errors
    /// Those of [`PacketSocket::send`].
    pub fn send_on(
        &self,
        index: u32,
        packet: &[u8],
        to: Option<EthernetAddress>,
        may_wait: bool,
    ) -> io::Result<()> {
        let is_ipv6 = packet.first().is_some_and(|first| first >> 4 == 6);
        let ethertype = if is_ipv6 { ETHERTYPE_IPV6 } else { ETHERTYPE_IPV4 };
        let to = link_address(index, ethertype, to.unwrap_or(ETHERNET_BROADCAST));
        let flags = if may_wait { 0 } else { libc::MSG_DONTWAIT };
        SockRef::from(&self.socket).send_to_with_flags(packet, &to, flags).map(drop)
    }
}

/// Joins multicast groups, so that the network card and switches that follow MLD let their frames
/// pass. The socket has no port, so it receives nothing.
fn join(index: u32, groups: &[Ipv6Addr]) -> io::Result<(Socket, &[Ipv6Addr])> {
    let socket = Socket::new(Domain::IPV6, Type::DGRAM, None)?;
    groups.iter().try_for_each(|group| socket.join_multicast_v6(group, index))?;
    Ok((socket, groups))
}

/// Returns the address of a host on the link of an interface.
#[expect(unsafe_code, reason = "no crate here can write a sockaddr_ll")]
fn link_address(index: u32, ethertype: u16, hardware: EthernetAddress) -> SockAddr {
    let mut storage = SockAddrStorage::zeroed();
    // SAFETY: `sockaddr_ll` is one of the platform's `sockaddr_*` types, for which all zeros are
    // valid.
    let address = unsafe { storage.view_as::<libc::sockaddr_ll>() };
    // The number of the family has 16 bits.
    address.sll_family = libc::AF_PACKET as libc::sa_family_t;
    address.sll_protocol = ethertype.to_be();
    // The kernel's own number: positive and of 32 bits.
    address.sll_ifindex = index as i32;
    address.sll_halen = ETHERNET_LEN;
    address.sll_addr[..hardware.len()].copy_from_slice(&hardware);
    // The kernel requires room for the interface's own address type. That of a tunnel over IPv6 is
    // longer than `sll_addr`.
    let len = storage.size_of();
    // SAFETY: the family says `sockaddr_ll`, which was written. The rest of the storage is zeroed.
    unsafe { SockAddr::new(storage, len) }
}
