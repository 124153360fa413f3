//! The newest changes made through the admin API of any member.

use super::{Positions, Run};
use ops_api::audit::{AuditEntry, AuditResult};
use replication_ledger::Timestamp;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::net::SocketAddr;

const SUCCESSES_MAX: usize = 2000;
/// Failures have their own limit, so that a caller without permissions cannot displace changes.
pub(super) const FAILURES_MAX: usize = 200;

/// A change or an attempted one. This format is stored and sent to other members.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Change {
    pub(crate) at: Timestamp,
    /// The caller as the log shows it, usually `NAME at ADDRESS`.
    pub(crate) caller: String,
    pub(crate) action: String,
    pub(crate) details: BTreeMap<String, String>,
    /// The HTTP status code if the request failed.
    pub(crate) failure: Option<u16>,
}

/// A change, and the member that handled it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Entry {
    pub(super) run: Run,
    /// The position in the sequence of its run.
    pub(super) number: u64,
    pub(super) member: String,
    pub(super) change: Change,
}

impl Entry {
    fn to_api(&self) -> AuditEntry {
        let Change { at, caller, action, details, failure } = self.change.clone();
        let parts = caller.rsplit_once(" at ");
        let parts = parts.and_then(|(user, from)| Some((user, from.parse::<SocketAddr>().ok()?)));
        AuditEntry {
            at: at.seconds(),
            member: self.member.clone(),
            user: parts.map_or(caller.as_str(), |(user, _)| user).to_owned(),
            address: parts.map(|(_, from)| from.ip().to_canonical().to_string()),
            action,
            details,
            result: match failure {
                None => AuditResult::Succeeded,
                Some(403) => AuditResult::Denied,
                Some(_) => AuditResult::Failed,
            },
            status: failure,
        }
    }
}

/// The entries, newest first.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct AuditTrail(Vec<Entry>);

impl AuditTrail {
    /// Adds the entries that are not known yet, and drops the oldest ones beyond the limits.
    pub(super) fn extend(&mut self, entries: impl IntoIterator<Item = Entry>) {
        let order = |entry: &Entry| Reverse((entry.change.at, entry.run, entry.number));
        for entry in entries {
            if let Err(index) = self.0.binary_search_by_key(&order(&entry), order) {
                self.0.insert(index, entry);
            }
        }
        let (mut successes, mut failures) = (0..SUCCESSES_MAX, 0..FAILURES_MAX);
        self.0.retain(|entry| match entry.change.failure {
            None => successes.next().is_some(),
            Some(_) => failures.next().is_some(),
        });
    }

    pub(super) fn positions(&self) -> Positions {
        let mut positions = Positions::new();
        for entry in &self.0 {
            let position = positions.entry(entry.run).or_default();
            *position = entry.number.max(*position);
        }
        positions
    }

    /// Returns the entries that a member lacks, in the order of each run's sequence.
    pub(super) fn after(&self, known: &Positions) -> impl Iterator<Item = Entry> {
        let is_new = |entry: &&Entry| Some(&entry.number) > known.get(&entry.run);
        let mut entries: Vec<_> = self.0.iter().filter(is_new).collect();
        entries.sort_by_key(|entry| (Reverse(entry.run), entry.number));
        entries.into_iter().cloned()
    }

    pub(super) fn newest(&self, limit: usize) -> Vec<AuditEntry> {
        self.0.iter().take(limit).map(Entry::to_api).collect()
    }
}
