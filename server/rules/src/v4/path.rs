//! The evidence of relay coverage in a DHCPv4 message.

use super::parsed_message::ParsedMessage;
use super::subnet_selection::{link_named, vpn_of};
use crate::context::{Arrival, DecisionContext};
use crate::coverage::{ClientPath, PathMessage, Step, client_hash};
use replication_ledger::LedgerView;
use server_wire::MessageType;

/// Returns what a message of a permitted sender says about its path. `is_answered` is true if this
/// server has not dropped it. Only messages that should reach all servers count.
pub fn path_message<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    message_type: MessageType,
    arrival: impl FnOnce() -> Arrival,
    is_answered: bool,
    context: &DecisionContext<'_, V>,
) -> Option<PathMessage> {
    let (message, header) = (parsed.message, &parsed.message.header);
    let step = match message_type {
        MessageType::Discover if is_answered => Step::Offered,
        MessageType::Discover => Step::Search,
        MessageType::Request if context.mode.serves() && header.ciaddr.is_unspecified() => {
            message.server_identifier()?;
            if is_answered { Step::Chosen } else { Step::PassedOver }
        }
        _ => return None,
    };
    let is_direct = header.giaddr.is_unspecified();
    let vpn = vpn_of(message, parsed.relay.vss, context.settings())?;
    let subnet = match step {
        // A request never adds a path, so its subnet need not be searched.
        Step::Chosen | Step::PassedOver if !is_direct => header.giaddr,
        _ => {
            let arrival = Some(arrival()).filter(|it| !is_direct || it.link.is_some())?;
            let link = link_named(message, &parsed.relay, arrival, vpn, context)?;
            link.subnets().map(|subnet| subnet.prefix.address).min()?
        }
    };
    let address = if is_direct { subnet } else { header.giaddr };
    let path = ClientPath { vpn, address: address.into(), is_direct };
    let client = client_hash(parsed.client_id.unwrap_or(header.chaddr()));
    Some(PathMessage { path, subnet: subnet.into(), client, step })
}
