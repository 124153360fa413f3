//! The JSON shape of `/v1/subscribers`.

use crate::history::HeldLease;
use crate::leases::Lease;
use crate::leases6::{HeldLease6, Lease6};
use ops_config::HostEntry;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Both families of one device or line.
pub const SUBSCRIBERS_PATH: &str = "/v1/subscribers";

/// The host reservations, leases and lease history for one device or subscriber access line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Subscriber {
    /// The host reservations that match any of the subscriber's identifiers or addresses.
    pub hosts: Vec<HostEntry>,
    /// The subscriber's IPv4 leases, with active leases first. Leases in the `free` state are
    /// excluded.
    pub leases: Vec<Lease>,
    /// The subscriber's IPv6 address and prefix leases, with active leases first. Leases in the
    /// `free` state are excluded.
    pub leases6: Vec<Lease6>,
    /// The subscriber's past IPv4 leases, newest first.
    pub history: Vec<HeldLease>,
    /// The subscriber's past IPv6 leases, newest first.
    pub history6: Vec<HeldLease6>,
    /// The start of the period for which the lease history is complete, as a Unix timestamp. Leases
    /// that ended before this time may be missing.
    pub complete_since: u64,
    /// True if any list in the response was truncated to 100 records. Use the lease and history
    /// endpoints to retrieve the complete lists.
    pub truncated: bool,
}
