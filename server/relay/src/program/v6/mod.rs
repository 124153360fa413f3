//! What the program needs to know about IPv6.

pub(super) mod config;
pub(super) mod control;
mod kernel_tables;
mod leasequery;
mod links;
pub(super) mod metrics;
mod relaying;
pub(crate) mod state_file;
