//! The JSON shapes of leases that are imported from another server, or exported to one.

use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use utoipa::ToSchema;

/// A lease in a file: an object on each line, or a line of CSV.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LeaseRecord {
    /// The address.
    #[schema(value_type = String, format = Ipv4)]
    pub ip: Ipv4Addr,
    /// The name of its VPN in network.toml; null for the global one.
    #[serde(default)]
    pub vpn: Option<String>,
    /// The hardware address. It may be null if the address is declined, or if there is a client
    /// identifier.
    #[serde(default)]
    pub mac: Option<String>,
    /// The client identifier in hexadecimal; null if the client sent none.
    #[serde(default)]
    pub client_id: Option<String>,
    /// The name that the client sent.
    #[serde(default)]
    pub hostname: Option<String>,
    /// The end of the lease, in seconds since 1970; null if it never ends.
    #[serde(default)]
    pub expires: Option<u64>,
    /// client-last-transaction-time, in seconds since 1970.
    #[serde(default)]
    pub cltt: Option<u64>,
    /// The relay agent; null if the client was on a link of the server.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub giaddr: Option<Ipv4Addr>,
    /// Option 82 in hexadecimal, without code and length.
    #[serde(default)]
    pub relay_agent_information: Option<String>,
    /// `active` or `declined`. The default is `active`.
    #[serde(default)]
    pub state: Option<String>,
}

/// The result of an import.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaseImport {
    /// The number of leases that are in the ledger now.
    pub imported: u64,
    /// The leases that were not imported.
    pub left_out: Vec<LeftOut>,
}

/// A lease that was not imported.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeftOut {
    /// The address.
    #[schema(value_type = String, format = Ipv4)]
    pub ip: Ipv4Addr,
    /// Its VPN.
    pub vpn: Option<String>,
    /// The reason.
    pub reason: String,
}
