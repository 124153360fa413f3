//! The capacity of all pools, for both address families. Every free, available or held count that a
//! member reports comes from here.
//!
//! Pools fill in order, so a single pool is never judged. Only a supply, which is all pools that one
//! kind of client can use, can be full or running out.

mod catalog;
mod counts;
#[cfg(test)]
mod tests;
mod views;

pub use catalog::{Catalog, EntryId, Pool};
pub use counts::{Counts, Owners, Shortage, UnsharedPool};
pub use views::{Entry, PoolUse, Snapshot};

use crate::trend::Trends;
use catalog::Supply;
use ops_api::utilization::UtilizationKind;
use replication_ledger::LedgerView;
use std::sync::Arc;

/// A supply with less available is running out, as in the alert `LeaseholdPoolNearlyFull`.
const AVAILABLE_PERCENT_MIN: u64 = 5;
/// So is one that will be full within this time, in seconds.
const FORECAST_SECONDS_MIN: u64 = 14 * 86_400;
/// The number of subnets that are counted in one step.
const BATCH_LEN: usize = 128;

/// How close a supply is to refusing clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Level {
    #[default]
    Normal,
    RunningOut,
    Full,
}

/// The capacity for one kind of client.
#[derive(Clone, Debug)]
pub struct SupplyUse {
    pub(crate) kind: UtilizationKind,
    /// The name or prefix of its subnet, shared network or prefix pools.
    pub(crate) name: String,
    /// Names the clients, as in " for class voip". Empty for all clients.
    pub(crate) clients: String,
    /// The prefix of its first subnet.
    pub(crate) subnet: Option<String>,
    pub(crate) vpn: Option<String>,
    pub(crate) counts: Counts,
    /// When it will be full, if that is soon.
    pub(crate) deadline: Option<u64>,
}

impl SupplyUse {
    pub(crate) fn level(&self) -> Level {
        level_of(&self.counts, self.deadline)
    }

    pub(crate) fn is_ipv6(&self) -> bool {
        self.kind != UtilizationKind::Subnet4
    }

    /// Returns what its clients get, in the plural.
    pub(crate) fn leases(&self) -> &'static str {
        if self.kind == UtilizationKind::PrefixPool { "prefixes" } else { "addresses" }
    }
}

fn level_of(counts: &Counts, deadline: Option<u64>) -> Level {
    let is_low = counts.available * 100 < counts.size * AVAILABLE_PERCENT_MIN;
    match counts.available {
        0 if counts.size > 0 => Level::Full,
        _ if is_low || deadline.is_some() => Level::RunningOut,
        _ => Level::Normal,
    }
}

/// One measurement of all pools.
#[derive(Debug)]
pub struct Capacity {
    catalog: Arc<Catalog>,
    /// These lists have the positions of the catalog's.
    pools: Vec<Counts>,
    entries: Vec<Counts>,
    /// The forecast of each link.
    links: Vec<Option<u64>>,
    /// The time of the measurement, as a Unix timestamp.
    at: u64,
}

impl Capacity {
    /// Begins a measurement. Call [`Capacity::count_next`] until it is complete.
    pub fn new(catalog: Arc<Catalog>, at: u64) -> Capacity {
        let links = vec![None; catalog.links.len()];
        Capacity { catalog, pools: Vec::new(), entries: Vec::new(), links, at }
    }

    /// Counts some more subnets, so that the ledger is locked only briefly. Returns true if others
    /// remain.
    pub fn count_next(&mut self, view: &impl LedgerView, owners: &Owners) -> bool {
        for entry in self.catalog.entries.iter().skip(self.entries.len()).take(BATCH_LEN) {
            let pools = self.catalog.pools[entry.pools.clone()].iter();
            self.pools.extend(pools.map(|(pool, _)| Counts::of(pool.keys.clone(), view, owners)));
            let sum: Counts = self.pools[entry.pools.clone()].iter().sum();
            // The pools of one /64 may share keys.
            self.entries.push(match entry.keys.iter().map(|keys| keys.size()).sum::<u64>() {
                size if size == sum.size => sum,
                _ => Counts::of(entry.keys.clone(), view, owners),
            });
        }
        self.entries.len() < self.catalog.entries.len()
    }

    /// Adds the forecast to a complete measurement.
    pub fn forecast(&mut self, trends: &Trends) {
        for (link, full_at) in self.catalog.links.iter().zip(&mut self.links) {
            let entries = self.catalog.entries_of(link.iter().flat_map(|supply| &supply.pools));
            let counts: Counts = entries.iter().map(|entry| &self.entries[*entry]).sum();
            let ids = Vec::from_iter(entries.iter().map(|entry| self.catalog.entries[*entry].id));
            // Held addresses return, so a failure does not move the date.
            let left = (!counts.is_unlimited()).then_some(counts.available + counts.held);
            *full_at = left.and_then(|left| trends.full_at(&ids, left, self.at));
        }
    }

    /// Returns each supply of a link with its counts and deadline. The link's forecast belongs to
    /// the most general one.
    fn supplies_of(&self, link: usize) -> impl Iterator<Item = (&Supply, Counts, Option<u64>)> {
        let mut deadline = self.links[link].filter(|at| *at < self.at + FORECAST_SECONDS_MIN);
        self.catalog.links[link].iter().map(move |supply| {
            (supply, supply.pools.iter().map(|pool| &self.pools[*pool]).sum(), deadline.take())
        })
    }

    /// Returns the supplies. One that only adds pools to another is left out, unless it is worse.
    pub fn supplies(&self) -> Vec<SupplyUse> {
        let mut all = Vec::new();
        for link in 0..self.links.len() {
            let mut earlier: Vec<(&Supply, Level)> = Vec::new();
            for (supply, counts, deadline) in self.supplies_of(link) {
                let level = level_of(&counts, deadline);
                let implies = |(other, other_level): &(&Supply, Level)| {
                    *other_level >= level && other.pools.is_subset(&supply.pools)
                };
                if !earlier.iter().any(implies) {
                    all.extend(self.describe(supply, counts, deadline));
                }
                earlier.push((supply, level));
            }
        }
        all
    }

    fn describe(
        &self,
        supply: &Supply,
        counts: Counts,
        deadline: Option<u64>,
    ) -> Option<SupplyUse> {
        let entries = self.catalog.entries_of(supply.pools.iter());
        let rows = entries.iter().map(|entry| &self.catalog.entries[*entry].row);
        let first = rows.clone().next()?;
        let is_prefixes = first.kind == UtilizationKind::PrefixPool;
        let name = match (&first.name, &first.network) {
            _ if is_prefixes => {
                let names = Vec::from_iter(rows.filter_map(|row| row.name.as_deref()));
                format!("Prefix pool {}", names.join(" + "))
            }
            (_, Some(network)) if entries.len() > 1 => network.clone(),
            (name, network) => name.as_ref().or(network.as_ref()).unwrap_or(&first.prefix).clone(),
        };
        Some(SupplyUse {
            kind: first.kind,
            name,
            clients: supply.clients.clone(),
            subnet: (!is_prefixes).then(|| first.prefix.clone()),
            vpn: first.vpn.clone(),
            counts,
            deadline,
        })
    }
}
