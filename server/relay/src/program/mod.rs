//! The program `leasehold-relay`: files, sockets and the kernel's tables.

mod access_sockets;
mod clock;
pub mod config;
pub mod control;
mod device;
pub mod events;
mod kernel;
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

pub use run::run;
