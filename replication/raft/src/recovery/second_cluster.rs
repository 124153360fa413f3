//! Notices that another lineage of this cluster keeps running, so that an operator stops one.
//!
//! A survivor and a restored member keep calling their former members. Normally these stop within a
//! moment. If they do not, both sides see a refused hello every 2 s.

use crate::consensus::state_machine::StateMachineStore;
use crate::context::Context;
use crate::limits::{SECOND_CLUSTER_AFTER_MILLIS, SECOND_CLUSTER_GONE_MILLIS};
use openraft::AsyncRuntime;
use replication_ledger::MemberId;
use replication_member::BootTime;

/// Stands for a member of another cluster that has called this one. No member has this id.
pub(crate) const UNKNOWN_MEMBER: MemberId = MemberId(0);

/// The newest series of meetings with members of other lineages.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Meetings {
    /// The member that was met last.
    member: MemberId,
    first: BootTime,
    last: BootTime,
}

impl Meetings {
    /// Returns the series with one more meeting.
    fn with(earlier: Option<Meetings>, member: MemberId, now: BootTime) -> Meetings {
        let first = earlier.filter(|it| it.is_recent(now)).map_or(now, |it| it.first);
        Meetings { member, first, last: now }
    }

    fn is_recent(self, now: BootTime) -> bool {
        now.millis_since(self.last) < SECOND_CLUSTER_GONE_MILLIS
    }

    /// True if the other lineage has not stopped after the first meeting.
    fn is_lasting(self, now: BootTime) -> bool {
        self.is_recent(now) && self.last.millis_since(self.first) >= SECOND_CLUSTER_AFTER_MILLIS
    }
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Notes that a member of another lineage or cluster runs. That raises an alert, and stops nothing.
    // [AV-E3]
    pub(crate) fn met_other_lineage(&self, member: MemberId) {
        let was_known = self.second_cluster().is_some();
        {
            let mut meetings = self.meetings.lock();
            *meetings = Some(Meetings::with(*meetings, member, self.clocks.boot()));
        }
        if !was_known && self.second_cluster().is_some() {
            tracing::error!(event = "second_cluster_runs", member = member.0);
        }
    }

    /// Returns a member of another lineage, if both that one and this one keep running.
    pub(crate) fn second_cluster(&self) -> Option<MemberId> {
        let meetings = (*self.meetings.lock())?;
        (meetings.is_lasting(self.clocks.boot()) && !self.is_out()).then_some(meetings.member)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // proves [AV-E3]
    #[test]
    fn a_former_member_that_stops_at_once_is_no_second_cluster() {
        let is_lasting = |times: &[i64], now| {
            let met = |earlier, at: &i64| Some(Meetings::with(earlier, MemberId(2), BootTime(*at)));
            times.iter().fold(None, met).is_some_and(|it| it.is_lasting(BootTime(now)))
        };
        assert!(!is_lasting(&[0, 2_000], 5_000));
        assert!(!is_lasting(&[0, 60_000], 60_000), "two separate starts");
        assert!(is_lasting(&[0, 2_000, 4_000, 6_000], 7_000));
        assert!(!is_lasting(&[0, 2_000, 4_000, 6_000], 60_000), "it was stopped");
    }
}
