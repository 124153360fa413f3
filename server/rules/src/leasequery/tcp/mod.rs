//! Bulk and active leasequery over TCP.

mod active;
mod active_rfc7724;
pub(super) mod bulk;
pub(super) mod caller;
pub(super) mod connection;
pub(super) mod counters;
pub(super) mod cursor;
pub(super) mod dhcp_state;
mod message_reader;
pub(super) mod message_writer;
mod request_parser;
mod requested_options;
mod requestor_rights;
mod running_query;
pub(super) mod source;
mod timeouts;

#[cfg(test)]
mod active_tests;
#[cfg(any(test, fuzzing))]
pub(crate) mod line_tests;
