//! The program `leasehold-relay`: files, sockets and the kernel's tables.
//!
//! It runs one `Device` for each address family. The folders `v4` and `v6` implement the traits
//! through which the shared code sees a family: `Relaying`, `Linking`, `Forwarding`, `Querying` and
//! `Describing`.

mod access;
mod access_socket;
mod access_sockets;
mod bulk_polls;
pub(crate) mod clock;
pub mod config;
pub mod control;
pub mod credentials;
mod descriptors;
mod device;
pub mod events;
mod filters;
mod kernel;
mod kernel_watch;
mod leasequery;
mod links;
mod log;
mod metrics;
mod querying;
pub mod removal;
mod run;
mod secret;
mod server_health;
mod server_socket;
mod single_queries;
mod source_addresses;
mod start;
mod state_dir;
mod status;
mod supervisor;
mod survey;
mod tasks;
mod v4;
pub(crate) mod v6;

pub use run::run;
