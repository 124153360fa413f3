//! Writes frames and capture files.

use etherparse::PacketBuilder;
use std::net::{IpAddr, SocketAddr};

pub(super) const START_SECONDS: u64 = 1_800_000_000;
pub(super) const ETHERNET: u32 = 1;

/// Returns an IP packet.
pub(super) fn udp(source: &str, destination: &str, payload: &[u8]) -> Vec<u8> {
    let [source, destination] =
        [source, destination].map(|text| text.parse::<SocketAddr>().unwrap());
    let builder = match (source.ip(), destination.ip()) {
        (IpAddr::V4(from), IpAddr::V4(to)) => PacketBuilder::ipv4(from.octets(), to.octets(), 64),
        (IpAddr::V6(from), IpAddr::V6(to)) => PacketBuilder::ipv6(from.octets(), to.octets(), 64),
        _ => panic!("the families differ"),
    };
    let mut packet = Vec::new();
    builder.udp(source.port(), destination.port()).write(&mut packet, payload).unwrap();
    packet
}

pub(super) fn ether_type(packet: &[u8]) -> [u8; 2] {
    if packet[0] >> 4 == 4 { [0x08, 0x00] } else { [0x86, 0xdd] }
}

/// Puts an IP packet into an Ethernet frame with these VLAN tags.
pub(super) fn ethernet(tags: &[u8], packet: &[u8]) -> Vec<u8> {
    [&[2; 12], tags, &ether_type(packet), packet].concat()
}

/// Splits an IP packet into two fragments.
pub(super) fn fragments(packet: &[u8]) -> [Vec<u8>; 2] {
    const FIRST_LEN: u16 = 48;
    let is_ipv4 = packet[0] >> 4 == 4;
    let (header, payload) = packet.split_at(if is_ipv4 { 20 } else { 40 });
    let (first, second) = payload.split_at(FIRST_LEN.into());
    [(first, 0, 1), (second, FIRST_LEN, 0)].map(|(data, offset, more): (_, u16, u16)| {
        let (mut header, len) = (header.to_vec(), data.len() as u16);
        if is_ipv4 {
            header[2..4].copy_from_slice(&(20 + len).to_be_bytes());
            header[6..8].copy_from_slice(&((more << 13) | (offset / 8)).to_be_bytes());
        } else {
            header[4..6].copy_from_slice(&(8 + len).to_be_bytes());
            header[6] = 44;
            header.extend([&[17, 0], &(offset | more).to_be_bytes()[..], &[0, 0, 0, 7]].concat());
        }
        [&header, data].concat()
    })
}

/// IP packets with their times.
#[derive(Clone, Default)]
pub(super) struct Recording {
    pub(super) packets: Vec<(u64, Vec<u8>)>,
    millis: u64,
}

impl Recording {
    pub(super) fn add(&mut self, packet: Vec<u8>) -> &mut Self {
        self.packets.push((START_SECONDS * 1000 + self.millis, packet));
        self.millis += 1;
        self
    }

    pub(super) fn wait(&mut self, seconds: u64) -> &mut Self {
        self.millis += seconds * 1000;
        self
    }

    pub(super) fn pcap(&self) -> Vec<u8> {
        self.pcap_of(ETHERNET, |packet| vec![ethernet(&[], packet)])
    }

    /// `frames` returns the frames for one packet.
    pub(super) fn pcap_of(
        &self,
        link_type: u32,
        frames: impl Fn(&[u8]) -> Vec<Vec<u8>>,
    ) -> Vec<u8> {
        let header = [0xa1b2_c3d4, 0x0004_0002, 0, 0, 65_535, link_type];
        let mut file = header.map(u32::to_le_bytes).concat();
        for (millis, packet) in &self.packets {
            for frame in frames(packet) {
                let (seconds, micros, len) =
                    (millis / 1000, millis % 1000 * 1000, frame.len() as u64);
                file.extend([seconds, micros, len, len].map(|n| (n as u32).to_le_bytes()).concat());
                file.extend(frame);
            }
        }
        file
    }

    /// Returns a big-endian file with an Ethernet and a raw interface, which take turns.
    pub(super) fn pcapng(&self) -> Vec<u8> {
        let block = |block_type: u32, words: &[u32], data: &[u8]| {
            let mut body = Vec::from_iter(words.iter().flat_map(|word| word.to_be_bytes()));
            body.extend(data);
            body.resize(body.len().next_multiple_of(4), 0);
            let len = (body.len() as u32 + 12).to_be_bytes();
            [&block_type.to_be_bytes()[..], &len, &body, &len].concat()
        };
        let mut file = block(0x0a0d_0d0a, &[0x1a2b_3c4d, 1 << 16, u32::MAX, u32::MAX], &[]);
        file.extend(block(1, &[ETHERNET << 16, 0], &[]));
        file.extend(block(1, &[101 << 16, 0], &[]));
        file.extend(block(0x7777, &[], b"an unknown block"));
        for (interface, (millis, packet)) in [0, 1].into_iter().cycle().zip(&self.packets) {
            let frame = if interface == 0 { ethernet(&[], packet) } else { packet.clone() };
            let (micros, len) = (millis * 1000, frame.len() as u32);
            let words = [interface, (micros >> 32) as u32, micros as u32, len, len];
            file.extend(block(6, &words, &frame));
        }
        file
    }
}
