//! The fuzz targets of this crate. Each function panics if a check fails, and returns true if the
//! octets are valid.

use crate::frame::{read, read_broadcast, write};
use crate::{frame, frame6};
use std::net::{Ipv4Addr, SocketAddrV4};

/// A name, and a check that returns false if the octets cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the names of their corpora in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[("frame", frame), ("frame6", frame6)];

/// The destination of a broadcast.
const SERVERS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::BROADCAST, 67);

/// Checks an IPv4 packet as it is, and again with valid checksums, which a fuzzer does not find.
/// Then the same octets are sent as a payload.
pub(crate) fn frame(octets: &[u8]) -> bool {
    arrives(octets);
    arrives(&mended(octets));
    leaves(octets);
    read_broadcast(octets).is_some()
}

/// Checks an IPv6 packet as it is, and again with a checksum that was left to a network card.
fn frame6(octets: &[u8]) -> bool {
    let mut mended = octets.to_vec();
    if let Some(header) = octets.get(..48) {
        let pseudo = [&header[8..40], &[0, frame::PROTOCOL_UDP], &header[44..46]].concat();
        mended[46..48].copy_from_slice(&(!frame::internet_checksum(&pseudo)).to_be_bytes());
    }
    for datagram in [octets, &mended].into_iter().filter_map(frame6::read) {
        let mut again = Vec::new();
        assert!(frame6::write(&mut again, datagram.source, datagram.destination, datagram.octets));
        assert!(again.len() <= octets.len());
        assert_eq!(frame6::read(&again), Some(datagram));
    }
    frame6::read(octets).is_some()
}

/// Checks that the parsed payload is part of the packet, and survives being written and parsed
/// again.
fn arrives(packet: &[u8]) {
    let Some(datagram) = read(packet) else { return };
    assert!(
        packet.as_ptr_range().contains(&datagram.octets.as_ptr()) || datagram.octets.is_empty()
    );
    assert!(datagram.octets.len() + 28 <= packet.len());
    let mut again = Vec::new();
    assert!(write(&mut again, datagram.source, datagram.destination, datagram.octets));
    let read_again = read(&again).expect("an own packet is valid");
    assert_eq!(read_again, datagram);
}

/// Checks that any payload can be written and parsed again.
fn leaves(payload: &[u8]) {
    let source = SocketAddrV4::new(Ipv4Addr::new(10, 0, 0, 1), 68);
    let mut packet = Vec::new();
    assert!(write(&mut packet, source, SERVERS, payload));
    assert_eq!(read(&packet).map(|datagram| datagram.octets), Some(payload));
}

/// Returns the packet with a valid checksum of its IP header, and without one of UDP (RFC 768).
fn mended(packet: &[u8]) -> Vec<u8> {
    let mut packet = packet.to_vec();
    let header_len = packet.first().map_or(0, |first| usize::from(first & 0x0f) * 4);
    if header_len < 20 || packet.len() < header_len + 8 {
        return packet;
    }
    packet[10..12].fill(0);
    let words =
        packet[..header_len].chunks(2).map(|pair| u64::from(pair[0]) << 8 | u64::from(pair[1]));
    // RFC 1071: the sum modulo 2^16 - 1. A header of zeros would be an exception, but its version
    // is not 4.
    let sum = words.sum::<u64>() % 0xffff;
    packet[10..12].copy_from_slice(&(!(sum as u16)).to_be_bytes());
    packet[header_len + 6..header_len + 8].fill(0);
    packet
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;
