//! Recent clients: the data of `leasehold why`, which explains why a client has no address.
//!
//! The log does not have that at its usual level, because a line for each dropped message would let
//! anybody fill the disk. So each member remembers the messages that it received. A
//! [`ClientMessage`] has the sender of a message, its relay agent, and what this member did about
//! it. [`RecentClients`] keeps the newest [`EXCHANGES_PER_CLIENT`] kinds of exchange of each
//! client, each with its count and its last time. `server-net` has the lock and the clock.
//!
//! Anybody can send in the name of a client, and so change its data here. Against floods of
//! invented clients:
//! - The number of places is fixed, and so is the size of each.
//! - Clients with a lease and clients without one have separate places. So invented hardware
//!   addresses replace only clients without a lease.
//! - The hashes are keyed, so nobody can choose which client an invented one replaces.
//!
//! [`EXCHANGES_PER_CLIENT`]: crate::limits::EXCHANGES_PER_CLIENT

mod client_facts;
mod client_message;
mod client_message6;
mod clients;
mod family;

pub use client_facts::{ClientFacts, IdentifierKind, KeptIdentifier};
pub use client_message::ClientMessage;
pub use clients::{ClientSearch, Exchange, RecentClient, RecentClients};
pub use family::{Family, Leases, V4, V6};
