//! The JSON shapes of the history.

use crate::text::{hex, relay_identifier};
use ops_config::{value, vpn_of_number};
use replication_ledger::{Globals, Holding, Timestamp};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use utoipa::ToSchema;

/// The lease history.
pub const HISTORY_PATH: &str = "/v1/history";

/// The lease history of one or more addresses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct History {
    /// The leases, ordered by end time, with active leases last.
    pub items: Vec<HeldLease>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
    /// The start of the period for which the lease history is complete, as a Unix timestamp. Leases
    /// that ended before this time may be missing.
    pub complete_since: u64,
    /// How far back the records go, as a Unix timestamp: `complete_since` or the time at which the
    /// cluster was first configured, whichever is later. Null if neither is known.
    #[serde(default)]
    pub records_since: Option<u64>,
}

/// A period during which an IPv4 address was leased to one client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HeldLease {
    /// The leased IPv4 address.
    #[schema(value_type = String, format = Ipv4)]
    pub ip: Ipv4Addr,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// When the lease was first granted, as a Unix timestamp.
    pub begin: u64,
    /// When the lease ended, as a Unix timestamp; null if the lease is still active.
    pub end: Option<u64>,
    /// The client's MAC address.
    pub mac: String,
    /// The client identifier in hexadecimal; null if the client did not send one.
    pub client_id: Option<String>,
    /// The hostname sent by the client; null if the client did not send one. Bytes other than
    /// printable ASCII characters are escaped.
    pub hostname: Option<String>,
    /// The client's hostname, formatted for display. Unlike `hostname`, this field preserves
    /// non-ASCII characters if the name is valid UTF-8. Control characters are still escaped.
    #[serde(default)]
    pub hostname_text: Option<String>,
    /// The relay agent's address (giaddr); null if the client was directly attached.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub giaddr: Option<Ipv4Addr>,
    /// The circuit ID from option 82, as text or as hexadecimal with a `0x` prefix.
    pub circuit_id: Option<String>,
    /// The remote ID from option 82, as text or as hexadecimal with a `0x` prefix.
    pub remote_id: Option<String>,
    /// The ID of the member that last granted or renewed the lease.
    pub member: u64,
}

impl HeldLease {
    /// Converts a lease history record.
    pub fn from_holding(holding: &Holding, globals: &Globals) -> HeldLease {
        let sub_option = |code| {
            let value =
                replication_ledger::relay_sub_option(&holding.relay_agent_information, code);
            value.and_then(relay_identifier)
        };
        HeldLease {
            ip: holding.address.ip,
            vpn: vpn_of_number(globals, holding.address.vpn),
            begin: holding.begin.seconds(),
            end: Some(holding.end).filter(|end| *end != Timestamp::NEVER).map(Timestamp::seconds),
            mac: holding.hardware.to_string(),
            client_id: holding.client.identifier().map(hex),
            hostname: value::client_text(&holding.host_name),
            hostname_text: value::readable_text(&holding.host_name),
            giaddr: Some(holding.giaddr).filter(|giaddr| !giaddr.is_unspecified()),
            circuit_id: sub_option(1),
            remote_id: sub_option(2),
            member: holding.member.0,
        }
    }
}
