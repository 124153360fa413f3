//! Decides whether a client adopts the address that it uses, after `cluster resume` (AV-W4).

use crate::context::DecisionContext;
use crate::records::recent;
use crate::v4::answer::RequestState;
use crate::v4::request::Request;
use crate::v4::subnet_selection;
use replication_ledger::{BindingState, Claim, LedgerView, Refusal, Subnet, VpnAddress, may_adopt};

/// The decision about a client that has no lease of the address that it requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Adoption {
    /// The client gets the address.
    Granted,
    /// Another client has the address, so this one must give it up.
    Refused,
}

/// Returns `None` if the usual rules decide.
// [AV-W4] Adoption needs a quorum, and a client that uses the address.
pub(crate) fn decide<V: LedgerView>(
    request: &Request<'_>,
    state: RequestState,
    address: VpnAddress,
    subnet: &Subnet,
    context: &DecisionContext<'_, V>,
) -> Option<Adoption> {
    let (view, globals) = (context.view, context.globals());
    let resumed = globals.resumed_now().filter(|_| context.mode.commits())?;
    let known = view.binding(address).filter(|known| known.state != BindingState::Free);
    let is_displaced = globals.displaced_at(address).is_some_and(|it| it.client == request.client);
    let uses = state != RequestState::InitReboot
        && (request.came_to_several() || request.arrival.source == address.ip);
    if known.is_some_and(|known| known.client == request.client) || !(uses || is_displaced) {
        return None;
    }
    // [H-30] Otherwise one client could adopt the whole pool.
    let link = subnet_selection::link_of(subnet, context)?;
    let has_another = recent(view.bindings_of_client(&request.client)).any(|other| {
        other.state == BindingState::Active
            && other.cltt.log_time() > resumed.outdated_until
            && other.address.vpn == address.vpn
            && link.subnet_of(other.address.ip).is_some()
    });
    match may_adopt(view, Claim::ipv4(address, &request.client, None)) {
        Ok(()) if !has_another => Some(Adoption::Granted),
        Err(Refusal::HeldByAnother) => Some(Adoption::Refused),
        _ => None,
    }
}
