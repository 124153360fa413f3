//! Compensates for, or reports, the differences between a class and a host that replaces it.

use super::Classified;
use crate::condition::Condition;
use crate::generated_classes::GeneratedClasses;
use crate::hosts::{Host, KeyKind};
use crate::keys::{KeyId, Keys};
use crate::network::{Class, Network, Subnet};
use crate::parameters::Parameters;
use crate::report::{FileLine, ImportReport};
use std::collections::BTreeMap;

pub(crate) const MOVED_POOL: &str = "This pool had one address for one subscriber, and became a \
    host in hosts.jsonl. Its settings now take precedence over those of classes, and also apply to \
    the subscriber's other devices on this link.";
pub(super) const PRECEDENCE: &str = "The subscribers of this class, and of others like it, became hosts \
    in hosts.jsonl. If one of them is also in an earlier class that sets the same option, boot \
    field or lease time, the subscriber's value can now take precedence. Remove one of the two.";
const HIDDEN: &str = "This host and the others with its key replace classes. A client uses only \
    its first matching host, so if it also has a host by MAC address, client identifier or an \
    earlier [[key]], it keeps this host's classes but no longer gets its address, options or boot \
    fields. Copy them to the other host.";
const HIDES: &str = "This host and others are identified by a relay agent option, and hosts with a \
    [[key]] take precedence over them. A client that matches both kinds no longer gets the address \
    and settings of this one. Merge the hosts of such clients in hosts.jsonl.";
const KNOWN_ONLY: &str = "Subscriber classes became hosts in hosts.jsonl, so `known_only` now \
    admits their clients to this subnet. To exclude them, restrict its pools to the class \
    `declared-hosts`.";

/// The settings of classes that now have a higher precedence than before.
pub(crate) struct Moved {
    place: FileLine,
    name: String,
    /// A condition that holds for all their clients.
    condition: Condition,
    /// Has a value wherever one of the classes has.
    settings: Parameters,
    /// The positions in the list of classes that they have overtaken.
    overtaken: std::ops::Range<usize>,
}

impl Moved {
    /// `name` and `place` are those of the first class.
    pub(crate) fn new(name: &str, place: &FileLine, condition: Option<&Condition>) -> Moved {
        Moved {
            place: place.clone(),
            name: name.to_owned(),
            condition: condition.cloned().unwrap_or(Condition::ALWAYS),
            settings: Parameters::default(),
            overtaken: std::ops::Range { start: usize::MAX, end: 0 },
        }
    }

    /// Records settings that moved between two positions, or to a host if `to` is `None`.
    pub(crate) fn add(&mut self, settings: &Parameters, from: usize, to: Option<usize>) {
        if *settings != Parameters::default() {
            self.settings = self.settings.within(&settings.flattened());
            self.overtaken.start = self.overtaken.start.min(to.unwrap_or(0));
            self.overtaken.end = self.overtaken.end.max(from);
        }
    }
}

/// Reports moved settings that compete with each other, or with those of a class that they have
/// overtaken. `kept` has the position, condition and settings of each remaining class.
pub(crate) fn report_precedence(
    moved: &[Moved],
    kept: &[(usize, &Condition, &Parameters)],
    report: &mut ImportReport,
) {
    for (position, own) in moved.iter().enumerate() {
        let competes = |condition: &Condition, settings: &Parameters| {
            let settings = settings.flattened();
            settings.beside(&own.settings) != settings && !condition.excludes(&own.condition)
        };
        let mut overtaken = kept.iter().filter(|(at, ..)| own.overtaken.contains(at));
        if overtaken.any(|(_, condition, settings)| competes(condition, settings))
            || moved[..position].iter().any(|other| competes(&other.condition, &other.settings))
        {
            report.changed(&own.place, &format!("class {}", own.name), PRECEDENCE);
        }
    }
}

/// Reports hosts that another host of the same client may hide.
pub(crate) fn report_hidden_hosts(hosts: &[Host], keys: &Keys, report: &mut ImportReport) {
    // For each key, the first host that replaces a class and has more than classes.
    let mut named: BTreeMap<KeyId, Option<&Host>> = BTreeMap::new();
    let (mut has_devices, mut of_line, mut has_folded) = (false, None, false);
    for host in hosts {
        for (kind, _) in &host.keys {
            match kind {
                KeyKind::Named(key) => {
                    let first = named.entry(*key).or_default();
                    *first = first.or((!host.is_known && host.has_settings()).then_some(host));
                    has_folded |= !host.is_known;
                }
                KeyKind::Mac | KeyKind::ClientId | KeyKind::Duid => has_devices = true,
                _ => of_line = of_line.or(Some(host)),
            }
        }
    }
    for (key, host) in named.iter().filter_map(|(key, host)| Some((key, (*host)?))) {
        let overlaps =
            |other: &KeyId| !keys.get(*other).condition.excludes(&keys.get(*key).condition);
        if has_devices || named.range(..key).any(|(other, _)| overlaps(other)) {
            report.changed(&host.place, &format!("host {}", host.name), HIDDEN);
        }
    }
    if let Some(host) = of_line.filter(|_| has_folded) {
        report.changed(&host.place, &format!("host {}", host.name), HIDES);
    }
}

/// Replaces `known` by a class of the hosts that do not stand for classes, if there are others.
/// Returns that class if a condition uses it.
pub(crate) fn replace_known(
    conditions: Vec<&mut Condition>,
    hosts: &mut [Host],
    names: &mut GeneratedClasses,
) -> Option<Class> {
    let place = hosts.iter().find(|host| !host.is_known)?.place.clone();
    conditions.iter().find(|condition| condition.uses_known())?;
    let name = names.free_name("declared-hosts");
    let member = Condition::Member(name.clone());
    for condition in conditions.into_iter().filter(|condition| condition.uses_known()) {
        *condition =
            condition.rewritten(&|part| (*part == Condition::Known).then(|| member.clone()));
    }
    for host in hosts.iter_mut().filter(|host| host.is_known) {
        host.classes.insert(name.clone());
    }
    Some(Class::new(name, &place, Condition::Nobody))
}

impl Network {
    /// Keeps the clients of hosts that replace classes unknown. `self.classes` must contain all
    /// IPv4 classes.
    pub(crate) fn keep_subscribers_unknown(
        &mut self,
        generated: &mut GeneratedClasses,
        hosts: &mut [Host],
        report: &mut ImportReport,
    ) {
        if hosts.iter().all(|host| host.is_known) {
            return;
        }
        self.classes.iter().for_each(|class| generated.reserve_name(&class.name));
        let shared: BTreeMap<_, _> =
            self.shared.iter().map(|shared| (&shared.name, &shared.parameters)).collect();
        let is_closed = |subnet: &Subnet| {
            let outer = subnet.network.as_ref().and_then(|name| shared.get(name).copied());
            let mut levels = [Some(&subnet.parameters), outer, Some(&self.parameters)].into_iter();
            levels.find_map(|level| level?.clients.get("known_only")) == Some(&true.into())
        };
        let links = self.links();
        let mut are_open: BTreeMap<_, bool> = BTreeMap::new();
        for subnet in &self.subnets {
            *are_open.entry(links[&subnet.prefix]).or_default() |= !is_closed(subnet);
        }
        let (mixed, closed): (Vec<&Subnet>, Vec<_>) = (self.subnets.iter())
            .filter(|subnet| is_closed(subnet))
            .partition(|subnet| are_open[&links[&subnet.prefix]]);
        for subnet in &mixed {
            report.changed(&subnet.place, &format!("subnet {}", subnet.prefix), KNOWN_ONLY);
        }
        // The advice needs the class even if no condition does.
        let mut advised = if mixed.is_empty() { Condition::NEVER } else { Condition::Known };
        if let Some(first) = closed.first() {
            let links = match closed.len() == self.subnets.len() {
                true => Condition::ALWAYS,
                false => Condition::on_links(closed.iter().map(|subnet| subnet.link())),
            };
            generated.ignore(links.and(Condition::Known.not()), &first.place);
            self.classes.append(&mut generated.last);
        }
        let mut conditions = self.uses().into_conditions();
        conditions.push(&mut advised);
        let class = replace_known(conditions, hosts, generated);
        self.classes.splice(..0, class);
    }
}
