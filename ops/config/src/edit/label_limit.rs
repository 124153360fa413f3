//! Keeps the changes of a caller within the subnets that have its label.

use super::changes::{EditError, Plan};
use super::entries::SubnetEntry;
use super::objects::NetworkObjects;
use std::collections::{BTreeMap, BTreeSet};

/// Refuses a plan by which a client of a subnet without the label could get another answer.
///
/// Overlaps and the relay agents of other links need no check here: no valid text has them.
pub(super) fn check(
    objects: &NetworkObjects,
    plan: &Plan<SubnetEntry>,
    label: &str,
) -> Result<(), EditError> {
    let old = &objects.subnets;
    let is_own = |entry: &SubnetEntry| entry.labels.iter().any(|own| own == label);
    let foreign_links: BTreeMap<&String, &SubnetEntry> = (old.iter().filter(|it| !is_own(it)))
        .filter_map(|entry| Some((entry.network.as_ref()?, entry)))
        .collect();
    let vpns: BTreeSet<String> = old.iter().filter_map(|entry| objects.key(entry).vpn).collect();
    let outside = |entry: &SubnetEntry| {
        let key = objects.key(entry);
        if !is_own(entry) {
            return Some(format!("subnet {key} does not have it"));
        }
        if let Some(other) = entry.network.as_ref().and_then(|name| foreign_links.get(name)) {
            return Some(format!("{key} shares its link with {}, which does not", other.prefix));
        }
        // The first VPN changes how all messages are read.
        key.vpn.filter(|vpn| !vpns.contains(vpn)).map(|vpn| format!("there is no VPN {vpn} yet"))
    };
    let changed = plan
        .0
        .iter()
        .filter_map(|(origin, new)| Some((origin.map(|position| &old[position]), new.as_ref()?)));
    let mut reasons = changed.filter_map(|(known, new)| {
        let suffix = |entry: &SubnetEntry| entry.clients.get("name_suffix").cloned();
        let reaches_zone = suffix(new).is_some_and(|new| Some(new) != known.and_then(suffix));
        let has_whole_name = |reservation: &&_| {
            known.is_none_or(|known| !known.reservation.contains(reservation))
                && reservation.get("hostname").and_then(|it| it.as_str()?.find('.')).is_some()
        };
        let reaches_zone = reaches_zone || new.reservation.iter().any(|it| has_whole_name(&it));
        let in_dns = "`name_suffix` and host names with dots reach into the DNS zones of others";
        known.and_then(outside).or_else(|| outside(new)).or(reaches_zone.then(|| in_dns.to_owned()))
    });
    let reason = reasons.next().or_else(|| plan.removed(old).into_iter().find_map(outside));
    reason.map_or(Ok(()), |reason| Err(EditError::OutsideLabel(reason)))
}
