//! Log entries and marks as replication wrote them in format 5. Integers are big-endian.

use super::decode;
use super::records::Batch;

/// The first byte of a log entry.
const ENTRY_VERSION: u8 = 1;

/// The id of a log entry. The log with the highest last id is the most up-to-date one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::format::v5) struct LogId {
    pub(in crate::format::v5) term: u64,
    pub(in crate::format::v5) index: u64,
}

impl LogId {
    pub(in crate::format::v5) fn decode(bytes: &[u8]) -> Option<LogId> {
        let (term, index) = two_numbers(bytes)?;
        // A restore appends entries of the next term.
        (term.max(index) < u64::MAX / 2).then_some(LogId { term, index })
    }

    /// Later formats have the same bytes.
    pub(in crate::format::v5) fn encode(self) -> Vec<u8> {
        [self.term.to_be_bytes(), self.index.to_be_bytes()].concat()
    }
}

pub(in crate::format::v5) struct Entry {
    pub(in crate::format::v5) id: LogId,
    pub(in crate::format::v5) content: Content,
}

pub(in crate::format::v5) enum Content {
    Blank,
    Batch(Batch),
    /// The membership together with the id of its entry, as a ledger keeps it in every format.
    Membership(Vec<u8>),
}

impl Entry {
    pub(in crate::format::v5) fn decode(index: u64, record: &[u8]) -> Option<Entry> {
        let (kind, rest) = record.strip_prefix(&[ENTRY_VERSION])?.split_first()?;
        let (term, content) = rest.split_first_chunk::<8>()?;
        let id = LogId::decode(&[*term, index.to_be_bytes()].concat())?;
        let content = match kind {
            0 if content.is_empty() => Content::Blank,
            1 => Content::Batch(decode(content)?),
            // Both parts are optional, and 1 marks them as present.
            2 => Content::Membership([&[1], &id.encode()[..], &[1], content].concat()),
            _ => return None,
        };
        Some(Entry { id, content })
    }
}

/// The cluster of a member, and its epoch. Logs of one lineage never differ in a committed entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::format::v5) struct Lineage {
    pub(in crate::format::v5) cluster: u128,
    pub(in crate::format::v5) epoch: u64,
    /// A random number. It differs if two members declared partner-down independently.
    pub(in crate::format::v5) draw: u128,
}

impl Lineage {
    pub(in crate::format::v5) fn decode(bytes: &[u8]) -> Option<Lineage> {
        let (cluster, rest) = bytes.split_first_chunk()?;
        let (epoch, rest) = rest.split_first_chunk()?;
        let (draw, [_has_founded]) = rest.split_first_chunk()? else { return None };
        Some(Lineage {
            cluster: u128::from_be_bytes(*cluster),
            epoch: u64::from_be_bytes(*epoch),
            draw: u128::from_be_bytes(*draw),
        })
    }
}

pub(in crate::format::v5) fn number(bytes: &[u8]) -> Option<u64> {
    bytes.try_into().ok().map(u64::from_be_bytes)
}

pub(in crate::format::v5) fn two_numbers(bytes: &[u8]) -> Option<(u64, u64)> {
    let (first, second) = bytes.split_at_checked(8)?;
    number(first).zip(number(second))
}
