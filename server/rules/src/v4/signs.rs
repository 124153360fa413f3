//! Finds signs that the partner of this server serves without it [AV-I7].

use crate::allocation::doubts::Doubts;
use crate::context::DecisionContext;
use crate::v4::parsed_message::ParsedMessage;
use replication_ledger::{BindingState, LedgerView, Line, Ownership, VpnAddress};
use replication_member::Sign;
use server_wire::MessageType;
use std::net::Ipv4Addr;

/// Returns the sign in the message of a client, and notes it in `doubts`. `local` is the address to
/// which the message was sent.
pub fn sign_in<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    local: Ipv4Addr,
    context: &DecisionContext<'_, V>,
    doubts: &mut Doubts,
) -> Option<Sign> {
    let (sign, message) = (find(parsed, local, context)?, parsed.message);
    let ciaddr = Some(message.header.ciaddr).filter(|it| !it.is_unspecified());
    let named = ciaddr.or_else(|| message.requested_ip_address()).map(VpnAddress::global);
    let line = Line::new(message.header.giaddr, parsed.relay.remote_id, parsed.relay.circuit_id);
    doubts.note(named, (line, parsed.hardware.octets()));
    Some(sign)
}

fn find<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    local: Ipv4Addr,
    context: &DecisionContext<'_, V>,
) -> Option<Sign> {
    let (message, me) = (parsed.message, context.me);
    if message.message_type() != Some(MessageType::Request) {
        return None;
    }
    if !message.header.ciaddr.is_unspecified() {
        return contradicts(parsed, context).then_some(Sign::UnknownLease);
    }
    let named = message.server_identifier()?;
    let own = [Some(me.server_identifier), Some(local), parsed.relay.server_identifier_override];
    let is_own = own.contains(&Some(named)) || me.addresses.contains(&named);
    (!is_own).then_some(Sign::OtherServerChosen)
}

/// True if no member of this epoch can have promised the address that the client renews.
fn contradicts<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let (view, ip) = (context.view, parsed.message.header.ciaddr);
    // A renewal does not name its VPN, and the client may have the address in any of them.
    let of_client = || view.bindings_of_hardware(&parsed.hardware).filter(|it| it.is_ipv4());
    if of_client().any(|binding| binding.address.ip == ip) {
        return false;
    }
    let address = VpnAddress::global(ip);
    match view.binding(address) {
        Some(binding) if binding.state == BindingState::Active => {
            parsed.client_id.is_none_or(|id| binding.client.octets() != id)
        }
        // The view of a silent member has the addresses that the end of its log names.
        _ => {
            context.mode.serves()
                && view.is_free(address)
                && view.globals().ownership.of(address) == Some(Ownership::Owned(context.me.id))
        }
    }
}
