//! Folds the finished DHCPv6 classes of a configuration that has too many.

use super::differences::PRECEDENCE;
use super::{Candidate, PoolUse, Uses, fold};
use crate::condition::Condition;
use crate::generated_classes::GeneratedClasses;
use crate::hosts::Host;
use crate::keys::{KeyId, Keys};
use crate::network::Class;
use crate::report::ImportReport;
use crate::v6::hosts::Host6;
use crate::v6::parameters::Parameters6;
use crate::v6::{Network6, Pool6};
use replication_ledger::Prefix6;
use std::collections::{BTreeMap, BTreeSet};

impl Pool6 {
    /// Returns its only address or prefix, if a host can take its place.
    fn single_lease(&self) -> Option<Prefix6> {
        let lease = Prefix6::new(self.range.first, self.length.unwrap_or(128));
        let is_plain = self.link_subnet.is_none() && self.parameters == Parameters6::default();
        (is_plain && lease.range() == self.range).then_some(lease)
    }
}

impl Network6 {
    /// Replaces classes by hosts where possible. Their options move to the hosts, and their
    /// lifetimes to classes that the hosts share.
    pub(crate) fn fold_classes(
        &mut self,
        keys: &mut Keys,
        generated: &mut GeneratedClasses,
        report: &mut ImportReport,
    ) {
        let assigned = BTreeSet::from_iter(self.hosts.iter().flat_map(|host| &host.classes));
        let originals = Vec::from_iter(self.classes.iter().map(|class| {
            let has_cases = class.ipv6.as_ref().is_some_and(|own| !own.when.is_empty());
            let must_stay = has_cases || !class.rules.is_empty() || assigned.contains(&class.name);
            let condition = if must_stay { Condition::Nobody } else { class.condition.clone() };
            (class.name.clone(), class.place.clone(), condition)
        }));
        let candidates =
            originals.iter().map(|(name, place, condition)| Candidate { name, place, condition });
        let subscribers = fold(&Vec::from_iter(candidates), self.uses(), (keys, true), generated);
        let leases =
            self.take_leases(&subscribers.iter().flat_map(|one| one.pools.clone()).collect());
        let mut classes = Vec::from_iter(self.classes.drain(..).map(Some));
        let (mut profiles, mut moved) =
            (BTreeMap::new(), BTreeMap::<KeyId, (Class, Parameters6)>::new());
        for subscriber in subscribers {
            let Some(mut class) = classes[subscriber.class].take() else { continue };
            let (mut host, settings) = (subscriber.host, *class.ipv6.take().unwrap_or_default());
            let lifetimes = (settings.preferred, settings.common.lease.default);
            if lifetimes != (None, None) {
                let name = profiles.entry(lifetimes).or_insert_with(|| {
                    let name = generated.free_name("subscriber-lifetimes");
                    let ipv6 = Some(
                        Parameters6 { options: Default::default(), ..settings.clone() }.into(),
                    );
                    classes[subscriber.class] = Some(Class {
                        ipv6,
                        ..Class::new(name.clone(), &class.place, Condition::Nobody)
                    });
                    name
                });
                host.classes.insert(name.clone());
            }
            moved
                .entry(subscriber.key)
                .or_insert((class, Parameters6::default()))
                .1
                .inherit(&settings);
            let everywhere = Host6 { options: settings.options, ..Host6::default() };
            let mut by_subnet: BTreeMap<Prefix6, Vec<Prefix6>> = BTreeMap::new();
            for (subnet, lease) in subscriber.pools.iter().map(|position| leases[position]) {
                by_subnet.entry(subnet).or_default().push(lease);
            }
            let local = by_subnet.into_iter().map(|(subnet, leases)| Host6 {
                subnet: Some(subnet),
                is_of_one_link: true,
                leases,
                ..everywhere.clone()
            });
            let is_needed = !everywhere.options.is_empty() || !host.classes.is_empty();
            let parts = local.chain(is_needed.then(|| everywhere.clone()));
            self.hosts.extend(parts.map(|part| Host { ipv6: Some(part.into()), ..host.clone() }));
        }
        self.classes = generated.first.drain(..).chain(classes.into_iter().flatten()).collect();
        let kept =
            self.classes.iter().filter(|class| !profiles.values().any(|name| *name == class.name));
        let kept = Vec::from_iter(kept.filter_map(|class| class.ipv6.as_deref()));
        for (key, (first, settings)) in &moved {
            let of_other_keys = moved.range(..key).map(|(_, (_, other))| other);
            if kept.iter().copied().chain(of_other_keys).any(|other| compete(settings, other)) {
                report.changed(&first.place, &format!("class {}", first.name), PRECEDENCE);
            }
        }
    }

    fn uses(&mut self) -> Uses<'_> {
        let (mut pools, mut levels) = (Vec::new(), vec![&mut self.parameters]);
        for (position, subnet) in self.subnets.iter_mut().enumerate() {
            levels.push(&mut subnet.parameters);
            for pool in &mut subnet.pools {
                let single_in =
                    pool.single_lease().map(|lease| 2 * position + usize::from(lease.is_address()));
                pools.push(PoolUse { classes: &mut pool.classes, single_in });
                levels.push(&mut pool.parameters);
            }
        }
        let cases =
            levels.into_iter().flat_map(|level| &mut level.when).map(|when| &mut when.condition);
        Uses {
            pools,
            conditions: cases
                .chain(self.classes.iter_mut().map(|class| &mut class.condition))
                .collect(),
        }
    }

    /// Removes the pools with these positions in [`Uses`], and returns their subnets and leases.
    fn take_leases(&mut self, taken: &BTreeSet<usize>) -> BTreeMap<usize, (Prefix6, Prefix6)> {
        let (mut leases, mut next) = (BTreeMap::new(), 0);
        for subnet in &mut self.subnets {
            subnet.pools.retain(|pool| {
                let lease = pool.single_lease().filter(|_| taken.contains(&next));
                leases.extend(lease.map(|lease| (next, (subnet.prefix, lease))));
                next += 1;
                lease.is_none()
            });
        }
        leases
    }
}

/// True if both set an option or lifetime.
fn compete(one: &Parameters6, other: &Parameters6) -> bool {
    one.preferred
        .and(other.preferred)
        .or(one.common.lease.default.and(other.common.lease.default))
        .is_some()
        || one.options.keys().any(|key| other.options.keys().any(|own| own == key))
}
