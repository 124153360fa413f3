//! Checks the origin of a message: whether its sender may act as a relay agent, and whether it may
//! give up an address.
//!
//! giaddr and option 82 decide on which link and line a client is. A host that can forge them gets
//! the reservation of another line, or an address of another VPN. So [`check_relay`] comes first.
//! It drops messages of hosts that are no relay agents, and hides an option 82 that no relay
//! agent wrote. All other code can trust both fields.
//!
//! A DHCPRELEASE needs only the identifier and the address of its victim. So an address can be
//! given up only from the line, the link or the address of its client.
//!
//! These checks have limits: source addresses can be forged where routers do not check them, and a
//! neighbour on the same link can forge everything that a client sends.

use crate::context::DecisionContext;
use crate::network_index::NetworkIndex;
use crate::subscriber_line::SubscriberLine;
use crate::v4::parsed_message::RelayOptions;
use crate::v4::request::Request;
use crate::v4::subnet_selection;
use crate::why::drop_reason::DropReason;
use replication_ledger::{
    Binding, LedgerView, RelaySource, Reserved, Settings, VpnAddress, VpnNumber,
};
use server_wire::{Message, MessageType};
use std::net::Ipv4Addr;

/// Checks that a relay agent wrote giaddr and option 82. Option 82 without a giaddr is hidden
/// unless the message came by a link whose switches add it.
///
/// # Errors
/// The message has a giaddr, but its source is no permitted relay agent.
// RFC 3046 section 2.1 discards a message with option 82 and without a giaddr. Here it is answered
// as if it had no option 82, because many switches add it. [O-01] The reply still echoes the option:
// some of those switches drop replies without it.
pub fn check_relay(
    message: &mut Message<'_>,
    source: Ipv4Addr,
    trusts_option_82: bool,
    (settings, index): (&Settings, &NetworkIndex),
) -> Result<(), DropReason> {
    if message.header.giaddr.is_unspecified() {
        if !trusts_option_82 {
            message.distrust_option_82();
        }
        return Ok(());
    }
    let permitted = &settings.packet_rules.permitted_relays;
    let is_permitted = match permitted.is_empty() {
        true => {
            // Addresses in pools belong to clients, which could otherwise invent lines.
            let address = VpnAddress::global(source);
            !source.is_unspecified() && (!settings.in_pool(address) || index.is_router(address))
        }
        false => permitted.iter().any(|prefix| prefix.contains(source)),
    };
    if is_permitted { Ok(()) } else { Err(DropReason::RelayNotPermitted) }
}

/// Checks that a message which gives up this address comes from the place of its client.
///
/// # Errors
/// It comes from another place.
pub(crate) fn check_place<V: LedgerView>(
    binding: &Binding,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> Result<(), DropReason> {
    let address = binding.address;
    let is_on_link = || {
        let link = subnet_selection::select(request, context);
        link.is_some_and(|link| link.vpn == address.vpn && link.subnet_of(address.ip).is_some())
    };
    let is_there = if request.is_relayed() {
        let RelayOptions { circuit_id, remote_id, subscriber_id, .. } = request.relay;
        // An Agent Remote ID is globally unique (RFC 3046 section 3.2). Other lines belong to a link.
        SubscriberLine::of(binding).admits(SubscriberLine { circuit_id, remote_id, subscriber_id })
            && (remote_id.is_some()
                || request.message.header.giaddr == binding.giaddr
                || is_on_link())
    } else if request.arrival.link.is_some() {
        is_on_link()
    } else {
        // The message is a unicast of the client, or of its relay agent.
        request.arrival.source == address.ip
            || request.arrival.source == binding.giaddr
            || is_release_of_own_relay(binding, request)
            || is_release_of_listed_relay(binding, request, context)
    };
    if is_there { Ok(()) } else { Err(DropReason::NotFromClient) }
}

/// Returns the source of a relayed message for its lease, if that source is not the giaddr.
pub(crate) fn relay_source<V: LedgerView>(
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> Option<RelaySource> {
    let (giaddr, source) = (request.message.header.giaddr, request.arrival.source);
    let is_stored = context.globals().version >= RelaySource::SINCE;
    (request.is_relayed() && source != giaddr && is_stored)
        .then_some(RelaySource { giaddr, source })
}

/// True if the message is a release from the address that relayed the lease's grant.
fn is_release_of_own_relay(binding: &Binding, request: &Request<'_>) -> bool {
    let sender = RelaySource { giaddr: binding.giaddr, source: request.arrival.source };
    request.message.message_type() == Some(MessageType::Release)
        && binding.details.relay_source() == Some(sender)
}

/// True if a relay agent in `permitted_relays` releases a relayed lease for its subscriber. A BNG
/// may do that from its uplink address, and without giaddr.
fn is_release_of_listed_relay<V: LedgerView>(
    binding: &Binding,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let (settings, source) = (context.settings(), request.arrival.source);
    // A listed network may include clients, which must not release their neighbours' leases.
    let is_client = [VpnNumber::GLOBAL, binding.address.vpn].into_iter().any(|vpn| {
        let address = VpnAddress { vpn, ip: source };
        settings.in_pool(address) || Reserved::of(context.view, address).is_some()
    });
    let is_neighbour =
        settings.subnet_of(binding.address).is_some_and(|subnet| subnet.prefix.contains(source));
    // Importers write 0.0.0.0/0, which names no relay agent.
    let mut listed = settings.packet_rules.permitted_relays.iter().filter(|prefix| prefix.len > 0);
    request.message.message_type() == Some(MessageType::Release)
        && !binding.giaddr.is_unspecified()
        && listed.any(|prefix| prefix.contains(source))
        && !is_client
        && !is_neighbour
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::{Ask, Fixture, OUR_ID, RELAY, Reply, Seen, ip, settings};
    use replication_ledger::Prefix;
    use server_wire::{MessageType, OptionCode};

    // proves [O-01] [O-07]
    #[test]
    fn untrusted_option_82_is_echoed_but_not_stored() {
        const FORGED: &[u8] = b"\x02\x07modem-7";
        let mut fixture = Fixture::new();
        let (address, link) = (fixture.obtain(1), Some(ip("10.0.0.2")));
        for (ask, link, expected) in [
            (Ask::discover(1), link, MessageType::Offer),
            (Ask::selecting(1, OUR_ID, address), link, MessageType::Ack),
            (Ask::renewing(1, address), None, MessageType::Ack),
            (Ask::init_reboot(1, ip("10.9.0.10")), link, MessageType::Nak),
        ] {
            let octets = ask.giaddr(Ipv4Addr::UNSPECIFIED).relay(FORGED).encode();
            let mut message = Message::decode(&octets).expect("a message");
            let network = (&settings(), &NetworkIndex::default());
            assert_eq!(check_relay(&mut message, address, false, network), Ok(()));
            let reply = match fixture.see_message(&message, link) {
                Seen::Replied(reply) => reply,
                Seen::Promised { command, ack, .. } => {
                    let stored = &command.bind().expect("a lease").details;
                    assert_eq!(stored.relay_agent_information(), b"");
                    Reply::decode(&ack)
                }
                other => panic!("{other:?}"),
            };
            assert_eq!((reply.message_type, reply.option(82)), (expected, Some(FORGED)));
        }
    }

    #[test]
    fn only_relay_agents_write_option_82() {
        let check = |ask: Ask, trusted, expected: Option<&[u8]>| {
            let octets = ask.relay(b"\x02\x07modem-7").encode();
            let mut message = Message::decode(&octets).expect("a message");
            let source = message.header.giaddr;
            let network = (&settings(), &NetworkIndex::default());
            assert_eq!(check_relay(&mut message, source, trusted, network), Ok(()));
            assert_eq!(message.option(OptionCode::RELAY_AGENT_INFORMATION), expected);
            let codes: Vec<_> = message.options().iter().map(|(code, _)| code).collect();
            let is_listed = codes.contains(&OptionCode::RELAY_AGENT_INFORMATION);
            assert_eq!((is_listed, codes.is_empty()), (expected.is_some(), false));
        };
        let by_relay = Some(&b"\x02\x07modem-7"[..]);
        check(Ask::discover(1), false, by_relay);
        check(Ask::discover(1).giaddr(Ipv4Addr::UNSPECIFIED), false, None);
        check(Ask::discover(1).giaddr(Ipv4Addr::UNSPECIFIED), true, by_relay);
    }

    #[test]
    fn only_permitted_hosts_are_relay_agents() {
        let check = |permitted: &[Prefix], source: &str, expected| {
            let mut settings = settings();
            settings.packet_rules.permitted_relays = permitted.to_vec();
            settings.subnets[0].relays = vec![ip("10.0.0.11")];
            let octets = Ask::discover(1).encode();
            let mut message = Message::decode(&octets).expect("a message");
            assert_eq!(message.header.giaddr, RELAY);
            let network = (&settings, &NetworkIndex::new(&settings));
            let checked = check_relay(&mut message, ip(source), false, network);
            assert_eq!(checked, expected, "{source}");
        };
        let refused = Err(DropReason::RelayNotPermitted);
        check(&[], "10.0.0.1", Ok(()));
        check(&[], "192.0.2.77", Ok(()));
        check(&[], "10.0.0.11", Ok(()));
        // The first source is the address of a client, the second is unspecified.
        check(&[], "10.0.0.10", refused);
        check(&[], "0.0.0.0", refused);
        let listed = [Prefix { address: ip("10.0.0.0"), len: 28 }];
        check(&listed, "10.0.0.1", Ok(()));
        check(&listed, "10.0.0.10", Ok(()));
        check(&listed, "192.0.2.77", refused);
    }
}
