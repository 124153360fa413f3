//! The records that are not yet acknowledged, and the order in which they are sent.
//!
//! The records of one address are sent one after the other. So a Stop follows its Start, and
//! precedes the Start of the next holder. Other addresses do not wait for them.
//!
//! A server does not answer a record that it cannot store. Such a record must not hold up the
//! others forever, but an outage must not cost any. So an unanswered attempt counts against a
//! record only if others were acknowledged meanwhile.

use super::record::Record;
use crate::limits::{
    IGNORED_ATTEMPTS_MAX, IGNORED_IN_FLIGHT_MAX, IGNORED_QUEUE_LEN_MAX, IGNORED_RECORDS_MAX,
};
use replication_ledger::{AccountingProgress, EventId, LeaseKey, Timestamp};
use std::collections::{BTreeMap, HashMap, VecDeque};

/// The beginning and the end of an outage can each make an attempt look ignored.
const IGNORED_IN_OUTAGE_MAX: u32 = 2;

/// Identifies a record in the [`Outbox`]. Later records have higher tickets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Ticket(u64);

/// The position from which another leader would make a record again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    EventAfter(EventId),
    ScanAfter(Option<Timestamp>),
}

struct Entry {
    record: Record,
    origin: Origin,
    /// When it became due, by the log's time.
    due: Timestamp,
    /// The number of unanswered attempts while other records were acknowledged.
    ignored: u32,
    /// [`Outbox::acknowledgments`] when its last attempt failed, or its first one began.
    acknowledgments: Option<u64>,
}

#[derive(Default)]
pub(super) struct Outbox {
    entries: BTreeMap<Ticket, Entry>,
    /// The first ticket of each address is in flight, in `ready` or in `ignored`.
    by_address: HashMap<LeaseKey, VecDeque<Ticket>>,
    ready: VecDeque<Ticket>,
    /// Records that the servers have ignored before. Only a few of them are in flight at a time.
    ignored: VecDeque<Ticket>,
    ignored_in_flight: usize,
    acknowledgments: u64,
    newest: Ticket,
}

impl Outbox {
    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// Returns the number of records that wait only for their turn.
    pub(super) fn ready_len(&self) -> usize {
        self.ready.len()
    }

    pub(super) fn has(&self, address: LeaseKey) -> bool {
        self.by_address.contains_key(&address)
    }

    pub(super) fn add(&mut self, record: Record, origin: Origin, due: Timestamp) {
        self.newest.0 += 1;
        let tickets = self.by_address.entry(record.address).or_default();
        if tickets.is_empty() {
            self.ready.push_back(self.newest);
        }
        tickets.push_back(self.newest);
        let entry = Entry { record, origin, due, ignored: 0, acknowledgments: None };
        self.entries.insert(self.newest, entry);
    }

    /// Returns a record to send. It is in flight until it is acknowledged or has failed.
    pub(super) fn take(&mut self) -> Option<(Ticket, &Record)> {
        let ticket = if self.ignored_in_flight < IGNORED_IN_FLIGHT_MAX && !self.ignored.is_empty() {
            self.ignored_in_flight += 1;
            self.ignored.pop_front()?
        } else {
            self.ready.pop_front()?
        };
        let entry = self.entries.get_mut(&ticket)?;
        entry.acknowledgments.get_or_insert(self.acknowledgments);
        Some((ticket, &entry.record))
    }

    pub(super) fn acknowledge(&mut self, ticket: Ticket) -> Option<Record> {
        let entry = self.entries.remove(&ticket)?;
        self.acknowledgments += 1;
        self.ignored_in_flight -= usize::from(entry.ignored > 0);
        self.continue_at(entry.record.address);
        Some(entry.record)
    }

    /// Queues an unanswered record again, or gives it up. Returns the records that are given up:
    /// this one, and the queued ones of the same client, which would fare no better.
    pub(super) fn fail(&mut self, ticket: Ticket) -> Vec<Record> {
        let Some(entry) = self.entries.get_mut(&ticket) else { return Vec::new() };
        self.ignored_in_flight -= usize::from(entry.ignored > 0);
        let is_ignored =
            entry.acknowledgments.replace(self.acknowledgments) < Some(self.acknowledgments);
        entry.ignored += u32::from(is_ignored);
        let (address, client) = (entry.record.address, entry.record.client);
        let queue = self.by_address.get(&address).cloned().unwrap_or_default();
        let is_hopeless = entry.ignored >= IGNORED_ATTEMPTS_MAX
            || (is_ignored && self.ignored.len() >= IGNORED_RECORDS_MAX)
            || (entry.ignored > IGNORED_IN_OUTAGE_MAX && queue.len() > IGNORED_QUEUE_LEN_MAX);
        if !is_hopeless {
            let queue = if entry.ignored > 0 { &mut self.ignored } else { &mut self.ready };
            queue.push_back(ticket);
            return Vec::new();
        }
        let mut abandoned = Vec::new();
        for ticket in queue {
            if self.entries.get(&ticket).is_some_and(|entry| entry.record.client == client) {
                abandoned.extend(self.entries.remove(&ticket).map(|entry| entry.record));
            }
        }
        self.continue_at(address);
        abandoned
    }

    /// Makes the next record of an address ready, after its first one was removed.
    fn continue_at(&mut self, address: LeaseKey) {
        let Some(tickets) = self.by_address.get_mut(&address) else { return };
        while tickets.front().is_some_and(|ticket| !self.entries.contains_key(ticket)) {
            tickets.pop_front();
        }
        match tickets.front() {
            Some(next) => self.ready.push_back(*next),
            None => drop(self.by_address.remove(&address)),
        }
    }

    /// Returns the time at which the oldest record became due.
    pub(super) fn oldest(&self) -> Option<Timestamp> {
        self.entries.values().map(|entry| entry.due).min()
    }

    /// Returns the part of `added` that has left the outbox.
    pub(super) fn completed(&self, added: AccountingProgress) -> AccountingProgress {
        self.entries.values().fold(added, |progress, entry| match entry.origin {
            Origin::EventAfter(id) => {
                AccountingProgress { acknowledged: progress.acknowledged.min(id), ..progress }
            }
            Origin::ScanAfter(time) => {
                AccountingProgress { scanned_until: progress.scanned_until.min(time), ..progress }
            }
        })
    }
}

#[cfg(test)]
mod tests;
