//! The JSON shapes of partner-down.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Shows the consequences of a partner-down, or asserts it.
pub const PARTNER_DOWN_PATH: &str = "/v1/cluster/partner-down";

/// The consequences of declaring partner-down, as returned by `GET` and `POST` requests to
/// `/v1/cluster/partner-down`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PartnerDownCase {
    /// The cluster's epoch after partner-down is declared. The epoch is a counter that increases
    /// with each partner-down declaration or restore from a backup.
    pub epoch: u64,
    /// The members that the partner-down declaration marks as down.
    pub others: Vec<UnreachableMember>,
    /// True if this member may be missing leases. In a cluster with more than two members, the
    /// other members can form a quorum and grant leases without this member.
    pub lossy: bool,
    /// True if the member has exceeded its time limit for serving without a quorum.
    pub authority_over: bool,
    /// The number of replication log entries by which this member is known to lag behind the other
    /// members.
    pub entries_behind: u64,
    /// The length of the hold-down that follows the partner-down declaration, in seconds. The
    /// hold-down covers the other members' free addresses and any leases that those members may
    /// have renewed.
    pub wait_seconds: u64,
    /// The length of the hold-down for IPv6 addresses and prefixes, in seconds. Present only if it
    /// is longer than the IPv4 hold-down.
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

/// The request body for `POST /v1/cluster/partner-down`. To confirm that you accept the
/// consequences, copy the values returned by a `GET` request to the same path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PartnerDown {
    /// The `epoch` value returned by `GET /v1/cluster/partner-down`.
    pub epoch: u64,
    /// The `lossy` value returned by `GET /v1/cluster/partner-down`.
    pub lossy: bool,
    /// The `entries_behind` value returned by `GET /v1/cluster/partner-down`.
    pub entries_behind: u64,
    /// If true, the member renews the leases in its database even if it has exceeded the time limit
    /// for serving clients without a quorum. The default is false.
    #[serde(default)]
    pub renew_known_leases: bool,
}
