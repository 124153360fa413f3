//! The numbers with which the databases of the log and of the ledger are marked.
//!
//! The mark follows the version in force. So a program that is too old for the cluster refuses the
//! data directory when it opens it, and one that may still take part opens it.

use crate::StorageError;
use crate::format::encoding;
use replication_ledger::Version;
use std::path::Path;

/// The number of the layout of [`Version::FIRST`]. Each later version has the next one.
const FIRST: u32 = 9;

/// Returns the mark of a database in which this version is in force.
pub(crate) fn mark_of(version: Version) -> [u8; 4] {
    (FIRST + u32::from(version.0.saturating_sub(Version::FIRST.0))).to_be_bytes()
}

/// Returns the version for which a database is marked.
///
/// # Errors
/// [`StorageError::ForeignFormat`] if this program does not read it.
pub(crate) fn version_of(
    found: Vec<u8>,
    database: &'static str,
    path: &Path,
) -> Result<Version, StorageError> {
    let (oldest, newest) = encoding::readable().into_inner();
    let version = (oldest.0..=newest.0).map(Version).find(|version| found == mark_of(*version));
    let expected = u32::from_be_bytes(mark_of(newest));
    version.ok_or(StorageError::ForeignFormat { database, path: path.to_owned(), found, expected })
}
