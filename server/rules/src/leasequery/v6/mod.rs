//! DHCPv6 leasequery: single (RFC 5007), bulk (RFC 5460) and active (RFC 7653). The rules are
//! group Y of `docs/develop/rules.md`.
//!
//! The ledger has one binding for each lease, but an answer describes a client with all its leases.
//! So each query has three steps:
//! - `request.rs` parses it, and `selection.rs` decides which bindings match.
//! - `client.rs` collects the client of a matching binding.
//! - `replies.rs` writes the message.
//!
//! `udp.rs`, `stream.rs` and `bulk.rs` put these together. Connections, permissions and the order
//! of changes are those of DHCPv4, in `../tcp/`.

pub(super) mod bulk;
mod client;
mod client_data;
pub(super) mod replies;
pub(super) mod request;
pub(super) mod selection;
pub(super) mod stream;
mod udp;

pub use udp::{AnsweredDatagram, answer_datagram};

#[cfg(any(test, fuzzing))]
pub(crate) mod line_tests;
#[cfg(test)]
mod tests;
