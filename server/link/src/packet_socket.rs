//! A packet socket (`packet(7)`) on one interface. It receives DHCP messages and sends IPv4
//! packets.

use crate::Queue;
use nix::errno::Errno;
use nix::libc;
use nix::sys::socket::sockopt::{RcvBuf, RcvBufForce, ReceiveTimeout};
use nix::sys::socket::{LinkAddr, MsgFlags, recv, recvmsg, setsockopt};
use nix::sys::time::TimeVal;
use server_wire::{BOOTP_PORT_CLIENT, BOOTP_PORT_SERVER};
use socket2::{Domain, SockAddr, SockAddrStorage, SockFilter, Socket, Type};
use std::io::{self, IoSliceMut};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// ETH_P_IP.
const ETHERTYPE_IPV4: u16 = 0x0800;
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
}

/// Bound to one interface.
#[derive(Debug)]
pub struct PacketSocket {
    socket: Socket,
    index: u32,
    /// True after the interface went down or was deleted. A socket of a deleted interface never
    /// receives again.
    was_down: AtomicBool,
}

impl PacketSocket {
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
        let timeout = TimeVal::new(0, i64::from(timeout.subsec_micros()));
        setsockopt(&socket, ReceiveTimeout, &timeout)?;
        let ethertype = match wanted {
            Wanted::Broadcasts | Wanted::Replies => ETHERTYPE_IPV4,
            Wanted::DhcpTraffic => ETHERTYPE_ALL,
        };
        socket.bind(&link_address(index, ethertype, ETHERNET_BROADCAST))?;
        Ok(PacketSocket { socket, index, was_down: AtomicBool::new(false) })
    }

    /// Returns false after the interface went down or was deleted, even if another one has its
    /// number now.
    pub fn serves(&self, index: u32) -> bool {
        // The kernel reports the error once: either here or when the socket receives.
        let failed = self.socket.take_error().is_ok_and(|error| error.is_some());
        self.index == index && !failed && !self.was_down.load(Ordering::Relaxed)
    }

    /// Returns the next packet from its IP header on, with its full length. Waits until the timeout
    /// if `may_wait` is true.
    pub fn receive(&self, buffer: &mut [u8], may_wait: bool) -> Result<usize, Errno> {
        let wait = if may_wait { MsgFlags::empty() } else { MsgFlags::MSG_DONTWAIT };
        let received = recv(self.socket.as_raw_fd(), buffer, wait | MsgFlags::MSG_TRUNC);
        if received == Err(Errno::ENETDOWN) {
            self.was_down.store(true, Ordering::Relaxed);
        }
        received
    }

    /// Returns the state of the receive queue.
    pub fn queue(&self) -> Queue {
        Queue::of(self.socket.as_fd())
    }

    /// Returns a second descriptor of the socket, for a caller that waits for packets on many
    /// sockets.
    ///
    /// # Errors
    /// The process has no free descriptor.
    pub fn descriptor(&self) -> io::Result<OwnedFd> {
        self.socket.set_nonblocking(true)?;
        Ok(self.socket.try_clone()?.into())
    }

    /// Receives like [`PacketSocket::receive`] without waiting, and returns the sender's address
    /// too.
    ///
    /// # Errors
    /// `EAGAIN` if there is no packet. Others if the socket fails.
    pub fn receive_from(&self, buffer: &mut [u8]) -> Result<(usize, EthernetAddress), Errno> {
        let (mut parts, flags) = ([IoSliceMut::new(buffer)], MsgFlags::MSG_DONTWAIT);
        let received = recvmsg::<LinkAddr>(
            self.socket.as_raw_fd(),
            &mut parts,
            None,
            flags | MsgFlags::MSG_TRUNC,
        );
        if matches!(received, Err(Errno::ENETDOWN)) {
            self.was_down.store(true, Ordering::Relaxed);
        }
        let received = received?;
        let sender = received.address.and_then(|address| address.addr());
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
        let to = link_address(self.index, ETHERTYPE_IPV4, to.unwrap_or(ETHERNET_BROADCAST));
        let flags = if may_wait { 0 } else { libc::MSG_DONTWAIT };
        self.socket.send_to_with_flags(packet, &to, flags).map(drop)
    }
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
    // An address of 20 octets.
    let len = size_of::<libc::sockaddr_ll>() as libc::socklen_t;
    // SAFETY: the family says `sockaddr_ll`, and exactly that was written, with this length.
    unsafe { SockAddr::new(storage, len) }
}

/// An instruction of the kernel's packet filter: code, jump if true, jump if false, operand
/// (linux/filter.h).
type Instruction = (u16, u8, u8, u32);

const LOAD_WORD: u16 = 0x20;
const LOAD_HALF: u16 = 0x28;
const LOAD_OCTET: u16 = 0x30;
const LOAD_HALF_BEHIND_X: u16 = 0x48;
/// Loads the length of the IP header into the index register.
const LOAD_HEADER_LEN: u16 = 0xb1;
const IS_EQUAL: u16 = 0x15;
const IS_ABOVE: u16 = 0x25;
const HAS_BITS: u16 = 0x45;
const RETURN: u16 = 0x06;
/// The offsets at which a filter reads the kernel's data about a packet: its protocol, the type of
/// its recipient, and the number of the interface.
const PROTOCOL: u32 = 0xffff_f000;
const PACKET_TYPE: u32 = PROTOCOL + 4;
const INTERFACE_INDEX: u32 = PROTOCOL + 8;
/// The number and priority of the VLAN. Before Linux 6.2 it stays when the tag is removed.
const VLAN_TAG: u32 = PROTOCOL + 44;
/// 0 if the frame has no tag.
const HAS_VLAN_TAG: u32 = PROTOCOL + 48;
/// PACKET_HOST is 0, and PACKET_BROADCAST is 1. Higher types are multicasts, frames for other
/// hosts, and outgoing frames.
const PACKET_BROADCAST: u32 = 1;
const PACKET_OUTGOING: u32 = 4;
/// A jump to the end of the filter, where the packet is accepted or refused.
const TAKE: u8 = 254;
const REFUSE: u8 = 255;

/// Returns the program that selects packets in the kernel.
fn filter(index: u32, wanted: Wanted) -> Vec<Instruction> {
    let mut program = vec![
        (LOAD_WORD, 0, 0, PROTOCOL),
        (IS_EQUAL, 0, REFUSE, ETHERTYPE_IPV4.into()),
        // Frames of a VLAN on top of this interface also arrive here, with the number of the VLAN's
        // interface.
        (LOAD_WORD, 0, 0, INTERFACE_INDEX),
        (IS_EQUAL, 0, REFUSE, index),
        (LOAD_OCTET, 0, 0, 9),
        (IS_EQUAL, 0, REFUSE, libc::IPPROTO_UDP as u32),
        (LOAD_HALF, 0, 0, 6),
        (HAS_BITS, REFUSE, 0, 0x3fff),
        (LOAD_HEADER_LEN, 0, 0, 0),
        (LOAD_WORD, 0, 0, PACKET_TYPE),
    ];
    if wanted == Wanted::DhcpTraffic {
        // Before the interface of the VLAN gets such a frame, only its tag shows that it is not for
        // this one.
        program.extend([(LOAD_WORD, 0, 0, HAS_VLAN_TAG), (IS_EQUAL, 2, 0, 0)]);
        program.extend([(LOAD_WORD, 0, 0, VLAN_TAG), (HAS_BITS, REFUSE, 0, 0x0fff)]);
        program.extend([(LOAD_WORD, 0, 0, PACKET_TYPE)]);
        program.extend([
            (IS_EQUAL, 0, 4, PACKET_OUTGOING),
            (LOAD_HALF_BEHIND_X, 0, 0, 0),
            (IS_EQUAL, 0, REFUSE, BOOTP_PORT_SERVER.into()),
            (LOAD_HALF_BEHIND_X, 0, 0, 2),
            (IS_EQUAL, TAKE, REFUSE, BOOTP_PORT_CLIENT.into()),
        ]);
    }
    program.push((IS_ABOVE, REFUSE, 0, PACKET_BROADCAST));
    if wanted == Wanted::Broadcasts {
        program.extend([(LOAD_WORD, 0, 0, 16), (IS_EQUAL, 0, REFUSE, u32::MAX)]);
    }
    let port = match wanted {
        Wanted::Broadcasts | Wanted::DhcpTraffic => BOOTP_PORT_SERVER,
        Wanted::Replies => BOOTP_PORT_CLIENT,
    };
    program.extend([
        (LOAD_HALF_BEHIND_X, 0, 0, 2),
        (IS_EQUAL, TAKE, REFUSE, port.into()),
        (RETURN, 0, 0, u32::MAX),
        (RETURN, 0, 0, 0),
    ]);
    let len = program.len();
    for (at, (_, yes, no, _)) in program.iter_mut().enumerate() {
        for jump in [yes, no].into_iter().filter(|jump| **jump >= TAKE) {
            let target = len - usize::from(REFUSE - *jump) - 1;
            // The program has at most 26 instructions.
            *jump = (target - at - 1) as u8;
        }
    }
    program
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::frame;
    use std::net::{Ipv4Addr, SocketAddrV4};

    /// Runs the filter like the kernel.
    fn passes(wanted: Wanted, packet: &[u8], packet_type: u32, interface: u32) -> bool {
        is_taken(wanted, packet, packet_type, interface, None)
    }

    fn is_taken(
        wanted: Wanted,
        packet: &[u8],
        packet_type: u32,
        interface: u32,
        vlan_tag: Option<u32>,
    ) -> bool {
        let program = filter(7, wanted);
        let octet = |at: u32| packet.get(at as usize).map(|octet| u32::from(*octet));
        let half = |at: u32| Some(octet(at)? << 8 | octet(at + 1)?);
        let (mut a, mut x, mut at) = (0, 0, 0);
        loop {
            let (code, yes, no, k) = program[at];
            at += 1;
            // A load beyond the end drops the packet.
            let loaded = match code {
                LOAD_WORD if k == PACKET_TYPE => Some(packet_type),
                LOAD_WORD if k == INTERFACE_INDEX => Some(interface),
                LOAD_WORD if k == PROTOCOL => Some(ETHERTYPE_IPV4.into()),
                // Linux 6.1 leaves the number of a removed tag there.
                LOAD_WORD if k == VLAN_TAG => Some(vlan_tag.unwrap_or(20)),
                LOAD_WORD if k == HAS_VLAN_TAG => Some(vlan_tag.is_some().into()),
                LOAD_WORD => half(k).and_then(|high| Some(high << 16 | half(k + 2)?)),
                LOAD_HALF => half(k),
                LOAD_OCTET => octet(k),
                LOAD_HALF_BEHIND_X => half(x + k),
                LOAD_HEADER_LEN => octet(k).inspect(|octet| x = (octet & 15) * 4).and(Some(a)),
                RETURN => return k > 0,
                _ => {
                    let holds = match code {
                        IS_EQUAL => a == k,
                        IS_ABOVE => a > k,
                        HAS_BITS => a & k != 0,
                        other => panic!("{other:#x} is no instruction of ours"),
                    };
                    at += usize::from(if holds { yes } else { no });
                    continue;
                }
            };
            let Some(loaded) = loaded else { return false };
            a = loaded;
        }
    }

    #[test]
    fn the_filter_lets_pass_what_is_taken_and_little_else() {
        let packet = |to: [u8; 4], port| {
            let mut packet = Vec::new();
            let from = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 68);
            assert!(frame::write(&mut packet, from, SocketAddrV4::new(to.into(), port), b"abc"));
            packet
        };
        let check = |what: &str, packet: &[u8], packet_type, interface, expected: bool| {
            let found = passes(Wanted::Broadcasts, packet, packet_type, interface);
            assert_eq!(found, expected, "{what}");
            let is_unicast = what == "to an address";
            let found = passes(Wanted::DhcpTraffic, packet, packet_type, interface);
            assert_eq!(found, expected || is_unicast, "{what}");
            let found = passes(Wanted::Replies, packet, packet_type, interface);
            assert_eq!(found, what == "to a client", "{what}");
            let is_other = interface != 7 || packet_type > 1;
            assert!(expected || is_other || frame::read_broadcast(packet).is_none());
        };
        let (all, port) = ([255; 4], 67);
        check("a client's", &packet(all, port), 1, 7, true);
        check("a broadcast in a frame to us", &packet(all, port), 0, 7, true);
        check("another's frame", &packet(all, port), 3, 7, false);
        check("our own frame", &packet(all, port), 4, 7, false);
        check("of a VLAN", &packet(all, port), 1, 8, false);
        check("to an address", &packet([10, 0, 0, 1], port), 0, 7, false);
        check("to a client", &packet(all, 68), 1, 7, false);
        let mut tcp = packet(all, port);
        tcp[9] = 6;
        check("TCP", &tcp, 1, 7, false);
        let mut fragment = packet(all, port);
        fragment[7] = 185;
        check("a fragment", &fragment, 1, 7, false);
        let mut long = packet(all, port);
        long.splice(20..20, [1; 40]);
        long[0] = 0x4f;
        check("with a long header", &long, 1, 7, true);
        check("cut off", &packet(all, port)[..22], 1, 7, false);
    }

    #[test]
    fn replies_that_leave_are_taken_by_those_who_want_them() {
        let check = |from, to, packet_type, expected: bool| {
            let mut packet = Vec::new();
            let [from, to] = [from, to].map(|port| SocketAddrV4::new([10, 0, 0, 1].into(), port));
            assert!(frame::write(&mut packet, from, to, b"abc"));
            let found = passes(Wanted::DhcpTraffic, &packet, packet_type, 7);
            assert_eq!(found, expected, "{from} {to} {packet_type}");
            assert!(!passes(Wanted::Broadcasts, &packet, packet_type, 7));
        };
        check(67, 68, PACKET_OUTGOING, true);
        check(67, 68, 0, false);
        check(67, 67, PACKET_OUTGOING, false);
        check(68, 68, PACKET_OUTGOING, false);
    }

    #[test]
    fn frames_of_a_vlan_belong_to_its_own_interface() {
        let mut packet = Vec::new();
        let [from, to] = [(0, 68), (u32::MAX, 67)]
            .map(|(address, port)| SocketAddrV4::new(Ipv4Addr::from(address), port));
        assert!(frame::write(&mut packet, from, to, b"abc"));
        assert!(is_taken(Wanted::DhcpTraffic, &packet, 1, 7, None));
        // The second tag has a priority and no VLAN.
        for (vlan_tag, expected) in [(0, true), (0xe000, true), (100, false), (0xe064, false)] {
            assert_eq!(is_taken(Wanted::DhcpTraffic, &packet, 1, 7, Some(vlan_tag)), expected);
        }
    }
}
