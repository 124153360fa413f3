//! Damaged databases: how they are read without a change, and where they are set aside.

use crate::StorageError;
use rocksdb::{ColumnFamilyDescriptor, DB, Options, ReadOptions};
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The folder in a data directory with all that was set aside. Only a person deletes from it.
const DAMAGED: &str = "damaged";

/// Opens a database for reading. Opening it for writing would delete the files that a damaged
/// manifest does not name, and the write-ahead log with the records after a damaged one.
pub(crate) fn open_unchanged(
    database: &'static str,
    path: &Path,
    mut options: Options,
    families: Vec<ColumnFamilyDescriptor>,
) -> Result<DB, StorageError> {
    options.create_if_missing(false);
    options.create_missing_column_families(false);
    DB::open_cf_descriptors_read_only(&options, path, families, false).map_err(|source| {
        StorageError::Open { database, path: path.to_owned(), source: Arc::new(source) }
    })
}

/// Calls `take` with the records of a column family from a key on, until it returns false. RocksDB
/// checks the checksum of each block that it reads.
pub(crate) fn scan(
    db: &DB,
    family: (&'static str, &'static str),
    from: &[u8],
    take: impl FnMut(&[u8], &[u8]) -> bool,
) -> Result<(), StorageError> {
    scan_with(db, family, ReadOptions::default(), from, take)
}

/// Reads every block of a column family. A scan skips the blocks of a deleted range, but a
/// compaction reads them, and stops all writes if one is damaged.
pub(crate) fn verify(db: &DB, family: (&'static str, &'static str)) -> Result<(), StorageError> {
    let mut options = ReadOptions::default();
    #[expect(deprecated, reason = "the crate has no other way to read deleted ranges")]
    options.set_ignore_range_deletions(true);
    scan_with(db, family, options, &[], |_, _| true)
}

fn scan_with(
    db: &DB,
    (database, family): (&'static str, &'static str),
    mut options: ReadOptions,
    from: &[u8],
    mut take: impl FnMut(&[u8], &[u8]) -> bool,
) -> Result<(), StorageError> {
    let handle = db.cf_handle(family);
    let handle =
        handle.ok_or(StorageError::Corrupt { what: "the list of RocksDB column families" })?;
    options.fill_cache(false);
    let mut records = db.raw_iterator_cf_opt(handle, options);
    records.seek(from);
    while records.item().is_some_and(|(key, value)| take(key, value)) {
        records.next();
    }
    records.status().map_err(|source| StorageError::read(database, family, source))
}

/// Returns the text of damage as a value, and passes every other error on.
pub(crate) fn found<T>(result: Result<T, StorageError>) -> Result<Result<T, String>, StorageError> {
    match result {
        Ok(value) => Ok(Ok(value)),
        Err(error) => error.damage().map(Err).ok_or(error),
    }
}

/// A new folder for the files of one repair.
pub struct Aside {
    data_dir: PathBuf,
    path: PathBuf,
}

impl Aside {
    /// Makes the folder `damaged/NAME`. It gets a number if that exists.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn new(data_dir: &Path, name: &str) -> Result<Aside, StorageError> {
        let all = data_dir.join(DAMAGED);
        let mut path = all.join(name);
        for number in 2.. {
            if !path.exists() {
                break;
            }
            path = all.join(format!("{name}-{number}"));
        }
        fs::create_dir_all(&path).and_then(|()| sync_folder(&all)).map_err(not_set_aside)?;
        Ok(Aside { data_dir: data_dir.to_owned(), path })
    }

    /// The folder.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Moves the files and folders of the data directory here whose names are chosen.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn take(&self, is_chosen: impl Fn(&str) -> bool) -> Result<(), StorageError> {
        let take = || {
            for entry in fs::read_dir(&self.data_dir)? {
                let name = entry?.file_name();
                if name.to_str().is_some_and(&is_chosen) {
                    fs::rename(self.data_dir.join(&name), self.path.join(&name))?;
                }
            }
            sync_folder(&self.path)?;
            sync_folder(&self.data_dir)
        };
        take().map_err(not_set_aside)
    }
}

/// Returns the folder of the repair with this name.
pub(crate) fn folder(data_dir: &Path, name: &str) -> PathBuf {
    data_dir.join(DAMAGED).join(name)
}

/// Returns the number of repairs whose files are still in a data directory.
pub fn repairs_kept(data_dir: &Path) -> usize {
    fs::read_dir(data_dir.join(DAMAGED)).map_or(0, Iterator::count)
}

pub(crate) fn sync_folder(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

pub(crate) fn not_set_aside(source: io::Error) -> StorageError {
    StorageError::write("damaged", "repair", source)
}
