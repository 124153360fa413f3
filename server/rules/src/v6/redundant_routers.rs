//! Keeps the identity of a line whose messages arrive through several routers.
//!
//! With `identify_by = "interface-id"`, a client's key contains the link-address, because an
//! Interface-Id is not unique across relay agents. If a switch adds the Interface-Id, redundant
//! routers relay it with different link-addresses.

use super::link::Link;
use super::parsed_message::ParsedMessage;
use crate::context::DecisionContext;
use crate::records::recent;
use replication_ledger::{Binding, IdentifyBy, LedgerView};
use std::net::Ipv6Addr;

/// Returns the link-address in the key of this client's leases on this link.
// [AV-Q13] DUID and IAID must match too. Two routers of one subnet may each have a port of this name.
pub(super) fn first_router<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    link: Link<'_>,
    context: &DecisionContext<'_, V>,
) -> Option<Ipv6Addr> {
    if link.named.clients.identify_by != IdentifyBy::InterfaceId {
        return None;
    }
    let (duid, interface_id) = parsed.duid.zip(parsed.interface_id())?;
    let own_subnet = link.subnet_of(parsed.link_address())?.prefix;
    let router_of = |binding: &Binding| {
        let (lease, (router, id)) = binding.ipv6().zip(binding.client.relay_interface())?;
        let ia = parsed.packet.message.ias().find(|ia| ia.iaid == lease.iaid)?;
        let is_named = ia.leases().any(|named| named.address == lease.prefix.address);
        let is_same_line =
            id == interface_id && lease.vpn() == link.vpn && own_subnet.contains(router);
        is_same_line.then_some(((is_named, binding.cltt), router))
    };
    let routers = recent(context.view.bindings_of_duid(duid)).filter_map(router_of);
    routers.max().map(|(_, router)| router)
}
