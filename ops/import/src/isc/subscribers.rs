//! Turns one class per subscriber, and its pools of one address or prefix, into a host. Its other
//! pools get a `match`.

use super::Importer;
use super::classes::{ClassDraft, Subclass};
use super::hosts::{HostDraft, Origin, OwnPool};
use super::levels::INHERITED;
use super::members::summary;
use super::scope::{GLOBAL, Step};
use crate::condition::Condition;
use crate::keys::KeyId;
use crate::limits::{CASES_MAX, KEPT_CLASSES_MAX, SPARE_CLASSES};
use crate::network::{Class, Subnet};
use crate::subscribers::differences::Moved;
use crate::subscribers::pools::Definitions;
use crate::subscribers::{Candidate, PoolUse, Subscriber, Uses, fold, has_one_value};
use ops_config::limits::{CLASS_QUESTIONS_MAX, CLASSES_MAX};
use replication_ledger::Prefix6;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;

const NOT_COUNTED: &str = "The pool of this class, and of others like it, became a reserved \
    address, which does not count toward the `lease limit`. If other pools admit these clients, \
    they can now lease one more address. Lower the `limit` in the [[class]].";

impl Importer<'_> {
    /// Replaces the classes that a key can tell apart. Returns the settings that have moved.
    pub(super) fn fold_classes(&mut self, drafts: &mut Vec<ClassDraft>) -> Vec<Moved> {
        if self.has_room_for(drafts) {
            return Vec::new();
        }
        self.inline_classes(drafts);
        if self.has_room_for(drafts) {
            return Vec::new();
        }
        let subscribers = self.find_subscribers(drafts);
        let mut pools =
            self.take_own_pools(subscribers.iter().flat_map(|one| &one.pools).collect());
        let mut slots: Vec<Option<ClassDraft>> = drafts.drain(..).map(Some).collect();
        let mut families: BTreeMap<KeyId, (Vec<usize>, Vec<HostDraft>)> = BTreeMap::new();
        let mut limited: BTreeMap<KeyId, (Vec<Subclass>, bool)> = BTreeMap::new();
        let mut reported = BTreeSet::new();
        for Subscriber { class, key, host, pools: own } in subscribers {
            let Some(draft) = slots[class].take() else { continue };
            // Only the groups around it give their settings to a host on every link.
            let (groups, others): (Vec<_>, Vec<_>) =
                (self.blocks.chain(draft.outer).into_iter().skip(1))
                    .partition(|at| self.blocks.0[*at].level.has_only_hosts());
            if reported.insert(draft.outer) && self.gives_settings_elsewhere(&others) {
                self.report.changed(&draft.place, &draft.shown, INHERITED);
            }
            if let Some((limit, (_, value))) = draft.limit.zip(host.keys.first()) {
                let (subclasses, is_reported) = limited.entry(key).or_default();
                subclasses.push(Subclass::limited(value.clone(), limit, &draft.place));
                if !own.is_empty() && !std::mem::replace(is_reported, true) {
                    self.report.changed(&draft.place, &draft.shown, NOT_COUNTED);
                }
            }
            let steps = self.blocks.steps_of(&groups).cloned().chain(draft.steps).collect();
            let origin = Origin::Class(own.iter().filter_map(|at| pools.remove(at)).collect());
            let (positions, hosts) = families.entry(key).or_default();
            positions.push(class);
            hosts.push(HostDraft { host, outer: GLOBAL, steps, origin });
        }
        let mut moved = Vec::new();
        for (key, (positions, mut hosts)) in families {
            let (first, place) = (positions[0], hosts[0].host.place.clone());
            let condition = self.network.keys.get(key).condition.clone();
            let mut own = Moved::new(&hosts[0].host.name, &place, Some(&condition));
            let groups = self.alike(&Vec::from_iter(hosts.iter().map(|host| &host.steps[..])), 2);
            for (host, position) in hosts.iter().zip(positions) {
                own.add(&summary(&host.steps), position, groups.as_ref().map(|_| first));
            }
            moved.push(own);
            if let Some(groups) = groups.filter(|groups| !groups.is_empty()) {
                slots[first] = Some(self.class_of_groups(&mut hosts, &groups, first));
            }
            self.members.append(&mut hosts);
        }
        let count = slots.len();
        drafts.extend(slots.into_iter().flatten());
        // The limit of such a class is that of a subclass with its value.
        for (key, (subclasses, _)) in limited {
            let (name, key) =
                (self.generated.free_name("limited-subscribers"), self.network.keys.get(key));
            drafts.push(ClassDraft {
                condition: Some(key.condition.clone()),
                compared: Some(key.value.clone()),
                subclasses,
                ..ClassDraft::new(
                    name.clone(),
                    &key.place,
                    format!("class {name}"),
                    (GLOBAL, count),
                )
            });
        }
        moved
    }

    /// True if the classes can stay. That is better, because hosts behave a little differently.
    fn has_room_for(&self, drafts: &[ClassDraft]) -> bool {
        let needed = |draft: &ClassDraft| {
            let around = self.blocks.chain(draft.outer).into_iter().skip(1);
            let around = around.filter(|_| self.subnet_blocks.len() > 1);
            let inherited: usize = around.map(|at| self.blocks.0[at].steps.len()).sum();
            let cases = inherited
                + draft.steps.iter().filter(|step| step.condition != Condition::ALWAYS).count();
            1 + usize::from(draft.limit.is_some())
                + cases
                + usize::from(cases > 0 && !draft.steps.is_empty())
                + draft.subclasses.len().min(KEPT_CLASSES_MAX)
        };
        let classes = self.ipv4_classes
            + self.generated.last.len()
            + drafts.iter().map(needed).sum::<usize>();
        let questions = drafts.iter().flat_map(|draft| &draft.condition).map(|test| test.size().1);
        let targets = self.composition.targets();
        let is_composed = |step: &Step| {
            targets.iter().any(|target| self.composition.depends_on(*target, &step.values))
        };
        let denies = |step: &Step| step.values.sets_access();
        let count = |test: &dyn Fn(&Step) -> bool| {
            drafts.iter().filter(|draft| draft.steps.iter().any(test)).count()
        };
        classes + SPARE_CLASSES <= CLASSES_MAX
            && questions.sum::<usize>() <= CLASS_QUESTIONS_MAX / 2
            && count(&is_composed) < CASES_MAX
            && count(&denies) < KEPT_CLASSES_MAX
    }

    /// Returns all pools, and the conditions of these generated classes.
    fn uses<'u>(&'u mut self, generated: &'u mut [Class]) -> Uses<'u> {
        let mut pools = Subnet::pool_uses(&mut self.network.subnets);
        for (position, (subnet, (_, blocks))) in
            self.ipv6.subnets.iter_mut().zip(&self.subnet_blocks).enumerate()
        {
            for (pool, block) in subnet.pools.iter_mut().zip(blocks) {
                let is_plain = block.is_none_or(|block| self.blocks.0[block].steps.is_empty());
                let is_single = is_plain && pool.range.first == pool.range.last;
                let single_in =
                    is_single.then_some(2 * position + usize::from(pool.length.is_some()));
                pools.push(PoolUse {
                    classes: &mut pool.classes,
                    condition: &mut pool.condition,
                    single_in,
                });
            }
        }
        Uses { pools, conditions: generated.iter_mut().map(|class| &mut class.condition).collect() }
    }

    /// Gives a `match` to the subscribers' pools that no reservation can replace, and removes the
    /// classes that served only these pools.
    fn inline_classes(&mut self, drafts: &mut Vec<ClassDraft>) {
        let for_unknown = self.take_classes_for_unknown();
        let mut last = take(&mut self.generated.last);
        let plain = drafts.iter().filter(|draft| draft.compared().is_none());
        let declared = plain.filter_map(|draft| Some((&*draft.name, draft.condition.as_ref()?)));
        let of_pools = last.iter().map(|class| (&*class.name, &class.condition));
        let definitions = Definitions::new(declared.chain(of_pools), self.names.is_ipv6);
        let inlined = self.uses(&mut last).inline_classes(&definitions, |_| true);
        last.extend(for_unknown.into_iter().map(|(_, class)| class));
        let used = self.uses(&mut []).names();
        last.retain(|class| used.contains(&class.name) || !inlined.contains(&class.name));
        let used = self.uses(&mut last).names();
        self.generated.last = last;
        drafts.retain(|draft| {
            let around = self.blocks.chain(draft.outer);
            !inlined.contains(&draft.name)
                || used.contains(&draft.name)
                || draft.limit.is_some()
                || !draft.steps.is_empty()
                || self.blocks.steps_of(&around[1..]).next().is_some()
        });
        drafts.iter_mut().enumerate().for_each(|(position, draft)| draft.position = position);
    }

    fn find_subscribers(&mut self, drafts: &[ClassDraft]) -> Vec<Subscriber> {
        let candidates = drafts.iter().map(|draft| {
            let is_plain = draft.compared().is_none()
                && (draft.limit.is_none() || draft.condition.iter().all(has_one_value));
            let condition = draft.condition.as_ref().filter(|_| is_plain);
            Candidate {
                name: &draft.name,
                place: &draft.place,
                condition: condition.unwrap_or(&Condition::Nobody),
            }
        });
        let for_unknown = self.take_classes_for_unknown();
        let (mut keys, is_ipv6) = (take(&mut self.network.keys), self.names.is_ipv6);
        let mut generated = take(&mut self.generated);
        let mut last = take(&mut generated.last);
        let mut uses = self.uses(&mut last);
        for (position, class) in &for_unknown {
            *uses.pools[*position].classes =
                class.condition.members().into_iter().map(str::to_owned).collect();
        }
        let subscribers =
            fold(&Vec::from_iter(candidates), uses, (&mut keys, is_ipv6), &mut generated);
        generated.last = last;
        (self.network.keys, self.generated) = (keys, generated);
        let taken: BTreeSet<&usize> = subscribers.iter().flat_map(|one| &one.pools).collect();
        let mut pools = Subnet::pool_uses(&mut self.network.subnets);
        for (position, class) in for_unknown.into_iter().filter(|(at, _)| !taken.contains(at)) {
            *pools[position].classes = vec![class.name.clone()];
            self.generated.last.push(class);
        }
        subscribers
    }

    /// Removes the generated classes that admit one class's unknown clients to one pool of a single
    /// address, and returns each with the position of that pool. A subscriber's host reserves the
    /// address for the same clients, because a known client has a host of its own.
    fn take_classes_for_unknown(&mut self) -> Vec<(usize, Class)> {
        let mut only_use: BTreeMap<String, Option<usize>> = BTreeMap::new();
        for (position, pool) in Subnet::pool_uses(&mut self.network.subnets).iter().enumerate() {
            for name in pool.classes.iter() {
                let own = pool.single_in.map(|_| position);
                only_use.entry(name.clone()).and_modify(|known| *known = None).or_insert(own);
            }
        }
        let position = |class: &Class| match &class.condition {
            Condition::All(row) if matches!(&row[..], [Condition::Member(_), last] if *last == Condition::Known.not()) => {
                only_use.get(&class.name).copied()?
            }
            _ => None,
        };
        let taken = self.generated.last.extract_if(.., |class| position(class).is_some());
        taken.filter_map(|class| Some((position(&class)?, class))).collect()
    }

    /// Removes the pools with these positions among all pools.
    fn take_own_pools(&mut self, taken: BTreeSet<&usize>) -> BTreeMap<usize, OwnPool> {
        let (mut blocks, mut positions) = (BTreeMap::new(), 0..);
        for (subnet, pools) in &mut self.subnet_blocks {
            pools.retain(|pool| {
                let position = positions.next().filter(|position| taken.contains(position));
                blocks.extend(position.map(|position| (position, (*subnet, *pool))));
                position.is_none()
            });
        }
        let (mut own, mut positions) = (BTreeMap::new(), 0..);
        for subnet in &mut self.ipv6.subnets {
            subnet.pools.retain(|pool| {
                let position = positions.next().filter(|position| taken.contains(position));
                let lease = Prefix6::new(pool.range.first, pool.length.unwrap_or(128));
                own.extend(
                    position
                        .map(|position| (position, OwnPool::Ipv6 { subnet: subnet.prefix, lease })),
                );
                position.is_none()
            });
        }
        for (position, (subnet, pool)) in self.network.take_pools(taken) {
            let (prefix, (block, pool_block)) =
                (self.network.subnets[subnet].prefix, blocks[&position]);
            let steps = self.blocks.steps_of(pool_block.as_slice()).cloned().collect();
            own.insert(
                position,
                OwnPool::Ipv4 { subnet: (prefix, block), address: pool.first, steps },
            );
        }
        own
    }

    /// Moves the steps of these hosts into one class, so that they keep the precedence of a class.
    fn class_of_groups(
        &mut self,
        hosts: &mut [HostDraft],
        groups: &[Vec<usize>],
        position: usize,
    ) -> ClassDraft {
        let (name, place) =
            (self.generated.free_name("subscriber-settings"), hosts[0].host.place.clone());
        let mut draft =
            ClassDraft::new(name.clone(), &place, format!("class {name}"), (GLOBAL, position));
        for group in groups {
            let steps: Vec<Step> = hosts[group[0]].steps.clone();
            let guard = match groups.len() {
                1 => Condition::ALWAYS,
                _ => self.mark(
                    hosts,
                    group,
                    &format!("subscribers-{}", steps[0].place.line),
                    &steps[0].place,
                ),
            };
            draft.steps.extend(steps.into_iter().map(|step| step.within(&guard)));
            for member in group {
                hosts[*member].steps.clear();
                hosts[*member].host.classes.insert(name.clone());
            }
        }
        ClassDraft { is_generated: true, ..draft }
    }
}
