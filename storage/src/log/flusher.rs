//! The flusher of the log store: a thread that syncs all waiting operations together and then
//! reports them in order.

use crate::StorageError;
use crate::log::side_files::SideFiles;
use crate::log::state::{DurableIndex, State};
use crate::log::store::{DurableListener, OnDurable};
use crate::metrics;
use parking_lot::{Condvar, Mutex, RwLock};
use rocksdb::DB;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// State that the store and its flusher share.
pub(crate) struct Shared {
    pub(crate) db: DB,
    pub(crate) side_files: Option<SideFiles>,
    pub(crate) state: RwLock<State>,
    pub(crate) queue: Mutex<Queue>,
    pub(crate) wake: Condvar,
    /// Notified when [`Queue::failed`] is set.
    pub(crate) has_failed: Condvar,
    pub(crate) durable: DurableIndex,
    pub(crate) listeners: RwLock<Vec<DurableListener>>,
    pub(crate) syncs_total: AtomicU64,
    /// Index of the newest purge whose mark is durable; 0 if there is none.
    pub(crate) purge_durable: AtomicU64,
    /// Start of the database write that is running now.
    pub(crate) writing_since: Mutex<Option<Instant>>,
}

/// Operations that wait for the flusher, and the state of its current sync.
#[derive(Default)]
pub(crate) struct Queue {
    pub(crate) waiting: Vec<QueuedOperation>,
    /// Lowest index that a truncation kept since the current sync began. Entries after it are gone,
    /// so this sync does not make them durable.
    pub(crate) cut_in_flight: Option<Option<u64>>,
    /// Time at which the oldest operation of the current sync was queued.
    pub(crate) syncing_since: Option<Instant>,
    pub(crate) stopping: bool,
    pub(crate) failed: Option<StorageError>,
}

/// One operation that waits for its sync.
pub(crate) struct QueuedOperation {
    /// Last index of the log after this operation.
    pub(crate) last: Option<u64>,
    pub(crate) on_durable: OnDurable,
    /// Time at which the operation was queued.
    pub(crate) since: Instant,
}

pub(crate) fn sync(shared: &Shared) -> Result<(), StorageError> {
    let started = Instant::now();
    let due = shared.side_files.as_ref().map(|files| (files, files.before_sync(&shared.db)));
    shared.db.flush_wal(true).map_err(|source| StorageError::write("log", "sync", source))?;
    if let Some((files, due)) = due {
        files.after_sync(&shared.db, due)?;
    }
    shared.syncs_total.fetch_add(1, Ordering::Relaxed);
    metrics::log_synced(started.elapsed());
    Ok(())
}

/// Returns the error of the sync if a write was refused only because that has just failed. RocksDB
/// does not repeat the cause, such as a full disk, and the operator needs it.
pub(crate) fn cause_of(shared: &Shared, refusal: &rocksdb::Error) -> Option<StorageError> {
    const AFTER_FAILED_SYNC: &str = "Seen error";
    const SYNC_ENDS_WITHIN: Duration = Duration::from_secs(1);
    if !refusal.as_ref().contains(AFTER_FAILED_SYNC) {
        return None;
    }
    let mut queue = shared.queue.lock();
    shared.has_failed.wait_while_for(&mut queue, |queue| queue.failed.is_none(), SYNC_ENDS_WITHIN);
    queue.failed.clone()
}

pub(crate) fn flush_until_stopped(shared: &Shared) {
    while let Some(taken) = take_waiting(shared) {
        let failed_before = shared.queue.lock().failed.clone();
        let outcome = match failed_before {
            Some(failure) => Err(failure),
            None => sync(shared),
        };
        shared.queue.lock().syncing_since = None;
        match &outcome {
            Ok(()) => {
                metrics::log_group(taken.len());
                publish_durable(shared, &taken);
            }
            Err(failure) => {
                shared.queue.lock().failed = Some(failure.clone());
                shared.has_failed.notify_all();
            }
        }
        for waiting in taken {
            (waiting.on_durable)(outcome.clone());
        }
    }
}

/// Waits for operations and takes all of them. Returns `None` if the store is closed and none
/// waits.
fn take_waiting(shared: &Shared) -> Option<Vec<QueuedOperation>> {
    let mut queue = shared.queue.lock();
    while queue.waiting.is_empty() {
        if queue.stopping {
            return None;
        }
        shared.wake.wait(&mut queue);
    }
    queue.cut_in_flight = None;
    queue.syncing_since = queue.waiting.first().map(|waiting| waiting.since);
    Some(std::mem::take(&mut queue.waiting))
}

/// Updates the durable index and calls the listeners. This happens before the callbacks of the
/// group run, because they may read the index.
fn publish_durable(shared: &Shared, taken: &[QueuedOperation]) {
    let Some(last) = taken.last().and_then(|waiting| waiting.last) else { return };
    let durable = {
        let queue = shared.queue.lock();
        let durable = queue.cut_in_flight.map_or(Some(last), |cut| Some(last).min(cut));
        shared.durable.store(durable);
        durable
    };
    if let Some(durable) = durable {
        for listener in shared.listeners.read().iter() {
            listener(durable);
        }
    }
}
