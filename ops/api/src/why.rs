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

/// A summary of DHCPv4 messages that one server received from the same client, through the same
/// relay agent, and handled in the same way.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ClientExchange {
    /// The number of seconds since the server received the most recent of the messages that this
    /// entry summarizes.
    pub seconds_ago: f64,
    /// The number of messages that this entry summarizes.
    pub count: u32,
    /// The ID of the server that received the messages.
    pub member: u64,
    /// The client's MAC address; null if the messages could not be decoded.
    pub mac: Option<String>,
    /// The client identifier in hexadecimal; null if the client did not send one. Values in this
    /// field and in `circuit_id`, `remote_id` and `subscriber_id` end with `…` if they were
    /// truncated.
    pub client_id: Option<String>,
    /// The circuit-id from option 82, as text or as hexadecimal with a `0x` prefix.
    pub circuit_id: Option<String>,
    /// The remote-id from option 82, as text or as hexadecimal with a `0x` prefix.
    pub remote_id: Option<String>,
    /// The subscriber-id from option 82, as text or as hexadecimal with a `0x` prefix.
    pub subscriber_id: Option<String>,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet that the client is attached to; null if no subnet matched or the server did not
    /// look up the subnet.
    pub subnet: Option<String>,
    /// The classes that the client belongs to; null if the configuration has changed since the
    /// client's last message.
    pub classes: Option<Vec<String>>,
    /// The DHCP message type, such as `discover` or `bootp`; `unreadable` if the messages could not
    /// be decoded.
    pub message: String,
    /// The relay agent's address; null if the messages were not relayed.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub relay: Option<Ipv4Addr>,
    /// The address that the server offered or assigned to the client. If the server did not provide
    /// an address, this field contains the address from the client's message.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub address: Option<Ipv4Addr>,
    /// The message type of the server's reply; null if no reply was sent.
    pub reply: Option<String>,
    /// A code that explains why the client did not receive an address. Set if the server ignored
    /// the message, sent a DHCPNAK or sent an offer without an address.
    pub reason: Option<String>,
    /// An explanation of the code in the `reason` field, with the recommended action.
    pub advice: Option<String>,
    /// Details of why addresses are temporarily being withheld. Present only if this prevented the
    /// client from obtaining an address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Wait>,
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
