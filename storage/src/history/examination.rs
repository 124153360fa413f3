//! Finds damage of the history.
//!
//! A year of history is too much to read at a start. So the start only compares the database with a
//! stamp that lies outside it, which shows a lost end. Its tables are read while the member runs.

use super::events::EVENTS;
use super::{DATABASE, DEFAULT, History, layout};
use crate::StorageError;
use crate::damage::{self, scan};
use crate::format::side_files::HistoryStamp;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::Path;

pub(super) const STAMP: &str = "history-stamp";
/// The octets of records that one [`History::check`] reads.
const CHECKED_LEN: usize = 1 << 20;

/// Returns the description of the damage, if the history lacks something that it once had. This
/// changes no file.
// [AV-F5]
pub(super) fn damage_of(data_dir: &Path) -> Result<Option<String>, StorageError> {
    let stamp = fs::read(data_dir.join(STAMP)).ok();
    let Some(stamp) = stamp.as_deref().and_then(HistoryStamp::decode) else { return Ok(None) };
    let (path, (options, families)) = (data_dir.join(DATABASE), layout());
    let db = match damage::found(damage::open_unchanged(DATABASE, &path, options, families))? {
        Ok(db) => db,
        Err(cause) => return Ok(Some(cause)),
    };
    if manifest(&path).map_err(unstamped)? < stamp.manifest {
        return Ok(Some("the database manifest was truncated or rolled back".to_owned()));
    }
    let (found, HistoryStamp { synced, needed, .. }) = (db.latest_sequence_number(), stamp);
    if found < needed {
        return Ok(Some(format!(
            "the database has lost writes: its last sequence number is {found}, but writes up to \
             sequence number {synced} had been synced to disk"
        )));
    }
    if found < synced {
        tracing::warn!(event = "history_end_lost", writes = synced - found);
    }
    Ok(None)
}

/// Returns the number of the manifest in force, and its length. So much of it is durable then.
fn manifest(path: &Path) -> io::Result<(u64, u64)> {
    let name = fs::read_to_string(path.join("CURRENT"))?;
    let number = name.trim().strip_prefix("MANIFEST-").and_then(|number| number.parse().ok());
    let file = File::open(path.join(name.trim()))?;
    let len = file.metadata()?.len();
    file.sync_data()?;
    Ok((number.unwrap_or(0), len))
}

/// The file with the stamp. It is never synced, so it may only be behind the database.
pub(super) struct StampFile {
    file: File,
    stamp: HistoryStamp,
}

impl StampFile {
    /// Stamps a history that was just opened. All its writes are in tables then.
    pub(super) fn create(data_dir: &Path, history: &History) -> Result<StampFile, StorageError> {
        let file = File::create(data_dir.join(STAMP)).map_err(unstamped)?;
        let mut created = StampFile { file, stamp: HistoryStamp::default() };
        history.db.flush_wal(true).map_err(|e| StorageError::write(DATABASE, "startup", e))?;
        created.stamp.synced = history.db.latest_sequence_number();
        created.image_flushed(history)?;
        Ok(created)
    }

    /// Notes that the write with this sequence number is durable.
    pub(super) fn synced(&mut self, sequence: u64) -> Result<(), StorageError> {
        self.stamp.synced = sequence;
        self.file.write_all_at(&self.stamp.encode(), 0).map_err(unstamped)
    }

    /// Notes that the log will not repeat the writes so far.
    pub(super) fn image_flushed(&mut self, history: &History) -> Result<(), StorageError> {
        // RocksDB may be changing to another manifest. The number of the last one is still true.
        self.stamp.manifest = manifest(history.db.path()).unwrap_or(self.stamp.manifest);
        self.stamp.needed = self.stamp.synced;
        self.synced(self.stamp.synced)
    }
}

fn unstamped(source: io::Error) -> StorageError {
    StorageError::write(DATABASE, "sync marker", source)
}

/// The place at which the check of a history goes on. The default is its beginning.
#[derive(Clone, Debug, Default)]
pub struct CheckPosition {
    has_events: bool,
    key: Vec<u8>,
}

impl History {
    /// Reads the next megabyte, so that RocksDB checks its checksums. Returns `None` at the end.
    ///
    /// # Errors
    /// If the disk fails, or a block is damaged.
    pub fn check(&self, from: &CheckPosition) -> Result<Option<CheckPosition>, StorageError> {
        let family = if from.has_events { DEFAULT } else { EVENTS };
        let (mut len, mut next) = (0, None);
        scan(&self.db, (DATABASE, family), &from.key, |key, value| {
            next = (len >= CHECKED_LEN).then(|| key.to_vec());
            len += key.len() + value.len();
            next.is_none()
        })?;
        match next {
            Some(key) => Ok(Some(CheckPosition { has_events: from.has_events, key })),
            None if from.has_events => Ok(None),
            None => self.check(&CheckPosition { has_events: true, key: Vec::new() }),
        }
    }
}
