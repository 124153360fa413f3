//! The state of the cluster: members, client buckets and partner-down.

pub(crate) mod accounting;
pub(crate) mod buckets;
pub(crate) mod console_sessions;
pub(crate) mod drain_plan;
pub(crate) mod globals;
pub(crate) mod join_tokens;
pub(crate) mod kerberos_faults;
pub(crate) mod partner_down;
pub(crate) mod resumed;
pub(crate) mod tokens;
