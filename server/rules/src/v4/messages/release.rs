//! DHCPRELEASE (RFC 2131 section 4.3.4).

use super::Decided;
use super::holder::lease_of_sender;
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::intent::Intent;
use crate::v4::request::Request;
use crate::v4::responsibility::{self, Addressee};
use crate::why::drop_reason::DropReason;
use replication_ledger::{Command, LedgerView};

/// Ends the lease without a reply. The record keeps the client, which can get the same address
/// again.
// [H-54] The address is in ciaddr. The identifier must be that of the lease.
pub(super) fn release<'m, V: LedgerView>(
    request: &mut Request<'m>,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Decided<'m> {
    let message = request.message;
    let address = message.header.ciaddr;
    if address.is_unspecified() {
        return Err(DropReason::NoRequestedAddress);
    }
    // Table 5 requires option 54. A unicast without it was sent to this server, so it counts for
    // this server.
    let named = request.named_server().unwrap_or(request.arrival.local);
    match responsibility::addressee(named, request, context) {
        Addressee::Other => return Err(DropReason::OtherServer),
        // A relay agent may forward the message to all members. One of them records it.
        Addressee::Several
            if request.came_to_several() && !responsibility::answers(request, context) =>
        {
            return Err(DropReason::NotMyBucket);
        }
        Addressee::Several | Addressee::Me => {}
    }
    let binding = lease_of_sender(request, address, context, offers)?;
    let address = binding.address;
    let base_index = binding.changed_index;
    offers.release(address.vpn, &request.client);
    Ok(Intent::Record(Command::Release { address, client: request.client.clone(), base_index }))
}
