//! Encoding of records, by version.
//!
//! This is the only file that uses bincode. Every encoded value begins with one byte for its
//! version, and golden vectors in the tests detect changes. Other members, or this one after a
//! downgrade, may read the data. It is therefore written in the version in force in the cluster
//! ([`replication_ledger::Globals::version`]). Every version of [`readable`] can be decoded
//! (docs/develop/decisions/0007).

use crate::StorageError;
use bincode::serde::decode_from_slice;
use replication_ledger::{
    Batch, Binding, Event, Globals, Holding, Host, JournalRecord, LogTime, NameEntry, Proposal,
    Settings, Version,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::ops::RangeInclusive;
use std::sync::OnceLock;

/// Newest version that this program reads and writes. Versions 1 to 5 belong to earlier builds and
/// are refused.
const NEWEST: Version = Version(6);

/// Largest size of a short record, in bytes. Before bincode reads a text, it reserves memory for
/// the length that the text claims. The process ends if there is not so much memory. A limit
/// prevents that. It counts each integer with its full size, up to 16 bytes for one, so it is 16
/// times this size.
const SHORT_RECORD_LEN_MAX: usize = 1 << 20;
/// The same limit for longer records. Those have at most 256 MiB (see `snapshot`), mostly text.
const LONG_RECORD_LIMIT: usize = 1 << 30;

static PRETENDED: OnceLock<Version> = OnceLock::new();

/// Returns the versions that this program reads.
pub fn readable() -> RangeInclusive<Version> {
    Version::FIRST..=PRETENDED.get().copied().unwrap_or(NEWEST)
}

/// Makes this process read versions up to `version`, as a later release would. Nothing else
/// changes. Tests of rolling upgrades call this once, before anything is read or written. Versions
/// below [`Version::FIRST`] count as `FIRST`.
pub fn pretend_newest(version: Version) {
    // A second call changes nothing, because data may already have the first call's version.
    let _ = PRETENDED.set(version.max(Version::FIRST));
}

/// Encodes the content of a log entry. Leader, followers and log all use the same bytes.
pub fn encode_batch(version: Version, batch: &Batch) -> Vec<u8> {
    encode_in(version, batch)
}

/// Encodes a proposal as a part of a batch. Only the member that proposes it does this, once.
pub fn encode_proposal(version: Version, proposal: &Proposal) -> Vec<u8> {
    // A proposal has no version byte, because the batch around it has one.
    let mut bytes = Vec::with_capacity(COMMAND_LEN_USUAL * (1 + proposal.commands.len()));
    append(version, proposal, &mut bytes);
    bytes.remove(0);
    bytes
}

/// Like [`encode_batch`], for proposals that are already encoded in `version`. The leader writes
/// its log time before them and decodes none.
pub fn encode_batch_of<P: AsRef<[u8]>>(
    version: Version,
    log_time: LogTime,
    proposals: &[P],
) -> Vec<u8> {
    let mut bytes = encode_in(version, &(log_time, proposals.len()));
    bytes.reserve(proposals.iter().map(|proposal| proposal.as_ref().len()).sum());
    for proposal in proposals {
        bytes.extend_from_slice(proposal.as_ref());
    }
    bytes
}

/// Decodes the content of a log entry.
///
/// # Errors
/// See [`decode`].
pub fn decode_batch(bytes: &[u8]) -> Result<Batch, StorageError> {
    decode(bytes, "batch of commands")
}

/// Decodes a proposal that [`encode_proposal`] encoded.
///
/// # Errors
/// See [`decode`].
pub fn decode_proposal(version: Version, bytes: &[u8]) -> Result<Proposal, StorageError> {
    decode_in(version, bytes, "proposal")
}

/// The content of a committed log entry, before it is applied.
pub struct CommittedBatch {
    version: Version,
    decoded: Result<Batch, StorageError>,
}

impl CommittedBatch {
    /// Decodes the content of a log entry.
    pub fn decode(bytes: &[u8]) -> CommittedBatch {
        let version = Version(bytes.first().copied().unwrap_or_default());
        CommittedBatch { version, decoded: decode_batch(bytes) }
    }

    /// Returns the batch that this entry applies, or `None` if it changes nothing. Every member
    /// comes to the same result, whoever wrote the entry. So one entry cannot stop them all.
    ///
    /// # Errors
    /// [`StorageError::ForeignEncoding`] if the version is in force, but newer than this program.
    /// Then only this member must stop.
    // The decoder of a version always accepts the same octets (docs/develop/decisions/0007).
    pub fn in_force(self, in_force: Version) -> Result<Option<Batch>, StorageError> {
        if self.version > in_force { Ok(None) } else { self.in_any_version() }
    }

    /// Like [`CommittedBatch::in_force`], for an entry that is not applied yet. An entry before it
    /// may still put its version in force.
    ///
    /// # Errors
    /// [`StorageError::ForeignEncoding`] if this program cannot read the version.
    pub fn in_any_version(self) -> Result<Option<Batch>, StorageError> {
        match self.decoded {
            Err(StorageError::Corrupt { .. }) => Ok(None),
            decoded => decoded.map(Some),
        }
    }
}

/// Encodes a binding.
pub fn encode_binding(version: Version, binding: &Binding) -> Vec<u8> {
    encode_in(version, binding)
}

/// Decodes a binding.
///
/// # Errors
/// See [`decode`].
pub fn decode_binding(bytes: &[u8]) -> Result<Binding, StorageError> {
    decode(bytes, "binding")
}

/// Encodes the globals, in the version that they name.
pub fn encode_globals(globals: &Globals) -> Vec<u8> {
    encode_in(globals.version, globals)
}

/// Decodes the globals.
///
/// # Errors
/// See [`decode`].
pub fn decode_globals(bytes: &[u8]) -> Result<Globals, StorageError> {
    decode(bytes, "members, settings and ownership")
}

/// Encodes the network configuration.
pub fn encode_settings(version: Version, settings: &Settings) -> Vec<u8> {
    encode_in(version, settings)
}

/// Encodes a journal record.
pub fn encode_journal_record(version: Version, record: &JournalRecord) -> Vec<u8> {
    encode_in(version, record)
}

/// Decodes a journal record.
///
/// # Errors
/// See [`decode`].
pub fn decode_journal_record(bytes: &[u8]) -> Result<JournalRecord, StorageError> {
    decode(bytes, "journal record")
}

/// Encodes the DNS names of one address.
pub fn encode_names(version: Version, entry: &NameEntry) -> Vec<u8> {
    encode_in(version, entry)
}

/// Decodes the DNS names of one address.
///
/// # Errors
/// See [`decode`].
pub fn decode_names(bytes: &[u8]) -> Result<NameEntry, StorageError> {
    decode(bytes, "names of an address")
}

/// Encodes a host.
pub fn encode_host(version: Version, host: &Host) -> Vec<u8> {
    encode_in(version, host)
}

/// Decodes a host.
///
/// # Errors
/// See [`decode`].
pub fn decode_host(bytes: &[u8]) -> Result<Host, StorageError> {
    decode(bytes, "host")
}

/// Encodes who had an address.
pub fn encode_holding(version: Version, holding: &Holding) -> Vec<u8> {
    encode_in(version, holding)
}

/// Decodes who had an address.
///
/// # Errors
/// See [`decode`].
pub fn decode_holding(bytes: &[u8]) -> Result<Holding, StorageError> {
    decode(bytes, "holding")
}

/// Decodes the events of one log entry.
///
/// # Errors
/// See [`decode`].
pub fn decode_events(bytes: &[u8]) -> Result<Vec<Event>, StorageError> {
    decode(bytes, "events")
}

/// Encodes any other value that is stored or sent to another member. The version is the oldest one,
/// which every program reads.
pub fn encode<T: Serialize>(value: &T) -> Vec<u8> {
    encode_in(Version::FIRST, value)
}

/// Most values need no more room, and then their buffer never grows.
const USUAL_LEN: usize = 256;
/// The same for a command in a proposal.
const COMMAND_LEN_USUAL: usize = 96;

fn encode_in<T: Serialize>(version: Version, value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(USUAL_LEN);
    append(version, value, &mut bytes);
    bytes
}

/// Encodes a value to the end of a buffer, so that many values need only one.
pub(crate) fn append<T: Serialize>(version: Version, value: &T, bytes: &mut Vec<u8>) {
    bytes.push(version.0);
    let config = bincode::config::standard();
    // Writing to memory cannot fail, and bincode accepts every value of our types.
    bincode::serde::encode_into_std_write(value, bytes, config)
        .expect("our own types always encode");
}

/// Decodes a value of any readable version. Errors name it as `what`.
///
/// # Errors
/// [`StorageError::ForeignEncoding`] if this program does not read its version.
/// [`StorageError::Corrupt`] if bytes are damaged, missing or left over.
pub fn decode<T: DeserializeOwned>(bytes: &[u8], what: &'static str) -> Result<T, StorageError> {
    match bytes.split_first() {
        Some((&version, record)) => decode_in(Version(version), record, what),
        None => Err(StorageError::Corrupt { what }),
    }
}

fn decode_in<T: DeserializeOwned>(
    version: Version,
    record: &[u8],
    what: &'static str,
) -> Result<T, StorageError> {
    let (found, readable) = (version.0, readable());
    if !readable.contains(&version) {
        let (oldest, newest) = (readable.start().0, readable.end().0);
        return Err(StorageError::ForeignEncoding { what, found, oldest, newest });
    }
    let config = bincode::config::standard();
    let decoded = match record.len() {
        0..=SHORT_RECORD_LEN_MAX => {
            decode_from_slice(record, config.with_limit::<{ 16 * SHORT_RECORD_LEN_MAX }>())
        }
        _ => decode_from_slice(record, config.with_limit::<LONG_RECORD_LIMIT>()),
    };
    match decoded {
        Ok((value, used)) if used == record.len() => Ok(value),
        _ => Err(StorageError::Corrupt { what }),
    }
}

#[cfg(test)]
pub(crate) mod settings_tests;

#[cfg(test)]
pub(crate) mod tests;
