//! The limits on the leases of one class, line or MAC address.

use crate::context::DecisionContext;
use replication_ledger::{BindingState, ClientKey, LedgerView, VpnAddress};

/// A limit on addresses that applies although the operator has not set it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DefaultLimit {
    /// The limit for one hardware address.
    Hardware,
    /// The limit for a line with a circuit-id and a remote-id.
    Circuit,
    /// The limit for a line with only a remote-id.
    RemoteId,
    /// The limit for the IPv6 addresses of a line.
    AddressesPerLine,
    /// The limit for the delegated prefixes of a line.
    PrefixesPerLine,
}

impl DefaultLimit {
    /// Those of DHCPv4, for metrics.
    pub const ALL: [DefaultLimit; 3] = [Self::Hardware, Self::Circuit, Self::RemoteId];
    /// Those of DHCPv6.
    pub const ALL6: [DefaultLimit; 2] = [Self::AddressesPerLine, Self::PrefixesPerLine];

    /// Returns the key of `[clients]` or `[clients6]` that replaces the limit.
    pub fn key(self) -> &'static str {
        match self {
            DefaultLimit::Hardware => "addresses_per_mac",
            DefaultLimit::Circuit => "addresses_per_circuit_id",
            DefaultLimit::RemoteId => "addresses_per_remote_id",
            DefaultLimit::AddressesPerLine => "addresses_per_line",
            DefaultLimit::PrefixesPerLine => "prefixes_per_line",
        }
    }
}

/// True if the address is promised to the client.
pub(crate) fn has<V: LedgerView>(
    client: &ClientKey,
    address: VpnAddress,
    context: &DecisionContext<'_, V>,
) -> bool {
    let binding = context.view.binding(address);
    binding.is_some_and(|b| b.state == BindingState::Active && b.client == *client)
}
