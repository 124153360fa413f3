//! The JSON shapes of `/v1/activity`.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The DHCP traffic of the whole cluster over time.
pub const ACTIVITY_PATH: &str = "/v1/activity";

/// The DHCP traffic of the whole cluster over time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Activity {
    /// The interval between points, in seconds.
    pub step: u64,
    /// The first measured time in the requested range, as a Unix timestamp; null if nothing has
    /// been measured yet.
    pub since: Option<u64>,
    /// The names of the servers that are not reporting. The newest points omit their traffic.
    pub missing: Vec<String>,
    /// The measurements, oldest first. Intervals that no server measured are omitted.
    pub points: Vec<ActivityPoint>,
    /// The number of active leases; null while the member's lease database is incomplete.
    pub leases: Option<ActiveLeases>,
}

/// The DHCP traffic of all servers during one interval.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ActivityPoint {
    /// The start of the interval, as a Unix timestamp.
    pub at: u64,
    /// The number of seconds that were measured. Divide a count by this value to obtain a rate.
    pub seconds: u64,
    /// The number of DHCPACK messages and BOOTP replies.
    pub granted4: u64,
    /// The number of DHCPv6 replies that granted or renewed a lease.
    pub granted6: u64,
    /// The number of DHCPNAK messages, and of DHCPv6 replies that rejected a requested lease.
    pub refused: u64,
    /// The number of requests for which no address or prefix was available.
    pub unserved: u64,
    /// The median reply latency, in seconds; null if no replies were sent.
    pub p50_seconds: Option<f64>,
    /// The 99th-percentile reply latency, in seconds; null if no replies were sent.
    pub p99_seconds: Option<f64>,
}

/// The number of active leases. Leases granted without a quorum count once they are replicated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ActiveLeases {
    /// The number of leased IPv4 addresses.
    pub ipv4: u64,
    /// The number of leased IPv6 addresses.
    pub ipv6: u64,
    /// The number of delegated IPv6 prefixes.
    pub prefixes: u64,
}
