//! Basic values: addresses, identities, log time, octets and versions.

pub(crate) mod identity;
pub(crate) mod log_time;
pub(crate) mod octets;
mod short_octets;
pub(crate) mod stable_hash;
pub(crate) mod version;
pub(crate) mod vpn;
