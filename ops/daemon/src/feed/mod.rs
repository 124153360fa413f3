//! The consumers of committed events: webhooks, the lease log and the records of the console.

pub(crate) mod console_records;
pub(crate) mod dhcpd_log;
pub(crate) mod event_reader;
mod hook_request;
pub(crate) mod lease_log;
pub(crate) mod member_events;
pub(crate) mod recent_events;
pub(crate) mod webhooks;
