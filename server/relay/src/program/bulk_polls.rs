//! The bulk leasequeries to one server: when to repeat one that did not complete, and which leases
//! a complete reply should have named.

use crate::boot_time::BootTime;
use crate::tracking::{Family, Tracker};
use std::collections::HashSet;
use std::time::Duration;

/// The first pause after a query that did not complete. Each further one is twice as long.
const RETRY_FIRST: Duration = Duration::from_secs(1);
/// The longest pause after a failure.
pub(super) const RETRY_MAX: Duration = Duration::from_secs(60);
/// The longest pause after an incomplete reply. A restored server sends these for a whole lease
/// time, and each costs it as much as a complete one.
const RETRY_INCOMPLETE_MAX: Duration = Duration::from_secs(600);

/// The results of the queries since the last complete reply.
#[derive(Debug)]
pub(crate) struct BulkPolls<K> {
    /// The time of the last query with a complete reply, or of the start.
    since: BootTime,
    /// The leases that the server has named in that reply, and in later ones.
    named: HashSet<K>,
    after_failure: Duration,
    after_incomplete: Duration,
}

impl<K: Copy + Eq + std::hash::Hash> BulkPolls<K> {
    pub(crate) fn new(now: BootTime) -> Self {
        BulkPolls {
            since: now,
            named: HashSet::new(),
            after_failure: RETRY_FIRST,
            after_incomplete: RETRY_FIRST,
        }
    }

    /// Records a complete reply. Returns the leases that it lacks, which may have ended.
    pub(crate) fn completed<F: Family<Key = K>>(
        &mut self,
        tracker: &Tracker<F>,
        asked_at: BootTime,
        named: HashSet<K>,
    ) -> Vec<K> {
        let missing = tracker.missing(&named, &self.named, self.since);
        *self = BulkPolls { named, ..BulkPolls::new(asked_at) };
        missing
    }

    /// Records a reply that the server has ended early. Returns the pause until the next query.
    pub(crate) fn incomplete(&mut self, named: HashSet<K>) -> Duration {
        self.named.extend(named);
        double(&mut self.after_incomplete, RETRY_INCOMPLETE_MAX)
    }

    /// Records a query that failed, possibly after some records. Returns the pause until the next.
    pub(crate) fn failed(&mut self, named: HashSet<K>) -> Duration {
        self.named.extend(named);
        double(&mut self.after_failure, RETRY_MAX)
    }
}

/// Doubles a pause, and returns its previous value.
fn double(pause: &mut Duration, max: Duration) -> Duration {
    std::mem::replace(pause, (*pause * 2).min(max))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tracking::Event;
    use crate::v4::test_device::{Device, GIVEN, global};

    #[test]
    fn incomplete_replies_cause_few_queries_in_a_day() {
        let mut polls = BulkPolls::<u8>::new(BootTime(0));
        let outage = (0..100).map(|_| polls.failed(HashSet::new())).last();
        assert_eq!(outage, Some(RETRY_MAX));
        let pauses = Vec::from_iter((0..160).map(|_| polls.incomplete(HashSet::new())));
        assert_eq!(pauses[0], RETRY_FIRST, "a server that has just started catches up soon");
        assert!(pauses.iter().sum::<Duration>() > Duration::from_secs(24 * 3600));
    }

    #[test]
    fn a_complete_reply_is_compared_with_the_incomplete_ones_before_it() {
        let mut device = Device::start(|_| {}, vec![]);
        device.handle(Event::Records(vec![device.record(Some(5), GIVEN, 600)]));
        let mut polls = BulkPolls::new(device.now);
        polls.incomplete([global(GIVEN)].into());
        polls.incomplete(HashSet::new());
        let missing = polls.completed(&device.concentrator, device.now, HashSet::new());
        assert_eq!(missing, [global(GIVEN)]);
        assert_eq!(polls.incomplete(HashSet::new()), RETRY_FIRST);
    }
}
