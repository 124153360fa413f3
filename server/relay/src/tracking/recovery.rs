//! The recovery of the table after a start.
//!
//! For half a second, or until a server has sent all its records, single addresses are not queried.
//! If there was no table and no server answers within three seconds, all packets are permitted
//! until one answers. A server that answers only DHCP counts too, because the table then fills with
//! the clients' next messages. After the first answer, the filter closes within a fixed time, however
//! incomplete the table is. Refused packets then cause the queries for the rest.

use super::Sender;
use crate::boot_time::BootTime;
use std::time::Duration;

/// Refused packets wait for this time, because one bulk query may return all subscribers.
pub(crate) const HOLD: Duration = Duration::from_millis(500);
/// If no server answers in this time, all packets are permitted.
pub(crate) const OPEN_AFTER: Duration = Duration::from_secs(3);
/// An open filter closes after this time without an answer about a single address.
const CLOSE_AFTER: Duration = Duration::from_secs(5);
/// An open filter closes after this time if servers answer DHCP, but no leasequery.
const CLOSE_AFTER_DHCP: Duration = Duration::from_secs(10);
/// An open filter closes at most this long after the first answer, even if answers continue.
const CLOSE_AFTER_MAX: Duration = Duration::from_secs(60);
/// An open filter closes at most this long after an incomplete bulk reply.
const CLOSE_AFTER_INCOMPLETE: Duration = Duration::from_secs(10);
/// The most refused packets that wait.
const HELD_MAX: usize = 16_384;

/// The state of the recovery.
#[derive(Debug)]
pub(crate) struct Recovery<K> {
    holds_until: BootTime,
    /// The time at which all packets are permitted. `None`: never, or a server has answered.
    opens_at: Option<BootTime>,
    is_open: bool,
    /// The time at which packets are filtered again, if no further lease is found.
    closes_at: Option<BootTime>,
    /// The latest value of `closes_at`.
    closes_by: BootTime,
    has_all_records: bool,
    held: Vec<(K, Sender)>,
}

/// A change of the filter by the recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FilterChange {
    /// All packets are permitted from now on.
    Open,
    /// Packets are filtered from now on.
    Close,
}

impl<K: Copy + Ord> Recovery<K> {
    /// Starts the recovery with the program. `may_open` is false if there was a table.
    pub(crate) fn new(now: BootTime, may_open: bool) -> Self {
        Recovery {
            holds_until: now.plus(HOLD),
            opens_at: may_open.then(|| now.plus(OPEN_AFTER)),
            is_open: false,
            closes_at: None,
            closes_by: BootTime::NEVER,
            has_all_records: false,
            held: Vec::new(),
        }
    }

    /// True if refused packets wait.
    pub(crate) fn holds(&self, now: BootTime) -> bool {
        !self.has_all_records && now < self.holds_until
    }

    /// Keeps a refused packet until the wait is over.
    pub(crate) fn hold(&mut self, address: K, sender: Sender) {
        if self.held.len() < HELD_MAX {
            self.held.push((address, sender));
        }
    }

    /// Takes the refused packets if the wait is over.
    pub(crate) fn take_held(&mut self, now: BootTime) -> Vec<(K, Sender)> {
        if self.holds(now) { Vec::new() } else { std::mem::take(&mut self.held) }
    }

    /// Records that a server has answered. An open filter stays open until answers have stopped for
    /// a while, because subscribers are found by their packets until then.
    pub(crate) fn server_answered(&mut self, now: BootTime) {
        self.opens_at = None;
        if self.is_open {
            self.closes_by = self.closes_by.min(now.plus(CLOSE_AFTER_MAX));
            self.closes_at = Some(now.plus(CLOSE_AFTER).min(self.closes_by));
        }
    }

    /// Records that a server has sent the records that it has, but may lack others.
    pub(crate) fn incomplete_received(&mut self, now: BootTime) {
        self.closes_by = self.closes_by.min(now.plus(CLOSE_AFTER_INCOMPLETE));
        self.server_answered(now);
    }

    /// Records that a server has answered a client. Returns true if the servers must be queried
    /// now, because this begins the last seconds of an open filter.
    pub(crate) fn server_serves(&mut self, now: BootTime) -> bool {
        self.opens_at = None;
        let is_first_answer = self.is_open && self.closes_at.is_none();
        if is_first_answer {
            self.closes_at = Some(now.plus(CLOSE_AFTER_DHCP));
        }
        is_first_answer
    }

    /// True if a server has answered, so that an open filter will close.
    pub(crate) fn is_closing(&self) -> bool {
        self.closes_at.is_some()
    }

    /// Closes an open filter.
    pub(crate) fn close(&mut self) -> Option<FilterChange> {
        (self.opens_at, self.closes_at) = (None, None);
        std::mem::take(&mut self.is_open).then_some(FilterChange::Close)
    }

    /// Records that a server has sent all its records. Returns true the first time.
    pub(crate) fn all_received(&mut self) -> bool {
        !std::mem::replace(&mut self.has_all_records, true)
    }

    /// True if a server has sent all its records since the start.
    pub(crate) fn is_complete(&self) -> bool {
        self.has_all_records
    }

    /// True if all packets are permitted.
    pub(crate) fn is_open(&self) -> bool {
        self.is_open
    }

    /// Opens or closes the filter if its time has come.
    pub(crate) fn change_if_due(&mut self, now: BootTime) -> Option<FilterChange> {
        if self.closes_at.is_some_and(|closes_at| closes_at <= now) {
            return self.close();
        }
        let is_due = self.opens_at.is_some_and(|opens_at| opens_at <= now);
        if is_due {
            (self.opens_at, self.is_open) = (None, true);
        }
        is_due.then_some(FilterChange::Open)
    }

    /// The time at which something is due.
    pub(crate) fn next_wake(&self) -> Option<BootTime> {
        let held = (!self.held.is_empty()).then_some(self.holds_until);
        self.opens_at.into_iter().chain(self.closes_at).chain(held).min()
    }
}
