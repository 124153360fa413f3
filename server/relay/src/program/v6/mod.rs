//! The part of the program for IPv6. It shares the relay-id, the commands and the metrics with the
//! part for IPv4, and has its own sockets, file and tables in the kernel.

pub(super) mod config;
pub(super) mod control;
pub(super) mod device;
mod kernel_tables;
mod leasequery;
pub(super) mod links;
pub(super) mod metrics;
pub(super) mod run;
pub(crate) mod state_file;
