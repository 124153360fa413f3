//! The size and the usage of each pool, in the same form for both families.

use crate::usage::{PoolUsage, StateCounts};
use crate::usage6::{Pool6, PoolUsage6};
use metrics::{Gauge, gauge};
use replication_ledger::BindingState;
use std::collections::BTreeMap;

/// The labels of a pool.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Labels {
    kind: &'static str,
    vpn: String,
    subnet: String,
    pool: String,
    name: String,
}

/// The gauges that were set last. The exporter keeps every gauge for ever, so those of a pool that
/// was removed or renamed are set to zero.
#[derive(Default)]
pub(super) struct PoolTotals(BTreeMap<Labels, [Gauge; 3]>);

impl PoolTotals {
    pub(super) fn show(&mut self, pools: &[PoolUsage], pools6: &[PoolUsage6]) {
        let mut stale = std::mem::take(&mut self.0);
        for (labels, counts) in pools.iter().map(totals).chain(pools6.iter().map(totals6)) {
            let gauges = stale.remove(&labels).unwrap_or_else(|| register(&labels));
            gauges.iter().zip(counts).for_each(|(gauge, count)| gauge.set(count as f64));
            self.0.insert(labels, gauges);
        }
        stale.values().flatten().for_each(|gauge| gauge.set(0.0));
    }
}

fn register(it: &Labels) -> [Gauge; 3] {
    [
        gauge!("leasehold_pool_size", "kind" => it.kind, "vpn" => it.vpn.clone(), "subnet" => it.subnet.clone(), "pool" => it.pool.clone(), "name" => it.name.clone()),
        gauge!("leasehold_pool_leased", "kind" => it.kind, "vpn" => it.vpn.clone(), "subnet" => it.subnet.clone(), "pool" => it.pool.clone(), "name" => it.name.clone()),
        gauge!("leasehold_pool_available", "kind" => it.kind, "vpn" => it.vpn.clone(), "subnet" => it.subnet.clone(), "pool" => it.pool.clone(), "name" => it.name.clone()),
    ]
}

fn leased(states: &StateCounts) -> u64 {
    let counts = BindingState::ALL.iter().zip(states);
    counts.filter(|(state, _)| **state == BindingState::Active).map(|(_, count)| count).sum()
}

fn totals(it: &PoolUsage) -> (Labels, [u64; 3]) {
    let labels = Labels {
        kind: "ipv4",
        vpn: it.vpn.clone().unwrap_or_default(),
        subnet: it.subnet.to_string(),
        pool: it.pool.addresses().to_string(),
        name: it.name.clone().unwrap_or_default(),
    };
    (labels, [it.pool.size(), leased(&it.states), it.free.values().sum()])
}

fn totals6(it: &PoolUsage6) -> (Labels, [u64; 3]) {
    let (kind, subnet, pool) = match &it.pool {
        Pool6::Addresses { subnet, range } => ("ipv6", subnet.to_string(), range.to_string()),
        Pool6::Prefixes(name) => ("prefix", String::new(), name.clone()),
    };
    let (vpn, name) = (it.vpn.clone().unwrap_or_default(), it.name.clone().unwrap_or_default());
    (
        Labels { kind, vpn, subnet, pool, name },
        [it.size, leased(&it.states), it.free.values().sum()],
    )
}
