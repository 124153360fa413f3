//! The subnets, pools and supplies of one revision of the configuration.

use crate::cidr::Cidr;
use ops_api::utilization::{Utilization, UtilizationKind, UtilizationLevel};
use ops_config::vpn_text;
use replication_ledger::{
    Binding, Globals, KeyRange, PrefixPool, Range6, Settings, Subnet, Subnet6, SubnetDescription,
    Vpn, VpnNumber,
};
use serde::{Deserialize, Serialize};
use server_rules::supply::{self, PoolId};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Identifies a subnet or prefix pool, even if it is renamed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct EntryId {
    /// Its type.
    pub kind: UtilizationKind,
    /// Its VPN.
    pub vpn: VpnNumber,
    /// Its prefix.
    pub prefix: Cidr,
}

/// A range of addresses, or a whole prefix pool.
#[derive(Debug)]
pub struct Pool {
    pub(super) id: PoolId,
    /// The range as text, or the name of the prefix pool.
    pub label: String,
    /// The keys of its leases.
    pub keys: Vec<KeyRange>,
    /// Empty for IPv4.
    ranges6: Vec<Range6>,
}

impl Pool {
    /// True if a lease with one of the pool's keys belongs to it. The pools and reservations of one
    /// /64 share keys.
    pub fn contains(&self, binding: &Binding) -> bool {
        binding.ipv6().is_none_or(|lease| {
            self.ranges6.iter().any(|range| range.contains(lease.prefix.address))
        })
    }

    fn ipv6(id: PoolId, label: String, ranges6: Vec<Range6>, len: u8, globals: &Globals) -> Pool {
        let vpn = match id {
            PoolId::Ipv4(range) => range.vpn,
            PoolId::Ipv6(vpn, _) | PoolId::Prefixes(vpn, _) => vpn,
        };
        let keys = ranges6.iter().flat_map(|range| globals.spaces.keys_of_pool(vpn, *range, len));
        Pool { id, label, keys: KeyRange::union(keys.collect()), ranges6 }
    }
}

/// A subnet or prefix pool.
#[derive(Debug)]
pub(super) struct Listed {
    pub(super) id: EntryId,
    /// Its description, without counts.
    pub(super) row: Utilization,
    /// The positions of its pools.
    pub(super) pools: Range<usize>,
    /// The keys of all its pools, each once.
    pub(super) keys: Vec<KeyRange>,
}

/// The pools that one kind of client can use.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Supply {
    /// The positions of the pools.
    pub(super) pools: BTreeSet<usize>,
    /// Names the clients, as in "for class voip". Empty for all clients.
    pub(super) clients: String,
}

/// The configured pools. Building it reads the whole configuration, so keep it for its revision.
#[derive(Debug, Default)]
pub struct Catalog {
    /// The revision of the configuration.
    pub revision: u64,
    pub(super) entries: Vec<Listed>,
    /// Each pool, with the position of its entry.
    pub(super) pools: Vec<(Pool, usize)>,
    /// The supplies of each link and lease type. Links that share all their prefix pools count once.
    pub(super) links: Vec<Vec<Supply>>,
}

impl Catalog {
    /// Reads the configuration.
    pub fn of(globals: &Globals) -> Catalog {
        let settings = &globals.settings;
        let mut catalog = Catalog { revision: settings.revision, ..Catalog::default() };
        settings.subnets.iter().for_each(|subnet| catalog.add_subnet(subnet));
        settings.ipv6.subnets.iter().for_each(|subnet| catalog.add_subnet6(subnet, globals));
        settings.ipv6.prefix_pools.iter().for_each(|pool| catalog.add_prefix_pool(pool, globals));
        catalog.links = catalog.links_of(settings);
        catalog
    }

    fn add_subnet(&mut self, subnet: &Subnet) {
        let pools = subnet.pool_ranges().map(|range| Pool {
            id: PoolId::Ipv4(range),
            label: range.addresses().to_string(),
            keys: vec![range],
            ranges6: Vec::new(),
        });
        let (kind, prefix) = (UtilizationKind::Subnet4, Cidr::V4(subnet.prefix));
        let row = self.add(kind, &subnet.vpn, prefix, &subnet.description, pools);
        row.network = subnet.network.clone();
        row.pools = subnet.pools.iter().map(ToString::to_string).collect();
    }

    fn add_subnet6(&mut self, subnet: &Subnet6, globals: &Globals) {
        let ranges = subnet.pools.iter().map(|pool| pool.range);
        let pools = ranges.clone().map(|range| {
            let id = PoolId::Ipv6(subnet.vpn.number(), range);
            Pool::ipv6(id, range.to_string(), vec![range], 128, globals)
        });
        let (kind, prefix) = (UtilizationKind::Subnet6, Cidr::V6(subnet.prefix));
        let row = self.add(kind, &subnet.vpn, prefix, &subnet.description, pools);
        row.network = subnet.network.clone();
        row.pools = ranges.map(|range| range.to_string()).collect();
    }

    fn add_prefix_pool(&mut self, pool: &PrefixPool, globals: &Globals) {
        let id = PoolId::Prefixes(pool.vpn.number(), pool.prefix);
        let whole = Pool::ipv6(id, pool.name.clone(), pool.ranges.clone(), pool.length, globals);
        let (name, labels) = (Some(pool.name.clone()), pool.labels.clone());
        let about = SubnetDescription { name, labels, ..SubnetDescription::default() };
        let (kind, prefix) = (UtilizationKind::PrefixPool, Cidr::V6(pool.prefix));
        let row = self.add(kind, &pool.vpn, prefix, &about, std::iter::once(whole));
        row.delegated_length = Some(pool.length);
        row.pools = pool.ranges.iter().map(ToString::to_string).collect();
    }

    /// Adds an entry, and returns its description for completion.
    fn add(
        &mut self,
        kind: UtilizationKind,
        vpn: &Vpn,
        prefix: Cidr,
        about: &SubnetDescription,
        pools: impl Iterator<Item = Pool>,
    ) -> &mut Utilization {
        let (position, first_pool) = (self.entries.len(), self.pools.len());
        self.pools.extend(pools.map(|pool| (pool, position)));
        let keys = self.pools[first_pool..].iter().flat_map(|(pool, _)| pool.keys.clone());
        let SubnetDescription { name, note, vlan, labels, .. } = about.clone();
        let row = Utilization {
            kind,
            name,
            prefix: prefix.to_string(),
            vpn: vpn_text(vpn),
            vlan,
            labels,
            note,
            network: None,
            pools: Vec::new(),
            delegated_length: None,
            size: None,
            used: 0,
            free: None,
            available: None,
            held: None,
            level: UtilizationLevel::Normal,
            active_leases: 0,
            full_at: None,
        };
        self.entries.push(Listed {
            id: EntryId { kind, vpn: vpn.number(), prefix },
            row,
            pools: first_pool..self.pools.len(),
            keys: KeyRange::union(keys.collect()),
        });
        &mut self.entries[position].row
    }

    fn links_of(&self, settings: &Settings) -> Vec<Vec<Supply>> {
        let positions: BTreeMap<PoolId, usize> = self
            .pools
            .iter()
            .enumerate()
            .map(|(position, (pool, _))| (pool.id, position))
            .collect();
        let convert = |supply::Supply { class, is_known, is_matched, pools }| {
            let class = class.and_then(|class| settings.classes.get(usize::from(class)));
            let mut clients = match (class, is_known) {
                (None, false) => String::new(),
                (None, true) => " for known clients".to_owned(),
                (Some(class), false) => format!(" for class {}", class.name),
                (Some(class), true) => format!(" for known clients of class {}", class.name),
            };
            clients.extend(is_matched.then_some(" with the pools that have a `match`"));
            let pools = pools.iter().filter_map(|id| positions.get(id).copied()).collect();
            Supply { pools, clients }
        };
        let links = supply::supplies(settings).into_iter();
        let distinct: BTreeSet<Vec<Supply>> =
            links.map(|link| link.into_iter().map(convert).collect()).collect();
        distinct.into_iter().collect()
    }

    /// Returns the positions of the entries that have these pools, each once.
    pub(super) fn entries_of<'a>(&self, pools: impl Iterator<Item = &'a usize>) -> BTreeSet<usize> {
        pools.map(|pool| self.pools[*pool].1).collect()
    }
}
