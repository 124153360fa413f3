//! The JSON shapes of `/v1/subnets`.

use ops_config::edit::SubnetEntry;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The subnets with the use of their pools.
pub const SUBNETS_PATH: &str = "/v1/subnets";

/// Response of `GET /v1/subnets` and `GET /v1/subnets6`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SubnetPage {
    /// The subnets.
    pub items: Vec<Subnet>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// The utilization of all pools of a subnet.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Subnet {
    /// The VPN in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The prefix.
    pub prefix: String,
    /// The name.
    pub name: Option<String>,
    /// A free-form note.
    pub note: Option<String>,
    /// The VLAN ID.
    pub vlan: Option<u16>,
    /// The labels.
    #[serde(default)]
    pub labels: Vec<String>,
    /// The shared network; null if it is alone on its link.
    pub network: Option<String>,
    /// The number of addresses that are reserved for known clients.
    pub reservations: u64,
    /// The pools.
    pub pools: Vec<Pool>,
    /// IPv6 only: the names of its prefix pools.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prefix_pools: Vec<String>,
    /// The corresponding table in network.toml, if the call asks for it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<SubnetEntry>,
}

/// One pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Pool {
    /// First and last address, or an IPv6 prefix.
    pub range: String,
    /// The number of addresses in the pool. An IPv6 pool leases at most 2^32 of them at once.
    pub size: u64,
    /// The number of bindings in each state.
    pub states: std::collections::BTreeMap<String, u64>,
    /// The addresses that each server can assign to new clients, by member id.
    pub free: std::collections::BTreeMap<String, u64>,
}
