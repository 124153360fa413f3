//! Gives DHCPv6 options the precedence that they have in Kea, where pools and subnets override
//! classes, and `always-send` and `never-send` apply to the values of all levels.

use crate::condition::Condition;
use crate::kea::options::NEVER_SEND;
use crate::options::Sending;
use crate::report::{FileLine, ImportReport};
use crate::subscribers::subscriber_classes;
use crate::v6::Network6;
use crate::v6::options::Options6;
use crate::v6::parameters::{Parameters6, When6};
use ops_config::limits::CONDITIONALS_MAX;
use std::collections::{BTreeMap, BTreeSet};

/// Gives each option the `send` of the levels around it.
pub(super) fn arrange_sending(network: &mut Network6, report: &mut ImportReport) {
    inherit_sending(network);
    report_suppressed(network, report);
    report_forced(network, report);
}

pub(super) fn inherit(level: &mut Parameters6, outer: &Options6) {
    level.options.inherit_sending(outer);
    level.when.iter_mut().for_each(|when| when.parameters.options.inherit_sending(outer));
}

fn inherit_sending(network: &mut Network6) {
    let global = &network.parameters.options;
    let mut of_subnets = BTreeMap::new();
    for subnet in &mut network.subnets {
        inherit(&mut subnet.parameters, global);
        for pool in &mut subnet.pools {
            inherit(&mut pool.parameters, global);
            inherit(&mut pool.parameters, &subnet.parameters.options);
        }
        of_subnets.insert(Some(subnet.prefix), &subnet.parameters.options);
    }
    network.classes.iter_mut().flat_map(|it| &mut it.ipv6).for_each(|it| inherit(it, global));
    for host in network.hosts.iter_mut().flat_map(|host| &mut host.ipv6) {
        let outer = of_subnets.get(&host.subnet).copied().into_iter().chain([global]);
        outer.for_each(|outer| host.options.inherit_sending(outer));
    }
}

/// Reports `never-send` at the levels that do not enclose all others.
fn report_suppressed(network: &Network6, report: &mut ImportReport) {
    let classes = network.classes.iter().filter_map(|it| Some((&it.place, it.ipv6.as_deref()?)));
    for (place, level) in links(network).chain(classes) {
        for option in level.options.sent(Sending::Never) {
            report.changed(place, &format!("option {option}"), NEVER_SEND);
        }
    }
}

/// Reports `always-send` for options that another level can override without it.
fn report_forced(network: &Network6, report: &mut ImportReport) {
    let advice = "In Kea, `always-send` here also forced the value of any other scope that \
        overrode this option. To keep that, add `send = \"always\"` to those values.";
    let classes = network.classes.iter().filter_map(|it| Some((&it.place, it.ipv6.as_deref()?)));
    let levels =
        Vec::from_iter(links(network).chain(classes).map(|(place, it)| (place, &it.options)));
    let of_hosts = network.hosts.iter().flat_map(|host| &host.ipv6).map(|host| &host.options);
    let all = levels.iter().map(|(_, options)| *options).chain(of_hosts);
    let optional: BTreeSet<_> = all.flat_map(|it| it.sent(Sending::Usual)).map(|it| it.0).collect();
    for (place, options) in levels {
        for option in options.sent(Sending::Always).filter(|it| optional.contains(&it.0)) {
            report.changed(place, &format!("option {option}"), advice);
        }
    }
}

/// Returns all subnets and pools.
fn links(network: &Network6) -> impl Iterator<Item = (&FileLine, &Parameters6)> {
    network.subnets.iter().flat_map(|subnet| {
        let pools = subnet.pools.iter().map(|pool| (&pool.place, &pool.parameters));
        pools.chain([(&subnet.place, &subnet.parameters)])
    })
}

/// Turns the options of classes into global conditional ones, if something must override them,
/// or if they are `overridden`. Returns the number of global `when` sections that it has put first.
pub(super) fn move_below_subnets(
    network: &mut Network6,
    overridden: impl Iterator<Item = u16>,
    report: &mut ImportReport,
) -> usize {
    let links = || links(network).map(|(_, level)| level);
    let classes = network.classes.iter().filter_map(|class| class.ipv6.as_deref());
    let tagged =
        links().chain(classes).flat_map(|level| &level.when).map(|when| &when.parameters.options);
    let contested = links().map(|level| &level.options).chain(tagged);
    let contested: BTreeSet<_> =
        contested.flat_map(Options6::keys).chain(overridden.map(|code| (None, code))).collect();
    // A part of the subscribers would use up all `when` sections.
    let (mut moved, of_subscribers) = (Vec::new(), subscriber_classes(&network.classes));
    for (position, class) in network.classes.iter_mut().enumerate() {
        let Some(own) = &mut class.ipv6 else { continue };
        let condition = Condition::Member(class.name.clone());
        moved.extend(
            own.when
                .drain(..)
                .map(|when| When6 { condition: condition.clone().and(when.condition), ..when }),
        );
        let options = own
            .options
            .extract(|key, sending| contested.contains(key) && sending != Sending::Never);
        if options.is_empty() {
            continue;
        }
        let has_room = moved.len() + network.parameters.when.len() < CONDITIONALS_MAX;
        if has_room && !of_subscribers.contains(&position) {
            moved.push(When6 { place: class.place.clone(), condition, parameters: options.into() });
        } else {
            own.options = own.options.within(&options);
            let advice = "This class's options now take precedence over subnet and pool options, \
                and can override those of other classes. To keep a subnet's own options, exclude \
                that subnet in the class's `match` expression.";
            report.changed(&class.place, &class.name, advice);
        }
    }
    let len = moved.len();
    network.parameters.when.splice(..0, moved);
    len
}
