//! The JSON shapes of `/v1/config`.

use replication_ledger::ConfigChange;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The text of network.toml.
pub const CONFIG_PATH: &str = "/v1/config";
/// The revisions of network.toml.
pub const CONFIG_HISTORY_PATH: &str = "/v1/config/history";
/// Restores an earlier revision of network.toml.
pub const CONFIG_ROLLBACK_PATH: &str = "/v1/config/rollback";

/// A revision of the configuration, with its text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Config {
    /// The revision's number and origin.
    #[serde(flatten)]
    pub entry: ConfigRevisionEntry,
    /// The unique tag of this revision. It is also the `ETag` of the response.
    pub tag: String,
    /// network.toml as the operator wrote it.
    pub source: String,
}

/// Body of `PUT /v1/config` in JSON, for programs that cannot send `text/toml`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfigSource {
    /// The text of network.toml.
    pub source: String,
}

/// A revision of the configuration in a listing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigRevisionEntry {
    /// The revision number, which increases with each change.
    pub revision: u64,
    /// The time of the change, as a Unix timestamp.
    pub changed: u64,
    /// The name of the token and the address of the caller that made the change.
    pub caller: String,
    /// The caller's description of the change; empty if there is none.
    pub message: String,
}

/// One page of revisions, newest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigHistory {
    /// The revisions.
    pub items: Vec<ConfigRevisionEntry>,
    /// The value of `after` for the next page; null on the last page.
    pub next: Option<String>,
}

/// Response of `PUT /v1/config` and of `POST /v1/config/rollback`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigOutcome {
    /// The active revision after the call.
    pub revision: u64,
    /// False for a dry run.
    pub applied: bool,
    /// The effect of the change on clients.
    pub effect: ConfigEffect,
}

/// The effect of a configuration on clients with active leases.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigEffect {
    /// The number of leases that are lost, because their addresses are no longer in the pools, or
    /// no longer reserved for their clients.
    pub leases_ended: u64,
    /// The number of leases that are not renewed, because their addresses are reserved for other
    /// clients now.
    pub leases_not_renewed: u64,
    /// The number of IPv4 addresses that become available to new clients.
    pub addresses_freed: u64,
    /// The effect on each pool that has affected leases.
    pub pools: Vec<PoolEffect>,
    /// The effect on each IPv6 pool. IPv6 leases are included in the totals. For a prefix pool,
    /// `pool` is its name and `subnet` its prefix.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pools6: Vec<PoolEffect>,
    /// Seconds until the last overlapping lease of a different prefix length expires, for new IPv6
    /// pools and reservations. Absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prefixes_wait_seconds: Option<u32>,
}

/// The effect of a configuration on the clients of one pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolEffect {
    /// The VPN; null for the global address space.
    pub vpn: Option<String>,
    /// The prefix of the subnet.
    pub subnet: String,
    /// First and last address; null for reserved addresses outside pools.
    pub pool: Option<String>,
    /// The number of leases that are lost.
    pub leases_ended: u64,
    /// The number of leases that are not renewed.
    pub leases_not_renewed: u64,
}

/// Body of `POST /v1/config/rollback`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfigRollback {
    /// The revision to roll back to.
    pub revision: u64,
    /// The message of the new revision. The default refers to the restored revision.
    #[serde(default)]
    pub message: String,
}

impl ConfigRevisionEntry {
    /// Converts the origin of a revision.
    pub fn new(revision: u64, change: ConfigChange) -> ConfigRevisionEntry {
        let ConfigChange { caller, at_seconds, message } = change;
        ConfigRevisionEntry { revision, changed: at_seconds, caller, message }
    }
}
