//! The clients that one server has received on each path.

use super::{ClientPath, PathMessage, Step};
use crate::limits::{PATH_CLIENTS, PATH_EXPIRY_SECONDS, PATH_PASSED_OVER_MAX, PATHS_MAX};
use replication_ledger::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Two servers have received the same message if their times differ by no more.
const SAME_MESSAGE_MILLIS: u64 = 2_000;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct RecentClient {
    hash: u32,
    at: Timestamp,
}

/// The last clients that a server has received on one path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Heard {
    /// Different clients, the newest first. Unused places have the time 0.
    clients: [RecentClient; PATH_CLIENTS],
    /// Clients in a row that ignored repeated offers of this server, and chose another one.
    passed_over: u8,
    /// An address of the subnet of the last client.
    pub(super) subnet: Option<IpAddr>,
}

impl Heard {
    /// The time of the last message; 0 if there was none.
    pub(super) fn last(&self) -> Timestamp {
        self.clients[0].at
    }

    /// The time since which it has received [`PATH_CLIENTS`] different clients.
    pub(super) fn several_since(&self) -> Option<Timestamp> {
        Some(self.clients[PATH_CLIENTS - 1].at).filter(|at| *at != Timestamp(0))
    }

    pub(super) fn shares_message_with(&self, other: &Heard) -> bool {
        let is_shared = |own: &RecentClient| {
            let is_same = |it: &RecentClient| {
                it.hash == own.hash && it.at.0.abs_diff(own.at.0) <= SAME_MESSAGE_MILLIS
            };
            own.at != Timestamp(0) && other.clients.iter().any(is_same)
        };
        self.clients.iter().any(is_shared)
    }

    pub(super) fn replies_are_lost(&self) -> bool {
        self.passed_over >= PATH_PASSED_OVER_MAX
    }

    /// Returns true if the message has changed anything. `offers` counts the offers that this server
    /// has made to its client.
    fn take(&mut self, message: &PathMessage, offers: u8, now: Timestamp) -> bool {
        let passed_over = match message.step {
            Step::Search | Step::Offered => None,
            Step::Chosen => Some(0),
            Step::PassedOver => Some(self.passed_over.saturating_add(u8::from(offers > 1))),
        };
        if let Some(count) = passed_over {
            return std::mem::replace(&mut self.passed_over, count) != count;
        }
        let known = self.clients.iter().position(|it| it.hash == message.client);
        self.clients[..=known.unwrap_or(PATH_CLIENTS - 1)].rotate_right(1);
        self.clients[0] = RecentClient { hash: message.client, at: now };
        self.subnet = Some(message.subnet);
        true
    }
}

/// The offers that clients have not taken yet, by the client's hash. A collision only loses evidence.
///
/// A client's own claim that it has waited proves nothing: after an outage all clients have waited,
/// and take the offer of the faster server.
#[derive(Debug, Default)]
struct OpenOffers(Vec<(u32, u8)>);

impl OpenOffers {
    const LEN: usize = 16_384;

    /// Notes a message, and returns the number of earlier offers to its client.
    fn take(&mut self, message: &PathMessage) -> u8 {
        self.0.resize(Self::LEN, (0, 0));
        let slot = &mut self.0[message.client as usize % Self::LEN];
        let earlier = if slot.0 == message.client { slot.1 } else { 0 };
        match message.step {
            Step::Offered => *slot = (message.client, earlier.saturating_add(1)),
            Step::Chosen | Step::PassedOver if earlier > 0 => slot.1 = 0,
            _ => {}
        }
        earlier
    }
}

/// True if a path may be forgotten. A nearly full table keeps only paths with several clients, so
/// that single forged messages cannot hide real relay agents.
pub(super) fn is_obsolete(heard: &Heard, paths: usize, now: Timestamp) -> bool {
    heard.last().plus_seconds(PATH_EXPIRY_SECONDS) < now
        || paths > PATHS_MAX / 10 * 9 && heard.several_since().is_none()
}

/// The position up to which a reader has copied a [`PathLog`]. It reads in passes over all slots.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PathCursor {
    /// The reader has all changes up to this one.
    copied: u64,
    /// The next slot of an unfinished pass, and the last change before that pass began.
    pass: Option<(u32, u64)>,
}

impl PathCursor {
    /// True if a pass is unfinished.
    pub fn has_more(&self) -> bool {
        self.pass.is_some()
    }
}

/// Some of the paths that have changed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PathChanges {
    /// The paths.
    pub paths: Vec<(ClientPath, Heard)>,
    /// Where the next call continues.
    pub next: PathCursor,
}

#[derive(Debug)]
struct Slot {
    path: ClientPath,
    /// The number of its last change; 0 if the slot is free.
    change: u64,
    heard: Heard,
}

/// The paths of one server. A path keeps its slot, so that a pass in several steps misses none.
#[derive(Debug, Default)]
pub struct PathLog {
    positions: BTreeMap<ClientPath, u32>,
    slots: Vec<Slot>,
    free: Vec<u32>,
    changes: u64,
    /// The number of paths whose last clients have ignored repeated offers.
    passed_over: usize,
    offers: OpenOffers,
}

impl PathLog {
    /// Continues with the paths from before a restart.
    pub fn restore(paths: impl Iterator<Item = (ClientPath, Heard)>) -> PathLog {
        let mut log = PathLog::default();
        for (path, heard) in paths {
            log.add(path, heard);
        }
        log
    }

    fn add(&mut self, path: ClientPath, heard: Heard) -> u32 {
        self.changes += 1;
        self.passed_over += usize::from(heard.passed_over > 0);
        let slot = Slot { path, change: self.changes, heard };
        let position = self.free.pop().unwrap_or(self.slots.len() as u32);
        match self.slots.get_mut(position as usize) {
            Some(free) => *free = slot,
            None => self.slots.push(slot),
        }
        self.positions.insert(path, position);
        position
    }

    /// Notes a message. A full table takes no new paths.
    pub fn take(&mut self, message: &PathMessage, now: Timestamp) {
        let offers = self.offers.take(message);
        // Nearly all requests change nothing, and a search of a large table is slow.
        let is_search = match message.step {
            Step::Search | Step::Offered => true,
            Step::Chosen if self.passed_over > 0 => false,
            Step::PassedOver if offers > 1 => false,
            Step::Chosen | Step::PassedOver => return,
        };
        let position = match self.positions.get(&message.path) {
            Some(position) => *position,
            None if is_search && self.positions.len() < PATHS_MAX => {
                self.add(message.path, Heard::default())
            }
            None => return,
        };
        let slot = &mut self.slots[position as usize];
        self.passed_over -= usize::from(slot.heard.passed_over > 0);
        if slot.heard.take(message, offers, now) {
            self.changes += 1;
            slot.change = self.changes;
        }
        self.passed_over += usize::from(slot.heard.passed_over > 0);
    }

    /// Returns the next `limit` paths that have changed since a reader has copied them.
    pub fn changes_after(&self, cursor: PathCursor, limit: usize) -> PathChanges {
        let (first, began) = cursor.pass.unwrap_or((0, self.changes));
        let slots = if cursor.copied < self.changes { &self.slots[..] } else { &[] };
        let unread = (first..).zip(slots.get(first as usize..).unwrap_or_default());
        let mut changed = unread.filter(|(_, slot)| slot.change > cursor.copied);
        let paths = changed.by_ref().take(limit).map(|(_, it)| (it.path, it.heard)).collect();
        let next = match changed.next() {
            Some((position, _)) => PathCursor { pass: Some((position, began)), ..cursor },
            None => PathCursor { copied: began, pass: None },
        };
        PathChanges { paths, next }
    }

    /// Forgets obsolete paths.
    pub fn expire(&mut self, now: Timestamp) {
        let len = self.positions.len();
        self.positions.retain(|_, position| {
            let slot = &mut self.slots[*position as usize];
            let is_obsolete = is_obsolete(&slot.heard, len, now);
            if is_obsolete {
                self.passed_over -= usize::from(slot.heard.passed_over > 0);
                self.free.push(*position);
                slot.change = 0;
            }
            !is_obsolete
        });
    }
}
