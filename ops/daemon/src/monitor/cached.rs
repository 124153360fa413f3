//! Caches a value for a time proportional to the cost of computing it.
//!
//! Small sites therefore see current values, and polling cannot overload a large one.

use crate::runtime::lock;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Recomputing a value takes 0.5% of one core, unless its maximum age requires more.
const LIFETIME_PER_COST: u32 = 200;

pub(crate) struct Cached<T> {
    /// The value, and when it expires.
    latest: Mutex<Option<(Arc<T>, Instant)>>,
    /// Held during a computation, so that concurrent callers share its result.
    turn: Mutex<()>,
}

impl<T> Default for Cached<T> {
    fn default() -> Cached<T> {
        Cached { latest: Mutex::default(), turn: Mutex::default() }
    }
}

impl<T> Cached<T> {
    /// Returns the last value, even if it has expired. Never waits for a computation.
    pub(super) fn latest(&self) -> Option<Arc<T>> {
        lock(&self.latest).as_ref().map(|(value, _)| Arc::clone(value))
    }

    /// Returns the cached value, or computes a new one if it has expired or is no longer valid.
    pub(crate) fn get(
        &self,
        age_max: Duration,
        is_valid: impl FnOnce(&T) -> bool,
        compute: impl FnOnce() -> T,
    ) -> Arc<T> {
        let _turn = lock(&self.turn);
        let (latest, start) = (lock(&self.latest).clone(), Instant::now());
        if let Some((value, _)) = latest.filter(|(value, until)| start < *until && is_valid(value))
        {
            return value;
        }
        let value = Arc::new(compute());
        let until = start + age_max.min(start.elapsed() * LIFETIME_PER_COST);
        *lock(&self.latest) = Some((Arc::clone(&value), until));
        value
    }
}
