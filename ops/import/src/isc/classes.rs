//! Classes and subclasses.

use super::Importer;
use super::expression::{Data, ExpressionReader};
use super::hosts::HostDraft;
use super::omapi;
use super::scope::{BlockIndex, GLOBAL, Level, Step};
use super::statement::Statement;
use crate::condition::{Condition, Kind};
use crate::hosts::{Host, KeyKind};
use crate::limits::{CLASS_ADDRESSES_MAX, GENERATED_CLASSES_MAX};
use crate::report::FileLine;
use std::collections::BTreeMap;

/// The length of an Ethernet address in octets.
const MAC_LEN: usize = 6;

/// A class that may get more statements.
pub(super) struct ClassDraft {
    pub(super) name: String,
    pub(super) place: FileLine,
    pub(super) shown: String,
    /// The block around its first declaration.
    pub(super) outer: BlockIndex,
    pub(super) steps: Vec<Step>,
    /// The condition of `match if`.
    pub(super) condition: Option<Condition>,
    /// The value with which subclasses are compared.
    matched: Option<Data>,
    pub(super) subclasses: Vec<Subclass>,
    /// The value for which each client has a limit of its own.
    pub(super) spawned: Option<Data>,
    pub(super) limit: Option<u32>,
}

pub(super) struct Subclass {
    /// True if this record deletes the earlier ones with its value.
    is_deleted: bool,
    place: FileLine,
    pub(super) value: Data,
    steps: Vec<Step>,
    /// The `lease limit` of its block.
    own_limit: Option<u32>,
    /// The limit that its class had when it was declared.
    inherited_limit: Option<u32>,
}

impl Subclass {
    pub(super) fn limit(&self) -> Option<u32> {
        self.own_limit.or(self.inherited_limit).filter(|limit| *limit > 0)
    }
}

impl Importer<'_> {
    pub(super) fn class(
        &mut self,
        statement: &Statement<'_>,
        body: &[Statement<'_>],
        outer: BlockIndex,
    ) {
        let name = statement.name(1).unwrap_or_default();
        let position = *self.class_of.entry(name.clone()).or_insert_with(|| {
            self.generated.reserve_name(&name);
            self.classes.push(ClassDraft {
                name,
                place: statement.place.clone(),
                shown: statement.shown(),
                outer,
                steps: Vec::new(),
                condition: None,
                matched: None,
                subclasses: Vec::new(),
                spawned: None,
                limit: None,
            });
            self.classes.len() - 1
        });
        if omapi::is_deleted(body) {
            let draft = &mut self.classes[position];
            (draft.condition, draft.matched, draft.spawned, draft.limit) = Default::default();
            (draft.steps, draft.subclasses) = Default::default();
            return;
        }
        let (rules, others): (Vec<_>, Vec<_>) = body
            .iter()
            .partition(|statement| matches!(&statement.word(0)[..], "match" | "spawn" | "lease"));
        for rule in rules {
            if let Err(reason) = self.class_rule(position, rule) {
                let advice =
                    format!("{reason} Write the `match` expression for this [[class]] manually.");
                self.report.missing(&rule.place, &rule.shown(), advice);
                self.classes[position].condition = Some(Condition::NEVER);
            }
        }
        let mut steps = self.steps(others.into_iter(), Level::Class);
        self.classes[position].steps.append(&mut steps);
    }

    fn class_rule(&mut self, position: usize, rule: &Statement<'_>) -> Result<(), String> {
        let tokens = |from: usize| rule.tokens.get(from..).unwrap_or_default();
        let reader = |from| {
            ExpressionReader::new(tokens(from), &self.names, &self.network.definitions)
                .before_hosts()
        };
        let draft = &mut self.classes[position];
        match (&rule.word(0)[..], &rule.word(1)[..]) {
            ("match", "if") => {
                let (condition, caveat) = reader(2).condition()?;
                draft.condition = Some(condition);
                if let Some(advice) = caveat {
                    self.report.missing(&rule.place, &rule.shown(), advice);
                }
            }
            ("match", _) => draft.matched = Some(reader(1).data()?),
            ("spawn", _) => draft.spawned = Some(reader(2).data()?),
            _ => {
                let limit = rule.word(2).parse().ok().filter(|limit| *limit > 0);
                draft.limit = Some(limit.ok_or("This is not a valid lease limit.")?);
            }
        }
        Ok(())
    }

    /// Reads `subclass "NAME" VALUE`, with or without a block.
    pub(super) fn subclass(&mut self, statement: &Statement<'_>, body: &[Statement<'_>]) {
        let tokens = statement.tokens.get(2..).unwrap_or_default();
        let value = ExpressionReader::new(tokens, &self.names, &self.network.definitions).data();
        let class = statement.name(1).and_then(|name| self.class_of.get(&name).copied());
        let class = class.filter(|at| self.classes[*at].compared().is_some());
        let (Some(position), Ok(value)) = (class, value) else {
            let advice = "This subclass cannot be imported, because its parent class has no \
                `match` statement. Add a [[class]] for these clients.";
            self.report.missing(&statement.place, &statement.shown(), advice);
            return;
        };
        let limit = |part: &Statement<'_>| {
            part.word(2).parse::<u32>().ok().filter(|_| part.word(0) == "lease")
        };
        let subclass = Subclass {
            is_deleted: omapi::is_deleted(body),
            place: statement.place.clone(),
            value,
            steps: self.steps(body.iter().filter(|part| limit(part).is_none()), Level::Class),
            own_limit: body.iter().rev().find_map(limit),
            inherited_limit: self.classes[position].limit,
        };
        self.classes[position].subclasses.push(subclass);
    }

    /// Removes and returns all classes, with one record for each subclass that still exists.
    pub(super) fn take_classes(&mut self) -> Vec<ClassDraft> {
        let mut drafts = std::mem::take(&mut self.classes);
        for draft in &mut drafts {
            draft.subclasses = current(std::mem::take(&mut draft.subclasses));
        }
        drafts
    }

    /// Returns the condition for the clients of a class. The blocks of its subclasses become steps of
    /// the class, or hosts if they are many.
    pub(super) fn membership(&mut self, draft: &mut ClassDraft) -> Condition {
        let Some(compared) = draft.compared().cloned() else {
            return draft.condition.take().unwrap_or(Condition::Nobody);
        };
        let (own, subclasses) = (draft.condition.take(), std::mem::take(&mut draft.subclasses));
        let groups = alike(&subclasses);
        let macs: Option<Vec<_>> = subclasses.iter().map(|it| compared.mac(&it.value)).collect();
        let is_large = subclasses.len() > CLASS_ADDRESSES_MAX || groups.is_none();
        if let Some(macs) = macs.filter(|_| is_large && draft.spawned.is_none() && own.is_none()) {
            self.hosts_of_classes.push((draft.place.clone(), draft.shown.clone()));
            for (mac, Subclass { place, steps, .. }) in macs.into_iter().zip(subclasses) {
                let mut host = Host::new("", &place);
                host.keys.insert((KeyKind::Mac, mac));
                host.classes.insert(draft.name.clone());
                self.members.push(HostDraft { host, outer: GLOBAL, steps, is_ipv4_only: false });
            }
            return Condition::Nobody;
        }
        let mut among = |group: &[&Subclass], place: &FileLine| {
            let values: Vec<Data> = group.iter().map(|it| it.value.clone()).collect();
            compared.among(&values).unwrap_or_else(|reason| {
                self.report.missing(place, &draft.shown, reason);
                Condition::NEVER
            })
        };
        for group in groups.iter().flatten() {
            let guard = among(group, &group[0].place);
            let steps = group[0].steps.iter().cloned();
            draft.steps.extend(
                steps.map(|step| Step { condition: guard.clone().and(step.condition), ..step }),
            );
        }
        let listed = match &draft.spawned {
            Some(spawned) => spawned.is_nonempty().unwrap_or_else(|| {
                let advice = "dhcpd put a client into this class only if `spawn with` had a value \
                    for it. That test could not be imported, so the class may now match more \
                    clients. Check its `match` expression.";
                self.report.missing(&draft.place, &draft.shown, advice);
                spawned.exists()
            }),
            None if subclasses.is_empty() => Condition::NEVER,
            None => among(&subclasses.iter().collect::<Vec<_>>(), &draft.place),
        };
        if groups.is_none() {
            let advice = "Too many subclasses have their own settings, so every subclass was \
                imported with only the parent class's settings. Add host reservations for the \
                clients that need different settings.";
            self.report.missing(&draft.place, &draft.shown, advice);
        }
        own.unwrap_or(Condition::ALWAYS).and(listed)
    }
}

impl ClassDraft {
    /// Returns its steps and those of its subclasses.
    pub(super) fn all_steps(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().chain(self.subclasses.iter().flat_map(|subclass| &subclass.steps))
    }

    /// Returns the value that its subclasses have.
    pub(super) fn compared(&self) -> Option<&Data> {
        self.matched.as_ref().or(self.spawned.as_ref())
    }
}

/// Applies the records in their order. One with a known value extends or deletes that subclass.
fn current(records: Vec<Subclass>) -> Vec<Subclass> {
    let (mut subclasses, mut positions) = (Vec::<Subclass>::new(), BTreeMap::new());
    for mut record in records {
        let next = subclasses.len();
        let position =
            record.value.octets().map_or(next, |it| *positions.entry(it).or_insert(next));
        match subclasses.get_mut(position) {
            Some(known) if known.is_deleted || record.is_deleted => *known = record,
            Some(known) => {
                known.steps.append(&mut record.steps);
                known.own_limit = record.own_limit.or(known.own_limit);
            }
            None => subclasses.push(record),
        }
    }
    subclasses.retain(|subclass| !subclass.is_deleted);
    subclasses
}

/// Returns the subclasses with a block, in groups with the same one. `None` if these are too many.
fn alike(subclasses: &[Subclass]) -> Option<Vec<Vec<&Subclass>>> {
    let mut groups: Vec<Vec<&Subclass>> = Vec::new();
    for subclass in subclasses.iter().filter(|subclass| !subclass.steps.is_empty()) {
        match groups.iter().position(|group| group[0].steps == subclass.steps) {
            Some(position) => groups[position].push(subclass),
            None if groups.len() < GENERATED_CLASSES_MAX / 2 => groups.push(vec![subclass]),
            None => return None,
        }
    }
    Some(groups)
}

impl Data {
    /// Returns the condition that this value exists and is not empty, if it can be expressed.
    fn is_nonempty(&self) -> Option<Condition> {
        match self {
            Data::Part(part) if part.end.is_some_and(|end| end <= part.start) => {
                Some(Condition::NEVER)
            }
            Data::Part(part) if part.start > 0 && part.field.kind == Kind::Any => {
                Some(self.exists().and(part.clone().among(vec![Vec::new()]).not()))
            }
            Data::Suffix(inner, _) | Data::Ascii { inner, .. } | Data::Cased { inner, .. } => {
                inner.is_nonempty()
            }
            Data::First(parts) | Data::Concat(parts) => parts
                .iter()
                .all(|part| part.is_nonempty() == Some(part.exists()))
                .then(|| self.exists()),
            Data::Part(_) | Data::Hardware { .. } | Data::Absent => Some(self.exists()),
            constant => constant.octets().map(|_| Condition::ALWAYS),
        }
    }

    /// Returns the hardware address, if this value is compared with one.
    fn mac(&self, value: &Data) -> Option<Vec<u8>> {
        let octets = value.octets()?;
        match self {
            Data::Hardware { start: 0, len } if len.is_none_or(|len| len > MAC_LEN) => {
                octets.strip_prefix(&[1]).filter(|mac| mac.len() == MAC_LEN).map(<[u8]>::to_vec)
            }
            Data::Hardware { start: 1, .. } if octets.len() == MAC_LEN => Some(octets),
            Data::First(choices) => choices.iter().find_map(|choice| choice.mac(value)),
            _ => None,
        }
    }
}
