//! Finds the VPN and the link of a client (RFC 9915 section 13.1, RFC 6607).

use super::parsed_message::ParsedMessage;
use crate::context::DecisionContext;
use crate::network_index::SubnetPosition;
use crate::v4::subnet_selection::GLOBAL_VPN;
use replication_ledger::{Details6, LedgerView, MessageRates, Settings6, Subnet6, VpnNumber};
use server_wire::v6::{MessageType, OptionCode};
use std::net::Ipv6Addr;

/// The sender of the VSS option that has chosen the VPN. The reply returns the option to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum VpnSource {
    Nobody,
    Relay,
    Client,
}

/// The subnets of one link.
#[derive(Clone, Copy, Debug)]
pub(super) struct Link<'a> {
    pub(super) settings: &'a Settings6,
    pub(super) vpn: VpnNumber,
    pub(super) vpn_source: VpnSource,
    /// The subnet that the message names. Its rules count for the message as a whole.
    pub(super) named: &'a Subnet6,
    /// All subnets, the named one first. Empty for an unknown link.
    pub(super) positions: &'a [SubnetPosition],
}

impl<'a> Link<'a> {
    /// Returns the link of the client. `None` if the message is not served there.
    pub(super) fn of<V: LedgerView>(
        parsed: &ParsedMessage<'_>,
        context: &DecisionContext<'a, V>,
    ) -> Option<Link<'a>> {
        let settings = &context.settings().ipv6;
        let (vpn, vpn_source) = vpn_of(parsed, context)?;
        let Some(position) = named_subnet(parsed, vpn, context) else {
            // [V-31] Options need no subnet.
            let is_served = parsed.packet.message.message_type == MessageType::INFORMATION_REQUEST
                && vpn == VpnNumber::GLOBAL;
            let named = settings.unknown_link.as_deref().filter(|_| is_served)?;
            return Some(Link { settings, vpn, vpn_source, named, positions: &[] });
        };
        let (named, positions) = (settings.subnets.get(position)?, context.index.v6.link(position));
        Some(Link { settings, vpn, vpn_source, named, positions })
    }

    pub(super) fn subnets(self) -> impl Iterator<Item = &'a Subnet6> + Clone {
        self.positions.iter().filter_map(move |position| self.settings.subnets.get(*position))
    }

    pub(super) fn subnet_of(self, address: Ipv6Addr) -> Option<&'a Subnet6> {
        self.subnets().find(|subnet| subnet.prefix.contains(address))
    }

    /// True if this lease was promised on another link that still exists.
    pub(super) fn is_elsewhere(self, lease: &Details6) -> bool {
        self.subnet_of(lease.link()).is_none()
            && self.settings.subnet_position(self.vpn, lease.link()).is_some()
    }
}

// [V-07] The innermost link-address names the link, unless it is zero or link-local. Without one,
// the operator's lists do, or else the interface on which the message arrived.
fn named_subnet<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    vpn: VpnNumber,
    context: &DecisionContext<'_, V>,
) -> Option<SubnetPosition> {
    let (settings, index) = (&context.settings().ipv6, &context.index.v6);
    for layer in parsed.packet.layers.outwards() {
        let address = layer.header.link_address;
        let found = (index.subnet_of_relay(vpn, address))
            .or_else(|| settings.subnet_position(vpn, address))
            .or_else(|| index.subnet_of_interface(vpn, layer.interface_id()?));
        if found.is_some() || !(address.is_unspecified() || address.is_unicast_link_local()) {
            return found;
        }
    }
    let by_source =
        index.subnet_of_relay(vpn, parsed.arrival.source).filter(|_| parsed.is_relayed());
    by_source.or_else(|| {
        // Subnets of one interface are different links unless they share a `network`. A client
        // stays on the link of its address, which would otherwise be taken from it.
        let own = parsed.arrival.link?.iter();
        let positions = own.filter_map(|address| settings.subnet_position(vpn, *address));
        let mut leases = parsed.packet.message.ias().filter_map(|ia| ia.leases().next());
        let used = leases.find_map(|lease| settings.subnet_position(vpn, lease.address));
        let is_used = |position| used.is_some_and(|used| index.link(position).contains(&used));
        positions.min_by_key(|position| (!is_used(*position), *position))
    })
}

/// Returns the VPN that the message names. `None` if it has no IPv6 subnet.
fn vpn_of<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    context: &DecisionContext<'_, V>,
) -> Option<(VpnNumber, VpnSource)> {
    let (rules, vpns) = (&context.settings().packet_rules, &context.index.v6.vpns);
    let unnamed = (VpnNumber::GLOBAL, VpnSource::Nobody);
    if !rules.vss && vpns.is_empty() {
        return Some(unnamed);
    }
    // The relay agent nearest to the server counts: inner layers may come from the subscriber.
    let mut inwards = parsed.packet.layers.outwards().rev();
    match inwards.find_map(|layer| layer.options.get(OptionCode::VSS)) {
        Some(GLOBAL_VPN) => Some((VpnNumber::GLOBAL, VpnSource::Relay)),
        Some(identifier) => Some((*vpns.get(identifier)?, VpnSource::Relay)),
        None => {
            let chosen =
                parsed.packet.message.options.get(OptionCode::VSS).and_then(|id| vpns.get(id));
            let permitted = chosen.filter(|vpn| rules.vpn_option.binary_search(vpn).is_ok());
            Some(permitted.map_or(unnamed, |vpn| (*vpn, VpnSource::Client)))
        }
    }
}

/// Returns the message limits of the client's subnet.
pub fn message_rates<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    context: &DecisionContext<'_, V>,
) -> MessageRates {
    let link = context.index.v6.has_rates.then(|| Link::of(parsed, context)).flatten();
    link.map_or_else(MessageRates::default, |link| link.named.clients.rates)
}
