//! Measurements of the members, for the admin API and the metrics.

use replication_raft::{ClusterStatus, MemberStatus};

const MILLIS_PER_SECOND: f64 = 1e3;

/// Measurements of one member. A value is `None` if the member that answers does not know it.
pub(crate) struct Measurements {
    /// Number of entries in the leader's log that the member lacks. Only the leader knows it.
    pub(crate) lag_entries: Option<u64>,
    /// Number of entries that the leader has applied and the member has not, as both last reported.
    pub(crate) replication_lag_entries: Option<u64>,
    /// The member's wall clock minus that of the member that answers.
    pub(crate) clock_skew_seconds: Option<f64>,
    /// The time of a message to the member and back.
    pub(crate) round_trip_seconds: Option<f64>,
}

impl Measurements {
    /// Returns the measurements of `member`, which is one of `status.members`.
    pub(crate) fn from_status(status: &ClusterStatus, member: &MemberStatus) -> Measurements {
        let is_me = member.id == status.me;
        let has_reported = !is_me && member.heard_ago.is_some();
        let leads = status.leader == Some(status.me);
        let skew_seconds = member.clock_skew_millis as f64 / MILLIS_PER_SECOND;
        let leader = status.members.iter().find(|it| Some(it.id) == status.leader && it.in_contact);
        let lag = leader.map(|leader| leader.applied_index.saturating_sub(member.applied_index));
        Measurements {
            replication_lag_entries: lag.filter(|_| member.in_contact),
            lag_entries: (leads && (is_me || has_reported)).then_some(member.lag_entries),
            clock_skew_seconds: has_reported.then_some(skew_seconds),
            round_trip_seconds: has_reported.then_some(member.round_trip.as_secs_f64()),
        }
    }
}

/// Returns the index up to which the member that answers has settled.
pub(crate) fn own_settled_index(status: &ClusterStatus) -> u64 {
    let me = status.members.iter().find(|member| member.id == status.me);
    me.map_or(0, |me| me.settled_index)
}
