//! Ends the old lease of a client that has taken another address on the same link.
//!
//! A client that got a DHCPNAK does not release its address. Its first renewal of the new address
//! proves that it has received that one. The old address is then probed, and its lease ends if no
//! host answers (AV-W2).

use crate::context::DecisionContext;
use crate::limits::{DEMANDED_PROBE_MILLIS, OFFER_SECONDS};
use crate::records::recent;
use crate::v4::allocation::probe::Probe;
use crate::v4::subnet_selection;
use replication_ledger::{
    Binding, BindingState, Command, LedgerView, PastTime, Subnet, Version, VpnAddress, VpnNumber,
};

/// An address whose client has renewed another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LeftAddress {
    address: VpnAddress,
    /// Identifies the promise.
    cltt: PastTime,
}

impl LeftAddress {
    /// Returns the address that the client of this renewal has left.
    // [AV-W2] Only a newer lease of the same device ends an older one.
    pub(crate) fn by<V: LedgerView>(
        renewed: &Binding,
        subnet: &Subnet,
        context: &DecisionContext<'_, V>,
    ) -> Option<LeftAddress> {
        // Later renewals save the look-up. Probes are sent only in the global VPN.
        let is_first = renewed.state == BindingState::Active
            && renewed.cltt.log_time()
                <= renewed.state_since.log_time().plus_seconds(OFFER_SECONDS);
        if !is_first || renewed.address.vpn != VpnNumber::GLOBAL || !context.mode.commits() {
            return None;
        }
        let is_on_link = |address: VpnAddress| {
            let link = subnet_selection::link_of(subnet, context);
            address.vpn == VpnNumber::GLOBAL
                && link.is_some_and(|link| link.subnet_of(address.ip).is_some())
        };
        let left = recent(context.view.bindings_of_client(&renewed.client)).find(|old| {
            old.cltt < renewed.state_since
                && matches!(old.state, BindingState::Active | BindingState::Reset)
                && old.until > context.now
                && old.hardware == renewed.hardware
                && is_on_link(old.address)
        });
        left.map(|old| LeftAddress { address: old.address, cltt: old.cltt })
    }

    /// Returns the probe that must stay unanswered.
    pub fn probe(self) -> Probe {
        Probe { address: self.address, wait_millis: DEMANDED_PROBE_MILLIS }
    }

    /// Returns the command that ends the lease, after the probe. `None` if the client has got the
    /// address again meanwhile, or this member has no quorum.
    pub fn end<V: LedgerView>(self, context: &DecisionContext<'_, V>) -> Option<Command> {
        let LeftAddress { address, cltt } = self;
        let old = context.view.binding(address).filter(|old| old.cltt == cltt)?;
        let client = old.client.clone();
        match old.state {
            _ if !context.mode.commits() => None,
            BindingState::Active => {
                Some(Command::Release { address, client, base_index: old.changed_index })
            }
            BindingState::Reset if context.globals().version > Version::FIRST => {
                Some(Command::Vacate { address, client, cltt })
            }
            _ => None,
        }
    }
}
