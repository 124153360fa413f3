//! The searches that wait for capacity.
//!
//! A burst and a sustained overload begin alike, so the newest search is served first. If the load
//! ends, the older ones follow, and none is lost. If it continues, they are dropped without having
//! delayed any other.

use crate::limits::{
    BATCH_LEN_MAX, BURST_DURATION, BURST_WAIT_MAX, DEFERRED_LEN_MAX, MESSAGE_AGE_MAX,
    OVERLOAD_ENDS_AFTER, OVERLOAD_WAIT_MAX,
};
use std::collections::VecDeque;
use std::iter::from_fn;
use std::time::{Duration, Instant};

/// A value that counts towards [`DEFERRED_LEN_MAX`].
pub(crate) trait Footprint {
    /// Returns the octets of memory that it takes.
    fn footprint(&self) -> usize;
}

/// A deferred DHCPDISCOVER or Solicit.
pub(crate) struct Search<T> {
    pub(crate) message: T,
    pub(crate) arrived_at: Instant,
}

pub(super) struct Deferred<T> {
    /// The oldest is at the front.
    searches: VecDeque<Search<T>>,
    octets: usize,
    /// When the queue was last empty.
    began_at: Instant,
    /// The highest value of `octets` since then.
    peak: usize,
    /// Until then, the overload counts as sustained.
    sustained_until: Instant,
}

impl<T: Footprint> Deferred<T> {
    pub(super) fn new(now: Instant) -> Self {
        let searches = VecDeque::new();
        Deferred { searches, octets: 0, began_at: now, peak: 0, sustained_until: now }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.searches.is_empty()
    }

    pub(super) fn push(&mut self, search: Search<T>, now: Instant) {
        if self.is_empty() {
            (self.began_at, self.peak) = (now, 0);
        }
        self.octets += search.message.footprint();
        let is_growing = self.octets > self.peak.min(DEFERRED_LEN_MAX);
        if is_growing && search.arrived_at > self.began_at + BURST_DURATION {
            self.sustained_until = now + OVERLOAD_ENDS_AFTER;
        }
        self.peak = self.peak.max(self.octets);
        self.searches.push_back(search);
    }

    /// Removes the searches to drop. `is_blocked` means that none can be served now.
    pub(super) fn shed(&mut self, is_blocked: bool, now: Instant) -> Vec<Search<T>> {
        let is_sustained = now < self.sustained_until;
        let wait_max = match (is_sustained, is_blocked) {
            (true, _) => OVERLOAD_WAIT_MAX,
            (false, true) => MESSAGE_AGE_MAX,
            (false, false) => Duration::MAX,
        };
        // Faster than they arrive, but not all at once, because the socket is not read meanwhile.
        let mut shed: Vec<_> =
            from_fn(|| self.pop_older(wait_max, now)).take(2 * BATCH_LEN_MAX).collect();
        while self.octets > DEFERRED_LEN_MAX {
            shed.extend(self.pop(VecDeque::pop_front));
        }
        if is_sustained && !shed.is_empty() {
            self.sustained_until = now + OVERLOAD_ENDS_AFTER;
        }
        shed
    }

    /// Removes the searches to serve: the `count` newest, and those of a burst
    /// whose clients are about to retransmit.
    pub(super) fn take(&mut self, count: usize, now: Instant) -> Vec<Search<T>> {
        let is_sustained = now < self.sustained_until;
        let is_current =
            |it: &mut Search<T>| !is_sustained || now - it.arrived_at <= OVERLOAD_WAIT_MAX;
        let newest = from_fn(|| self.pop(|searches| searches.pop_back_if(is_current)));
        let mut taken: Vec<_> = newest.take(count).collect();
        if !is_sustained {
            taken.extend(from_fn(|| self.pop_older(BURST_WAIT_MAX, now)).take(BATCH_LEN_MAX));
        }
        taken
    }

    fn pop_older(&mut self, age: Duration, now: Instant) -> Option<Search<T>> {
        self.pop(|searches| searches.pop_front_if(|it| now - it.arrived_at > age))
    }

    fn pop(
        &mut self,
        remove: impl FnOnce(&mut VecDeque<Search<T>>) -> Option<Search<T>>,
    ) -> Option<Search<T>> {
        let search = remove(&mut self.searches)?;
        self.octets -= search.message.footprint();
        if self.is_empty() {
            self.searches.shrink_to(BATCH_LEN_MAX);
        }
        Some(search)
    }
}
