//! Leaves out the classes that exceed the limits of network.toml and that no host or pool can
//! replace, so that the rest of a configuration can still be imported.

use super::pools::{inline, is_short};
use super::{Classified, Uses, member, name_stem};
use crate::condition::Condition;
use crate::hosts::Host;
use crate::network::Class;
use crate::report::ImportReport;
use ops_config::limits::{CLASS_QUESTIONS_MAX, CLASSES_MAX};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// What is left for the classes of one address family.
#[derive(Clone, Copy)]
pub(crate) struct Room {
    classes: usize,
    questions: usize,
}

impl Room {
    /// Returns the room beside the finished classes of the other family.
    pub(crate) fn beside(others: &[Class]) -> Room {
        Room {
            classes: CLASSES_MAX.saturating_sub(others.len()),
            questions: CLASS_QUESTIONS_MAX.saturating_sub(questions(others)),
        }
    }

    /// Returns it with at least half of all room, for the family that is settled first.
    pub(crate) fn at_least_half(self) -> Room {
        Room {
            classes: self.classes.max(CLASSES_MAX / 2),
            questions: self.questions.max(CLASS_QUESTIONS_MAX / 2),
        }
    }

    /// Returns the least number of these classes that must be left out.
    fn excess(self, classes: &[Class]) -> usize {
        match classes.len().saturating_sub(self.classes) {
            0 => usize::from(questions(classes) > self.questions),
            excess => excess,
        }
    }
}

fn questions(classes: &[Class]) -> usize {
    let conditions = classes.iter().map(|class| &class.condition);
    conditions.filter(|own| **own != Condition::Nobody).map(|own| own.size().1).sum()
}

/// Makes settled classes fit. A pool that then admits no client gets the condition `NEVER`.
pub(crate) fn fit(
    network: &mut impl Classified,
    hosts: &mut [Host],
    room: Room,
    report: &mut ImportReport,
) {
    if room.excess(network.classes()) > 0 {
        inline(network, hosts, |_| false);
    }
    while let excess @ 1.. = room.excess(network.classes()) {
        let assigned = BTreeSet::from_iter(hosts.iter().flat_map(|host| host.classes.clone()));
        let removed = take_least_needed(network.classes(), excess, &assigned);
        let mut replacements = Replacements::new(&removed);
        replacements.apply(network.uses());
        for host in hosts.iter_mut() {
            host.classes.retain(|name| !replacements.conditions.contains_key(name));
        }
        for class in removed {
            let is_lost = assigned.contains(&class.name) || replacements.lost.contains(&class.name);
            let effect = match (class.has_settings(), is_lost) {
                (false, false) => continue,
                (true, false) => {
                    "Its options, boot fields, lease times, limits and `ignore` no longer apply."
                }
                (_, true) => {
                    "Its settings no longer apply. Pools and expressions that referred to it may \
                     admit other clients, and a pool that only its clients could use was left out."
                }
            };
            let advice = format!(
                "This class was left out, because network.toml can have only {CLASSES_MAX} classes \
                 with {CLASS_QUESTIONS_MAX} comparisons, and no [[key]] can replace it. {effect} \
                 Add a host for each of its clients, or merge classes with the same settings and \
                 import again."
            );
            report.missing(&class.place, &format!("class {}", class.name), advice);
        }
    }
}

/// Removes classes that an expression can replace, and then the last ones of the longest numbered
/// series, so that an ordinary class does not give way to those of subscribers.
fn take_least_needed(
    classes: &mut Vec<Class>,
    count: usize,
    assigned: &BTreeSet<String>,
) -> Vec<Class> {
    let stem = |class: &Class| name_stem(&class.name);
    let mut series: BTreeMap<String, usize> = BTreeMap::new();
    classes.iter().for_each(|class| *series.entry(stem(class)).or_default() += 1);
    let mut order = Vec::from_iter(classes.iter().enumerate());
    order.sort_by_cached_key(|(position, class)| {
        let is_needed =
            class.has_settings() || assigned.contains(&class.name) || !is_short(&class.condition);
        (is_needed, Reverse(series[&stem(class)]), Reverse(*position))
    });
    let names = BTreeSet::from_iter(order.iter().take(count).map(|(_, class)| class.name.clone()));
    classes.extract_if(.., |class| names.contains(&class.name)).collect()
}

/// The conditions that take the place of removed classes.
#[derive(Default)]
struct Replacements {
    conditions: BTreeMap<String, Condition>,
    /// The classes that were taken to have no clients in some place.
    lost: BTreeSet<String>,
}

impl Replacements {
    /// A class may refer only to earlier ones.
    fn new(removed: &[Class]) -> Replacements {
        let mut all = Replacements::default();
        for class in removed {
            let mut condition = all.replaced(&class.condition);
            if condition != Condition::Nobody && !is_short(&condition) {
                all.lost.insert(class.name.clone());
                condition = Condition::NEVER;
            }
            let condition =
                if condition == Condition::Nobody { Condition::NEVER } else { condition };
            all.conditions.insert(class.name.clone(), condition);
        }
        all
    }

    fn affects(&self, condition: &Condition) -> bool {
        condition.members().into_iter().any(|name| self.conditions.contains_key(name))
    }

    fn replaced(&mut self, condition: &Condition) -> Condition {
        if !self.affects(condition) {
            return condition.clone();
        }
        let exact = condition.rewritten(&|part| self.conditions.get(member(part)?).cloned());
        if exact.text().is_ok() {
            return exact;
        }
        self.lost.extend(condition.members().into_iter().map(str::to_owned));
        condition.rewritten(&|part| self.conditions.get(member(part)?).and(Some(Condition::NEVER)))
    }

    fn apply(&mut self, Uses { pools, conditions }: Uses<'_>) {
        for pool in pools {
            let clients = pool.clients();
            if self.affects(&clients) {
                (*pool.classes, *pool.condition) = (Vec::new(), self.replaced(&clients));
            }
        }
        for condition in conditions.into_iter().filter(|own| **own != Condition::Nobody) {
            if self.affects(condition) {
                // The usual texts for all and for no clients name a field that DHCPv6 lacks.
                let everyone = Condition::Known.or(Condition::Known.not());
                *condition = match self.replaced(condition) {
                    all if all == Condition::ALWAYS => everyone,
                    none if none == Condition::NEVER => everyone.not(),
                    other => other,
                };
            }
        }
    }
}
