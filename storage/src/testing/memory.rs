//! A log store without a disk, for tests and simulation.
//!
//! [`MemoryLogStore`] keeps two copies: the written data, and the data that a power failure would
//! leave. [`MemoryLogStore::synchronous`] makes every write durable at once. After
//! [`MemoryLogStore::manual`] writes become durable only when the caller calls
//! [`MemoryLogStore::sync`].

use crate::StorageError;
use crate::log::journal::JournalState;
use crate::log::state::DurableIndex;
use crate::log::store;
use crate::log::store::{
    DurableListener, JournalBounds, JournalWrite, LogBounds, LogStore, OnDurable,
};
use bytes::Bytes;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// Called when an operation waits for [`MemoryLogStore::sync`].
pub type OnSyncDue = Arc<dyn Fn() + Send + Sync>;

/// Clock of a simulation.
pub type StoreClock = Arc<dyn Fn() -> Duration + Send + Sync>;

/// Log in memory that loses unsynced data in a simulated power failure.
pub struct MemoryLogStore {
    inner: Mutex<Inner>,
    durable: DurableIndex,
    listeners: Mutex<Vec<DurableListener>>,
    syncs_total: AtomicU64,
    on_sync_due: Option<OnSyncDue>,
    /// Measures how long writes wait for a sync.
    clock: Option<StoreClock>,
}

#[derive(Clone, Default)]
struct Contents {
    entries: BTreeMap<u64, Bytes>,
    purged: Option<(u64, Bytes)>,
    vote: Option<Bytes>,
    marks: BTreeMap<String, Bytes>,
    journal: BTreeMap<u64, Bytes>,
    journal_last_used: u64,
}

#[derive(Default)]
struct Inner {
    written: Contents,
    durable: Contents,
    /// Changes that `written` has and `durable` lacks.
    unsynced: Vec<Change>,
    waiting: Vec<OnDurable>,
    unsynced_since: Option<Duration>,
    crashed: bool,
}

#[derive(Clone)]
enum Change {
    Append(u64, Bytes),
    TruncateAfter(Option<u64>),
    Purge(u64, Bytes),
    Vote(Bytes),
    Mark(String, Bytes),
    AppendJournal(Vec<JournalWrite>),
    ForgetJournal(u64),
    ReplaceJournal(Vec<(u64, Bytes)>),
}

impl MemoryLogStore {
    /// Creates an empty log on which every write is durable at once.
    pub fn synchronous() -> MemoryLogStore {
        MemoryLogStore::with(Contents::default(), None)
    }

    /// Creates an empty log that calls `on_sync_due` when an operation waits for
    /// [`MemoryLogStore::sync`].
    pub fn manual(on_sync_due: OnSyncDue) -> MemoryLogStore {
        MemoryLogStore::with(Contents::default(), Some(on_sync_due))
    }

    /// Sets the clock by which [`LogStore::oldest_write`] measures.
    pub fn timed_by(self, clock: StoreClock) -> MemoryLogStore {
        MemoryLogStore { clock: Some(clock), ..self }
    }

    fn with(contents: Contents, on_sync_due: Option<OnSyncDue>) -> MemoryLogStore {
        let store = MemoryLogStore {
            durable: DurableIndex::default(),
            inner: Mutex::new(Inner {
                written: contents.clone(),
                durable: contents,
                ..Inner::default()
            }),
            listeners: Mutex::default(),
            syncs_total: AtomicU64::new(0),
            on_sync_due,
            clock: None,
        };
        let last = store.bounds().last;
        store.durable.store(last);
        store
    }

    /// Makes all written data durable and reports it, as one fsync would.
    pub fn sync(&self) {
        let (waiting, last) = {
            let mut inner = self.inner.lock();
            if inner.crashed {
                return;
            }
            let unsynced = std::mem::take(&mut inner.unsynced);
            inner.unsynced_since = None;
            for change in unsynced {
                inner.durable.change(change);
            }
            let last = inner.written.bounds().last;
            (std::mem::take(&mut inner.waiting), last)
        };
        self.syncs_total.fetch_add(1, Ordering::Relaxed);
        self.durable.store(last);
        if let Some(last) = last {
            for listener in self.listeners.lock().iter() {
                listener(last);
            }
        }
        for on_durable in waiting {
            on_durable(Ok(()));
        }
    }

    /// Returns a store with the durable contents of this one, like a snapshot of its disk.
    pub fn copy(&self, on_sync_due: Option<OnSyncDue>) -> MemoryLogStore {
        MemoryLogStore::with(self.inner.lock().durable.clone(), on_sync_due)
    }

    /// Simulates a power failure and returns the store that a restart finds. This store then
    /// refuses all writes, and callbacks that wait are never called.
    pub fn crash(&self, on_sync_due: Option<OnSyncDue>) -> MemoryLogStore {
        {
            let mut inner = self.inner.lock();
            inner.crashed = true;
            inner.waiting.clear();
        }
        self.copy(on_sync_due)
    }

    fn change(
        &self,
        on_durable: Option<OnDurable>,
        changes: Vec<Change>,
    ) -> Result<(), StorageError> {
        {
            let mut inner = self.inner.lock();
            if inner.crashed {
                return Err(StorageError::Closed);
            }
            for change in changes {
                inner.written.check(&change)?;
                inner.written.change(change.clone());
                inner.unsynced.push(change);
            }
            inner.unsynced_since =
                inner.unsynced_since.or_else(|| self.clock.as_ref().map(|clock| clock()));
            inner.waiting.extend(on_durable);
        }
        match &self.on_sync_due {
            Some(on_sync_due) => on_sync_due(),
            None => self.sync(),
        }
        Ok(())
    }
}

impl Contents {
    fn bounds(&self) -> LogBounds {
        LogBounds {
            first: self.entries.keys().next().copied(),
            last: self.entries.keys().next_back().copied(),
            purged: self.purged.clone(),
        }
    }

    fn check(&self, change: &Change) -> Result<(), StorageError> {
        match change {
            Change::Append(index, _) => self.check_append(*index),
            Change::AppendJournal(records) => {
                let numbers = records.iter().map(|record| record.number);
                JournalState::follow(self.journal_last_used, numbers).map(|_| ())
            }
            Change::ReplaceJournal(records) => {
                let before = JournalState::before(self.journal_last_used, records)?;
                let numbers = records.iter().map(|(number, _)| *number);
                JournalState::follow(before, numbers).map(|_| ())
            }
            _ => Ok(()),
        }
    }

    fn check_append(&self, index: u64) -> Result<(), StorageError> {
        let bounds = self.bounds();
        let last = bounds.last.or(bounds.purged.map(|(through, _)| through));
        if last.is_some_and(|last| last + 1 != index) {
            return Err(StorageError::LogGap { index });
        }
        Ok(())
    }

    fn change(&mut self, change: Change) {
        match change {
            Change::Append(index, bytes) => {
                self.entries.insert(index, bytes);
            }
            Change::TruncateAfter(last_kept) => {
                drop(self.entries.split_off(&last_kept.map_or(0, |index| index + 1)));
            }
            // As on a disk, the mark of a purge never goes back.
            Change::Purge(through, _) if self.purged.as_ref().is_some_and(|p| p.0 >= through) => {}
            Change::Purge(through, note) => {
                self.entries = self.entries.split_off(&(through + 1));
                self.purged = Some((through, note));
            }
            Change::Vote(vote) => self.vote = Some(vote),
            Change::Mark(key, value) => {
                self.marks.insert(key, value);
            }
            Change::AppendJournal(records) => {
                for JournalWrite { number, replaces, bytes } in records {
                    self.put_records(vec![(number, bytes)]);
                    if let Some(replaced) = replaces {
                        self.journal.remove(&replaced);
                    }
                }
            }
            Change::ForgetJournal(through) => {
                self.journal.retain(|number, _| *number > through);
                self.journal_last_used = self.journal_last_used.max(through);
            }
            Change::ReplaceJournal(records) => {
                self.journal.clear();
                self.put_records(records);
            }
        }
    }
}

impl Contents {
    fn put_records(&mut self, records: Vec<(u64, Bytes)>) {
        if let Some((last, _)) = records.last() {
            self.journal_last_used = *last;
        }
        self.journal.extend(records);
    }
}

impl LogStore for MemoryLogStore {
    fn append(
        &self,
        entries: Vec<(u64, Bytes)>,
        on_durable: OnDurable,
    ) -> Result<(), StorageError> {
        let changes = entries.into_iter().map(|(index, bytes)| Change::Append(index, bytes));
        self.change(Some(on_durable), changes.collect())
    }

    fn truncate_after(&self, last_kept: Option<u64>) -> Result<(), StorageError> {
        self.durable.lower_to(last_kept);
        self.change(None, vec![Change::TruncateAfter(last_kept)])
    }

    fn purge(&self, through: u64, note: Bytes) -> Result<(), StorageError> {
        self.change(None, vec![Change::Purge(through, note)])
    }

    fn read(&self, range: Range<u64>) -> Result<Vec<(u64, Bytes)>, StorageError> {
        if range.is_empty() {
            return Ok(Vec::new());
        }
        let inner = self.inner.lock();
        let found = inner.written.entries.range(range);
        Ok(found.map(|(index, bytes)| (*index, bytes.clone())).collect())
    }

    fn bounds(&self) -> LogBounds {
        self.inner.lock().written.bounds()
    }

    fn save_vote(&self, vote: Bytes, on_durable: OnDurable) -> Result<(), StorageError> {
        self.change(Some(on_durable), vec![Change::Vote(vote)])
    }

    fn vote(&self) -> Option<Bytes> {
        self.inner.lock().written.vote.clone()
    }

    fn put_mark(
        &self,
        key: &str,
        value: Bytes,
        on_durable: Option<OnDurable>,
    ) -> Result<(), StorageError> {
        self.change(on_durable, vec![Change::Mark(key.to_owned(), value)])
    }

    fn mark(&self, key: &str) -> Result<Option<Bytes>, StorageError> {
        Ok(self.inner.lock().written.marks.get(key).cloned())
    }

    fn append_journal(
        &self,
        records: Vec<JournalWrite>,
        on_durable: OnDurable,
    ) -> Result<(), StorageError> {
        self.change(Some(on_durable), vec![Change::AppendJournal(records)])
    }

    fn read_journal(&self, from: u64, limit: usize) -> Result<Vec<(u64, Bytes)>, StorageError> {
        let inner = self.inner.lock();
        let found = inner.written.journal.range(from..).take(limit);
        Ok(found.map(|(number, bytes)| (*number, bytes.clone())).collect())
    }

    fn forget_journal(&self, through: u64) -> Result<(), StorageError> {
        self.change(None, vec![Change::ForgetJournal(through)])
    }

    fn replace_journal(
        &self,
        records: Vec<(u64, Bytes)>,
        on_durable: OnDurable,
    ) -> Result<(), StorageError> {
        self.change(Some(on_durable), vec![Change::ReplaceJournal(records)])
    }

    fn journal_bounds(&self) -> JournalBounds {
        let inner = self.inner.lock();
        let first = inner.written.journal.keys().next().copied();
        JournalBounds { first, last_used: inner.written.journal_last_used }
    }

    fn durable_index(&self) -> Option<u64> {
        self.durable.load()
    }

    fn listen_durable(&self, listener: store::DurableListener) {
        self.listeners.lock().push(listener);
    }

    fn syncs_total(&self) -> u64 {
        self.syncs_total.load(Ordering::Relaxed)
    }

    fn oldest_write(&self) -> Option<Duration> {
        let since = self.inner.lock().unsynced_since?;
        self.clock.as_ref().map(|clock| clock().saturating_sub(since))
    }
}
