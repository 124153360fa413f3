//! The state of the concentrator for IPv6, its timers, and the packets that the guard refuses.

use super::agent::Agent6;
use super::exchanges::Exchanges;
use super::leases::{Attachment, KernelChange, KernelEntry, Lease6, Leases6, VpnPrefix};
use crate::address_queries::{AddressQueries, Sender};
use crate::boot_time::BootTime;
use crate::concentrator::{FOUND_KEPT, LOAD_GUARD_EVERY};
use crate::counters::Counters;
use crate::endings::Endings;
use crate::recovery::{FilterChange, Recovery};
use crate::refusals::{PacketRefusal, PacketRefusals, RefusalReason};
use crate::settings::{ConcentratorSettings, GuardMode, InterfaceIndex};
use crate::subscribers::SubscriberState;
use crate::vpns::Vpns;
use server_guard::Ipv6Prefix;
use server_link::EthernetAddress;
use std::net::{Ipv6Addr, SocketAddrV6};
use std::sync::Arc;
use std::time::Duration;

/// A lease of an earlier run stays this long after its end, unless a server has answered about it.
/// The file may lack its last renewal, and the next one is due at about that end.
const FOUND_GRACE: Duration = Duration::from_secs(120);
/// No delegated prefix is longer, so one query covers all addresses that share these bits.
const SUBNET_LENGTH: u8 = 64;

/// A message for the clients' side.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reply6 {
    pub(crate) interface: InterfaceIndex,
    pub(crate) to: SocketAddrV6,
    /// `None`: the kernel must find it by neighbour discovery.
    pub(crate) hardware: Option<EthernetAddress>,
    pub(crate) octets: Vec<u8>,
}

/// An action for the program. The kernel must get [`Leases6::take_changes`] first.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Action6 {
    SendToServers(Vec<u8>),
    SendToClient(Reply6),
    /// Give the kernel the whole table again, because it refuses a permitted subscriber.
    LoadGuard,
    /// Permit all packets, or filter them again.
    SetOpen(bool),
    /// Query all servers about the first address of this prefix.
    Ask(VpnPrefix),
    /// End the pauses between bulk leasequeries, because a server is back.
    RestartQueries,
    /// Tell the operator that the first server has sent all its records.
    ReportRecovered,
    /// Tell the operator that a prefix gets no route, because of a limit.
    ReportLimit(Ipv6Prefix, Lease6),
}

/// The access concentrator for IPv6, without its sockets.
#[derive(Debug)]
pub(crate) struct Concentrator6 {
    pub(crate) settings: Arc<ConcentratorSettings>,
    pub(crate) vpns: Vpns,
    pub(crate) agent: Agent6,
    pub(crate) leases: Leases6,
    pub(crate) recovery: Recovery<VpnPrefix>,
    pub(crate) refusals: PacketRefusals<VpnPrefix>,
    pub(crate) counters: Counters,
    /// The actions that the program has not taken yet.
    pub(crate) actions: Vec<Action6>,
    pub(super) exchanges: Exchanges,
    pub(super) endings: Endings<VpnPrefix>,
    pub(super) queries: AddressQueries<VpnPrefix>,
    /// The earliest times of the next [`Action6::ReportLimit`] and [`Action6::LoadGuard`].
    pub(super) limit_report_from: BootTime,
    guard_load_from: BootTime,
}

impl Concentrator6 {
    /// Starts with the leases of an earlier run. Of overlapping ones, the last counts.
    pub(crate) fn new(
        settings: Arc<ConcentratorSettings>,
        relay_id: Vec<u8>,
        now: BootTime,
        found: Vec<(Ipv6Prefix, Lease6)>,
    ) -> Concentrator6 {
        let filters = settings.interfaces.iter().any(|it| it.ipv6.guard == GuardMode::Filter);
        let may_open = filters && found.is_empty() && settings.guard.opens_without_server;
        let found = found.into_iter().map(|(prefix, lease)| {
            let until = match lease.ends {
                BootTime::NEVER => now.plus(FOUND_KEPT),
                ends => ends.plus(FOUND_GRACE),
            };
            (prefix, Lease6 { state: SubscriberState::Doubtful(until), ..lease })
        });
        let fixed = static_hosts(&settings).map(|(prefix, at)| {
            (prefix, Lease6 { state: SubscriberState::Static, ..Lease6::at(at) })
        });
        let (vpns, mut leases) = (Vpns::of(&settings), Leases6::default());
        for (prefix, lease) in found.chain(fixed) {
            leases.insert(VpnPrefix { vpn: vpns.of_interface(lease.at.interface), prefix }, lease);
        }
        leases.expire(now);
        Concentrator6 {
            agent: Agent6::new(Arc::clone(&settings), relay_id),
            settings,
            vpns,
            leases,
            recovery: Recovery::new(now, may_open),
            refusals: PacketRefusals::default(),
            counters: Counters::default(),
            actions: Vec::new(),
            exchanges: Exchanges::default(),
            endings: Endings::default(),
            queries: AddressQueries::default(),
            limit_report_from: now,
            // The packets that arrive during the recovery must not delay it.
            guard_load_from: now.plus(LOAD_GUARD_EVERY),
        }
    }

    /// Returns a prefix in the VPN of an interface.
    pub(crate) fn key(&self, interface: InterfaceIndex, prefix: Ipv6Prefix) -> VpnPrefix {
        VpnPrefix { vpn: self.vpns.of_interface(interface), prefix }
    }

    /// Returns the changes that fill an empty kernel. The table has each address once, but a static
    /// host may have the same link-local address on many interfaces.
    pub(crate) fn all_entries(&self) -> Vec<KernelChange> {
        let repeated = static_hosts(&self.settings)
            .filter(|(prefix, _)| prefix.address().is_unicast_link_local())
            .map(|(prefix, at)| (self.key(at.interface, prefix), at))
            .filter(|(key, at)| self.leases.get(*key).is_none_or(|held| held.at != *at));
        let mut all = self.leases.all_entries();
        all.extend(repeated.map(|(key, at)| (KernelEntry::Lease(key, at), true)));
        all
    }

    /// Returns the time at which [`Concentrator6::timer`] is due.
    pub(crate) fn next_wake(&self) -> Option<BootTime> {
        [self.leases.next_end(), self.queries.next_wake(), self.recovery.next_wake()]
            .into_iter()
            .flatten()
            .min()
    }

    /// Does everything that is due.
    pub(crate) fn timer(&mut self, now: BootTime) {
        self.leases.expire(now);
        let change = self.recovery.change_if_due(now);
        self.actions.extend(change.map(|change| Action6::SetOpen(change == FilterChange::Open)));
        for (key, _) in self.recovery.take_held(now) {
            if self.leases.overlapping(key).next().is_none() {
                self.ask(now, key);
            }
        }
        while let Some(key) = self.queries.pop_planned(now) {
            self.queries.clear_negative(key);
            self.ask(now, key);
        }
    }

    /// Queries all servers, unless that happened a short time ago.
    pub(super) fn ask(&mut self, now: BootTime, key: VpnPrefix) {
        if self.queries.begin(key, None, now) {
            self.counters.asked += 1;
            self.actions.push(Action6::Ask(key));
        }
    }

    /// Handles a packet that the guard has refused.
    pub(crate) fn refused_source(&mut self, now: BootTime, sender: Sender, source: Ipv6Addr) {
        let address = self.key(sender.interface, source.into());
        let query = self.query_for(sender.interface, source);
        let holder = self.leases.overlapping(address).next().map(|(key, it)| (key, it.clone()));
        let reason = match holder {
            None if query.is_none() => RefusalReason::Foreign,
            None => RefusalReason::NoLease,
            Some((key, mut lease)) => match (
                lease.at.interface == sender.interface,
                lease.at.hardware.map(|it| it == sender.hardware),
            ) {
                // The relay data had no option 79.
                (true, None) => {
                    lease.at.hardware = Some(sender.hardware);
                    return self.leases.insert(key, lease);
                }
                (true, Some(true)) => return self.holder_refused(now),
                _ if matches!(lease.state, SubscriberState::Doubtful(_)) => RefusalReason::NoLease,
                (false, Some(true)) => RefusalReason::OtherInterface,
                _ => RefusalReason::OtherClient,
            },
        };
        self.refusals.add(PacketRefusal { at: now, address, sender, reason });
        match query.filter(|_| reason == RefusalReason::NoLease) {
            Some(key) if self.recovery.holds(now) => self.recovery.hold(key, sender),
            Some(key) => self.ask(now, key),
            None => {}
        }
    }

    /// Usually the packet arrived before the kernel had its lease. Otherwise its table has a fault.
    fn holder_refused(&mut self, now: BootTime) {
        if now >= self.guard_load_from {
            self.guard_load_from = now.plus(LOAD_GUARD_EVERY);
            self.actions.push(Action6::LoadGuard);
        }
    }

    /// [Y-11] Returns the subject of the query about a source. `None` if it cannot be leased there.
    fn query_for(&self, interface: InterfaceIndex, source: Ipv6Addr) -> Option<VpnPrefix> {
        let subnet = Ipv6Prefix::new(source, SUBNET_LENGTH);
        let is_of_link = self.agent.link(interface).has_on_link(source.into())
            || self.agent.link_address(interface).is_some_and(|link| subnet.covers(link.into()));
        if is_of_link {
            return Some(self.key(interface, source.into()));
        }
        let networks = &self.settings.interface(interface).ipv6.networks;
        let is_attached = networks.is_empty() || networks.iter().any(|it| it.covers(source.into()));
        is_attached.then(|| self.key(interface, subnet))
    }

    /// Ends a lease, so that no older record of a server restores it.
    pub(super) fn end(&mut self, at: BootTime, key: VpnPrefix) {
        self.endings.add(key, at);
        self.leases.remove(key);
    }

    /// [Z-21] Ends the leases that the operator has selected. Returns their number.
    pub(crate) fn clear(
        &mut self,
        now: BootTime,
        is_selected: impl Fn(Ipv6Prefix, &Lease6) -> bool,
    ) -> usize {
        let leases = self.leases.iter().filter(|(_, lease)| lease.state != SubscriberState::Static);
        let keys: Vec<_> = leases
            .filter(|(key, lease)| is_selected(key.prefix, lease))
            .map(|(key, _)| key)
            .collect();
        keys.iter().for_each(|key| self.end(now, *key));
        keys.len()
    }
}

fn static_hosts(settings: &ConcentratorSettings) -> impl Iterator<Item = (Ipv6Prefix, Attachment)> {
    settings.static_hosts6.iter().map(|host| {
        let (interface, hardware) = (host.interface, Some(host.hardware));
        (host.address, Attachment { interface, next_hop: None, hardware })
    })
}
