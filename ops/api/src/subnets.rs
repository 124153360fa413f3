//! The JSON shapes of `/v1/subnets`.

use ops_config::edit::SubnetEntry;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The subnets with the use of their pools.
pub const SUBNETS_PATH: &str = "/v1/subnets";

/// The response to `GET /v1/subnets` and `GET /v1/subnets6`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubnetPage {
    /// The configured subnets.
    pub items: Vec<Subnet>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// A subnet and the utilization of its pools.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Subnet {
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet prefix, in CIDR notation.
    pub prefix: String,
    /// The numeric ID, unique within the address family; null until the cluster uses format 8.
    pub id: Option<u32>,
    /// The subnet's name.
    pub name: Option<String>,
    /// A free-form note about the subnet.
    pub note: Option<String>,
    /// The subnet's VLAN ID.
    pub vlan: Option<u16>,
    /// The labels attached to the subnet.
    #[serde(default)]
    pub labels: Vec<String>,
    /// The shared network that the subnet belongs to; null if the subnet is not part of a shared
    /// network.
    pub network: Option<String>,
    /// The number of addresses that are reserved for specific clients.
    pub reservations: u64,
    /// The address pools in the subnet.
    pub pools: Vec<Pool>,
    /// The names of the subnet's prefix delegation pools (IPv6 only).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prefix_pools: Vec<String>,
    /// The subnet's settings from network.toml. Included only if requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<SubnetEntry>,
}

/// A pool and its utilization.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pool {
    /// The pool's range, expressed as the first and last addresses or as an IPv6 prefix.
    pub range: String,
    /// The number of addresses in the pool. At most 2^32 addresses in an IPv6 pool can be leased at
    /// the same time.
    pub size: u64,
    /// The number of leases in each state.
    pub states: std::collections::BTreeMap<String, u64>,
    /// The number of free addresses that each server owns, keyed by member ID.
    pub free: std::collections::BTreeMap<String, u64>,
    /// The number of addresses that new clients can get now. Versions earlier than 0.4.0 omit this
    /// field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub available: Option<u64>,
    /// The number of unassigned addresses that no client can get now, such as those of an
    /// unreachable server.
    #[serde(default)]
    #[schema(required)]
    pub held: u64,
}

impl Pool {
    /// Returns the available addresses, or the free ones if the member's release does not tell.
    pub fn available_or_free(&self) -> u64 {
        self.available.unwrap_or_else(|| self.free.values().sum())
    }
}
