//! # ops-daemon: the process of a running member
//!
//! [`serve`] starts and stops everything. [`http`] is the admin port. `feed` has the consumers of
//! committed events, [`tls`] the certificates, [`metrics`] the recorder, and [`process`] the log,
//! signals and systemd.
//!
//! Consider before a change:
//! - Decisions of the DHCP protocol belong into `server-rules`. RocksDB and openraft are not used
//!   directly.

mod answers;
pub mod bootstrap;
mod bootstrap_state;
pub mod config_source;
pub mod data_directory;
mod dhcp;
mod disk_space;
pub mod error;
mod feed;
#[cfg(test)]
mod golden;
mod handover;
mod history;
pub mod http;
mod inventory;
mod last_backup;
mod makers;
mod measurements;
pub mod metrics;
pub mod process;
mod questions;
mod read_retry;
mod redundancy;
mod rejoin;
mod reload;
pub mod restore;
mod running_member;
pub mod runtime;
pub mod secrets;
pub mod serve;
mod shared_records;
mod state_file;
pub mod tls;
mod usage;
mod usage6;
mod verdict;
mod waits;

pub use storage::private_file;
