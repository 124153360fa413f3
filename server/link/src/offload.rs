//! Finds out whether a datagram with `UDP_SEGMENT` is divided before it leaves this machine.
//!
//! The kernel leaves that to a device that offers `tx-udp-segmentation`. A network card does it. A
//! virtual device, such as a veth or virtio, hands the whole datagram on. A packet socket behind it,
//! as ISC dhcrelay has one, then reads one message instead of many.

use crate::interfaces::interfaces;
use nix::libc;
use std::io;
use std::net::{Ipv4Addr, UdpSocket};
use std::os::fd::AsRawFd;

/// Commands of `SIOCETHTOOL` (linux/ethtool.h).
const GET_DRIVER: u32 = 0x03;
const GET_NAMES: u32 = 0x1b;
const GET_NAMES_LEN: u32 = 0x37;
const GET_FEATURES: u32 = 0x3a;
/// The set with the names of features.
const FEATURE_NAMES: u32 = 4;
/// The octets of each name in an answer.
const NAME_LEN: usize = 32;
/// The most features that an answer has room for. Linux 6 has 64.
const FEATURES_MAX: usize = 256;
const ANSWER_LEN: usize = 12 + FEATURES_MAX * NAME_LEN;
/// Positions in the answer to [`GET_DRIVER`].
const DRIVER_AT: usize = 4;
const BUS_AT: usize = 4 + 3 * NAME_LEN;

const FEATURE: &[u8] = b"tx-udp-segmentation";
/// The drivers that send through other interfaces, and through nothing else.
const STACKED: [&[u8]; 4] = [b"802.1Q VLAN Support", b"bonding", b"bridge", b"vrf"];

/// Returns the name of an interface that may hand such a datagram on undivided, if one is up.
///
/// # Errors
/// The kernel does not list the interfaces.
pub fn undividing_interface() -> io::Result<Option<String>> {
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    let mut up = interfaces()?.into_iter().filter(|(name, it)| it.is_up && name != "lo");
    Ok(up.find(|(name, _)| divides(&socket, name) != Some(true)).map(|(name, _)| name))
}

/// `None` if the kernel does not tell.
fn divides(socket: &UdpSocket, interface: &str) -> Option<bool> {
    let ask = |request: &[u32]| ethtool(socket, interface, request);
    let is_known =
        |answer: Vec<u8>| is_card_or_stacked(text(&answer[DRIVER_AT..]), text(&answer[BUS_AT..]));
    if ask(&[GET_DRIVER]).is_some_and(is_known) {
        return Some(true);
    }
    let mask = (1_u64 << FEATURE_NAMES).to_ne_bytes();
    let names_len = number(&ask(&[GET_NAMES_LEN, 0, number(&mask, 0), number(&mask, 1)])?, 4);
    if names_len as usize > FEATURES_MAX {
        return None;
    }
    let names = ask(&[GET_NAMES, FEATURE_NAMES, names_len])?;
    let Some(bit) = names[12..].chunks(NAME_LEN).position(|name| text(name) == FEATURE) else {
        return Some(true);
    };
    // Each 32 features have four numbers, of which the third has the active ones.
    let features = ask(&[GET_FEATURES, names_len.div_ceil(32)])?;
    Some(number(&features, 2 + bit / 32 * 4 + 2) & 1 << (bit % 32) == 0)
}

fn is_card_or_stacked(driver: &[u8], bus: &[u8]) -> bool {
    // A PCI address looks like 0000:03:00.1.
    STACKED.contains(&driver) || (bus.contains(&b':') && driver != b"virtio_net")
}

fn text(field: &[u8]) -> &[u8] {
    field[..NAME_LEN].split(|octet| *octet == 0).next().unwrap_or_default()
}

fn number(answer: &[u8], position: usize) -> u32 {
    u32::from_ne_bytes(answer.as_chunks().0[position])
}

#[expect(unsafe_code, reason = "no crate here has SIOCETHTOOL")]
fn ethtool(socket: &UdpSocket, interface: &str, request: &[u32]) -> Option<Vec<u8>> {
    let mut answer: Vec<u8> = request.iter().flat_map(|number| number.to_ne_bytes()).collect();
    answer.resize(ANSWER_LEN, 0);
    let mut ifr_name = [0; libc::IFNAMSIZ];
    for (place, octet) in ifr_name[..libc::IFNAMSIZ - 1].iter_mut().zip(interface.bytes()) {
        *place = octet as libc::c_char;
    }
    let ifr_ifru = libc::__c_anonymous_ifr_ifru { ifru_data: answer.as_mut_ptr().cast() };
    let mut call = libc::ifreq { ifr_name, ifr_ifru };
    // SAFETY: the longest answer is that with the names, whose number `divides` has checked.
    let result = unsafe { libc::ioctl(socket.as_raw_fd(), libc::SIOCETHTOOL, &raw mut call) };
    (result == 0).then_some(answer)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_cards_and_what_stands_on_them_are_trusted() {
        assert!(is_card_or_stacked(b"ice", b"0000:03:00.1"));
        assert!(is_card_or_stacked(b"bonding", b""));
        assert!(!is_card_or_stacked(b"virtio_net", b"0000:00:03.0"));
        assert!(!is_card_or_stacked(b"veth", b""));
        assert!(!is_card_or_stacked(b"tun", b"tap"));
    }

    #[test]
    fn an_interface_that_is_gone_is_unknown() {
        let socket = UdpSocket::bind("127.0.0.1:0").expect("loopback");
        assert_eq!(divides(&socket, "no-such-thing"), None);
        assert!(divides(&socket, "lo").is_some());
    }
}
