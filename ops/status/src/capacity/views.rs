//! The capacity by pool and by subnet, for the admin API and the metrics.

use super::{Capacity, Catalog, Counts, EntryId, Level, Owners, Pool, level_of};
use crate::lease_counts::{Group, LeaseCounts};
use crate::trend::Trends;
use ops_api::console::PoolTrend;
use ops_api::utilization::{Utilization, UtilizationLevel, UtilizationPoint};
use replication_ledger::{KeyRange, LedgerView, VpnRange};
use server_rules::supply::PoolId;

/// The most leases that are read to measure one subnet at one moment.
const EXACT_LEASES_MAX: usize = 16_384;

/// One pool and its counts.
#[derive(Clone, Copy, Debug)]
pub struct PoolUse<'c> {
    /// The pool.
    pub pool: &'c Pool,
    /// Its subnet, or the prefix pool itself.
    pub entry: EntryId,
    /// The description of that entry, without counts.
    pub about: &'c Utilization,
    /// The pool's counts.
    pub counts: &'c Counts,
}

impl PoolUse<'_> {
    /// Returns the range of an IPv4 pool.
    pub fn ipv4_range(&self) -> Option<VpnRange> {
        match self.pool.id {
            PoolId::Ipv4(range) => Some(range),
            PoolId::Ipv6(..) | PoolId::Prefixes(..) => None,
        }
    }
}

/// A subnet or prefix pool.
#[derive(Clone, Debug)]
pub struct Entry {
    /// Its identity.
    pub id: EntryId,
    /// Its description and counts.
    pub row: Utilization,
}

impl Entry {
    /// Returns its counts as a measurement of this time.
    pub fn point(&self, at: u64) -> UtilizationPoint {
        UtilizationPoint { at, used: self.row.used, free: self.row.free }
    }

    /// Counts the leases and the addresses again, at one moment, unless it has too many
    /// leases for that. `leases` says where it has some outside its pools.
    pub fn recount(
        &mut self,
        catalog: &Catalog,
        leases: &LeaseCounts,
        view: &impl LedgerView,
        owners: &Owners,
    ) {
        let Some(listed) = catalog.entries.iter().find(|listed| listed.id == self.id) else {
            return;
        };
        let tallies = leases.tallies.iter().filter(|tally| tally.group.entry() == Some(self.id));
        let keys = tallies.map(|tally| tally.keys).chain(listed.keys.clone());
        let keys = KeyRange::union(keys.collect());
        let mut bindings = keys.into_iter().flat_map(|range| view.bindings_in(range));
        let mut exact = LeaseCounts::new(view);
        for binding in bindings.by_ref().take(EXACT_LEASES_MAX) {
            exact.add(binding, &view.globals().settings);
        }
        if bindings.next().is_none() {
            let active = exact.active_by(Group::entry).get(&self.id).copied().unwrap_or_default();
            self.set_counts(&Counts::of(listed.keys.clone(), view, owners), active);
        }
    }

    fn set_counts(&mut self, counts: &Counts, active_leases: u64) {
        let row = &mut self.row;
        let limited = |count: u64| (!counts.is_unlimited()).then_some(count);
        (row.size, row.free) = (limited(counts.size), limited(counts.free()));
        (row.available, row.held) = (limited(counts.available), limited(counts.held));
        row.active_leases = active_leases;
        row.used = limited(counts.size.saturating_sub(counts.free())).unwrap_or(active_leases);
    }
}

/// All subnets and prefix pools at one time.
#[derive(Debug)]
pub struct Snapshot {
    /// The revision of the configuration.
    pub revision: u64,
    /// A Unix timestamp.
    pub at: u64,
    /// IPv4 subnets, IPv6 subnets and prefix pools, in this order.
    pub entries: Vec<Entry>,
}

impl Capacity {
    /// Returns the pools in the order of the configuration: IPv4, IPv6 addresses, then prefixes.
    pub fn pools(&self) -> impl Iterator<Item = PoolUse<'_>> {
        self.catalog.pools.iter().zip(&self.pools).map(|((pool, entry), counts)| {
            let entry = &self.catalog.entries[*entry];
            PoolUse { pool, entry: entry.id, about: &entry.row, counts }
        })
    }

    /// Returns the worst level and the earliest forecast of the supplies that use each entry.
    fn judge_entries(&self) -> Vec<(Level, Option<u64>)> {
        let mut judged = vec![(Level::Normal, None); self.entries.len()];
        for (link, full_at) in self.links.iter().enumerate() {
            for (supply, counts, deadline) in self.supplies_of(link) {
                for entry in self.catalog.entries_of(supply.pools.iter()) {
                    let (level, earliest) = &mut judged[entry];
                    *level = level_of(&counts, deadline).max(*level);
                    *earliest = full_at.iter().chain(&*earliest).min().copied();
                }
            }
        }
        judged
    }

    /// Returns the utilization of all subnets and prefix pools.
    pub fn snapshot(&self, leases: &LeaseCounts) -> Snapshot {
        let active = leases.active_by(Group::entry);
        let all = self.catalog.entries.iter().zip(&self.entries).zip(self.judge_entries());
        let entries = all.map(|((listed, counts), (level, full_at))| {
            let level = match level {
                Level::Normal => UtilizationLevel::Normal,
                Level::RunningOut => UtilizationLevel::RunningOut,
                Level::Full => UtilizationLevel::Full,
            };
            let row = Utilization { level, full_at, ..listed.row.clone() };
            let mut entry = Entry { id: listed.id, row };
            entry.set_counts(counts, active.get(&listed.id).copied().unwrap_or_default());
            entry
        });
        Snapshot { revision: self.catalog.revision, at: self.at, entries: entries.collect() }
    }

    /// Returns the IPv4 pools with their last day. A pool has the forecast of its subnet.
    pub fn pool_trends(&self, trends: &Trends) -> Vec<PoolTrend> {
        let judged = self.judge_entries();
        let pools = self.pools().zip(&self.catalog.pools).filter_map(|(used, (_, entry))| {
            let PoolUse { pool, about, counts, .. } = used;
            let (day, growth) = trends.day_of(used.ipv4_range()?, counts.free());
            Some(PoolTrend {
                vpn: about.vpn.clone(),
                subnet: about.prefix.clone(),
                name: about.name.clone(),
                network: about.network.clone(),
                range: pool.label.clone(),
                size: counts.size,
                free: counts.free(),
                available: counts.available,
                held: counts.held,
                growth,
                full_at: judged[*entry].1,
                day,
            })
        });
        pools.collect()
    }
}
