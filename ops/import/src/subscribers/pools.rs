//! Moves the conditions of classes into the `match` of the pools that they guard, so that a pool for
//! each subscriber needs no class.

use super::{Classified, PoolUse, Uses};
use crate::condition::Condition;
use crate::hosts::Host;
use crate::limits::{INLINED_LEN_MAX, INLINED_MEMBERS_MAX, KEPT_CLASSES_MAX};
use crate::network::Class;
use crate::v6::conditions::translate;
use std::collections::{BTreeMap, BTreeSet};

/// A pool's class may refer to a subscriber's through this many classes.
const DEPTH_MAX: usize = 2;

/// The conditions that can replace references to their classes.
pub(crate) struct Definitions(BTreeMap<String, Condition>);

impl Definitions {
    /// No host may be assigned to these classes.
    pub(crate) fn new<'c>(
        classes: impl Iterator<Item = (&'c str, &'c Condition)>,
        is_ipv6: bool,
    ) -> Definitions {
        let usable = classes.filter_map(|(name, condition)| {
            let mut condition = condition.clone();
            let fits = condition != Condition::Nobody
                && condition.members().len() <= INLINED_MEMBERS_MAX
                && (!is_ipv6 || translate(&mut condition).is_ok())
                && is_short(&condition);
            fits.then(|| (name.to_owned(), condition))
        });
        Definitions(usable.collect())
    }

    /// Returns the defined classes that a pool names, directly or through others.
    fn used_by(&self, pool: &PoolUse<'_>) -> BTreeSet<&str> {
        let defined = |name: &str| self.0.get_key_value(name).map(|(name, _)| name.as_str());
        let direct = pool.classes.iter().filter(|_| pool.classes.len() <= INLINED_MEMBERS_MAX);
        let mut names = BTreeSet::from_iter(direct.filter_map(|name| defined(name)));
        for _ in 1..DEPTH_MAX {
            let inner = names.iter().flat_map(|name| self.0[*name].members());
            names.extend(Vec::from_iter(inner.filter_map(defined)));
        }
        names
    }
}

pub(super) fn is_short(condition: &Condition) -> bool {
    condition.text().is_ok_and(|text| text.len() <= INLINED_LEN_MAX)
}

impl PoolUse<'_> {
    /// Returns the condition for the clients that may use the pool.
    pub(super) fn clients(&self) -> Condition {
        match self.classes.is_empty() {
            true => self.condition.clone(),
            false => Condition::any(self.classes.iter().cloned().map(Condition::Member))
                .and(self.condition.clone()),
        }
    }
}

impl Uses<'_> {
    /// Gives pools a `match` in place of the classes that few other pools use, if these classes are
    /// many, and returns their names. A class is left alone if `can_reserve` holds for it, and a host
    /// can take the place of all its pools.
    pub(crate) fn inline_classes(
        &mut self,
        definitions: &Definitions,
        can_reserve: impl Fn(&str) -> bool,
    ) -> BTreeSet<String> {
        let (mut counts, mut reserved) = (BTreeMap::<&str, usize>::new(), BTreeSet::new());
        let (mut chosen, mut restricted) = (BTreeSet::new(), 0);
        for pool in &self.pools {
            let names = definitions.used_by(pool);
            let is_reservable = match (names.first(), pool.single_in) {
                (Some(name), Some(subnet)) if names.len() == 1 && pool.classes.len() == 1 => {
                    can_reserve(name) && reserved.insert((*name, subnet))
                }
                _ => false,
            };
            restricted += usize::from(!names.is_empty());
            names.iter().for_each(|name| *counts.entry(name).or_default() += 1);
            chosen.extend(names.into_iter().filter(|_| !is_reservable));
        }
        chosen.retain(|name| counts[name] * INLINED_MEMBERS_MAX <= restricted);
        if chosen.len() <= KEPT_CLASSES_MAX {
            return BTreeSet::new();
        }
        let chosen = chosen.into_iter().map(|name| (name.to_owned(), definitions.0[name].clone()));
        let chosen = BTreeMap::from_iter(chosen);
        for pool in self.pools.iter_mut().filter(|pool| pool.classes.len() <= INLINED_MEMBERS_MAX) {
            if !pool.classes.iter().any(|name| chosen.contains_key(name)) {
                continue;
            }
            let clients = pool.clients().replacing(&chosen, 0);
            if ![Condition::ALWAYS, Condition::NEVER].contains(&clients) && clients.text().is_ok() {
                (*pool.classes, *pool.condition) = (Vec::new(), clients);
            }
        }
        chosen.into_keys().collect()
    }

    /// Returns the classes that a pool or a condition refers to.
    pub(crate) fn names(self) -> BTreeSet<String> {
        let mut names =
            BTreeSet::from_iter(self.pools.iter().flat_map(|pool| pool.classes.clone()));
        for condition in self.into_conditions() {
            names.extend(condition.members().into_iter().map(str::to_owned));
        }
        names
    }
}

/// Inlines finished classes, and removes those that are then unused. See [`Uses::inline_classes`].
pub(super) fn inline(
    network: &mut impl Classified,
    hosts: &[Host],
    can_reserve: impl Fn(&Class) -> bool,
) {
    let assigned = BTreeSet::from_iter(hosts.iter().flat_map(|host| &host.classes));
    let is_ipv6 = network.is_ipv6();
    let free = network.classes().iter().filter(|class| !assigned.contains(&class.name));
    let reservable = free.clone().filter(|class| can_reserve(class));
    let reservable = BTreeSet::from_iter(reservable.map(|class| class.name.clone()));
    let definitions = Definitions::new(free.map(|class| (&*class.name, &class.condition)), is_ipv6);
    let inlined = network.uses().inline_classes(&definitions, |name| reservable.contains(name));
    for _ in 0..DEPTH_MAX {
        let used = network.uses().names();
        network.classes().retain(|class| {
            class.has_settings() || used.contains(&class.name) || !inlined.contains(&class.name)
        });
    }
}
