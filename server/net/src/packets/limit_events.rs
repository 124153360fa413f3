//! Tells the operator when a limit that nobody has configured refuses a client.
//!
//! A relay agent with one remote-id for a whole network looks exactly like a hostile line, so only
//! the operator can tell whether the refusal is right. The first refusal of each line is logged.

use crate::limits::{LIMIT_EVENT_AGAIN, RATE_EVENT_EVERY};
use crate::packets::origin::Origin;
use crate::targets;
use replication_ledger::Octets;
use server_rules::{DefaultLimit, hash_identifiers};
use std::collections::HashMap;
use std::hash::RandomState;
use std::time::Instant;

/// The events that one receiving thread has written lately.
#[derive(Debug, Default)]
pub(crate) struct LimitEvents {
    keys: RandomState,
    /// The time of the last event for each line or hardware address, by its hash.
    written: HashMap<u64, Instant>,
    written_last: Option<Instant>,
}

impl LimitEvents {
    /// Notes that this limit has refused the client of a message.
    pub(crate) fn refused(&mut self, limit: DefaultLimit, origin: Origin<'_>, now: Instant) {
        let ([giaddr, link_address], mac) = (origin.relay_fields(), origin.hardware);
        let subject = match limit {
            DefaultLimit::Hardware => [Some(mac.octets()), None, None],
            _ => [None, origin.circuit_id, origin.remote_id],
        };
        if self.is_due(hash_identifiers(&self.keys, subject), now) {
            let shown = |octets: &[u8]| Octets::from(octets).to_string();
            tracing::warn!(
                target: targets::RATE,
                event = "default_limit_reached",
                key = limit.key(),
                giaddr,
                link_address,
                circuit_id = origin.circuit_id.map(shown),
                remote_id = origin.remote_id.map(shown),
                %mac
            );
        }
    }

    fn is_due(&mut self, subject: u64, now: Instant) -> bool {
        let is_recent = |at: &Instant| now < *at + LIMIT_EVENT_AGAIN;
        if self.written_last.is_some_and(|at| now < at + RATE_EVENT_EVERY)
            || self.written.get(&subject).is_some_and(is_recent)
        {
            return false;
        }
        self.written.retain(|_, at| is_recent(at));
        self.written.insert(subject, now);
        self.written_last = Some(now);
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn a_line_that_is_refused_all_the_time_does_not_hide_another_one() {
        let (mut events, start) = (LimitEvents::default(), Instant::now());
        let mut is_due = |line, seconds| events.is_due(line, start + Duration::from_secs(seconds));
        assert!(is_due(1, 0));
        assert!(!is_due(2, 0), "one event a second");
        assert!(!is_due(1, 5) && is_due(2, 5));
        assert!(is_due(1, LIMIT_EVENT_AGAIN.as_secs() + 5));
        assert_eq!(events.written.len(), 1);
    }
}
