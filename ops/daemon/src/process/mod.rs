//! The process and its environment: the log, panics, systemd and file descriptors.

pub mod audit_hook;
pub mod descriptors;
pub mod events;
mod log_fields;
mod log_lines;
pub mod logging;
mod old_names;
pub mod panics;
pub mod service_manager;
pub mod targets;
