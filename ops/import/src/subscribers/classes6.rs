//! Folds the finished DHCPv6 classes of a configuration that has too many.

use super::differences::PRECEDENCE;
use super::lease_limits::{LimitClasses, candidates};
use super::{Candidate, Classified, PoolUse, Uses, fold};
use crate::condition::Condition;
use crate::generated_classes::GeneratedClasses;
use crate::hosts::Host;
use crate::keys::{KeyId, Keys};
use crate::limits::GENERATED_CLASSES_MAX;
use crate::network::Class;
use crate::report::ImportReport;
use crate::v6::hosts::Host6;
use crate::v6::parameters::{Parameters6, SECONDS_MAX};
use crate::v6::{Network6, Pool6};
use replication_ledger::Prefix6;
use std::collections::{BTreeMap, BTreeSet};

const HALF_PREFERRED: &str = "Too many subscribers have different lifetimes to give each a class, \
    so this one's host has its own valid lifetime. Its preferred lifetime is now half as long.";
const ONLY_PREFERRED: &str = "Too many subscribers have different lifetimes to give each a class, \
    and a host cannot have only a preferred lifetime. Set `ipv6.lease` in hosts.jsonl to twice \
    that time.";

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
        let hosts = std::mem::take(&mut self.hosts);
        let originals = candidates(self, &hosts, |class| {
            class.ipv6.as_ref().is_none_or(|own| own.when.is_empty())
                && class.rules.iter().all(|(key, _)| *key != "ignore")
        });
        self.hosts = hosts;
        let candidates =
            originals.iter().map(|(name, place, condition)| Candidate { name, place, condition });
        let subscribers = fold(&Vec::from_iter(candidates), self.uses(), (keys, true), generated);
        let leases =
            self.take_leases(&subscribers.iter().flat_map(|one| one.pools.clone()).collect());
        let mut classes = Vec::from_iter(self.classes.drain(..).map(Some));
        let (mut profiles, mut moved) =
            (BTreeMap::new(), BTreeMap::<KeyId, (Class, Parameters6)>::new());
        let mut limits = LimitClasses::default();
        for mut subscriber in subscribers {
            let Some(mut class) = classes[subscriber.class].take() else { continue };
            limits.assign(&mut class, &mut subscriber, keys, generated);
            let (mut host, settings) = (subscriber.host, *class.ipv6.take().unwrap_or_default());
            let lifetimes = (settings.preferred, settings.common.lease.default);
            let has_room =
                profiles.len() < GENERATED_CLASSES_MAX || profiles.contains_key(&lifetimes);
            let valid = lifetimes.1.filter(|_| !has_room).map(|time| time.clamp(1, SECONDS_MAX));
            if lifetimes != (None, None) && !has_room {
                report_lifetimes(&class, &settings, valid, report);
            } else if lifetimes != (None, None) {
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
            let everywhere = Host6 { options: settings.options, valid, ..Host6::default() };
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
            let is_needed =
                !everywhere.options.is_empty() || valid.is_some() || !host.classes.is_empty();
            let parts = local.chain(is_needed.then(|| everywhere.clone()));
            self.hosts.extend(parts.map(|part| Host { ipv6: Some(part.into()), ..host.clone() }));
        }
        self.classes = generated.first.drain(..).chain(classes.into_iter().flatten()).collect();
        let profiles = BTreeSet::from_iter(profiles.into_values());
        let kept = self.classes.iter().filter(|class| !profiles.contains(&class.name));
        let kept = Vec::from_iter(kept.filter_map(|class| class.ipv6.as_deref()));
        for (key, (first, settings)) in &moved {
            let of_other_keys = moved.range(..key).map(|(_, (_, other))| other);
            if kept.iter().copied().chain(of_other_keys).any(|other| compete(settings, other)) {
                report.changed(&first.place, &format!("class {}", first.name), PRECEDENCE);
            }
        }
    }
}

impl Classified for Network6 {
    fn is_ipv6(&self) -> bool {
        true
    }

    fn classes(&mut self) -> &mut Vec<Class> {
        &mut self.classes
    }

    fn uses(&mut self) -> Uses<'_> {
        let (mut pools, mut levels) = (Vec::new(), vec![&mut self.parameters]);
        for (position, subnet) in self.subnets.iter_mut().enumerate() {
            levels.push(&mut subnet.parameters);
            for pool in &mut subnet.pools {
                let single_in =
                    pool.single_lease().map(|lease| 2 * position + usize::from(lease.is_address()));
                pools.push(PoolUse {
                    classes: &mut pool.classes,
                    condition: &mut pool.condition,
                    single_in,
                });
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
}

impl Network6 {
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

/// Reports the lifetimes of a class, unless a host with this valid lifetime has the same.
fn report_lifetimes(
    class: &Class,
    old: &Parameters6,
    valid: Option<u32>,
    report: &mut ImportReport,
) {
    let shown = format!("class {}", class.name);
    match valid {
        None => report.missing(&class.place, &shown, ONLY_PREFERRED),
        Some(valid)
            if old.preferred != Some(valid.div_ceil(2))
                || old.common.lease.default != Some(valid) =>
        {
            report.changed(&class.place, &shown, HALF_PREFERRED);
        }
        Some(_) => {}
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
