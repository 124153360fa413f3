//! The end of a member: whether it is stopping, whether its disk has failed, and the signals that
//! wake its tasks then.

use openraft::AsyncRuntime;
use openraft::async_runtime::Select2;
use parking_lot::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::{Notify, oneshot};

/// Longest wait for one thread when the member stops. A disk that hangs may hold a thread for ever.
const THREADS_END_TIMEOUT: Duration = Duration::from_secs(2);
/// The texts of EMFILE and ENFILE begin with this. RocksDB passes errors of the system on as text
/// only.
const NO_DESCRIPTORS: &str = "Too many open files";
/// RocksDB begins with this when it finds a damaged file. The next start repairs that.
const DAMAGE: &str = "Corruption";
/// The texts of ENOSPC and EDQUOT.
const NO_ROOM: [&str; 2] = ["No space left", "quota exceeded"];

#[derive(Default)]
pub(crate) struct Lifecycle {
    stopping: AtomicBool,
    disk_failed: AtomicBool,
    /// Wakes the tasks that wait for other members when this member stops.
    stopped: Notify,
    /// Signals that the process has to start this member again.
    pub(crate) restart: Notify,
    /// Signals a failure that the next start cures: no free file descriptor, or a damaged file.
    pub(crate) start_helps: Notify,
    /// Signals a failure that a start cures once the disk has room.
    pub(crate) room_helps: Notify,
    /// One receiver for each thread of this member. The thread drops the sender as its last step.
    threads: Mutex<Vec<oneshot::Receiver<()>>>,
}

impl Lifecycle {
    pub(crate) fn is_stopping(&self) -> bool {
        self.stopping.load(Ordering::Acquire)
    }

    pub(crate) fn stop(&self) {
        self.stopping.store(true, Ordering::Release);
        self.stopped.notify_waiters();
    }

    /// Registers a new thread of this member. The thread must drop the returned sender as its last
    /// step.
    pub(crate) fn thread_begins(&self) -> oneshot::Sender<()> {
        let (ends, ended) = oneshot::channel();
        self.threads.lock().push(ended);
        ends
    }

    /// Waits until the threads of this member have ended, for at most 2 s each. The process must
    /// not end while one of them uses the database.
    pub(crate) async fn threads_ended<RT: AsyncRuntime>(&self) {
        let threads = std::mem::take(&mut *self.threads.lock());
        for ended in threads {
            drop(RT::timeout(THREADS_END_TIMEOUT, ended).await);
        }
    }

    /// Records that a write to the disk failed, or that openraft ended by itself. The member serves
    /// no clients until its process starts again.
    pub(crate) fn fail(&self, error: &dyn std::error::Error) {
        if self.is_stopping() || self.disk_failed.swap(true, Ordering::AcqRel) {
            return;
        }
        let mut text = error.to_string();
        let causes = std::iter::successors(error.source(), |cause| cause.source());
        causes.for_each(|cause| text.push_str(&format!(": {cause}")));
        tracing::error!(event = "disk_failed", error = text);
        if text.contains(NO_DESCRIPTORS) || text.contains(DAMAGE) {
            self.start_helps.notify_one();
        } else if NO_ROOM.iter().any(|cause| text.contains(cause)) {
            self.room_helps.notify_one();
        }
    }

    pub(crate) fn has_disk_failed(&self) -> bool {
        self.disk_failed.load(Ordering::Acquire)
    }

    /// Waits for the next item. Returns `None` if the member stops first, so that a silent peer
    /// cannot keep the task running.
    pub(crate) async fn unless_stopped<RT: AsyncRuntime, T: Send>(
        &self,
        next: impl Future<Output = Option<T>> + Send,
    ) -> Option<T> {
        // This future must exist before the flag is read. Otherwise a stop in between would be
        // missed.
        let stopped = self.stopped.notified();
        if self.is_stopping() {
            return None;
        }
        match RT::select2(stopped, next).await {
            Select2::First(()) => None,
            Select2::Second(item) => item,
        }
    }
}
