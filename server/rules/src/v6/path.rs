//! The evidence of relay coverage in a DHCPv6 message.

use super::link::Link;
use super::parsed_message::ParsedMessage;
use crate::context::DecisionContext;
use crate::coverage::{ClientPath, PathMessage, Step, client_hash};
use replication_ledger::LedgerView;
use server_wire::v6::MessageType;

/// Returns what a message of a permitted sender says about its path. `is_answered` is true if this
/// server has not dropped it.
pub fn path_message<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    is_answered: bool,
    context: &DecisionContext<'_, V>,
) -> Option<PathMessage> {
    let message = &parsed.packet.message;
    let takeover = u32::from(context.settings().takeover_secs) * 100;
    let has_waited =
        message.elapsed_centiseconds().is_some_and(|elapsed| u32::from(elapsed) >= takeover.max(1));
    let step = match message.message_type {
        MessageType::SOLICIT if is_answered => Step::Offered,
        MessageType::SOLICIT | MessageType::REBIND => Step::Search,
        // Every server answers such a Request, so it does not show whose Advertise was chosen.
        MessageType::REQUEST if has_waited => return None,
        MessageType::REQUEST if is_answered => Step::Chosen,
        MessageType::REQUEST if context.mode.serves() => Step::PassedOver,
        _ => return None,
    };
    let link = Link::of(parsed, context)?;
    let subnet = link.subnets().map(|subnet| subnet.prefix.address).min()?;
    let (address, is_direct) = (address_of_path(parsed, link)?.into(), !parsed.is_relayed());
    let path = ClientPath { vpn: link.vpn, address, is_direct };
    Some(PathMessage { path, subnet: subnet.into(), client: client_hash(parsed.duid?), step })
}

/// Returns the address that names the client's relay agent or link: the link-address, or else the
/// lowest subnet address. The source address of a relay agent may differ from server to server.
pub(super) fn address_of_path(
    parsed: &ParsedMessage<'_>,
    link: Link<'_>,
) -> Option<std::net::Ipv6Addr> {
    let named = Some(parsed.link_address());
    let named =
        named.filter(|address| !address.is_unspecified() && !address.is_unicast_link_local());
    named.or_else(|| link.subnets().map(|subnet| subnet.prefix.address).min())
}
