//! The lease times of hosts for which no class was left. A host has only one fixed time.

use crate::hosts::Host;
use crate::network::Network;
use crate::parameters::LeaseTimes;
use crate::prefix::Prefix;
use crate::report::ImportReport;
use std::collections::{BTreeMap, BTreeSet};

const FIXED: &str = "Too many hosts have different lease times to give each time a class, so this \
    host has a fixed `lease` in hosts.jsonl. It is the time that its client got without requesting \
    one, in the subnet where that was shortest. A requested time is now ignored, and so are the \
    lease times of pools, classes and conditions.";

impl Network {
    /// Reduces the lease times of each host to a default. The network's times must be settled.
    pub(crate) fn fix_lease_times(&self, hosts: &mut [Host], report: &mut ImportReport) {
        let shared = self.shared.iter().map(|shared| (&shared.name, &shared.parameters.lease));
        let (shared, global) = (BTreeMap::from_iter(shared), &self.parameters.lease);
        let by_subnet = BTreeMap::from_iter(self.subnets.iter().map(|subnet| {
            let outer = subnet.network.as_ref().and_then(|name| shared.get(name));
            let times = subnet.parameters.lease.within(outer.unwrap_or(&global)).within(global);
            (subnet.prefix, [times.default, times.min, times.max])
        }));
        let mut distinct = BTreeSet::from_iter(by_subnet.values().copied());
        distinct.extend(distinct.is_empty().then_some([global.default, global.min, global.max]));
        let prefixes = Vec::from_iter(by_subnet.keys().copied());
        for host in hosts.iter_mut().filter(|host| host.parameters.lease != LeaseTimes::default()) {
            let own = std::mem::take(&mut host.parameters.lease);
            let of_addresses = host.addresses.iter();
            let subnets = of_addresses.filter_map(|ip| Prefix::find(&prefixes, *ip));
            let mut outer =
                Vec::from_iter(subnets.chain(host.subnet).flat_map(|at| by_subnet.get(&at)));
            if outer.is_empty() {
                outer.extend(&distinct);
            }
            let seconds = outer.into_iter().map(|&[default, min, max]| {
                own.granted(&LeaseTimes { default, min, max, ..global.clone() })
            });
            host.parameters.lease.default = seconds.min();
            if own.default.is_none() || [own.min, own.max] != [own.default; 2] {
                report.changed(&host.place, &format!("host {}", host.name), FIXED);
            }
        }
    }
}
