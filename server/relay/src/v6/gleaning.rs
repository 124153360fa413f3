//! Relays DHCPv6 messages, and follows the leases in them.
//!
//! [Z-14] A Reply adds, extends or ends a lease, and so does a Release or Decline of its own client.
//! A lease that a Reply leaves out stays, because some clients renew each IA by itself.

use super::agent::Request6;
use super::concentrator::{Concentrator6, PrefixLimit, Reply6};
use super::exchanges::Exchange;
use super::leases::{Attachment, Lease6, VpnPrefix};
use crate::boot_time::BootTime;
use crate::drop_reason::RelayDropReason;
use crate::settings::{GuardMode, ServerSet};
use crate::tracking::order::{Order, order};
use crate::tracking::{Action, Report, Sender, SubscriberState};
use server_guard::Ipv6Prefix;
use server_wire::v6::{
    Ia, IaLease, Message, MessageType, OptionCode, PORT_CLIENT, PORT_SERVER, Packet, RelayLayer,
    StatusCode,
};
use std::net::{Ipv6Addr, SocketAddrV6};
use std::time::Duration;

/// A shorter prefix gets no route. A server that repeats a hint such as ::/0 would otherwise send
/// all traffic to one subscriber.
const LENGTH_MIN: u8 = 16;
/// The time between two log events about the limits of prefixes.
const REPORT_LIMIT_EVERY: Duration = Duration::from_secs(10);

impl Concentrator6 {
    /// Handles a datagram from the clients' side.
    pub(crate) fn client_message(
        &mut self,
        now: BootTime,
        request: &Request6<'_>,
    ) -> Result<(), RelayDropReason> {
        let wrapped = self.agent.wrap(request)?;
        match Packet::decode(&wrapped) {
            Ok(packet) => self.follow_request(now, request, &packet)?,
            // A server could understand it, and end the lease of a neighbour.
            Err(_) if request.octets.first().is_some_and(|it| ends_leases(MessageType(*it))) => {
                return Err(RelayDropReason::Undecodable);
            }
            Err(_) => {}
        }
        self.actions.push(Action::SendToServers(wrapped));
        Ok(())
    }

    fn follow_request(
        &mut self,
        now: BootTime,
        request: &Request6<'_>,
        Packet { layers, message }: &Packet<'_>,
    ) -> Result<(), RelayDropReason> {
        let (sender @ Sender { interface, hardware }, source) =
            (request.sender, *request.source.ip());
        let layer = layers.outermost().ok_or(RelayDropReason::Undecodable)?;
        let configured = self.settings.interface(interface);
        if !configured.trusts_option_82 && message.options.has(OptionCode::VSS) {
            return Err(RelayDropReason::ForgedRelayInformation);
        }
        // The source becomes a next hop. With that of a neighbour, the sender would get its packets.
        let is_taken = configured.ipv6.guard == GuardMode::Filter
            && self.leases.hardware_of(interface, source).is_some_and(|known| known != hardware);
        let is_next_hop =
            !is_taken && (source.is_unicast_link_local() || configured.trusts_option_82);
        if !is_next_hop && message.ias().next().is_some() {
            return Err(RelayDropReason::ForgedSource);
        }
        let may_lease = matches!(
            message.message_type,
            MessageType::SOLICIT | MessageType::REQUEST | MessageType::RENEW | MessageType::REBIND
        );
        if !self.family.exchanges.add(now, layer, message, Exchange { sender, may_lease }) {
            return Err(RelayDropReason::ForgedSource);
        }
        if ends_leases(message.message_type) {
            let at = Attachment { interface, next_hop: Some(source), hardware: Some(hardware) };
            let keys =
                message.ias().flat_map(Ia::leases).map(|it| self.key(interface, prefix_of(&it)));
            let keys: Vec<_> = keys.filter(|key| self.leases.get(*key).is_some()).collect();
            if !keys.iter().all(|key| self.is_holder(*key, at, message)) {
                return Err(RelayDropReason::ForgedRelease);
            }
            keys.into_iter().for_each(|key| self.end(now, key));
        }
        Ok(())
    }

    fn is_holder(&self, key: VpnPrefix, at: Attachment, message: &Message<'_>) -> bool {
        let both = self.leases.get(key).zip(message.client_id);
        both.is_some_and(|(lease, duid)| lease.may_be_of(duid) && lease.at.may_be(at))
    }

    /// Handles a datagram from the servers' side.
    pub(crate) fn server_message(
        &mut self,
        now: BootTime,
        source: Ipv6Addr,
        octets: &[u8],
    ) -> Result<(), RelayDropReason> {
        let server = self.server_at(source).ok_or(RelayDropReason::UnknownServer)?;
        let layer = RelayLayer::decode(octets).map_err(|_| RelayDropReason::Undecodable)?;
        if layer.header.message_type != MessageType::RELAY_REPLY {
            return Err(RelayDropReason::WrongDirection);
        }
        // [Z-07] The message inside need not be understood.
        let inner = layer.inner().ok_or(RelayDropReason::Undecodable)?;
        let message = Packet::decode(octets).ok().map(|packet| packet.message);
        let exchange = message.and_then(|message| self.family.exchanges.get(&layer, &message));
        let peer = layer.header.peer_address;
        let (interface, hardware) = match exchange {
            Some(Exchange { sender, .. }) => (sender.interface, Some(sender.hardware)),
            None => {
                let hardware = |interface| self.leases.hardware_of(interface, peer);
                let interface = self
                    .agent
                    .interface_of(&layer, hardware)
                    .ok_or(RelayDropReason::NoInterface)?;
                (interface, hardware(interface))
            }
        };
        // RFC 6607: a server that has used the option returns it.
        if self.settings.interface(interface).vpn.is_some() && layer.vss().is_none() {
            return Err(RelayDropReason::VpnIgnored);
        }
        self.server_serves(now);
        // [Z-22] No other type changes a lease.
        if let Some(reply) = message.filter(|it| it.message_type == MessageType::REPLY) {
            // Its sender was not checked, or was forgotten in a restart. The client will ask again.
            if exchange.is_none() && reply.ias().next().is_some() {
                return Err(RelayDropReason::NotRequested);
            }
            if exchange.is_some_and(|exchange| exchange.may_lease) {
                let at = Attachment { interface, next_hop: Some(peer), hardware };
                self.follow_reply(now, ServerSet::of(server), at, &reply)?;
            }
        }
        let port = match inner.first() == Some(&MessageType::RELAY_REPLY.0) {
            // [Z-08]
            true => layer.downstream_port().filter(|port| *port != 0).unwrap_or(PORT_SERVER),
            false => PORT_CLIENT,
        };
        let to = SocketAddrV6::new(peer, port, 0, 0);
        self.actions.push(Action::SendToClient(Reply6 {
            interface,
            to,
            hardware,
            octets: inner.to_vec(),
        }));
        Ok(())
    }

    /// Returns the position of a server among those for IPv6.
    pub(crate) fn server_at(&self, address: Ipv6Addr) -> Option<usize> {
        self.settings.servers6.iter().position(|server| *server.ip() == address)
    }

    /// Takes the leases of a Reply. Fails if it has prefixes and none of them has room.
    fn follow_reply(
        &mut self,
        now: BootTime,
        known_to: ServerSet,
        at: Attachment,
        reply: &Message<'_>,
    ) -> Result<(), RelayDropReason> {
        let Some(duid) = reply.client_id else { return Ok(()) };
        for ended in reply.ias().flat_map(Ia::leases).filter(|it| it.valid_seconds == 0) {
            // Anybody can make a server say this about the prefix of a neighbour.
            let key = self.key(at.interface, prefix_of(&ended));
            if self.is_holder(key, at, reply) {
                self.end(now, key);
            }
        }
        let granted = reply.ias().filter(|ia| {
            [reply.options, ia.options].iter().all(|it| it.status().code == StatusCode::SUCCESS)
        });
        let lease =
            Lease6 { duid: duid.into(), last_transaction: Some(now), known_to, ..Lease6::at(at) };
        let (mut has_prefix, mut lacks_room) = (false, false);
        for given in granted.flat_map(Ia::leases).filter(|it| it.valid_seconds > 0) {
            let key = self.key(at.interface, prefix_of(&given));
            let ends = match given.valid_seconds {
                u32::MAX => BootTime::NEVER,
                seconds => now.plus(Duration::from_secs(seconds.into())),
            };
            let mut lease = Lease6 { ends, ..lease.clone() };
            if let Some(held) = self.leases.get(key)
                && self.is_holder(key, at, reply)
                && matches!(order(held.last_transaction, Some(now)), Order::Same)
            {
                lease.confirm(held.known_to, held.ends);
            }
            self.leases.repeat_route(key, at);
            match self.hold(now, key, lease) {
                true => has_prefix |= !key.prefix.is_address(),
                false => lacks_room = true,
            }
        }
        if lacks_room && !has_prefix { Err(RelayDropReason::PrefixLimit) } else { Ok(()) }
    }

    /// Puts a lease into the table, unless a static host has it or it cannot be routed. Returns
    /// false if a limit forbids it.
    pub(super) fn hold(&mut self, now: BootTime, key: VpnPrefix, lease: Lease6) -> bool {
        let is_static =
            self.leases.overlapping(key).any(|(_, held)| held.state == SubscriberState::Static);
        // RFC 6603: a router's address may lie in its own prefix, whose entry then serves both.
        let is_in_own_prefix = key.prefix.is_address()
            && self.leases.overlapping(key).any(|(around, held)| {
                around != key && held.may_be_of(&lease.duid) && held.at.may_be(lease.at)
            });
        if is_static || is_in_own_prefix || !is_routable(key.prefix) {
            return true;
        }
        if !self.leases.has_room(key, &lease, &self.settings.interface(lease.at.interface).ipv6) {
            if Some(now) >= self.family.limit_report_from {
                self.family.limit_report_from = Some(now.plus(REPORT_LIMIT_EVERY));
                let report = PrefixLimit { prefix: key.prefix, lease };
                self.actions.push(Action::Report(Report::Family(report)));
            }
            return false;
        }
        self.mark_leased(key);
        self.leases.insert(key, lease);
        true
    }
}

fn ends_leases(message_type: MessageType) -> bool {
    matches!(message_type, MessageType::RELEASE | MessageType::DECLINE)
}

fn prefix_of(lease: &IaLease<'_>) -> Ipv6Prefix {
    Ipv6Prefix::new(lease.address, lease.length)
}

fn is_routable(prefix: Ipv6Prefix) -> bool {
    let first = prefix.address();
    prefix.length() >= LENGTH_MIN
        && first.segments()[0] != 0
        && !first.is_multicast()
        && !first.is_unicast_link_local()
}
