//! The ranges and `dhcp-ignore` lines that depend on the tags of subscribers.
//!
//! A subscriber's only address on a link is reserved for it. Any other range becomes a pool whose
//! `match` tests the identifiers of its few subscribers, or a class to which their hosts are assigned.

use super::Importer;
use super::identities::Subscribers;
use super::ranges::{Range, RangeUse};
use super::tags::Filter;
use crate::condition::Condition;
use crate::limits::{SINGLE_POOLS_MAX, SPARE_CLASSES, SUBSCRIBERS_PER_POOL_MAX};
use crate::network::Class;
use crate::prefix::Prefix;
use crate::report::FileLine;
use ops_config::limits::CLASSES_MAX;
use std::collections::{BTreeMap, BTreeSet};

const NO_CLASS_LEFT: &str = "The subscribers of this line need a class, and there are too many. The \
    line was evaluated as if no client had a subscriber's tag. Assign these hosts to an existing \
    class, and use it instead.";

/// What the lines grant to one subscriber.
#[derive(Default)]
pub(super) struct Access {
    /// Its classes on every link.
    pub(super) classes: BTreeSet<String>,
    /// The position of its first own range on each link.
    pub(super) links: BTreeMap<Result<String, Prefix>, usize>,
}

/// The clients that pass a line.
#[derive(Clone)]
struct Audience {
    /// The condition for clients that are not subscribers.
    usual: Condition,
    /// Each other condition, with the positions of its subscribers.
    exceptions: Vec<(Condition, Vec<usize>)>,
}

/// The classes that have been created.
struct Classes {
    room: usize,
    by_members: BTreeMap<Vec<usize>, String>,
}

impl Audience {
    fn add(&mut self, subscriber: usize, clients: Condition) {
        if clients == self.usual {
            return;
        }
        // Further conditions would get no class.
        let mut known = self.exceptions.iter_mut().take(CLASSES_MAX);
        match known.find(|(condition, _)| *condition == clients) {
            Some((_, members)) => members.push(subscriber),
            None => self.exceptions.push((clients, vec![subscriber])),
        }
    }

    /// Returns the condition and the subscribers, if only a few subscribers can pass.
    fn owners(&self) -> Option<&(Condition, Vec<usize>)> {
        let [only] = &self.exceptions[..] else { return None };
        (self.usual == Condition::NEVER && only.1.len() <= SUBSCRIBERS_PER_POOL_MAX).then_some(only)
    }
}

impl Importer<'_> {
    /// Restricts the ranges, converts the `dhcp-ignore` lines, and returns each subscriber's access.
    pub(super) fn grant_access(
        &mut self,
        subscribers: &Subscribers,
        has_devices: bool,
    ) -> Vec<Access> {
        let mut access = Vec::from_iter(subscribers.all.iter().map(|_| Access::default()));
        let mut classes = Classes {
            room: CLASSES_MAX.saturating_sub(self.tags.classes().count() + SPARE_CLASSES),
            by_members: BTreeMap::new(),
        };
        self.ignore_subscribers(subscribers, &mut classes, &mut access);
        let audiences = self.range_audiences(subscribers);
        let mut counts: BTreeMap<_, usize> = BTreeMap::new();
        for (position, audience) in &audiences {
            let link = self.link_of(self.ranges[*position].prefix);
            for owner in audience.owners().into_iter().flat_map(|(_, owners)| owners) {
                *counts.entry((*owner, link.clone())).or_default() += 1;
            }
        }
        // Pools are exact if a subscriber's devices have hosts, or get addresses from other ranges.
        // Many hosts are faster to find and easier to manage.
        let are_few = audiences.len() <= SINGLE_POOLS_MAX;
        let own = BTreeSet::from_iter(
            audiences.iter().filter_map(|(at, audience)| audience.owners().and(Some(*at))),
        );
        let shared = self
            .ranges
            .iter()
            .enumerate()
            .filter(|(at, range)| range.last.is_some() && !own.contains(at));
        let with_pools = BTreeSet::from_iter(shared.map(|(_, range)| self.link_of(range.prefix)));
        let overlapping = overlapping(&self.ranges);
        for (position, audience) in audiences {
            let range = &self.ranges[position];
            let (link, place) = (self.link_of(range.prefix), range.place.clone());
            let Some((condition, owners)) = audience.owners() else {
                let clients = self.shared_condition(audience, &place, &mut classes, &mut access);
                self.ranges[position].usage = RangeUse::Shared(Some(clients));
                continue;
            };
            if range.last.is_none() {
                self.ranges[position].usage = RangeUse::Reserved;
                continue;
            }
            let is_alone = |owner: &usize| counts[&(*owner, link.clone())] == 1;
            let can_reserve = *condition == Condition::ALWAYS && owners.iter().all(is_alone);
            let is_single = range.last == Some(range.first) && !overlapping.contains(&position);
            let prefers_pools = are_few && (has_devices || with_pools.contains(&link));
            self.ranges[position].usage =
                match can_reserve && is_single && owners.len() == 1 && !prefers_pools {
                    true => RangeUse::Reserved,
                    false => {
                        let lines = owners.iter().map(|owner| subscribers.all[*owner].clients());
                        RangeUse::Own(Condition::any(lines).and(condition.clone()))
                    }
                };
            for owner in owners {
                access[*owner].links.entry(link.clone()).or_insert(position);
            }
        }
        access
    }

    /// Returns the ranges that depend on subscribers, by their positions.
    fn range_audiences(&self, subscribers: &Subscribers) -> Vec<(usize, Audience)> {
        let mut alike: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (position, range) in self.ranges.iter().enumerate() {
            if range.filter.mentions(&subscribers.dependent) {
                let key = (&range.filter.0, self.interface(range.prefix));
                alike.entry(key).or_default().push(position);
            }
        }
        let interfaces = BTreeSet::from_iter(alike.keys().map(|(_, interface)| *interface));
        let alike = Vec::from_iter(alike.into_values());
        let ranges = Vec::from_iter(alike.iter().map(|same| &self.ranges[same[0]]));
        let filters = Vec::from_iter(ranges.iter().map(|range| self.effective_filter(range)));
        let index = self.tags.index(filters.iter());
        let mut audiences = Vec::from_iter(ranges.iter().zip(&filters).map(|(range, filter)| {
            let usual = self.tags.view(self.interface(range.prefix)).condition(filter);
            Audience { usual, exceptions: Vec::new() }
        }));
        for (number, subscriber) in subscribers.all.iter().enumerate() {
            for interface in &interfaces {
                let view =
                    self.tags.view(subscriber.tags.keys().map(String::as_str).chain(*interface));
                for at in index.select(view.local()) {
                    if self.interface(ranges[at].prefix) == *interface {
                        audiences[at].add(number, view.condition(&filters[at]));
                    }
                }
            }
        }
        let each = alike.iter().zip(&audiences);
        let each = each.flat_map(|(same, audience)| same.iter().map(|at| (*at, audience.clone())));
        BTreeMap::from_iter(each).into_iter().collect()
    }

    /// Replaces the `dhcp-ignore` lines that depend on subscribers by one class.
    fn ignore_subscribers(
        &mut self,
        subscribers: &Subscribers,
        classes: &mut Classes,
        access: &mut [Access],
    ) {
        let is_dependent =
            |(_, filter): &mut (FileLine, Filter)| filter.mentions(&subscribers.dependent);
        let lines = Vec::from_iter(self.ignored.extract_if(.., is_dependent));
        let Some((place, _)) = lines.first() else { return };
        let index = self.tags.index(lines.iter().map(|(_, filter)| filter));
        let subnets = self.by_interface();
        let ignored = |had: &[&str]| {
            let views = subnets
                .keys()
                .map(|interface| self.tags.view(had.iter().copied().chain(*interface)));
            let candidates = BTreeSet::from_iter(views.flat_map(|view| index.select(view.local())));
            Condition::any(
                candidates.into_iter().map(|at| self.passing(&lines[at].1, &subnets, had)),
            )
        };
        let mut audience = Audience { usual: ignored(&[]), exceptions: Vec::new() };
        for (number, subscriber) in subscribers.all.iter().enumerate() {
            audience
                .add(number, ignored(&Vec::from_iter(subscriber.tags.keys().map(String::as_str))));
        }
        let clients = self.shared_condition(audience, place, classes, access);
        self.generated.ignore(clients, place);
    }

    /// Returns the condition for a line, in terms of classes that apply on every link.
    fn shared_condition(
        &mut self,
        Audience { usual, exceptions }: Audience,
        place: &FileLine,
        classes: &mut Classes,
        access: &mut [Access],
    ) -> Condition {
        let new =
            exceptions.iter().filter(|(_, members)| !classes.by_members.contains_key(members));
        let Some(room) = classes.room.checked_sub(new.count()) else {
            self.report.missing(place, "subscriber tags", NO_CLASS_LEFT);
            return usual;
        };
        classes.room = room;
        let (mut others, mut passing) = (usual, Vec::new());
        for (condition, members) in exceptions {
            let name = classes.by_members.entry(members).or_insert_with_key(|members| {
                let name = self.host_class(&format!("subscribers-{}", place.line), place);
                members.iter().for_each(|member| _ = access[*member].classes.insert(name.clone()));
                name
            });
            let is_member = Condition::Member(name.clone());
            if condition != Condition::ALWAYS {
                others = others.and(is_member.clone().not());
            }
            passing.push(is_member.and(condition));
        }
        Condition::any(passing.into_iter().chain([others]))
    }

    /// Adds a class that contains only the hosts that are assigned to it, and returns its name.
    fn host_class(&mut self, wanted: &str, place: &FileLine) -> String {
        let name = self.generated.free_name(wanted);
        self.host_classes.push(Class::new(name.clone(), place, Condition::Nobody));
        name
    }
}

/// Returns the positions of the ranges that share an address with another.
fn overlapping(ranges: &[Range]) -> BTreeSet<usize> {
    let spans =
        ranges.iter().enumerate().filter_map(|(at, range)| Some((range.first, range.last?, at)));
    let (mut found, mut widest) = (BTreeSet::new(), None);
    for (first, last, position) in BTreeSet::from_iter(spans) {
        if let Some((_, other)) = widest.filter(|(end, _)| first <= *end) {
            found.extend([position, other]);
        }
        widest = widest.max(Some((last, position)));
    }
    found
}
