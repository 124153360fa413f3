//! Format version of the log. A program opens only logs of its own format.

use crate::StorageError;
use crate::format::schema::log as schema;
use crate::log::store::column_family;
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
    is_marked(&db, directory).map(|_| ())
}

/// Writes the format version into a new log, and refuses a log of another format.
///
/// # Errors
/// [`StorageError::ForeignFormat`], or another error if the disk fails.
pub(crate) fn mark(db: &DB, directory: &Path) -> Result<(), StorageError> {
    if is_marked(db, directory)? {
        return Ok(());
    }
    let marks = column_family(db, schema::MARKS);
    db.put_cf(marks, schema::FORMAT, schema::FORMAT_VERSION.to_be_bytes())
        .map_err(|source| StorageError::write("log", "format", source))
}

/// Returns true if the log has this program's format version, and false if it has none.
fn is_marked(db: &DB, directory: &Path) -> Result<bool, StorageError> {
    let found = db.get_cf(column_family(db, schema::MARKS), schema::FORMAT);
    match found.map_err(|source| StorageError::read("log", "format", source))? {
        None => Ok(false),
        Some(found) if found == schema::FORMAT_VERSION.to_be_bytes() => Ok(true),
        Some(found) => Err(StorageError::ForeignFormat {
            database: "log",
            path: directory.to_owned(),
            found,
            expected: schema::FORMAT_VERSION,
        }),
    }
}
