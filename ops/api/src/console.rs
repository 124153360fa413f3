//! The JSON shapes that the console needs.

use crate::events::EventEntry;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The page of the console.
pub const CONSOLE_PATH: &str = "/";
/// A script, style sheet or picture of the console.
pub const CONSOLE_FILE_PATH: &str = "/console/{file}";
/// The recent events of the cluster.
pub const CLUSTER_EVENTS_PATH: &str = "/v1/cluster/events";
/// The URLs of the consoles of all servers.
pub const CONSOLES_PATH: &str = "/v1/cluster/consoles";
/// The pools with their trends.
pub const POOLS_PATH: &str = "/v1/pools";
/// The replies of the last day.
pub const SERIES_PATH: &str = "/v1/series";

/// The response to `GET /v1/series`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReplySeriesPage {
    /// The reply statistics for each server.
    pub items: Vec<ReplySeries>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// DHCP reply statistics for one server.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReplySeries {
    /// The server's member ID.
    pub member: u64,
    /// The reply statistics for the last 24 hours in five-minute intervals, oldest first; null if
    /// the server did not respond.
    pub intervals: Option<Vec<ReplyInterval>>,
}

/// DHCP reply statistics for one server over a five-minute interval.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReplyInterval {
    /// The start of the interval, as a Unix timestamp.
    pub at: u64,
    /// The length of the interval, in seconds. The most recent interval is still in progress and
    /// may be shorter than the others.
    pub seconds: u64,
    /// The number of leases granted or renewed during the interval.
    pub served: u64,
    /// The number of DHCPOFFER messages sent during the interval.
    pub offered: u64,
    /// The number of DHCPNAK messages sent during the interval.
    pub refused: u64,
    /// The number of requests that went unanswered because no address was available for the client.
    pub unserved: u64,
    /// An upper bound on the 99th-percentile reply latency, in seconds; null if no replies were
    /// sent.
    pub reply_seconds: Option<f64>,
}

/// The response to `GET /v1/pools`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolTrendPage {
    /// The pools, starting with the one that is expected to run out of addresses first.
    pub items: Vec<PoolTrend>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
    /// The total number of pools that match the `search` parameter.
    pub total: u64,
}

/// A pool's free address count and utilization trend.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolTrend {
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet prefix, in CIDR notation.
    pub subnet: String,
    /// The subnet's name; null if no name is set.
    pub name: Option<String>,
    /// The shared network that the subnet belongs to; null if the subnet is not part of a shared
    /// network.
    pub network: Option<String>,
    /// The first and last addresses in the pool.
    pub range: String,
    /// The number of addresses in the pool.
    pub size: u64,
    /// The number of free addresses that servers own, including those of unreachable servers.
    pub free: u64,
    /// The number of addresses that new clients can get now.
    #[serde(default)]
    #[schema(required)]
    pub available: u64,
    /// The number of unassigned addresses that no client can get now, such as those of an
    /// unreachable server.
    #[serde(default)]
    #[schema(required)]
    pub held: u64,
    /// The increase in the number of addresses in use over the last 24 hours; null if the member
    /// has been running for less than 24 hours.
    pub growth: Option<i64>,
    /// When the pool's subnet is projected to run out of addresses, as a Unix timestamp; null if it
    /// is not expected to run out in the foreseeable future.
    pub full_at: Option<u64>,
    /// Hourly counts of free addresses over the last 24 hours, oldest first.
    pub day: Vec<u32>,
}

/// The response to `GET /v1/cluster/events`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterEventPage {
    /// The events, newest first.
    pub items: Vec<ClusterEvent>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
    /// The time from which the list contains every event about members, as a Unix timestamp; null
    /// if there are no such events.
    pub since: Option<u64>,
}

/// The response to `GET /v1/cluster/consoles`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConsolePage {
    /// The web console URL for each server.
    pub items: Vec<Console>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// The location of a server's web console.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Console {
    /// The server's member ID.
    pub member: u64,
    /// The URL of the server's admin port, such as `https://192.0.2.2:6780`; null if the server did
    /// not respond. A URL with a loopback address works only on the server itself.
    pub url: Option<String>,
}

/// A cluster-level event, such as a configuration change or a member outage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterEvent {
    /// The details of the event.
    #[serde(flatten)]
    pub event: EventEntry,
    /// The name of the member that the event refers to, even if it has since been removed.
    pub member_name: Option<String>,
    /// For `member_lost` events, the time at which the member became reachable again, as a Unix
    /// timestamp; null if it is still unreachable.
    pub until: Option<u64>,
    /// For `member_lost` events, the number of new leases that the member granted while it was
    /// unreachable. Only leases that have since been merged into the cluster's lease database are
    /// counted.
    pub merged: u64,
    /// For `member_lost` events, the number of addresses that were assigned to two clients while
    /// the member was unreachable.
    pub conflicts: u64,
    /// For `host_changed` and `host_removed` events, the number of host reservations affected. The
    /// `host` field contains the name of the first affected reservation.
    pub hosts: u64,
    /// True for a `partner_down` event that was caused by `leasehold cluster restore`; otherwise
    /// omitted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub restored: bool,
    /// If `restored` is true, the time of the cluster state that the backup contained, as a Unix
    /// timestamp; otherwise omitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_time: Option<u64>,
}
