//! The facts of a message that limits depend on, in one form for both families.

use replication_ledger::HardwareAddress;
use std::net::IpAddr;
use tracing::field::{DisplayValue, display};

/// The purpose of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// It begins an exchange: DHCPDISCOVER and Solicit.
    Search,
    /// It requests or extends a lease.
    Lease,
    /// It is answered from the configuration.
    Information,
    Decline,
    Leasequery,
    Other,
}

/// The client of a message, and its line.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Origin<'m> {
    /// giaddr or the link-address. Unspecified for a direct client.
    pub(crate) relay: IpAddr,
    /// The client identifier or the DUID.
    pub(crate) client_id: Option<&'m [u8]>,
    pub(crate) hardware: &'m HardwareAddress,
    /// The circuit-id or the Interface-Id.
    pub(crate) circuit_id: Option<&'m [u8]>,
    pub(crate) remote_id: Option<&'m [u8]>,
}

impl Origin<'_> {
    /// Returns the fields `giaddr` and `link_address` of a log event, which has one of them.
    pub(crate) fn relay_fields(&self) -> [Option<DisplayValue<IpAddr>>; 2] {
        [self.relay.is_ipv4(), self.relay.is_ipv6()].map(|is| is.then(|| display(self.relay)))
    }
}
