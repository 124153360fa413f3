//! The mark of the log's layout. A program opens only logs of the versions that it reads.

use crate::StorageError;
use crate::format::layout;
use crate::format::schema::log as schema;
use crate::log::store::column_family;
use replication_ledger::Version;
use rocksdb::{DB, Options};
use std::path::Path;
use std::sync::Arc;

/// Refuses a log of an older format before it is opened for writing. Opening it would add column
/// families, and the older program could not open its own log any more. Only formats without the
/// column family `journal` need this check; [`mark`] refuses all others.
///
/// # Errors
/// [`StorageError::ForeignFormat`], or another error if the log cannot be read.
pub(crate) fn refuse_foreign(directory: &Path) -> Result<(), StorageError> {
    let options = Options::default();
    // An error here means that there is no log yet, or that opening it will report the reason.
    let Ok(names) = DB::list_cf(&options, directory) else { return Ok(()) };
    let has = |name: &str| names.iter().any(|found| found == name);
    if has(schema::JOURNAL) || !has(schema::MARKS) {
        return Ok(());
    }
    let db = DB::open_cf_for_read_only(&options, directory, [schema::MARKS], false);
    let db = db.map_err(|source| StorageError::Open {
        database: "log",
        path: directory.to_owned(),
        source: Arc::new(source),
    })?;
    marked_version(&db, directory).map(drop)
}

/// Marks a new log, and refuses a log of another format. Returns the version of the mark.
///
/// # Errors
/// [`StorageError::ForeignFormat`], or another error if the disk fails.
pub(crate) fn mark(db: &DB, directory: &Path) -> Result<Version, StorageError> {
    if let Some(version) = marked_version(db, directory)? {
        return Ok(version);
    }
    let marks = column_family(db, schema::MARKS);
    db.put_cf(marks, schema::FORMAT, layout::mark_of(Version::FIRST))
        .map_err(|source| StorageError::write("log", "format", source))?;
    Ok(Version::FIRST)
}

/// Returns the version for which the log is marked, or `None` if it is new.
pub(crate) fn marked_version(db: &DB, directory: &Path) -> Result<Option<Version>, StorageError> {
    let found = db.get_cf(column_family(db, schema::MARKS), schema::FORMAT);
    let found = found.map_err(|source| StorageError::read("log", "format", source))?;
    found.map(|found| layout::version_of(found, "log", directory)).transpose()
}
