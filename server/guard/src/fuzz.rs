//! The fuzz target of this crate. Its function panics if a check fails, and returns true if the
//! octets are valid.

use crate::netlink_message::{Acknowledgement, messages};
use crate::refused_packet::{RefusedPacket, read_destination, write_report};
use crate::v6::route_message;
use std::net::IpAddr;

/// A name, and a check that returns false if the octets cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The target, by the name of its corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[("refused_packet", refused_packet)];

/// Reads the Ethernet type, the hardware address and the rest of a frame that a subscriber sent.
/// Then reads the same octets as messages of the kernel.
fn refused_packet(octets: &[u8]) -> bool {
    for message in messages(octets) {
        let _ = (
            RefusedPacket::read(&message),
            read_destination(&message),
            route_message::read(&message),
            Acknowledgement::read(&message),
        );
    }
    let Some((&[type_high, type_low, ref hardware @ ..], packet)) = octets.split_first_chunk::<8>()
    else {
        return false;
    };
    let sent = RefusedPacket { interface_index: 7, address: [0; 4].into(), hardware: *hardware };
    let report = write_report(&sent, [type_high, type_low], packet);
    let Some(read) = messages(&report).find_map(|message| RefusedPacket::read(&message)) else {
        return false;
    };
    assert_eq!(read.interface_index, sent.interface_index);
    // The rules compare the octets at these places.
    let (address, hardware) = match type_low {
        0 => (&packet[12..16], &hardware[..]),
        0xdd => (&packet[8..24], &hardware[..]),
        _ => (&packet[14..18], &packet[8..14]),
    };
    let found = match read.address {
        IpAddr::V4(found) => found.octets().to_vec(),
        IpAddr::V6(found) => found.octets().to_vec(),
    };
    assert_eq!((&found[..], &read.hardware[..]), (address, hardware));
    true
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;
