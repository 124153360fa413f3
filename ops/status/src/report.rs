//! What one member has learned from another.

use crate::findings::Findings;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The result of a question to a member.
#[derive(Clone, Debug, PartialEq)]
pub enum Report<T> {
    /// The member has answered.
    Answered(T),
    /// Its release does not know the question.
    OlderRelease,
    /// It is reachable, but has not answered. This has its previous answer, if that is recent.
    NoAnswer(Option<T>),
    /// It is unreachable, or has only just become reachable.
    NotAsked,
}

impl<T> Report<T> {
    /// Returns the newest answer that is still worth showing.
    pub fn latest(&self) -> Option<&T> {
        match self {
            Report::Answered(answer) => Some(answer),
            Report::NoAnswer(previous) => previous.as_ref(),
            Report::OlderRelease | Report::NotAsked => None,
        }
    }
}

/// The findings of all members.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reports(pub BTreeMap<u64, Report<Findings>>);

impl Reports {
    /// Returns the report of the member with this ID.
    pub fn of(&self, member: u64) -> &Report<Findings> {
        self.0.get(&member).unwrap_or(&Report::NotAsked)
    }

    /// Returns the latest findings of each member that has any, with its ID.
    pub fn findings(&self) -> impl Iterator<Item = (u64, &Findings)> + Clone {
        self.0.iter().filter_map(|(id, report)| Some((*id, report.latest()?)))
    }
}

/// What a server is configured to take over. Members exchange this with relay coverage, in a
/// positional encoding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Abilities {
    /// Its member.toml has `[dhcp]`.
    pub has_ipv4: bool,
    /// Its member.toml has `[dhcp6]`.
    pub has_ipv6: bool,
    /// False if its relay coverage is unknown: it is turned off, or the release is an earlier one.
    pub tracks_paths: bool,
    /// It is shutting down.
    pub is_stopping: bool,
}

impl Abilities {
    /// Returns the abilities of a server of an earlier release. Release 0.1.0 has no findings, and
    /// serves only IPv4.
    pub fn of_older_release(findings: Option<&Findings>) -> Abilities {
        Abilities {
            has_ipv4: findings.is_none_or(|findings| !findings.lacks_section(false)),
            has_ipv6: findings.is_some_and(|findings| !findings.lacks_section(true)),
            ..Abilities::default()
        }
    }

    /// True if it is configured for this address family.
    pub fn serves(self, is_ipv6: bool) -> bool {
        if is_ipv6 { self.has_ipv6 } else { self.has_ipv4 }
    }
}
