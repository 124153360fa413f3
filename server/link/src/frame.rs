//! IPv4 packets with UDP: [`read`] parses one, and [`write`] makes one (RFC 791, RFC 768).
//!
//! A client without an address sends from 0.0.0.0 to 255.255.255.255. The kernel cannot route a
//! reply to it, because nobody answers ARP requests for its new address yet. So replies are written
//! as whole packets here.
//!
//! The kernel handles the Ethernet header: a packet socket of type `SOCK_DGRAM` removes and adds
//! it, with its VLAN tag. So VLANs, bridges and bonds work like other interfaces.
//!
//! Consider before a change:
//! - [`read_broadcast`] returns only datagrams to 255.255.255.255, which sockets bound to a unicast
//!   address never receive. If it returned more, messages would be handled twice.
//! - A client on the same machine, such as a container, leaves the UDP checksum to a network card
//!   that does not exist. The field then has the sum of the pseudo header only.
//! - The lengths in the two headers may contradict each other.
//! - Fragments are neither read nor written. A client without an address may be unable to
//!   reassemble them.

use server_wire::BOOTP_PORT_SERVER;
use std::net::{Ipv4Addr, SocketAddrV4};

/// The length of an IPv4 header without options, in octets (RFC 791 section 3.1).
const IP_HEADER_LEN: usize = 20;
/// The length of a UDP header in octets (RFC 768).
pub(crate) const UDP_HEADER_LEN: usize = 8;
/// UDP in the field `protocol`.
pub(crate) const PROTOCOL_UDP: u8 = 17;
/// Version 4 and a header of five words.
const VERSION_AND_LEN: u8 = 0x45;
/// The flag "don't fragment", in the field of flags and fragment offset.
const DO_NOT_FRAGMENT: u16 = 0x4000;
/// The flag "more fragments", and the fragment offset. One of them is set in each fragment.
const IS_FRAGMENT: u16 = 0x3fff;
/// The usual number of hops. The client is on the link, so one would be enough.
pub(crate) const TIME_TO_LIVE: u8 = 64;
/// The sum of valid data including its checksum.
const SUM_OF_INTACT: u16 = 0xffff;

/// The UDP datagram in an IP packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UdpDatagram<'p, A = SocketAddrV4> {
    /// The payload.
    pub octets: &'p [u8],
    /// The sender.
    pub source: A,
    /// The recipient.
    pub destination: A,
}

/// Returns the broadcast in this packet to the port of servers. `None` if it is anything else or
/// damaged.
// The source may be 0.0.0.0 (RFC 1542 section 5.1).
pub fn read_broadcast(packet: &[u8]) -> Option<UdpDatagram<'_>> {
    let servers = SocketAddrV4::new(Ipv4Addr::BROADCAST, BOOTP_PORT_SERVER);
    read(packet).filter(|datagram| datagram.destination == servers)
}

/// Returns the UDP datagram in this packet. `None` if it is a fragment, anything else or damaged.
pub fn read(packet: &[u8]) -> Option<UdpDatagram<'_>> {
    let header_len = usize::from(*packet.first()? & 0x0f) * 4;
    let total_len = usize::from(number(packet, 2)?);
    let is_version_4 = packet[0] >> 4 == 4;
    if !is_version_4 || header_len < IP_HEADER_LEN || total_len < header_len + UDP_HEADER_LEN {
        return None;
    }
    // Short Ethernet frames are padded. The padding is cut off.
    let packet = packet.get(..total_len)?;
    let (header, udp) = packet.split_at(header_len);
    let is_whole = number(header, 6)? & IS_FRAGMENT == 0;
    let intact = fold(sum(header)) == SUM_OF_INTACT;
    if header[9] != PROTOCOL_UDP || !is_whole || !intact {
        return None;
    }
    let udp = udp_in(udp)?;
    let (source, destination) = (address(header, 12)?, address(header, 16)?);
    // RFC 768: zero means that there is no checksum.
    if number(udp, 6)? != 0 && !is_checksum_right(&header[12..20], udp) {
        return None;
    }
    let source = SocketAddrV4::new(source, number(udp, 0)?);
    let destination = SocketAddrV4::new(destination, number(udp, 2)?);
    Some(UdpDatagram { octets: &udp[UDP_HEADER_LEN..], source, destination })
}

/// Writes the packet with this payload to the end of `buffer`. Returns false, and writes nothing,
/// if the payload is too long.
pub fn write(buffer: &mut Vec<u8>, from: SocketAddrV4, to: SocketAddrV4, payload: &[u8]) -> bool {
    let Ok(total_len) = u16::try_from(IP_HEADER_LEN + UDP_HEADER_LEN + payload.len()) else {
        return false;
    };
    let start = buffer.len();
    buffer.extend([VERSION_AND_LEN, 0]);
    buffer.extend(total_len.to_be_bytes());
    // RFC 6864 section 4.1: a packet that is never fragmented needs no identification.
    buffer.extend([0, 0]);
    buffer.extend(DO_NOT_FRAGMENT.to_be_bytes());
    buffer.extend([TIME_TO_LIVE, PROTOCOL_UDP, 0, 0]);
    buffer.extend(from.ip().octets());
    buffer.extend(to.ip().octets());
    let checksum = !fold(sum(&buffer[start..]));
    buffer[start + 10..start + 12].copy_from_slice(&checksum.to_be_bytes());
    let udp_len = total_len - IP_HEADER_LEN as u16;
    write_udp(buffer, start + 12, [from.port(), to.port(), udp_len], payload);
    true
}

/// Returns the UDP header and its payload at the start of these octets.
pub(crate) fn udp_in(octets: &[u8]) -> Option<&[u8]> {
    octets.get(..usize::from(number(octets, 4)?)).filter(|udp| udp.len() >= UDP_HEADER_LEN)
}

/// Appends a datagram to an IP header, which ends with the two addresses from `addresses_at` on.
/// `fields` are the source port, the destination port and the length.
pub(crate) fn write_udp(
    buffer: &mut Vec<u8>,
    addresses_at: usize,
    fields: [u16; 3],
    payload: &[u8],
) {
    let udp = buffer.len();
    buffer.extend(fields.map(u16::to_be_bytes).as_flattened());
    buffer.extend([0, 0]);
    buffer.extend_from_slice(payload);
    let pseudo = pseudo_header_sum(&buffer[addresses_at..udp], buffer.len() - udp);
    let checksum = match !fold(pseudo + sum(&buffer[udp..])) {
        // RFC 768: a computed zero is sent as all ones, because zero means that there is no
        // checksum.
        0 => u16::MAX,
        checksum => checksum,
    };
    buffer[udp + 6..udp + 8].copy_from_slice(&checksum.to_be_bytes());
}

/// Returns the checksum of RFC 1071 for a message whose checksum field is zero. For a valid message
/// with its checksum, it returns zero.
pub fn internet_checksum(message: &[u8]) -> u16 {
    !fold(sum(message))
}

/// True if the checksum is right, or left to a network card. In the last case it is the
/// sum of the pseudo header, as the kernel prepares it.
pub(crate) fn is_checksum_right(addresses: &[u8], udp: &[u8]) -> bool {
    let pseudo = pseudo_header_sum(addresses, udp.len());
    let field = u16::from_be_bytes([udp[6], udp[7]]);
    field == fold(pseudo) || fold(pseudo + sum(udp)) == SUM_OF_INTACT
}

fn pseudo_header_sum(addresses: &[u8], udp_len: usize) -> u32 {
    // The length of a datagram fits into 16 bits.
    sum(addresses) + u32::from(PROTOCOL_UDP) + udp_len as u32
}

/// Adds up the words of at most 65,535 octets. These are at most 2^15 words below 2^16, so the sum
/// fits.
fn sum(octets: &[u8]) -> u32 {
    let word = |pair: &[u8]| u32::from(pair[0]) << 8 | pair.get(1).map_or(0, |low| u32::from(*low));
    octets.chunks(2).map(word).sum()
}

/// Adds the carries until none is left.
fn fold(sum: u32) -> u16 {
    let once = (sum & 0xffff) + (sum >> 16);
    // After the second time no bit above 16 is left.
    ((once & 0xffff) + (once >> 16)) as u16
}

pub(crate) fn number(octets: &[u8], at: usize) -> Option<u16> {
    Some(u16::from_be_bytes([*octets.get(at)?, *octets.get(at + 1)?]))
}

fn address(octets: &[u8], at: usize) -> Option<Ipv4Addr> {
    let octets: [u8; 4] = octets.get(at..at + 4)?.try_into().ok()?;
    Some(Ipv4Addr::from(octets))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const SERVER: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(10, 0, 0, 1), 67);
    const CLIENT: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 68);
    const ALL: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::BROADCAST, 67);

    fn packet(from: SocketAddrV4, to: SocketAddrV4, payload: &[u8]) -> Vec<u8> {
        let mut buffer = vec![0xee];
        assert!(write(&mut buffer, from, to, payload));
        buffer.split_off(1)
    }

    fn taken(packet: &[u8]) -> Option<(Vec<u8>, SocketAddrV4)> {
        read_broadcast(packet).map(|datagram| (datagram.octets.to_vec(), datagram.source))
    }

    #[test]
    fn a_reply_is_these_octets() {
        let to = SocketAddrV4::new(Ipv4Addr::new(10, 0, 0, 9), 68);
        // The checksums were computed by hand.
        let expected = [
            0x45, 0, 0, 31, 0, 0, 0x40, 0, 64, 17, 0x26, 0xc5, 10, 0, 0, 1, 10, 0, 0, 9, 0, 67, 0,
            68, 0, 11, 0x86, 0xe5, 0x61, 0x62, 0x03,
        ];
        assert_eq!(packet(SERVER, to, &[0x61, 0x62, 0x03]), expected);
    }

    #[test]
    fn a_packet_that_would_be_too_long_is_not_written() {
        let mut buffer = vec![1];
        assert!(!write(&mut buffer, SERVER, ALL, &[0; 65_508]));
        assert_eq!(buffer, [1]);
        assert!(write(&mut buffer, SERVER, ALL, &[0xff; 65_507]));
        assert_eq!(read(&buffer[1..]).map(|datagram| datagram.octets.len()), Some(65_507));
    }

    // proves [H-11]
    #[test]
    fn broadcasts_to_the_port_of_servers_are_taken_and_nothing_else() {
        let here = SocketAddrV4::new(Ipv4Addr::new(10, 0, 0, 9), 1068);
        let check = |from, to, expected: bool| {
            let expected = expected.then(|| (b"abc".to_vec(), from));
            assert_eq!(taken(&packet(from, to, b"abc")), expected, "{from} {to}");
        };
        check(CLIENT, ALL, true);
        check(here, ALL, true);
        // The kernel's sockets receive these. They would be answered twice.
        check(here, SERVER, false);
        check(CLIENT, SocketAddrV4::new(Ipv4Addr::new(10, 0, 0, 255), 67), false);
        check(CLIENT, SocketAddrV4::new(Ipv4Addr::BROADCAST, 68), false);
    }

    #[test]
    fn damaged_and_foreign_packets_are_not_taken() {
        let intact = packet(CLIENT, ALL, b"abcd");
        let check = |what: &str, change: fn(&mut Vec<u8>), expected: bool| {
            let mut packet = intact.clone();
            change(&mut packet);
            assert_eq!(taken(&packet).is_some(), expected, "{what}");
        };
        /// Corrects the checksum of the IP header.
        fn seal(packet: &mut [u8]) {
            packet[10..12].fill(0);
            let checksum = !fold(sum(&packet[..20]));
            packet[10..12].copy_from_slice(&checksum.to_be_bytes());
        }
        check("as it was", |_| {}, true);
        check("padded by Ethernet", |packet| packet.extend([0; 18]), true);
        check("an octet of the payload", |packet| packet[30] ^= 1, false);
        check("an octet of the IP header", |packet| packet[8] ^= 1, false);
        check("without checksum", |packet| packet[26..28].fill(0), true);
        check("cut off", |packet| packet.truncate(31), false);
        check("IPv6", |packet| packet[0] = 0x65, false);
        check("a header too short", |packet| packet[0] = 0x44, false);
        check("TCP", |packet| (packet[9] = 6, seal(packet)).1, false);
        check("a first fragment", |packet| (packet[6] = 0x20, seal(packet)).1, false);
        check("a later fragment", |packet| (packet[7] = 1, seal(packet)).1, false);
        check("UDP longer than IP", |packet| packet[25] = 13, false);
        check("UDP shorter than its header", |packet| packet[25] = 7, false);
        for len in 0..intact.len() {
            assert_eq!(taken(&intact[..len]), None, "{len}");
        }
    }

    #[test]
    fn a_checksum_that_was_left_to_a_card_is_none() {
        let mut packet = packet(CLIENT, ALL, b"abcd");
        let pseudo = fold(pseudo_header_sum(&packet[12..20], 12));
        packet[26..28].copy_from_slice(&pseudo.to_be_bytes());
        assert_eq!(taken(&packet), Some((b"abcd".to_vec(), CLIENT)));
        packet[27] ^= 1;
        assert_eq!(taken(&packet), None);
    }

    #[test]
    fn options_of_the_ip_header_are_passed_over() {
        let mut packet = packet(CLIENT, ALL, b"abcd");
        packet.splice(20..20, [1, 1, 1, 0]);
        packet[0] = 0x46;
        packet[3] += 4;
        packet[10..12].fill(0);
        let checksum = !fold(sum(&packet[..24]));
        packet[10..12].copy_from_slice(&checksum.to_be_bytes());
        assert_eq!(taken(&packet), Some((b"abcd".to_vec(), CLIENT)));
    }

    proptest! {
        #[test]
        fn no_octets_make_a_packet_that_is_read_otherwise_than_it_is_written(
            octets in prop::collection::vec(any::<u8>(), 0..100),
            changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 0..4),
            extra in prop::collection::vec(any::<u8>(), 0..20),
        ) {
            crate::fuzz::frame(&octets);
            let mut packet = packet(CLIENT, ALL, &octets);
            packet.extend(extra);
            for (place, octet) in changes {
                let place = place.index(packet.len());
                packet[place] = octet;
            }
            crate::fuzz::frame(&packet);
        }
    }
}
