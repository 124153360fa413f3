//! The changes that callers can ask for, and what comes of them.

use super::entries::{ClassEntry, PoolEntry, SubnetEntry, remove_nulls, table_of, version_of};
use super::merge::Row;
use super::objects::{NetworkObjects, SubnetName, unreadable};
use super::text::NetworkText;
use super::{Family, PrefixPoolEntry, label_limit, prefix_pools, subnet_changes};
use crate::Problem;
use serde::Serialize;
use serde_json::Value;
use thiserror::Error;

/// A change of network.toml. One that is made already changes nothing, so it can be repeated.
#[derive(Clone, Debug)]
pub enum Edit {
    /// Adds a subnet.
    AddSubnet(SubnetEntry),
    /// Replaces a subnet, or adds it.
    PutSubnet(SubnetName, SubnetEntry),
    /// Removes a subnet, or only this version of it.
    RemoveSubnet(SubnetName, Option<String>),
    /// Makes the subnets with this label equal to these.
    SyncSubnets(String, Vec<SubnetEntry>),
    /// Adds a pool.
    AddPool(SubnetName, PoolEntry),
    /// Replaces or adds the pool with this range, or removes it.
    SetPool(SubnetName, String, Option<PoolEntry>),
    /// Adds a class: before the one with this name, or after all others.
    AddClass(ClassEntry, Option<String>),
    /// Replaces a class, or adds it. It moves before the one with this name.
    PutClass(ClassEntry, Option<String>),
    /// Removes a class, or only this version of it.
    RemoveClass(String, Option<String>),
    /// Adds a prefix pool.
    AddPrefixPool(PrefixPoolEntry),
    /// Replaces a prefix pool, or adds it.
    PutPrefixPool(PrefixPoolEntry),
    /// Removes a prefix pool, or only this version of it.
    RemovePrefixPool(String, Option<String>),
    /// Sets or removes a global option.
    SetOption(String, Option<Value>),
}

/// The reason why a change is not made.
#[derive(Debug, Error, PartialEq, Eq)]
pub enum EditError {
    /// This object does not exist.
    #[error("{0} does not exist")]
    NotFound(String),
    /// The request contradicts itself, or is ambiguous.
    #[error("{0}")]
    Wrong(String),
    /// Another object is in the way.
    #[error("{0}")]
    Taken(String),
    /// This object does not have the version that the caller has read.
    #[error("{0} has been changed or removed since it was read")]
    Changed(String),
    /// The caller is limited to a label, and this lies outside.
    #[error("{0}")]
    OutsideLabel(String),
}

/// The result of a change. The text may have problems.
#[derive(Debug, Default)]
pub struct Edited {
    /// The new network.toml.
    pub text: String,
    /// The prefixes or names of the new objects.
    pub added: Vec<String>,
    /// Those of the objects that differ now.
    pub changed: Vec<String>,
    /// Those of the objects that are gone.
    pub removed: Vec<String>,
    /// What the objects are: subnet, subnet6, prefix_pool, class or option.
    pub kind: &'static str,
    /// The objects of this kind in the new text, and whether they are new or changed.
    pub(super) listed: Vec<(String, bool)>,
    /// The objects of the old text by their kind, for those kinds that are unchanged.
    others: Vec<(&'static str, Vec<(String, bool)>)>,
}

impl Edit {
    /// Changes a valid network.toml. A caller with a `label` may change only subnets that have it.
    ///
    /// # Errors
    /// The change does not fit the objects in the text.
    pub fn apply(
        &self,
        text: &str,
        family: Family,
        label: Option<&str>,
    ) -> Result<Edited, EditError> {
        let mut text = NetworkText::parse(text).map_err(unreadable)?;
        let objects = NetworkObjects::of(&text, family)?;
        let mut edited = Edited::default();
        if let Some(plan) = subnet_changes::plan(self, &objects)? {
            label.map(|label| label_limit::check(&objects, &plan, label)).transpose()?;
            edited.kind = family.subnets_key();
            let rows = edited.rows(&objects.subnets, plan, |it| objects.key(it).to_string());
            text.rewrite_list(edited.kind, rows);
        } else if label.is_some() {
            let reason = "classes, prefix pools and global options apply to all subnets";
            return Err(EditError::OutsideLabel(reason.to_owned()));
        } else if let Some(plan) = prefix_pools::plan(self, &objects)? {
            edited.kind = "prefix_pool";
            let rows = edited.rows(&objects.prefix_pools, plan, |it| it.name.clone());
            text.rewrite_list(edited.kind, rows);
        } else if let Edit::SetOption(name, value) = self {
            edited.kind = "option";
            edited.set_option(&mut text, family, &objects, name, value.clone())?;
        } else {
            edited.kind = "class";
            let mut rows =
                edited.rows(&objects.classes, self.classes(&objects)?, |it| it.name.clone());
            for row in &mut rows {
                if let Row::New(table) = row
                    && let Ok(position) =
                        objects.find_class(table["name"].as_str().unwrap_or_default())
                {
                    *row = Row::Moved(position, table.take());
                }
            }
            text.rewrite_list("class", rows);
        }
        let subnets = |all: &[SubnetEntry]| {
            all.iter().map(|it| (objects.key(it).to_string(), false)).collect()
        };
        edited.others = vec![
            (family.subnets_key(), subnets(&objects.subnets)),
            (family.other().subnets_key(), subnets(&objects.other_subnets)),
            (
                "prefix_pool",
                objects.prefix_pools.iter().map(|it| (it.name.clone(), false)).collect(),
            ),
        ];
        edited.text = text.write();
        Ok(edited)
    }

    fn classes(&self, objects: &NetworkObjects) -> Result<Plan<ClassEntry>, EditError> {
        let mut plan = Plan::keeping(&objects.classes);
        match self {
            Edit::AddClass(entry, before) | Edit::PutClass(entry, before) => {
                let (position, what) = (objects.find_class(&entry.name).ok(), class(&entry.name));
                let known = position.map(|position| &objects.classes[position]);
                if matches!(self, Edit::AddClass(..)) && known.is_some_and(|it| differ(it, entry)) {
                    return Err(exists(&what));
                }
                check_version(known, Some(entry), entry.version.as_deref(), &what)?;
                let before = before.as_ref().map(|name| objects.find_class(name)).transpose()?;
                match (position, before) {
                    (Some(at), Some(before)) if before != at && before != at + 1 => {
                        plan.0.insert(before, (None, Some(entry.clone())));
                        plan.0.retain(|(origin, _)| *origin != position);
                    }
                    (None, Some(before)) => plan.0.insert(before, (None, Some(entry.clone()))),
                    _ => plan.set(&objects.classes, position, entry.clone()),
                }
            }
            Edit::RemoveClass(name, version) => {
                let position = objects.find_class(name)?;
                let known = Some(&objects.classes[position]);
                check_version(known, None, version.as_deref(), &class(name))?;
                let uses =
                    |it: &&SubnetEntry| it.pool.iter().any(|pool| pool.classes.contains(name));
                if let Some(subnet) = objects.all_subnets().find(uses) {
                    return Err(EditError::Taken(format!(
                        "a pool in subnet {} is restricted to class {name}; remove the class \
                         from that pool first",
                        objects.key(subnet)
                    )));
                }
                plan.0.remove(position);
            }
            _ => {}
        }
        Ok(plan)
    }
}

fn class(name: &str) -> String {
    format!("class {name}")
}

pub(super) fn exists(what: &str) -> EditError {
    EditError::Taken(format!(
        "{what} already exists with different values; update it instead of adding it"
    ))
}

pub(super) fn differ<T: Serialize>(one: &T, other: &T) -> bool {
    table_of(one) != table_of(other)
}

/// Refuses a change of another version than the one that was read, unless it is made already.
pub(super) fn check_version<T: Serialize>(
    known: Option<&T>,
    wanted: Option<&T>,
    read: Option<&str>,
    what: &str,
) -> Result<(), EditError> {
    let Some(read) = read else { return Ok(()) };
    let present = known.map(version_of);
    match present.as_deref() == Some(read) || present == wanted.map(version_of) {
        true => Ok(()),
        false => Err(EditError::Changed(what.to_owned())),
    }
}

/// A list after a change: the old position of each entry, and its values if they are new.
pub(super) struct Plan<T>(pub(super) Vec<(Option<usize>, Option<T>)>);

impl<T: Serialize> Plan<T> {
    pub(super) fn keeping(old: &[T]) -> Plan<T> {
        Plan((0..old.len()).map(|position| (Some(position), None)).collect())
    }

    /// Replaces or adds an entry. None must have been removed yet.
    pub(super) fn set(&mut self, old: &[T], position: Option<usize>, entry: T) {
        match position {
            Some(position) => self.0[position].1 = differ(&old[position], &entry).then_some(entry),
            None => self.0.push((None, Some(entry))),
        }
    }

    /// Returns the old entries that are not in the plan.
    pub(super) fn removed<'a>(&self, old: &'a [T]) -> Vec<&'a T> {
        let mut stays = vec![false; old.len()];
        self.0.iter().filter_map(|(origin, _)| *origin).for_each(|origin| stays[origin] = true);
        old.iter().zip(stays).filter(|(_, stays)| !stays).map(|(entry, _)| entry).collect()
    }
}

/// Replaces positions such as `subnet[7]` by the names of these objects.
fn with_names(text: &str, kind: &str, listed: &[(String, bool)]) -> String {
    let mut parts = text.split(kind);
    let mut explained = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        explained.push_str(kind);
        explained.push_str(&match at_index(listed, part) {
            Some(((name, _), rest)) => match rest.strip_prefix('.') {
                Some(key) => format!(" {name}, {key}"),
                None => format!(" {name}{rest}"),
            },
            None => part.to_owned(),
        });
    }
    explained
}

/// Reads a position such as `[7]`, and returns that object with the rest of the text.
fn at_index<'a>(
    listed: &'a [(String, bool)],
    text: &'a str,
) -> Option<(&'a (String, bool), &'a str)> {
    let (index, rest) = text.strip_prefix('[')?.split_once(']')?;
    Some((listed.get(index.parse::<usize>().ok()?)?, rest))
}

impl Edited {
    /// True if the text is as before.
    pub fn is_empty(&self) -> bool {
        self.added.is_empty() && self.changed.is_empty() && self.removed.is_empty()
    }

    /// True if a warning about the new text is about a new or changed object.
    pub fn concerns(&self, warning: &Problem) -> bool {
        match warning.key.strip_prefix(self.kind).and_then(|rest| at_index(&self.listed, rest)) {
            Some(((_, is_changed), _)) => *is_changed,
            None if self.kind.starts_with("subnet") => warning.key.starts_with("leasequery"),
            None => self.kind == "option" && warning.key.starts_with("options"),
        }
    }

    /// Describes a problem of the new text to somebody who does not see its lines and positions.
    pub fn explain(&self, problem: &Problem) -> String {
        let text = format!("{}: {}", problem.key, problem.reason);
        let text = with_names(&text, self.kind, &self.listed);
        self.others.iter().fold(text, |text, (kind, listed)| with_names(&text, kind, listed))
    }

    /// Notes what a plan does, and returns it for the text.
    fn rows<T: Serialize>(
        &mut self,
        old: &[T],
        plan: Plan<T>,
        name: impl Fn(&T) -> String,
    ) -> Vec<Row> {
        self.removed = plan.removed(old).into_iter().map(&name).collect();
        let mut rows = Vec::new();
        for (origin, entry) in plan.0 {
            let shown = entry.as_ref().or(origin.map(|at| &old[at])).map(&name).unwrap_or_default();
            self.listed.push((shown.clone(), entry.is_some()));
            match (origin, entry) {
                (Some(at), Some(entry)) => {
                    self.changed.push(shown);
                    rows.push(Row::Changed(at, table_of(&entry)));
                }
                (None, Some(entry)) => {
                    self.added.push(shown);
                    rows.push(Row::New(table_of(&entry)));
                }
                (origin, None) => rows.extend(origin.map(Row::Kept)),
            }
        }
        // A class that has moved.
        if self.added == self.removed {
            self.changed.append(&mut self.added);
            self.removed.clear();
        }
        rows
    }

    fn set_option(
        &mut self,
        text: &mut NetworkText<'_>,
        family: Family,
        objects: &NetworkObjects,
        name: &str,
        mut value: Option<Value>,
    ) -> Result<(), EditError> {
        value.iter_mut().for_each(remove_nulls);
        let list = match (objects.options.get(name), &value) {
            (None, None) => return Err(EditError::NotFound(format!("global option {name}"))),
            (_, Some(Value::Null)) => {
                return Err(EditError::Wrong("value: must not be null".to_owned()));
            }
            (Some(known), Some(value)) if known == value => return Ok(()),
            (None, Some(_)) => &mut self.added,
            (Some(_), Some(_)) => &mut self.changed,
            (Some(_), None) => &mut self.removed,
        };
        list.push(name.to_owned());
        text.set(family.options_key(), name, value.as_ref());
        Ok(())
    }
}
