//! Turns the limits of finished classes per subscriber into limits per key.

use super::families::has_one_value;
use super::{Classified, Subscriber};
use crate::condition::Condition;
use crate::generated_classes::GeneratedClasses;
use crate::hosts::Host;
use crate::keys::Keys;
use crate::network::Class;
use crate::report::FileLine;
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// The rules that count all leases of a class.
const TOTALS: [&str; 3] = ["addresses", "addresses6", "prefixes"];

fn has_total(class: &Class) -> bool {
    class.rules.iter().any(|(key, _)| TOTALS.contains(key))
}

/// Gives pools their own conditions, and returns the name, place and condition of each class that
/// is left. The condition is `Nobody` if the class must stay, as it must unless `can_move` holds.
pub(super) fn candidates(
    network: &mut impl Classified,
    hosts: &[Host],
    can_move: impl Fn(&Class) -> bool,
) -> Vec<(String, FileLine, Condition)> {
    // A reservation would not count toward a limit.
    super::pools::inline(network, hosts, |class| !has_total(class));
    let pools = network.uses().pools.into_iter().filter(|pool| pool.single_in.is_some());
    let with_single = BTreeSet::from_iter(pools.flat_map(|pool| pool.classes.clone()));
    let assigned = BTreeSet::from_iter(hosts.iter().flat_map(|host| &host.classes));
    let each = network.classes().iter().map(|class| {
        let counts_alike = has_one_value(&class.condition) && !with_single.contains(&class.name);
        let must_stay = assigned.contains(&class.name)
            || has_total(class) && !counts_alike
            || class.rules.iter().any(|(key, _)| *key == "limit")
            || !can_move(class);
        let condition = if must_stay { Condition::Nobody } else { class.condition.clone() };
        (class.name.clone(), class.place.clone(), condition)
    });
    each.collect()
}

/// The class for each limit per key, by the text of that limit.
#[derive(Default)]
pub(super) struct LimitClasses(BTreeMap<String, String>);

impl LimitClasses {
    /// Removes the totals from a class, and assigns its host to a class with the same limit per key.
    pub(super) fn assign(
        &mut self,
        class: &mut Class,
        subscriber: &mut Subscriber,
        keys: &Keys,
        generated: &mut GeneratedClasses,
    ) {
        let totals = class.rules.extract_if(.., |(key, _)| TOTALS.contains(key));
        let mut limit = Map::from_iter(totals.map(|(key, count)| (key.to_owned(), count)));
        if limit.is_empty() {
            return;
        }
        limit.insert("per".to_owned(), keys.get(subscriber.key).name.clone().into());
        let limit = Value::Object(limit);
        let name = self.0.entry(limit.to_string()).or_insert_with(|| {
            let name = generated.free_name("limited-subscribers");
            let shared = Class::new(name.clone(), &class.place, Condition::Nobody);
            generated.first.push(Class { rules: vec![("limit", limit)], ..shared });
            name
        });
        subscriber.host.classes.insert(name.clone());
    }
}
