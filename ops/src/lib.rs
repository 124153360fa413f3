//! # ops: the command line `leasehold`
//!
//! [`commands`] has the commands. Most of them call the admin API of a running member through
//! `client`, and print the answer through `terminal`. `serve` runs a member with [`ops_daemon`],
//! and `leasequery` asks any DHCP server.
//!
//! Consider before a change:
//! - Commands for a running member need only its address and a token. They read both in its data
//!   directory, and nothing else there.
//! - A command reports all problems with their position and a way to correct them.

mod client;
pub mod commands;
mod demo;
#[cfg(any(test, fuzzing))]
pub mod fuzz;
mod terminal;
