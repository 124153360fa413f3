//! The state of the cluster as one member sees it.

use crate::error::ClusterId;
use replication_ledger::{MemberId, Role, Version};
use replication_member::{DrainProgress, Mode, Repair};
use std::time::Duration;

/// The content of `cluster status`.
#[derive(Clone, Debug)]
pub struct ClusterStatus {
    /// The cluster that this member belongs to, if any.
    pub cluster: Option<ClusterId>,
    /// The epoch of its lineage.
    pub epoch: u64,
    /// The id of this member.
    pub me: MemberId,
    /// The mode of this member.
    pub mode: Mode,
    /// For how long it may promise addresses without a quorum. None if its service has no end.
    pub isolated_service_left: Option<Duration>,
    /// The state of the repair of its damaged files, if one is under way.
    pub repair: Option<Repair>,
    /// The leader, if one is known.
    pub leader: Option<MemberId>,
    /// The Raft term.
    pub term: u64,
    /// The first entry that is still in this member's log; earlier ones are in its ledger's image.
    pub first_log_index: u64,
    /// The last entry in this member's log.
    pub last_log_index: u64,
    /// The last entry that is known to be committed.
    pub committed_index: u64,
    /// The last entry that is durable in its log.
    pub durable_index: u64,
    /// How often its log was synced since the start.
    pub log_syncs_total: u64,
    /// Every member of the membership, this one included, ascending.
    pub members: Vec<MemberStatus>,
}

impl ClusterStatus {
    /// True if the member `from`, which is in contact, can connect to the address of `to`.
    pub fn reaches(&self, from: MemberId, to: MemberId) -> bool {
        let known = self.members.iter().find(|member| member.id == to);
        known.is_some_and(|member| !member.unreached_from.contains(&from))
    }
}

/// One member as another sees it.
#[derive(Clone, Debug)]
pub struct MemberStatus {
    /// Its id.
    pub id: MemberId,
    /// Its name.
    pub name: String,
    /// Its role.
    pub role: Role,
    /// The address at which the other members reach it.
    pub address: String,
    /// True if it votes, false if it is a learner.
    pub voter: bool,
    /// True if it is the leader, as far as this member can see.
    pub leader: bool,
    /// True if it has reported within the isolation delay of 1 s. Always true for this member.
    pub in_contact: bool,
    /// Members in contact that cannot connect to its address, ascending. This member may be one.
    pub unreached_from: Vec<MemberId>,
    /// The mode in its last report, if there was one.
    pub mode: Option<Mode>,
    /// The last entry that it has applied.
    pub applied_index: u64,
    /// The index up to which it has settled.
    pub settled_index: u64,
    /// Number of entries in this member's log that it has not applied.
    pub lag_entries: u64,
    /// Its wall clock minus this member's, in milliseconds.
    pub clock_skew_millis: i64,
    /// How long its answers usually take.
    pub round_trip: Duration,
    /// The pace of its last large message to this member, if that was too slow and is recent.
    pub slow_link_bits_per_second: Option<u64>,
    /// Time since its last report, if there was one.
    pub heard_ago: Option<Duration>,
    /// The newest version that its program can read (docs/develop/decisions/0007). None without
    /// contact.
    pub newest: Option<Version>,
    /// The release of its program, such as 0.2.0. None without contact.
    pub release: Option<String>,
    /// The progress of its drain. None if it is not drained.
    pub drain: Option<DrainProgress>,
}
