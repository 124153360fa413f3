//! The reasons for which a wrong answer is no failure. Each is counted.

use std::collections::BTreeMap;

/// An inherent limit of leasequery (docs/operate/failover.md). The sixth limit, two devices with one
/// MAC address on one line, does not occur: the oracle takes them for one client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Excuse {
    /// Limit 1: only a DHCPv4 bulk reply has the time of a release.
    ReleaseHasNoTime,
    /// Limit 2: the server that granted the lease has not told this one, or any other that runs.
    ServerNotAsked,
    /// Limit 3: the two transactions are too close for whole seconds.
    TooClose,
    /// Limit 4: an age is wrong, because a wall clock that measures it was wrong.
    AgeByWrongClock,
    /// Limit 4: such an age lets an older record win.
    OrderByWrongClock,
    /// Limit 5: the lease is later than the data from which its server was recovered.
    LostInRecovery,
    /// No limit of leasequery: a false partner-down has let two servers assign this address, so no
    /// answer is right. The cluster reports the conflict.
    FalsePartnerDown,
}

/// Counts of the queries of a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct QueryCounts {
    pub(crate) datagrams: u64,
    pub(crate) bulks: u64,
    /// Records with a true age.
    pub(crate) ages: u64,
    /// Reconciled answers with the right client and line.
    pub(crate) right: u64,
    /// Replies that were missing or incomplete, because the server may lack leases.
    pub(crate) incomplete: u64,
    pub(crate) catch_ups: u64,
    /// Catch-ups that ended with DataMissing.
    pub(crate) gaps: u64,
    /// Right leases in the tables of the active requestors.
    pub(crate) followed: u64,
    pub(crate) excused: BTreeMap<Excuse, u64>,
}

impl QueryCounts {
    pub(crate) fn add(&mut self, other: &QueryCounts) {
        self.datagrams += other.datagrams;
        self.bulks += other.bulks;
        self.ages += other.ages;
        self.right += other.right;
        self.incomplete += other.incomplete;
        self.catch_ups += other.catch_ups;
        self.gaps += other.gaps;
        self.followed += other.followed;
        for (excuse, count) in &other.excused {
            *self.excused.entry(*excuse).or_default() += count;
        }
    }
}
