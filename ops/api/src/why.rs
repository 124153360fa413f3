//! The JSON shapes of `/v1/why`.

use crate::waits::Wait;
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use utoipa::ToSchema;

/// The recent messages of a client.
pub const WHY_PATH: &str = "/v1/why";

/// The recent messages of a client, and the replies of the servers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Why {
    /// The exchanges, newest first.
    pub items: Vec<ClientExchange>,
    /// Always null: there is one page.
    pub next: Option<String>,
    /// The servers that were asked.
    pub servers: Vec<AskedServer>,
}

/// A group of messages from one client through one relay agent, which one server handled in the
/// same way.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ClientExchange {
    /// Seconds since the newest of the messages.
    pub seconds_ago: f64,
    /// The number of messages.
    pub count: u32,
    /// The server that received the messages.
    pub member: u64,
    /// The MAC address; null if the messages could not be decoded.
    pub mac: Option<String>,
    /// The client identifier in hexadecimal; null if the client sent none. If it was too long to be
    /// stored, it ends with `…`. The same applies to the circuit-id, remote-id and subscriber-id.
    pub client_id: Option<String>,
    /// The circuit-id: text, or hexadecimal after `0x`.
    pub circuit_id: Option<String>,
    /// The remote-id: text, or hexadecimal after `0x`.
    pub remote_id: Option<String>,
    /// The subscriber-id: text, or hexadecimal after `0x`.
    pub subscriber_id: Option<String>,
    /// The VPN; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet of the client's link; null if there is none, or if the server did not look it up.
    pub subnet: Option<String>,
    /// The classes of the client; null if the configuration has changed since its last message.
    pub classes: Option<Vec<String>>,
    /// The type of the messages, such as `discover`, `bootp` or `unreadable`.
    pub message: String,
    /// The relay agent; null if there was none.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub relay: Option<Ipv4Addr>,
    /// The address that the client got, or else the one in its messages.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub address: Option<Ipv4Addr>,
    /// The type of the reply; null if none was sent.
    pub reply: Option<String>,
    /// The reason for no reply, for a DHCPNAK, or for an offer without an address.
    pub reason: Option<String>,
    /// The meaning of the reason, and the next step.
    pub advice: Option<String>,
    /// The hold-down that currently withholds an address from this client; absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Wait>,
}

/// A server that was asked about the client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AskedServer {
    /// The member id.
    pub member: u64,
    /// The name.
    pub name: String,
    /// The server's uptime in seconds; it has no earlier data. Null if it did not respond.
    pub started_seconds_ago: Option<u64>,
    /// Why the server did not respond; null if it did.
    pub problem: Option<String>,
}
