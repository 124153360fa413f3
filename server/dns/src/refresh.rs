//! Finds the records that must be written again before a DNS server scavenges them.
//!
//! The leader walks through all entries in a circle, independently of renewals. Each entry has the
//! time of its last update, so a new leader loses nothing by starting at the beginning. The rate
//! limit spreads entries that became due together, and they stay spread afterwards.

use crate::limits::{CHECK_INTERVAL, REFRESH_RATE_MIN, SCAN_LEN_MAX};
use replication_ledger::{Freshness, LeaseKey, LedgerView, NameEntry};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Unused capacity is saved for this long, because the executor does not look all the time.
const CREDIT_MAX: Duration = Duration::from_secs(1);

/// The position and pace of the walk.
pub(crate) struct Refresher {
    position: LeaseKey,
    /// The earliest time of the next refresh.
    next_start: Option<Instant>,
    /// Set if the last search has found nothing more.
    next_search: Option<Instant>,
}

impl Default for Refresher {
    fn default() -> Refresher {
        Refresher { position: LeaseKey::FIRST, next_start: None, next_search: None }
    }
}

impl Refresher {
    /// Returns at most `room` entries to refresh now. One for which `reserve` returns false is left
    /// for the next round.
    pub(crate) fn pick<'v>(
        &mut self,
        view: &'v impl LedgerView,
        now: Instant,
        room: usize,
        mut reserve: impl FnMut(&'v NameEntry) -> bool,
    ) -> Vec<Arc<NameEntry>> {
        let mut picked = Vec::new();
        let globals = view.globals();
        if self.next_search.is_some_and(|next| now < next) {
            return picked;
        }
        let Some(seconds) =
            globals.settings.dns.as_ref().and_then(|dns| dns.shortest_refresh_seconds())
        else {
            return picked;
        };
        let spacing = spacing(seconds, view.names().len());
        let earliest = now.checked_sub(CREDIT_MAX).unwrap_or(now);
        let next_start = self.next_start.get_or_insert(now);
        *next_start = earliest.max(*next_start);
        let mut entries = view.names().from(self.position);
        for entry in entries.by_ref().take(SCAN_LEN_MAX) {
            if picked.len() == room || *next_start > now {
                self.position = entry.address;
                return picked;
            }
            let is_due = entry.due.is_none()
                && entry.freshness(globals, globals.log_time.wall) >= Freshness::Due;
            if is_due && reserve(entry) {
                *next_start += spacing;
                picked.push(Arc::clone(entry));
            }
        }
        self.position = entries.next().map_or(LeaseKey::FIRST, |entry| entry.address);
        // Half, so that a tick that comes slightly early is not missed.
        self.next_search = Some(now + CHECK_INTERVAL / 2);
        picked
    }
}

/// Returns the time between two refreshes.
fn spacing(interval_seconds: u32, names_len: usize) -> Duration {
    let half_interval = Duration::from_secs(interval_seconds.into()) / 2;
    let needed = half_interval / u32::try_from(names_len.max(1)).unwrap_or(u32::MAX);
    needed.min(Duration::from_secs(1) / REFRESH_RATE_MIN)
}

#[cfg(test)]
#[path = "refresh_tests.rs"]
mod tests;
