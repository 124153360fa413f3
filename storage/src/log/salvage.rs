//! Makes a new log of the readable part of an old one.
//!
//! The new log is written to `log-new` and synced. Then the old one is set aside, and the new one
//! gets its name. After a crash before the first rename the repair begins again. Between the
//! renames, the next start completes it.

use crate::StorageError;
use crate::damage::{self, Aside, not_set_aside, scan, sync_folder};
use crate::format::schema::log as schema;
use crate::format::side_files::Marks;
use crate::log::examination::ExaminedLog;
use crate::log::side_files::SideFiles;
use crate::log::store::column_family;
use bytes::Bytes;
use rocksdb::DB;
use std::fs;
use std::path::Path;
use std::sync::Arc;

const NEW_DIRECTORY: &str = "log-new";
/// The new log has this name until it is complete.
const UNFINISHED_DIRECTORY: &str = "log-unfinished";

/// The readable part of a log.
#[derive(Default)]
pub struct Salvage {
    /// Its marks; `None` if neither they nor their second copy can be read.
    pub marks: Option<Marks>,
    /// Its vote. It may be an earlier one.
    pub vote: Option<Bytes>,
    /// Consecutive entries, which follow the ledger's image.
    pub entries: Vec<(u64, Bytes)>,
    /// True if no entry, vote or mark is missing.
    pub is_complete: bool,
    /// True if journal records may be missing.
    pub lacks_journal: bool,
    /// The last entry of the ledger's image, with its position.
    image: Option<(u64, Bytes)>,
    /// The layout, and the bounds of the journal.
    fixed_marks: Vec<(Vec<u8>, Vec<u8>)>,
    journal: Vec<(Vec<u8>, Vec<u8>)>,
}

impl ExaminedLog {
    /// Reads what a new log needs, beside a ledger whose image ends with this index and position.
    ///
    /// # Errors
    /// If the log cannot be read for another reason than damage.
    pub fn salvage(self, image: Option<(u64, Bytes)>) -> Result<Salvage, StorageError> {
        let mut salvage = Salvage { image, ..Salvage::default() };
        let (mut has_journal, mut has_entries) = (false, false);
        if let Some(db) = &self.db {
            let purged = damage::found(salvage.read_marks(db))?;
            // The times in journal records mean nothing without the mark of the member's clocks.
            if let Ok(purged) = purged {
                has_journal = damage::found(salvage.read_journal(db))?.is_ok();
                let is_at_image = purged <= salvage.image.as_ref().map(|(index, _)| *index);
                has_entries = is_at_image && damage::found(salvage.read_entries(db))?.is_ok();
            }
        }
        salvage.is_complete = has_entries && has_journal && !self.lacks_writes;
        // A stamp that is newer than the readable records knows whether they were merged since.
        let last_write = self.db.as_ref().map_or(0, |db| db.latest_sequence_number());
        let had_journal = self.stamp.is_none_or(|stamp| {
            stamp.has_journal || !salvage.journal.is_empty() && stamp.sequence <= last_write
        });
        salvage.lacks_journal = had_journal && (self.lacks_writes || !has_journal);
        if let Some(kept) = self.kept_marks.filter(|_| self.lacks_writes || salvage.marks.is_none())
        {
            salvage.marks.get_or_insert_default().extend(kept);
        }
        Ok(salvage)
    }
}

impl Salvage {
    /// Reads all marks or none, and returns the last purged index.
    fn read_marks(&mut self, db: &DB) -> Result<Option<u64>, StorageError> {
        let (mut marks, mut fixed, mut vote, mut purged) = (Marks::new(), Vec::new(), None, None);
        scan(db, ("log", schema::MARKS), &[], |key, value| {
            match schema::mark_name(key) {
                Some(name) => drop(marks.insert(name.to_owned(), Bytes::copy_from_slice(value))),
                None if key == schema::VOTE => vote = Some(Bytes::copy_from_slice(value)),
                None if key == schema::PURGED => purged = Some(schema::purged_parts(value)),
                None => fixed.push((key.to_vec(), value.to_vec())),
            }
            true
        })?;
        let purged = purged.transpose()?.map(|(index, _)| index);
        (self.marks, self.fixed_marks, self.vote) = (Some(marks), fixed, vote);
        Ok(purged)
    }

    fn read_journal(&mut self, db: &DB) -> Result<(), StorageError> {
        scan(db, ("log", schema::JOURNAL), &[], |key, value| {
            self.journal.push((key.to_vec(), value.to_vec()));
            true
        })
    }

    fn read_entries(&mut self, db: &DB) -> Result<(), StorageError> {
        let mut next = self.image.as_ref().map_or(0, |(index, _)| index + 1);
        let mut follows = true;
        scan(db, ("log", schema::ENTRIES), &schema::entry_key(next), |key, value| {
            follows = key == schema::entry_key(next);
            if follows {
                self.entries.push((next, Bytes::copy_from_slice(value)));
                next += 1;
            }
            follows
        })?;
        follows
            .then_some(())
            .ok_or(StorageError::Corrupt { what: "the Raft log (its entries are out of order)" })
    }

    /// Sets the log of the data directory aside, and puts this one in its place.
    ///
    /// # Errors
    /// If the disk fails. The next start then tries again.
    pub fn replace_log(self, data_dir: &Path, aside: &Aside) -> Result<(), StorageError> {
        let (unfinished, new) = (data_dir.join(UNFINISHED_DIRECTORY), data_dir.join(NEW_DIRECTORY));
        // Neither has anything that the old log lacks.
        drop((fs::remove_dir_all(&unfinished), fs::remove_dir_all(&new)));
        self.write(&unfinished)?;
        fs::rename(&unfinished, &new)
            .and_then(|()| sync_folder(data_dir))
            .map_err(not_set_aside)?;
        aside.take(|name| name == schema::DIRECTORY)?;
        complete_replacement(data_dir)
    }

    fn write(self, directory: &Path) -> Result<(), StorageError> {
        let (options, families) = (schema::database_options(), schema::column_families());
        let db = DB::open_cf_descriptors(&options, directory, families).map_err(|source| {
            StorageError::Open { database: "log", path: directory.into(), source: Arc::new(source) }
        })?;
        let failed = |source| StorageError::write("log", "repair", source);
        let put = |family, key: &[u8], value: &[u8]| {
            db.put_cf(column_family(&db, family), key, value).map_err(failed)
        };
        for (key, value) in &self.fixed_marks {
            put(schema::MARKS, key, value)?;
        }
        for (name, value) in self.marks.iter().flatten() {
            put(schema::MARKS, &schema::mark_key(name), value)?;
        }
        if let Some(vote) = &self.vote {
            put(schema::MARKS, schema::VOTE, vote)?;
        }
        if let Some((index, position)) = &self.image {
            put(schema::MARKS, schema::PURGED, &schema::purged_value(*index, position))?;
        }
        for (key, record) in &self.journal {
            put(schema::JOURNAL, key, record)?;
        }
        for (index, entry) in &self.entries {
            put(schema::ENTRIES, &schema::entry_key(*index), entry)?;
        }
        db.flush_wal(true).map_err(failed)
    }
}

/// Gives a new log its name, if the old one is set aside already.
pub(super) fn complete_replacement(data_dir: &Path) -> Result<(), StorageError> {
    let (new, directory) = (data_dir.join(NEW_DIRECTORY), data_dir.join(schema::DIRECTORY));
    if !new.exists() || directory.exists() {
        return Ok(());
    }
    SideFiles::remove(data_dir)
        .and_then(|()| sync_folder(data_dir))
        .and_then(|()| fs::rename(&new, &directory))
        .and_then(|()| sync_folder(data_dir))
        .map_err(not_set_aside)
}
