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

/// The paths that have changed, in the order of their changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PathChanges {
    /// The paths.
    pub paths: Vec<(ClientPath, Heard)>,
    /// The number of the last change among them, after which the next call continues.
    pub last: u64,
    /// True if there are further changes.
    pub has_more: bool,
}

/// The paths of one server, each with the number of its last change.
#[derive(Debug, Default)]
pub struct PathLog {
    paths: BTreeMap<ClientPath, (u64, Heard)>,
    changes: u64,
    offers: OpenOffers,
}

impl PathLog {
    /// Continues with the paths from before a restart.
    pub fn restore(paths: impl Iterator<Item = (ClientPath, Heard)>) -> PathLog {
        let paths: BTreeMap<_, _> =
            paths.zip(1..).map(|((path, heard), change)| (path, (change, heard))).collect();
        PathLog { changes: paths.len() as u64, paths, offers: OpenOffers::default() }
    }

    /// Notes a message. A full table takes no new paths.
    pub fn take(&mut self, message: &PathMessage, now: Timestamp) {
        let is_search = matches!(message.step, Step::Search | Step::Offered);
        let offers = self.offers.take(message);
        let known = match is_search && self.paths.len() < PATHS_MAX {
            true => Some(self.paths.entry(message.path).or_default()),
            false => self.paths.get_mut(&message.path),
        };
        if let Some((change, heard)) = known
            && heard.take(message, offers, now)
        {
            self.changes += 1;
            *change = self.changes;
        }
    }

    /// Returns the first `limit` paths that have changed after the change with this number.
    pub fn changes_after(&self, after: u64, limit: usize) -> PathChanges {
        if after >= self.changes {
            return PathChanges { last: self.changes, ..PathChanges::default() };
        }
        let changed = self.paths.iter().filter(|(_, (change, _))| *change > after);
        let mut changed: Vec<_> = changed.map(|(path, (change, _))| (*change, path)).collect();
        let mut last = self.changes;
        let has_more = changed.len() > limit;
        if has_more {
            last = changed.select_nth_unstable_by_key(limit, |(change, _)| *change).1.0 - 1;
            changed.truncate(limit);
        }
        let paths = changed.into_iter().map(|(_, path)| (*path, self.paths[path].1)).collect();
        PathChanges { paths, last, has_more }
    }

    /// Forgets obsolete paths.
    pub fn expire(&mut self, now: Timestamp) {
        let len = self.paths.len();
        self.paths.retain(|_, (_, heard)| !is_obsolete(heard, len, now));
    }
}
