//! Decides which subnets a change adds, replaces and removes.

use super::changes::{Edit, EditError, Plan, check_version, differ, exists};
use super::entries::{SubnetEntry, is_same_range};
use super::objects::{NetworkObjects, SubnetName};
use crate::labels;
use std::collections::{BTreeMap, BTreeSet};

/// Returns the subnets after a change. `None` if it is about something else.
pub(super) fn plan(
    edit: &Edit,
    objects: &NetworkObjects,
) -> Result<Option<Plan<SubnetEntry>>, EditError> {
    let old = &objects.subnets;
    let mut plan = Plan::keeping(old);
    match edit {
        Edit::AddSubnet(entry) => {
            let key = objects.key(entry);
            let position = old.iter().position(|known| objects.key(known) == key);
            if position.is_some_and(|position| differ(&old[position], entry)) {
                return Err(exists(&subnet(&key)));
            }
            check_name(objects, position, entry)?;
            plan.set(old, position, entry.clone());
        }
        Edit::PutSubnet(name, entry) => {
            let vpn = name.vpn.clone().or_else(|| objects.key(entry).vpn);
            let name = SubnetName { vpn, ..name.clone() };
            let position = match objects.find_subnet(&name) {
                Err(EditError::NotFound(_)) if objects.is_named(entry, &name) => None,
                found => Some(found?),
            };
            let known = position.map(|position| &old[position]);
            let entry = replacing(known, entry);
            check_version(known, Some(&entry), entry.version.as_deref(), &subnet(&name))?;
            check_name(objects, position, &entry)?;
            plan.set(old, position, entry);
        }
        Edit::RemoveSubnet(name, version) => {
            let position = objects.find_subnet(name)?;
            check_version(Some(&old[position]), None, version.as_deref(), &subnet(name))?;
            plan.0.remove(position);
        }
        Edit::AddPool(name, pool) => {
            let position = objects.find_subnet(name)?;
            let mut entry = old[position].clone();
            if entry.find_pool(&pool.range).is_some_and(|known| known != *pool) {
                return Err(exists(&format!("pool {}", pool.range)));
            }
            entry.set_pool(&pool.range, Some(pool.clone()));
            plan.set(old, Some(position), entry);
        }
        Edit::SetPool(name, range, pool) => {
            let position = objects.find_subnet(name)?;
            let mut entry = old[position].clone();
            let is_new = pool.as_ref().is_some_and(|pool| is_same_range(&pool.range, range));
            if entry.find_pool(range).is_none() && !is_new {
                return Err(EditError::NotFound(format!("pool {range} in subnet {name}")));
            }
            entry.set_pool(range, pool.clone());
            plan.set(old, Some(position), entry);
        }
        Edit::SyncSubnets(label, entries) => synchronise(&mut plan, objects, label, entries)?,
        _ => return Ok(None),
    }
    Ok(Some(plan))
}

/// Keeps `radius` unless the entry sets it, so that a tool that does not know the key cannot turn
/// authorization off.
fn replacing(known: Option<&SubnetEntry>, entry: &SubnetEntry) -> SubnetEntry {
    SubnetEntry { radius: entry.radius.or(known.and_then(|known| known.radius)), ..entry.clone() }
}

/// Refuses a new name that another subnet of the VPN has, because commands could find neither.
fn check_name(
    objects: &NetworkObjects,
    position: Option<usize>,
    entry: &SubnetEntry,
) -> Result<(), EditError> {
    let is_new = position.is_none_or(|position| objects.subnets[position].name != entry.name);
    let Some(name) = entry.name.as_ref().filter(|_| is_new) else { return Ok(()) };
    let namesakes = objects.subnets.iter().filter(|other| other.name == entry.name);
    match namesakes.map(|other| objects.key(other)).find(|key| key.vpn == objects.key(entry).vpn) {
        Some(key) => Err(EditError::Taken(format!(
            "subnet {key} is already named {name}; choose another name"
        ))),
        None => Ok(()),
    }
}

fn subnet(name: &SubnetName) -> String {
    format!("subnet {name}")
}

/// Subnets without the label are never touched, so that a program cannot take over by mistake what
/// people have made.
fn synchronise(
    plan: &mut Plan<SubnetEntry>,
    objects: &NetworkObjects,
    label: &String,
    entries: &[SubnetEntry],
) -> Result<(), EditError> {
    labels::check(label).map_err(EditError::Wrong)?;
    let old = &objects.subnets;
    let positions: BTreeMap<SubnetName, usize> =
        old.iter().enumerate().map(|(position, known)| (objects.key(known), position)).collect();
    let mut wanted = BTreeSet::new();
    for entry in entries {
        let key = objects.key(entry);
        let position = positions.get(&key).copied();
        let known = position.map(|position| &old[position]);
        let mut entry = replacing(known, entry);
        if known.is_some_and(|known| !known.labels.contains(label)) {
            return Err(EditError::Taken(format!(
                "subnet {key} does not have the label `{label}`; add the label to the existing \
                 subnet, or omit the subnet from the request"
            )));
        }
        if !entry.labels.contains(label) {
            entry.labels.push(label.clone());
        }
        check_version(known, Some(&entry), entry.version.as_deref(), &subnet(&key))?;
        if let Some(key) = wanted.replace(key) {
            return Err(EditError::Wrong(format!(
                "subnet {key} is listed twice; remove the \
                duplicate"
            )));
        }
        plan.set(old, position, entry);
    }
    let is_gone =
        |known: &SubnetEntry| known.labels.contains(label) && !wanted.contains(&objects.key(known));
    plan.0.retain(|(origin, _)| !origin.is_some_and(|position| is_gone(&old[position])));
    Ok(())
}
