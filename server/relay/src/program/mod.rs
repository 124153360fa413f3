//! The program `leasehold-relay`: files, sockets and the kernel's tables.

mod access_socket;
mod access_sockets;
pub(crate) mod clock;
pub mod config;
pub mod control;
mod descriptors;
mod device;
pub mod events;
mod kernel;
mod kernel_tables;
mod leasequery;
mod links;
mod metrics;
mod records;
pub mod removal;
mod run;
pub mod secret;
mod server_health;
mod server_socket;
mod state_dir;
mod tasks;
pub(crate) mod v6;

pub use run::run;
