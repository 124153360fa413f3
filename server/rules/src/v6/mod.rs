//! DHCPv6: from the message of a client to its reply (RFC 9915).
//!
//! As for DHCPv4, [`decide`] drops a message, replies, or proposes commands whose reply [`answer`]
//! releases. Three things differ:
//!
//! - A message has several identity associations (IAs). Each has its own lease, command and status.
//! - All members have one DUID, so every member gets every message, and speaks for the cluster. A
//!   member that is not certain about a lease says nothing about it [AV-S7].
//! - The ledger knows a lease by a key of 64 bits. Clients see only addresses and prefixes.

mod allocation;
mod answer;
mod association;
pub(crate) mod cisco_remote_id;
mod classes;
mod http_boot;
pub(crate) mod index;
mod link;
mod messages;
mod names;
mod origin;
mod parameters;
mod parsed_message;
mod path;
mod reconfigure;
mod redundant_routers;
mod reply;
mod request;
mod responsibility;
mod signs;

#[cfg(any(test, fuzzing))]
pub(crate) mod fixture;
#[cfg(any(test, fuzzing))]
pub(crate) mod fuzz;
#[cfg(test)]
mod tests;

pub use crate::why::recent::Leases;
pub use allocation::Infrastructure;
pub(crate) use allocation::{Pool, pools_of};
pub use answer::{Answer, HeldReplies, LeaseReply, PendingReply, answer};
pub use link::message_rates;
pub use messages::{Intent, Repeated, decide, repeat};
pub use origin::check_relay;
pub use parsed_message::{Arrival, ParsedMessage};
pub use path::path_message;
pub use reconfigure::{NoReconfigure, Reconfigure, Reconfigures};
pub use reply::{ReplyPlan, Summary, encode_reply};
pub use signs::sign_in;
