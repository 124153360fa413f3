//! Replaces a class per subscriber by one `[[key]]` and many hosts.
//!
//! [`fold`] finds the classes and rewrites their uses. The caller then places their settings, as
//! [`classes`] does for finished classes. [`differences`] handles the ways in which a host is more
//! than a class. [`pools`] frees pools from classes, and [`excess`] is the last resort.

mod classes;
mod classes6;
pub(crate) mod differences;
pub(crate) mod excess;
mod families;
mod lease_limits;
pub(crate) mod pools;
#[cfg(test)]
mod tests;

pub(crate) use families::has_one_value;

use crate::condition::Condition;
use crate::generated_classes::GeneratedClasses;
use crate::hosts::{Host, KeyKind};
use crate::keys::{Key, KeyId, Keys};
use crate::limits::KEPT_CLASSES_MAX;
use crate::network::Class;
use crate::report::FileLine;
use std::collections::{BTreeMap, BTreeSet};

/// A class that may stand for one subscriber.
pub(crate) struct Candidate<'c> {
    pub(crate) name: &'c str,
    pub(crate) place: &'c FileLine,
    /// [`Condition::Nobody`] if the class must stay.
    pub(crate) condition: &'c Condition,
}

/// The classes that a pool admits.
pub(crate) struct PoolUse<'p> {
    pub(crate) classes: &'p mut Vec<String>,
    pub(crate) condition: &'p mut Condition,
    /// For a pool with a single lease, a number that identifies its subnet. A host can reserve only
    /// one lease for each number.
    pub(crate) single_in: Option<usize>,
}

/// Everything that refers to classes by name.
pub(crate) struct Uses<'u> {
    pub(crate) pools: Vec<PoolUse<'u>>,
    pub(crate) conditions: Vec<&'u mut Condition>,
}

/// The finished configuration of one address family.
pub(crate) trait Classified {
    fn is_ipv6(&self) -> bool;
    fn classes(&mut self) -> &mut Vec<Class>;
    fn uses(&mut self) -> Uses<'_>;
}

/// A class that has become a host.
pub(crate) struct Subscriber {
    /// Its position among the candidates.
    pub(crate) class: usize,
    pub(crate) key: KeyId,
    /// The host, without settings and addresses.
    pub(crate) host: Host,
    /// The positions of its own pools in [`Uses`]. The caller turns them into reservations.
    pub(crate) pools: Vec<usize>,
}

/// How a class is used.
#[derive(Default)]
struct Usage {
    /// The numbers of the lists that name it.
    lists: Vec<usize>,
    /// The pools with a single lease for this class only, by subnet.
    pools: BTreeMap<usize, usize>,
}

/// Returns a name without its digits. The classes or tags of subscribers usually share it.
pub(crate) fn name_stem(name: &str) -> String {
    name.replace(|sign: char| sign.is_ascii_digit(), "")
}

/// Returns the positions of the classes that are in a family which is too large to stay.
pub(crate) fn subscriber_classes(classes: &[Class]) -> BTreeSet<usize> {
    let families = families::families(classes.iter().map(|class| &class.condition).enumerate());
    let large = families.into_iter().filter(|family| family.members.len() > KEPT_CLASSES_MAX);
    large.flat_map(|family| family.members).map(|(position, _)| position).collect()
}

/// Turns families of classes into hosts, until few classes are left. Classes that are used in the
/// same lists are replaced there by one class, which is added to `generated.first`.
pub(crate) fn fold(
    candidates: &[Candidate<'_>],
    mut uses: Uses<'_>,
    (keys, is_ipv6): (&mut Keys, bool),
    generated: &mut GeneratedClasses,
) -> Vec<Subscriber> {
    let mut subscribers = Vec::new();
    if candidates.len() <= KEPT_CLASSES_MAX {
        return subscribers;
    }
    let mut usages = uses.by_class();
    let mut renamed: BTreeMap<String, String> = BTreeMap::new();
    for family in families::families(candidates.iter().map(|class| class.condition).enumerate()) {
        if candidates.len() - subscribers.len() <= KEPT_CLASSES_MAX {
            break;
        }
        let mut groups: BTreeMap<Vec<usize>, Vec<_>> = BTreeMap::new();
        for (class, values) in family.members {
            let usage = usages.remove(candidates[class].name).unwrap_or_default();
            groups.entry(usage.lists).or_default().push((class, values, usage.pools));
        }
        // A class that is used like no other one would only be replaced by another class.
        groups.retain(|lists, members| lists.is_empty() || members.len() > 1);
        let Some(first) = groups.values().flatten().map(|(class, ..)| *class).min() else {
            continue;
        };
        let (name, place) = ("subscriber".to_owned(), candidates[first].place.clone());
        let key = Key { name, place, value: family.value, condition: family.condition, is_ipv6 };
        let Ok(key) = keys.add(key) else { continue };
        for (lists, members) in groups {
            let merged = (!lists.is_empty()).then(|| {
                let name = generated.free_name("subscribers");
                let place = candidates[members[0].0].place;
                generated.first.push(Class::new(name.clone(), place, Condition::Nobody));
                name
            });
            for (class, values, pools) in members {
                let Candidate { name, place, .. } = candidates[class];
                renamed.extend(merged.clone().map(|merged| (name.to_owned(), merged)));
                let host = Host {
                    keys: values.into_iter().map(|value| (KeyKind::Named(key), value)).collect(),
                    classes: merged.iter().cloned().collect(),
                    is_known: false,
                    ..Host::new(name, place)
                };
                subscribers.push(Subscriber {
                    class,
                    key,
                    host,
                    pools: pools.into_values().collect(),
                });
            }
        }
    }
    uses.rename(&renamed);
    subscribers.sort_by_key(|subscriber| subscriber.class);
    subscribers
}

impl<'u> Uses<'u> {
    /// Returns all conditions, including those of the pools.
    pub(crate) fn into_conditions(self) -> Vec<&'u mut Condition> {
        self.pools.into_iter().map(|pool| pool.condition).chain(self.conditions).collect()
    }

    fn by_class(&self) -> BTreeMap<String, Usage> {
        let mut usages: BTreeMap<String, Usage> = BTreeMap::new();
        for (position, pool) in self.pools.iter().enumerate() {
            for name in pool.classes.iter() {
                let usage = usages.entry(name.clone()).or_default();
                let subnet = pool.single_in.filter(|_| pool.classes.len() == 1);
                if subnet
                    .is_none_or(|subnet| *usage.pools.entry(subnet).or_insert(position) != position)
                {
                    usage.lists.push(position);
                }
            }
        }
        let mut lists = Vec::new();
        let conditions = self.pools.iter().map(|pool| &pool.condition).chain(&self.conditions);
        conditions.for_each(|condition| collect_lists(condition, &mut lists));
        for (number, names) in (self.pools.len()..).zip(lists) {
            for name in names {
                usages.entry(name.to_owned()).or_default().lists.push(number);
            }
        }
        usages
    }

    fn rename(&mut self, renamed: &BTreeMap<String, String>) {
        for PoolUse { classes, .. } in &mut self.pools {
            let mut seen = BTreeSet::new();
            let names = classes.iter().map(|name| renamed.get(name).unwrap_or(name));
            **classes = names.filter(|name| seen.insert(*name)).cloned().collect();
        }
        let of_pools = self.pools.iter_mut().map(|pool| &mut pool.condition);
        for condition in of_pools.chain(&mut self.conditions) {
            **condition = condition
                .rewritten(&|part| Some(Condition::Member(renamed.get(member(part)?)?.clone())));
        }
    }
}

fn member(condition: &Condition) -> Option<&str> {
    match condition {
        Condition::Member(name) => Some(name),
        _ => None,
    }
}

/// Collects the lists of classes for which a condition only asks whether a client is in any of them.
fn collect_lists<'c>(condition: &'c Condition, lists: &mut Vec<Vec<&'c str>>) {
    let (row, is_negated) = match condition {
        Condition::Any(row) => (row, false),
        Condition::All(row) => (row, true),
        Condition::Not(inner) => return collect_lists(inner, lists),
        other => return lists.extend(member(other).map(|name| vec![name])),
    };
    let mut list = Vec::new();
    for part in row {
        let name = match part {
            Condition::Not(inner) => member(inner).filter(|_| is_negated),
            other => member(other).filter(|_| !is_negated),
        };
        match name {
            Some(name) => list.push(name),
            None => collect_lists(part, lists),
        }
    }
    lists.push(list);
}
