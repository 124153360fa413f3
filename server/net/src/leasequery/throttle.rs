//! Slows answers to leasequeries over TCP down while clients are served.
//!
//! A long answer uses the ledger's lock, the memory and the network stack, which clients need, too.
//! A low priority of the thread does not prevent that. So while entries are applied, answers are
//! written only for [`THROTTLE_WORK`] of each [`THROTTLE_SLICE`].

use crate::limits::{THROTTLE_BUSY_FOR, THROTTLE_SLICE, THROTTLE_WORK};
use parking_lot::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

/// Decides when answers may be written. All connections share it.
#[derive(Debug)]
pub(crate) struct LeasequeryThrottle {
    started: Instant,
    /// The time of the last applied entry, in nanoseconds since `started`. 0 if there was none.
    applied_nanos: AtomicU64,
    slice_began: Mutex<Instant>,
}

impl LeasequeryThrottle {
    pub(crate) fn new(now: Instant) -> LeasequeryThrottle {
        LeasequeryThrottle {
            started: now,
            applied_nanos: AtomicU64::new(0),
            slice_began: Mutex::new(now),
        }
    }

    /// Records that an entry was applied.
    pub(crate) fn applied(&self, now: Instant) {
        // A member does not run for 584 years.
        let nanos = now.saturating_duration_since(self.started).as_nanos() as u64;
        self.applied_nanos.store(nanos, Ordering::Relaxed);
    }

    /// Returns the time from which the next part of an answer may be written. `None` if it may be
    /// written now.
    pub(crate) fn resume_at(&self, now: Instant) -> Option<Instant> {
        let mut slice_began = self.slice_began.lock();
        let elapsed = now.saturating_duration_since(*slice_began);
        if elapsed < THROTTLE_WORK {
            return None;
        }
        if elapsed < THROTTLE_SLICE && self.is_busy(now) {
            return Some(*slice_began + THROTTLE_SLICE);
        }
        *slice_began = now;
        None
    }

    fn is_busy(&self, now: Instant) -> bool {
        let applied = self.applied_nanos.load(Ordering::Relaxed);
        let applied_at = self.started + Duration::from_nanos(applied);
        applied > 0 && now.saturating_duration_since(applied_at) < THROTTLE_BUSY_FOR
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_pause_only_while_entries_are_applied() {
        let began = Instant::now();
        let throttle = LeasequeryThrottle::new(began);
        let check = |after: Duration, expected: Option<Duration>| {
            let resume_at = throttle.resume_at(began + after);
            assert_eq!(resume_at.map(|at| at.duration_since(began)), expected, "after {after:?}");
        };
        let moment = Duration::from_micros(1);
        check(THROTTLE_WORK - moment, None);
        // Without applied entries, a new slice begins immediately.
        check(THROTTLE_WORK, None);
        throttle.applied(began + THROTTLE_WORK);
        check(2 * THROTTLE_WORK - moment, None);
        check(2 * THROTTLE_WORK, Some(THROTTLE_WORK + THROTTLE_SLICE));
        check(THROTTLE_WORK + THROTTLE_SLICE - moment, Some(THROTTLE_WORK + THROTTLE_SLICE));
        // The next slice begins after the pause.
        check(THROTTLE_WORK + THROTTLE_SLICE, None);
        // No entry was applied for `THROTTLE_BUSY_FOR`.
        let later = THROTTLE_WORK + THROTTLE_BUSY_FOR;
        check(later, None);
        check(later + THROTTLE_WORK, None);
    }
}
