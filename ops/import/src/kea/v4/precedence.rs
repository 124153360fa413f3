//! Makes options count as in Kea.
//!
//! There, the options of pools, subnets and networks count before those of classes. `always-send`
//! and `never-send` hold for an option, whichever level has its value.

use crate::condition::Condition;
use crate::hosts::Host;
use crate::kea::options::NEVER_SEND;
use crate::network::Network;
use crate::options::{Options, Sending};
use crate::parameters::{Parameters, When};
use crate::report::ImportReport;
use crate::subscribers::subscriber_classes;
use ops_config::limits::CONDITIONALS_MAX;
use std::collections::{BTreeMap, BTreeSet};

const OUTRANKS_LINKS: &str = "Too many classes set this option to keep their values below those of \
    the subnets and pools that also set it. This class and those like it now take precedence, also \
    over other classes. Remove the option from the classes whose clients should get another value.";
const HIDDEN_BY_LINKS: &str = "Every subnet sets this option too, so Kea never sent the values of \
    these classes.";

/// Gives each option the `send` of the levels around it.
pub(super) fn inherit_sending(
    network: &mut Network,
    hosts: &mut [Host],
    report: &mut ImportReport,
) {
    let global = network.parameters.options.clone();
    let mut of_networks = BTreeMap::new();
    for shared in &mut network.shared {
        of_networks.insert(&shared.name, inherit(&mut shared.parameters, &global));
    }
    let mut of_subnets = BTreeMap::new();
    for subnet in &mut network.subnets {
        let outer = subnet.network.as_ref().and_then(|name| of_networks.get(name));
        let all = inherit(&mut subnet.parameters, outer.unwrap_or(&global));
        for pool in &mut subnet.pools {
            inherit(&mut pool.parameters, &all);
        }
        of_subnets.insert(subnet.prefix, all);
    }
    for host in hosts.iter_mut() {
        let outer = host.subnet.and_then(|prefix| of_subnets.get(&prefix));
        inherit(&mut host.parameters, outer.unwrap_or(&global));
    }
    for class in &mut network.classes {
        inherit(&mut class.parameters, &global);
    }
    report_sending(network, hosts, report);
}

/// Gives options the `send` of outer levels. Returns them with those of the outer levels.
fn inherit(level: &mut Parameters, outer: &Options) -> Options {
    let tagged = level.when.iter_mut().flat_map(|when| &mut when.parameters.options);
    for (code, option) in level.options.iter_mut().chain(tagged) {
        let sending = outer.get(code).map_or(Sending::Usual, |outer| outer.sending);
        option.sending = option.sending.max(sending);
    }
    outer.iter().chain(&level.options).map(|(code, option)| (*code, option.clone())).collect()
}

/// Returns the options of all networks, subnets and pools.
fn of_links(network: &Network) -> impl Iterator<Item = &Options> {
    let pools =
        network.subnets.iter().flat_map(|subnet| &subnet.pools).map(|pool| &pool.parameters);
    let subnets = network.subnets.iter().map(|subnet| &subnet.parameters);
    let shared = network.shared.iter().map(|shared| &shared.parameters);
    shared.chain(subnets).chain(pools).flat_map(|level| tagged(level).chain([&level.options]))
}

/// Returns the options of a level that are restricted to classes.
fn tagged(level: &Parameters) -> impl Iterator<Item = &Options> {
    level.when.iter().map(|when| &when.parameters.options)
}

/// Reports options that are never sent at one level, and have a value at one that is not inside it.
fn report_sending(network: &Network, hosts: &[Host], report: &mut ImportReport) {
    let of_classes = network.classes.iter().map(|class| &class.parameters.options);
    let of_hosts = hosts.iter().map(|host| &host.parameters.options);
    let mut weakest: BTreeMap<u8, Sending> = BTreeMap::new();
    for (code, option) in of_links(network).chain(of_classes).chain(of_hosts).flatten() {
        weakest
            .entry(*code)
            .and_modify(|it| *it = option.sending.min(*it))
            .or_insert(option.sending);
    }
    let mut anywhere = BTreeSet::new();
    for host in hosts {
        let options = host.parameters.options.iter();
        anywhere.extend(options.map(|(code, it)| (*code, it.sending, host.subnet.is_some())));
    }
    let is_weaker_host = |code: u8, sending, only_global: bool| {
        sending == Sending::Never
            && anywhere.iter().any(|it| it.0 == code && it.1 < sending && !(only_global && it.2))
    };
    let mut add = |place, code| {
        report.changed(place, &format!("option {}", network.definitions.name(code)), NEVER_SEND);
    };
    for class in &network.classes {
        let options = class.parameters.options.iter();
        options
            .filter(|(code, it)| it.sending == Sending::Never && weakest[code] < it.sending)
            .for_each(|it| add(&class.place, *it.0));
    }
    let networks = network.shared.iter().map(|it| (&it.place, &it.parameters, true));
    let subnets = network.subnets.iter().map(|it| (&it.place, &it.parameters, true));
    let pools = network
        .subnets
        .iter()
        .flat_map(|it| &it.pools)
        .map(|it| (&it.place, &it.parameters, false));
    for (place, level, only_global) in networks.chain(subnets).chain(pools) {
        let options = level.options.iter();
        let differing =
            options.filter(|(code, it)| is_weaker_host(**code, it.sending, only_global));
        differing.for_each(|(code, _)| add(place, *code));
    }
}

/// Moves the options of classes to the global level if a network, subnet or pool has them, too, or if
/// a class restricts them to the members of another, or if they are `overridden`. Returns the
/// number of global `when` sections that it has put first.
pub(super) fn move_below_subnets(
    network: &mut Network,
    overridden: impl Iterator<Item = u16>,
    report: &mut ImportReport,
) -> usize {
    let of_classes = network.classes.iter().flat_map(|class| tagged(&class.parameters));
    let contested = of_links(network).chain(of_classes).flatten().map(|(code, _)| *code);
    let contested = contested.chain(overridden.filter_map(|code| code.try_into().ok())).collect();
    let movable = movable(network, contested, report);
    let mut moved = Vec::new();
    for (position, class) in network.classes.iter_mut().enumerate() {
        let condition = Condition::Member(class.name.clone());
        for when in class.parameters.when.drain(..) {
            moved.push(When { condition: condition.clone().and(when.condition), ..when });
        }
        let own = std::mem::take(&mut class.parameters.options).into_iter();
        let (options, kept): (Options, Options) =
            own.partition(|(code, _)| movable.contains(&(position, *code)));
        class.parameters.options = kept;
        if !options.is_empty() {
            let parameters = Parameters { options, ..Parameters::default() };
            moved.push(When { place: class.place.clone(), condition, parameters });
        }
    }
    let len = moved.len();
    network.parameters.when.splice(..0, moved);
    len
}

/// Returns the classes, by position, from which each of these options can move. It stays in the
/// classes of subscribers if there are not enough `when` sections, or else in all classes.
fn movable(
    network: &mut Network,
    codes: BTreeSet<u8>,
    report: &mut ImportReport,
) -> BTreeSet<(usize, u8)> {
    let mut users: BTreeMap<u8, Vec<usize>> = BTreeMap::new();
    for (position, class) in network.classes.iter().enumerate() {
        let options =
            class.parameters.options.iter().filter(|(_, own)| own.sending != Sending::Never);
        for (code, _) in options.filter(|(code, _)| codes.contains(code)) {
            users.entry(*code).or_default().push(position);
        }
    }
    let mut users = Vec::from_iter(users);
    users.sort_by_key(|(_, classes)| classes.len());
    let (mut movable, mut moved) = (BTreeSet::new(), BTreeSet::new());
    let room = CONDITIONALS_MAX.saturating_sub(network.parameters.when.len());
    let of_subscribers = subscriber_classes(&network.classes);
    for (code, mut classes) in users {
        let fits = |classes: &[usize]| {
            moved.len() + classes.iter().filter(|class| !moved.contains(*class)).count() <= room
        };
        if !fits(&classes) {
            let shown =
                format!("option {} of {} classes", network.definitions.name(code), classes.len());
            let first =
                classes.iter().find(|class| of_subscribers.contains(class)).unwrap_or(&classes[0]);
            let place = network.classes[*first].place.clone();
            if is_hidden_everywhere(network, code, &classes) {
                classes
                    .iter()
                    .for_each(|at| _ = network.classes[*at].parameters.options.remove(&code));
                report.unneeded(&place, &shown, HIDDEN_BY_LINKS);
                continue;
            }
            report.missing(&place, &shown, OUTRANKS_LINKS);
            classes.retain(|class| !of_subscribers.contains(class));
        }
        if fits(&classes) {
            movable.extend(classes.iter().map(|class| (*class, code)));
            moved.extend(classes);
        }
    }
    movable
}

/// True if the option of these classes has no effect, because every subnet has its own.
fn is_hidden_everywhere(network: &Network, code: u8, classes: &[usize]) -> bool {
    let sets = |level: &Parameters| level.options.contains_key(&code);
    let shared = network.shared.iter().filter(|shared| sets(&shared.parameters));
    let shared = BTreeSet::from_iter(shared.map(|shared| Some(&shared.name)));
    let is_usual =
        |at: &usize| network.classes[*at].parameters.options[&code].sending == Sending::Usual;
    // The sub-options of option 125 are merged.
    code != 125
        && classes.iter().all(is_usual)
        && network
            .subnets
            .iter()
            .all(|own| sets(&own.parameters) || shared.contains(&own.network.as_ref()))
}
