//! `lease limit` in classes and subclasses.
//!
//! dhcpd counts the dynamic leases of each class, or of each subclass if the class has a `match` or
//! `spawn with` value. A lease counts in the first of its client's classes that has room.
//!
//! network.toml has two kinds of limits, and a client must satisfy all of them. `addresses` counts
//! the leases of a class, and the `addresses_per_*` keys count all leases of a subscriber line.
//! A limit that would refuse a client that dhcpd served is left out and reported.

use super::Importer;
use super::classes::ClassDraft;
use super::expression::Data;
use crate::condition::{Condition, Part};
use crate::limits::GENERATED_CLASSES_MAX;
use crate::network::Class;
use ops_config::limits::CLASSES_MAX;
use serde_json::Value;
use std::collections::BTreeMap;

const ADDRESSES: &str = "addresses";
const PER_REMOTE_ID: &str = "addresses_per_remote_id";
const PER_CIRCUIT_ID: &str = "addresses_per_circuit_id";
const REMOTE_ID: &str = "relay.remote-id";
const CIRCUIT_ID: &str = "relay.circuit-id";

const NOT_IMPORTED: &str =
    "This `lease limit` was not imported, so these clients can lease any number of addresses.";
const SEVERAL_LIMITS: &str = "A client may also be in another class with a limit. dhcpd counted \
    its lease in only one class, but Leasehold would enforce both limits. Make the `match if` \
    conditions mutually exclusive, and import again.";
const OTHER_KEY: &str = "dhcpd had a separate limit for each subclass, that is, for each value of \
    `match` or `spawn with`. Leasehold can count only by the complete remote ID or circuit ID. If \
    one of these identifies a subscriber, set `addresses_per_remote_id` or \
    `addresses_per_circuit_id` in the class. Do not set `addresses`, which limits the whole class.";
const NO_ROOM: &str = "The limit needs additional classes, and there are too many already. Merge \
    classes, and import again.";
const PER_RELAY_AGENT: &str = "This `lease limit` now counts each circuit ID separately for each \
    remote ID, or for each relay agent if there is no remote ID. In dhcpd, all clients with the \
    same circuit ID shared one limit. If a circuit can have several remote IDs, its clients can \
    now lease more addresses.";

/// The keys of a `[[class]]`.
type Rules = Vec<(&'static str, Value)>;

/// One limit in network.toml.
struct Limit {
    key: &'static str,
    addresses: u32,
    /// The subclasses that it applies to. `None` for the whole class.
    subclasses: Option<Condition>,
}

impl Importer<'_> {
    /// Returns the limits of each class. Those that apply to a part of one get generated classes.
    pub(super) fn lease_limits(&mut self, drafts: &[ClassDraft]) -> Vec<Rules> {
        // An import with more classes fails anyway.
        let limited: Vec<(usize, Condition)> = (drafts.iter().enumerate().take(CLASSES_MAX))
            .filter(|(_, draft)| draft.first_limit().is_some())
            .map(|(position, draft)| (position, draft.limited_clients()))
            .collect();
        let has_fixed = self.hosts.iter().any(|draft| !draft.host.addresses.is_empty());
        let mut fixed_class = None;
        let mut rules = vec![Rules::new(); drafts.len()];
        for (position, clients) in &limited {
            let draft = &drafts[*position];
            let shown = format!(
                "class \"{}\" {{ lease limit {}; }}",
                draft.name,
                draft.first_limit().unwrap_or_default()
            );
            let overlaps = limited
                .iter()
                .any(|(other, rivals)| other != position && !clients.excludes(rivals));
            let used = drafts.len() + self.generated.first.len() + self.generated.last.len();
            let room = GENERATED_CLASSES_MAX.saturating_sub(used);
            let limits = match overlaps {
                true => Err(SEVERAL_LIMITS.to_owned()),
                false => self.convert_limits(draft, has_fixed, room),
            };
            let limits = limits.unwrap_or_else(|reason| {
                self.report.missing(&draft.place, &shown, format!("{NOT_IMPORTED} {reason}"));
                Vec::new()
            });
            if limits.iter().any(|limit| limit.key == PER_CIRCUIT_ID) {
                self.report.changed(&draft.place, &shown, PER_RELAY_AGENT);
            }
            let is_single = limits.len() == 1;
            for Limit { key, addresses, subclasses } in limits {
                let own_rules = vec![(key, addresses.into())];
                let mut only = subclasses.unwrap_or(Condition::ALWAYS);
                if has_fixed {
                    let name = fixed_class.get_or_insert_with(|| self.mark_fixed_hosts(draft));
                    only = only.and(Condition::Member(name.clone()).not());
                }
                if is_single && only == Condition::ALWAYS {
                    rules[*position] = own_rules;
                    continue;
                }
                let name = self.generated.free_name(&format!("{}-limit", draft.name));
                let condition = Condition::Member(draft.name.clone()).and(only);
                let class = Class::new(name, &draft.place, condition);
                self.generated.last.push(Class { rules: own_rules, ..class });
            }
        }
        rules
    }

    /// Chooses the most exact limits that need at most `room` generated classes.
    fn convert_limits(
        &self,
        draft: &ClassDraft,
        has_fixed: bool,
        room: usize,
    ) -> Result<Vec<Limit>, String> {
        let fit = |limits: Vec<Limit>| {
            let needs_no_class =
                !has_fixed && matches!(limits[..], [Limit { subclasses: None, .. }]);
            (needs_no_class || limits.len() <= room).then_some(limits).ok_or(NO_ROOM.to_owned())
        };
        let Some(value) = draft.compared() else {
            let whole = |addresses| Limit { key: ADDRESSES, addresses, subclasses: None };
            return fit(draft.limit.map(whole).into_iter().collect());
        };
        let per_subclass = || draft.limits_per_subclass(value).and_then(|limits| fit(limits).ok());
        let Some(key) = line_key(value) else {
            return per_subclass().ok_or(OTHER_KEY.to_owned());
        };
        if key == PER_CIRCUIT_ID
            && let Some(limits) = per_subclass()
        {
            return Ok(limits);
        }
        let fields: &[&str] =
            if key == PER_REMOTE_ID { &[REMOTE_ID] } else { &[REMOTE_ID, CIRCUIT_ID] };
        let mut pools = self.network.subnets.iter().flat_map(|subnet| &subnet.pools);
        let includes_whole_lines = draft.condition.iter().all(|own| tests_only(own, fields))
            || pools.all(|pool| pool.classes == [&draft.name[..]]);
        let others = match (includes_whole_lines, has_fixed) {
            (true, false) => {
                return draft.limits_per_line(value, key).and_then(fit);
            }
            (true, true) => "hosts with a fixed address",
            (false, _) => "clients outside the class, such as a cable modem",
        };
        per_subclass().ok_or(format!(
            "Leasehold counts all leases of a subscriber line, but dhcpd did not count {others}. \
             In the class, set `{key}` to the old limit plus the number of such leases on a line."
        ))
    }

    /// Puts all hosts with a fixed address into a new class, and returns its name.
    fn mark_fixed_hosts(&mut self, limited: &ClassDraft) -> String {
        let name = self.generated.free_name("fixed-address");
        self.generated.first.push(Class::new(name.clone(), &limited.place, Condition::Nobody));
        for draft in self.hosts.iter_mut().filter(|draft| !draft.host.addresses.is_empty()) {
            draft.host.classes.insert(name.clone());
        }
        name
    }
}

impl ClassDraft {
    /// Returns a limit that applies to some of its clients.
    pub(super) fn first_limit(&self) -> Option<u32> {
        let is_used = self.compared().is_none() || self.spawned.is_some();
        let own = self.limit.filter(|_| is_used);
        own.or_else(|| self.subclasses.iter().find_map(|subclass| subclass.limit()))
    }

    /// Returns the limit of the subclasses that dhcpd creates itself.
    fn spawned_limit(&self) -> Option<u32> {
        self.spawned.as_ref().and(self.limit)
    }

    /// Returns a condition that holds at least for the clients that have a limit in this class.
    fn limited_clients(&self) -> Condition {
        let Some(value) = self.compared() else {
            return self.condition.clone().unwrap_or(Condition::NEVER);
        };
        let limited = self.subclasses.iter().filter(|subclass| subclass.limit().is_some());
        let values: Vec<Data> = limited.map(|subclass| subclass.value.clone()).collect();
        let listed = match self.spawned_limit() {
            Some(_) => value.exists(),
            None => value.among(&values).unwrap_or(Condition::ALWAYS),
        };
        self.condition.clone().unwrap_or(Condition::ALWAYS).and(listed)
    }

    /// Returns one `addresses` limit for each subclass, if all subclasses are known.
    fn limits_per_subclass(&self, value: &Data) -> Option<Vec<Limit>> {
        if self.spawned_limit().is_some() {
            return None;
        }
        let is_whole_class = self.spawned.is_none() && self.subclasses.len() == 1;
        let mut limits = Vec::new();
        for subclass in &self.subclasses {
            let Some(addresses) = subclass.limit() else { continue };
            let condition = value.among(std::slice::from_ref(&subclass.value)).ok()?;
            let subclasses = (!is_whole_class).then_some(condition);
            limits.push(Limit { key: ADDRESSES, addresses, subclasses });
        }
        Some(limits)
    }

    /// Returns one limit for each number of addresses. The first one that applies counts.
    fn limits_per_line(&self, value: &Data, key: &'static str) -> Result<Vec<Limit>, String> {
        // In network.toml, 0 means unlimited.
        let mut groups: BTreeMap<u32, Vec<Data>> = BTreeMap::new();
        for subclass in &self.subclasses {
            groups.entry(subclass.limit().unwrap_or(0)).or_default().push(subclass.value.clone());
        }
        // The largest group needs no list of its own.
        let default = match self.spawned {
            Some(_) => self.limit,
            None => groups.iter().max_by_key(|(_, values)| values.len()).map(|(limit, _)| *limit),
        };
        let default = default.unwrap_or(0);
        groups.remove(&default);
        let mut limits = Vec::new();
        for (addresses, values) in groups {
            limits.push(Limit { key, addresses, subclasses: Some(value.among(&values)?) });
        }
        if default > 0 {
            limits.push(Limit { key, addresses: default, subclasses: None });
        }
        match limits.iter().all(|limit| u16::try_from(limit.addresses).is_ok()) {
            true => Ok(limits),
            false => Err(format!("Set `{key}` in the class. Its maximum is {}.", u16::MAX)),
        }
    }
}

/// Returns the key that counts by this value, if it is a complete remote ID or circuit ID.
fn line_key(value: &Data) -> Option<&'static str> {
    let Data::Part(Part { field, start: 0, end, .. }) = value else { return None };
    let is_complete = end.is_none_or(|end| end >= u8::MAX.into());
    match &field.name[..] {
        REMOTE_ID if is_complete => Some(PER_REMOTE_ID),
        CIRCUIT_ID if is_complete => Some(PER_CIRCUIT_ID),
        _ => None,
    }
}

/// True if a condition depends on nothing but these fields.
fn tests_only(condition: &Condition, fields: &[&str]) -> bool {
    match condition {
        Condition::All(row) | Condition::Any(row) => {
            row.iter().all(|part| tests_only(part, fields))
        }
        Condition::Not(inner) => tests_only(inner, fields),
        Condition::Exists(field) | Condition::Is(Part { field, .. }, ..) => {
            fields.contains(&&field.name[..])
        }
        _ => false,
    }
}
