//! The JSON shapes of `/v1/why6`.

use crate::waits::Wait;
use crate::why::{AskedServer, ClientExchange, RadiusClient};
use serde::{Deserialize, Serialize};
use std::net::Ipv6Addr;
use utoipa::ToSchema;

/// The recent messages of a DHCPv6 client.
pub const WHY6_PATH: &str = "/v1/why6";

/// Recent messages from a DHCPv6 client and the servers' replies.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Why6 {
    /// The client's message exchanges, newest first.
    pub items: Vec<ClientExchange6>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
    /// The servers that were queried for the client's recent messages.
    pub servers: Vec<AskedServer>,
}

/// A group of similar DHCPv6 messages from one client. Messages are grouped if they reached the
/// same server through the same relay agent and had the same outcome.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ClientExchange6 {
    /// The age of the most recent client message in this entry, in seconds.
    pub seconds_ago: f64,
    /// The number of similar client messages that are grouped in this entry.
    pub count: u32,
    /// The ID of the server that received the client's messages.
    pub member: u64,
    /// The client's MAC address; null if it is unknown.
    pub mac: Option<String>,
    /// The client's DUID in hexadecimal; null if the client did not send one. Values in this field
    /// and in `circuit_id`, `remote_id` and `subscriber_id` end with `…` if they were truncated.
    pub duid: Option<String>,
    /// The value of the DHCPv6 Interface-Id option, as text or as hexadecimal with a `0x` prefix.
    pub circuit_id: Option<String>,
    /// The value of the DHCPv6 Remote-ID option (excluding the enterprise number), as text or as
    /// hexadecimal with a `0x` prefix.
    pub remote_id: Option<String>,
    /// The value of the DHCPv6 Subscriber-ID option, as text or as hexadecimal with a `0x` prefix.
    pub subscriber_id: Option<String>,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet that the client is attached to; null if no subnet matched or the server did not
    /// look up the subnet.
    pub subnet: Option<String>,
    /// The classes that the client belongs to; null if the configuration has changed since the
    /// client's last message.
    pub classes: Option<Vec<String>>,
    /// The type of DHCPv6 message that the client sent, such as `solicit` or `renew`; `unreadable`
    /// if the message could not be decoded.
    pub message: String,
    /// The relay agent's address; null if the client's messages were not relayed.
    #[schema(value_type = Option<String>, format = Ipv6)]
    pub relay: Option<Ipv6Addr>,
    /// The first address that the server offered or assigned to the client. If the server did not
    /// provide an address, this field contains the address from the client's message.
    #[schema(value_type = Option<String>, format = Ipv6)]
    pub address: Option<Ipv6Addr>,
    /// The next address, such as the unique local address of a client that also has a global one.
    /// Present only if there is more than one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = Ipv6)]
    pub second_address: Option<Ipv6Addr>,
    /// The first prefix that the server offered or delegated to the client. If the server did not
    /// provide a prefix, this field contains the prefix from the client's message.
    pub prefix: Option<String>,
    /// The message type of the server's reply; null if no reply was sent.
    pub reply: Option<String>,
    /// A code that explains why the client did not receive a lease. Set if the server ignored the
    /// message or returned an IA_NA or IA_PD without a lease.
    pub reason: Option<String>,
    /// An explanation of the code in the `reason` field, with the recommended action.
    pub advice: Option<String>,
    /// The reason why free addresses or prefixes are temporarily unavailable for assignment.
    /// Present only if the client was denied a lease for this reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Wait>,
    /// The client's current RADIUS state. Present only in a client's most recent entry from each
    /// server, and only if RADIUS authorizes the client.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub radius: Option<RadiusClient>,
}

/// Converts the fields that both families have. The DUID is the client identifier, and addresses
/// are left out.
macro_rules! without_addresses {
    ($($shared:ident)*) => {
        impl From<ClientExchange> for ClientExchange6 {
            fn from(it: ClientExchange) -> Self {
                let (relay, address, second_address, prefix) = (None, None, None, None);
                let duid = it.client_id;
                Self { $($shared: it.$shared,)* duid, relay, address, second_address, prefix }
            }
        }

        impl From<ClientExchange6> for ClientExchange {
            fn from(it: ClientExchange6) -> Self {
                Self { $($shared: it.$shared,)* client_id: it.duid, relay: None, address: None }
            }
        }
    };
}

without_addresses! {
    seconds_ago count member mac circuit_id remote_id subscriber_id vpn subnet classes message reply
    reason advice wait radius
}
