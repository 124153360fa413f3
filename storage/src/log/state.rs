//! The part of the log that the log store keeps in memory: bounds, vote and newest entries.

use crate::StorageError;
use crate::format::schema::log as schema;
use crate::log::journal::{self, JournalState};
use crate::log::store::{LogBounds, column_family};
use bytes::Bytes;
use rocksdb::{DB, IteratorMode};
use std::collections::VecDeque;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

/// Copy of the log's bounds, vote and newest entries. Its lock is held while the database is
/// written, so that both change in the same order.
#[derive(Default)]
pub(crate) struct State {
    pub(crate) bounds: LogBounds,
    pub(crate) vote: Option<Bytes>,
    pub(crate) journal: JournalState,
    pub(crate) recent: VecDeque<(u64, Bytes)>,
    pub(crate) recent_bytes: usize,
    /// Entries below this index need no further range deletion.
    pub(crate) deleted_before: u64,
    /// Entries below this index need no further deletion of whole files. The index never passes a
    /// purge that is not durable yet.
    pub(crate) files_deleted_before: u64,
}

impl State {
    pub(crate) fn next_index(&self) -> Option<u64> {
        let after_purge = self.bounds.purged.as_ref().map(|(index, _)| index + 1);
        self.bounds.last.map(|last| last + 1).or(after_purge)
    }

    pub(crate) fn push(&mut self, index: u64, bytes: Bytes) {
        self.bounds.first.get_or_insert(index);
        self.bounds.last = Some(index);
        self.recent_bytes += bytes.len();
        self.recent.push_back((index, bytes));
        while self.recent_bytes > schema::RECENT_BYTES_MAX && self.recent.len() > 1 {
            self.recent_bytes -= self.recent.pop_front().map_or(0, |(_, bytes)| bytes.len());
        }
    }

    pub(crate) fn truncate(&mut self, last_kept: Option<u64>) {
        while self.recent.back().is_some_and(|(index, _)| Some(*index) > last_kept) {
            self.recent_bytes -= self.recent.pop_back().map_or(0, |(_, bytes)| bytes.len());
        }
        self.bounds.last = last_kept.filter(|last| self.bounds.first <= Some(*last));
        if self.bounds.last.is_none() {
            self.bounds.first = None;
        }
    }

    pub(crate) fn purge(&mut self, through: u64, note: Bytes) {
        while self.recent.front().is_some_and(|(index, _)| *index <= through) {
            self.recent_bytes -= self.recent.pop_front().map_or(0, |(_, bytes)| bytes.len());
        }
        self.bounds.purged = Some((through, note));
        self.bounds.last = self.bounds.last.filter(|last| *last > through);
        self.bounds.first = self.bounds.last.and(self.bounds.first.max(Some(through + 1)));
    }

    /// Returns the part of `range` that the log holds.
    pub(crate) fn clip(&self, range: Range<u64>) -> Option<Range<u64>> {
        let start = range.start.max(self.bounds.first?);
        let end = range.end.min(self.bounds.last? + 1);
        (start < end).then_some(start..end)
    }

    /// Returns the entries of a clipped range if all of them are in memory.
    pub(crate) fn recent_in(&self, range: &Range<u64>) -> Option<Vec<(u64, Bytes)>> {
        let (first, _) = self.recent.front()?;
        let skip = usize::try_from(range.start.checked_sub(*first)?).ok()?;
        let take = usize::try_from(range.end - range.start).ok()?;
        Some(self.recent.iter().skip(skip).take(take).cloned().collect())
    }
}

/// Checks that `found` has every index of `range`.
pub(crate) fn complete(
    found: Vec<(u64, Bytes)>,
    range: Range<u64>,
) -> Result<Vec<(u64, Bytes)>, StorageError> {
    let mut expected = range.clone();
    let gap = found.iter().map(|(index, _)| *index).find(|index| expected.next() != Some(*index));
    match gap.or_else(|| expected.next()) {
        Some(index) => Err(StorageError::LogGap { index }),
        None => Ok(found),
    }
}

/// An `Option<u64>` in one atomic word: 0 is `None`, any other value is the index plus one.
#[derive(Default)]
pub(crate) struct DurableIndex(AtomicU64);

impl DurableIndex {
    pub(crate) fn load(&self) -> Option<u64> {
        self.0.load(Ordering::Acquire).checked_sub(1)
    }

    pub(crate) fn store(&self, index: Option<u64>) {
        self.0.store(index.map_or(0, |index| index + 1), Ordering::Release);
    }

    pub(crate) fn lower_to(&self, index: Option<u64>) {
        self.0.fetch_min(index.map_or(0, |index| index + 1), Ordering::AcqRel);
    }
}
impl State {
    /// Reads the state from the database.
    pub(crate) fn load(db: &DB) -> Result<State, StorageError> {
        let marks = column_family(db, schema::MARKS);
        let get = |key: &'static [u8]| {
            db.get_cf(marks, key).map_err(|source| StorageError::read("log", "marks", source))
        };
        let purged = get(schema::PURGED)?.map(|value| schema::purged_parts(&value)).transpose()?;
        let after_purge = purged.as_ref().map_or(0, |(index, _)| index + 1);
        let entries = column_family(db, schema::ENTRIES);
        let at = |mode| -> Result<Option<u64>, StorageError> {
            let Some(item) = db.iterator_cf(entries, mode).next() else { return Ok(None) };
            let (key, _) = item.map_err(|source| StorageError::read("log", "entries", source))?;
            schema::entry_index(&key).map(Some)
        };
        let from = schema::entry_key(after_purge);
        let first = at(IteratorMode::From(&from, rocksdb::Direction::Forward))?;
        let last = if first.is_some() { at(IteratorMode::End)? } else { None };
        Ok(State {
            bounds: LogBounds { first, last, purged },
            journal: journal::load(db)?,
            vote: get(schema::VOTE)?.map(Bytes::from),
            // Entries before the last purge may still be on disk. The next range deletion begins at
            // 0 and removes them.
            deleted_before: 0,
            ..State::default()
        })
    }
}

/// Reads entries from the database, in order of index.
pub(crate) fn read_entries(db: &DB, range: Range<u64>) -> Result<Vec<(u64, Bytes)>, StorageError> {
    let entries = column_family(db, schema::ENTRIES);
    let from = schema::entry_key(range.start);
    let mut found = Vec::new();
    let mode = IteratorMode::From(&from, rocksdb::Direction::Forward);
    for item in db.iterator_cf(entries, mode) {
        let (key, value) = item.map_err(|source| StorageError::read("log", "entries", source))?;
        let index = schema::entry_index(&key)?;
        if index >= range.end {
            break;
        }
        found.push((index, Bytes::from(value.into_vec())));
    }
    Ok(found)
}
