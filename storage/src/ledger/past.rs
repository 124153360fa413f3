//! Reads the ledger as it was at one log index.
//!
//! A bulk leasequery is answered from one state, even if its requestor reads slowly and the ledger
//! changes meanwhile. So [`LedgerStore::past`] writes an image and takes a RocksDB snapshot before
//! the next image can be written. RocksDB keeps the records of that image until the snapshot is
//! dropped. Nothing is copied.
//!
//! A [`Past`] keeps its database open, even after a snapshot of another member has replaced it. The
//! old directory is deleted with its last [`Past`]. So a [`Past`] that is kept for hours holds old
//! records on disk. Until it is dropped, no store can be opened again in this directory.

use crate::format::encoding;
use crate::format::schema::ledger as schema;
use crate::ledger::generations::OpenDatabase;
use crate::ledger::image::{DATABASE, ImageHeader, address_key, address_of, column_family};
use crate::{LedgerStore, StorageError};
use parking_lot::Mutex;
use replication_ledger::{Binding, BindingKey, LeaseKey, LedgerView, PastUnreadable, PastView};
use rocksdb::{Direction, IteratorMode, ReadOptions, Snapshot};
use std::error::Error;
use std::sync::Arc;

/// The ledger as it was at one log index, read from disk. [`LedgerStore::past`] creates it.
pub struct Past {
    snapshot: DatabaseSnapshot,
    index: u64,
    /// Finds addresses in memory.
    store: LedgerStore,
    /// The addresses of the key that was searched last, ascending.
    found: Mutex<Option<(BindingKey, Vec<LeaseKey>)>>,
}

self_cell::self_cell!(
    /// A RocksDB snapshot with the database that it borrows from.
    struct DatabaseSnapshot {
        owner: Arc<OpenDatabase>,
        #[covariant]
        dependent: Snapshot,
    }
);

impl LedgerStore {
    /// Returns the present state, to be read later. The caller waits for an image, which takes
    /// milliseconds under load. Readers and `apply_all` do not wait.
    ///
    /// # Errors
    /// [`StorageError::Write`] or [`StorageError::Read`].
    pub fn past(&self) -> Result<Past, StorageError> {
        self.with_image(|db| {
            let snapshot = DatabaseSnapshot::new(Arc::clone(db), |db| db.snapshot());
            let meta = column_family(db, schema::META)?;
            let header = snapshot.borrow_dependent().get_cf(meta, schema::HEADER);
            let header =
                header.map_err(|e| StorageError::read(DATABASE, "the lease database header", e))?;
            let header =
                header.ok_or(StorageError::Corrupt { what: "the lease database header" })?;
            let header: ImageHeader = encoding::decode(&header, "the lease database header")?;
            let (index, store) = (header.ledger_index, self.clone());
            Ok(Past { snapshot, index, store, found: Mutex::default() })
        })
    }
}

impl Past {
    fn read_binding(&self, address: LeaseKey) -> Result<Option<Binding>, StorageError> {
        let (db, snapshot) = (self.snapshot.borrow_owner(), self.snapshot.borrow_dependent());
        let record = snapshot
            .get_pinned_cf(column_family(db, schema::BINDINGS)?, address_key(address))
            .map_err(|e| StorageError::read(DATABASE, "a lease", e))?;
        record.map(|record| encoding::decode_binding(&record)).transpose()
    }

    fn read_addresses(
        &self,
        key: &BindingKey,
        after: Option<LeaseKey>,
        limit: usize,
    ) -> Result<Vec<LeaseKey>, StorageError> {
        if let BindingKey::RelayId(value) = key {
            return self.read_relay(value, after, limit);
        }
        let mut found = self.found.lock();
        let addresses = match found.take() {
            Some((known, addresses)) if known == *key => addresses,
            _ => self
                .store
                .addresses_at(key.into(), self.index, |changed| self.read_binding(changed))?,
        };
        let start = addresses.partition_point(|address| Some(*address) <= after);
        let page = addresses.iter().skip(start).take(limit).copied().collect();
        *found = Some((key.clone(), addresses));
        Ok(page)
    }

    /// Returns the addresses of bindings with this Relay-ID. A relay agent may have a million of
    /// them, so they are read from disk page by page.
    pub(crate) fn read_relay(
        &self,
        relay_id: &[u8],
        after: Option<LeaseKey>,
        limit: usize,
    ) -> Result<Vec<LeaseKey>, StorageError> {
        let (db, snapshot) = (self.snapshot.borrow_owner(), self.snapshot.borrow_dependent());
        let family = column_family(db, schema::BY_RELAY_ID)?;
        let prefix = schema::index_prefix(relay_id);
        let key_of = |address: LeaseKey| [&prefix[..], &address_key(address)].concat();
        let first = match after.map(|after| after.to_bits().checked_add(1)) {
            None => LeaseKey::FIRST,
            Some(Some(next)) => LeaseKey::from_bits(next),
            Some(None) => return Ok(Vec::new()),
        };
        // RocksDB excludes the upper bound, so it must follow the key of the last address.
        let end = [&key_of(LeaseKey::LAST)[..], &[0]].concat();
        let mut options = ReadOptions::default();
        options.set_iterate_upper_bound(end);
        let first = key_of(first);
        let mode = IteratorMode::From(&first, Direction::Forward);
        let entries = snapshot.iterator_cf_opt(family, options, mode).take(limit);
        let addresses = entries.map(|entry| {
            let (key, _) = entry.map_err(|e| StorageError::read(DATABASE, "an index", e))?;
            address_of(key.get(prefix.len()..).unwrap_or_default())
        });
        addresses.collect()
    }

    fn read_knows(&self, key: &BindingKey) -> Result<bool, StorageError> {
        let mut after = None;
        while let Some(first) = self.read_addresses(key, after, 1)?.pop() {
            if !self.store.view().globals().spaces.is_ipv6(first.vpn) {
                return Ok(true);
            }
            after = Some(LeaseKey::new(first.vpn, u32::MAX));
        }
        let Some(identifier) = schema::identifier_key(key) else { return Ok(false) };
        let (db, snapshot) = (self.snapshot.borrow_owner(), self.snapshot.borrow_dependent());
        snapshot
            .get_pinned_cf(column_family(db, schema::IDENTIFIERS)?, identifier)
            .map(|found| found.is_some())
            .map_err(|e| StorageError::read(DATABASE, "an identifier", e))
    }
}

impl PastView for Past {
    fn index(&self) -> u64 {
        self.index
    }

    fn binding(&self, address: LeaseKey) -> Result<Option<Binding>, PastUnreadable> {
        Ok(self.store.note_damage(self.read_binding(address))?)
    }

    fn addresses(
        &self,
        key: &BindingKey,
        after: Option<LeaseKey>,
        limit: usize,
    ) -> Result<Vec<LeaseKey>, PastUnreadable> {
        Ok(self.store.note_damage(self.read_addresses(key, after, limit))?)
    }

    fn knows(&self, key: &BindingKey) -> Result<bool, PastUnreadable> {
        Ok(self.store.note_damage(self.read_knows(key))?)
    }
}

/// Joins the texts of the error and all its causes.
impl From<StorageError> for PastUnreadable {
    fn from(error: StorageError) -> PastUnreadable {
        let mut reason = error.to_string();
        let mut cause = error.source();
        while let Some(source) = cause {
            reason.push_str(": ");
            reason.push_str(&source.to_string());
            cause = source.source();
        }
        PastUnreadable { reason }
    }
}

#[cfg(test)]
mod tests;
