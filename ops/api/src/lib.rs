//! # ops-api: the types of the admin API
//!
//! The handlers of the daemon and the commands share these types, so both agree on each request and
//! response. There is one file for each resource, with its paths and types.
//!
//! Consider before a change:
//! - Scripts depend on the JSON form. Fields may be added, but never renamed or removed.
//! - The comments of types and fields are the descriptions in docs/reference/openapi.json.
//! - No HTTP framework and no database is used here.

pub mod activity;
pub mod audit;
pub mod certificates;
pub mod cluster;
pub mod config;
pub mod conflicts;
pub mod console;
pub mod dns;
pub mod event_batch;
pub mod event_details;
pub mod events;
pub mod health;
pub mod history;
pub mod hosts;
mod lease_columns;
pub mod lease_file6;
pub mod lease_import;
pub mod lease_summary;
pub mod leases;
pub mod leases6;
pub mod network;
pub mod old_names;
mod open_enum;
pub mod openapi;
pub mod partner_down;
pub mod problem;
pub mod redundancy;
pub mod rejoin;
pub mod reservations;
pub mod search;
pub mod sign_in;
pub mod subnets;
pub mod subnets6;
pub mod subscribers;
mod text;
pub mod tokens;
pub mod utilization;
pub mod verdict;
pub mod waits;
pub mod why;
pub mod why6;
