//! Basic values: addresses, identities, log time, octets and versions.

pub(crate) mod client6;
pub(crate) mod identity;
pub(crate) mod key_as_hash;
pub(crate) mod log_time;
pub(crate) mod octets;
pub(crate) mod past_time;
pub(crate) mod prefix6;
pub(crate) mod present;
pub(crate) mod relay_path;
pub(crate) mod short_octets;
pub(crate) mod stable_hash;
pub(crate) mod version;
pub(crate) mod vpn;
pub(crate) mod wall_clock;
