//! Shortens a lease that two clients may be using, after `cluster resume`.

use crate::context::DecisionContext;
use replication_ledger::{Binding, BindingState, ClientKey, LedgerView, Resumed, VpnAddress};

/// Limits a lease time if two clients may have the address.
// [AV-W4] The client that has adopted it soon learns whether the other one is back.
pub(crate) fn uncontested<V: LedgerView>(
    lease_seconds: u32,
    address: VpnAddress,
    client: &ClientKey,
    context: &DecisionContext<'_, V>,
) -> u32 {
    if context.globals().resumed_in(address.vpn).is_none() {
        return lease_seconds;
    }
    let runs =
        |known: &&Binding| known.state != BindingState::Declined && known.until > context.now;
    let known = context.view.binding(address).filter(runs);
    let displaced = context.globals().displaced_at(address);
    let rival = displaced.map(|it| &it.client).or(known.map(|known| &known.client));
    match rival.is_some_and(|rival| rival != client) {
        true => lease_seconds.min(Resumed::CONTESTED_SECONDS),
        false => lease_seconds,
    }
}
