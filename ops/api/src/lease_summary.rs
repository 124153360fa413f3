//! The JSON shapes of `/v1/search/all-leases`.

use crate::leases::LeaseState;
use replication_ledger::Binding;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The leases of both address families in one list.
pub const ALL_LEASES_PATH: &str = "/v1/search/all-leases";

/// The lease type: an IPv4 address, an IPv6 address or a delegated prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum LeaseKind {
    /// An IPv4 address.
    Ipv4,
    /// An IPv6 address (IA_NA).
    Ipv6,
    /// A delegated prefix (IA_PD).
    Prefix,
}

impl LeaseKind {
    /// Returns the type of a binding.
    pub fn of(binding: &Binding) -> LeaseKind {
        match binding.ipv6() {
            None => LeaseKind::Ipv4,
            Some(lease) if lease.prefix.is_address() => LeaseKind::Ipv6,
            Some(_) => LeaseKind::Prefix,
        }
    }
}

/// The response to `GET /v1/search/all-leases`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaseSummaryPage {
    /// The matching leases on this page.
    pub items: Vec<LeaseSummary>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
    /// The total number of matching leases. On large sites, it may be up to a minute old.
    pub total: u64,
}

/// A lease of either address family.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaseSummary {
    /// The leased address, or the delegated prefix in CIDR notation.
    pub address: String,
    /// The lease type.
    pub kind: LeaseKind,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The lease state.
    pub state: LeaseState,
    /// The client's hostname, formatted for display; null if the client did not send one.
    pub hostname: Option<String>,
    /// The client's MAC address; null if it is unknown.
    pub mac: Option<String>,
    /// The hardware vendor, derived from the MAC address (OUI); null if it is unknown.
    pub vendor: Option<String>,
    /// The vendor class (option 60; IPv4 only).
    pub vendor_class: Option<String>,
    /// The client identifier in hexadecimal (IPv4 only).
    pub client_id: Option<String>,
    /// The client's DUID in hexadecimal (IPv6 only).
    pub duid: Option<String>,
    /// The circuit ID or DHCPv6 interface ID, as text or as hexadecimal with a `0x` prefix.
    pub circuit_id: Option<String>,
    /// The remote ID, as text or as hexadecimal with a `0x` prefix.
    pub remote_id: Option<String>,
    /// The relay agent's giaddr (DHCPv4) or link-address (DHCPv6); null if there is none.
    pub relay: Option<String>,
    /// The identity association ID (IAID); null for IPv4.
    pub iaid: Option<u32>,
    /// The client's subnet; null if it is unknown or no longer configured.
    pub subnet: Option<String>,
    /// The subnet's name; null if no name is set.
    pub subnet_name: Option<String>,
    /// The name of the pool that contains the delegated prefix.
    pub prefix_pool: Option<String>,
    /// When the lease expires, as a Unix timestamp; null if it never expires.
    pub expires: Option<u64>,
    /// The time of the client's last transaction, as a Unix timestamp.
    pub last_transaction: u64,
    /// True if the address or prefix is reserved, in the host database or in network.toml.
    pub reserved: bool,
    /// The name of the host reservation; null if there is none.
    pub host: Option<String>,
}
