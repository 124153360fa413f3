//! Decides whether a declined address goes into quarantine.

use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::{DECLINED_BY_CLIENT_MAX, DECLINED_PER_LINE_MAX};
use crate::records::recent;
use replication_ledger::{Binding, BindingState, Command, LedgerView, Line};

/// Returns the command that ends a declined lease, on a link with `pool_len` addresses in its pools.
pub(crate) fn end_declined<V: LedgerView>(
    binding: &Binding,
    quarantine_seconds: u32,
    pool_len: u64,
    context: &DecisionContext<'_, V>,
    offers: &mut Offers,
) -> Command {
    let (address, client, base_index) =
        (binding.address, binding.client.clone(), binding.changed_index);
    offers.release(address.vpn, &client);
    if is_within_limits(binding, pool_len, context) {
        return Command::Decline { address, client, base_index, quarantine_seconds };
    }
    // [H-53] Other clients may try the address, but this one would only decline it again.
    let until = context.now.plus_seconds(quarantine_seconds);
    *offers.declined.note((address, &client), until) = until;
    Command::Release { address, client, base_index }
}

fn remote_id_names_link(lease: &replication_ledger::Details6) -> bool {
    let code = server_wire::v6::OptionCode::REMOTE_ID.0;
    let hops = Vec::from_iter(lease.path().hops().map(|hop| (hop.link_address, hop.option(code))));
    crate::v6::cisco_remote_id::names_link(hops.into_iter().rev())
}

/// True if the client may put one more address into quarantine.
///
/// Without the limit one client could empty a pool, by accepting and declining one address after
/// another.
fn is_within_limits<V: LedgerView>(
    binding: &Binding,
    pool_len: u64,
    context: &DecisionContext<'_, V>,
) -> bool {
    let vpn = binding.address.vpn;
    let is_declined = |b: &&Binding| b.state == BindingState::Declined && b.address.vpn == vpn;
    let own = recent(context.view.bindings_of_client(&binding.client)).filter(is_declined);
    // The line is that of the message with which the client got the address.
    let line = binding.line();
    let share = (pool_len / 4).max(DECLINED_BY_CLIENT_MAX as u64);
    let line_max = match line {
        Line::Unnamed(_) | Line::Unnamed6(_) => share,
        _ if binding.ipv6().is_some_and(remote_id_names_link) => share,
        _ => share.min(DECLINED_PER_LINE_MAX),
    };
    let of_line = u64::from(context.view.counts_of_line(vpn, line).declined);
    own.count() < DECLINED_BY_CLIENT_MAX && of_line < line_max
}
