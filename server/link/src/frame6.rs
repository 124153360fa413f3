//! IPv6 packets with UDP: [`read`] parses one, and [`write`] makes one (RFC 8200).
//!
//! A packet socket shows the hardware address of a client, which a UDP socket does not. A reply in
//! a frame to that address needs no neighbour discovery, so forged sources fill no neighbour table.
//!
//! Packets with extension headers are not read, and so no fragments either. Unlike IPv4, IPv6
//! requires the UDP checksum (RFC 8200 section 8.1).

use crate::frame::{
    PROTOCOL_UDP, TIME_TO_LIVE, UDP_HEADER_LEN, UdpDatagram, is_checksum_right, number, udp_in,
    write_udp,
};
use std::net::SocketAddrV6;

pub use server_wire::v6::{ALL_AGENTS_AND_SERVERS as ALL_AGENTS, ALL_SERVERS};

/// The length of an IPv6 header in octets.
pub(crate) const IP_HEADER_LEN: usize = 40;
/// The position of the source address in the header. The destination follows it.
const ADDRESSES_AT: usize = 8;

/// Returns the UDP datagram in this packet. `None` if it is anything else or damaged.
pub fn read(packet: &[u8]) -> Option<UdpDatagram<'_, SocketAddrV6>> {
    let (header, rest) = packet.split_at_checked(IP_HEADER_LEN)?;
    if header[0] >> 4 != 6 || header[6] != PROTOCOL_UDP {
        return None;
    }
    let udp = udp_in(rest.get(..usize::from(number(header, 4)?))?)?;
    let addresses = &header[ADDRESSES_AT..];
    let (from, to) = (*addresses.first_chunk::<16>()?, *addresses.last_chunk::<16>()?);
    let source = SocketAddrV6::new(from.into(), number(udp, 0)?, 0, 0);
    let destination = SocketAddrV6::new(to.into(), number(udp, 2)?, 0, 0);
    // RFC 4291 section 2.7: no packet comes from a group. A reply would go to all of its members.
    let is_valid = !source.ip().is_multicast() && is_checksum_right(addresses, udp);
    is_valid.then(|| UdpDatagram { octets: &udp[UDP_HEADER_LEN..], source, destination })
}

/// Writes the packet with this payload to the end of `buffer`. Returns false, and writes nothing,
/// if the payload is too long.
pub fn write(buffer: &mut Vec<u8>, from: SocketAddrV6, to: SocketAddrV6, payload: &[u8]) -> bool {
    let Ok(udp_len) = u16::try_from(UDP_HEADER_LEN + payload.len()) else { return false };
    let start = buffer.len();
    // Version 6, without traffic class and flow label.
    buffer.extend([0x60, 0, 0, 0]);
    buffer.extend(udp_len.to_be_bytes());
    buffer.extend([PROTOCOL_UDP, TIME_TO_LIVE]);
    buffer.extend(from.ip().octets());
    buffer.extend(to.ip().octets());
    write_udp(buffer, start + ADDRESSES_AT, [from.port(), to.port(), udp_len], payload);
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv6Addr;

    const CLIENT: SocketAddrV6 =
        SocketAddrV6::new(Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, 9), 546, 0, 0);
    const AGENTS: SocketAddrV6 = SocketAddrV6::new(ALL_AGENTS, 547, 0, 0);

    fn packet(from: SocketAddrV6) -> Vec<u8> {
        let mut buffer = vec![0xee];
        assert!(write(&mut buffer, from, AGENTS, b"abc"));
        buffer.split_off(1)
    }

    #[test]
    fn a_packet_is_these_octets() {
        let addresses = [CLIENT.ip().octets(), ALL_AGENTS.octets()].concat();
        let udp = [2, 0x22, 2, 0x23, 0, 11, 0x39, 0xa1, b'a', b'b', b'c'];
        let expected = [&[0x60, 0, 0, 0, 0, 11, 17, 64], &addresses[..], &udp].concat();
        assert_eq!(packet(CLIENT), expected);
        let datagram = UdpDatagram { octets: b"abc", source: CLIENT, destination: AGENTS };
        assert_eq!(read(&expected), Some(datagram));
        assert!(!write(&mut Vec::new(), CLIENT, AGENTS, &[0; 65_528]));
    }

    #[test]
    fn damaged_and_foreign_packets_are_not_taken() {
        let intact = packet(CLIENT);
        let changed = |at: usize, octets: &[u8]| {
            let mut packet = intact.clone();
            packet[at..at + octets.len()].copy_from_slice(octets);
            read(&packet).is_some()
        };
        assert!(changed(46, &[0xfd, 0xab]), "a checksum that was left to a network card");
        assert!(!changed(46, &[0, 0]), "no checksum");
        assert!(!changed(50, b"d"), "an octet of the payload");
        assert!(!changed(0, &[0x45]), "IPv4");
        assert!(!changed(6, &[44]), "a fragment");
        assert!(!changed(45, &[12]), "UDP longer than IP");
        assert!(!changed(45, &[7]), "UDP shorter than its header");
        assert_eq!(read(&packet(AGENTS)), None, "from a group");
        assert_eq!(read(&[&intact[..], &[0; 9]].concat()), read(&intact), "padded");
        assert!((0..intact.len()).all(|len| read(&intact[..len]).is_none()));
    }
}
