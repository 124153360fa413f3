//! Two files beside the log's database, with which a start finds and repairs its damage.
//!
//! A write-ahead log that was truncated looks like one that a crash has torn. So `log-stamp` names
//! the last synced write. It is overwritten after each sync, but not synced itself: it may be
//! behind, and is never ahead. Only the beginning of a journal is synced, because a member must know
//! whether it has lost promises that no other disk has.
//!
//! `log-marks` is a second copy of the marks that change rarely, such as the member's lineage.

use crate::StorageError;
use crate::format::schema::log as schema;
use crate::format::side_files::{Marks, Stamp, decode_marks, encode_marks};
use crate::log::store::column_family;
use bytes::Bytes;
use parking_lot::Mutex;
use rocksdb::{DB, properties};
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

const STAMP: &str = "log-stamp";
const MARKS: &str = "log-marks";
/// Reading the state of the manifest locks the database, so it is not done for every sync.
const MANIFEST_INTERVAL: Duration = Duration::from_secs(1);

/// The side files of an open log. Only its flusher writes them.
pub(crate) struct SideFiles {
    data_dir: PathBuf,
    stamp_file: File,
    /// The stamp in the file, and when its `oldest_wal` was read.
    written: Mutex<(Stamp, Instant)>,
    has_journal: AtomicBool,
    kept_keys: &'static [&'static str],
    /// The kept marks, and whether the file lacks a change of them.
    marks: Mutex<(Marks, bool)>,
}

/// The content of the side files once the sync that begins now has ended.
pub(crate) struct Due {
    sequence: u64,
    has_journal: bool,
    marks: Option<Vec<u8>>,
}

/// Returns the content of both files, each if it is there and intact.
pub(crate) fn read(data_dir: &Path) -> Result<(Option<Stamp>, Option<Marks>), StorageError> {
    let read = |name| match fs::read(data_dir.join(name)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        read => read.map_err(|source| StorageError::read("log", name, source)),
    };
    Ok((Stamp::decode(&read(STAMP)?), decode_marks(&read(MARKS)?)))
}

/// Returns the second copy of the log's marks, if it can be read. This opens no database.
pub fn kept_marks(data_dir: &Path) -> Option<Marks> {
    read(data_dir).ok()?.1
}

pub(crate) fn oldest_wal(db: &DB) -> u64 {
    db.property_int_value(properties::MIN_LOG_NUMBER_TO_KEEP).ok().flatten().unwrap_or(0)
}

impl SideFiles {
    /// Writes both files anew, for a database that was just opened.
    pub(crate) fn open(
        data_dir: &Path,
        db: &DB,
        has_journal: bool,
        kept_keys: &'static [&'static str],
    ) -> Result<SideFiles, StorageError> {
        let mut marks = Marks::new();
        for key in kept_keys {
            let value = db.get_cf(column_family(db, schema::MARKS), schema::mark_key(key));
            let value = value.map_err(|source| StorageError::read("log", "mark", source))?;
            marks.extend(value.map(|value| ((*key).to_owned(), value.into())));
        }
        // The sequence number follows with the first sync.
        let stamp = Stamp { sequence: 0, oldest_wal: oldest_wal(db), has_journal };
        let is_kept = read(data_dir)?.1.as_ref() == Some(&marks);
        let write = || {
            let file = private().truncate(false).open(data_dir.join(STAMP))?;
            let bytes = stamp.encode();
            file.write_all_at(&bytes, 0)?;
            file.set_len(bytes.len() as u64)?;
            file.sync_all()?;
            if !is_kept {
                replace_marks(data_dir, &encode_marks(&marks))?;
            }
            File::open(data_dir)?.sync_all()?;
            Ok(file)
        };
        Ok(SideFiles {
            stamp_file: write().map_err(failed)?,
            data_dir: data_dir.to_owned(),
            written: Mutex::new((stamp, Instant::now())),
            has_journal: AtomicBool::new(has_journal),
            kept_keys,
            marks: Mutex::new((marks, false)),
        })
    }

    /// Deletes both files, because they describe a log that was set aside.
    pub(crate) fn remove(data_dir: &Path) -> io::Result<()> {
        [STAMP, MARKS].iter().try_for_each(|name| match fs::remove_file(data_dir.join(name)) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            removed => removed,
        })
    }

    /// Notes whether the journal has records. A record must be noted before its sync is requested.
    pub(crate) fn note_journal(&self, has_records: bool) {
        self.has_journal.store(has_records, Ordering::Release);
    }

    /// Notes a mark before its sync is requested.
    pub(crate) fn note_mark(&self, key: &str, value: &Bytes) {
        if self.kept_keys.contains(&key) {
            let (marks, is_changed) = &mut *self.marks.lock();
            *is_changed |= marks.insert(key.to_owned(), value.clone()).as_ref() != Some(value);
        }
    }

    pub(crate) fn before_sync(&self, db: &DB) -> Due {
        let (marks, is_changed) = &mut *self.marks.lock();
        Due {
            sequence: db.latest_sequence_number(),
            has_journal: self.has_journal.load(Ordering::Acquire),
            marks: std::mem::take(is_changed).then(|| encode_marks(marks)),
        }
    }

    /// Brings the files up to date. No operation of the sync may be reported before.
    // [AV-F1]
    pub(crate) fn after_sync(&self, db: &DB, due: Due) -> Result<(), StorageError> {
        let (stamp, manifest_read) = &mut *self.written.lock();
        if manifest_read.elapsed() >= MANIFEST_INTERVAL {
            (stamp.oldest_wal, *manifest_read) = (oldest_wal(db), Instant::now());
        }
        let journal_begins = due.has_journal && !stamp.has_journal;
        (stamp.sequence, stamp.has_journal) = (due.sequence, due.has_journal);
        self.stamp_file.write_all_at(&stamp.encode(), 0).map_err(failed)?;
        if journal_begins {
            self.stamp_file.sync_data().map_err(failed)?;
        }
        let Some(marks) = due.marks else { return Ok(()) };
        replace_marks(&self.data_dir, &marks).map_err(failed)?;
        File::open(&self.data_dir).and_then(|directory| directory.sync_all()).map_err(failed)
    }
}

fn replace_marks(data_dir: &Path, bytes: &[u8]) -> io::Result<()> {
    let temporary = data_dir.join(MARKS).with_extension("new");
    let mut file = private().truncate(true).open(&temporary)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(&temporary, data_dir.join(MARKS))
}

/// One of the marks is the key of the cluster.
fn private() -> fs::OpenOptions {
    let mut options = File::options();
    options.write(true).create(true).mode(0o600);
    options
}

fn failed(source: io::Error) -> StorageError {
    StorageError::write("log", "updating the `log-stamp` or `log-marks` file", source)
}
