//! Bulk and active leasequery over TCP.

mod active_rfc7724;
mod bulk;
pub(super) mod caller;
pub(super) mod connection;
pub(super) mod counters;
mod cursor;
mod dhcp_state;
mod message_reader;
pub(super) mod message_writer;
mod request_parser;
mod requested_options;
mod requestor_rights;
pub(super) mod source;
mod timeouts;

#[cfg(test)]
mod active_tests;
#[cfg(any(test, fuzzing))]
pub(crate) mod line_tests;
