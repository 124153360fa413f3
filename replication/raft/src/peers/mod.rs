//! The other members: the identity that they see, the connections to them, and the messages.

pub(crate) mod admin_certificate;
pub(crate) mod credentials;
pub(crate) mod identity;
pub(crate) mod join_token;
pub(crate) mod key_file;
pub(crate) mod leader_request;
pub(crate) mod network;
pub(crate) mod permitted_names;
pub(crate) mod report_bytes;
pub(crate) mod rpc;
pub(crate) mod slow_links;
pub mod transport;
