//! DHCPDECLINE (RFC 2131 section 4.3.3).

use super::Decided;
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::intent::Intent;
use crate::limits::{DECLINED_BY_CLIENT_MAX, DECLINED_PER_LINE_MAX};
use crate::records::recent;
use crate::v4::request::Request;
use crate::v4::responsibility::{self, Addressee};
use crate::v4::{origin, other_key, subnet_selection};
use crate::why::drop_reason::DropReason;
use replication_ledger::{
    Binding, BindingState, ClientRules, Command, LedgerView, Line, VpnAddress,
};

/// Returns the duration of the quarantine. If the address is in no subnet any more, it is the usual
/// one.
pub(crate) fn quarantine_seconds<V: LedgerView>(
    address: VpnAddress,
    context: &DecisionContext<'_, V>,
) -> u32 {
    let subnet = context.settings().subnet_of(address);
    subnet.map_or(ClientRules::default().quarantine_seconds, |s| s.clients.quarantine_seconds)
}

/// True if the client may put one more address into quarantine.
///
/// Without the limit one client could empty a pool, by accepting and declining one address after
/// another.
fn is_within_limits<V: LedgerView>(binding: &Binding, context: &DecisionContext<'_, V>) -> bool {
    let vpn = binding.address.vpn;
    let is_declined = |b: &&Binding| b.state == BindingState::Declined && b.address.vpn == vpn;
    let own = recent(context.view.bindings_of_client(&binding.client)).filter(is_declined);
    // The line is that of the message with which the client got the address.
    let line = binding.line();
    let subnet = context.settings().subnet_of(binding.address);
    let pool_len = subnet.map_or(0, |subnet| context.index.pool_len(context.settings(), subnet));
    let share = (pool_len / 4).max(DECLINED_BY_CLIENT_MAX as u64);
    let line_max = match line {
        Line::Unnamed(_) => share,
        _ => share.min(DECLINED_PER_LINE_MAX),
    };
    let of_line = u64::from(context.view.counts_of_line(vpn, line).declined);
    own.count() < DECLINED_BY_CLIENT_MAX && of_line < line_max
}

/// Puts the address into quarantine. There is no reply.
// [H-53] The address is in option 50, and option 54 names this server.
pub(super) fn decline<'m, V: LedgerView>(
    request: &mut Request<'m>,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Decided<'m> {
    let message = request.message;
    let address = message.requested_ip_address().ok_or(DropReason::NoRequestedAddress)?;
    let named = message.server_identifier().ok_or(DropReason::OtherServer)?;
    match responsibility::addressee(named, request, context) {
        Addressee::Other => return Err(DropReason::OtherServer),
        Addressee::Several if !responsibility::answers(message, context) => {
            return Err(DropReason::NotMyBucket);
        }
        Addressee::Several | Addressee::Me => {}
    }
    other_key::recognize(request, context, offers);
    let vpn = subnet_selection::vpn_of_holder(request, address, context);
    let address = VpnAddress { vpn: vpn.ok_or(DropReason::NoSubnet)?, ip: address };
    let binding = context.view.binding(address).filter(|binding| {
        binding.client == request.client && binding.state == BindingState::Active
    });
    let binding = binding.ok_or(DropReason::UnknownClient)?;
    origin::check_place(binding, request, context)?;
    let (client, base_index) = (request.client.clone(), binding.changed_index);
    let quarantine_seconds = quarantine_seconds(address, context);
    offers.release(address.vpn, &client);
    if !is_within_limits(binding, context) {
        // [H-53] Other clients may try the address, but this one would only decline it again.
        let until = context.now.plus_seconds(quarantine_seconds);
        *offers.declined.note((address, &client), until) = until;
        return Ok(Intent::Record(Command::Release { address, client, base_index }));
    }
    Ok(Intent::Record(Command::Decline { address, client, base_index, quarantine_seconds }))
}
