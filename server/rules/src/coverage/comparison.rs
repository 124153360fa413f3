//! Compares the paths of all servers.
//!
//! Servers are read one after the other, so a difference may only be a message in flight. It counts
//! when the server has still received nothing at a later reading.

use super::log::is_obsolete;
use super::{ClientPath, Heard};
use crate::limits::{PATH_CONFIRMATION_MILLIS, PATHS_MAX};
use replication_ledger::{MemberId, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Whether the clients of a path reach one server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// It receives their messages.
    Receives,
    /// It has received none at its present addresses, but is not known to have missed any.
    NotHeard,
    /// It was running, and has missed several clients in a row.
    Misses,
    /// It receives their messages, but its offers do not arrive.
    RepliesLost,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct AtServer {
    server: MemberId,
    heard: Heard,
    misses: bool,
    /// The reading at which it first seemed to miss clients.
    #[serde(skip)]
    suspected_at: Option<Timestamp>,
}

/// One path at all servers.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PathState(Vec<AtServer>);

impl PathState {
    fn at(&self, server: MemberId) -> Option<&AtServer> {
        self.0.iter().find(|it| it.server == server)
    }

    fn at_mut(&mut self, server: MemberId) -> &mut AtServer {
        let position = self.0.iter().position(|it| it.server == server).unwrap_or_else(|| {
            self.0.reserve_exact(1);
            let heard = Heard::default();
            self.0.push(AtServer { server, heard, misses: false, suspected_at: None });
            self.0.len() - 1
        });
        &mut self.0[position]
    }

    /// Whether its clients reach this server.
    pub fn reach(&self, server: MemberId) -> Reach {
        match self.at(server) {
            Some(AtServer { misses: true, .. }) => Reach::Misses,
            Some(it) if it.heard.replies_are_lost() => Reach::RepliesLost,
            Some(it) if it.heard.last() != Timestamp(0) => Reach::Receives,
            _ => Reach::NotHeard,
        }
    }

    /// True if it has had enough clients for any conclusion.
    pub fn is_known(&self) -> bool {
        self.0.iter().any(|it| it.heard.several_since().is_some())
    }

    /// The time of its last client.
    pub fn last(&self) -> Timestamp {
        self.0.iter().map(|it| it.heard.last()).max().unwrap_or_default()
    }

    /// An address of the subnet of its last client.
    pub fn subnet(&self) -> Option<IpAddr> {
        self.0.iter().max_by_key(|it| it.heard.last())?.heard.subnet
    }

    /// True if another server has received several clients since `since`, and this one none of them.
    fn seems_to_miss(&self, server: MemberId, since: Timestamp) -> bool {
        let own = self.at(server).map(|it| it.heard).unwrap_or_default();
        self.0.iter().any(|other| {
            other.heard.several_since().is_some_and(|at| at > own.last().max(since))
                && !other.heard.shares_message_with(&own)
        })
    }
}

/// The paths of all servers, as one member has copied them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Coverage {
    paths: BTreeMap<ClientPath, PathState>,
}

impl Coverage {
    /// All paths, ascending.
    pub fn paths(&self) -> impl Iterator<Item = (&ClientPath, &PathState)> {
        self.paths.iter()
    }

    /// The paths that one server has received.
    pub fn paths_of(&self, server: MemberId) -> impl Iterator<Item = (ClientPath, Heard)> {
        let all =
            self.paths.iter().filter_map(move |(path, it)| Some((*path, it.at(server)?.heard)));
        all.filter(|(_, heard)| heard.last() != Timestamp(0))
    }

    /// Takes the changes of a server, or all of its paths if `is_complete`. Returns true if more
    /// than times have changed.
    pub fn update(
        &mut self,
        server: MemberId,
        paths: Vec<(ClientPath, Heard)>,
        is_complete: bool,
    ) -> bool {
        let mut has_news = is_complete;
        let listed: BTreeMap<ClientPath, Heard> = paths.into_iter().collect();
        for (path, state) in self.paths.iter_mut().filter(|_| is_complete) {
            if !listed.contains_key(path) && state.at(server).is_some() {
                state.at_mut(server).heard = Heard::default();
            }
        }
        for (path, heard) in listed {
            if self.paths.len() >= PATHS_MAX && !self.paths.contains_key(&path) {
                continue;
            }
            let state = self.paths.entry(path).or_default();
            let before = (state.reach(server), state.is_known());
            let own = state.at_mut(server);
            if heard.last() > own.heard.last() {
                (own.misses, own.suspected_at) = (false, None);
            }
            own.heard = heard;
            has_news |= before != (state.reach(server), state.is_known());
        }
        has_news
    }

    /// Looks for paths that a server misses. It has been listening since `since`, and was read at
    /// `now`. Returns whether it has found new ones, and whether a later reading may find more.
    pub fn compare(
        &mut self,
        server: MemberId,
        serves: impl Fn(&ClientPath) -> bool,
        since: Timestamp,
        now: Timestamp,
    ) -> (bool, bool) {
        let (mut has_news, mut has_doubts) = (false, false);
        for (_, state) in self.paths.iter_mut().filter(|(path, _)| serves(path)) {
            let seems_to_miss = state.seems_to_miss(server, since);
            if !seems_to_miss && state.at(server).is_none() {
                continue;
            }
            let own = state.at_mut(server);
            own.suspected_at =
                (seems_to_miss && !own.misses).then(|| own.suspected_at.unwrap_or(now));
            match own.suspected_at {
                Some(at) if now.millis_since(at) >= PATH_CONFIRMATION_MILLIS => {
                    (own.misses, has_news) = (true, true);
                }
                Some(_) => has_doubts = true,
                None => {}
            }
        }
        (has_news, has_doubts)
    }

    /// Forgets obsolete paths, and servers that are not `known`.
    pub fn expire(&mut self, known: &[MemberId], now: Timestamp) {
        let len = self.paths.len();
        self.paths.retain(|_, state| {
            state.0.retain(|it| known.contains(&it.server));
            state.0.iter().any(|it| !is_obsolete(&it.heard, len, now))
        });
    }
}
