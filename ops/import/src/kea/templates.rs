//! Template classes, the classes that they spawn, and the lease limits of the hook `limits`.

use super::classes::{KeaClass, Turn};
use super::expression::Value;
use super::object::KeaObject;
use super::{Family, Importer};
use crate::condition::Condition;
use crate::keys::Key;
use crate::network::Class;
use crate::report::Weight::Missing;
use serde_json::{Map, json};
use std::collections::{BTreeMap, BTreeSet};

/// A spawned class is named `SPAWN_TEMPLATE_VALUE`.
const SPAWNED: &str = "SPAWN_";

const RESERVED: &str = "Kea counted reserved addresses toward this limit, and Leasehold does not. A \
    subscriber with a reservation can therefore get one more lease.";
const SPAWNED_FIRST: &str = "If this class and its template set the same option or parameter, this \
    class now takes precedence. In some Kea versions, the template does.";

impl Importer<'_> {
    /// Adds the lease limits of a class to its rules. Those of a template apply to each value.
    pub(super) fn class_limits(&mut self, object: KeaObject<'_>, class: &mut Class) {
        let limits = object.object("user-context").and_then(|context| context.object("limits"));
        let Some(limits) = limits else { return };
        let kinds = match self.family {
            Family::V4 => &[("address-limit", "addresses")][..],
            Family::V6 => &[("address-limit", "addresses6"), ("prefix-limit", "prefixes")],
        };
        let counts = Vec::from_iter(kinds.iter().filter_map(|(old, new)| {
            let count =
                limits.read(old, |text| text.parse::<u32>().ok().filter(|count| *count > 0))?;
            Some((*new, json!(count)))
        }));
        if object.text("template-test").is_none() || counts.is_empty() {
            return class.rules.extend(counts);
        }
        let key = match self.class_uses.templates.get(&class.name).map(Value::cases) {
            Some([(_, term)]) => self.out.network.keys.add(Key {
                name: class.name.clone(),
                place: class.place.clone(),
                value: term.clone(),
                condition: Condition::ALWAYS,
                is_ipv6: self.family == Family::V6,
            }),
            _ => Err("A limit needs a single value as its key.".to_owned()),
        };
        match key {
            Ok(key) => {
                let per = ("per", json!(self.out.network.keys.get(key).name));
                let table =
                    counts.into_iter().chain([per]).map(|(key, value)| (key.to_owned(), value));
                class.rules.push(("limit", Map::from_iter(table).into()));
                let mut hosts = self.out.hosts.iter();
                if hosts.any(|host| {
                    !host.addresses.is_empty() || host.ipv6.iter().any(|own| !own.leases.is_empty())
                }) {
                    self.report.changed(limits.place, &limits.setting.shown(), RESERVED);
                }
            }
            Err(reason) => {
                let advice = format!(
                    "{reason} These clients are not limited until you add a [[key]], and a `limit` \
                     to the class (see docs/reference/values.md)."
                );
                limits.setting.report(self.report, Missing, &advice);
            }
        }
    }

    /// Gives the spawned classes their conditions, adds those that are only referred to, and moves
    /// each before its template.
    pub(super) fn spawn_classes<S: Default + PartialEq>(&mut self, classes: &mut Vec<KeaClass<S>>) {
        let templates = &self.class_uses.templates;
        let defined = BTreeSet::from_iter(classes.iter().map(|own| own.class.name.clone()));
        let tested = classes.iter().flat_map(|own| own.class.condition.members());
        let referred = BTreeSet::from_iter(tested.chain(self.class_uses.referred()));
        let missing = Vec::from_iter(
            referred.into_iter().filter(|name| !defined.contains(*name)).map(str::to_owned),
        );
        let origins = classes.iter().filter(|own| templates.contains_key(&own.class.name));
        let origins = BTreeMap::from_iter(origins.map(|own| {
            (
                own.class.name.clone(),
                (own.turn, own.class.place.clone(), own.settings != S::default()),
            )
        }));
        let origin = |name: &str| {
            let rest = name.strip_prefix(SPAWNED)?;
            let mut splits = rest.match_indices('_').map(|(at, _)| (&rest[..at], &rest[at + 1..]));
            let (template, value) = splits
                .find(|(template, value)| templates.contains_key(*template) && !value.is_empty())?;
            Some((template.to_owned(), templates[template].is(value.as_bytes())))
        };
        classes.extend(missing.into_iter().filter_map(|name| {
            let class = Class::new(name.clone(), &origins[&origin(&name)?.0].1, Condition::Nobody);
            Some(KeaClass { turn: Turn::OfHost, class, settings: S::default() })
        }));
        let (mut spawned, mut others) = (BTreeMap::<String, Vec<_>>::new(), Vec::new());
        for mut own in classes.drain(..) {
            let Some((template, condition)) = origin(&own.class.name) else {
                others.push(own);
                continue;
            };
            let (turn, _, has_settings) = origins[&template];
            if has_settings && own.settings != S::default() {
                self.report.changed(&own.class.place, &own.class.name, SPAWNED_FIRST);
            }
            let test = Some(own.class.condition).filter(|test| *test != Condition::Nobody);
            (own.turn, own.class.condition) =
                (turn, Condition::any(test.into_iter().chain([condition])));
            spawned.entry(template).or_default().push(own);
        }
        for own in others {
            classes.extend(spawned.remove(&own.class.name).into_iter().flatten().chain([own]));
        }
    }
}
