//! The JSON shapes of `/v1/hosts`.

use ops_config::HostEntry;
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use utoipa::ToSchema;

/// All hosts.
pub const HOSTS_PATH: &str = "/v1/hosts";
/// One host.
pub const HOST_PATH: &str = "/v1/hosts/{name}";
/// The changes of one host.
pub const HOST_HISTORY_PATH: &str = "/v1/hosts/{name}/history";
/// Restores an earlier revision of a host.
pub const HOST_ROLLBACK_PATH: &str = "/v1/hosts/{name}/rollback";
/// Reads a file of hosts.
pub const HOST_FILE_PATH: &str = "/v1/host-file";

/// The most hosts or leases in one change. A member applies them together, and serves no client
/// meanwhile.
pub const CHANGES_LEN_MAX: usize = 2_000;

/// One page of hosts in order of their names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HostPage {
    /// The hosts.
    pub items: Vec<HostEntry>,
    /// The value of `after` for the next page; null on the last page.
    pub next: Option<String>,
    /// The total number of hosts.
    pub total: u64,
}

/// The hosts of a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HostFile {
    /// The hosts in the order of the file.
    pub items: Vec<HostEntry>,
    /// Ambiguous cells of an imported file, with their line numbers; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// The result of a change to hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HostOutcome {
    /// The number of hosts that were changed. Those that already matched are not counted.
    pub changed: u64,
    /// Reserved addresses that their hosts cannot get yet; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub occupied: Vec<OccupiedAddress>,
    /// Reserved IPv6 addresses and prefixes that cannot be assigned to their hosts yet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub occupied6: Vec<OccupiedLease6>,
    /// Ambiguous cells of an imported file, with their line numbers; absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

/// A reserved IPv6 address or prefix that overlaps a lease which a client may still use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OccupiedLease6 {
    /// The name of the host whose reservation is blocked.
    pub host: String,
    /// The address or prefix of the overlapping lease. If there are several, this is the last to
    /// expire.
    pub prefix: String,
    /// The DUID of the client.
    pub duid: String,
    /// The end of the lease, as a Unix timestamp.
    pub until: u64,
    /// The consequence and the next step, as text.
    pub detail: String,
}

/// A reserved address that another client has, or may still use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OccupiedAddress {
    /// The name of the host for which the address is reserved.
    pub host: String,
    /// The address.
    #[schema(value_type = String, format = Ipv4)]
    pub address: Ipv4Addr,
    /// The MAC address of the other client.
    pub mac: String,
    /// The expiry time of the other client's lease, as a Unix timestamp; null if it never expires.
    pub until: Option<u64>,
    /// The consequence and the next step, as text.
    pub detail: String,
}

/// One page of changes to a host, newest first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HostHistory {
    /// The changes.
    pub items: Vec<HostRevisionEntry>,
    /// The value of `after` for the next page; null on the last page.
    pub next: Option<String>,
}

/// A change to a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HostRevisionEntry {
    /// The revision that the change created. A host's revision numbers increase, with gaps.
    pub revision: u64,
    /// The revision before the change; null if there was no host with this name.
    pub replaced: Option<u64>,
    /// The time of the change, as a Unix timestamp.
    pub changed: u64,
    /// The name of the token and the address of the caller that made the change.
    pub caller: String,
    /// The reason for the change; empty if there is none.
    pub message: String,
    /// The host before the change; null if there was none.
    pub before: Option<HostEntry>,
    /// The host after the change; null if it was removed.
    pub after: Option<HostEntry>,
}

/// Body of `POST /v1/hosts/{name}/rollback`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HostRollback {
    /// The revision that is restored.
    pub revision: u64,
}
