//! The gauges of pools.
//!
//! The exporter keeps every gauge for ever. If network.toml no longer has a pool, its last free
//! addresses would stay, and no alert would report that the subnet is full. So such gauges are set
//! to zero.

use super::pool_totals::PoolTotals;
use crate::usage::PoolUsage;
use crate::usage6::{Pool6, PoolUsage6};
use metrics::{Gauge, gauge};
use replication_ledger::{BindingState, MemberId, Prefix, VpnRange};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

/// One number of a pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Count {
    /// Bindings in this state, by its position in [`BindingState::ALL`].
    Bindings(usize),
    /// Free addresses of this server.
    Free(MemberId),
    /// Prefixes that wait for those of another length.
    Waiting,
}

/// A pool with its subnet or VPN.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Pool {
    Ipv4(Prefix, VpnRange),
    Ipv6(String, Pool6),
}

type Gauges = BTreeMap<(Pool, Count), Gauge>;

/// The gauges that were set last. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct PoolGauges(Arc<Mutex<Gauges>>, Arc<Mutex<PoolTotals>>);

impl PoolGauges {
    /// Shows the use of all pools.
    pub(crate) fn show(&self, pools: Vec<PoolUsage>, pools6: Vec<PoolUsage6>) {
        self.1.lock().unwrap_or_else(PoisonError::into_inner).show(&pools, &pools6);
        let mut present = Gauges::new();
        for PoolUsage { vpn, subnet, pool, states, free, .. } in pools {
            let (prefix, range) = (subnet.to_string(), pool.addresses().to_string());
            // For Prometheus, an empty label is a missing one. So sites without VPNs have no such
            // label.
            let vpn = vpn.unwrap_or_default();
            for (place, (state, count)) in BindingState::ALL.iter().zip(states).enumerate() {
                let state = state.to_string();
                let (vpn, prefix, range) = (vpn.clone(), prefix.clone(), range.clone());
                let gauge = gauge!("leasehold_addresses", "vpn" => vpn, "subnet" => prefix, "pool" => range, "state" => state);
                gauge.set(count as f64);
                present.insert((Pool::Ipv4(subnet, pool), Count::Bindings(place)), gauge);
            }
            for (owner, count) in free {
                let label = owner.to_string();
                let (vpn, prefix, range) = (vpn.clone(), prefix.clone(), range.clone());
                let gauge = gauge!("leasehold_free_addresses", "vpn" => vpn, "subnet" => prefix, "pool" => range, "owner" => label);
                gauge.set(count as f64);
                present.insert((Pool::Ipv4(subnet, pool), Count::Free(owner)), gauge);
            }
        }
        pools6.into_iter().for_each(|usage| show6(usage, &mut present));
        let mut shown = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let earlier = std::mem::replace(&mut *shown, present);
        let gone = earlier.into_iter().filter(|(count, _)| !shown.contains_key(count));
        gone.for_each(|(_, gauge)| gauge.set(0.0));
    }
}

fn show6(PoolUsage6 { vpn, pool, states, free, waiting, .. }: PoolUsage6, present: &mut Gauges) {
    let vpn = vpn.unwrap_or_default();
    let (kind, subnet, name) = match &pool {
        Pool6::Addresses { subnet, range } => ("address", subnet.to_string(), range.to_string()),
        Pool6::Prefixes(name) => ("prefix", String::new(), name.clone()),
    };
    let mut set = |which, gauge: Gauge, count: u64| {
        gauge.set(count as f64);
        present.insert((Pool::Ipv6(vpn.clone(), pool.clone()), which), gauge);
    };
    for (place, (state, count)) in BindingState::ALL.iter().zip(states).enumerate() {
        let (vpn, subnet, name, state) =
            (vpn.clone(), subnet.clone(), name.clone(), state.as_str());
        let gauge = gauge!("leasehold_leases6", "vpn" => vpn, "kind" => kind, "subnet" => subnet, "pool" => name, "state" => state);
        set(Count::Bindings(place), gauge, count);
    }
    let is_delegated = matches!(pool, Pool6::Prefixes(_));
    for (owner, count) in free {
        let (vpn, subnet, name, id) =
            (vpn.clone(), subnet.clone(), name.clone(), owner.to_string());
        let gauge = if is_delegated {
            gauge!("leasehold_free_prefixes", "vpn" => vpn, "pool" => name, "owner" => id)
        } else {
            gauge!("leasehold_free_addresses6", "vpn" => vpn, "subnet" => subnet, "pool" => name, "owner" => id)
        };
        set(Count::Free(owner), gauge, count);
    }
    if is_delegated {
        let vpn = vpn.clone();
        let gauge = gauge!("leasehold_waiting_prefixes", "vpn" => vpn, "pool" => name);
        set(Count::Waiting, gauge, waiting);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use metrics_exporter_prometheus::PrometheusBuilder;
    use replication_ledger::AddressRange;
    use std::net::Ipv4Addr;

    #[test]
    fn a_pool_that_is_gone_has_no_addresses() {
        let pool = |last: u8, free: u64| {
            let [address, first, last] = [0, 1, last].map(|host| Ipv4Addr::new(10, 0, 0, host));
            PoolUsage {
                vpn: None,
                name: None,
                subnet: Prefix { address, len: 24 },
                pool: VpnRange::global(AddressRange { first, last }),
                states: [1; BindingState::ALL.len()],
                free: BTreeMap::from([(MemberId(1), free)]),
            }
        };
        let recorder = PrometheusBuilder::new().build_recorder();
        let free = || {
            let text = recorder.handle().render();
            let lines = text.lines().filter(|line| line.starts_with("leasehold_free_addresses{"));
            let mut counts: Vec<_> = lines.filter_map(|line| line.rsplit(' ').next()).collect();
            counts.sort_unstable();
            counts.join(" ")
        };
        metrics::with_local_recorder(&recorder, || {
            let gauges = PoolGauges::default();
            gauges.show(vec![pool(100, 90), pool(200, 190)], Vec::new());
            assert_eq!(free(), "190 90");
            gauges.show(vec![pool(100, 89)], Vec::new());
            assert_eq!(free(), "0 89");
        });
    }
}
