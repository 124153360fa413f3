//! Leasequery: answers which client has which address.
//!
//! Several documents define the same queries with different messages, transports and keys, and with
//! different answers. Each of these *dialects* has a file. An answer over UDP has three steps:
//! - The dialect parses the message into a [`UdpQuery`]. `udp/` chooses the dialect, and
//!   [`authenticate`] verifies the requestor.
//! - `select.rs` finds the bindings: present leases for the RFCs, last clients for the draft of
//!   2001.
//! - The dialect writes the [`Finding`] with the options of `binding_options.rs`.
//!
//! A new key needs an arm in `query.rs` and `select.rs`, and a new dialect needs a file.
//!
//! Over TCP an answer is a stream. A [`LeasequeryConnection`] takes octets and returns octets, and
//! reads the ledger through [`LeasequerySource`]. A bulk answer shows the ledger at one log index.
//! An active one follows the order of changes.
//!
//! DHCPv6 has its messages in [`v6`], and shares the connections.
//!
//! A query changes nothing, and gets only a shared reference to the ledger. Of earlier queries,
//! only the counters of a [`ReplayGuard`] are remembered. Every member answers from what it has
//! applied, in every mode and for every client. Client buckets do not count here [AV-Q7]. Its
//! [`Knowledge`](replication_member::Knowledge) has the time, and decides whether it may deny a lease.

mod binding_options;
mod query;
mod scope;
mod select;
pub(crate) mod tcp;
mod times;
mod udp;
pub mod v6;

pub use binding_options::code_points;
pub use query::{Finding, FoundBinding, UdpQuery};
pub use select::select;
pub use tcp::caller::{CallTime, CloseReason, Connected, Next, TlsOffer};
pub use tcp::connection::LeasequeryConnection;
pub use tcp::counters::{Answered, QueryCounts, QueryResult};
pub use tcp::message_writer::AnsweringMember;
pub use tcp::source::LeasequerySource;
pub use udp::authentication::{AuthenticationFault, ReplayGuard, authenticate};
pub(crate) use udp::decide;
pub use udp::{AnswerPlan, UdpDialect, encode};

#[cfg(test)]
mod knowledge_tests;
#[cfg(test)]
mod vpn_tests;
