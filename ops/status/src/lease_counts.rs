//! The number of leases by type, VPN, subnet and prefix pool.

use crate::capacity::EntryId;
use crate::cidr::Cidr;
use ops_api::lease_summary::LeaseKind;
use ops_api::utilization::UtilizationKind;
use replication_ledger::{
    Binding, BindingState, KeyRange, LeaseKey, LedgerView, Prefix6, Settings, VpnNumber,
};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Leases that are counted together.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Group {
    /// The upper half of the lease keys.
    space: VpnNumber,
    /// The type of the leases.
    pub kind: LeaseKind,
    /// The VPN of the clients.
    pub vpn: VpnNumber,
    /// The subnet of the clients.
    pub subnet: Option<Cidr>,
    /// The pool of delegated prefixes.
    pub prefix_pool: Option<Prefix6>,
}

impl Group {
    fn of(binding: &Binding, settings: &Settings) -> Group {
        let (kind, vpn) = (LeaseKind::of(binding), binding.vpn());
        let pool = binding.ipv6().and_then(|it| settings.ipv6.prefix_pool_of(vpn, it.prefix));
        let subnet = Cidr::of_subnet(settings, vpn, link_of(binding));
        Group {
            space: binding.address.vpn,
            kind,
            vpn,
            subnet,
            prefix_pool: pool.map(|it| it.prefix),
        }
    }

    /// Returns the subnet or prefix pool in which these leases count.
    pub fn entry(&self) -> Option<EntryId> {
        let (kind, prefix) = match self.kind {
            LeaseKind::Ipv4 => (UtilizationKind::Subnet4, self.subnet?),
            LeaseKind::Ipv6 => (UtilizationKind::Subnet6, self.subnet?),
            LeaseKind::Prefix => (UtilizationKind::PrefixPool, Cidr::V6(self.prefix_pool?)),
        };
        Some(EntryId { kind, vpn: self.vpn, prefix })
    }

    /// A shortcut that saves the lookups for consecutive addresses of one subnet.
    fn has_address(&self, binding: &Binding) -> bool {
        self.space == binding.address.vpn
            && self.kind != LeaseKind::Prefix
            && self.subnet.is_some_and(|subnet| subnet.contains(link_of(binding)))
    }
}

/// Returns an address in the client's subnet.
pub fn link_of(binding: &Binding) -> IpAddr {
    match binding.ipv6() {
        Some(lease) if !lease.prefix.is_address() => lease.link().into(),
        _ => Cidr::of_lease(binding).address(),
    }
}

/// The counts of one group.
#[derive(Debug)]
pub struct Tally {
    /// The group.
    pub group: Group,
    /// Its leases in all states.
    pub all: u64,
    /// Its active leases.
    pub active: u64,
    /// Its addresses in quarantine.
    pub declined: u64,
    /// The smallest range that contains the group's leases.
    pub keys: KeyRange,
    /// The part of `active` and `declined` that is in each address pool, by its first address.
    pub pools: BTreeMap<IpAddr, PoolTally>,
}

/// The counts of one address pool.
#[derive(Clone, Copy, Debug, Default)]
pub struct PoolTally {
    /// Its active leases.
    pub active: u64,
    /// Its addresses in quarantine.
    pub declined: u64,
}

/// Returns the first address of the pool that has this lease. `None` for a delegated prefix.
fn address_pool_of(binding: &Binding, settings: &Settings) -> Option<IpAddr> {
    let Some(lease) = binding.ipv6() else {
        let subnet = settings.subnet_of(binding.address)?;
        return Some(subnet.pool_of(binding.address.ip)?.first.into());
    };
    let address = lease.prefix.is_address().then_some(lease.prefix.address)?;
    Some(settings.ipv6.subnet_of(lease.vpn(), address)?.pool_of(address)?.range.first.into())
}

/// The counts of all groups.
#[derive(Debug, Default)]
pub struct LeaseCounts {
    /// The groups, in the order of their first leases.
    pub tallies: Vec<Tally>,
    positions: BTreeMap<Group, usize>,
    /// The position of the previous lease's group.
    current: usize,
    /// The log index at which counting began.
    index: u64,
    /// The revision of the configuration at that index.
    revision: u64,
}

impl LeaseCounts {
    /// Starts to count at the current state of this ledger.
    pub fn new(view: &impl LedgerView) -> LeaseCounts {
        let globals = view.globals();
        LeaseCounts {
            index: globals.applied_index,
            revision: globals.settings.revision,
            ..LeaseCounts::default()
        }
    }

    /// Counts a lease. Leases must be added in the order of their keys.
    pub fn add(&mut self, binding: &Binding, settings: &Settings) {
        let LeaseCounts { tallies, positions, current, .. } = self;
        if !tallies.get(*current).is_some_and(|tally| tally.group.has_address(binding)) {
            let group = Group::of(binding, settings);
            *current = *positions.entry(group).or_insert_with(|| {
                let keys = KeyRange::one(binding.address);
                let pools = BTreeMap::new();
                tallies.push(Tally { group, all: 0, active: 0, declined: 0, keys, pools });
                tallies.len() - 1
            });
        }
        let tally = &mut tallies[*current];
        tally.all += 1;
        tally.keys.last = binding.address.ip;
        let active = u64::from(binding.state == BindingState::Active);
        let declined = u64::from(binding.state == BindingState::Declined);
        tally.active += active;
        tally.declined += declined;
        if active + declined > 0
            && let Some(first) = address_pool_of(binding, settings)
        {
            let pool = tally.pools.entry(first).or_default();
            pool.active += active;
            pool.declined += declined;
        }
    }

    /// Returns the number of leases in all states.
    pub fn total(&self) -> u64 {
        self.tallies.iter().map(|tally| tally.all).sum()
    }

    /// True if a change to any lease or to the configuration has been committed since counting
    /// began.
    pub fn is_outdated(&self, view: &impl LedgerView) -> bool {
        view.globals().settings.revision != self.revision
            || view.bindings_changed_after((self.index, LeaseKey::LAST)).next().is_some()
    }

    /// Sums the active leases of the groups that have the same key.
    pub fn active_by<K: Ord>(&self, key: impl Fn(&Group) -> Option<K>) -> BTreeMap<K, u64> {
        let mut sums = BTreeMap::new();
        for tally in &self.tallies {
            if let Some(key) = key(&tally.group) {
                *sums.entry(key).or_default() += tally.active;
            }
        }
        sums
    }
}
