//! # ops-kea: the part of Kea's control API that tools use
//!
//! A [`Request`] has one command for one or more services. [`answer`] turns each into a [`Reply`],
//! or into a [`Change`] for the daemon to authorize and commit. The crate performs no I/O: it sees
//! the member only through [`Server`].
//!
//! The replies follow Kea 2.2 or 3.2, as [`Server::version`] says. Both have the same commands.
//!
//! Long replies are produced piece by piece. Between two pieces, they hold a cursor and no lock.

mod arguments;
mod caches;
mod commands;
mod configuration;
#[cfg(any(test, fuzzing))]
mod fixture;
#[cfg(any(test, fuzzing))]
pub mod fuzz;
mod leases;
mod limits;
mod options;
mod pools;
mod reply;
mod request;
mod reservations;
mod server;
mod smallest;
mod statistics;
mod status;
mod subnets;
mod usage;

pub use caches::Caches;
pub use commands::{Answer, Change, answer, is_change};
pub use reply::{Pieces, Reply};
pub use request::{Request, Service};
pub use server::{LeaseCount, PoolCount, Server, Status};

/// An error is the text of a reply with result 1.
type Result<T> = std::result::Result<T, String>;

#[cfg(test)]
mod tests;
