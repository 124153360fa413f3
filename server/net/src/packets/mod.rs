//! The packet path that both families share: sockets, batches, limits and threads.

pub(crate) mod authorization;
pub(crate) mod direct_link;
pub(crate) mod family;
pub(crate) mod limit_events;
mod link_watch;
pub(crate) mod local_address;
pub(crate) mod observations;
mod offload_watch;
pub(crate) mod origin;
pub(crate) mod outbox;
pub(crate) mod overload;
mod partner_watch;
pub(crate) mod rate;
pub(crate) mod receive;
pub(crate) mod revocations;
pub(crate) mod route_check;
pub(crate) mod second_decision;
mod send;
mod send_buffer;
pub(crate) mod served_interfaces;
pub(crate) mod service;
pub(crate) mod sockets;
pub(crate) mod stop;
pub(crate) mod threads;
pub(crate) mod transmit;
pub(crate) mod udp;
