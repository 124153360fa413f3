//! The past times of a binding as replies report them, and the selection of bindings by time.
//!
//! All dialects and transports of both families take their ages from here [AV-T4].

use replication_ledger::{
    Binding, BindingState, BindingTimes, LedgerView, PastTime, Present, Timestamp,
};
use replication_member::LateChanges;
use std::ops::RangeInclusive;

/// The times of one binding.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReportedTimes {
    /// The client's last transaction, in the cluster's wall time.
    pub(crate) last_transaction: Timestamp,
    /// The beginning of the present state, in the cluster's wall time.
    pub(crate) state_since: Timestamp,
    /// The end of the promise or quarantine, on the lease clock.
    pub(crate) until: Timestamp,
}

impl ReportedTimes {
    #[inline]
    pub(crate) fn of(binding: &Binding, view: &impl LedgerView, now: Present) -> ReportedTimes {
        let until = now.end_of(binding, view);
        // If the expiry is not committed yet, the state began at the end of the lease.
        let has_run_out = binding.state == BindingState::Active && until <= now.lease;
        let began = if has_run_out { PastTime::at(binding.until) } else { binding.state_began() };
        let times = BindingTimes::of(binding, view);
        ReportedTimes {
            last_transaction: now.time_of(binding.cltt, &times),
            state_since: now.time_of(began, &times),
            until,
        }
    }
}

/// The start and end time of a query, in seconds since 1970.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct TimeWindow {
    pub(crate) start: Option<u32>,
    pub(crate) end: Option<u32>,
}

impl TimeWindow {
    /// True if it has neither a start nor an end.
    pub(crate) fn is_open(&self) -> bool {
        *self == TimeWindow::default()
    }

    // [B-19] Both limits belong to the window.
    fn times(&self) -> RangeInclusive<Timestamp> {
        let second = |seconds: u32| Timestamp::from_seconds(seconds.into());
        // Replies round ages down, so a requestor may know a time as the next whole second.
        let first = self.start.map_or(Timestamp(0), |start| second(start).plus_millis(-999));
        first..=self.end.map_or(Timestamp::NEVER, |end| second(end).plus_millis(999))
    }
}

/// Selects the bindings that changed within some time.
#[derive(Clone, Debug)]
pub(crate) struct Changes {
    times: RangeInclusive<Timestamp>,
    /// The log indexes of older changes that reached this member within that time.
    late: Vec<RangeInclusive<u64>>,
}

impl Changes {
    /// The changes for a bulk query. `None` if it has no times.
    pub(crate) fn within(
        window: TimeWindow,
        late: &LateChanges,
        view: &impl LedgerView,
        now: Present,
    ) -> Option<Changes> {
        (!window.is_open()).then(|| Changes::between(window.times(), late, view, now))
    }

    /// The changes within these times. The first one may be a base-time of this member.
    pub(crate) fn between(
        times: RangeInclusive<Timestamp>,
        late: &LateChanges,
        view: &impl LedgerView,
        now: Present,
    ) -> Changes {
        let history = view.globals().settings.leasequery.active.history_seconds;
        let times = late.corrected(*times.start(), history, now.lease)..=*times.end();
        Changes { late: late.within(times.clone()), times }
    }

    // [B-20] Both times of the binding count. Only its last change is known, so a binding that
    // changed again later does not match an earlier window.
    pub(crate) fn include(&self, binding: &Binding, view: &impl LedgerView, now: Present) -> bool {
        // An age that is in doubt must not hide a change.
        let now = Present { unknown_outage_after: None, ..now };
        let ReportedTimes { last_transaction, state_since, .. } =
            ReportedTimes::of(binding, view, now);
        [last_transaction, state_since].iter().any(|time| self.times.contains(time))
            || self.late.iter().any(|indexes| indexes.contains(&binding.changed_index))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_contains_the_time_that_a_reply_has_reported() {
        let change = Timestamp(10_500);
        let only = |second| TimeWindow { start: Some(second), end: Some(second) }.times();
        for base_time in [10, 11, 60] {
            let age = Timestamp::from_seconds(base_time.into()).seconds_since(change);
            assert!(only(base_time - age).contains(&change), "base time {base_time}");
        }
        assert!(!only(9).contains(&change) && !only(12).contains(&change));
    }
}
