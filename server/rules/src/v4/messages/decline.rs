//! DHCPDECLINE (RFC 2131 section 4.3.3).

use super::Decided;
use super::holder::lease_of_sender;
use crate::allocation::offers::Offers;
use crate::allocation::quarantine::end_declined;
use crate::context::DecisionContext;
use crate::intent::Intent;
use crate::v4::request::Request;
use crate::v4::responsibility::{self, Addressee};
use crate::why::drop_reason::DropReason;
use replication_ledger::{ClientRules, LedgerView, VpnAddress};

/// Returns the duration of the quarantine. If the address is in no subnet any more, it is the usual
/// one.
pub(crate) fn quarantine_seconds<V: LedgerView>(
    address: VpnAddress,
    context: &DecisionContext<'_, V>,
) -> u32 {
    let subnet = context.settings().subnet_of(address);
    subnet.map_or(ClientRules::default().quarantine_seconds, |s| s.clients.quarantine_seconds)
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
    let addressee = match request.named_server() {
        Some(named) => responsibility::addressee(named, request, context),
        // lwIP omits option 54. The message is then for the server that has the lease.
        None if request.came_to_several() => Addressee::Several,
        None => Addressee::Other,
    };
    match addressee {
        Addressee::Other => return Err(DropReason::OtherServer),
        Addressee::Several if !responsibility::answers(request, context) => {
            return Err(DropReason::NotMyBucket);
        }
        Addressee::Several | Addressee::Me => {}
    }
    let binding = lease_of_sender(request, address, context, offers)?;
    let address = binding.address;
    let subnet = context.settings().subnet_of(address);
    let pool_len = subnet.map_or(0, |subnet| context.index.pool_len(context.settings(), subnet));
    let seconds = quarantine_seconds(address, context);
    Ok(Intent::Record(end_declined(binding, seconds, pool_len, context, offers)))
}
