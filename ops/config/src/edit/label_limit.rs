//! Keeps the changes of a caller within the subnets that have its label.

use super::PrefixPoolEntry;
use super::changes::{EditError, Plan};
use super::entries::SubnetEntry;
use super::objects::{NetworkObjects, SubnetName};
use crate::value;
use serde_json::Value;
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
    let foreign = objects.all_subnets().filter(|it| !is_own(it));
    let foreign_links: BTreeMap<&String, &SubnetEntry> =
        foreign.clone().filter_map(|entry| Some((entry.network.as_ref()?, entry))).collect();
    let vpns: BTreeSet<String> = old.iter().filter_map(|entry| objects.key(entry).vpn).collect();
    let outside = |entry: &SubnetEntry| {
        let key = objects.key(entry);
        if !is_own(entry) {
            return Some(format!("subnet {key} does not have the required label"));
        }
        if let Some(other) = entry.network.as_ref().and_then(|name| foreign_links.get(name)) {
            return Some(format!(
                "{key} is on the same link as {}, which does not have the required label",
                other.prefix
            ));
        }
        // The first VPN changes how all messages are read.
        key.vpn.filter(|vpn| !vpns.contains(vpn)).map(|vpn| format!("VPN {vpn} does not exist yet"))
    };
    let changed = plan
        .0
        .iter()
        .filter_map(|(origin, new)| Some((origin.map(|position| &old[position]), new.as_ref()?)));
    let foreign_labels: BTreeSet<&String> = foreign.clone().flat_map(|it| &it.labels).collect();
    let foreign_names: BTreeSet<&String> = foreign.filter_map(|it| it.name.as_ref()).collect();
    let borrowed = |known: Option<&SubnetEntry>, new: &SubnetEntry| {
        let is_new = |label: &&String| known.is_none_or(|known| !known.labels.contains(label));
        let label = new.labels.iter().filter(is_new).find(|it| foreign_labels.contains(it));
        let name = new.name.as_ref().filter(|_| known.is_none_or(|known| known.name != new.name));
        let name = name.filter(|name| foreign_names.contains(name));
        let label = label.map(|label| {
            format!(
                "the label `{label}` is already used by other \
            subnets"
            )
        });
        label.or(name.map(|name| format!("another subnet is already named {name}")))
    };
    let mut reasons = changed.filter_map(|(known, new)| {
        let reason = known.and_then(outside).or_else(|| outside(new));
        reason
            .or_else(|| reach_in_dns(known, new))
            .or_else(|| borrowed(known, new))
            .or_else(|| reach_in_ipv6(objects, label, known, new))
    });
    let reason = reasons.next().or_else(|| plan.removed(old).into_iter().find_map(outside));
    reason.map_or(Ok(()), |reason| Err(EditError::OutsideLabel(reason)))
}

/// Returns a new setting by which the clients of a subnet could get names of others.
fn reach_in_dns(known: Option<&SubnetEntry>, new: &SubnetEntry) -> Option<String> {
    let is_set_anew = |read: fn(&SubnetEntry) -> Option<&Value>| {
        read(new).is_some_and(|new| Some(new) != known.and_then(read))
    };
    let names = |entry: &SubnetEntry| -> BTreeSet<String> {
        entry.reservation.iter().filter_map(|it| Some(it.get("hostname")?.to_string())).collect()
    };
    let key = if is_set_anew(|it| it.clients.get("name_suffix")) {
        "`name_suffix`"
    } else if is_set_anew(|it| {
        it.clients.get("dns")?.get("client_domain").filter(|it| *it != false)
    }) {
        "`client_domain`"
    } else if !names(new).is_subset(&known.map(names).unwrap_or_default()) {
        "`hostname` in a subnet's `reservation` list (rather than in a host reservation)"
    } else {
        return None;
    };
    Some(format!("setting {key} can affect the DNS names of clients in other subnets"))
}

/// Returns a new setting by which an IPv6 subnet could take prefixes or clients from others.
fn reach_in_ipv6(
    objects: &NetworkObjects,
    label: &str,
    known: Option<&SubnetEntry>,
    new: &SubnetEntry,
) -> Option<String> {
    let (prefix, vpn) = (value::prefix6(&new.prefix).ok()?, objects.key(new).vpn);
    // In another VPN, the same values mean other prefixes and relay agents.
    let none = SubnetEntry::default();
    let known = known.filter(|known| objects.key(known).vpn == vpn).unwrap_or(&none);
    let has_more = |new: &[String], known: &[String]| new.iter().any(|it| !known.contains(it));
    if has_more(&new.relays, &known.relays) || has_more(&new.interface_ids, &known.interface_ids) {
        return Some(
            "adding entries to `relays` or `interface_ids` could cause this subnet to be selected \
             for clients that belong to other subnets"
                .to_owned(),
        );
    }
    let pools = objects
        .prefix_pools
        .iter()
        .filter(|pool| SubnetName::new(&pool.prefix, pool.vpn.as_deref()).vpn == vpn);
    let (own, foreign): (Vec<_>, Vec<_>) =
        pools.partition(|pool| pool.labels.iter().any(|own| own == label));
    let is_reached = |pool: &&PrefixPoolEntry| {
        new.prefix_pools.contains(&pool.name) && !known.prefix_pools.contains(&pool.name)
            || new.prefix != known.prefix && pool.whole().is_some_and(|it| it.overlaps(&prefix))
    };
    if let Some(pool) = foreign.into_iter().find(is_reached) {
        return Some(format!("prefix pool {} does not have the required label", pool.name));
    }
    let reserved = |entry: &SubnetEntry| -> BTreeSet<_> {
        let texts = entry.reservation.iter().filter_map(|it| it.get("prefix")?.as_str());
        texts.filter_map(|text| value::prefix6(text).ok()).collect()
    };
    let own: Vec<_> = own.into_iter().filter_map(PrefixPoolEntry::whole).collect();
    let mut added = (&reserved(new) - &reserved(known)).into_iter();
    let outside = added.find(|prefix| !own.iter().any(|pool| pool.covers(prefix)))?;
    Some(format!("{outside} is not in a prefix pool that has the required label"))
}
