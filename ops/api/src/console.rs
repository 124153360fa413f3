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

/// Answer of `GET /v1/series`.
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
    /// The last day in intervals of five minutes, the oldest first; null if the server did not
    /// answer.
    pub intervals: Option<Vec<ReplyInterval>>,
}

/// The replies of one server in five minutes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReplyInterval {
    /// The start, in seconds since 1970.
    pub at: u64,
    /// The length in seconds. The last interval has not ended.
    pub seconds: u64,
    /// Clients that got an address or renewed it.
    pub served: u64,
    /// The number of DHCPOFFERs.
    pub offered: u64,
    /// The number of DHCPNAKs.
    pub refused: u64,
    /// Messages without a reply, because there is no address for the client.
    pub unserved: u64,
    /// The time within which 99 of 100 replies were sent, rounded up; null if there were none.
    pub reply_seconds: Option<f64>,
}

/// Answer of `GET /v1/pools`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolTrendPage {
    /// The pools. Those that will be full soonest come first.
    pub items: Vec<PoolTrend>,
    /// Always null: `limit` sets the number of pools.
    pub next: Option<String>,
    /// The number of all pools with the text of `search`.
    pub total: u64,
}

/// The free addresses of a pool, and how they change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolTrend {
    /// The VPN in network.toml; null for the global one.
    pub vpn: Option<String>,
    /// The prefix of its subnet.
    pub subnet: String,
    /// The name of its subnet; null if it has none.
    pub name: Option<String>,
    /// The link that the subnet shares with others; null if it has one of its own.
    pub network: Option<String>,
    /// First and last address.
    pub range: String,
    /// The number of its addresses.
    pub size: u64,
    /// The number of addresses that new clients can get.
    pub free: u64,
    /// The number of addresses by which the use has grown in a day; null if the member has not run
    /// for a day yet.
    pub growth: Option<i64>,
    /// The time at which no address will be left if the growth continues, in seconds since 1970;
    /// null if that is too far away.
    pub full_at: Option<u64>,
    /// The free addresses for each hour of a day, the oldest first.
    pub day: Vec<u32>,
}

/// Answer of `GET /v1/cluster/events`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterEventPage {
    /// The events, the newest first.
    pub items: Vec<ClusterEvent>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// Answer of `GET /v1/cluster/consoles`.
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
    /// The URL of its admin port, such as `https://192.0.2.2:6780`; null if the server did not
    /// answer. A loopback address is reached only from its machine.
    pub url: Option<String>,
}

/// An event that is not about a single lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClusterEvent {
    /// The event.
    #[serde(flatten)]
    pub event: EventEntry,
    /// For `member_lost`: the time of its return, in seconds since 1970; null if it has not
    /// returned.
    pub until: Option<u64>,
    /// For `member_lost`: the number of new leases that it made meanwhile, and that were merged.
    pub merged: u64,
    /// For `member_lost`: the number of addresses that were given to two clients meanwhile.
    pub conflicts: u64,
    /// For `host_changed` and `host_removed`: the number of hosts in this change. `host` names the
    /// first one.
    pub hosts: u64,
}
