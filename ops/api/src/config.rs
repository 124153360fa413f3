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

/// A configuration revision, including the contents of network.toml.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Config {
    /// The revision's number, time, author and description.
    #[serde(flatten)]
    pub entry: ConfigRevisionEntry,
    /// A tag that uniquely identifies this revision. The tag is also returned in the `ETag` header.
    pub tag: String,
    /// The contents of network.toml, with the original comments and formatting.
    pub source: String,
}

/// The JSON request body for `PUT /v1/config`, for programs that cannot send `text/toml`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfigSource {
    /// The contents of network.toml.
    pub source: String,
}

/// An entry in the configuration history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigRevisionEntry {
    /// The revision number, which increases with each change.
    pub revision: u64,
    /// The time of the change, as a Unix timestamp.
    pub changed: u64,
    /// The API client that made the change, identified by its token name and IP address.
    pub caller: String,
    /// The description supplied with the change; empty if none was supplied.
    pub message: String,
}

/// One page of configuration revisions, newest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigHistory {
    /// The configuration revisions on this page.
    pub items: Vec<ConfigRevisionEntry>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
}

/// The response to `PUT /v1/config` and `POST /v1/config/rollback`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigOutcome {
    /// The configuration revision that is active after the request.
    pub revision: u64,
    /// True if the change was applied; false for a dry run.
    pub applied: bool,
    /// The effect of the change on clients.
    pub effect: ConfigEffect,
    /// The parts of the change that are not yet in effect, each with its cause and deadline, and a
    /// warning if the change turns RADIUS authorization off; omitted if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The effect of a configuration change on clients with active leases.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConfigEffect {
    /// The number of leases that are revoked because their addresses are no longer in a pool or are
    /// no longer reserved for their clients.
    pub leases_ended: u64,
    /// The number of leases that will not be renewed because their addresses are now reserved for
    /// other clients.
    pub leases_not_renewed: u64,
    /// The number of IPv4 addresses that the change makes available to new clients.
    pub addresses_freed: u64,
    /// The effect of the configuration change on each IPv4 pool. Pools with no affected leases are
    /// omitted.
    pub pools: Vec<PoolEffect>,
    /// The effect of the change on each IPv6 pool. IPv6 leases are also counted in `leases_ended`
    /// and `leases_not_renewed`. For a prefix pool, the `pool` field contains the pool's name and
    /// the `subnet` field contains the pool's prefix.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pools6: Vec<PoolEffect>,
    /// The number of seconds until newly configured IPv6 pools and reservations are fully usable.
    /// Present only if they overlap existing leases that have a different prefix length; those
    /// leases must expire first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prefixes_wait_seconds: Option<u32>,
    /// Present if the change starts or stops merging the vendor sub-options of options 17 and 125
    /// across levels. The text describes the change and lists the sub-options.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vendor_options: Option<String>,
}

/// The effect of a configuration change on the leases in one pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolEffect {
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet prefix, in CIDR notation.
    pub subnet: String,
    /// The pool's address range; null if the entry covers reserved addresses outside any pool.
    pub pool: Option<String>,
    /// The number of leases in the pool that are revoked by the configuration change.
    pub leases_ended: u64,
    /// The number of leases in the pool that will not be renewed after the configuration change.
    pub leases_not_renewed: u64,
}

/// The request body for `POST /v1/config/rollback`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfigRollback {
    /// The revision to roll back to.
    pub revision: u64,
    /// A description of the rollback for the configuration history. The default description states
    /// which revision was restored.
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
