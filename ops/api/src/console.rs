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

/// Response of `GET /v1/series`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReplySeriesPage {
    /// One entry for each server.
    pub items: Vec<ReplySeries>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// The replies of one server.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReplySeries {
    /// The server.
    pub member: u64,
    /// The last day in intervals of five minutes, oldest first; null if the server did not answer.
    pub intervals: Option<Vec<ReplyInterval>>,
}

/// The replies of one server in five minutes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReplyInterval {
    /// The start, as a Unix timestamp.
    pub at: u64,
    /// The length in seconds. The last interval is incomplete.
    pub seconds: u64,
    /// Clients that got an address or renewed it.
    pub served: u64,
    /// The number of DHCPOFFERs.
    pub offered: u64,
    /// The number of DHCPNAKs.
    pub refused: u64,
    /// Messages without a reply, because there is no address for the client.
    pub unserved: u64,
    /// The 99th percentile of the reply latency, rounded up; null if there were no replies.
    pub reply_seconds: Option<f64>,
}

/// Response of `GET /v1/pools`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolTrendPage {
    /// The pools, ordered by time to exhaustion.
    pub items: Vec<PoolTrend>,
    /// Always null: `limit` sets the number of pools.
    pub next: Option<String>,
    /// The total number of pools that match `search`.
    pub total: u64,
}

/// The free addresses of a pool, and how they change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolTrend {
    /// The VPN in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The prefix of the subnet.
    pub subnet: String,
    /// The name of the subnet; null if it has none.
    pub name: Option<String>,
    /// The shared network of the subnet; null if it is alone on its link.
    pub network: Option<String>,
    /// First and last address.
    pub range: String,
    /// The number of addresses in the pool.
    pub size: u64,
    /// The number of addresses that new clients can get.
    pub free: u64,
    /// The growth in used addresses over the last day; null if the member has not been running for
    /// a day.
    pub growth: Option<i64>,
    /// The projected time of exhaustion, as a Unix timestamp; null if that is too far in the
    /// future.
    pub full_at: Option<u64>,
    /// The free addresses for each hour of a day, oldest first.
    pub day: Vec<u32>,
}

/// Response of `GET /v1/cluster/events`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterEventPage {
    /// The events, newest first.
    pub items: Vec<ClusterEvent>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// Response of `GET /v1/cluster/consoles`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConsolePage {
    /// One entry for each server.
    pub items: Vec<Console>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// The console of one server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Console {
    /// The server.
    pub member: u64,
    /// The URL of the server's admin port, such as `https://192.0.2.2:6780`; null if the server did
    /// not respond. A loopback address is reachable only from its own machine.
    pub url: Option<String>,
}

/// An event that is not about a single lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterEvent {
    /// The event.
    #[serde(flatten)]
    pub event: EventEntry,
    /// For `member_lost`: the time of its return, as a Unix timestamp; null if it has not returned.
    pub until: Option<u64>,
    /// For `member_lost`: the number of new leases that it granted while it was lost, and that were
    /// merged.
    pub merged: u64,
    /// For `member_lost`: the number of addresses that were assigned to two clients while it was
    /// lost.
    pub conflicts: u64,
    /// For `host_changed` and `host_removed`: the number of hosts in this change. `host` names the
    /// first one.
    pub hosts: u64,
}
