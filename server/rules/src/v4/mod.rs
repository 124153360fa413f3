//! DHCPv4: from the request of a client to its reply.

pub(crate) mod allocation;
pub(crate) mod answer;
pub(crate) mod identity;
pub(crate) mod messages;
pub(crate) mod origin;
pub(crate) mod other_key;
pub(crate) mod parsed_message;
pub(crate) mod path;
pub(crate) mod reply;
pub(crate) mod request;
mod resolve;
mod responsibility;
pub(crate) mod signs;
pub(crate) mod subnet_selection;
