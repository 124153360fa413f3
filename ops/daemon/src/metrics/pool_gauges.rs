//! The gauges of pools.
//!
//! The exporter keeps every gauge for ever. If network.toml no longer has a pool, its last free
//! addresses would stay, and no alert would report that the subnet is full. So such gauges are set
//! to zero.

use crate::runtime::lock;
use crate::scan::StateCounts;
use metrics::{Gauge, gauge};
use ops_api::utilization::UtilizationKind::{PrefixPool, Subnet4, Subnet6};
use ops_status::capacity::PoolUse;
use replication_ledger::BindingState;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

/// Everything from which the labels of a pool's gauges follow.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Labels {
    kind: &'static str,
    /// For Prometheus, an empty label is a missing one. So sites without VPNs have no such label.
    vpn: String,
    subnet: String,
    pool: String,
    name: String,
    owners: Vec<String>,
}

/// The gauges that were set last, by pool. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct PoolGauges(Arc<Mutex<BTreeMap<Labels, Vec<Gauge>>>>);

impl PoolGauges {
    /// Shows the use of all pools.
    pub(crate) fn show<'c>(&self, pools: impl Iterator<Item = (PoolUse<'c>, StateCounts)>) {
        let current = pools.map(|(used, states)| (Labels::of(used), (used, states)));
        let current: BTreeMap<Labels, _> = current.collect();
        let mut shown = lock(&self.0);
        // This comes first, because a renamed pool keeps some of its gauges.
        let gone = shown.iter().filter(|(labels, _)| !current.contains_key(labels));
        gone.flat_map(|(_, gauges)| gauges).for_each(|gauge| gauge.set(0.0));
        let set = |(labels, (used, states)): (Labels, _)| {
            let values = labels.values(used, states);
            values.iter().for_each(|(gauge, value)| gauge.set(*value as f64));
            (labels, values.into_iter().map(|(gauge, _)| gauge).collect())
        };
        *shown = current.into_iter().map(set).collect();
    }
}

impl Labels {
    fn of(PoolUse { pool, about, counts, .. }: PoolUse<'_>) -> Labels {
        let (kind, subnet) = match about.kind {
            Subnet4 => ("ipv4", about.prefix.clone()),
            Subnet6 => ("ipv6", about.prefix.clone()),
            PrefixPool => ("prefix", String::new()),
        };
        Labels {
            kind,
            vpn: about.vpn.clone().unwrap_or_default(),
            subnet,
            pool: pool.label.clone(),
            name: about.name.clone().unwrap_or_default(),
            owners: counts.owned.keys().map(ToString::to_string).collect(),
        }
    }

    fn values(&self, used: PoolUse<'_>, states: StateCounts) -> Vec<(Gauge, u64)> {
        let (kind, counts) = (self.kind, used.counts);
        let (vpn, subnet) = (|| self.vpn.clone(), || self.subnet.clone());
        let (pool, name) = (|| self.pool.clone(), || self.name.clone());
        let states = BindingState::ALL.into_iter().zip(states);
        let active = states.clone().filter(|(state, _)| *state == BindingState::Active);
        let mut values = vec![
            (
                gauge!("leasehold_pool_size", "kind" => kind, "vpn" => vpn(), "subnet" => subnet(), "pool" => pool(), "name" => name()),
                counts.size,
            ),
            (
                gauge!("leasehold_pool_leased", "kind" => kind, "vpn" => vpn(), "subnet" => subnet(), "pool" => pool(), "name" => name()),
                active.map(|(_, count)| count).sum(),
            ),
            (
                gauge!("leasehold_pool_available", "kind" => kind, "vpn" => vpn(), "subnet" => subnet(), "pool" => pool(), "name" => name()),
                counts.available,
            ),
            (
                gauge!("leasehold_pool_held", "kind" => kind, "vpn" => vpn(), "subnet" => subnet(), "pool" => pool(), "name" => name()),
                counts.held,
            ),
        ];
        let kind6 = if used.about.kind == PrefixPool { "prefix" } else { "address" };
        let of_state = |state: &'static str| match used.about.kind {
            Subnet4 => {
                gauge!("leasehold_addresses", "vpn" => vpn(), "subnet" => subnet(), "pool" => pool(), "state" => state)
            }
            Subnet6 | PrefixPool => {
                gauge!("leasehold_leases6", "vpn" => vpn(), "kind" => kind6, "subnet" => subnet(), "pool" => pool(), "state" => state)
            }
        };
        values.extend(states.map(|(state, count)| (of_state(state.as_str()), count)));
        let of_owner = |owner: String| match used.about.kind {
            Subnet4 => {
                gauge!("leasehold_free_addresses", "vpn" => vpn(), "subnet" => subnet(), "pool" => pool(), "owner" => owner)
            }
            Subnet6 => {
                gauge!("leasehold_free_addresses6", "vpn" => vpn(), "subnet" => subnet(), "pool" => pool(), "owner" => owner)
            }
            PrefixPool => {
                gauge!("leasehold_free_prefixes", "vpn" => vpn(), "pool" => pool(), "owner" => owner)
            }
        };
        values
            .extend(counts.owned.iter().map(|(owner, free)| (of_owner(owner.to_string()), *free)));
        if used.about.kind == PrefixPool {
            let waiting = gauge!("leasehold_waiting_prefixes", "vpn" => vpn(), "pool" => pool());
            values.push((waiting, counts.waiting));
        }
        values
    }
}
