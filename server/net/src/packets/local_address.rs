//! The address at which a wildcard socket received a request, and from which the reply is sent.
//!
//! Relay agents and stateful firewalls drop replies from any other address. See `IP_PKTINFO` in
//! `ip(7)`, and RFC 3542 section 6.

use nix::libc::{in_addr, in_pktinfo, in6_addr, in6_pktinfo};
use nix::sys::socket::{ControlMessage, ControlMessageOwned};
use std::net::{Ipv4Addr, Ipv6Addr};

/// A unicast address of this host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LocalAddress {
    V4(Ipv4Addr),
    /// `interface` is 0 unless the address is link-local, so that routing selects the way back.
    V6 {
        ip: Ipv6Addr,
        interface: u32,
    },
}

impl LocalAddress {
    /// Returns `None` for an IPv6 multicast destination, which cannot be a source.
    pub(crate) fn of(control: &ControlMessageOwned) -> Option<LocalAddress> {
        match control {
            ControlMessageOwned::Ipv4PacketInfo(info) => {
                Some(LocalAddress::V4(u32::from_be(info.ipi_spec_dst.s_addr).into()))
            }
            ControlMessageOwned::Ipv6PacketInfo(info) => {
                let ip = Ipv6Addr::from(info.ipi6_addr.s6_addr);
                let interface = if ip.is_unicast_link_local() { info.ipi6_ifindex } else { 0 };
                (!ip.is_multicast()).then_some(LocalAddress::V6 { ip, interface })
            }
            _ => None,
        }
    }

    pub(crate) fn ipv4(self) -> Option<Ipv4Addr> {
        match self {
            LocalAddress::V4(ip) => Some(ip),
            LocalAddress::V6 { .. } => None,
        }
    }

    pub(crate) fn packet_info(self) -> PacketInfo {
        match self {
            LocalAddress::V4(ip) => PacketInfo::V4(in_pktinfo {
                ipi_ifindex: 0,
                ipi_spec_dst: in_addr { s_addr: ip.to_bits().to_be() },
                ipi_addr: in_addr { s_addr: 0 },
            }),
            LocalAddress::V6 { ip, interface } => PacketInfo::V6(in6_pktinfo {
                ipi6_addr: in6_addr { s6_addr: ip.octets() },
                ipi6_ifindex: interface,
            }),
        }
    }
}

/// A source address in the kernel's format.
pub(crate) enum PacketInfo {
    V4(in_pktinfo),
    V6(in6_pktinfo),
}

impl PacketInfo {
    pub(crate) fn message(&self) -> ControlMessage<'_> {
        match self {
            PacketInfo::V4(info) => ControlMessage::Ipv4PacketInfo(info),
            PacketInfo::V6(info) => ControlMessage::Ipv6PacketInfo(info),
        }
    }

    /// Returns a buffer of the exact size, because `sendmmsg` passes all of it to the kernel.
    pub(crate) fn buffer(&self) -> Vec<u8> {
        match self {
            PacketInfo::V4(_) => nix::cmsg_space!(in_pktinfo),
            PacketInfo::V6(_) => nix::cmsg_space!(in6_pktinfo),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_link_local_sources_are_tied_to_an_interface_and_multicast_is_no_source() {
        for (text, interface) in
            [("2001:db8::1", Some(0)), ("fe80::1", Some(7)), ("ff05::1:3", None)]
        {
            let ip: Ipv6Addr = text.parse().expect("an address");
            let info =
                in6_pktinfo { ipi6_addr: in6_addr { s6_addr: ip.octets() }, ipi6_ifindex: 7 };
            let local = LocalAddress::of(&ControlMessageOwned::Ipv6PacketInfo(info));
            assert_eq!(local, interface.map(|interface| LocalAddress::V6 { ip, interface }));
        }
    }
}
