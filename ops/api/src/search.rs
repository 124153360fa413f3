//! The JSON shapes of `/v1/search`, `/v1/address-map` and `/v1/option-names`.

use crate::leases::Lease;
use ops_config::OptionName;
use serde::{Deserialize, Serialize};
use std::net::{Ipv4Addr, Ipv6Addr};
use utoipa::ToSchema;

/// Leases with some words, in any order.
pub const SEARCH_LEASES_PATH: &str = "/v1/search/leases";
/// Hosts with some words, in any order.
pub const SEARCH_HOSTS_PATH: &str = "/v1/search/hosts";
/// Subnets with some words.
pub const SEARCH_SUBNETS_PATH: &str = "/v1/search/subnets";
/// The addresses of a subnet by their use.
pub const ADDRESS_MAP_PATH: &str = "/v1/address-map";
/// The options that can be set by name.
pub const OPTION_NAMES_PATH: &str = "/v1/option-names";
/// The address maps of an IPv6 subnet or a prefix pool.
pub const ADDRESS_MAP6_PATH: &str = "/v1/address-map6";
/// The DHCPv6 options that can be set by name.
pub const OPTION_NAMES6_PATH: &str = "/v1/option-names6";

/// The response to `GET /v1/search/leases`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundLeasePage {
    /// The matching leases on this page.
    pub items: Vec<FoundLease>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
    /// The total number of matching leases across all pages.
    pub total: u64,
}

/// A lease, with additional information about the client device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundLease {
    /// The lease that matched the search.
    #[serde(flatten)]
    pub lease: Lease,
    /// The hardware vendor, derived from the MAC address (OUI); null if the vendor is unknown or
    /// the `ieee-data` package is not installed.
    pub maker: Option<String>,
    /// The vendor class (option 60); null if the client did not send one.
    pub vendor_class: Option<String>,
    /// True if the address is reserved for a client, whether the reservation is stored in the host
    /// database or in network.toml.
    pub reserved: bool,
    /// The name of the host that the address is reserved for; null if there is none.
    pub host: Option<String>,
}

/// The response to `GET /v1/search/hosts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundHostPage {
    /// The matching host reservations on this page.
    pub items: Vec<ops_config::HostEntry>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
    /// The total number of matching host reservations across all pages.
    pub total: u64,
}

/// The response to `GET /v1/search/subnets`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundSubnetPage {
    /// The matching subnets, sorted by VPN and address.
    pub items: Vec<FoundSubnet>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// A subnet, with address counts summed across its pools.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundSubnet {
    /// The subnet prefix, in CIDR notation.
    pub prefix: String,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet's name; null if no name is set.
    pub name: Option<String>,
    /// A free-form note about the subnet; null if no note is set.
    pub note: Option<String>,
    /// The subnet's VLAN ID; null if no VLAN ID is set.
    pub vlan: Option<u16>,
    /// The labels attached to the subnet.
    pub labels: Vec<String>,
    /// The shared network that the subnet belongs to; null if the subnet is not part of a shared
    /// network.
    pub network: Option<String>,
    /// The default lease time in effect for the subnet, such as `12h`.
    pub lease: String,
    /// The total number of addresses in the subnet's pools.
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
    /// The increase in the number of addresses in use over the last 24 hours; null if there is not
    /// enough data yet.
    pub growth: Option<i64>,
    /// Hourly counts of free addresses over the last 24 hours, oldest first. Populated only if the
    /// request selects a subnet with the `prefix` query parameter.
    pub day: Vec<u64>,
}

/// The response to `GET /v1/address-map`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AddressCellPage {
    /// The usage counts for each address range, sorted by start address.
    pub items: Vec<AddressCell>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
    /// The number of addresses that each entry in `items` summarizes. The value is 1 if the
    /// requested range contains up to 1,024 addresses (a /22), and at least 256 for larger ranges.
    pub cell_size: u64,
}

/// Usage counts for one range of consecutive IP addresses. Each address is counted in exactly one
/// state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AddressCell {
    /// The first IP address of the range that this entry summarizes.
    #[schema(value_type = String, format = Ipv4)]
    pub first: Ipv4Addr,
    /// The number of addresses or prefixes in each state.
    #[serde(flatten)]
    pub counts: AddressCounts,
}

/// Usage counts for one range of consecutive IPv6 addresses or delegated prefixes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AddressCell6 {
    /// The first address of the range that this entry summarizes.
    #[schema(value_type = String, format = Ipv6)]
    pub first: Ipv6Addr,
    /// The number of addresses or prefixes in each state.
    #[serde(flatten)]
    pub counts: AddressCounts,
}

/// The number of addresses in each state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AddressCounts {
    /// The number of unreserved addresses with an active lease.
    pub leased: u64,
    /// The number of reserved addresses with an active lease.
    pub reserved_leased: u64,
    /// The number of reserved addresses without an active lease.
    pub reserved: u64,
    /// The number of addresses that are quarantined because they were found to be in use by another
    /// device.
    pub declined: u64,
    /// The number of addresses that are no longer leased but cannot be reassigned yet.
    pub ended: u64,
    /// The number of unused, unreserved addresses that belong to a pool.
    pub unused: u64,
    /// The number of `unused` addresses that no client can get now, such as those of an unreachable
    /// server.
    #[serde(default)]
    #[schema(required)]
    pub held: u64,
    /// The number of unused, unreserved addresses that are outside all pools.
    pub outside: u64,
}

/// The response to `GET /v1/option-names` and `GET /v1/option-names6`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OptionNamePage {
    /// The DHCP options that can be configured by name, in alphabetical order.
    pub items: Vec<OptionName>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// The response to `GET /v1/address-map6`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolMapPage {
    /// One map per pool range. Practically unlimited ranges, such as a /64, are omitted.
    pub items: Vec<PoolMap>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// The address map of one IPv6 pool range.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolMap {
    /// The range, expressed as the first and last addresses or as a prefix.
    pub range: String,
    /// The length of the delegated prefixes, or 128 for addresses.
    pub length: u8,
    /// The number of addresses or prefixes per cell. The last cell may have fewer.
    pub cell_size: u64,
    /// The cells, sorted by start address.
    pub cells: Vec<AddressCell6>,
}
