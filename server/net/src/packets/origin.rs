//! The facts of a message that limits depend on, in one form for both families.

use replication_ledger::HardwareAddress;
use server_rules::hash_identifiers;
use std::hash::RandomState;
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

impl Purpose {
    /// True if a client that sends this no longer waits for the answer to an earlier search.
    pub(crate) fn ends_search(self) -> bool {
        !matches!(self, Purpose::Information | Purpose::Leasequery)
    }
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
    /// Returns a hash of the client and its line.
    pub(crate) fn client_key(&self, keys: &RandomState) -> u64 {
        let client = self.client_id.unwrap_or(self.hardware.octets());
        // An identifier may have the octets of a hardware address.
        self.key_on_line(keys, Some(client)) ^ u64::from(self.client_id.is_some())
    }

    /// Returns a hash of the relay agent and the circuit.
    pub(crate) fn line_key(&self, keys: &RandomState) -> u64 {
        self.key_on_line(keys, None)
    }

    fn key_on_line(&self, keys: &RandomState, client: Option<&[u8]>) -> u64 {
        let relay: &[u8] = match self.relay {
            IpAddr::V4(giaddr) => &giaddr.octets(),
            IpAddr::V6(link_address) => &link_address.octets(),
        };
        hash_identifiers(keys, [Some(relay), client, self.circuit_id, self.remote_id])
    }

    /// Returns the fields `giaddr` and `link_address` of a log event, which has one of them.
    pub(crate) fn relay_fields(&self) -> [Option<DisplayValue<IpAddr>>; 2] {
        [self.relay.is_ipv4(), self.relay.is_ipv6()].map(|is| is.then(|| display(self.relay)))
    }
}
