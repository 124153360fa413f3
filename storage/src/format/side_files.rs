//! The bytes of spares, and of the files beside the databases of the log and of the history. Each has a version (1 byte),
//! its content, and a CRC-32C of both. Older releases ignore them.

use bytes::{Buf, BufMut, Bytes};
use std::collections::BTreeMap;

const VERSION: u8 = 1;

/// The marks of a log, by their keys.
pub type Marks = BTreeMap<String, Bytes>;

/// The least that the log's database must contain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// RocksDB's sequence number of a write that was synced.
    pub(crate) sequence: u64,
    /// The oldest write-ahead log that the manifest needed. An older manifest needs an older one.
    pub(crate) oldest_wal: u64,
    /// The journal may have records that no other disk has.
    pub(crate) has_journal: bool,
}

impl Stamp {
    /// Encodes the stamp. The length is always the same, so a file can be overwritten in place.
    pub(crate) fn encode(self) -> Vec<u8> {
        sealed(|bytes| {
            bytes.put_u64(self.sequence);
            bytes.put_u64(self.oldest_wal);
            bytes.put_u8(u8::from(self.has_journal));
        })
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Stamp> {
        let mut content = unsealed(bytes)?;
        let (sequence, oldest_wal) = (content.try_get_u64().ok()?, content.try_get_u64().ok()?);
        Some(Stamp { sequence, oldest_wal, has_journal: content != [0] })
    }
}

/// The least that the history's database must contain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct HistoryStamp {
    /// RocksDB's sequence number of a write that was synced.
    pub(crate) synced: u64,
    /// The same for a write that the log does not repeat after a start.
    pub(crate) needed: u64,
    /// The number of the manifest, and the length up to which it was synced.
    pub(crate) manifest: (u64, u64),
}

impl HistoryStamp {
    /// Encodes the stamp. The length is always the same.
    pub(crate) fn encode(self) -> Vec<u8> {
        let numbers = [self.synced, self.needed, self.manifest.0, self.manifest.1];
        sealed(|bytes| numbers.into_iter().for_each(|number| bytes.put_u64(number)))
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<HistoryStamp> {
        let mut content = unsealed(bytes)?;
        let mut next = || content.try_get_u64().ok();
        Some(HistoryStamp { synced: next()?, needed: next()?, manifest: (next()?, next()?) })
    }
}

/// Encodes keys and values, each with its length (u64) before it.
pub(crate) fn encode_marks(marks: &Marks) -> Vec<u8> {
    sealed(|bytes| {
        for part in marks.iter().flat_map(|(key, value)| [key.as_bytes(), value]) {
            bytes.put_u64(part.len() as u64);
            bytes.put_slice(part);
        }
    })
}

pub(crate) fn decode_marks(bytes: &[u8]) -> Option<Marks> {
    let (mut content, mut marks) = (unsealed(bytes)?, Marks::new());
    while !content.is_empty() {
        let key = std::str::from_utf8(part(&mut content)?).ok()?.to_owned();
        marks.insert(key, Bytes::copy_from_slice(part(&mut content)?));
    }
    Some(marks)
}

pub(crate) fn encode_spare(text: &str) -> Vec<u8> {
    sealed(|bytes| bytes.put_slice(text.as_bytes()))
}

pub(crate) fn decode_spare(bytes: &[u8]) -> Option<String> {
    String::from_utf8(unsealed(bytes)?.to_vec()).ok()
}

fn part<'a>(content: &mut &'a [u8]) -> Option<&'a [u8]> {
    let len = usize::try_from(content.try_get_u64().ok()?).ok()?;
    content.split_off(..len)
}

fn sealed(write: impl FnOnce(&mut Vec<u8>)) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(32);
    bytes.push(VERSION);
    write(&mut bytes);
    bytes.put_u32(crc32c::crc32c(&bytes));
    bytes
}

fn unsealed(bytes: &[u8]) -> Option<&[u8]> {
    let (content, checksum) = bytes.split_last_chunk()?;
    let is_intact = crc32c::crc32c(content) == u32::from_be_bytes(*checksum);
    content.strip_prefix(&[VERSION]).filter(|_| is_intact)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn damaged(bytes: &[u8]) -> impl Iterator<Item = Vec<u8>> {
        (0..bytes.len()).flat_map(|at| {
            let mut flipped = bytes.to_vec();
            flipped[at] ^= 1;
            [flipped, bytes[..at].to_vec()]
        })
    }

    #[test]
    fn both_files_are_read_back_unless_they_are_damaged() {
        let stamp = Stamp { sequence: 9, oldest_wal: 4, has_journal: true };
        assert_eq!(Stamp::decode(&stamp.encode()), Some(stamp));
        assert_eq!(Stamp::default().encode().len(), stamp.encode().len());
        assert!(damaged(&stamp.encode()).all(|bytes| Stamp::decode(&bytes).is_none()));

        let marks = Marks::from([("a".into(), Bytes::new()), ("b".into(), Bytes::from("value"))]);
        assert_eq!(decode_marks(&encode_marks(&marks)).as_ref(), Some(&marks));
        assert!(damaged(&encode_marks(&marks)).all(|bytes| decode_marks(&bytes).is_none()));
    }
}
