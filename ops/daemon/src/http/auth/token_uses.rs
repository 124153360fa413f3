//! When tokens were last used at this member, and which uses the cluster has yet to learn.

use replication_ledger::SecretHash;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The uses of one token are reported at most this often, so that callers cannot fill the log.
const REPORT_INTERVAL: Duration = Duration::from_secs(60);

/// The uses since the start of this member.
#[derive(Default)]
pub(crate) struct TokenUses(BTreeMap<SecretHash, Uses>);

struct Uses {
    last: Instant,
    reported: Option<Instant>,
}

impl TokenUses {
    pub(crate) fn add(&mut self, hash: SecretHash, now: Instant) {
        self.0.entry(hash).or_insert(Uses { last: now, reported: None }).last = now;
    }

    pub(crate) fn seconds_ago(&self, hash: &SecretHash, now: Instant) -> Option<u32> {
        let ago = now.saturating_duration_since(self.0.get(hash)?.last);
        Some(u32::try_from(ago.as_secs()).unwrap_or(u32::MAX))
    }

    /// Returns the tokens whose last use is to be reported, each with its age in seconds.
    pub(crate) fn due(&self, now: Instant) -> Vec<(SecretHash, u32)> {
        let is_due = |uses: &Uses| {
            uses.reported.is_none_or(|at| at < uses.last && at + REPORT_INTERVAL <= now)
        };
        let due = self.0.iter().filter(|(_, uses)| is_due(uses));
        due.filter_map(|(hash, _)| Some((*hash, self.seconds_ago(hash, now)?))).collect()
    }

    /// Notes that the cluster has the uses that were due at this moment.
    pub(crate) fn reported(&mut self, reported: &[(SecretHash, u32)], at: Instant) {
        for (hash, _) in reported {
            self.0.entry(*hash).and_modify(|uses| uses.reported = Some(at));
        }
    }

    /// Forgets the tokens that do not exist any more.
    pub(crate) fn retain(&mut self, exists: impl Fn(&SecretHash) -> bool) {
        self.0.retain(|hash, _| exists(hash));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_token_is_reported_once_a_minute_and_an_idle_one_never() {
        let (mut uses, hash, start) = (TokenUses::default(), SecretHash([1; 32]), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        uses.add(hash, at(0));
        assert_eq!(uses.due(at(1)), [(hash, 1)]);
        uses.reported(&[(hash, 1)], at(1));
        uses.add(hash, at(20));
        assert_eq!(uses.due(at(60)), []);
        assert_eq!(uses.due(at(61)), [(hash, 41)]);
        uses.reported(&[(hash, 41)], at(61));
        assert_eq!(uses.due(at(999)), []);
    }
}
