//! What the program needs to know about IPv4.

mod control;
mod kernel_tables;
mod leasequery;
mod links;
pub(super) mod metrics;
mod records;
mod relaying;
