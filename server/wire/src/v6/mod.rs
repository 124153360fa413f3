//! DHCPv6 messages (RFC 9915).
//!
//! [`Packet::decode`] reads what a server receives: a [`Message`] inside any number of
//! [`RelayLayer`]s. A relay agent reads only the outermost layer. Decoding borrows the datagram and
//! allocates nothing. A malformed option is absent, unless the message cannot be understood without
//! it (decision 16).
//!
//! [`Writer`] appends messages and nested options to a buffer.

mod error;
#[cfg(any(test, fuzzing))]
pub(crate) mod fuzz;
pub mod leasequery;
mod message;
mod message_type;
pub mod options;
mod relay;
mod writer;

pub use error::{DecodeError, DecodeReason, TooLong};
pub use message::{Message, Packet, TransactionId};
pub use message_type::MessageType;
pub use options::Options;
pub use options::authentication;
pub use options::client_fqdn::ClientFqdn;
pub use options::duid::{self, DUID_LEN_MAX, DUID_LEN_MIN};
pub use options::format::Format;
pub use options::ia::{Ia, IaLease, IaType};
pub use options::registry::{OptionCode, OptionDefinition};
pub use options::status::{Status, StatusCode};
pub use relay::{HOP_COUNT_LIMIT, RelayHeader, RelayLayer, RelayLayers};
pub use writer::Writer;

use std::net::Ipv6Addr;

/// The UDP port of clients.
pub const PORT_CLIENT: u16 = 546;
/// The UDP port of servers and relay agents, and the TCP port of leasequeries.
pub const PORT_SERVER: u16 = 547;
/// All_DHCP_Relay_Agents_and_Servers: clients send to this group.
pub const ALL_AGENTS_AND_SERVERS: Ipv6Addr = Ipv6Addr::new(0xff02, 0, 0, 0, 0, 0, 1, 2);
/// All_DHCP_Servers: relay agents without a list of servers send to this group.
pub const ALL_SERVERS: Ipv6Addr = Ipv6Addr::new(0xff05, 0, 0, 0, 0, 0, 1, 3);

#[cfg(test)]
mod tests;
