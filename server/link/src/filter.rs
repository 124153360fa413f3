//! The programs by which the kernel selects the packets of a packet socket (classic BPF).

use crate::frame6::{self, ALL_AGENTS, ALL_SERVERS};
use crate::interfaces::ETHERNET;
use crate::packet_socket::{ETHERTYPE_IPV4, ETHERTYPE_IPV6, PacketSocket, Wanted};
use nix::libc;
use server_wire::{BOOTP_PORT_CLIENT, BOOTP_PORT_SERVER, v6};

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
/// The ARPHRD type of the interface.
const INTERFACE_TYPE: u32 = PROTOCOL + 28;
/// The number and priority of the VLAN. Before Linux 6.2 it stays when the tag is removed.
const VLAN_TAG: u32 = PROTOCOL + 44;
/// 0 if the frame has no tag.
const HAS_VLAN_TAG: u32 = PROTOCOL + 48;
/// PACKET_HOST is 0, and PACKET_BROADCAST is 1. Higher types are multicasts, frames for other
/// hosts, and outgoing frames.
const PACKET_BROADCAST: u32 = 1;
const PACKET_MULTICAST: u32 = 2;
const PACKET_OUTGOING: u32 = 4;
/// A jump to the end of the filter, where the packet is accepted or refused.
const TAKE: u8 = 254;
const REFUSE: u8 = 255;

/// Refuses a frame of a VLAN. Before the interface of the VLAN gets it, only its tag shows that it
/// is not for this one.
const UNTAGGED: [Instruction; 4] = [
    (LOAD_WORD, 0, 0, HAS_VLAN_TAG),
    (IS_EQUAL, 2, 0, 0),
    (LOAD_WORD, 0, 0, VLAN_TAG),
    (HAS_BITS, REFUSE, 0, 0x0fff),
];

/// Returns the program that selects packets in the kernel.
pub(crate) fn filter(index: u32, wanted: Wanted) -> Vec<Instruction> {
    let (ethertype, tests) = match wanted {
        Wanted::Broadcasts | Wanted::DhcpTraffic => {
            (ETHERTYPE_IPV4, ipv4(wanted, BOOTP_PORT_SERVER))
        }
        Wanted::Replies => (ETHERTYPE_IPV4, ipv4(wanted, BOOTP_PORT_CLIENT)),
        Wanted::Multicasts6 | Wanted::DhcpTraffic6 => (ETHERTYPE_IPV6, ipv6(wanted)),
    };
    let mut program = vec![(LOAD_WORD, 0, 0, PROTOCOL), (IS_EQUAL, 0, REFUSE, ethertype.into())];
    program.extend(match index {
        PacketSocket::ALL_BUT_ETHERNET => {
            [(LOAD_WORD, 0, 0, INTERFACE_TYPE), (IS_EQUAL, REFUSE, 0, ETHERNET.into())]
        }
        // Frames of a VLAN on top of this interface also arrive here, with the number of the VLAN's
        // interface.
        _ => [(LOAD_WORD, 0, 0, INTERFACE_INDEX), (IS_EQUAL, 0, REFUSE, index)],
    });
    program.extend(tests);
    program.extend([(RETURN, 0, 0, u32::MAX), (RETURN, 0, 0, 0)]);
    with_jumps(program)
}

fn ipv6(wanted: Wanted) -> Vec<Instruction> {
    let mut program = vec![
        (LOAD_OCTET, 0, 0, 6),
        (IS_EQUAL, 0, REFUSE, libc::IPPROTO_UDP as u32),
        (LOAD_HALF, 0, 0, frame6::IP_HEADER_LEN as u32 + 2),
        (IS_EQUAL, 0, REFUSE, v6::PORT_SERVER.into()),
        (LOAD_WORD, 0, 0, PACKET_TYPE),
        (IS_ABOVE, REFUSE, 0, PACKET_MULTICAST),
    ];
    if wanted == Wanted::DhcpTraffic6 {
        program.extend(UNTAGGED);
        return program;
    }
    // The two groups differ in their first and last words, and have zeros between them.
    for at in [28, 32] {
        program.extend([(LOAD_WORD, 0, 0, at), (IS_EQUAL, 0, REFUSE, 0)]);
    }
    for (group, otherwise) in [(ALL_AGENTS, 2), (ALL_SERVERS, REFUSE)] {
        let (first, last) = ((group.to_bits() >> 96) as u32, group.to_bits() as u32);
        program.extend([(LOAD_WORD, 0, 0, 24), (IS_EQUAL, 0, otherwise, first)]);
        program.extend([(LOAD_WORD, 0, 0, 36), (IS_EQUAL, TAKE, REFUSE, last)]);
    }
    program
}

fn ipv4(wanted: Wanted, port: u16) -> Vec<Instruction> {
    let mut program = vec![
        (LOAD_OCTET, 0, 0, 9),
        (IS_EQUAL, 0, REFUSE, libc::IPPROTO_UDP as u32),
        (LOAD_HALF, 0, 0, 6),
        (HAS_BITS, REFUSE, 0, 0x3fff),
        (LOAD_HEADER_LEN, 0, 0, 0),
        (LOAD_WORD, 0, 0, PACKET_TYPE),
    ];
    if wanted == Wanted::DhcpTraffic {
        program.extend(UNTAGGED);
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
    program.extend([(LOAD_HALF_BEHIND_X, 0, 0, 2), (IS_EQUAL, TAKE, REFUSE, port.into())]);
    program
}

/// Replaces [`TAKE`] and [`REFUSE`] by the distances to the last two instructions.
fn with_jumps(mut program: Vec<Instruction>) -> Vec<Instruction> {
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
                LOAD_WORD if k == PROTOCOL && packet[0] >> 4 == 6 => Some(ETHERTYPE_IPV6.into()),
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

    // proves [V-02]
    #[test]
    fn a_server_takes_ipv6_packets_to_its_two_groups() {
        let cases = [
            ("[ff02::1:2]:547", PACKET_MULTICAST, [true, true]),
            ("[ff05::1:3]:547", PACKET_MULTICAST, [true, true]),
            ("[ff02::1:3]:547", PACKET_MULTICAST, [false, true]),
            ("[ff02:0:1::1:2]:547", PACKET_MULTICAST, [false, true]),
            ("[2001:db8::1]:547", 0, [false, true]),
            ("[ff02::1:2]:546", PACKET_MULTICAST, [false, false]),
            ("[ff02::1:2]:547", PACKET_OUTGOING, [false, false]),
        ];
        for (to, packet_type, expected) in cases {
            let [from, to] = ["[fe80::9]:546", to].map(|text| text.parse().expect("an address"));
            let mut packet = Vec::new();
            assert!(frame6::write(&mut packet, from, to, b"abc"));
            let wanted = [Wanted::Multicasts6, Wanted::DhcpTraffic6];
            assert_eq!(wanted.map(|it| passes(it, &packet, packet_type, 7)), expected, "{to}");
            assert!(!passes(Wanted::DhcpTraffic, &packet, packet_type, 7));
            assert!(!is_taken(Wanted::DhcpTraffic6, &packet, packet_type, 7, Some(100)));
        }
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
