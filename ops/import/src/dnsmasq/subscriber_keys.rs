//! Gives the hosts of subscribers their keys, and decides where their settings go.
//!
//! A client gets the settings of only its first host, but the classes of all. Where another host
//! can hide a subscriber's, its settings therefore become classes for as long as these fit.

use super::Importer;
use super::identities::{Identifier, Identity, Subscribers};
use super::user_classes::with_length_prefix;
use crate::condition::Condition;
use crate::hosts::{Host, KeyKind};
use crate::keys::Key;
use crate::limits::{KEPT_CLASSES_MAX, SPARE_CLASSES};
use crate::network::Class;
use crate::parameters::Parameters;
use crate::report::FileLine;
use crate::term::Term;
use ops_config::limits::CLASSES_MAX;
use server_wire::options::format::hexadecimal;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

const COMPETING: &str = "Some settings of this subscriber became classes. If a client's `dhcp-host` \
    or another of its identifiers selects a value for the same option, the order of the lines no \
    longer decides between them. Remove one of the two values.";
const HIDDEN_KIND: &str = "A client has only one host, and there are too many subscribers to use \
    classes instead. A client that also matches a subscriber by an earlier [[key]] does not get the \
    address, options and boot fields of these subscribers. Copy them to that host in hosts.jsonl.";
const NO_KEY: &str = "This subscriber was left out, because the configuration combines identifiers \
    in more ways than there can be keys. Add a [[class]] for it.";

/// Separates the identifiers in the value of a key.
const SEPARATOR: u8 = b'|';

/// The identifiers from which one key is built.
pub(super) type Shape = Vec<Identifier>;

/// A host of a subscriber, and the settings that it has yet to get.
type Entry<'s> = (&'s Identity, Host, Parameters);

pub(super) fn shape(identity: &Identity) -> Shape {
    identity.keys().copied().collect()
}

/// Returns the kinds of subscribers that are few, and whose hosts another one can hide. A
/// combination of identifiers must hide the settings of its parts, so it rules out classes.
pub(super) fn shapes_for_classes(subscribers: &Subscribers, has_devices: bool) -> BTreeSet<Shape> {
    let mut counts: BTreeMap<Shape, usize> = BTreeMap::new();
    subscribers.all.iter().for_each(|own| *counts.entry(shape(&own.identity)).or_default() += 1);
    let applies = (has_devices || counts.len() > 1) && counts.keys().all(|shape| shape.len() == 1);
    counts
        .into_iter()
        .filter(|(_, count)| applies && *count <= KEPT_CLASSES_MAX)
        .map(|(shape, _)| shape)
        .collect()
}

/// True if a class can have the settings. Those of a reserved address suit no other device.
fn is_movable((_, host, own): &Entry<'_>) -> bool {
    host.addresses.is_empty() && *own != Parameters::default()
}

impl Importer<'_> {
    /// Completes the hosts. The kinds `in_classes` get their settings from classes if these fit.
    pub(super) fn with_keys(
        &mut self,
        entries: Vec<Entry<'_>>,
        mut in_classes: BTreeSet<Shape>,
        devices: &[Host],
    ) -> Vec<Host> {
        let mut by_shape: BTreeMap<Shape, Vec<Entry<'_>>> = BTreeMap::new();
        entries
            .into_iter()
            .for_each(|entry| by_shape.entry(shape(entry.0)).or_default().push(entry));
        let used =
            self.tags.classes().count() + self.host_classes.len() + self.generated.first.len();
        let mut room = CLASSES_MAX.saturating_sub(used + SPARE_CLASSES);
        in_classes.retain(|shape| {
            let movable =
                by_shape.get(shape).into_iter().flatten().filter(|entry| is_movable(entry));
            let needed = movable.map(|(.., own)| 1 + own.when.len() + own.when.len().min(1)).sum();
            room.checked_sub(needed).map(|left| room = left).is_some()
        });
        self.report_precedence(&by_shape, &in_classes, devices);
        let stays = |entry: &&Entry<'_>| {
            !entry.1.addresses.is_empty()
                || is_movable(entry) && !in_classes.contains(&shape(entry.0))
        };
        // The first key decides the host, so the most specific ones with own settings come first.
        let mut shapes = Vec::from_iter(by_shape);
        shapes.sort_by_key(|(shape, entries)| {
            (Reverse(shape.len()), !entries.iter().any(|entry| stays(&entry)))
        });
        let (mut hosts, mut moved, mut hiding) = (Vec::new(), Vec::new(), Vec::<Shape>::new());
        for (shape, entries) in shapes {
            if let Some((_, first, _)) = entries.iter().find(stays) {
                if hiding.iter().any(|other| !shape.iter().all(|kind| other.contains(kind))) {
                    self.report.missing(
                        &first.place,
                        &format!("host {} and others", first.name),
                        HIDDEN_KIND,
                    );
                }
                hiding.push(shape.clone());
            }
            let mut values = entries.iter().flat_map(|(identity, ..)| identity.values().flatten());
            let is_ambiguous = shape.len() > 1 && values.any(|octet| *octet == SEPARATOR);
            let kind = self.define_key(&shape, is_ambiguous, &entries[0].1.place);
            for entry in entries {
                let is_moved = is_movable(&entry) && in_classes.contains(&shape);
                let (identity, mut host, own) = entry;
                let Some(kind) = kind else {
                    self.report.missing(&host.place, &format!("host {}", host.name), NO_KEY);
                    continue;
                };
                let forms = [Some(identity.clone()), with_length_prefix(identity)];
                let values = forms.iter().flatten().map(|form| key_value(form, is_ambiguous));
                host.keys.extend(values.map(|value| (kind, value)));
                match is_moved {
                    true => moved.push((hosts.len(), own)),
                    false => self.settle_host(&mut host, own),
                }
                hosts.push(host);
            }
        }
        self.move_to_classes(&mut hosts, moved);
        hosts
    }

    /// Assigns the hosts at these positions to classes with their settings.
    fn move_to_classes(&mut self, hosts: &mut [Host], moved: Vec<(usize, Parameters)>) {
        let mut known: Vec<(Parameters, String)> = Vec::new();
        for (position, mut own) in moved {
            let host = &mut hosts[position];
            own.leave_out_timers(&host.place, &mut self.report);
            let position = known.iter().position(|(other, _)| *other == own).unwrap_or(known.len());
            if position == known.len() {
                let name = self.generated.free_name(&host.name);
                let classes = self
                    .generated
                    .with_cases(Class::new(name.clone(), &host.place, Condition::Nobody), &own);
                self.generated.first.extend(classes);
                known.push((own, name));
            }
            host.classes.insert(known[position].1.clone());
        }
    }

    /// Reports the settings in classes that compete with those of another host of the same client.
    fn report_precedence(
        &mut self,
        by_shape: &BTreeMap<Shape, Vec<Entry<'_>>>,
        in_classes: &BTreeSet<Shape>,
        devices: &[Host],
    ) {
        fn union<'p>(all: impl Iterator<Item = &'p Parameters>) -> Parameters {
            all.fold(Parameters::default(), |union, own| union.within(&own.flattened()))
        }
        let of_classes = self.generated.first.iter().map(|class| &class.parameters);
        let of_devices = union(devices.iter().map(|host| &host.parameters).chain(of_classes));
        for (shape, entries) in by_shape {
            let others = by_shape
                .iter()
                .filter(|(other, _)| *other != shape)
                .flat_map(|(_, entries)| entries);
            let others = union(others.map(|(.., own)| own)).within(&of_devices);
            for entry @ (_, host, own) in entries {
                let in_class = match is_movable(entry) && in_classes.contains(shape) {
                    true => own.flattened(),
                    false => union(own.when.iter().map(|when| &when.parameters)),
                };
                if in_class.beside(&others) != in_class {
                    self.report.changed(&host.place, &format!("host {}", host.name), COMPETING);
                }
            }
        }
    }

    /// Adds the key whose values [`key_value`] returns. `None` if there are too many keys.
    fn define_key(
        &mut self,
        shape: &Shape,
        is_ambiguous: bool,
        place: &FileLine,
    ) -> Option<KeyKind> {
        let parts = shape.iter().flat_map(|kind| {
            let field = Term::Field(kind.field());
            [vec![SEPARATOR].into(), if is_ambiguous { field.hex(b":") } else { field }]
        });
        let name = Vec::from_iter(shape.iter().map(|kind| kind.name())).join("-");
        let (value, place) = (Term::concat(parts.skip(1)), place.clone());
        let key = Key { name, place, value, condition: Condition::ALWAYS, is_ipv6: false };
        self.network.keys.add(key).ok().map(KeyKind::Named)
    }
}

/// Joins the identifiers. If any of a key's values contains the separator, they are in hexadecimal.
fn key_value(identity: &Identity, is_ambiguous: bool) -> Vec<u8> {
    let part = |value: &Vec<u8>| match is_ambiguous {
        true => hexadecimal(value).into_bytes(),
        false => value.clone(),
    };
    Vec::from_iter(identity.values().map(part)).join(&SEPARATOR)
}
