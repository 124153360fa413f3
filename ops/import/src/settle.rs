//! Removes contradictions between the parts of a new configuration, so that `config check` accepts
//! it.

use crate::condition::Condition;
use crate::hosts::Host;
use crate::network::{Class, Network, Pool, SharedNetwork, Subnet};
use crate::parameters::{LeaseTimes, Parameters};
use crate::report::{FileLine, ImportReport};
use ops_config::limits::CLASSES_MAX;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

impl Network {
    /// Settles all parts. Reports what is left out.
    pub(crate) fn settle(&mut self, hosts: &[Host], report: &mut ImportReport) {
        self.settle_classes(hosts, report);
        if let Some(class) = self.classes.get(CLASSES_MAX) {
            report.missing(
                &class.place,
                &class.name,
                format!(
                    "network.toml has {} classes, and {CLASSES_MAX} are allowed. Join classes that \
                     say the same, or list their clients as hosts.",
                    self.classes.len()
                ),
            );
        }
        self.settle_lease_times();
        self.subnets.sort_by_key(|subnet| subnet.prefix);
        self.leave_out_outer_subnets(report);
        let mut widest: Option<Ipv4Addr> = None;
        self.subnets.retain(|subnet| {
            let overlaps = widest.is_some_and(|last| subnet.prefix.first() <= last);
            if overlaps {
                report.missing(
                    &subnet.place,
                    &format!("subnet {}", subnet.prefix),
                    "It overlaps another subnet, and every address may lie in one subnet only. \
                     Make one subnet of both.",
                );
            } else {
                widest = Some(subnet.prefix.last());
            }
            !overlaps
        });
        self.settle_relays(report);
        for subnet in &mut self.subnets {
            subnet.settle_pools(report);
        }
        let subnets = &self.subnets;
        self.shared.retain(|shared| {
            let is_used =
                subnets.iter().any(|subnet| subnet.network.as_ref() == Some(&shared.name));
            if !is_used {
                report.unneeded(&shared.place, &shared.name, "This network has no subnet.");
            }
            is_used && shared.parameters != Parameters::default()
        });
    }

    /// Removes subnets that contain others. They may only declare that these addresses exist.
    fn leave_out_outer_subnets(&mut self, report: &mut ImportReport) {
        let firsts: Vec<Ipv4Addr> =
            self.subnets.iter().skip(1).map(|subnet| subnet.prefix.first()).collect();
        let mut next = firsts.into_iter();
        self.subnets.retain(|subnet| {
            // The prefixes are sorted. So if one is inside this one, the next one is.
            let is_outer = next.next().is_some_and(|first| subnet.prefix.contains(first));
            let is_left_out = is_outer && subnet.pools.is_empty();
            if is_left_out {
                let advice = "It has no pools and lies around other subnets. Every address may lie \
                    in one subnet only, so it was left out.";
                report.changed(&subnet.place, &format!("subnet {}", subnet.prefix), advice);
            }
            !is_left_out
        });
    }

    /// Adds missing classes that are used, and empties those that use a later one.
    fn settle_classes(&mut self, hosts: &[Host], report: &mut ImportReport) {
        let all: BTreeSet<String> = self.classes.iter().map(|class| class.name.clone()).collect();
        let mut absent: BTreeMap<String, FileLine> = BTreeMap::new();
        let mut before: BTreeSet<&str> = BTreeSet::new();
        for class in &mut self.classes {
            let members = class.condition.members().into_iter();
            let members: Vec<String> = members.map(str::to_owned).collect();
            if members.iter().any(|name| all.contains(name) && !before.contains(&name[..])) {
                let advice = "The expression asks for a class that comes later. Put that one \
                    first, and write `match` by hand. Until then the class is empty.";
                report.missing(&class.place, &class.name, advice);
                class.condition = Condition::Nobody;
            }
            absent.extend(members.into_iter().map(|name| (name, class.place.clone())));
            before.insert(&class.name);
        }
        let pools = self.subnets.iter().flat_map(|subnet| &subnet.pools);
        let by_pool = pools.flat_map(|pool| pool.classes.iter().map(|name| (name, &pool.place)));
        let by_host =
            hosts.iter().flat_map(|host| host.classes.iter().map(|name| (name, &host.place)));
        absent.extend(by_pool.chain(by_host).map(|(name, place)| (name.clone(), place.clone())));
        for (name, place) in absent.into_iter().filter(|(name, _)| !all.contains(name)) {
            let advice =
                "No class has this name. It was added, and only hosts that name it are in it.";
            report.changed(&place, &format!("class {name}"), advice);
            let (condition, parameters) = (Condition::Nobody, Parameters::default());
            self.classes.insert(0, Class { name, place, condition, parameters, rules: Vec::new() });
        }
    }

    fn settle_lease_times(&mut self) {
        self.parameters.lease.settle(&LeaseTimes::default());
        let global = self.parameters.lease.clone();
        for shared in &mut self.shared {
            shared.parameters.lease.settle(&global);
        }
        for subnet in &mut self.subnets {
            let is_own = |shared: &&SharedNetwork| subnet.network.as_ref() == Some(&shared.name);
            let shared = self.shared.iter().find(is_own);
            let outer = shared.map(|shared| shared.parameters.lease.within(&global));
            subnet.parameters.lease.settle(outer.as_ref().unwrap_or(&global));
            for pool in &mut subnet.pools {
                pool.lease.settle(&LeaseTimes::default());
            }
        }
        for class in &mut self.classes {
            class.parameters.lease.settle(&LeaseTimes::default());
        }
    }

    /// Removes relay agents that are on several links.
    fn settle_relays(&mut self, report: &mut ImportReport) {
        let mut links: BTreeMap<Ipv4Addr, String> = BTreeMap::new();
        let link = |subnet: &Subnet| match &subnet.network {
            Some(network) => format!("network {network}"),
            None => format!("subnet {}", subnet.prefix),
        };
        let prefixes: Vec<_> =
            self.subnets.iter().map(|subnet| (subnet.prefix, link(subnet))).collect();
        for subnet in &mut self.subnets {
            let own = link(subnet);
            subnet.relays.retain(|relay| {
                let around = prefixes.iter().find(|(prefix, _)| prefix.contains(*relay));
                let other = around.map(|(_, link)| link).or(links.get(relay));
                if let Some(other) = other.filter(|other| **other != own) {
                    report.missing(
                        &subnet.place,
                        &format!("relay {relay}"),
                        format!(
                            "This relay agent also belongs to {other}. Give both the same \
                             `network` if they are one link."
                        ),
                    );
                    return false;
                }
                links.insert(*relay, own.clone()).is_none()
            });
        }
    }
}

impl Subnet {
    /// Removes pools that overlap or are not in their subnet.
    fn settle_pools(&mut self, report: &mut ImportReport) {
        let (least, most) = self.prefix.pool_limits();
        self.pools.sort_by_key(|pool| (pool.first, pool.last));
        let mut fitting: Vec<Pool> = Vec::new();
        for mut pool in std::mem::take(&mut self.pools) {
            let written = pool.range();
            let after = |pool: &Pool| u32::from(pool.last).checked_add(1).map(Ipv4Addr::from);
            let from = fitting.last().and_then(after).unwrap_or(least).max(least);
            pool.first = pool.first.max(from);
            pool.last = pool.last.min(most);
            if pool.range() != written {
                report.changed(
                    &pool.place,
                    &written,
                    "A part of this range is the address of the network or of broadcasts, lies \
                     outside the subnet or is in another pool. That part was left out.",
                );
            }
            if pool.first <= pool.last {
                fitting.push(pool);
            }
        }
        self.pools = fitting;
    }
}
