//! All decisions of the concentrator. Each call handles one event and returns actions.

use crate::address_queries::{AddressQueries, Sender};
use crate::agent::{Agent, LinkAddresses};
use crate::answers::{ASK_DOUBTFUL_AFTER, ASK_DOUBTFUL_EVERY};
use crate::boot_time::BootTime;
use crate::counters::Counters;
use crate::drop_reason::RelayDropReason;
use crate::endings::Endings;
use crate::event::{ConcentratorAction, ConcentratorEvent, ConcentratorOutput, OperatorReport};
use crate::recovery::{FilterChange, Recovery};
use crate::refusals::{PacketRefusal, PacketRefusals, RefusalReason};
use crate::settings::{ConcentratorSettings, GuardMode, InterfaceIndex, ServerSet};
use crate::subscribers::{Subscriber, SubscriberAddress, SubscriberState, Subscribers, VpnIndex};
use crate::sweep::Sweep;
use crate::vpns::Vpns;
use server_link::EthernetAddress;
use server_wire::Message;
use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;
use std::time::Duration;

/// If no server answers, a subscriber of an earlier run is permitted for this time.
pub(crate) const FOUND_KEPT: Duration = Duration::from_secs(24 * 3600);

/// A refused subscriber may show that the kernel's table has a fault. Then the kernel gets the
/// whole table again, but at most once in this time.
pub(crate) const LOAD_GUARD_EVERY: Duration = Duration::from_secs(5);

/// The access concentrator without its sockets.
#[derive(Debug)]
pub struct Concentrator {
    pub(crate) settings: Arc<ConcentratorSettings>,
    pub(crate) agent: Agent,
    pub(crate) subscribers: Subscribers,
    pub(crate) endings: Endings,
    pub(crate) queries: AddressQueries,
    pub(crate) recovery: Recovery,
    pub(crate) sweep: Sweep,
    pub(crate) refusals: PacketRefusals,
    pub(crate) counters: Counters,
    /// The earliest time at which the kernel gets the whole table again.
    guard_load_from: BootTime,
    /// Addresses about which servers disagree: the permitted client and the other one.
    pub(crate) conflicts: BTreeSet<(SubscriberAddress, EthernetAddress, EthernetAddress)>,
    /// True if a server reports every change.
    pub(crate) is_followed: bool,
    pub(crate) vpns: Vpns,
    /// First and last addresses of the attached networks, sorted, without overlaps.
    attached: Vec<(VpnIndex, u32, u32)>,
}

impl Concentrator {
    /// Starts a concentrator. `found` has the subscribers of an earlier run, from the kernel or
    /// from a file.
    pub fn new(
        settings: Arc<ConcentratorSettings>,
        relay_id: Vec<u8>,
        now: BootTime,
        found: Vec<(SubscriberAddress, Subscriber)>,
    ) -> Concentrator {
        let vpns = Vpns::of(&settings);
        let may_open =
            found.is_empty() && settings.guard.opens_without_server && settings.has_ipv4();
        let mut concentrator = Concentrator {
            agent: Agent::new(Arc::clone(&settings), relay_id),
            subscribers: Subscribers::default(),
            endings: Endings::default(),
            queries: AddressQueries::default(),
            recovery: Recovery::new(now, may_open),
            sweep: Sweep::default(),
            refusals: PacketRefusals::default(),
            counters: Counters::default(),
            guard_load_from: now,
            conflicts: BTreeSet::new(),
            is_followed: false,
            vpns,
            attached: Vec::new(),
            settings,
        };
        let mut ask_at = now.plus(ASK_DOUBTFUL_AFTER);
        for (address, subscriber) in found {
            let state = SubscriberState::Doubtful(now.plus(FOUND_KEPT));
            let subscriber = Subscriber { state, ..subscriber };
            concentrator.subscribers.set(address, Some((subscriber, ask_at)));
            ask_at = ask_at.plus(ASK_DOUBTFUL_EVERY);
        }
        concentrator.add_static_hosts();
        concentrator
    }

    fn add_static_hosts(&mut self) {
        let settings = Arc::clone(&self.settings);
        for host in &settings.static_hosts {
            let address = SubscriberAddress { vpn: self.vpn_of(host.interface), ip: host.address };
            let subscriber = Subscriber {
                state: SubscriberState::Static,
                hardware: host.hardware,
                interface: Some(host.interface),
                client_id: None,
                remote_id: None,
                ends: BootTime::NEVER,
                last_transaction: None,
            };
            self.subscribers.set(address, Some((subscriber, BootTime::NEVER)));
        }
    }

    /// Handles one event. Its actions are added to those in `output`.
    pub fn handle(
        &mut self,
        now: BootTime,
        event: ConcentratorEvent<'_>,
        output: &mut ConcentratorOutput,
    ) {
        let first_action = output.actions.len();
        match event {
            ConcentratorEvent::ClientMessage { interface, sender, is_unicast, octets } => {
                let sender = Sender { interface, hardware: sender };
                let relayed = self.client_message(now, sender, is_unicast, octets, output);
                self.counters.count(relayed);
            }
            ConcentratorEvent::ServerMessage { source, octets } => {
                let relayed = self.server_message(now, source, octets, output);
                self.counters.count(relayed);
            }
            ConcentratorEvent::PassingReply { interface, source, octets } => {
                self.passing_reply(now, interface, source, octets, output);
            }
            ConcentratorEvent::PassingRelease { interface, address, hardware } => {
                let address = SubscriberAddress { vpn: self.vpn_of(interface), ip: address };
                self.release(now, address, Sender { interface, hardware });
            }
            ConcentratorEvent::RefusedSource { interface, address, hardware } => {
                let address = SubscriberAddress { vpn: self.vpn_of(interface), ip: address };
                self.refused_source(now, address, Sender { interface, hardware }, output);
            }
            ConcentratorEvent::UnknownDestination(ip) => self.unknown_destination(now, ip, output),
            ConcentratorEvent::Records(records) => {
                if !records.is_empty() {
                    self.server_answered(now);
                }
                for record in records {
                    self.merge(now, record, output);
                }
            }
            ConcentratorEvent::AllRecordsReceived => self.all_records_received(now, output),
            ConcentratorEvent::NamedBySome(addresses) => self.ask_about_each(now, addresses),
            ConcentratorEvent::NoBulkLeasequery => {
                self.sweep.start(now);
                self.ask_about_doubtful(now);
                self.ask_about_gateway(now, output);
            }
            ConcentratorEvent::ServerAnswered => self.server_answered(now),
            ConcentratorEvent::Followed(is_followed) => self.is_followed = is_followed,
            ConcentratorEvent::Answered { address, answer } => self.answered(now, address, answer),
            ConcentratorEvent::LinksChanged(links) => {
                for (interface, link) in links {
                    self.agent.set_link(interface, link);
                }
                self.update_attached();
            }
            ConcentratorEvent::Timer => self.timer(now, output),
        }
        let changes = self.subscribers.take_changes();
        if !changes.is_empty() {
            // The kernel must have the subscriber before the client gets the reply.
            output.actions.insert(first_action, ConcentratorAction::ChangeGuard(changes));
        }
    }

    /// Returns the time at which [`ConcentratorEvent::Timer`] is due.
    pub fn next_wake(&self) -> Option<BootTime> {
        let wakes = [
            self.subscribers.next_wake(),
            self.queries.next_wake(),
            self.recovery.next_wake(),
            self.sweep.next_wake(),
        ];
        wakes.into_iter().flatten().min()
    }

    /// Counts a message that was dropped before it reached the concentrator.
    pub fn count_drop(&mut self, reason: RelayDropReason) {
        self.counters.count(Err(reason));
    }

    fn client_message(
        &mut self,
        now: BootTime,
        sender: Sender,
        is_unicast: bool,
        octets: &[u8],
        output: &mut ConcentratorOutput,
    ) -> Result<(), RelayDropReason> {
        let message = Message::decode(octets).map_err(|_| RelayDropReason::Undecodable)?;
        // Only behind a trusted switch or relay agent may the frame have another sender than the
        // client.
        let configured = self.settings.interface(sender.interface);
        if !configured.trusts_option_82 && message.header.chaddr() != sender.hardware {
            return Err(RelayDropReason::ForgedHardwareAddress);
        }
        self.end_lease_by_client(now, sender, &message)?;
        let start = output.octets.len();
        self.agent.relay_request(
            sender.interface,
            &message,
            octets,
            is_unicast,
            &mut output.octets,
        )?;
        output.actions.push(ConcentratorAction::SendToServers(start..output.octets.len()));
        Ok(())
    }

    fn server_message(
        &mut self,
        now: BootTime,
        source: SocketAddrV4,
        octets: &[u8],
        output: &mut ConcentratorOutput,
    ) -> Result<(), RelayDropReason> {
        // Subscribers can send to this port, too.
        if !self.is_server(*source.ip()) {
            return Err(RelayDropReason::UnknownServer);
        }
        let message = Message::decode(octets).map_err(|_| RelayDropReason::Undecodable)?;
        let start = output.octets.len();
        let to = self.agent.relay_reply(&message, octets, &mut output.octets)?;
        self.server_serves(now, output);
        let server = self.settings.server_at(*source.ip());
        self.learn_from_ack(now, to.interface, server, &message, output);
        output
            .actions
            .push(ConcentratorAction::SendToClient { to, message: start..output.octets.len() });
        Ok(())
    }

    pub(crate) fn is_server(&self, address: Ipv4Addr) -> bool {
        self.settings.servers.iter().any(|server| *server.ip() == address)
    }

    /// Returns the VPN of an interface.
    pub fn vpn_of(&self, interface: InterfaceIndex) -> VpnIndex {
        self.vpns.of_interface(interface)
    }

    /// Returns the name of a VPN. `None` for the global one.
    pub fn vpn_name(&self, vpn: VpnIndex) -> Option<&str> {
        self.vpns.name(vpn)
    }

    /// Returns every VPN.
    pub fn vpns(&self) -> impl Iterator<Item = VpnIndex> + use<> {
        self.vpns.all()
    }

    /// True if an interface of this VPN has the address in an attached network.
    pub(crate) fn is_attached(&self, address: SubscriberAddress) -> bool {
        let ip = u32::from(address.ip);
        let after =
            self.attached.partition_point(|(vpn, first, _)| (*vpn, *first) <= (address.vpn, ip));
        let before = after.checked_sub(1).map(|position| self.attached[position]);
        before.is_some_and(|(vpn, _, last)| vpn == address.vpn && ip <= last)
    }

    /// Makes the sorted list of attached networks. It is needed for hundreds of thousands of
    /// records.
    fn update_attached(&mut self) {
        let mut all = Vec::new();
        for (interface, _) in self.settings.all_interfaces() {
            let vpn = self.vpn_of(interface);
            for network in &self.agent.link(interface).networks {
                let first = u32::from(network.address) & u32::from(network.mask());
                all.push((vpn, first, first | !u32::from(network.mask())));
            }
        }
        all.sort_unstable();
        // A network may contain another one, and several interfaces may have the same.
        all.dedup_by(|next, before| {
            let is_within = next.0 == before.0 && next.1 <= before.2;
            if is_within {
                before.2 = before.2.max(next.2);
            }
            is_within
        });
        self.attached = all;
    }

    pub(crate) fn is_attached_to(&self, interface: InterfaceIndex, address: Ipv4Addr) -> bool {
        let networks = &self.agent.link(interface).networks;
        networks.iter().any(|network| network.contains(address))
    }

    /// [L-13] Only addresses of attached networks are queried.
    fn refused_source(
        &mut self,
        now: BootTime,
        address: SubscriberAddress,
        sender: Sender,
        output: &mut ConcentratorOutput,
    ) {
        let reason = match self.subscribers.get(address) {
            _ if !self.is_attached_to(sender.interface, address.ip) => RefusalReason::Foreign,
            None => RefusalReason::NoLease,
            Some(holder) if holder.hardware == sender.hardware => match holder.interface {
                // Usually, the packet arrived before the kernel had changed its table.
                Some(interface) if interface == sender.interface => {
                    if now >= self.guard_load_from {
                        self.guard_load_from = now.plus(LOAD_GUARD_EVERY);
                        output.actions.push(ConcentratorAction::LoadGuard);
                    }
                    return;
                }
                Some(_) => RefusalReason::OtherInterface,
                // A server has named the client without an interface. The packet shows the
                // interface.
                None => return self.found_at(now, address, sender.interface),
            },
            Some(Subscriber { state: SubscriberState::Doubtful(_), .. }) => RefusalReason::NoLease,
            Some(_) => RefusalReason::OtherClient,
        };
        self.refusals.add(PacketRefusal { at: now, address, sender, reason });
        if reason != RefusalReason::NoLease {
            return;
        }
        match self.recovery.holds(now) {
            true => self.recovery.hold(address, sender),
            false => self.ask(now, address, Some(sender), output),
        }
    }

    pub(crate) fn found_at(
        &mut self,
        now: BootTime,
        address: SubscriberAddress,
        interface: InterfaceIndex,
    ) {
        let Some(holder) = self.subscribers.get(address).cloned() else { return };
        let holder = Subscriber { interface: Some(interface), ..holder };
        self.hold(now, address, holder, ServerSet::default());
    }

    /// Queries all servers about an address, unless that happened a short time ago.
    pub(crate) fn ask(
        &mut self,
        now: BootTime,
        address: SubscriberAddress,
        sender: Option<Sender>,
        output: &mut ConcentratorOutput,
    ) {
        if self.queries.begin(address, sender, now) {
            self.counters.asked += 1;
            output.actions.push(ConcentratorAction::Ask(address));
        }
    }

    fn timer(&mut self, now: BootTime, output: &mut ConcentratorOutput) {
        let change = self.recovery.change_if_due(now);
        self.change_filter(change, output);
        for (address, sender) in self.recovery.take_held(now) {
            self.ask(now, address, Some(sender), output);
        }
        while let Some(address) = self.queries.pop_planned(now) {
            self.ask(now, address, None, output);
        }
        while let Some(address) = self.subscribers.pop_due(now) {
            self.lease_due(now, address, output);
        }
        self.sweep_if_due(now, output);
    }

    pub(crate) fn change_filter(
        &mut self,
        change: Option<FilterChange>,
        output: &mut ConcentratorOutput,
    ) {
        let Some(change) = change else { return };
        let is_open = change == FilterChange::Open;
        let report = if is_open { OperatorReport::Opened } else { OperatorReport::Closed };
        output
            .actions
            .extend([ConcentratorAction::SetOpen(is_open), ConcentratorAction::Report(report)]);
    }

    /// Returns the relay-id in option 82.
    pub fn relay_id(&self) -> &[u8] {
        self.agent.relay_id()
    }

    /// Returns the addresses of an interface.
    pub fn link(&self, interface: InterfaceIndex) -> &LinkAddresses {
        self.agent.link(interface)
    }

    /// Returns the table of subscribers.
    pub fn subscribers(&self) -> &Subscribers {
        &self.subscribers
    }

    /// Returns the last refused packets.
    pub fn refusals(&self) -> &PacketRefusals {
        &self.refusals
    }

    /// Returns the counters.
    pub fn counters(&self) -> &Counters {
        &self.counters
    }

    /// Returns the state of the recovery.
    pub fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    /// True if packets on this interface are filtered or counted.
    pub fn is_guarded(&self, interface: InterfaceIndex) -> bool {
        self.settings.interface(interface).guard != GuardMode::Off
    }
}

#[cfg(test)]
#[path = "concentrator_tests.rs"]
mod tests;
