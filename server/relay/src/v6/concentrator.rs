//! DHCPv6 as a [`Family`]: the start, and the packets that the guard refuses.

use super::agent::{Agent6, Link6, Request6};
use super::answers::ServerRecord6;
use super::exchanges::Exchanges;
use super::leases::{Attachment, KernelChange, KernelEntry, Lease6, Leases6, VpnPrefix};
use crate::boot_time::BootTime;
use crate::drop_reason::RelayDropReason;
use crate::settings::{ConcentratorSettings, GuardMode, InterfaceIndex};
use crate::tracking::refusals::{PacketRefusal, RefusalReason};
use crate::tracking::{
    FOUND_KEPT, Family, JointAnswer, LOAD_GUARD_EVERY, Sender, SubscriberState, Tracker,
};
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

/// A prefix gets no route, because of a limit.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct PrefixLimit {
    pub(crate) prefix: Ipv6Prefix,
    pub(crate) lease: Lease6,
}

/// The address family IPv6.
#[derive(Debug, Default)]
pub(crate) struct V6 {
    pub(super) exchanges: Exchanges,
    /// The earliest time of the next [`PrefixLimit`].
    pub(super) limit_report_from: Option<BootTime>,
}

/// The access concentrator for IPv6.
pub(crate) type Concentrator6 = Tracker<V6>;

impl Concentrator6 {
    /// Starts with the leases of an earlier run. Of overlapping ones, the last counts.
    pub(crate) fn new(
        settings: Arc<ConcentratorSettings>,
        relay_id: Vec<u8>,
        now: BootTime,
        found: Vec<(Ipv6Prefix, Lease6)>,
    ) -> Concentrator6 {
        let filters = settings.interfaces.iter().any(|it| it.ipv6.guard == GuardMode::Filter);
        let agent = Agent6::new(Arc::clone(&settings), relay_id);
        let mut tracker =
            Self::empty(Arc::clone(&settings), agent, now, filters && found.is_empty());
        // The packets that arrive during the recovery must not delay it.
        tracker.guard_load_from = now.plus(LOAD_GUARD_EVERY);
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
        for (prefix, lease) in found.chain(fixed) {
            tracker.leases.insert(tracker.key(lease.at.interface, prefix), lease);
        }
        tracker.leases.expire(now);
        tracker
    }

    /// Returns a prefix in the VPN of an interface.
    pub(crate) fn key(&self, interface: InterfaceIndex, prefix: Ipv6Prefix) -> VpnPrefix {
        VpnPrefix { vpn: self.vpns.of_interface(interface), prefix }
    }

    /// True if the address is in a prefix of the interface, or in the subnet of its link-address.
    pub(super) fn is_on_link(&self, interface: InterfaceIndex, address: Ipv6Addr) -> bool {
        let subnet = Ipv6Prefix::new(address, SUBNET_LENGTH);
        self.agent.link(interface).has_on_link(address.into())
            || self.agent.link_address(interface).is_some_and(|link| subnet.covers(link.into()))
    }

    /// [Y-11] Returns the subject of the query about a source. `None` if it cannot be leased there.
    fn query_for(&self, interface: InterfaceIndex, source: Ipv6Addr) -> Option<VpnPrefix> {
        if self.is_on_link(interface, source) {
            return Some(self.key(interface, source.into()));
        }
        let networks = &self.settings.interface(interface).ipv6.networks;
        let is_attached = networks.is_empty() || networks.iter().any(|it| it.covers(source.into()));
        is_attached.then(|| self.key(interface, Ipv6Prefix::new(source, SUBNET_LENGTH)))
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

impl Family for V6 {
    type Address = Ipv6Addr;
    type Key = VpnPrefix;
    type Table = Leases6;
    type Agent = Agent6;
    type Link = Link6;
    type Request<'a> = Request6<'a>;
    type Reply = Reply6;
    type Record = ServerRecord6;
    type Change = KernelChange;
    type Report = PrefixLimit;

    fn client_message(
        tracker: &mut Concentrator6,
        now: BootTime,
        request: &Request6<'_>,
    ) -> Result<(), RelayDropReason> {
        tracker.client_message(now, request)
    }

    fn server_message(
        tracker: &mut Concentrator6,
        now: BootTime,
        source: Ipv6Addr,
        octets: &[u8],
    ) -> Result<(), RelayDropReason> {
        tracker.server_message(now, source, octets)
    }

    fn refused_source(
        tracker: &mut Concentrator6,
        now: BootTime,
        sender: Sender,
        source: Ipv6Addr,
    ) {
        let address = tracker.key(sender.interface, source.into());
        let query = tracker.query_for(sender.interface, source);
        let holder = tracker.leases.overlapping(address).next().map(|(key, it)| (key, it.clone()));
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
                    return tracker.leases.insert(key, lease);
                }
                (true, Some(true)) => return tracker.holder_refused(now),
                _ if lease.state.is_doubtful() => RefusalReason::NoLease,
                (false, Some(true)) => RefusalReason::OtherInterface,
                _ => RefusalReason::OtherClient,
            },
        };
        tracker.refuse(PacketRefusal { at: now, address, sender, reason }, query);
    }

    fn set_links(tracker: &mut Concentrator6, links: Vec<(InterfaceIndex, Link6)>) {
        for (interface, link) in links {
            tracker.agent.links[usize::from(interface.0)].update(&link);
        }
        tracker.index_links();
    }

    fn merge(
        tracker: &mut Concentrator6,
        now: BootTime,
        record: ServerRecord6,
        asked: Option<VpnPrefix>,
    ) {
        if asked.is_none_or(|key| tracker.counts_in_answer(key, &record)) {
            tracker.merge(now, &record);
        }
    }

    fn denies(
        tracker: &Concentrator6,
        now: BootTime,
        key: VpnPrefix,
        answer: &JointAnswer<ServerRecord6>,
    ) -> bool {
        let Some(held) = tracker.leases.get(key) else { return false };
        // ISC dhcpd, which has no bulk leasequery, answers NotConfigured for all leases outside its
        // address pools, including delegated prefixes.
        let cannot_tell =
            tracker.sweep.is_running() && answer.is_complete && answer.managed_by.is_empty();
        let mut active = answer.records.iter().filter(|it| it.key == key && it.ends > Some(now));
        !cannot_tell
            && !active.any(|it| held.may_be_of(&it.duid) && !tracker.may_have_moved(held, it))
    }

    fn leases_due(tracker: &mut Concentrator6, now: BootTime) {
        tracker.leases.expire(now);
    }

    fn probe_key(tracker: &Concentrator6) -> Option<VpnPrefix> {
        let (first, _) = tracker.settings.all_interfaces().next()?;
        let server = tracker.settings.servers6.first().map(|server| *server.ip());
        Some(tracker.key(first, tracker.agent.link_address(first).or(server)?.into()))
    }

    fn take_changes(tracker: &mut Concentrator6) -> Vec<KernelChange> {
        tracker.leases.take_changes()
    }

    /// Returns the changes that fill an empty kernel. The table has each address once, but a static
    /// host may have the same link-local address on many interfaces.
    fn all_entries(tracker: &Concentrator6) -> Vec<KernelChange> {
        let repeated = static_hosts(&tracker.settings)
            .filter(|(prefix, _)| prefix.address().is_unicast_link_local())
            .map(|(prefix, at)| (tracker.key(at.interface, prefix), at))
            .filter(|(key, at)| tracker.leases.get(*key).is_none_or(|held| held.at != *at));
        let mut all = tracker.leases.all_entries();
        all.extend(repeated.map(|(key, at)| (KernelEntry::Lease(key, at), true)));
        all
    }
}

fn static_hosts(settings: &ConcentratorSettings) -> impl Iterator<Item = (Ipv6Prefix, Attachment)> {
    settings.static_hosts6.iter().map(|host| {
        let (interface, hardware) = (host.interface, Some(host.hardware));
        (host.address, Attachment { interface, next_hop: None, hardware })
    })
}
