//! What one member remembers about the answers of RADIUS. None of it is replicated or stored.

use super::{Query, SubscriberId};
use crate::sightings::Sightings;
use replication_ledger::{HostKey, HostScope, Timestamp, VpnNumber};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

/// The table of check times is not pruned while it is smaller than this.
const PRUNE_LEN_MIN: usize = 1024;

/// Whether the access servers can be asked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Availability {
    /// At least one server is not known to be down.
    #[default]
    Available,
    /// No server replies.
    Unreachable,
    /// No server sends valid replies, and one sends invalid ones. That is no outage, so
    /// `unreachable = "all"` does not apply.
    Untrusted,
}

/// The recent answers of RADIUS.
#[derive(Debug, Default)]
pub struct RadiusChecks {
    /// The state of the access servers.
    pub availability: Availability,
    /// The query of the last decision.
    pub(crate) query: Option<Query>,
    seed: u64,
    /// When each subscriber with a host was last checked. One without an entry is due.
    checked: BTreeMap<SubscriberId, Timestamp>,
    /// The length of `checked` after it was last pruned.
    pruned_len: usize,
    /// When clients without a host were rejected. Anybody can invent these.
    rejected: Sightings,
}

impl RadiusChecks {
    pub(crate) fn seeded(seed: u64) -> RadiusChecks {
        RadiusChecks { seed, rejected: Sightings::seeded(seed), ..RadiusChecks::default() }
    }

    /// Removes and returns the query that the last decision has left.
    #[inline]
    pub fn take_query(&mut self) -> Option<Query> {
        self.query.take()
    }

    /// Returns the ID of the subscriber with this key. `link` is the lowest subnet of its link.
    pub fn id_of(&self, vpn: VpnNumber, link: HostScope, key: HostKey<'_>) -> SubscriberId {
        let mut hasher = DefaultHasher::new();
        (self.seed, vpn, link.number(), key).hash(&mut hasher);
        SubscriberId(hasher.finish())
    }

    /// Records an answer for a subscriber with a host. Answers older than `recheck_seconds` are
    /// dropped from time to time.
    pub fn record_check(&mut self, id: SubscriberId, recheck_seconds: u32, now: Timestamp) {
        self.checked.insert(id, now);
        if self.checked.len() >= PRUNE_LEN_MIN.max(2 * self.pruned_len) {
            self.checked.retain(|_, checked| now < checked.plus_seconds(recheck_seconds));
            self.pruned_len = self.checked.len();
        }
    }

    /// Records that a client without a host was rejected.
    pub fn record_reject(&mut self, id: SubscriberId, now: Timestamp) {
        *self.rejected.note(id, now) = now;
    }

    /// True if this member has no answer for the subscriber from the last `seconds`.
    pub fn is_due(&self, id: SubscriberId, seconds: u32, now: Timestamp) -> bool {
        self.checked.get(&id).is_none_or(|checked| now >= checked.plus_seconds(seconds))
    }

    pub(super) fn was_rejected(&self, id: SubscriberId, seconds: u32, now: Timestamp) -> bool {
        self.rejected.get(id).is_some_and(|rejected| now < rejected.plus_seconds(seconds))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn check_times_of_departed_subscribers_do_not_accumulate() {
        let mut checks = RadiusChecks::default();
        for second in 0..100_000 {
            checks.record_check(SubscriberId(second), 60, Timestamp(second * 1000));
        }
        assert!(checks.checked.len() <= PRUNE_LEN_MIN);
        let now = Timestamp(100_000 * 1000);
        assert!(!checks.is_due(SubscriberId(99_950), 60, now));
        assert!(checks.is_due(SubscriberId(99_940), 60, now));
    }
}
