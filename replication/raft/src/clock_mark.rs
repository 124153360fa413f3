//! Stores the clocks and the authority of a member together with log entries.
//!
//! The mark must be synced at least once a second (AV-I4, AV-D2). An idle log gets two entries in
//! that time, so the mark needs its own sync only while the log stands still.

use crate::marks::{self, StoredClocks};
use parking_lot::Mutex;
use replication_ledger::Timestamp;
use replication_member::{BootTime, Event, StoredKnowledge};
use std::sync::Arc;
use storage::{LogStore, OnDurable, StorageError};

/// Shortest interval between two entries that carry the mark.
const ATTACH_INTERVAL_MILLIS: i64 = 250;

#[derive(Default)]
pub(crate) struct ClockMark {
    /// The values of the driver's last turn, and the wall clock of that turn.
    newest: Mutex<Option<(StoredClocks, Arc<StoredKnowledge>, Timestamp)>>,
    /// The time and the knowledge of the last write. It is locked during a write, so that no older value
    /// replaces a newer one. The driver must therefore never lock it.
    written: Mutex<Option<(BootTime, Arc<StoredKnowledge>)>>,
    receipt: Mutex<Option<Event>>,
}

impl ClockMark {
    /// Sets the value for the next write.
    pub(crate) fn set(
        &self,
        clocks: StoredClocks,
        knowledge: Arc<StoredKnowledge>,
        wall: Timestamp,
    ) {
        *self.newest.lock() = Some((clocks, knowledge, wall));
    }

    /// Returns an [`Event::ClocksStored`] if the mark was written since the last call.
    pub(crate) fn take_receipt(&self) -> Option<Event> {
        self.receipt.lock().take()
    }

    /// Adds the mark to the next write if it is due. The caller must request a sync right away.
    pub(crate) fn attach(&self, log: &dyn LogStore) -> Result<(), StorageError> {
        self.write(log, None)
    }

    /// Writes the mark and requests a sync.
    pub(crate) fn sync(&self, log: &dyn LogStore) -> Result<(), StorageError> {
        self.write(log, Some(Box::new(|_| ())))
    }

    fn write(&self, log: &dyn LogStore, on_durable: Option<OnDurable>) -> Result<(), StorageError> {
        let mut written = self.written.lock();
        let Some((clocks, knowledge, wall)) = self.newest.lock().clone() else { return Ok(()) };
        let boot = clocks.clock.stored_at;
        let is_due =
            written.as_ref().is_none_or(|(at, _)| boot.millis_since(*at) >= ATTACH_INTERVAL_MILLIS);
        if is_due || on_durable.is_some() {
            if written.as_ref().is_none_or(|(_, known)| *known != knowledge) {
                log.put_mark(marks::KNOWLEDGE, marks::encode(&*knowledge), None)?;
            }
            log.put_mark(marks::CLOCKS, marks::encode(&clocks), on_durable)?;
            *written = Some((boot, knowledge));
            *self.receipt.lock() = Some(Event::ClocksStored(boot, wall));
        }
        Ok(())
    }
}
