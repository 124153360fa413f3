//! Work that runs beside a test until the test stops it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;

use anyhow::{Result, anyhow};

use crate::netns::Namespace;

/// A thread with a stop flag. Dropping it sets the flag, so a failed test leaves no sender running.
pub struct Task<T> {
    stop: StopOnDrop,
    thread: JoinHandle<Result<T>>,
}

struct StopOnDrop(Arc<AtomicBool>);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

impl<T: Send + 'static> Task<T> {
    /// Starts `work`, in this network namespace if one is given. It must return once its flag is
    /// set.
    pub fn start(
        namespace: Option<Namespace>,
        work: impl FnOnce(&AtomicBool) -> Result<T> + Send + 'static,
    ) -> Self {
        let stop = Arc::new(AtomicBool::new(false));
        let seen = Arc::clone(&stop);
        let thread = std::thread::spawn(move || {
            if let Some(namespace) = namespace {
                namespace.enter()?;
            }
            work(&seen)
        });
        Task { stop: StopOnDrop(stop), thread }
    }

    /// Sets the flag, and waits for the result.
    ///
    /// # Errors
    /// The namespace could not be entered, or the work failed or panicked.
    pub fn stop(self) -> Result<T> {
        drop(self.stop);
        self.thread.join().map_err(|_| anyhow!("a background task panicked"))?
    }
}
