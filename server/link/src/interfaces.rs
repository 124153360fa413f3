//! The interfaces of this machine, and notices about their changes.

use crate::packet_socket::EthernetAddress;
use nix::errno::Errno;
use nix::ifaddrs::{InterfaceAddress, getifaddrs};
use nix::libc::RTM_DELLINK;
use nix::net::if_::{InterfaceFlags, if_nametoindex};
use nix::sys::socket::sockopt::{RcvBufForce, ReceiveTimeout};
use nix::sys::socket::{
    AddressFamily, MsgFlags, NetlinkAddr, SockFlag, SockProtocol, SockType, bind, recv, setsockopt,
    socket,
};
use nix::sys::time::TimeVal;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, UdpSocket};
use std::ops::Range;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::thread;
use std::time::Duration;

/// ARPHRD_ETHER: Ethernet and everything that looks like it, such as VLANs, bridges, bonds, virtual
/// pairs and wireless interfaces.
pub(crate) const ETHERNET: u16 = 1;
/// Multicast groups of rtnetlink (`rtnetlink(7)`): links, IPv4 addresses and IPv6 addresses.
const LINKS_AND_ADDRESSES: u32 = 0x1 | 0x10 | 0x100;
/// The octets that are read of a notice. In those about links and addresses alike, the last four
/// are the index of the interface.
const NOTICE_LEN: usize = 24;
const NOTICE_TYPE: Range<usize> = 4..6;
/// The receive buffer in bytes, with room for a notice about each of thousands of interfaces.
const NOTICES_LEN: usize = 16 << 20;

/// Any port will do to look up a route. Nothing is sent to it.
const DISCARD_PORT: u16 = 9;

/// One interface.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Interface {
    /// Its number. An interface that is deleted and added again has another one.
    pub index: u32,
    /// True if it is up.
    pub is_up: bool,
    /// True if no cable is plugged in, or the other end is down.
    pub lacks_carrier: bool,
    /// True if it has Ethernet addresses.
    pub is_ethernet: bool,
    /// True if it has a single peer and no Ethernet addresses, like PPP and TUN.
    pub is_point_to_point: bool,
    /// Its Ethernet address.
    pub hardware: EthernetAddress,
    /// Its IPv4 addresses, in the order of the kernel.
    pub addresses: Vec<LinkAddress>,
    /// Its IPv6 addresses, link-local ones included, in the order of the kernel.
    pub addresses6: Vec<LinkAddress6>,
}

impl Interface {
    /// Returns its first link-local IPv6 address.
    pub fn link_local(&self) -> Option<Ipv6Addr> {
        self.addresses6.iter().map(|it| it.address).find(Ipv6Addr::is_unicast_link_local)
    }

    /// Returns its IPv6 addresses that are not link-local.
    pub fn global_addresses6(&self) -> impl Iterator<Item = LinkAddress6> {
        self.addresses6.iter().copied().filter(|it| !it.address.is_unicast_link_local())
    }
}

/// An IPv6 address of an interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkAddress6 {
    /// The address.
    pub address: Ipv6Addr,
    /// The length of its prefix in bits.
    pub prefix_len: u8,
}

impl LinkAddress6 {
    /// True if the other address has the same prefix.
    pub fn has_beside(&self, other: Ipv6Addr) -> bool {
        (self.address.to_bits() ^ other.to_bits()).leading_zeros() >= self.prefix_len.into()
    }
}

/// An address of an interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkAddress {
    /// The address.
    pub address: Ipv4Addr,
    /// The netmask.
    pub mask: Ipv4Addr,
}

impl LinkAddress {
    /// True if the other address is in the same network.
    pub fn has_beside(&self, other: Ipv4Addr) -> bool {
        let mask = u32::from(self.mask);
        u32::from(self.address) & mask == u32::from(other) & mask
    }
}

/// Returns all interfaces by name.
///
/// # Errors
/// The kernel does not return them.
pub fn interfaces() -> io::Result<BTreeMap<String, Interface>> {
    let mut all = gather(getifaddrs()?);
    // The list has no index for an interface without a hardware address.
    for (name, interface) in all.iter_mut().filter(|(_, interface)| interface.index == 0) {
        match if_nametoindex(name.as_str()) {
            Ok(index) => interface.index = index,
            // It was deleted in the meantime.
            Err(Errno::ENODEV) => {}
            Err(error) => return Err(error.into()),
        }
    }
    all.retain(|_, interface| interface.index != 0);
    Ok(all)
}

/// True if this machine answers for an address that no interface has, because a route of the type
/// `local` covers it. Such an answer says nothing about hosts on the network.
pub fn is_routed_here(address: Ipv4Addr) -> bool {
    // The kernel chooses the destination as the source only for an address of its own.
    let source = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).and_then(|socket| {
        socket.connect((address, DISCARD_PORT))?;
        socket.local_addr()
    });
    let has = |interface: &Interface| interface.addresses.iter().any(|it| it.address == address);
    source.is_ok_and(|source| source.ip() == address)
        && interfaces().is_ok_and(|all| !all.values().any(has))
}

/// Makes one record for each interface. The kernel's list has one line for each address of each
/// family.
fn gather(lines: impl Iterator<Item = InterfaceAddress>) -> BTreeMap<String, Interface> {
    let mut all: BTreeMap<String, Interface> = BTreeMap::new();
    for line in lines {
        // An address may have a label such as "eth1:2". The name of the interface is before the
        // colon.
        let name = line.interface_name.split(':').next().unwrap_or_default();
        let interface = all.entry(name.to_owned()).or_default();
        interface.is_up = line.flags.contains(InterfaceFlags::IFF_UP);
        interface.lacks_carrier = !line.flags.contains(InterfaceFlags::IFF_RUNNING);
        interface.is_point_to_point = line.flags.contains(InterfaceFlags::IFF_POINTOPOINT);
        let Some(address) = line.address else { continue };
        if let Some(link) = address.as_link_addr() {
            // The kernel numbers interfaces with positive numbers of 32 bits.
            interface.index = link.ifindex() as u32;
            interface.is_ethernet = link.hatype() == ETHERNET;
            interface.hardware = link.addr().unwrap_or_default();
        } else if let Some(ipv4) = address.as_sockaddr_in() {
            let mask = line.netmask.as_ref().and_then(|mask| mask.as_sockaddr_in());
            let mask = mask.map_or(Ipv4Addr::BROADCAST, |mask| mask.ip());
            interface.addresses.push(LinkAddress { address: ipv4.ip(), mask });
        } else if let Some(ipv6) = address.as_sockaddr_in6() {
            let mask = line.netmask.as_ref().and_then(|mask| mask.as_sockaddr_in6());
            // A mask has at most 128 bits.
            let prefix_len = mask.map_or(128, |mask| mask.ip().to_bits().leading_ones() as u8);
            interface.addresses6.push(LinkAddress6 { address: ipv6.ip(), prefix_len });
        }
        interface.is_point_to_point &= !interface.is_ethernet;
    }
    all
}

/// The interfaces about which the kernel has sent notices.
#[derive(Debug, Default)]
pub struct ChangedInterfaces {
    indexes: BTreeSet<u32>,
    removed: BTreeSet<u32>,
    has_lost_notices: bool,
}

impl ChangedInterfaces {
    /// True if this interface may have changed, even if it looks the same as before.
    pub fn contains(&self, index: u32) -> bool {
        self.has_lost_notices || self.indexes.contains(&index)
    }

    /// Returns the interfaces that were deleted or left the namespace. They may be back already.
    pub fn removed(&self) -> &BTreeSet<u32> {
        &self.removed
    }

    fn add(&mut self, notice: [u8; NOTICE_LEN]) {
        let index = notice.last_chunk().copied().map(u32::from_ne_bytes);
        self.indexes.extend(index);
        if notice[NOTICE_TYPE] == RTM_DELLINK.to_ne_bytes() {
            self.removed.extend(index);
        }
    }
}

/// Receives notices of the kernel about changed links and addresses (`rtnetlink(7)`). Notices may
/// be lost when many arrive together, so the caller lists the interfaces again.
#[derive(Debug)]
pub struct InterfaceChanges {
    socket: OwnedFd,
    timeout: Duration,
}

impl AsFd for InterfaceChanges {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

impl InterfaceChanges {
    /// Opens the socket. `timeout` is that of [`InterfaceChanges::wait`], and less than a second.
    ///
    /// # Errors
    /// The system has no socket.
    pub fn open(timeout: Duration) -> io::Result<InterfaceChanges> {
        let (family, flags) = (AddressFamily::Netlink, SockFlag::SOCK_CLOEXEC);
        let fd = socket(family, SockType::Raw, flags, SockProtocol::NetlinkRoute)?;
        bind(fd.as_raw_fd(), &NetlinkAddr::new(0, LINKS_AND_ADDRESSES))?;
        // Without CAP_NET_ADMIN, notices are lost sooner.
        let _ = setsockopt(&fd, RcvBufForce, &NOTICES_LEN);
        // The timeout is less than a second.
        let micros = TimeVal::new(0, i64::from(timeout.subsec_micros()));
        setsockopt(&fd, ReceiveTimeout, &micros)?;
        Ok(InterfaceChanges { socket: fd, timeout })
    }

    /// Waits for a notice until the timeout. True if something has changed, or if that is unknown.
    pub fn wait(&self) -> bool {
        self.collect(&mut ChangedInterfaces::default())
    }

    /// Does the same as [`InterfaceChanges::wait`], and adds the interfaces to `changed`.
    pub fn collect(&self, changed: &mut ChangedInterfaces) -> bool {
        match self.receive(MsgFlags::empty(), changed) {
            Ok(()) => {}
            Err(Errno::EAGAIN | Errno::EINTR) => return false,
            Err(_) => {
                // The next call would fail immediately, so this one waits.
                thread::sleep(self.timeout);
                return false;
            }
        }
        // One check is enough for all waiting notices.
        while self.receive(MsgFlags::MSG_DONTWAIT, changed).is_ok() {}
        true
    }

    fn receive(&self, flags: MsgFlags, changed: &mut ChangedInterfaces) -> Result<(), Errno> {
        let mut notice = [0; NOTICE_LEN];
        match recv(self.socket.as_raw_fd(), &mut notice, flags) {
            Ok(_) => changed.add(notice),
            Err(Errno::ENOBUFS) => changed.has_lost_notices = true,
            Err(error) => return Err(error),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use nix::sys::socket::SockaddrStorage;
    use std::net::SocketAddrV4;

    fn line(
        name: &str,
        flags: InterfaceFlags,
        address: [u8; 4],
        mask: [u8; 4],
    ) -> InterfaceAddress {
        let storage = |[a, b, c, d]: [u8; 4]| {
            Some(SockaddrStorage::from(SocketAddrV4::new(Ipv4Addr::new(a, b, c, d), 0)))
        };
        InterfaceAddress {
            interface_name: name.to_owned(),
            flags,
            address: storage(address),
            netmask: storage(mask),
            broadcast: None,
            destination: None,
        }
    }

    #[test]
    fn addresses_are_gathered_by_interface_whatever_their_labels() {
        let up = InterfaceFlags::IFF_UP | InterfaceFlags::IFF_BROADCAST;
        let all = gather(
            [
                line("eth1", up, [10, 0, 0, 1], [255, 255, 255, 0]),
                line("eth2", InterfaceFlags::empty(), [10, 0, 9, 1], [255, 255, 255, 0]),
                line("eth1:2", up, [10, 0, 1, 1], [255, 255, 0, 0]),
            ]
            .into_iter(),
        );
        let shown: Vec<_> = all
            .iter()
            .map(|(name, interface)| {
                let addresses = interface.addresses.iter().map(|a| a.address.to_string());
                (&name[..], interface.is_up, addresses.collect::<Vec<_>>().join(" "))
            })
            .collect();
        assert_eq!(
            shown,
            [("eth1", true, "10.0.0.1 10.0.1.1".to_owned()), ("eth2", false, "10.0.9.1".into())]
        );
        let second = all["eth1"].addresses[1];
        assert!(second.has_beside(Ipv4Addr::new(10, 0, 200, 7)));
        assert!(!second.has_beside(Ipv4Addr::new(10, 1, 1, 1)));
    }

    #[test]
    fn the_loopback_of_this_machine_is_no_ethernet() {
        let all = interfaces().expect("the kernel tells");
        let loopback = all.get("lo").expect("every machine has it");
        assert!(!loopback.is_ethernet && loopback.index > 0, "{loopback:?}");
    }
}
