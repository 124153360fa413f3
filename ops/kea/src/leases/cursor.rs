//! Lists leases in address order, which Kea's paging depends on.
//!
//! The ledger is sorted by key instead: by VPN first, and by a hash within an IPv6 /64. So the cursor
//! repeatedly selects a window with the lowest remaining addresses. A lease that exists during the
//! whole listing appears exactly once.

use super::filter::Filter;
use super::record::{self, KeaLease};
use crate::Server;
use crate::caches::lock;
use crate::commands::Call;
use crate::limits::{BATCH_LEN, SCAN_LEN, SORTED_LEN_MAX};
use crate::smallest::Smallest;
use crate::subnets::{AnySubnet, SubnetFinder, vpns};
use ops_config::edit::Family;
use replication_ledger::{Binding, Globals, HostScope, KeyRange, LeaseKey, LedgerView, Space};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// The key distinguishes equal addresses in different VPNs.
pub(super) type Position = (u128, LeaseKey);
type Window = Smallest<Position>;

fn bits(address: IpAddr) -> u128 {
    match address {
        IpAddr::V4(address) => address.to_bits().into(),
        IpAddr::V6(address) => address.to_bits(),
    }
}

fn position(binding: &Binding) -> Position {
    (bits(record::address(binding)), binding.address)
}

/// A range of keys, and the addresses that its leases can have.
struct Region {
    keys: KeyRange,
    first: u128,
    last: u128,
    /// If the keys are in address order: the shift that turns an address into its key.
    shift: Option<u8>,
}

impl Region {
    /// Returns the regions that may have leases of these subnets, by first address.
    fn all(globals: &Globals, family: Family, ids: Option<&BTreeSet<u32>>) -> Vec<Region> {
        let subnets = ids.map(|ids| {
            Vec::from_iter(
                AnySubnet::all(globals, family).filter(|it| ids.contains(&it.id(globals))),
            )
        });
        let whole = |number| KeyRange::new(number, 0, u32::MAX);
        let mut regions: Vec<Region> = match (family, &subnets) {
            (Family::Ipv4, None) => vpns(globals).map(whole).map(Region::ipv4).collect(),
            (Family::Ipv4, Some(subnets)) => subnets.iter().filter_map(Region::of_subnet).collect(),
            (Family::Ipv6, _) => (globals.spaces.iter())
                .filter(|(_, space)| subnets.as_ref().is_none_or(|all| may_hold(space, all)))
                .map(|(number, space)| Region::ipv6(whole(number), space))
                .collect(),
        };
        regions.sort_by_key(|region| region.first);
        regions
    }

    fn of_subnet(subnet: &AnySubnet<'_>) -> Option<Region> {
        let AnySubnet::V4(subnet) = subnet else { return None };
        Some(Region::ipv4(subnet.range()))
    }

    fn ipv4(keys: KeyRange) -> Region {
        Region {
            keys,
            first: bits(keys.first.into()),
            last: bits(keys.last.into()),
            shift: Some(0),
        }
    }

    fn ipv6(keys: KeyRange, space: Space) -> Region {
        let (first, last) = (space.base.address.to_bits(), space.base.last().to_bits());
        Region { keys, first, last, shift: (!space.has_addresses()).then_some(128 - space.len) }
    }

    /// Returns the first key that can have this address or a later one.
    fn start(&self, address: u128) -> LeaseKey {
        match self.shift.filter(|_| address > self.first) {
            // A key has the last 32 bits of its address or prefix.
            Some(shift) => LeaseKey::new(self.keys.vpn, (address >> shift) as u32),
            None => self.keys.first_address(),
        }
    }
}

fn may_hold(space: &Space, subnets: &[AnySubnet<'_>]) -> bool {
    let overlaps = |it: &AnySubnet<'_>| matches!(it.prefix(), HostScope::Subnet6(own) if own.overlaps(&space.base));
    !space.has_addresses() || subnets.iter().any(overlaps)
}

/// Yields batches of leases.
pub(super) struct Cursor<S> {
    server: S,
    filter: Filter,
    finder: SubnetFinder,
    regions: Vec<Region>,
    after: Option<Position>,
    window: std::vec::IntoIter<Position>,
    window_len: usize,
    has_more: bool,
}

impl<S: Server> Cursor<S> {
    /// Starts after this address. The caller expects to take `wanted` leases.
    pub(super) fn new(
        call: &Call<S>,
        filter: Filter,
        after: Option<IpAddr>,
        wanted: usize,
    ) -> Self {
        let (finder, regions) = call.server.read(|view| {
            let globals = view.globals();
            (SubnetFinder::new(globals), Region::all(globals, call.family, filter.subnets.as_ref()))
        });
        Cursor {
            server: call.server.clone(),
            filter,
            finder,
            regions,
            after: after.map(|address| (bits(address), LeaseKey::LAST)),
            window: Default::default(),
            window_len: wanted,
            has_more: true,
        }
    }

    /// Shares the first window with other pages. Only for IPv6 leases without a filter.
    pub(super) fn look_ahead(&mut self) {
        let select = || self.select(SORTED_LEN_MAX).items.into_iter().collect();
        let after = self.after.map(|(address, _)| address);
        let window = lock(&self.server.caches().leases6).after(after, self.server.now(), select);
        self.has_more = !window.is_empty();
        self.window = window.into_iter();
    }

    fn select(&self, len: usize) -> Window {
        let mut window = Window::new(len);
        if let Some(client) = &self.filter.client {
            self.server
                .read(|view| client.leases(view).for_each(|it| self.offer(it, view, &mut window)));
            return window;
        }
        let from = self.after.map_or(0, |(address, _)| address);
        for region in self.regions.iter().filter(|region| region.last >= from) {
            if !window.would_keep(&(region.first, LeaseKey::FIRST)) {
                break;
            }
            let mut next = Some(region.start(from));
            while let Some(first) = next {
                next = self.server.read(|view| self.scan(region, first, view, &mut window));
            }
        }
        window
    }

    /// Examines a part of a region, and returns the key at which to continue.
    fn scan(
        &self,
        region: &Region,
        first: LeaseKey,
        view: &impl LedgerView,
        window: &mut Window,
    ) -> Option<LeaseKey> {
        let mut bindings = view.bindings_in(KeyRange { first: first.ip, ..region.keys }).fuse();
        for binding in bindings.by_ref().take(SCAN_LEN) {
            if window.would_keep(&position(binding)) {
                self.offer(binding, view, window);
            } else if region.shift.is_some() {
                return None;
            }
        }
        bindings.next().map(|binding| binding.address)
    }

    fn offer(&self, binding: &Binding, view: &impl LedgerView, window: &mut Window) {
        if Some(position(binding)) > self.after && self.filter.admits(binding, view, &self.finder) {
            window.offer(position(binding));
        }
    }

    /// The lease may have changed since it was selected.
    fn show(&self, at: Position, view: &impl LedgerView) -> Option<KeaLease> {
        let binding = view.binding(at.1).filter(|it| position(it) == at)?;
        self.filter
            .admits(binding, view, &self.finder)
            .then(|| KeaLease::of(binding, view, &self.finder, self.server.version()))?
    }
}

impl<S: Server> Iterator for Cursor<S> {
    type Item = Vec<KeaLease>;

    fn next(&mut self) -> Option<Vec<KeaLease>> {
        if self.window.as_slice().is_empty() && self.has_more {
            let window = self.select(self.window_len);
            self.has_more = window.is_full();
            self.window = Vec::from_iter(window.items).into_iter();
        }
        let batch = Vec::from_iter(self.window.by_ref().take(BATCH_LEN));
        self.after = Some(*batch.last()?);
        Some(self.server.read(|view| batch.iter().filter_map(|at| self.show(*at, view)).collect()))
    }
}
