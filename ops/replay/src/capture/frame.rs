//! Decodes the link layer and the IP layer of a frame.

use super::file::Frame;
use crate::skipped::Skip;
use crate::transaction::hash;
use etherparse::{
    EtherType, IpFragOffset, IpNumber, Ipv6ExtensionSlice, LaxNetSlice, LaxSlicedPacket,
};
use replication_ledger::HardwareAddress;
use std::net::IpAddr;

// The link types of https://www.tcpdump.org/linktypes.html.
const BSD_LOOPBACK: u32 = 0;
const ETHERNET: u32 = 1;
const RAW_IP: u32 = 101;
const OPENBSD_LOOPBACK: u32 = 108;
const LINUX_COOKED: u32 = 113;
const RAW_IPV4: u32 = 228;
const RAW_IPV6: u32 = 229;
const LINUX_COOKED_2: u32 = 276;

const HARDWARE_TYPE_ETHERNET: u8 = 1;

/// An IP packet, or a fragment of one.
pub(super) struct IpPacket<'a> {
    /// Identifies the capture interface and the VLAN.
    pub(super) interface: u64,
    pub(super) sender: Option<HardwareAddress>,
    pub(super) source: IpAddr,
    pub(super) destination: IpAddr,
    pub(super) protocol: IpNumber,
    pub(super) fragment: Option<Fragment>,
    pub(super) payload: &'a [u8],
    /// True if the capture lacks the end of the payload.
    pub(super) is_truncated: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Fragment {
    pub(super) identification: u32,
    pub(super) offset: IpFragOffset,
    pub(super) has_more: bool,
}

#[derive(Default)]
struct LinkHeader<'a> {
    /// `None` if an IP header follows.
    ether_type: Option<&'a [u8]>,
    sender: Option<&'a [u8]>,
    interface_index: &'a [u8],
}

/// Returns the header and the bytes after it.
fn split_link_header(link_type: u32, bytes: &[u8]) -> Result<(LinkHeader<'_>, &[u8]), Skip> {
    let len = match link_type {
        RAW_IP | RAW_IPV4 | RAW_IPV6 => 0,
        BSD_LOOPBACK | OPENBSD_LOOPBACK => 4,
        ETHERNET => 14,
        LINUX_COOKED => 16,
        LINUX_COOKED_2 => 20,
        _ => return Err(Skip::LinkType),
    };
    let (header, rest) = bytes.split_at_checked(len).ok_or(Skip::Malformed)?;
    let header = match link_type {
        ETHERNET => LinkHeader {
            ether_type: Some(&header[12..]),
            sender: Some(&header[6..12]),
            interface_index: &[],
        },
        LINUX_COOKED => LinkHeader {
            ether_type: Some(&header[14..]),
            sender: (header[4..6] == [0, 6]).then(|| &header[6..12]),
            interface_index: &[],
        },
        LINUX_COOKED_2 => LinkHeader {
            ether_type: Some(&header[..2]),
            sender: (header[11] == 6).then(|| &header[12..18]),
            interface_index: &header[4..8],
        },
        _ => LinkHeader::default(),
    };
    Ok((header, rest))
}

pub(super) fn decode<'a>(frame: &'a Frame<'_>) -> Result<IpPacket<'a>, Skip> {
    let (link, rest) = split_link_header(frame.link_type, &frame.bytes)?;
    let sliced = match link.ether_type {
        Some(&[high, low]) => {
            LaxSlicedPacket::from_ether_type(EtherType(u16::from_be_bytes([high, low])), rest)
        }
        _ => LaxSlicedPacket::from_ip(rest).map_err(|_| Skip::Malformed)?,
    };
    let (source, destination, fragment, payload) = match &sliced.net {
        Some(LaxNetSlice::Ipv4(packet)) => {
            let header = packet.header();
            let fragment = packet.is_payload_fragmented().then(|| Fragment {
                identification: header.identification().into(),
                offset: header.fragments_offset(),
                has_more: header.more_fragments(),
            });
            (header.source().into(), header.destination().into(), fragment, packet.payload())
        }
        Some(LaxNetSlice::Ipv6(packet)) => {
            // With another protocol, the chain of extension headers may be incomplete.
            let is_udp = packet.payload().ip_number == IpNumber::UDP;
            let extensions = is_udp.then(|| packet.extensions().clone()).into_iter().flatten();
            let mut fragments = extensions.filter_map(|extension| match extension {
                Ipv6ExtensionSlice::Fragment(header) if header.is_fragmenting_payload() => {
                    Some(Fragment {
                        identification: header.identification(),
                        offset: header.fragment_offset(),
                        has_more: header.more_fragments(),
                    })
                }
                _ => None,
            });
            let header = packet.header();
            (
                header.source().into(),
                header.destination().into(),
                fragments.next(),
                packet.payload(),
            )
        }
        None if sliced.stop_err.is_some() => return Err(Skip::Malformed),
        _ => return Err(Skip::NotDhcp),
    };
    Ok(IpPacket {
        interface: hash((frame.interface, link.interface_index, sliced.vlan_ids())),
        sender: link.sender.map(|sender| HardwareAddress::new(HARDWARE_TYPE_ETHERNET, sender)),
        source,
        destination,
        protocol: payload.ip_number,
        fragment,
        payload: payload.payload,
        is_truncated: payload.incomplete,
    })
}
