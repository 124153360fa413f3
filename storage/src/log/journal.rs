//! The journal on disk: records of a member that serves without a quorum.
//!
//! A promise that an isolated member makes exists only on its own disk until it is merged. It must
//! be durable before the reply is sent (AV-I5). Journal records have numbers, and are in a column
//! family of the log's database. Journal and log share one flusher, so operations that wait
//! together need one sync. A record that replaces an earlier one deletes it in the same write. So
//! the journal grows with the number of addresses and not with time.
//!
//! A number is used once. The last used number is stored when its record is deleted. Only
//! [`LogStore::replace_journal`](crate::LogStore::replace_journal) may lower it, because its
//! records belong to another epoch.
//!
//! Two things are easily missed:
//!
//! - *Deleted records may still be on disk*, because merged records are deleted in blocks. The mark
//!   `journal` says which records count.
//! - *Files of the journal are never deleted whole*, unlike files of the log. Such a file may hold
//!   the deletion of an older record, which would then reappear. [`load`] could take that record
//!   for the newest one.

use crate::StorageError;
use crate::format::schema::log as schema;
use crate::log::state::State;
use crate::log::store::{JournalBounds, JournalWrite, OnDurable, RocksLogStore, column_family};
use bytes::Bytes;
use rocksdb::{DB, Direction, IteratorMode, WriteBatch};

/// Bounds of the journal, kept in memory.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct JournalState {
    /// Records up to and including this number do not count, even if they are still on disk.
    pub(crate) forgotten: u64,
    /// Highest number that was ever used.
    pub(crate) last_used: u64,
    /// Records below this number need no further range deletion.
    deleted_before: u64,
}

impl JournalState {
    /// Checks that `numbers` continue after `last_used`, and returns the last of them.
    pub(crate) fn follow(
        last_used: u64,
        numbers: impl Iterator<Item = u64>,
    ) -> Result<u64, StorageError> {
        let mut numbers = numbers;
        numbers.try_fold(last_used, |last, number| {
            let follows = last.checked_add(1) == Some(number);
            if follows { Ok(number) } else { Err(StorageError::JournalGap { number }) }
        })
    }

    /// Returns the number before the first of the new `records`, or `last_used` if there are none.
    pub(crate) fn before(last_used: u64, records: &[(u64, Bytes)]) -> Result<u64, StorageError> {
        let Some((first, _)) = records.first() else { return Ok(last_used) };
        first.checked_sub(1).ok_or(StorageError::JournalGap { number: *first })
    }

    pub(crate) fn bounds(&self) -> JournalBounds {
        let first = (self.forgotten < self.last_used).then_some(self.forgotten + 1);
        JournalBounds { first, last_used: self.last_used }
    }

    fn mark(&self) -> [u8; 16] {
        schema::journal_value(self.forgotten, self.last_used)
    }
}

/// Reads the bounds of the journal from the database.
pub(crate) fn load(db: &DB) -> Result<JournalState, StorageError> {
    let marks = column_family(db, schema::MARKS);
    let read_error = |source| StorageError::read("log", "journal", source);
    let mark = db.get_cf(marks, schema::JOURNAL_MARK).map_err(read_error)?;
    let mark = mark.map(|value| schema::journal_parts(&value)).transpose()?;
    let (forgotten, last_marked) = mark.unwrap_or_default();
    let records = column_family(db, schema::JOURNAL);
    let last_written = match db.iterator_cf(records, IteratorMode::End).next() {
        None => 0,
        Some(item) => schema::journal_number(&item.map_err(read_error)?.0)?,
    };
    // Deleted records may still be on disk. The next range deletion begins at 0 and removes them.
    Ok(JournalState { forgotten, last_used: last_marked.max(last_written), deleted_before: 0 })
}

impl RocksLogStore {
    pub(crate) fn append_records(
        &self,
        records: &[JournalWrite],
        on_durable: OnDurable,
    ) -> Result<(), StorageError> {
        let mut state = self.shared.state.write();
        let numbers = records.iter().map(|record| record.number);
        let last_used = JournalState::follow(state.journal.last_used, numbers)?;
        let mut batch = WriteBatch::default();
        let family = self.column_family(schema::JOURNAL);
        for JournalWrite { number, replaces, bytes } in records {
            batch.put_cf(family, schema::journal_key(*number), bytes);
            if let Some(replaced) = replaces {
                batch.delete_cf(family, schema::journal_key(*replaced));
            }
        }
        self.write("journal append", batch)?;
        state.journal.last_used = last_used;
        self.enqueue_journal(&state, on_durable);
        Ok(())
    }

    pub(crate) fn read_records(
        &self,
        from: u64,
        limit: usize,
    ) -> Result<Vec<(u64, Bytes)>, StorageError> {
        // The state stays locked, so that no replacement changes the records during the read.
        let state = self.shared.state.read();
        let bounds = state.journal.bounds();
        let Some(first) = bounds.first.map(|first| first.max(from)) else { return Ok(Vec::new()) };
        let key = schema::journal_key(first);
        let mode = IteratorMode::From(&key, Direction::Forward);
        let mut found = Vec::new();
        for item in
            self.shared.db.iterator_cf(self.column_family(schema::JOURNAL), mode).take(limit)
        {
            let (key, value) = item.map_err(|e| StorageError::read("log", "journal", e))?;
            found.push((schema::journal_number(&key)?, Bytes::from(value.into_vec())));
        }
        Ok(found)
    }

    pub(crate) fn forget_records(&self, through: u64) -> Result<(), StorageError> {
        let mut state = self.shared.state.write();
        let mut journal = state.journal;
        if through <= journal.forgotten {
            return Ok(());
        }
        journal.forgotten = through;
        journal.last_used = journal.last_used.max(through);
        let mut batch = WriteBatch::default();
        // As in the log, range deletions are few and large. An empty journal is deleted at once.
        let end = through.saturating_add(1);
        let block_end = journal.deleted_before.saturating_add(schema::PURGE_BLOCK_ENTRIES);
        if end >= block_end || journal.bounds().first.is_none() {
            let from = schema::journal_key(journal.deleted_before.min(end));
            let records = self.column_family(schema::JOURNAL);
            batch.delete_range_cf(records, from, schema::journal_key(end));
            journal.deleted_before = end;
        }
        batch.put_cf(self.column_family(schema::MARKS), schema::JOURNAL_MARK, journal.mark());
        self.write("journal forget", batch)?;
        state.journal = journal;
        self.enqueue_journal(&state, Box::new(|_| ()));
        Ok(())
    }

    pub(crate) fn replace_records(
        &self,
        records: &[(u64, Bytes)],
        on_durable: OnDurable,
    ) -> Result<(), StorageError> {
        let mut state = self.shared.state.write();
        let forgotten = JournalState::before(state.journal.last_used, records)?;
        let numbers = records.iter().map(|(number, _)| *number);
        let last_used = JournalState::follow(forgotten, numbers)?;
        let journal = JournalState { forgotten, last_used, deleted_before: 0 };
        let mut batch = WriteBatch::default();
        let end = schema::journal_key(state.journal.last_used.saturating_add(1));
        let family = self.column_family(schema::JOURNAL);
        // RocksDB applies a batch in its order, so the old records must be deleted first.
        batch.delete_range_cf(family, schema::journal_key(0), end);
        for (number, bytes) in records {
            batch.put_cf(family, schema::journal_key(*number), bytes);
        }
        batch.put_cf(self.column_family(schema::MARKS), schema::JOURNAL_MARK, journal.mark());
        self.write("journal replace", batch)?;
        state.journal = journal;
        self.enqueue_journal(&state, on_durable);
        Ok(())
    }

    fn enqueue_journal(&self, state: &State, on_durable: OnDurable) {
        if let Some(files) = &self.shared.side_files {
            files.note_journal(state.journal.bounds().first.is_some());
        }
        self.enqueue(state.bounds.last, on_durable);
    }

    pub(crate) fn records_bounds(&self) -> JournalBounds {
        self.shared.state.read().journal.bounds()
    }
}

#[cfg(test)]
mod tests;
