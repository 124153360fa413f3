//! Finds the subscribers of a configuration that has a tag for each line or device.
//!
//! A subscriber is an identifier that sets such a tag, or a combination of identifiers that one line
//! requires together, such as a switch and a port.

use super::matchers::option_field;
use super::tags::{Filter, Tags};
use super::user_classes;
use crate::cases::DisjointClasses;
use crate::condition::{Condition, Field, Kind};
use crate::limits::{CLASS_ADDRESSES_MAX, COMBINATIONS_MAX, HOST_TAG_CLASSES_MAX};
use crate::names::relay_field;
use crate::report::{FileLine, ImportReport};
use crate::subscribers::name_stem;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

const COMBINED: &str = "This line combines subscriber tags of different identifiers with `!` or \
    `*`, or in too many combinations. It was evaluated for each identifier separately. Check the \
    affected subscribers in hosts.jsonl, and add a host for each combination that is missing.";

/// A field that a key compares as a whole. So does dnsmasq, except for the user class.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Identifier {
    Mac,
    SubscriberId,
    RemoteId,
    CircuitId,
    UserClass,
}

/// The values of the identifiers that select a subscriber.
pub(super) type Identity = BTreeMap<Identifier, Vec<u8>>;

impl Identifier {
    /// Returns its part of a key's name.
    pub(super) fn name(self) -> &'static str {
        match self {
            Identifier::Mac => "device",
            Identifier::SubscriberId => "subscriber",
            Identifier::RemoteId => "remote",
            Identifier::CircuitId => "circuit",
            Identifier::UserClass => "user-class",
        }
    }

    /// Returns its code in option 82.
    pub(super) fn sub_option(self) -> Option<u8> {
        match self {
            Identifier::Mac | Identifier::UserClass => None,
            Identifier::SubscriberId => Some(6),
            Identifier::RemoteId => Some(2),
            Identifier::CircuitId => Some(1),
        }
    }

    pub(super) fn field(self) -> Field {
        match self.sub_option() {
            Some(code) => Field::new(relay_field(code), Kind::Any),
            None if self == Identifier::UserClass => option_field(77),
            None => Field::new("chaddr", Kind::Octets),
        }
    }
}

pub(super) struct Subscriber {
    pub(super) identity: Identity,
    /// The tags that its identifiers set, each with the line that does so.
    pub(super) tags: BTreeMap<String, FileLine>,
}

impl Subscriber {
    /// Returns the condition that a client has its identifiers.
    pub(super) fn clients(&self) -> Condition {
        let other_form = user_classes::with_length_prefix(&self.identity).unwrap_or_default();
        Condition::all(self.identity.iter().map(|(kind, value)| {
            let other = other_form.get(kind).filter(|other| *other != value);
            kind.field().whole().among([value].into_iter().chain(other).cloned().collect())
        }))
    }
}

/// The subscribers, and the roles of their tags.
#[derive(Default)]
pub(super) struct Subscribers {
    pub(super) all: Vec<Subscriber>,
    /// The tags that identifiers set and that get no class.
    pub(super) own_tags: BTreeSet<String>,
    /// Those tags, and the ones that `tag-if` derives from them, except for `groups`.
    pub(super) dependent: BTreeSet<String>,
    /// Tags that many subscribers share. They are classes to which the hosts are assigned.
    pub(super) groups: BTreeMap<String, FileLine>,
}

/// For each tag, the identities that may have it. A list ends one entry after `COMBINATIONS_MAX`.
#[derive(Default)]
struct Holders {
    by_tag: BTreeMap<String, Vec<Identity>>,
    /// The tags that are evaluated for each subscriber.
    dependent: BTreeSet<String>,
    /// The identities with several identifiers.
    combined: BTreeSet<Identity>,
    /// The tags that no client has unless it is one of their holders.
    certain: BTreeSet<String>,
    joined: JoinedTags,
}

impl Subscribers {
    /// Removes the classes of the subscribers' tags from `tags`, if they are too many.
    /// `of_hosts` are the tags that
    /// `dhcp-host` sets, and `filters` are those of all lines except `tag-if`.
    pub(super) fn extract<'f>(
        tags: &mut Tags,
        of_hosts: &BTreeSet<&String>,
        filters: impl Iterator<Item = (&'f FileLine, &'f Filter)>,
        report: &mut ImportReport,
    ) -> Subscribers {
        let mut exact = tags.take_identifiers();
        exact.retain(|tag, _| !of_hosts.contains(tag));
        let mut own_tags = without_class(&exact);
        tags.disjoint = disjoint(&exact);
        if own_tags.is_empty() {
            return Subscribers::default();
        }
        let mut holders = Holders {
            dependent: own_tags.clone(),
            certain: own_tags.clone(),
            ..Holders::default()
        };
        let mut by_identifier: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
        for (tag, lines) in &exact {
            let identities = lines.iter().map(|(_, kind, value)| [(*kind, value.clone())].into());
            holders.add(tag, identities);
            for (place, kind, value) in lines {
                by_identifier.entry((*kind, value)).or_default().entry(tag).or_insert(place);
            }
        }
        let mut places = BTreeMap::from_iter(own_tags.iter().map(|tag| (tag, &exact[tag][0].0)));
        // A class cannot stand for a tag that `tag-if` reads, or sets on a further condition.
        let mut unfit = BTreeSet::new();
        let rule_tags = BTreeSet::from_iter(tags.rule_filters().flat_map(Filter::names));
        let mut setters: BTreeMap<&str, usize> = BTreeMap::new();
        tags.set_by_lines().for_each(|tag| *setters.entry(tag).or_default() += 1);
        for (place, set, filter) in tags.rules() {
            if filter.mentions(&holders.dependent) {
                let (identities, is_complete) = holders.of_line(place, filter, report);
                let is_pure = is_complete && filter.0.iter().all(|tag| exact.contains_key(tag));
                let is_certain =
                    is_complete && filter.required().any(|tag| holders.certain.contains(tag));
                for tag in set {
                    holders
                        .certain
                        .extend((is_certain && setters[&tag[..]] == 1).then(|| tag.clone()));
                    holders.add(tag, identities.iter().cloned());
                    holders.dependent.insert(tag.clone());
                    places.entry(tag).or_insert(place);
                    unfit.extend((!is_pure).then_some(tag));
                }
            }
        }
        for pattern in rule_tags {
            unfit.extend(super::tags::matching(&holders.dependent, pattern));
        }
        let count = |tag: &String| holders.by_tag.get(tag).map_or(0, Vec::len);
        places.retain(|tag, _| count(tag) > 1 && !unfit.contains(tag));
        let mut groups = Vec::from_iter(places);
        groups.sort_by_key(|(tag, _)| Reverse(count(tag)));
        let groups = groups.into_iter().take(HOST_TAG_CLASSES_MAX);
        let groups = BTreeMap::from_iter(groups.map(|(tag, place)| (tag.clone(), place.clone())));
        holders.dependent.retain(|tag| !groups.contains_key(tag));
        holders.by_tag.retain(|tag, _| !groups.contains_key(tag));
        for (place, filter) in filters {
            if filter.0.len() > 1 && filter.mentions(&holders.dependent) {
                holders.of_line(place, filter, report);
            }
        }
        let keyed =
            by_identifier.iter().filter(|(_, set)| set.keys().any(|tag| own_tags.contains(*tag)));
        let single = keyed.map(|((kind, value), _)| Identity::from([(*kind, (*value).clone())]));
        let all = Vec::from_iter(holders.combined.into_iter().chain(single).map(|identity| {
            let set = identity.iter().flat_map(|(kind, value)| &by_identifier[&(*kind, value)]);
            let tags = set.map(|(tag, place)| ((*tag).clone(), (*place).clone())).collect();
            Subscriber { identity, tags }
        }));
        user_classes::report(&exact, &own_tags, report);
        tags.joined = holders.joined;
        own_tags.iter().for_each(|tag| tags.remove_class(tag));
        groups.iter().for_each(|(tag, place)| tags.set(tag, place, None));
        own_tags.retain(|tag| !groups.contains_key(tag));
        Subscribers { all, own_tags, dependent: holders.dependent, groups }
    }
}

/// The lines that set each tag by an identifier.
pub(super) type IdentifierLines = BTreeMap<String, Vec<(FileLine, Identifier, Vec<u8>)>>;

/// For some filters, the tags that have a class but are part of the identities that the filter
/// selects. A client that has them and passes is one of these subscribers, so no test is needed.
pub(super) type JoinedTags = BTreeMap<Vec<String>, Vec<String>>;

/// Returns the tags that are too many, or too large, to become classes with an expression.
fn without_class(exact: &IdentifierLines) -> BTreeSet<String> {
    let mut by_kind: BTreeMap<Identifier, BTreeSet<&String>> = BTreeMap::new();
    for (tag, lines) in exact {
        lines.iter().for_each(|(_, kind, _)| _ = by_kind.entry(*kind).or_default().insert(tag));
    }
    let mut by_kind = Vec::from_iter(by_kind.into_values());
    by_kind.sort_by_key(BTreeSet::len);
    let large = exact.iter().filter(|(_, lines)| lines.len() > CLASS_ADDRESSES_MAX);
    let mut chosen = BTreeSet::from_iter(large.map(|(tag, _)| tag.clone()));
    while exact.len() - chosen.len() > HOST_TAG_CLASSES_MAX {
        chosen.extend(by_kind.pop().into_iter().flatten().cloned());
    }
    // Subscribers' tags are usually numbered. A few others keep their classes, which no host hides.
    let mut by_stem: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for tag in chosen.iter().filter(|tag| exact[*tag].len() <= CLASS_ADDRESSES_MAX) {
        by_stem.entry(name_stem(tag)).or_default().push(tag.clone());
    }
    let rare = Vec::from_iter(
        by_stem.into_values().filter(|tags| tags.len() <= HOST_TAG_CLASSES_MAX).flatten(),
    );
    if exact.len() - chosen.len() + rare.len() <= HOST_TAG_CLASSES_MAX {
        rare.iter().for_each(|tag| _ = chosen.remove(tag));
    }
    chosen
}

/// Returns the tags that compare one identifier, with values that no other tag has.
fn disjoint(exact: &IdentifierLines) -> DisjointClasses {
    let mut uses: BTreeMap<_, usize> = BTreeMap::new();
    exact
        .values()
        .flatten()
        .for_each(|(_, kind, value)| *uses.entry((kind, value)).or_default() += 1);
    let groups = exact.iter().filter_map(|(tag, lines)| {
        let (_, first, _) = lines.first()?;
        let is_unique =
            lines.iter().all(|(_, kind, value)| kind == first && uses[&(kind, value)] == 1);
        (is_unique && *first != Identifier::UserClass).then(|| (tag.clone(), *first as usize))
    });
    groups.collect()
}

impl Holders {
    fn add(&mut self, tag: &str, identities: impl Iterator<Item = Identity>) {
        let known = self.by_tag.entry(tag.to_owned()).or_default();
        known.extend(identities.take((COMBINATIONS_MAX + 1).saturating_sub(known.len())));
    }

    /// Records and returns the identities that have all tags that a line requires. The flag is false
    /// if some of these tags have too many holders to be combined.
    fn of_line(
        &mut self,
        place: &FileLine,
        filter: &Filter,
        report: &mut ImportReport,
    ) -> (Vec<Identity>, bool) {
        let required = filter.required().filter_map(|tag| Some((tag, self.by_tag.get(tag)?)));
        let mut factors = Vec::from_iter(required.filter(|(_, list)| !list.is_empty()));
        factors.sort_by_key(|(tag, list)| (!self.dependent.contains(*tag), list.len()));
        if !factors.first().is_some_and(|(tag, _)| self.dependent.contains(*tag)) {
            factors.clear();
        }
        let mut identities = factors.first().map_or_else(Vec::new, |(_, list)| list.to_vec());
        let (mut is_complete, mut used) =
            (true, Vec::from_iter(factors.first().map(|(tag, _)| *tag)));
        for (tag, list) in factors.iter().skip(1) {
            if identities.len() * list.len() > COMBINATIONS_MAX {
                is_complete = false;
                continue;
            }
            let pairs =
                identities.iter().flat_map(|one| list.iter().map(move |other| (one, other)));
            identities = pairs.filter_map(|(one, other)| joined(one, other)).collect();
            used.push(tag);
        }
        let classes = Vec::from_iter(used.iter().filter(|tag| !self.dependent.contains(**tag)));
        if !classes.is_empty() && used.iter().any(|tag| self.certain.contains(*tag)) {
            self.joined
                .insert(filter.0.clone(), classes.iter().map(|tag| tag.to_string()).collect());
        }
        let has_other_terms = filter.required().count() < filter.0.len();
        if (!is_complete || has_other_terms) && self.needs_other_identifiers(filter, &identities) {
            report.missing(place, &filter.shown(), COMBINED);
        }
        self.combined.extend(identities.iter().filter(|identity| identity.len() > 1).cloned());
        (identities, is_complete)
    }

    /// True if a line depends on a combination of identifiers that is not among `identities`.
    fn needs_other_identifiers(&self, filter: &Filter, identities: &[Identity]) -> bool {
        let kinds_of = |name: &str| {
            let tags = super::tags::matching(&self.dependent, name);
            let holders = tags.filter_map(|tag| self.by_tag.get(tag)).flatten();
            BTreeSet::from_iter(holders.flat_map(Identity::keys).copied())
        };
        let terms = Vec::from_iter(filter.names().map(kinds_of).filter(|kinds| !kinds.is_empty()));
        let kinds = BTreeSet::from_iter(terms.iter().flatten());
        let is_covered = |identity: &Identity| kinds.iter().all(|kind| identity.contains_key(kind));
        let only_excludes = filter.0.iter().all(|tag| tag.starts_with(['!', '#']));
        terms.len() > 1
            && kinds.len() > 1
            && !only_excludes
            && (identities.is_empty() || !identities.iter().all(is_covered))
    }
}

/// Returns the identity of a client that has both, if there can be one.
fn joined(one: &Identity, other: &Identity) -> Option<Identity> {
    let agrees = other.iter().all(|(kind, value)| one.get(kind).is_none_or(|own| own == value));
    agrees.then(|| one.clone().into_iter().chain(other.clone()).collect())
}
