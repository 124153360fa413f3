//! The JSON shapes of `/v1/utilization`.

use crate::open_enum::open_enum;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The subnets of both families and the prefix pools, with their utilization.
pub const UTILIZATION_PATH: &str = "/v1/utilization";
/// The past utilization of one subnet or prefix pool.
pub const UTILIZATION_TREND_PATH: &str = "/v1/utilization/trend";

/// The entry type: an IPv4 subnet, an IPv6 subnet or a prefix pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UtilizationKind {
    /// An IPv4 subnet.
    Subnet4,
    /// An IPv6 subnet.
    Subnet6,
    /// A pool of delegated prefixes.
    PrefixPool,
}

/// The response to `GET /v1/utilization`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UtilizationPage {
    /// The matching subnets and prefix pools on this page.
    pub items: Vec<Utilization>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
    /// The total number of matching entries across all pages.
    pub total: u64,
}

/// The utilization of a subnet or prefix pool. For a prefix pool, counts refer to prefixes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Utilization {
    /// The entry type.
    pub kind: UtilizationKind,
    /// The name; null if no name is set.
    pub name: Option<String>,
    /// The prefix, in CIDR notation.
    pub prefix: String,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet's VLAN ID.
    pub vlan: Option<u16>,
    /// The attached labels.
    pub labels: Vec<String>,
    /// A free-form note about the subnet.
    pub note: Option<String>,
    /// The shared network that the subnet belongs to.
    pub network: Option<String>,
    /// The ranges from which leases are assigned.
    pub pools: Vec<String>,
    /// The length of the delegated prefixes; null for a subnet.
    pub delegated_length: Option<u8>,
    /// The number of addresses in the pools; null if it is practically unlimited (2^32 or more).
    pub size: Option<u64>,
    /// The number of pool addresses that are leased, reserved or held. If `size` is null, the
    /// number of active leases.
    pub used: u64,
    /// The number of free addresses that servers own, including those of unreachable servers; null
    /// if `size` is null.
    pub free: Option<u64>,
    /// The number of addresses that new clients can get now; null if `size` is null.
    #[serde(default)]
    #[schema(required)]
    pub available: Option<u64>,
    /// The number of unassigned addresses that no client can get now, such as those of an
    /// unreachable server; null if `size` is null.
    #[serde(default)]
    #[schema(required)]
    pub held: Option<u64>,
    /// The state of the kind of client that is closest to being refused, over all pools that it can
    /// use. `leasehold status` reports the same state.
    #[serde(default)]
    #[schema(required)]
    pub level: UtilizationLevel,
    /// The number of active leases, including those outside the pools. On large sites, it may be up
    /// to a minute old.
    pub active_leases: u64,
    /// When the pools of the subnet or its shared network are projected to run out, based on the
    /// daily growth over the last seven days, as a Unix timestamp; null if that is unknown or more
    /// than ten years away.
    pub full_at: Option<u64>,
}

open_enum! {
    /// How close clients are to being refused.
    UtilizationLevel {
        /// There is enough room.
        Normal = "normal",
        /// Less than 5% is available, or the pools will be full within two weeks.
        RunningOut = "running_out",
        /// Nothing is available.
        Full = "full",
    }
}

/// Past measurements, oldest first. Both lists end with the current utilization.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UtilizationTrend {
    /// Up to 24 hours since the member started, at 15-minute intervals. The last 15 minutes have
    /// one measurement per minute.
    pub day: Vec<UtilizationPoint>,
    /// One measurement per day for up to 30 days. These are preserved across restarts.
    pub month: Vec<UtilizationPoint>,
}

/// One measurement of a subnet or prefix pool.
#[derive(Clone, Debug, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct UtilizationPoint {
    /// The time of the measurement, as a Unix timestamp.
    pub at: u64,
    /// The number of addresses or prefixes in use.
    pub used: u64,
    /// The number of free addresses or prefixes; null if it is practically unlimited.
    pub free: Option<u64>,
}
