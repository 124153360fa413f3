//! Reports of the kernel about refused packets (`linux/netfilter/nfnetlink_log.h`).
//!
//! They contain the first octets of frames that subscribers sent, so anything may be in them.

use crate::netlink_message::{ACKNOWLEDGE, NetlinkMessage, NetlinkWriter, attribute, field};
use crate::transaction::{FAMILY_HEADER_LEN, FAMILY_IP, family_header};
use std::net::{IpAddr, Ipv4Addr};

/// Types of messages: a packet, and a setting (NFULNL_MSG_*).
const PACKET: u16 = 0x0400;
const CONFIGURE: u16 = 0x0401;
/// Attributes of a packet (NFULA_*).
const PACKET_HEADER: u16 = 1;
const INTERFACE_INDEX: u16 = 4;
const HARDWARE_ADDRESS: u16 = 8;
const PAYLOAD: u16 = 9;

/// Octets of an IPv4 header without options (RFC 791).
const IP_HEADER_LEN: usize = 20;
/// The start of an ARP message for Ethernet and IPv4 (RFC 826): types and lengths of the addresses.
const ARP_START: [u8; 6] = [0, 1, 8, 0, 6, 4];

/// The source of a refused packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct RefusedPacket {
    pub(crate) interface_index: u32,
    pub(crate) address: IpAddr,
    pub(crate) hardware: [u8; 6],
}

impl RefusedPacket {
    /// Returns the source that the rules compared, or `None` if this reports no such packet.
    pub(crate) fn read(message: &NetlinkMessage) -> Option<RefusedPacket> {
        if message.kind != PACKET || message.body.first() == Some(&FAMILY_IP) {
            return None;
        }
        let attributes = message.body.get(FAMILY_HEADER_LEN..)?;
        let interface_index =
            u32::from_be_bytes(field(attribute(attributes, INTERFACE_INDEX)?, 0)?);
        let payload = attribute(attributes, PAYLOAD)?;
        let ethernet_type = field(attribute(attributes, PACKET_HEADER)?, 0)?;
        let (address, hardware) = match ethernet_type {
            [8, 0] => (ip_source(payload)?.into(), hardware_address(attributes)?),
            [8, 6] => arp_source(payload).map(|(address, hardware)| (address.into(), hardware))?,
            [0x86, 0xdd] => (ip6_source(payload)?.into(), hardware_address(attributes)?),
            _ => return None,
        };
        Some(RefusedPacket { interface_index, address, hardware })
    }
}

/// Returns the destination in a report of [`crate::downstream`].
pub(crate) fn read_destination(message: &NetlinkMessage) -> Option<Ipv4Addr> {
    if message.kind != PACKET || message.body.first() != Some(&FAMILY_IP) {
        return None;
    }
    let packet = attribute(message.body.get(FAMILY_HEADER_LEN..)?, PAYLOAD)?;
    field::<4>(packet, 16).map(Ipv4Addr::from)
}

fn ip_source(packet: &[u8]) -> Option<[u8; 4]> {
    let is_version_4 = packet.len() >= IP_HEADER_LEN && packet[0] >> 4 == 4;
    is_version_4.then(|| field(packet, 12))?
}

fn ip6_source(packet: &[u8]) -> Option<[u8; 16]> {
    (packet.first()? >> 4 == 6).then(|| field(packet, 8))?
}

fn arp_source(message: &[u8]) -> Option<([u8; 4], [u8; 6])> {
    let is_ethernet = message.starts_with(&ARP_START);
    is_ethernet.then_some((field(message, 14)?, field(message, 8)?))
}

/// Returns the source of the frame. Its length comes first, in 2 octets with 2 of padding.
fn hardware_address(attributes: &[u8]) -> Option<[u8; 6]> {
    let value = attribute(attributes, HARDWARE_ADDRESS)?;
    (field(value, 0)? == [0, 6]).then(|| field(value, 4))?
}

/// The sequence number of the request to receive. The message before it requests nothing. So a
/// missing capability can be distinguished from a group that is in use: both cause the error EPERM.
pub(crate) const RECEIVE_SEQUENCE: u32 = 1;

/// Returns the request to receive the packets of a group, with this many octets of each.
pub(crate) fn request_packets(group: u16, len: u32) -> Vec<u8> {
    /// NLMSG_NOOP.
    const NOTHING: u16 = 1;
    /// NFULNL_CFG_CMD_BIND.
    const BIND: u8 = 1;
    /// NFULNL_COPY_PACKET.
    const COPY_PACKET: u8 = 2;
    let mut writer = NetlinkWriter::default();
    writer.message((NOTHING, 0, 0), &family_header(0, 0), |_| {});
    let head = (CONFIGURE, ACKNOWLEDGE, RECEIVE_SEQUENCE);
    writer.message(head, &family_header(0, group), |writer| {
        writer.octets(1, &[BIND]);
        let [a, b, c, d] = len.to_be_bytes();
        writer.octets(2, &[a, b, c, d, COPY_PACKET, 0]);
    });
    writer.finish()
}

/// Writes a report as the kernel does.
#[cfg(any(test, fuzzing))]
pub(crate) fn write_report(
    packet: &RefusedPacket,
    ethernet_type: [u8; 2],
    payload: &[u8],
) -> Vec<u8> {
    let mut writer = NetlinkWriter::default();
    writer.message((PACKET, 0, 0), &family_header(5, 100), |writer| {
        writer.octets(PACKET_HEADER, &[ethernet_type[0], ethernet_type[1], 0, 0]);
        writer.number(INTERFACE_INDEX, packet.interface_index);
        writer.octets(HARDWARE_ADDRESS, &[&[0, 6, 0, 0], &packet.hardware[..], &[0, 0]].concat());
        writer.octets(PAYLOAD, payload);
    });
    writer.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::netlink_message::messages;

    const ADDRESS: Ipv4Addr = Ipv4Addr::new(10, 9, 0, 66);
    const SENDER: RefusedPacket = RefusedPacket {
        interface_index: 7,
        address: IpAddr::V4(ADDRESS),
        hardware: [2, 0, 0, 0, 0, 0x66],
    };

    fn read(report: &[u8]) -> Option<RefusedPacket> {
        messages(report).find_map(|message| RefusedPacket::read(&message))
    }

    fn ip_packet() -> Vec<u8> {
        let mut packet = vec![0x45; 12];
        packet.extend(ADDRESS.octets());
        packet.extend([10, 9, 0, 1, 0, 0]);
        packet
    }

    fn arp_message() -> Vec<u8> {
        let address = ADDRESS.octets();
        [&ARP_START[..], &[0, 1], &SENDER.hardware, &address, &[0; 6], &[10, 9, 0, 1]].concat()
    }

    #[test]
    fn sources_of_ip_and_arp_packets_are_found() {
        assert_eq!(read(&write_report(&SENDER, [8, 0], &ip_packet())), Some(SENDER));
        let ip6 = RefusedPacket { address: [0x20; 16].into(), ..SENDER };
        let packet = [&[0x60; 8][..], &[0x20; 16], &[0x30; 16]].concat();
        assert_eq!(read(&write_report(&ip6, [0x86, 0xdd], &packet)), Some(ip6));
        // An ARP message has the hardware address itself; the frame's may be another one.
        let frame = RefusedPacket { hardware: [4; 6], ..SENDER };
        assert_eq!(read(&write_report(&frame, [8, 6], &arp_message())), Some(SENDER));
    }

    #[test]
    fn packets_without_a_source_are_skipped() {
        let check = |what: &str, ethernet_type, payload: &[u8]| {
            assert_eq!(read(&write_report(&SENDER, ethernet_type, payload)), None, "{what}");
        };
        check("IPv4 in a frame for IPv6", [0x86, 0xdd], &ip_packet());
        check("a VLAN tag", [0x81, 0], &ip_packet());
        check("a short IP header", [8, 0], &ip_packet()[..19]);
        check("another version", [8, 0], &[0x65; 20]);
        check("a short ARP message", [8, 6], &arp_message()[..17]);
        let mut message = arp_message();
        message[4] = 8;
        check("other hardware", [8, 6], &message);
        check("nothing", [8, 0], &[]);
    }
}
