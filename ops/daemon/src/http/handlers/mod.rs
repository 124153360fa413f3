//! The handlers of the admin API, by resource.

pub(crate) mod cluster;
pub(crate) mod config;
pub(crate) mod conflicts;
pub(crate) mod console;
pub(crate) mod dns;
pub(crate) mod event_stream;
pub(crate) mod health;
pub(crate) mod history;
pub(crate) mod hosts;
pub(crate) mod leases;
pub(crate) mod subnets;
pub(crate) mod tokens;
pub(crate) mod why;
