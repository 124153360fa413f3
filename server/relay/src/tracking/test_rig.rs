//! Drives a tracker of either family in virtual time. Leases and clients are numbers.

use super::{Action, Event, Family, JointAnswer, Report, Sender, Tracker};
use crate::boot_time::BootTime;
use crate::fixture::mac;
use crate::hash::stable_hash;
use crate::settings::{AttachedNetwork, ConcentratorSettings, InterfaceIndex, ServerSet};
use crate::v4::concentrator::V4;
use crate::v4::merging::ServerRecord;
use crate::v4::moves::RelayPath;
use crate::v4::test_device::{Device, SUB0, global};
use crate::v6::answers::ServerRecord6;
use crate::v6::concentrator::V6;
use crate::v6::fixture::{TestDevice6, relay_data};
use crate::v6::leases::VpnPrefix;
use crate::v6::moves::RelayedClient;
use crate::vpns::VpnIndex;
use server_guard::Ipv6Prefix;
use server_wire::v6::RelayLayers;
use std::time::Duration;

pub(super) const LEASE_TIME: Duration = Duration::from_secs(3600);

/// A server's record of a lease on the link of sub0.
#[derive(Clone, Copy)]
pub(super) struct Lease {
    pub(super) number: u8,
    pub(super) client: u8,
    /// Its client identifier or DUID, if that is not the MAC address.
    pub(super) identity: Option<&'static [u8]>,
    pub(super) server: usize,
    pub(super) renewed: BootTime,
    pub(super) is_active: bool,
    /// The Circuit ID or Interface-Id, from any relay agent on the link.
    pub(super) circuit: &'static str,
}

/// Translates the numbers for one family.
pub(super) trait TestFamily: Family {
    fn start(change: fn(&mut ConcentratorSettings)) -> (Tracker<Self>, BootTime);
    fn address(number: u8) -> Self::Address;
    fn key(number: u8) -> Self::Key;
    fn record(tracker: &Tracker<Self>, lease: Lease) -> Self::Record;
    /// Returns the client that may use a lease, and its interface.
    fn permitted(tracker: &Tracker<Self>, number: u8) -> Option<(u8, InterfaceIndex)>;
    /// Returns the addresses of sub0.
    fn link(tracker: &Tracker<Self>) -> Self::Link;
    /// Adds a prefix, which this relay agent then uses to identify the link.
    fn add_prefix(link: &mut Self::Link);
}

impl TestFamily for V4 {
    fn start(change: fn(&mut ConcentratorSettings)) -> (Tracker<V4>, BootTime) {
        let device = Device::start(change, vec![]);
        (device.concentrator, device.now)
    }

    fn address(number: u8) -> Self::Address {
        [10, 9, 0, number].into()
    }

    fn key(number: u8) -> Self::Key {
        global(Self::address(number))
    }

    fn record(_: &Tracker<V4>, lease: Lease) -> ServerRecord {
        ServerRecord {
            server: ServerSet::of(lease.server),
            address: Self::key(lease.number),
            is_leased: lease.is_active,
            hardware: Some(mac(lease.client)),
            client_id: lease.identity.map(Box::from),
            circuit_id: Some(lease.circuit.as_bytes().into()),
            remote_id: None,
            path: Some(RelayPath(stable_hash(lease.circuit.as_bytes()))),
            ends: lease.renewed.plus(LEASE_TIME),
            last_transaction: Some(lease.renewed),
            start_of_state: None,
        }
    }

    fn permitted(tracker: &Tracker<V4>, number: u8) -> Option<(u8, InterfaceIndex)> {
        let held = tracker.leases.get(Self::key(number))?;
        Some((held.hardware[5], held.interface?))
    }

    fn link(tracker: &Tracker<V4>) -> Self::Link {
        tracker.agent.link(SUB0).clone()
    }

    fn add_prefix(link: &mut Self::Link) {
        link.gateway = Some([10, 7, 0, 1].into());
        link.networks.insert(0, AttachedNetwork { address: [10, 7, 0, 0].into(), len: 24 });
    }
}

impl TestFamily for V6 {
    fn start(change: fn(&mut ConcentratorSettings)) -> (Tracker<V6>, BootTime) {
        let device = TestDevice6::start(change, vec![]);
        (device.concentrator, device.now)
    }

    fn address(number: u8) -> Self::Address {
        [0x2001, 0xdb8, 0x100, number.into(), 0, 0, 0, 1].into()
    }

    fn key(number: u8) -> Self::Key {
        VpnPrefix { vpn: VpnIndex(0), prefix: Ipv6Prefix::new(Self::address(number), 64) }
    }

    fn record(tracker: &Tracker<V6>, lease: Lease) -> ServerRecord6 {
        let octets = relay_data(lease.client, 0, lease.circuit);
        let (layers, _) = RelayLayers::decode(&octets).expect("a layer");
        ServerRecord6 {
            server: ServerSet::of(lease.server),
            key: Self::key(lease.number),
            duid: lease.identity.unwrap_or(&mac(lease.client)).into(),
            location: tracker.locate(VpnIndex(0), &layers),
            client: RelayedClient::of(&layers),
            ends: lease.is_active.then(|| lease.renewed.plus(LEASE_TIME)),
            last_transaction: lease.renewed,
        }
    }

    fn permitted(tracker: &Tracker<V6>, number: u8) -> Option<(u8, InterfaceIndex)> {
        let at = tracker.leases.get(Self::key(number))?.at;
        Some((at.hardware?[5], at.interface))
    }

    fn link(tracker: &Tracker<V6>) -> Self::Link {
        tracker.agent.link(SUB0).clone()
    }

    fn add_prefix(link: &mut Self::Link) {
        link.addresses.insert(0, ([0x2001, 2, 0, 0, 0, 0, 0, 1].into(), 64));
    }
}

/// A tracker, its clock, and the results of its actions.
pub(super) struct Rig<F: Family> {
    pub(super) tracker: Tracker<F>,
    pub(super) now: BootTime,
    pub(super) is_open: bool,
    pub(super) reports: Vec<Report<F>>,
    asked: Vec<u8>,
}

impl<F: TestFamily> Rig<F> {
    pub(super) fn new() -> Self {
        Self::with(|_| {})
    }

    pub(super) fn with(change: fn(&mut ConcentratorSettings)) -> Self {
        let (tracker, now) = F::start(change);
        Rig { tracker, now, is_open: false, reports: Vec::new(), asked: Vec::new() }
    }

    /// Returns a rig whose interfaces are subscriber lines in one subnet.
    pub(super) fn with_lines() -> Self {
        let mut rig = Self::with(|settings| settings.guard.host_routes = true);
        rig.handle(Event::LinksChanged(vec![(InterfaceIndex(1), F::link(&rig.tracker))]));
        rig
    }

    /// Returns a rig whose sub0 has two prefixes. Other relay agents use the one that it does not.
    pub(super) fn with_two_prefixes() -> Self {
        let mut rig = Self::with(|settings| settings.guard.host_routes = true);
        let mut link = F::link(&rig.tracker);
        F::add_prefix(&mut link);
        rig.handle(Event::LinksChanged(vec![(SUB0, link)]));
        rig
    }

    pub(super) fn handle(&mut self, event: Event<'_, F>) {
        self.tracker.handle(self.now, event);
        for action in self.tracker.take_actions() {
            match action {
                // Number 1 is the gateway, which is queried only as a probe.
                Action::Ask(key) => self.asked.extend((2..=u8::MAX).find(|it| F::key(*it) == key)),
                Action::SetOpen(is_open) => self.is_open = is_open,
                Action::Report(report) => self.reports.push(report),
                _ => {}
            }
        }
    }

    /// Lets time pass, and returns the leases that were queried since the last call.
    pub(super) fn wait(&mut self, seconds: u64) -> Vec<u8> {
        let end = self.now.plus(Duration::from_secs(seconds));
        while let Some(due) = self.tracker.next_wake().filter(|due| *due <= end) {
            self.now = self.now.max(due);
            self.handle(Event::Timer);
        }
        self.now = end;
        std::mem::take(&mut self.asked)
    }

    /// Returns a lease that the client of the same number renewed `age` seconds ago.
    pub(super) fn lease(&self, number: u8, age: u64) -> Lease {
        let renewed = self.now.minus(Duration::from_secs(age));
        Lease {
            number,
            client: number,
            identity: None,
            server: 0,
            renewed,
            is_active: true,
            circuit: "sub0",
        }
    }

    fn records(&self, leases: &[Lease]) -> Vec<F::Record> {
        leases.iter().map(|lease| F::record(&self.tracker, *lease)).collect()
    }

    /// Delivers records by bulk or active leasequery.
    pub(super) fn receive(&mut self, leases: &[Lease]) {
        self.handle(Event::Records(self.records(leases)));
    }

    /// Ends a query to which all servers have answered.
    pub(super) fn answer(&mut self, number: u8, leases: &[Lease]) {
        self.end_query(number, leases, ServerSet::of(0), true);
    }

    pub(super) fn end_query(
        &mut self,
        number: u8,
        leases: &[Lease],
        managed_by: ServerSet,
        is_complete: bool,
    ) {
        let key = F::key(number);
        self.handle(Event::Answer { key, records: self.records(leases) });
        let answer = JointAnswer { records: self.records(leases), managed_by, is_complete };
        self.handle(Event::QueryEnded { key, answer });
    }

    pub(super) fn refuse(&mut self, number: u8) {
        let sender = Sender { interface: SUB0, hardware: mac(number) };
        self.handle(Event::RefusedSource { sender, address: F::address(number) });
    }

    /// Returns the client that may use a lease on sub0.
    pub(super) fn holder(&self, number: u8) -> Option<u8> {
        let (client, interface) = F::permitted(&self.tracker, number)?;
        assert_eq!(interface, SUB0);
        Some(client)
    }
}
