//! Examines the log before it is opened: does it have every write that was synced? This changes no
//! file, except that it completes an interrupted repair.
//!
//! | damage | found by |
//! |---|---|
//! | a table file is missing, truncated or changed | RocksDB, when all records are read |
//! | a record in the middle of a write-ahead log is changed | an intact record after it |
//! | the newest write-ahead log is missing, truncated or an older copy | the stamp's sequence number |
//! | another write-ahead log is missing or truncated | the manifest |
//! | the manifest is truncated or an older copy | RocksDB, or the stamp's oldest write-ahead log |
//!
//! A torn last write is no damage. It was not synced, so nobody relies on it.

use crate::StorageError;
use crate::damage::{self, scan};
use crate::format::rocksdb_log::damage_before_the_end;
use crate::format::schema::log as schema;
use crate::format::side_files::{Marks, Stamp};
use crate::log::{format, salvage, side_files};
use rocksdb::DB;
use std::fs;
use std::path::{Path, PathBuf};

/// The log of a data directory, as it was found.
pub struct ExaminedLog {
    /// `None` if it is new, cannot be opened, or mixes the states of different times.
    pub(super) db: Option<DB>,
    pub(super) stamp: Option<Stamp>,
    pub(super) kept_marks: Option<Marks>,
    /// The newest writes are missing, of whatever kind they were.
    pub(super) lacks_writes: bool,
    damage: Option<String>,
    purged_index: Option<u64>,
}

impl ExaminedLog {
    /// Reads the whole log.
    ///
    /// # Errors
    /// If it cannot be read for another reason than damage, or has another format.
    // [AV-F1]
    pub fn of(data_dir: &Path) -> Result<ExaminedLog, StorageError> {
        salvage::complete_replacement(data_dir)?;
        let directory = data_dir.join(schema::DIRECTORY);
        format::refuse_foreign(&directory)?;
        let (stamp, kept_marks) = side_files::read(data_dir)?;
        let (db, damage, purged_index) = (None, None, None);
        let mut log =
            ExaminedLog { db, stamp, kept_marks, lacks_writes: false, damage, purged_index };
        let wals = write_ahead_logs(&directory);
        // The first start may have crashed before the database had all its column families.
        if stamp.is_none() && wals.iter().all(|wal| fs::metadata(wal).is_ok_and(|m| m.len() == 0)) {
            let has_tables = !files(&directory, "sst").is_empty();
            if !has_tables {
                return Ok(log);
            }
        }
        let (options, families) = (schema::database_options(), schema::column_families());
        let opened = damage::found(damage::open_unchanged("log", &directory, options, families))?;
        match opened.and_then(|db| with_newest_manifest(db, stamp)) {
            Ok(db) => {
                log.damage = lost_writes(&db, stamp, &wals)?;
                log.lacks_writes = log.damage.is_some();
                match damage::found(read_all(&db, &directory))? {
                    Ok(purged_index) => log.purged_index = purged_index,
                    Err(damage) => log.damage = log.damage.or(Some(damage)),
                }
                log.db = Some(db);
            }
            Err(damage) => (log.damage, log.lacks_writes) = (Some(damage), true),
        }
        Ok(log)
    }

    /// The description of its damage, if it has any.
    pub fn damage(&self) -> Option<&str> {
        self.damage.as_deref()
    }

    /// The last index that was purged, if the log is intact. The ledger must have this entry.
    pub fn purged_index(&self) -> Option<u64> {
        self.purged_index
    }
}

/// With an older manifest, the writes between its tables and the write-ahead log are missing.
fn with_newest_manifest(db: DB, stamp: Option<Stamp>) -> Result<DB, String> {
    match stamp.is_some_and(|stamp| side_files::oldest_wal(&db) < stamp.oldest_wal) {
        true => Err("the MANIFEST file is missing changes that had been synced to disk".to_owned()),
        false => Ok(db),
    }
}

fn lost_writes(
    db: &DB,
    stamp: Option<Stamp>,
    wals: &[PathBuf],
) -> Result<Option<String>, StorageError> {
    for wal in wals {
        let bytes = fs::read(wal).map_err(|e| StorageError::read("log", "a write-ahead log", e))?;
        if let Some(offset) = damage_before_the_end(&bytes) {
            return Ok(Some(format!("{} is damaged at byte {offset}", wal.display())));
        }
    }
    let Some(stamp) = stamp else { return Ok(None) };
    Ok(match stamp.sequence.saturating_sub(db.latest_sequence_number()) {
        // After a power failure the stamp may be behind.
        0 if wals.is_empty() => Some("the write-ahead log is missing".to_owned()),
        0 => None,
        lost => Some(format!(
            "the database is missing at least {lost} write(s) that had been synced to disk"
        )),
    })
}

/// Reads all records, and returns the last purged index.
fn read_all(db: &DB, directory: &Path) -> Result<Option<u64>, StorageError> {
    format::marked_version(db, directory)?;
    let mut purged = None;
    scan(db, ("log", schema::MARKS), &[], |key, value| {
        if key == schema::PURGED {
            purged = Some(schema::purged_parts(value));
        }
        true
    })?;
    for family in [schema::JOURNAL, schema::ENTRIES] {
        damage::verify(db, ("log", family))?;
    }
    Ok(purged.transpose()?.map(|(index, _)| index))
}

fn write_ahead_logs(directory: &Path) -> Vec<PathBuf> {
    files(directory, "log")
}

/// If the directory cannot be listed, opening the database reports the reason.
fn files(directory: &Path, extension: &str) -> Vec<PathBuf> {
    let paths = fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    paths.filter(|path| path.extension().is_some_and(|found| found == extension)).collect()
}

#[cfg(test)]
mod tests;
