//! The JSON shapes of `/v1/why6`.

use crate::waits::Wait;
use crate::why::{AskedServer, ClientExchange};
use serde::{Deserialize, Serialize};
use std::net::Ipv6Addr;
use utoipa::ToSchema;

/// The recent messages of a DHCPv6 client.
pub const WHY6_PATH: &str = "/v1/why6";

/// The recent messages of a DHCPv6 client, and the replies of the servers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Why6 {
    /// The exchanges, newest first.
    pub items: Vec<ClientExchange6>,
    /// Always null: there is one page.
    pub next: Option<String>,
    /// The servers that were asked.
    pub servers: Vec<AskedServer>,
}

/// A group of DHCPv6 messages from one client through one relay agent, which one server handled in
/// the same way.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ClientExchange6 {
    /// Seconds since the newest of the messages.
    pub seconds_ago: f64,
    /// The number of messages.
    pub count: u32,
    /// The server that received the messages.
    pub member: u64,
    /// The MAC address; null if it is unknown.
    pub mac: Option<String>,
    /// The DUID in hexadecimal; null if the client sent none. If it was too long to be stored, it
    /// ends with `…`. The same applies to the circuit-id, remote-id and subscriber-id.
    pub duid: Option<String>,
    /// The Interface-Id: text, or hexadecimal after `0x`.
    pub circuit_id: Option<String>,
    /// The Remote-ID without its enterprise number: text, or hexadecimal after `0x`.
    pub remote_id: Option<String>,
    /// The Subscriber-ID: text, or hexadecimal after `0x`.
    pub subscriber_id: Option<String>,
    /// The VPN; null for the global address space.
    pub vpn: Option<String>,
    /// The subnet of the client's link; null if there is none, or if the server did not look it up.
    pub subnet: Option<String>,
    /// The classes of the client; null if the configuration has changed since its last message.
    pub classes: Option<Vec<String>>,
    /// The type of the messages, such as `solicit`, `renew` or `unreadable`.
    pub message: String,
    /// The relay agent; null if there was none.
    #[schema(value_type = Option<String>, format = Ipv6)]
    pub relay: Option<Ipv6Addr>,
    /// The first address that the client got, or else the one in its messages.
    #[schema(value_type = Option<String>, format = Ipv6)]
    pub address: Option<Ipv6Addr>,
    /// The same for delegated prefixes.
    pub prefix: Option<String>,
    /// The type of the reply; null if none was sent.
    pub reply: Option<String>,
    /// The reason for no reply, or for an IA without a lease.
    pub reason: Option<String>,
    /// The meaning of the reason, and the next step.
    pub advice: Option<String>,
    /// The hold-down that currently withholds a lease from this client; absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Wait>,
}

/// Converts the fields that both families have. The DUID is the client identifier, and addresses
/// are left out.
macro_rules! without_addresses {
    ($($shared:ident)*) => {
        impl From<ClientExchange> for ClientExchange6 {
            fn from(it: ClientExchange) -> Self {
                let (relay, address, prefix) = (None, None, None);
                Self { $($shared: it.$shared,)* duid: it.client_id, relay, address, prefix }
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
    reason advice wait
}
