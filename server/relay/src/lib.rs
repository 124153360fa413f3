//! # server-relay: the access concentrator
//!
//! Relays DHCP for subscribers that share a link, and lets each use only the address that a DHCP
//! server gave it. That must hold even after a restart of the concentrator.
//!
//! [`Concentrator`] makes all decisions: one call of [`Concentrator::handle`] takes a
//! [`ConcentratorEvent`] and returns [`ConcentratorAction`]s. It has a relay agent ([`agent`]), the
//! table of subscribers ([`subscribers`]), and the queries about leases that the table lacks
//! ([`address_queries`]). The rules are those of RFC 1542, RFC 3046, and the requestor's side of
//! the leasequery documents.
//!
//! The folder `v6` does the same for DHCPv6, and keeps the routes of delegated prefixes (RFC 8987).
//!
//! Only the program `leasehold-relay` uses sockets, clocks and the kernel's tables. So tests can
//! run the concentrator without them.

pub mod address_queries;
pub mod agent;
mod answers;
mod boot_time;
mod circuits;
mod concentrator;
pub mod counters;
mod destinations;
mod drop_reason;
mod endings;
mod event;
#[cfg(any(test, fuzzing))]
mod fixture;
#[cfg(any(test, fuzzing))]
pub mod fuzz;
mod gleaning;
pub mod merging;
pub mod program;
pub mod recovery;
pub mod refusals;
pub mod settings;
#[cfg(test)]
mod simulation_tests;
pub mod subscribers;
mod sweep;
mod template;
#[cfg(test)]
mod test_device;
mod v6;
mod vpns;

pub use boot_time::BootTime;
pub use concentrator::Concentrator;
pub use drop_reason::RelayDropReason;
pub use event::{ConcentratorAction, ConcentratorEvent, ConcentratorOutput, OperatorReport};
pub use template::{Template, vlan_of};
