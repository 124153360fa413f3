//! The paths of IPv6 subnets and options, which have the JSON shapes of IPv4, and of prefix pools.

use crate::subnets::Pool;
use ops_config::edit::PrefixPoolEntry;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The IPv6 subnets with the use of their address pools.
pub const SUBNETS6_PATH: &str = "/v1/subnets6";
/// One IPv6 subnet, by its name, its prefix or its first address.
pub const SUBNET6_PATH: &str = "/v1/subnets6/{subnet}";
/// The address pools of an IPv6 subnet.
pub const ADDRESS_POOLS6_PATH: &str = "/v1/subnets6/{subnet}/pools";
/// One of them.
pub const ADDRESS_POOL6_PATH: &str = "/v1/subnets6/{subnet}/pools/{range}";
/// All IPv6 subnets with a label.
pub const LABELLED_SUBNETS6_PATH: &str = "/v1/labels/{label}/subnets6";
/// The prefix pools with their use.
pub const PREFIX_POOLS_PATH: &str = "/v1/pools6";
/// One prefix pool.
pub const PREFIX_POOL_PATH: &str = "/v1/pools6/{name}";
/// The options for all IPv6 subnets.
pub const OPTIONS6_PATH: &str = "/v1/options6";
/// One of them.
pub const OPTION6_PATH: &str = "/v1/options6/{name}";

/// The response to `GET /v1/pools6`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrefixPoolPage {
    /// The prefix pools, in the order in which they appear in network.toml.
    pub items: Vec<PrefixPool>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// A prefix pool and its utilization.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PrefixPool {
    /// The prefix pool's settings from network.toml.
    pub settings: PrefixPoolEntry,
    /// The subnets (in CIDR notation) whose clients receive delegated prefixes from this pool.
    pub subnets: Vec<String>,
    /// The pool's utilization. All counts refer to prefixes rather than addresses.
    pub usage: Pool,
    /// The number of prefixes that cannot be delegated yet because they overlap an existing
    /// delegation of a different length.
    pub waiting: u64,
}
