//! Leasequery: the TCP listener, its connections and TLS, and the limits on requestors.

mod connection;
pub(crate) mod flood;
pub(crate) mod tcp;
mod throttle;
pub(crate) mod tls;
