//! Compares the paths of all servers.
//!
//! Servers are read one after the other, so a difference may only be a message in flight. It counts
//! when the server has still received nothing at a later reading.
//!
//! The times of messages are the cluster's wall time at each server, which lags by the delay of
//! replication. So close times do not show which of two servers has missed the later clients.

use super::log::is_obsolete;
use super::{ClientPath, Heard};
use crate::limits::{PATH_CLOCK_SKEW_MILLIS, PATH_CONFIRMATION_MILLIS, PATHS_MAX};
use replication_ledger::{MemberId, Timestamp};
use replication_member::BootTime;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// Whether the clients of a path reach one server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// It receives their messages.
    Receives,
    /// It has received none at its present addresses, or it is unclear whether it received the last
    /// ones. It is not known to have missed any.
    NotHeard,
    /// It was running, and has missed several clients in a row.
    Misses,
    /// It receives their messages, but its offers do not arrive.
    RepliesLost,
}

/// How the last clients of a server compare with those of the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Gap {
    None,
    /// Another server has different clients of about the same time.
    Unclear,
    /// Another server has several later clients.
    Missed,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct AtServer {
    server: MemberId,
    heard: Heard,
    gap: Gap,
    /// The reading at which it first seemed to miss clients.
    #[serde(skip)]
    suspected_at: Option<BootTime>,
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
            self.0.push(AtServer { server, heard, gap: Gap::None, suspected_at: None });
            self.0.len() - 1
        });
        &mut self.0[position]
    }

    /// Whether its clients reach this server.
    pub fn reach(&self, server: MemberId) -> Reach {
        match self.at(server) {
            Some(AtServer { gap: Gap::Missed, .. }) => Reach::Misses,
            Some(AtServer { gap: Gap::Unclear, .. }) => Reach::NotHeard,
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

    /// The time of the last client at each server that has received one.
    pub fn last_by_server(&self) -> impl Iterator<Item = (MemberId, Timestamp)> {
        self.0.iter().map(|it| (it.server, it.heard.last())).filter(|(_, at)| *at != Timestamp(0))
    }

    /// An address of the subnet of its last client.
    pub fn subnet(&self) -> Option<IpAddr> {
        self.0.iter().max_by_key(|it| it.heard.last())?.heard.subnet
    }

    /// Looks for another server that has received several clients since `since`, of which this one
    /// has none.
    fn apparent_gap(&self, server: MemberId, since: Timestamp) -> Gap {
        let own = self.at(server).map(|it| it.heard).unwrap_or_default();
        let different = self.0.iter().filter(|other| !other.heard.shares_message_with(&own));
        let times = different.filter_map(|other| other.heard.several_since());
        match times.max().filter(|at| *at > since).map(|at| at.millis_since(own.last())) {
            Some(lead) if lead > PATH_CLOCK_SKEW_MILLIS => Gap::Missed,
            Some(lead) if lead > -PATH_CLOCK_SKEW_MILLIS => Gap::Unclear,
            _ => Gap::None,
        }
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
        if is_complete {
            let listed: BTreeSet<&ClientPath> = paths.iter().map(|(path, _)| path).collect();
            for (path, state) in &mut self.paths {
                if !listed.contains(path) && state.at(server).is_some() {
                    state.at_mut(server).heard = Heard::default();
                }
            }
        }
        for (path, heard) in paths {
            if self.paths.len() >= PATHS_MAX && !self.paths.contains_key(&path) {
                continue;
            }
            let state = self.paths.entry(path).or_default();
            let before = (state.reach(server), state.is_known());
            let own = state.at_mut(server);
            if heard.last() > own.heard.last() {
                (own.gap, own.suspected_at) = (Gap::None, None);
            }
            own.heard = heard;
            has_news |= before != (state.reach(server), state.is_known());
        }
        has_news
    }

    /// Looks for paths that a server misses. It has been listening since `since`, and was read at
    /// `now` on the reader's clock. Returns whether it has found new ones, and whether a later reading may find more.
    pub fn compare(
        &mut self,
        server: MemberId,
        serves: impl Fn(&ClientPath) -> bool,
        since: Timestamp,
        now: BootTime,
    ) -> (bool, bool) {
        let (mut has_news, mut has_doubts) = (false, false);
        for (_, state) in self.paths.iter_mut().filter(|(path, _)| serves(path)) {
            let gap = state.apparent_gap(server, since);
            if gap == Gap::None && state.at(server).is_none() {
                continue;
            }
            let own = state.at_mut(server);
            own.suspected_at = (gap > own.gap).then(|| own.suspected_at.unwrap_or(now));
            match own.suspected_at {
                Some(at) if now.millis_since(at) >= PATH_CONFIRMATION_MILLIS => {
                    (own.gap, has_news) = (gap, true);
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
