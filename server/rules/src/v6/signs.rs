//! Finds signs in DHCPv6 messages that the partner of this server serves without it [AV-I7].
//!
//! Both have the same DUID, so a Request does not show whose Advertise the client has chosen.

use super::parsed_message::ParsedMessage;
use super::request::Request;
use crate::allocation::doubts::Doubts;
use crate::context::DecisionContext;
use replication_ledger::{BindingState, ClientKey, Identity6, LedgerView, Ownership, Prefix6};
use replication_member::Sign;
use server_wire::v6::MessageType;

/// Returns a sign if the client renews a lease that no member of this epoch can have promised,
/// and notes it in `doubts`.
pub fn sign_in<'m, V: LedgerView>(
    parsed: &'m ParsedMessage<'m>,
    context: &DecisionContext<'m, V>,
    doubts: &mut Doubts,
) -> Option<Sign> {
    let (message, view, globals) = (&parsed.packet.message, context.view, context.globals());
    if message.message_type != MessageType::RENEW || *message.server_id? != *globals.server_duid() {
        return None;
    }
    let (duid, request) = (parsed.duid?, Request::new(parsed, context).ok()?);
    let vpn = request.link.vpn;
    let contradicts = |lease: Prefix6| {
        let known = view.binding6(vpn, lease).and_then(|it| Some((it, it.ipv6()?)));
        match known {
            Some((_, holder)) if *holder.duid() == *duid => false,
            // With another identity than the DUID, an isolated partner may pass a lease on.
            Some((binding, holder)) if binding.state == BindingState::Active => {
                let by_duid = |ia| ClientKey::ipv6(ia, Identity6::Duid(holder.duid(), holder.iaid));
                binding.client.ia_type().is_some_and(|ia| binding.client == by_duid(ia))
            }
            _ => globals.spaces.key_of(vpn, lease).is_some_and(|key| {
                let is_own = globals.ownership.of(key) == Some(Ownership::Owned(context.me.id));
                context.mode.serves() && is_own && view.is_free(key)
            }),
        }
    };
    let leases = message.ias().flat_map(|ia| ia.leases());
    let leases = leases.map(|it| Prefix6::new(it.address, it.length)).filter(|it| contradicts(*it));
    let mut keys = leases.filter_map(|lease| globals.spaces.key_of(vpn, lease)).peekable();
    keys.peek()?;
    doubts.note(keys, (request.line(), duid));
    Some(Sign::UnknownLease)
}
