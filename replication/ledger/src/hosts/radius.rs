//! What a host that was created from an Access-Accept stores in addition.

use crate::{HardwareAddress, Octets};

/// The RADIUS data of a host. Such a host belongs to one link and one address family. It applies
/// only to clients without a host or reservation of the operator's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RadiusRecord {
    /// The hardware address that was sent with the request, so that it can be repeated.
    pub hardware: HardwareAddress,
    /// The circuit ID that was sent with the request. Empty if there was none.
    pub circuit_id: Octets,
    /// Session-Timeout: the longest lease, and the longest time until the next check.
    pub session_seconds: Option<u32>,
    /// The Class attributes, which accounting returns unchanged (RFC 2865 section 5.25).
    pub class_attributes: Box<[Octets]>,
    /// The addresses and pools of the reply that could not be used, each with the reason.
    pub ignored: Box<[Box<str>]>,
}
