//! The two configuration files: member.toml for one member, network.toml for the whole cluster.
//!
//! All problems of a file are reported together, with line and key. A file with a problem is
//! refused completely. [`ops_config_file`] handles TOML and positions; the other modules handle the
//! meaning of the keys.

mod classes;
mod clients;
mod definitions;
mod dns;
mod draft_numbers;
mod expression;
mod hooks;
mod host_entry;
mod hosts;
mod key_secret;
mod layer;
mod lease;
mod leasequery;
pub mod limits;
mod member;
mod names;
mod network;
mod options;
mod pools;
mod revision;
mod secrets;
mod validate;
pub mod value;
mod vpns;

pub use hooks::event_kind;
pub use host_entry::{HostBoot, HostEntry};
pub use hosts::{host, host_entry, host_keys};
pub use member::{
    AdminConfig, DhcpConfig, LeasequeryConfig, LogConfig, LogFormat, MemberConfig, PeerConfig,
    TlsFiles, member,
};
pub use network::{network, network_with_warnings, reservation_problems};
pub use ops_config_file::{InvalidFile, Problem};
pub use revision::{describe_change, revision_heading, revision_tag, split_heading, stored_text};
pub use secrets::{encrypt_secrets, fill_hidden, restore_hidden, with_secrets, without_secrets};
pub use vpns::{UnknownVpn, number_of_vpn, vpn_address, vpn_of_number, vpn_text};

#[cfg(test)]
mod classes_tests;
#[cfg(test)]
mod clients_tests;
#[cfg(test)]
mod tests;
#[cfg(test)]
mod vpns_tests;
