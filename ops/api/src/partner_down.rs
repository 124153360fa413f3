//! The JSON shapes of partner-down.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Shows the consequences of a partner-down, or asserts it.
pub const PARTNER_DOWN_PATH: &str = "/v1/cluster/partner-down";

/// The consequences of declaring partner-down, which lets one server run on its own after the other
/// members have failed. Returned by `GET` and `POST` requests to `/v1/cluster/partner-down`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PartnerDownCase {
    /// The value that the cluster's epoch will have after partner-down is declared. The epoch is a
    /// counter that increases with each partner-down declaration or restore from backup.
    pub epoch: u64,
    /// The members that are treated as down once partner-down is declared.
    pub others: Vec<UnreachableMember>,
    /// True if leases may be missing from this member's database. This is possible in a cluster of
    /// three or more members, because the other members may have formed a quorum and granted leases
    /// without this member.
    pub lossy: bool,
    /// True if the member has been without a quorum for so long that it is no longer allowed to
    /// serve clients.
    pub authority_over: bool,
    /// The number of Raft log entries that this member is known to be missing.
    pub entries_behind: u64,
    /// How long this member waits after partner-down is declared before it reuses addresses that
    /// the other members may have leased, in seconds.
    pub wait_seconds: u64,
    /// How long this member waits after partner-down is declared before it reuses IPv6 addresses
    /// and prefixes that the other members may have leased, in seconds. Present only if this delay
    /// is longer than `wait_seconds`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ipv6_wait_seconds: Option<u64>,
}

/// An unreachable member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnreachableMember {
    /// The member ID.
    pub id: u64,
    /// The number of seconds since a message was last received from the member; null if no message
    /// has been received since startup.
    pub heard_seconds_ago: Option<u64>,
}

impl PartnerDownCase {
    /// Converts the case of `replication-member`.
    pub fn from_member(case: &replication_member::PartnerDownCase) -> PartnerDownCase {
        let others = case.others.iter().map(|(id, heard_ago)| UnreachableMember {
            id: id.0,
            heard_seconds_ago: heard_ago.map(|ago| ago.as_secs()),
        });
        PartnerDownCase {
            epoch: case.epoch,
            others: others.collect(),
            lossy: case.lossy,
            authority_over: case.authority_over,
            entries_behind: case.entries_behind,
            wait_seconds: case.wait_seconds,
            ipv6_wait_seconds: case.ipv6_wait_seconds,
        }
    }
}

/// The request body for `POST /v1/cluster/partner-down`. First send a `GET` request to the same
/// path to review the consequences, then copy the returned values into this body to confirm that
/// you accept them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PartnerDown {
    /// A counter that increases with each partner-down declaration or restore from backup. Copy
    /// this value from the response to `GET /v1/cluster/partner-down`.
    pub epoch: u64,
    /// Whether leases may be missing from this member's database. Copy this value from the response
    /// to `GET /v1/cluster/partner-down`.
    pub lossy: bool,
    /// The number of Raft log entries that this member is known to be missing. Copy this value from
    /// the response to `GET /v1/cluster/partner-down`.
    pub entries_behind: u64,
    /// If true, the member renews existing leases even if the time limit for serving clients
    /// without a quorum has passed. The default is false.
    #[serde(default)]
    pub renew_known_leases: bool,
}
