//! Converts the times of a binding for requestors and operators [AV-T4].

use crate::{Binding, LedgerView, PastTime, RunningTime, Timestamp, WallClock};

/// What is added to an age if a reboot of unknown length lies within it. The record then loses
/// against those of other servers.
const UNKNOWN_OUTAGE_MILLIS: i64 = 30 * 86_400_000;

/// Relates the times of a journal record to those of the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JournalOffsets {
    /// The cluster's wall time minus the log time at the last transaction, in milliseconds.
    pub wall_millis: i64,
    /// The same for the member's running time.
    pub running_millis: i64,
    /// The end of the record's state, by the member's running time.
    pub running_until: RunningTime,
    /// The end of the same client's promise in the log, or 0 if there is none.
    pub logged_until: Timestamp,
}

/// Converts the times of one binding to the cluster's wall time.
#[derive(Clone, Copy, Debug)]
pub struct BindingTimes<'v> {
    clock: &'v WallClock,
    /// For a journal record: the log time from which its own offsets count, and those offsets.
    journaled: Option<(Timestamp, JournalOffsets)>,
}

impl<'v> BindingTimes<'v> {
    /// Returns the conversion for a binding of this view.
    #[inline]
    pub fn of(binding: &Binding, view: &'v impl LedgerView) -> BindingTimes<'v> {
        let globals = view.globals();
        let unlogged = globals.log_time.at.plus_millis(1).min(binding.cltt.log_time());
        let journaled = view.journal_offsets(binding).map(|offsets| (unlogged, offsets));
        BindingTimes { clock: &globals.wall_clock, journaled }
    }

    /// The time at which something happened.
    #[inline]
    pub fn past(&self, time: PastTime) -> Timestamp {
        self.by_journal(time.log_time()).unwrap_or_else(|| self.clock.time_of(time))
    }

    /// The time at which something ends or ended.
    pub fn deadline(&self, moment: Timestamp) -> Timestamp {
        self.by_journal(moment).unwrap_or_else(|| self.clock.deadline(moment))
    }

    fn by_journal(&self, moment: Timestamp) -> Option<Timestamp> {
        Some(moment.plus_millis(self.offsets_at(moment)?.wall_millis))
    }

    fn offsets_at(&self, moment: Timestamp) -> Option<JournalOffsets> {
        self.journaled.filter(|(since, _)| moment >= *since).map(|(_, offsets)| offsets)
    }
}

/// The present moment at one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Present {
    /// The lease clock, which decides whether a lease has expired.
    pub lease: Timestamp,
    /// The cluster's wall time. It includes every outage, also one that is not in this member's log.
    pub wall: Timestamp,
    /// The member's running time minus its lease clock, in milliseconds, if it is known.
    pub running_offset_millis: Option<i64>,
    /// Set if the machine was off after this log time, and its clock does not show for how long.
    pub unknown_outage_after: Option<Timestamp>,
}

impl Present {
    /// The present of a cluster that never had an outage.
    pub const fn at(now: Timestamp) -> Present {
        Present { lease: now, wall: now, running_offset_millis: None, unknown_outage_after: None }
    }

    /// The beginning of the present second of wall time.
    pub fn whole_second(self) -> Present {
        let millis = -((self.wall.0 % 1000) as i64);
        Present {
            lease: self.lease.plus_millis(millis),
            wall: self.wall.plus_millis(millis),
            ..self
        }
    }

    /// The wall time of a moment of the lease clock, if that clock ran without interruption.
    pub fn deadline(self, moment: Timestamp) -> Timestamp {
        moment.plus_millis(self.wall.millis_since(self.lease))
    }

    /// The end of a binding's state on the present lease clock.
    // [AV-T2] A journal record ends by the running time, and never before a committed promise.
    #[inline]
    pub fn end_of(self, binding: &Binding, view: &impl LedgerView) -> Timestamp {
        let Some(offsets) = view.journal_offsets(binding) else { return binding.until };
        let running_until = Timestamp(offsets.running_until.0);
        let until = self.running_offset_millis.map(|offset| running_until.plus_millis(-offset));
        binding.until.max(until.unwrap_or(binding.until)).max(offsets.logged_until)
    }

    /// The lease clock jumps when a member with a journal catches up. Its running time does not.
    fn jumped_millis(self, then: JournalOffsets) -> i64 {
        self.running_offset_millis.map_or(0, |now| then.running_millis.saturating_sub(now))
    }

    /// The wall time from which the age of a past time is counted. In doubt it is early, because
    /// a late one would make an outdated record look like the newest.
    // [AV-T4] No wall clock makes an age smaller than the lease clock has measured.
    #[inline]
    pub fn time_of(self, time: PastTime, times: &BindingTimes<'_>) -> Timestamp {
        let jumped = times.offsets_at(time.log_time()).map_or(0, |then| self.jumped_millis(then));
        let measured = times.past(time).min(self.deadline(time.log_time()).plus_millis(jumped));
        match self.unknown_outage_after {
            Some(boot) if time.log_time() <= boot => measured.plus_millis(-UNKNOWN_OUTAGE_MILLIS),
            _ => measured,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // proves [AV-T4]
    #[test]
    fn a_jump_of_the_lease_clock_does_not_age_a_journal_record() {
        // The record is 5 s old. Since then, entries have moved the lease clock forward by 20 s.
        let offsets = JournalOffsets {
            wall_millis: 20_000,
            running_millis: 0,
            running_until: RunningTime(u64::MAX),
            logged_until: Timestamp(0),
        };
        let (clock, recorded) = (WallClock::default(), Timestamp::from_seconds(100));
        let times = BindingTimes { clock: &clock, journaled: Some((recorded, offsets)) };
        let now = Present {
            running_offset_millis: Some(-20_000),
            ..Present::at(Timestamp::from_seconds(125))
        };
        let age = |now: Present| now.wall.millis_since(now.time_of(PastTime::at(recorded), &times));
        assert_eq!(age(now), 5_000);
        assert_eq!(age(Present { wall: Timestamp::from_seconds(60), ..now }), 5_000, "set back");
    }
}
