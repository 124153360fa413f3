//! The JSON shapes of `/v1/why`.

use crate::waits::Wait;
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use utoipa::ToSchema;

/// The recent messages of a client.
pub const WHY_PATH: &str = "/v1/why";

/// Recent messages from a DHCPv4 client and the servers' replies.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Why {
    /// The client's message exchanges, newest first.
    pub items: Vec<ClientExchange>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
    /// The servers that were queried for the client's recent messages.
    pub servers: Vec<AskedServer>,
}

/// A group of similar DHCPv4 messages from one client. Messages are grouped if they reached the
/// same server through the same relay agent and had the same outcome.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ClientExchange {
    /// The age of the most recent client message in this entry, in seconds.
    pub seconds_ago: f64,
    /// The number of similar client messages that are grouped in this entry.
    pub count: u32,
    /// The ID of the server that received the client's messages.
    pub member: u64,
    /// The client's MAC address; null if the client's message could not be decoded.
    pub mac: Option<String>,
    /// The client identifier in hexadecimal; null if the client did not send one. Values in this
    /// field and in `circuit_id`, `remote_id` and `subscriber_id` end with `…` if they were
    /// truncated.
    pub client_id: Option<String>,
    /// The circuit ID from option 82, as text or as hexadecimal with a `0x` prefix.
    pub circuit_id: Option<String>,
    /// The remote ID from option 82, as text or as hexadecimal with a `0x` prefix.
    pub remote_id: Option<String>,
    /// The subscriber ID from option 82, as text or as hexadecimal with a `0x` prefix.
    pub subscriber_id: Option<String>,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet that the client is attached to; null if no subnet matched or the server did not
    /// look up the subnet.
    pub subnet: Option<String>,
    /// The classes that the client belongs to; null if the configuration has changed since the
    /// client's last message.
    pub classes: Option<Vec<String>>,
    /// The type of message that the client sent, such as `discover` or `bootp`; `unreadable` if the
    /// message could not be decoded.
    pub message: String,
    /// The relay agent's address; null if the client's messages were not relayed.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub relay: Option<Ipv4Addr>,
    /// The address that the server offered or assigned to the client. If the server did not provide
    /// an address, this field contains the address from the client's message.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub address: Option<Ipv4Addr>,
    /// The message type of the server's reply; null if no reply was sent.
    pub reply: Option<String>,
    /// A code that explains why the client did not receive an address. Set if the server ignored
    /// the client's message, sent a DHCPNAK, or sent a DHCPOFFER with `yiaddr` set to 0.0.0.0.
    pub reason: Option<String>,
    /// An explanation of the code in the `reason` field, with the recommended action.
    pub advice: Option<String>,
    /// The reason why free addresses are temporarily unavailable for assignment. Present only if
    /// the client was denied an address for this reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Wait>,
    /// The client's current RADIUS state. Present only in a client's most recent entry from each
    /// server, and only if RADIUS authorizes the client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub radius: Option<RadiusClient>,
}

/// The RADIUS state of a client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RadiusClient {
    /// The User-Name that identifies the client to RADIUS.
    pub user_name: String,
    /// The name of the host that stores the client's Access-Accept; null if there is none.
    pub host: Option<String>,
    /// True if the host is blocked, because RADIUS has rejected the client since.
    pub blocked: bool,
    /// The addresses and pool names in the Access-Accept that could not be used, each with the
    /// reason.
    pub ignored: Vec<String>,
}

/// A server that was queried for the client's recent messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AskedServer {
    /// The member ID.
    pub member: u64,
    /// The server's name.
    pub name: String,
    /// The server's uptime in seconds; null if the server did not respond. A server has no record
    /// of messages that it received before its last restart.
    pub started_seconds_ago: Option<u64>,
    /// The reason why the server could not be queried; null if the query succeeded.
    pub problem: Option<String>,
}
