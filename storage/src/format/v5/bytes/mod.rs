//! The bytes of format 5.
//!
//! bincode stores fields and variants by position, so their order here must never change. Settings
//! and globals use no `Deserialize` of today's. Only the parts of a lease record do whose bytes are
//! the same in every format, such as addresses, client keys and DNS names.

pub(super) mod backup;
mod frozen;
pub(super) mod raft;
pub(super) mod records;
pub(super) mod settings;

pub(super) use frozen::Frozen;
use serde::de::DeserializeOwned;

/// The first byte of every record.
const VERSION: u8 = 5;
/// The most memory that one record may claim, in bytes.
const RECORD_LIMIT: usize = 1 << 30;

/// Decodes a record. `None` if it has another version, or bytes are damaged, missing or left over.
pub(super) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Option<T> {
    let record = bytes.strip_prefix(&[VERSION])?;
    let config = bincode::config::standard().with_limit::<RECORD_LIMIT>();
    let (value, used) = bincode::serde::decode_from_slice(record, config).ok()?;
    (used == record.len()).then_some(value)
}

#[cfg(test)]
mod tests;
