//! The JSON shapes of partner-down.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Shows the consequences of a partner-down, or asserts it.
pub const PARTNER_DOWN_PATH: &str = "/v1/cluster/partner-down";

/// Response of `GET` and `POST /v1/cluster/partner-down`: the consequences of a partner-down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PartnerDownCase {
    /// The number of the epoch that begins.
    pub epoch: u64,
    /// The members that are declared down.
    pub others: Vec<UnreachableMember>,
    /// True if the member may be missing leases that the others granted, because the cluster has
    /// more than two members.
    pub lossy: bool,
    /// True if the member has exceeded its time limit for serving without a quorum.
    pub authority_over: bool,
    /// The number of log entries that the others have and the member lacks, as far as it knows.
    pub entries_behind: u64,
    /// For how many seconds the addresses of the other members, and the leases that they may have
    /// renewed, are held.
    pub wait_seconds: u64,
    /// The hold-down for IPv6 addresses and prefixes, in seconds; absent unless it is longer than
    /// for IPv4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ipv6_wait_seconds: Option<u64>,
}

/// An unreachable member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UnreachableMember {
    /// The member id.
    pub id: u64,
    /// Seconds since the member's last message; null if none has arrived since startup.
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

/// Body of `POST /v1/cluster/partner-down`: the consequences that the operator has confirmed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PartnerDown {
    /// The number of the epoch that begins.
    pub epoch: u64,
    /// The value from `GET /v1/cluster/partner-down`.
    pub lossy: bool,
    /// The value from `GET /v1/cluster/partner-down`.
    pub entries_behind: u64,
    /// True to renew known leases even though the member has exceeded its time limit. The default
    /// is false.
    #[serde(default)]
    pub renew_known_leases: bool,
}
