//! What is special about format 6, which commit fc4ce52 reads and writes. It never changes.
//!
//! A struct has the fields that `records.rs` lists `since 6`, in that order and without tags. Zeros
//! are written like all other values.

use super::stored::{Reader, Stored, TooNew, Unreadable, Writer};
use replication_ledger::Version;

/// Format 6 numbers the rules of `apply` apart from the version. They have only this number.
const APPLY_VERSION: u8 = 1;

/// Follows the version of a record with tags. No record of format 6 begins with this byte.
///
/// A member may be set back while the entry that raises the version is on its way. If fc4ce52
/// applies that entry, it writes the new version before records of its own form. Without this mark,
/// no program could read that disk.
pub(super) const HAS_TAGS: u8 = 0xff;

pub(super) fn is_positional(version: Version) -> bool {
    version <= Version::FIRST
}

/// Returns the version whose form a record has, and its bytes after [`HAS_TAGS`].
pub(super) fn form_of(version: Version, record: &[u8]) -> (Version, &[u8]) {
    match record {
        [HAS_TAGS, rest @ ..] if !is_positional(version) => (version, rest),
        _ => (Version::FIRST, record),
    }
}

/// In format 6, the number of the rules of `apply` follows each version.
impl Stored for Version {
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
        writer.plain(&self.0);
        if is_positional(writer.version) {
            writer.plain(&APPLY_VERSION);
        }
        Ok(())
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
        let version = Version(reader.plain()?);
        if is_positional(reader.version) {
            reader.plain::<u8>()?;
        }
        Ok(version)
    }
}
