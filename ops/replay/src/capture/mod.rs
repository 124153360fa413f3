//! Extracts the DHCP datagrams from a capture file.

mod file;
mod fragments;
mod frame;

pub use file::CaptureError;

use crate::limits::REPLY_WAIT_MILLIS;
use crate::skipped::{Skip, Skipped};
use etherparse::{IpNumber, UdpSlice};
use file::{CaptureFile, Record};
use fragments::Fragments;
use frame::IpPacket;
use replication_ledger::{HardwareAddress, Timestamp};
use server_wire::{BOOTP_PORT_SERVER, v6};
use std::io::Read;
use std::net::{IpAddr, SocketAddr};

/// A UDP datagram from or to a DHCP server port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Datagram {
    /// The number of its last packet, counted from 1 as in Wireshark.
    pub(crate) packet: u64,
    pub(crate) time: Timestamp,
    /// Identifies the capture interface and the VLAN.
    pub(crate) interface: u64,
    /// The source address of the frame.
    pub(crate) sender: Option<HardwareAddress>,
    pub(crate) source: SocketAddr,
    pub(crate) destination: SocketAddr,
    pub(crate) payload: Vec<u8>,
}

/// A pcap or pcapng file that is being read.
pub struct Capture<R: Read> {
    file: CaptureFile<R>,
    fragments: Fragments,
    /// The first datagram, which is read early for its time.
    first: Option<Datagram>,
    has_ended: bool,
    pub(crate) start: Timestamp,
    /// The time of the last packet.
    pub(crate) time: Timestamp,
    pub(crate) packets: u64,
    pub(crate) skipped: Skipped,
}

impl<R: Read> Capture<R> {
    /// Reads the file up to its first DHCP message.
    ///
    /// # Errors
    /// The file is unreadable, damaged or of another format.
    pub fn open(reader: R) -> Result<Self, CaptureError> {
        let mut capture = Capture {
            file: CaptureFile::open(reader)?,
            fragments: Fragments::default(),
            first: None,
            has_ended: false,
            start: Timestamp(0),
            time: Timestamp(0),
            packets: 0,
            skipped: Skipped::default(),
        };
        capture.first = capture.next_datagram()?;
        capture.start = capture.time;
        Ok(capture)
    }

    pub(crate) fn next_datagram(&mut self) -> Result<Option<Datagram>, CaptureError> {
        let mut found = self.first.take();
        while found.is_none() && !self.has_ended {
            found = self.read_record()?.unwrap_or_else(|skip| {
                self.skipped.add(skip);
                None
            });
        }
        if found.is_none() {
            self.fragments.abandon_all(&mut self.skipped);
        }
        Ok(found)
    }

    fn read_record(&mut self) -> Result<Result<Option<Datagram>, Skip>, CaptureError> {
        let record = self.file.next_record(self.packets)?;
        self.has_ended = matches!(record, Record::Truncated | Record::End);
        self.packets += u64::from(matches!(record, Record::Frame(_) | Record::Invalid));
        let frame = match record {
            Record::Frame(frame) => frame,
            Record::Invalid => return Ok(Err(Skip::Malformed)),
            Record::Truncated => return Ok(Err(Skip::EndOfFile)),
            Record::Metadata | Record::End => return Ok(Ok(None)),
        };
        let time = frame.time.unwrap_or(self.time);
        if time.0 + REPLY_WAIT_MILLIS < std::mem::replace(&mut self.time, time).0 {
            return Ok(Err(Skip::OutOfOrder));
        }
        Ok(frame::decode(&frame).and_then(|packet| {
            let is_first = packet.fragment.is_none_or(|fragment| fragment.offset.value() == 0);
            let is_dhcp = is_first && has_dhcp_port(&packet, packet.payload);
            match (packet.protocol, packet.fragment) {
                (IpNumber::TCP, _) if is_dhcp => Err(Skip::Tcp),
                (IpNumber::UDP, _) if packet.is_truncated && is_dhcp => Err(Skip::SnapLength),
                (IpNumber::UDP, _) if packet.is_truncated => Err(Skip::NotDhcp),
                (IpNumber::UDP, None) => udp(&packet, packet.payload, self.packets, time).map(Some),
                (IpNumber::UDP, Some(fragment)) => {
                    let whole = self.fragments.add(&packet, fragment, time, &mut self.skipped)?;
                    whole.map(|payload| udp(&packet, &payload, self.packets, time)).transpose()
                }
                _ => Err(Skip::NotDhcp),
            }
        }))
    }
}

/// Checksums are not verified: with offloading, those of outgoing packets are wrong in a capture.
fn udp(
    packet: &IpPacket<'_>,
    bytes: &[u8],
    number: u64,
    time: Timestamp,
) -> Result<Datagram, Skip> {
    if !has_dhcp_port(packet, bytes) {
        return Err(Skip::NotDhcp);
    }
    let udp = UdpSlice::from_slice(bytes).map_err(|_| Skip::Malformed)?;
    Ok(Datagram {
        packet: number,
        time,
        interface: packet.interface,
        sender: packet.sender,
        source: SocketAddr::new(packet.source, udp.source_port()),
        destination: SocketAddr::new(packet.destination, udp.destination_port()),
        payload: udp.payload().to_vec(),
    })
}

/// True if a UDP or TCP header has the server port of the packet's family.
fn has_dhcp_port(packet: &IpPacket<'_>, header: &[u8]) -> bool {
    let port = match packet.source {
        IpAddr::V4(_) => BOOTP_PORT_SERVER,
        IpAddr::V6(_) => v6::PORT_SERVER,
    };
    header.chunks(2).take(2).any(|bytes| bytes == port.to_be_bytes())
}
