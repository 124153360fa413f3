//! # server-radius: authorization and accounting by RADIUS
//!
//! An Access-Accept becomes a host reservation, so no rule about the ownership of addresses depends
//! on this crate. `server-rules` decides when RADIUS must be asked, and [`Access`] asks, commits the
//! host and lets the packet path decide the waiting message again. On the leader, [`Accounting`]
//! reports the sessions and removes unused hosts.
//!
//! Consider before a change:
//! - Anybody can invent clients, so every queue is bounded.
//! - A RADIUS server with a broken database rejects everybody. A known subscriber is therefore
//!   blocked only after a sample of the others has been accepted (`access/reject_guard.rs`).
//! - Each change of a host stores a revision and an event, so an unchanged answer commits nothing.
//! - Check times are not durable. After a restart, each subscriber is checked at its next message.

mod access;
mod accounting;
mod client;
#[cfg(test)]
mod fixture;
mod health;
mod history;
mod identity;
pub mod limits;
mod metrics;
mod packet;
mod removal;

#[cfg(any(test, fuzzing))]
pub use access::fuzz;
pub use access::{Access, AccessReport, UnusualRejects};
pub use accounting::{Accounting, AccountingReport};
pub use health::{Fault, ServerReport};
pub use history::{EventBatch, ReadEvents};
pub use identity::user_name;
pub use metrics::describe;
