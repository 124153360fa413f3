//! Verifies that the sender of a DHCPRELEASE or DHCPDECLINE holds the lease that it wants to end.

use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::v4::request::Request;
use crate::v4::{origin, other_key, subnet_selection};
use crate::why::drop_reason::DropReason;
use replication_ledger::{Binding, BindingState, LedgerView, VpnAddress};
use std::net::Ipv4Addr;

/// Returns the active lease of `ip`, if it belongs to the sender and the message comes from the
/// place where it was granted.
pub(super) fn lease_of_sender<'m, V: LedgerView>(
    request: &mut Request<'m>,
    ip: Ipv4Addr,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Result<&'m Binding, DropReason> {
    other_key::recognize(request, context, offers);
    // A unicast usually passes no relay agent that would name the VPN.
    let vpn = subnet_selection::vpn_of_holder(request, ip, context).ok_or(DropReason::NoSubnet)?;
    // Some clients send their identifier only when they ask for a lease.
    let omits_identifier = request.message.client_identifier().is_none();
    let binding = context.view.binding(VpnAddress { vpn, ip }).filter(|binding| {
        let is_own = binding.client == request.client
            || omits_identifier && binding.hardware == request.hardware;
        is_own && binding.state == BindingState::Active
    });
    let binding = binding.ok_or(DropReason::UnknownClient)?;
    origin::check_place(binding, request, context)?;
    request.client.clone_from(&binding.client);
    Ok(binding)
}
