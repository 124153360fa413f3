//! Reads the frames of a pcap or pcapng file.

use pcap_file::pcap::{PcapReadError, PcapReader, PcapTsResolution};
use pcap_file::pcapng::blocks::{ENHANCED_PACKET_BLOCK, PACKET_BLOCK, SIMPLE_PACKET_BLOCK};
use pcap_file::pcapng::{Block, PcapNgReadError, PcapNgReader};
use replication_ledger::Timestamp;
use std::borrow::Cow;
use std::cell::Cell;
use std::io::{self, Chain, Cursor, ErrorKind, Read};
use std::rc::Rc;
use std::time::Duration;
use thiserror::Error;

const PCAPNG_MAGIC: [u8; 4] = [0x0a, 0x0d, 0x0d, 0x0a];
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];
/// The upper bits of a pcap file's link type describe the frame check sequence.
const LINK_TYPE_MASK: u32 = 0xffff;
/// Capture tools limit a packet to 256 KiB, so a record that exceeds this size is damaged.
const RECORD_LEN_MAX: usize = 2 << 20;

/// The reason why a capture cannot be read.
#[derive(Debug, Error)]
pub enum CaptureError {
    /// Reading has failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The file has another format.
    #[error("not a pcap or pcapng file; create one with `tcpdump -w FILE`")]
    Format,
    /// The file is compressed.
    #[error("the file is compressed; use `zcat FILE | leasehold replay - ...`")]
    Compressed,
    /// The structure of the file is broken before its end.
    #[error(
        "the file is damaged after packet {packets}; extract the readable part with \
         `tcpdump -r FILE -c {packets} -w part.pcap`"
    )]
    Damaged {
        /// The number of readable packets.
        packets: u64,
    },
}

pub(super) struct Frame<'a> {
    /// `None` for a Simple Packet Block.
    pub(super) time: Option<Timestamp>,
    pub(super) link_type: u32,
    pub(super) interface: u32,
    pub(super) bytes: Cow<'a, [u8]>,
}

pub(super) enum Record<'a> {
    Frame(Frame<'a>),
    /// A packet record with invalid fields. The next record is readable.
    Invalid,
    /// A pcapng block without a packet.
    Metadata,
    /// The file ends within a record.
    Truncated,
    End,
}

/// The library reports an oversized record like the end of the file. This tells them apart.
struct WatchedReader<R> {
    reader: R,
    has_ended: Rc<Cell<bool>>,
}

impl<R: Read> Read for WatchedReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.reader.read(buffer)?;
        self.has_ended.set(len == 0);
        Ok(len)
    }
}

type Source<R> = WatchedReader<Chain<Cursor<[u8; 4]>, R>>;

enum Format<R: Read> {
    Pcap(PcapReader<Source<R>>),
    PcapNg(PcapNgReader<Source<R>>),
}

pub(super) struct CaptureFile<R: Read> {
    format: Format<R>,
    has_ended: Rc<Cell<bool>>,
}

impl<R: Read> CaptureFile<R> {
    pub(super) fn open(mut reader: R) -> Result<Self, CaptureError> {
        let mut magic = [0; 4];
        reader.read_exact(&mut magic).map_err(|error| match error.kind() {
            ErrorKind::UnexpectedEof => CaptureError::Format,
            _ => error.into(),
        })?;
        if magic.starts_with(&GZIP_MAGIC) {
            return Err(CaptureError::Compressed);
        }
        let has_ended = Rc::new(Cell::new(false));
        let source = WatchedReader {
            reader: Cursor::new(magic).chain(reader),
            has_ended: has_ended.clone(),
        };
        let format = match magic {
            PCAPNG_MAGIC => {
                PcapNgReader::with_capacity(source, RECORD_LEN_MAX).ok().map(Format::PcapNg)
            }
            _ => PcapReader::with_capacity(source, RECORD_LEN_MAX).ok().map(Format::Pcap),
        };
        Ok(CaptureFile { format: format.ok_or(CaptureError::Format)?, has_ended })
    }

    /// `packets` is the number of packets so far, for error messages.
    pub(super) fn next_record(&mut self, packets: u64) -> Result<Record<'_>, CaptureError> {
        let record = match &mut self.format {
            Format::Pcap(reader) => next_pcap(reader),
            Format::PcapNg(reader) => next_pcapng(reader),
        };
        record.or_else(|error| match error {
            Some(error) if error.kind() != ErrorKind::UnexpectedEof => Err(error.into()),
            Some(_) if self.has_ended.get() => Ok(Record::Truncated),
            _ => Err(CaptureError::Damaged { packets }),
        })
    }
}

/// The error is `None` for an invalid structure.
type Parsed<'a> = Result<Record<'a>, Option<io::Error>>;

fn next_pcap<R: Read>(reader: &mut PcapReader<R>) -> Parsed<'_> {
    let header = reader.header();
    // Raw packets, because merged files often have packets beyond the header's snap length.
    let packet = match reader.next_raw_packet() {
        None => return Ok(Record::End),
        Some(Ok(packet)) => packet,
        Some(Err(PcapReadError::Io(error))) => return Err(Some(error)),
        Some(Err(_)) => return Err(None),
    };
    let fraction = match header.ts_resolution {
        PcapTsResolution::MicroSecond => Duration::from_micros(packet.ts_frac.into()),
        PcapTsResolution::NanoSecond => Duration::from_nanos(packet.ts_frac.into()),
    };
    Ok(Record::Frame(Frame {
        time: Some(timestamp(Duration::from_secs(packet.ts_sec.into()) + fraction)),
        link_type: u32::from(header.datalink) & LINK_TYPE_MASK,
        interface: 0,
        bytes: packet.data,
    }))
}

fn next_pcapng<R: Read>(reader: &mut PcapNgReader<R>) -> Parsed<'_> {
    // Raw blocks, so that an invalid block of another type does not end the file.
    let (block, state) = match reader.next_raw_block() {
        None => return Ok(Record::End),
        Some(Ok(found)) => found,
        Some(Err(PcapNgReadError::Io(error))) => return Err(Some(error)),
        Some(Err(_)) => return Err(None),
    };
    if ![ENHANCED_PACKET_BLOCK, PACKET_BLOCK, SIMPLE_PACKET_BLOCK].contains(&block.type_) {
        return Ok(Record::Metadata);
    }
    let (time, interface, bytes) = match block.try_into_block(state) {
        Ok(Block::EnhancedPacket(block)) => (Some(block.timestamp), block.interface_id, block.data),
        Ok(Block::Packet(block)) => (Some(block.timestamp), block.interface_id.into(), block.data),
        Ok(Block::SimplePacket(block)) => (None, 0, block.data),
        _ => return Ok(Record::Invalid),
    };
    let Some(description) = state.interfaces().get(interface as usize) else {
        return Ok(Record::Invalid);
    };
    let link_type = description.linktype.into();
    Ok(Record::Frame(Frame { time: time.map(timestamp), link_type, interface, bytes }))
}

/// Limits the time to the range of pcap, so that adding a lease time cannot overflow.
fn timestamp(since_1970: Duration) -> Timestamp {
    let seconds = since_1970.as_secs().min(u32::MAX.into());
    Timestamp::from_seconds(seconds).plus_millis(since_1970.subsec_millis().into())
}
