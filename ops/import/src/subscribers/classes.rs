//! Folds the finished IPv4 classes of a configuration that has too many.

use super::differences::{MOVED_POOL, Moved, report_precedence};
use super::lease_limits::{LimitClasses, candidates};
use super::{Candidate, Classified, PoolUse, Uses, fold};
use crate::condition::Condition;
use crate::generated_classes::GeneratedClasses;
use crate::hosts::Host;
use crate::keys::KeyId;
use crate::limits::KEPT_CLASSES_MAX;
use crate::network::{Class, Network, Pool, Subnet};
use crate::parameters::Parameters;
use crate::report::ImportReport;
use std::collections::{BTreeMap, BTreeSet};

impl Subnet {
    /// Returns the uses of classes by the pools of these subnets, in their order.
    pub(crate) fn pool_uses(subnets: &mut [Subnet]) -> Vec<PoolUse<'_>> {
        let subnets = subnets.iter_mut().enumerate();
        subnets
            .flat_map(|(at, subnet)| subnet.pools.iter_mut().map(move |pool| pool.uses(at).0))
            .collect()
    }
}

impl Pool {
    fn uses(&mut self, subnet: usize) -> (PoolUse<'_>, &mut Parameters) {
        let single_in = (self.first == self.last).then_some(subnet);
        (
            PoolUse { classes: &mut self.classes, condition: &mut self.condition, single_in },
            &mut self.parameters,
        )
    }
}

impl Classified for Network {
    fn is_ipv6(&self) -> bool {
        false
    }

    fn classes(&mut self) -> &mut Vec<Class> {
        &mut self.classes
    }

    fn uses(&mut self) -> Uses<'_> {
        let mut levels = vec![&mut self.parameters];
        levels.extend(self.shared.iter_mut().map(|shared| &mut shared.parameters));
        let mut pools = Vec::new();
        for (position, subnet) in self.subnets.iter_mut().enumerate() {
            levels.push(&mut subnet.parameters);
            for (pool, level) in subnet.pools.iter_mut().map(|pool| pool.uses(position)) {
                pools.push(pool);
                levels.push(level);
            }
        }
        let cases = levels.into_iter().flat_map(|level| &mut level.when);
        let of_classes = self.classes.iter_mut().map(|class| &mut class.condition);
        Uses {
            pools,
            conditions: cases.map(|when| &mut when.condition).chain(of_classes).collect(),
        }
    }
}

impl Network {
    /// Replaces classes by hosts where possible. `self.classes` must contain all classes.
    pub(crate) fn fold_classes(
        &mut self,
        generated: &mut GeneratedClasses,
        hosts: &mut Vec<Host>,
        report: &mut ImportReport,
    ) {
        self.classes.iter().for_each(|class| generated.reserve_name(&class.name));
        let originals = candidates(self, hosts, |_| true);
        let candidates =
            originals.iter().map(|(name, place, condition)| Candidate { name, place, condition });
        let mut keys = std::mem::take(&mut self.keys);
        let subscribers =
            fold(&Vec::from_iter(candidates), self.uses(), (&mut keys, false), generated);
        self.keys = keys;
        let mut pools = self.take_pools(subscribers.iter().flat_map(|one| &one.pools).collect());
        let mut classes: Vec<Option<Class>> = self.classes.drain(..).map(Some).collect();
        // Subscribers with the same settings share a class, at the position of the first one.
        let mut profiles: Vec<(KeyId, usize)> = Vec::new();
        let mut moved: BTreeMap<KeyId, Moved> = BTreeMap::new();
        let mut limits = LimitClasses::default();
        for mut subscriber in subscribers {
            let Some(mut class) = classes[subscriber.class].take() else { continue };
            limits.assign(&mut class, &mut subscriber, &self.keys, generated);
            let (key, host) = (subscriber.key, &mut subscriber.host);
            let is_same = |(own, at): &&(KeyId, usize)| {
                let settings = classes[*at].as_ref().map(|other| (&other.parameters, &other.rules));
                *own == key && settings == Some((&class.parameters, &class.rules))
            };
            let mut position = profiles.iter().find(is_same).map(|(_, at)| *at);
            let has_room = profiles.len() < KEPT_CLASSES_MAX;
            let has_settings = class.parameters != Parameters::default();
            if position.is_none() && (has_room && has_settings || !class.rules.is_empty()) {
                let name = generated.free_name("subscriber-settings");
                let profile = Class::new(name, &class.place, Condition::Nobody);
                let (parameters, rules) = (class.parameters.clone(), class.rules.clone());
                classes[subscriber.class] = Some(Class { parameters, rules, ..profile });
                profiles.extend(has_room.then_some((key, subscriber.class)));
                position = Some(subscriber.class);
            }
            let profile = position.and_then(|at| classes[at].as_ref());
            host.classes.extend(profile.map(|profile| profile.name.clone()));
            let own =
                if profile.is_some() { Parameters::default() } else { class.parameters.clone() };
            let family = moved.entry(key).or_insert_with(|| {
                Moved::new(&host.name, &host.place, Some(&self.keys.get(key).condition))
            });
            family.add(&class.parameters, subscriber.class, position);
            for (subnet, pool) in subscriber.pools.iter().filter_map(|at| pools.remove(at)) {
                if pool.parameters == Parameters::default() {
                    host.addresses.insert(pool.first);
                    continue;
                }
                let (subnet, addresses) = (Some(self.subnets[subnet].prefix), [pool.first].into());
                let mut local = Host { subnet, addresses, ..host.clone() };
                let settings = class.parameters.within(&pool.parameters);
                let when = pool.parameters.when.iter().cloned().map(|mut when| {
                    when.parameters = when.parameters.beside(&class.parameters);
                    when
                });
                generated.for_host(
                    &mut local,
                    Parameters { when: when.collect(), ..settings },
                    report,
                );
                report.changed(&pool.place, &pool.range(), MOVED_POOL);
                hosts.push(local);
            }
            generated.for_host(host, own, report);
            hosts.push(subscriber.host);
        }
        let kept = classes.iter().enumerate().filter_map(|(at, class)| Some((at, class.as_ref()?)));
        let kept = kept.filter(|(at, _)| !profiles.iter().any(|(_, profile)| profile == at));
        let kept = kept.map(|(at, class)| (at, &class.condition, &class.parameters));
        report_precedence(&Vec::from_iter(moved.into_values()), &Vec::from_iter(kept), report);
        self.classes = generated.first.drain(..).chain(classes.into_iter().flatten()).collect();
    }

    /// Removes the pools with these positions in [`Uses`], and returns each with its subnet's.
    pub(crate) fn take_pools(&mut self, taken: BTreeSet<&usize>) -> BTreeMap<usize, (usize, Pool)> {
        let (mut pools, mut positions) = (BTreeMap::new(), 0..);
        for (at, subnet) in self.subnets.iter_mut().enumerate() {
            for (pool, position) in
                std::mem::take(&mut subnet.pools).into_iter().zip(&mut positions)
            {
                match taken.contains(&position) {
                    true => _ = pools.insert(position, (at, pool)),
                    false => subnet.pools.push(pool),
                }
            }
        }
        pools
    }
}
