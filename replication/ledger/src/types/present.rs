//! Converts the times of a binding for requestors and operators [AV-T4].

use crate::{Binding, LedgerView, PastTime, Timestamp, WallClock};

/// What is added to an age if a reboot of unknown length lies within it. The record then loses
/// against those of other servers.
const UNKNOWN_OUTAGE_MILLIS: i64 = 30 * 86_400_000;

/// Converts the times of one binding to the cluster's wall time.
#[derive(Clone, Copy, Debug)]
pub struct BindingTimes<'v> {
    clock: &'v WallClock,
    /// For a journal record: the log time from which its own offset counts, and that offset.
    journaled: Option<(Timestamp, i64)>,
}

impl<'v> BindingTimes<'v> {
    /// Returns the conversion for a binding of this view.
    #[inline]
    pub fn of(binding: &Binding, view: &'v impl LedgerView) -> BindingTimes<'v> {
        let globals = view.globals();
        let unlogged = globals.log_time.at.plus_millis(1).min(binding.cltt.log_time());
        let journaled = view.journal_offset_millis(binding).map(|offset| (unlogged, offset));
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
        let (_, offset) = self.journaled.filter(|(since, _)| moment >= *since)?;
        Some(moment.plus_millis(offset))
    }
}

/// The present moment at one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Present {
    /// The lease clock, which decides whether a lease has expired.
    pub lease: Timestamp,
    /// The cluster's wall time. It includes every outage, also one that is not in this member's log.
    pub wall: Timestamp,
    /// Set if the machine was off after this log time, and its clock does not show for how long.
    pub unknown_outage_after: Option<Timestamp>,
}

impl Present {
    /// The present of a cluster that never had an outage.
    pub const fn at(now: Timestamp) -> Present {
        Present { lease: now, wall: now, unknown_outage_after: None }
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

    /// The wall time from which the age of a past time is counted. In doubt it is early, because
    /// a late one would make an outdated record look like the newest.
    // [AV-T4] No wall clock makes an age smaller than the lease clock has measured.
    #[inline]
    pub fn time_of(self, time: PastTime, times: &BindingTimes<'_>) -> Timestamp {
        let measured = times.past(time).min(self.deadline(time.log_time()));
        match self.unknown_outage_after {
            Some(boot) if time.log_time() <= boot => measured.plus_millis(-UNKNOWN_OUTAGE_MILLIS),
            _ => measured,
        }
    }
}
