//! The JSON shape of `/v1/subscribers`.

use crate::history::HeldLease;
use crate::leases::Lease;
use crate::leases6::{HeldLease6, Lease6};
use ops_config::HostEntry;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Both families of one device or line.
pub const SUBSCRIBERS_PATH: &str = "/v1/subscribers";

/// The hosts, leases and history of one device or line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Subscriber {
    /// The hosts that match one of the subscriber's identifiers or addresses.
    pub hosts: Vec<HostEntry>,
    /// The subscriber's IPv4 leases that are not free, the active ones first.
    pub leases: Vec<Lease>,
    /// The subscriber's IPv6 addresses and prefixes that are not free, the active ones first.
    pub leases6: Vec<Lease6>,
    /// The subscriber's past IPv4 leases, newest first.
    pub history: Vec<HeldLease>,
    /// The subscriber's past IPv6 leases, newest first.
    pub history6: Vec<HeldLease6>,
    /// Leases that ended before this time may be missing. A Unix timestamp.
    pub complete_since: u64,
    /// True if records were left out, because there are more than 100 of a kind. Use the lease and
    /// history endpoints for complete lists.
    pub truncated: bool,
}
