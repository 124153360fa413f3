//! The JSON shapes of `/v1/leases`, and of leases in files.

use crate::open_enum::open_enum;
use crate::text::{hex, relay_identifier};
use crate::waits::Wait;
use ops_config::value::{client_text, readable_text};
use ops_config::vpn_of_number;
use replication_ledger::{Binding, BindingState, LedgerView, Octets, Timestamp};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use utoipa::ToSchema;

/// All leases.
pub const LEASES_PATH: &str = "/v1/leases";
/// The lease of one address.
pub const LEASE_PATH: &str = "/v1/leases/{ip}";

/// One binding.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Lease {
    /// The address.
    #[schema(value_type = String, format = Ipv4)]
    pub ip: Ipv4Addr,
    /// The name of the VPN (VRF) in network.toml; null for the global address space. If the name is
    /// unknown, `%` and the number of the VPN.
    pub vpn: Option<String>,
    /// The lease state: active, expired, released, declined, reset or free.
    pub state: LeaseState,
    /// The client identifier in hexadecimal; null if the client sent none.
    pub client_id: Option<String>,
    /// The MAC address.
    pub mac: String,
    /// The name that the client sent, with escapes for all but printable ASCII; null if it sent none.
    pub hostname: Option<String>,
    /// The host name for display: unchanged if it is valid UTF-8, except for control characters.
    #[serde(default)]
    pub hostname_text: Option<String>,
    /// When the lease ends, as a Unix timestamp; null if it never expires.
    pub expires: Option<u64>,
    /// When the lease entered its current state, as a Unix timestamp.
    pub starts: u64,
    /// client-last-transaction-time (RFC 4388), as a Unix timestamp.
    pub cltt: u64,
    /// Seconds until the lease ends, 0 if it has ended; null if it never expires.
    pub remaining: Option<u64>,
    /// The relay agent; null if the client was directly attached.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub giaddr: Option<Ipv4Addr>,
    /// Option 82 in hexadecimal; null if there was none.
    pub relay_agent_information: Option<String>,
    /// The circuit-id: text, or hexadecimal after `0x`.
    pub circuit_id: Option<String>,
    /// The remote-id: text, or hexadecimal after `0x`.
    pub remote_id: Option<String>,
    /// The subscriber-id: text, or hexadecimal after `0x`.
    pub subscriber_id: Option<String>,
    /// The relay-id: text, or hexadecimal after `0x`.
    pub relay_id: Option<String>,
    /// The member that last granted or renewed the lease.
    pub member: u64,
    /// The subnet that contains the address; null if there is none.
    pub subnet: Option<String>,
    /// The hold-down of the address; absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Wait>,
}

open_enum! {
    /// The state of a lease.
    LeaseState {
        /// A client has the address.
        Active = "active",
        /// The client did not renew it in time.
        Expired = "expired",
        /// The client sent a DHCPRELEASE.
        Released = "released",
        /// The client sent a DHCPDECLINE, so the address is in quarantine.
        Declined = "declined",
        /// An operator or a new configuration has ended it.
        Reset = "reset",
        /// Any client can get the address.
        Free = "free",
    }
}

impl From<BindingState> for LeaseState {
    fn from(state: BindingState) -> LeaseState {
        match state {
            BindingState::Active => LeaseState::Active,
            BindingState::Expired => LeaseState::Expired,
            BindingState::Released => LeaseState::Released,
            BindingState::Declined => LeaseState::Declined,
            BindingState::Reset => LeaseState::Reset,
            BindingState::Free => LeaseState::Free,
        }
    }
}

impl Lease {
    /// Converts a binding. `remaining` counts from `now`.
    pub fn from_binding(binding: &Binding, view: &impl LedgerView, now: Timestamp) -> Lease {
        let globals = view.globals();
        let sub_option = |code| binding.relay_sub_option(code).and_then(relay_identifier);
        let mortal = binding.until != Timestamp::NEVER;
        // [AV-T4] The ledger has log time, and callers expect the time of day.
        let shown = |moment| globals.log_time.to_wall(moment).seconds();
        let expires = match binding.state {
            BindingState::Active => {
                let seconds = binding.until.lease_seconds_left(binding.cltt);
                shown(binding.cltt.plus_seconds(seconds))
            }
            _ => shown(binding.until),
        };
        let remaining = match binding.state {
            BindingState::Active | BindingState::Declined => expires.saturating_sub(now.seconds()),
            _ => 0,
        };
        Lease {
            ip: binding.address.ip,
            vpn: vpn_of_number(globals, binding.address.vpn),
            state: binding.state.into(),
            client_id: binding.client.identifier().map(hex),
            mac: binding.hardware.to_string(),
            hostname: client_text(binding.details.host_name()),
            hostname_text: readable_text(binding.details.host_name()),
            expires: mortal.then_some(expires),
            starts: shown(binding.state_since),
            cltt: shown(binding.cltt),
            remaining: (mortal || remaining == 0).then_some(remaining),
            giaddr: Some(binding.giaddr).filter(|giaddr| !giaddr.is_unspecified()),
            relay_agent_information: Some(binding.details.relay_agent_information())
                .filter(|octets| !octets.is_empty())
                .map(|octets| Octets::from(octets).to_string()),
            circuit_id: sub_option(1),
            remote_id: sub_option(2),
            subscriber_id: sub_option(6),
            relay_id: sub_option(12),
            member: binding.promised_by.0,
            subnet: globals.settings.subnet_of(binding.address).map(|s| s.prefix.to_string()),
            wait: Wait::of_address(view, binding.address),
        }
    }
}

/// One page of bindings in order of address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeasePage {
    /// The bindings.
    pub items: Vec<Lease>,
    /// The value of `after` for the next page; null on the last page.
    pub next: Option<String>,
}

/// A lease in a file: an object on each line, or a line of CSV.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LeaseRecord {
    /// The address.
    #[schema(value_type = String, format = Ipv4)]
    #[serde(alias = "address")]
    pub ip: Ipv4Addr,
    /// The name of the VPN (VRF) in network.toml; null for the global address space.
    #[serde(default)]
    pub vpn: Option<String>,
    /// The MAC address. It may be null if the address is declined, or if there is a client
    /// identifier.
    #[serde(default)]
    pub mac: Option<String>,
    /// The client identifier in hexadecimal; null if the client sent none.
    #[serde(default)]
    #[serde(alias = "client-id")]
    pub client_id: Option<String>,
    /// The name that the client sent.
    #[serde(default)]
    pub hostname: Option<String>,
    /// The end of the lease, as a Unix timestamp; null if it never expires.
    #[serde(default)]
    pub expires: Option<u64>,
    /// client-last-transaction-time, as a Unix timestamp.
    #[serde(default)]
    pub cltt: Option<u64>,
    /// The relay agent; null if the client was directly attached.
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
    /// The number of leases that are now in the database.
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
    /// The VPN.
    pub vpn: Option<String>,
    /// The reason.
    pub reason: String,
}
