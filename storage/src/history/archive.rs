//! Keeps a usable history in its place. An archive never stops the service (AV-F5).
//!
//! Whoever meets damage only notes it. The next image sets the database aside and begins a new one,
//! which has a gap up to that moment. The daemon fills the gap from another member, and from what is
//! intact in the old files.

use super::examination::{STAMP, StampFile, damage_of};
use super::{DATABASE, History};
use crate::StorageError;
use crate::damage::{self, Aside};
use parking_lot::{Mutex, RecursiveRwLock};
use replication_ledger::{Event, EventId, Holding, LogTime, Timestamp, Version};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};

/// The history of a data directory, which is replaced when it is damaged.
pub struct Archive {
    data_dir: PathBuf,
    /// `None` after a replacement has failed. Nobody waits for the write lock, because a backup may
    /// read for minutes.
    history: RecursiveRwLock<Option<History>>,
    damage: Mutex<Option<String>>,
    /// Locked before `history`.
    writing: Mutex<Writing>,
    changes: AtomicU64,
}

struct Writing {
    stamp: StampFile,
    /// The entry up to which the history has got all events.
    position: Position,
    /// The number of gaps since the start.
    gaps: u64,
}

/// The time and the index of a log entry.
pub(crate) type Position = (LogTime, u64);

/// The part of a history that another member may have.
#[derive(Clone, Copy, Debug)]
pub struct Gap {
    number: u64,
    /// Holdings that ended before this moment may be missing.
    pub until: Timestamp,
    /// Events up to this one may be missing.
    pub last_event: EventId,
}

impl Archive {
    /// Opens the history beside a ledger whose image ends at `position`.
    pub(crate) fn open(data_dir: &Path, position: Position) -> Result<Archive, StorageError> {
        let is_new = !data_dir.join(DATABASE).exists();
        let opened = match damage_of(data_dir)? {
            Some(cause) => Err(cause),
            None => damage::found(History::open(data_dir, position.0.wall))?,
        };
        let history = match opened {
            Ok(history) if is_new && position.1 > 0 => with_gap(history, position)?,
            Ok(history) => history,
            Err(cause) => replace(data_dir, position, &cause)?,
        };
        let stamp = StampFile::create(data_dir, &history)?;
        Ok(Archive {
            data_dir: data_dir.to_owned(),
            history: RecursiveRwLock::new(Some(history)),
            damage: Mutex::new(None),
            writing: Mutex::new(Writing { stamp, position, gaps: 0 }),
            changes: AtomicU64::new(0),
        })
    }

    /// Calls `work` with the history.
    ///
    /// # Errors
    /// Those of `work`. If it has met damage, the history is replaced a moment later.
    pub fn with<T>(
        &self,
        work: impl FnOnce(&History) -> Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        let history = self.history.read();
        let result = work(history.as_ref().ok_or(StorageError::Closed)?);
        if let Some(cause) = result.as_ref().err().and_then(damage_of_history) {
            self.damage.lock().get_or_insert(cause);
        }
        result
    }

    /// Like [`Archive::with`], for work that has to go on after damage. Its result is then `None`.
    // [AV-F5]
    pub(crate) fn unless_damaged<T>(
        &self,
        work: impl FnOnce(&History) -> Result<T, StorageError>,
    ) -> Result<Option<T>, StorageError> {
        match self.with(work) {
            Err(error) if damage_of_history(&error).is_some() => Ok(None),
            result => result.map(Some),
        }
    }

    /// Returns a number that grows after events were added, or a gap has opened or closed. It never
    /// waits for the disk.
    pub fn changes(&self) -> u64 {
        self.changes.load(Ordering::Acquire)
    }

    fn changed(&self) {
        self.changes.fetch_add(1, Ordering::Release);
    }

    pub(crate) fn is_damaged(&self) -> bool {
        self.damage.lock().is_some()
    }

    /// Adds all that has happened up to `position`, as [`History::add`] does. A damaged history is
    /// replaced first, unless somebody reads it. What it refuses meanwhile is part of the gap.
    pub(crate) fn add(
        &self,
        version: Version,
        (events, holdings): (&[(EventId, Event)], &[Holding]),
        position: Position,
    ) -> Result<(), StorageError> {
        let mut writing = self.writing.lock();
        if self.is_damaged()
            && let Some(mut history) = self.history.try_write()
        {
            let cause = self.damage.lock().take().unwrap_or_default();
            // RocksDB names its files by their paths, so it must be closed before they move.
            *history = None;
            let new = history.insert(replace(&self.data_dir, writing.position, &cause)?);
            writing.stamp = StampFile::create(&self.data_dir, new)?;
            writing.gaps += 1;
            self.changed();
        }
        writing.position = position;
        if events.is_empty() && holdings.is_empty() {
            return Ok(());
        }
        let synced = self.unless_damaged(|history| {
            let first = history.db.latest_sequence_number() + 1;
            history.add(version, events, holdings).map(|()| first)
        })?;
        self.changed();
        synced.map_or(Ok(()), |sequence| writing.stamp.synced(sequence))
    }

    /// Notes that the ledger's image is durable.
    pub(crate) fn image_flushed(&self) -> Result<(), StorageError> {
        let mut writing = self.writing.lock();
        self.with(|history| writing.stamp.image_flushed(history))
    }

    /// Records that the ledger goes on at `position`. The events before it may be missing, and the
    /// holdings that ended before `since`.
    pub(crate) fn begin_at(
        &self,
        position: Position,
        since: Timestamp,
    ) -> Result<(), StorageError> {
        let mut writing = self.writing.lock();
        writing.position = position;
        writing.gaps += 1;
        self.unless_damaged(|history| history.begin_at(since, last_event(position)))?;
        self.changed();
        Ok(())
    }

    /// Returns what has to be copied from another member, if anything.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn gap(&self) -> Result<Option<Gap>, StorageError> {
        let writing = self.writing.lock();
        self.with(|history| {
            if !history.is_incomplete()? {
                return Ok(None);
            }
            let until = history.complete_since()?.unwrap_or_default();
            Ok(Some(Gap { number: writing.gaps, until, last_event: history.last_missing_event()? }))
        })
    }

    /// Calls `close`, unless the history has got another gap since this one.
    ///
    /// # Errors
    /// Those of `close`.
    pub fn close_gap(
        &self,
        gap: Gap,
        close: impl FnOnce(&History) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        let writing = self.writing.lock();
        if writing.gaps == gap.number {
            self.with(close)?;
            self.changed();
        }
        Ok(())
    }
}

/// A record that cannot be decoded is no reason for a replacement: its copy would be the same.
fn damage_of_history(error: &StorageError) -> Option<String> {
    match error {
        StorageError::Read { database, .. } | StorageError::Write { database, .. }
            if *database == DATABASE =>
        {
            error.damage()
        }
        _ => None,
    }
}

fn last_event((time, index): Position) -> EventId {
    EventId::after(time.at, index)
}

fn with_gap(history: History, position: Position) -> Result<History, StorageError> {
    history.begin_at(position.0.wall, last_event(position)).map(|()| history)
}

/// Sets the history aside, and begins a new one.
fn replace(data_dir: &Path, position: Position, cause: &str) -> Result<History, StorageError> {
    let aside = Aside::new(data_dir, &format!("{DATABASE}-{}", position.0.wall.seconds()))?;
    let set_aside = aside.path().display().to_string();
    tracing::error!(event = "history_damaged", cause, set_aside);
    aside.take(|name| name == DATABASE)?;
    let history = History::open(data_dir, position.0.wall)?;
    history.set_unsalvaged(aside.path())?;
    let history = with_gap(history, position)?;
    // The stamp goes last. Until then, a start takes the new history for a damaged one.
    aside.take(|name| name == STAMP)?;
    Ok(history)
}

#[cfg(test)]
mod tests;
