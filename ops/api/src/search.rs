//! The JSON shapes of `/v1/search`, `/v1/address-map` and `/v1/option-names`.

use crate::leases::Lease;
use ops_config::OptionName;
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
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

/// Response of `GET /v1/search/leases`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundLeasePage {
    /// The leases.
    pub items: Vec<FoundLease>,
    /// The value of `after` for the next page; null on the last page.
    pub next: Option<String>,
    /// The number of leases on all pages.
    pub total: u64,
}

/// A lease, with what is known of its device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundLease {
    /// The lease.
    #[serde(flatten)]
    pub lease: Lease,
    /// The vendor (OUI) of the network card; null if it is unknown, or if `ieee-data` is not
    /// installed.
    pub maker: Option<String>,
    /// The vendor class (option 60); null if the client sent none.
    pub vendor_class: Option<String>,
    /// True if the address is reserved, for a host or in network.toml.
    pub reserved: bool,
    /// The name of the host that the address is reserved for; null if there is none.
    pub host: Option<String>,
}

/// Response of `GET /v1/search/hosts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundHostPage {
    /// The hosts.
    pub items: Vec<ops_config::HostEntry>,
    /// The value of `after` for the next page; null on the last page.
    pub next: Option<String>,
    /// The number of hosts on all pages.
    pub total: u64,
}

/// Response of `GET /v1/search/subnets`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundSubnetPage {
    /// The subnets, by VPN and address.
    pub items: Vec<FoundSubnet>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// A subnet with totals for its pools.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FoundSubnet {
    /// The prefix.
    pub prefix: String,
    /// The VPN in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The name; null if it has none.
    pub name: Option<String>,
    /// A free-form note; null if it has none.
    pub note: Option<String>,
    /// The VLAN ID; null if it has none.
    pub vlan: Option<u16>,
    /// The labels.
    pub labels: Vec<String>,
    /// The shared network; null if it is alone on its link.
    pub network: Option<String>,
    /// The active default lease time, such as `12h`.
    pub lease: String,
    /// The number of addresses in its pools.
    pub size: u64,
    /// The number of addresses that new clients can get.
    pub free: u64,
    /// The growth in used addresses over the last day; null if that is not known yet.
    pub growth: Option<i64>,
    /// The free addresses for each hour of a day, oldest first. Empty unless `prefix` was given.
    pub day: Vec<u64>,
}

/// Response of `GET /v1/address-map`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AddressCellPage {
    /// The cells, by address.
    pub items: Vec<AddressCell>,
    /// Always null: there is one page.
    pub next: Option<String>,
    /// The number of addresses in each cell: 1 up to a /22, otherwise 256 or more.
    pub cell_size: u64,
}

/// The number of addresses of a cell in each state. Each address is counted once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AddressCell {
    /// The first address.
    #[schema(value_type = String, format = Ipv4)]
    pub first: Ipv4Addr,
    /// Unreserved addresses with an active lease.
    pub leased: u64,
    /// Reserved addresses with an active lease.
    pub reserved_leased: u64,
    /// Reserved addresses without an active lease.
    pub reserved: u64,
    /// Quarantined addresses.
    pub declined: u64,
    /// Addresses whose lease has ended, but that are not free yet.
    pub ended: u64,
    /// All other addresses in a pool.
    pub unused: u64,
    /// All other addresses outside the pools.
    pub outside: u64,
}

/// Response of `GET /v1/option-names`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OptionNamePage {
    /// The options, by name.
    pub items: Vec<OptionName>,
    /// Always null: there is one page.
    pub next: Option<String>,
}
