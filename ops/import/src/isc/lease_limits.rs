//! `lease limit` in classes and subclasses.
//!
//! dhcpd counts the dynamic leases of each class, or of each subclass if the class has a `match` or
//! `spawn with` value. A lease counts in the first of its client's classes that has room, whereas a
//! client must satisfy all limits of network.toml. A limit that would refuse a client that dhcpd
//! served is left out and reported.

use super::Importer;
use super::classes::ClassDraft;
use super::members::Members;
use super::operand::among;
use crate::condition::Condition;
use crate::limits::KEPT_CLASSES_MAX;
use crate::network::Class;
use ops_config::limits::CLASSES_MAX;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const NOT_IMPORTED: &str =
    "This `lease limit` was not imported, so these clients can lease any number of addresses.";
const SEVERAL_LIMITS: &str = "A client may also be in another class with a limit. dhcpd counted \
    its lease in only one class, but Leasehold would enforce both limits. Make the `match if` \
    conditions mutually exclusive, and import again.";
const NO_ROOM: &str = "Each different limit of a subclass needs a class, and there are too many.";
const TOO_MANY: &str = "Too many classes have a limit, and no [[key]] can replace them. Use one class \
    with `spawn with`, and import again.";
const IPV6: &str = "`dhcpd -6` does not enforce `lease limit`. To limit the DHCPv6 leases of each \
    subscriber, define a [[key]] and set `limit` in the [[class]].";

impl Importer<'_> {
    /// Returns the names of the classes whose limits can be imported, and reports the others.
    pub(super) fn exclusive_limits(&mut self, drafts: &[ClassDraft]) -> BTreeSet<String> {
        let mut limited = Vec::from_iter(drafts.iter().filter_map(|draft| {
            draft.first_limit().map(|limit| (draft, limit, draft.limited_clients()))
        }));
        let excess = limited.split_off(limited.len().min(CLASSES_MAX));
        for (draft, limit, _) in &excess {
            match self.names.is_ipv6 {
                true => self.report.unneeded(&draft.place, &draft.shown_limit(*limit), IPV6),
                false => self.report_limit(draft, *limit, TOO_MANY),
            }
        }
        let mut names = BTreeSet::new();
        for (draft, limit, clients) in &limited {
            let overlaps = |(other, _, rivals): &(&ClassDraft, u32, Condition)| {
                other.name != draft.name && !clients.excludes(rivals)
            };
            if self.names.is_ipv6 {
                self.report.unneeded(&draft.place, &draft.shown_limit(*limit), IPV6);
            } else if limited.iter().chain(&excess).any(overlaps) {
                self.report_limit(draft, *limit, SEVERAL_LIMITS);
            } else {
                names.insert(draft.name.clone());
            }
        }
        names
    }

    fn report_limit(&mut self, draft: &ClassDraft, limit: u32, reason: &str) {
        self.report.missing(
            &draft.place,
            &draft.shown_limit(limit),
            format!("{NOT_IMPORTED} {reason}"),
        );
    }

    /// Gives a class its limit. Limits for a part of its clients get generated classes.
    pub(super) fn add_limits(
        &mut self,
        draft: &ClassDraft,
        members: Option<&mut Members>,
        class: &mut Class,
    ) {
        let Some(members) = members else {
            let clients = self.dynamic_clients(draft);
            let rule = ("addresses", draft.limit.unwrap_or_default().into());
            return self.add_limit(class, clients, rule);
        };
        let mut groups: BTreeMap<Option<u32>, Vec<usize>> = BTreeMap::new();
        for (position, subclass) in members.subclasses.iter().enumerate() {
            groups.entry(subclass.limit()).or_default().push(position);
        }
        let example = groups.keys().flatten().next().copied().or(draft.limit).unwrap_or_default();
        // The subclasses that dhcpd creates itself, or else the largest group, need no list.
        let largest =
            groups.iter().max_by_key(|(_, group)| group.len()).and_then(|(limit, _)| *limit);
        let default = if draft.spawns { draft.limit } else { largest };
        groups.remove(&default);
        let key = match members.key {
            _ if groups.len() > KEPT_CLASSES_MAX => Err(NO_ROOM.to_owned()),
            Some(key) => Ok(key),
            None => match self.network.keys.find(&members.value, draft.condition.as_ref()) {
                Some(key) => Ok(key),
                None => self.add_key(draft, &members.value, Condition::ALWAYS),
            },
        };
        let key = match key {
            Ok(key) => self.network.keys.get(key).clone(),
            Err(reason) => return self.report_limit(draft, example, &reason),
        };
        let mut others = Condition::ALWAYS;
        for (limit, group) in groups.iter().filter(|(limit, _)| limit.or(default).is_some()) {
            let name = format!("{}-with-limit-{}", draft.name, limit.unwrap_or(0));
            let clients = self.select(members, group, &name, &draft.place);
            others = others.and(clients.clone().not());
            limit
                .iter()
                .for_each(|limit| self.add_limit(class, clients.clone(), key.limit(*limit)));
        }
        default.iter().for_each(|limit| self.add_limit(class, others.clone(), key.limit(*limit)));
    }

    fn add_limit(&mut self, class: &mut Class, clients: Condition, rule: (&'static str, Value)) {
        if clients == Condition::ALWAYS {
            return class.rules.push(rule);
        }
        let name = self.generated.free_name(&format!("{}-limit", class.name));
        let condition = Condition::Member(class.name.clone()).and(clients);
        self.generated
            .last
            .push(Class { rules: vec![rule], ..Class::new(name, &class.place, condition) });
    }

    /// Returns the condition that a client has no fixed address. `addresses` would count it.
    fn dynamic_clients(&mut self, limited: &ClassDraft) -> Condition {
        if self.fixed_class.is_none() {
            let mut hosts = std::mem::take(&mut self.hosts);
            let fixed: Vec<usize> =
                (0..hosts.len()).filter(|at| !hosts[*at].host.addresses.is_empty()).collect();
            self.fixed_class = Some(match fixed[..] {
                [] => Condition::NEVER,
                _ => self.mark(&mut hosts, &fixed, "fixed-address", &limited.place),
            });
            self.hosts = hosts;
        }
        self.fixed_class.clone().map_or(Condition::ALWAYS, Condition::not)
    }
}

impl ClassDraft {
    /// Returns a limit that applies to some of its clients.
    fn first_limit(&self) -> Option<u32> {
        let own = self.limit.filter(|_| self.compared().is_none() || self.spawns);
        own.or_else(|| self.subclasses.iter().find_map(|subclass| subclass.limit()))
    }

    fn shown_limit(&self, limit: u32) -> String {
        format!("class \"{}\" {{ lease limit {limit}; }}", self.name)
    }

    /// Returns a condition that holds at least for the clients that have a limit in this class.
    fn limited_clients(&self) -> Condition {
        let Some(value) = self.compared() else {
            return self.condition.clone().unwrap_or(Condition::NEVER);
        };
        let limited = self.subclasses.iter().filter(|subclass| subclass.limit().is_some());
        let listed = match self.spawns && self.limit.is_some() {
            true => value.exists(),
            false => among(value, limited.map(|subclass| subclass.value.clone()).collect()),
        };
        self.condition.clone().unwrap_or(Condition::ALWAYS).and(listed)
    }
}
