//! Checks whether the sender of a message may act as a relay agent.
//!
//! Relay layers decide on which link and line a client is. A host that can forge them gets the
//! prefix of another line, so [`check_relay`] comes before everything else.

use super::parsed_message::ParsedMessage;
use crate::context::DecisionContext;
use crate::why::drop_reason::DropReason;
use replication_ledger::{BindingState, LedgerView, Prefix6, VpnNumber};
use server_wire::v6::MessageType;
use std::net::Ipv6Addr;

/// Checks that a client's message came by multicast, or from a relay agent.
///
/// # Errors
/// It is a unicast of a client, or its source is no permitted relay agent.
pub fn check_relay<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    context: &DecisionContext<'_, V>,
) -> Result<(), DropReason> {
    let message_type = parsed.packet.message.message_type;
    let outermost = parsed.packet.layers.outermost().map(|layer| layer.header.message_type);
    // [V-15]
    if message_type.is_from_server() || outermost == Some(MessageType::RELAY_REPLY) {
        return Err(DropReason::NotRequest);
    }
    match outermost {
        // Leasequeries are checked against `leasequery.permitted`.
        _ if message_type == MessageType::LEASEQUERY => Ok(()),
        // [V-11]
        None if parsed.arrival.link.is_none() => Err(DropReason::ClientUnicast),
        Some(_) if !may_relay(parsed.arrival.source, context) => {
            Err(DropReason::Relay6NotPermitted)
        }
        _ => Ok(()),
    }
}

fn may_relay<V: LedgerView>(source: Ipv6Addr, context: &DecisionContext<'_, V>) -> bool {
    let (settings, vpn) = (&context.settings().ipv6, VpnNumber::GLOBAL);
    if !settings.permitted_relays.is_empty() {
        return settings.permitted_relays.iter().any(|prefix| prefix.contains(source));
    }
    // A pool may be a whole /64 with its routers, so only a lease shows that this is a client.
    let is_leased = || {
        let mut leases = context.view.bindings_around(vpn, source);
        leases.any(|binding| binding.state == BindingState::Active)
    };
    let is_in_pool = settings.prefix_pool_around(vpn, source).is_some()
        || settings.in_pool(vpn, Prefix6::single(source));
    let is_client =
        source.is_unspecified() || source.is_unicast_link_local() || is_in_pool && is_leased();
    !is_client || context.index.v6.subnet_of_relay(vpn, source).is_some()
}
