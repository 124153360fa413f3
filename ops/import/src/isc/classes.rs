//! Classes and subclasses.

use super::Importer;
use super::expression::Moment;
use super::omapi;
use super::scope::{BlockIndex, Level, Step};
use super::statement::Statement;
use crate::condition::Condition;
use crate::report::FileLine;
use crate::term::Term;
use std::collections::BTreeMap;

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
    /// The value of `match` or `spawn with`, with which subclasses are compared.
    pub(super) compared: Option<Term>,
    /// True if every value has a subclass.
    pub(super) spawns: bool,
    pub(super) subclasses: Vec<Subclass>,
    /// The number of classes that are declared before it.
    pub(super) position: usize,
    /// True if it holds the settings of classes that have become hosts.
    pub(super) is_generated: bool,
    pub(super) limit: Option<u32>,
}

pub(super) struct Subclass {
    /// True if this record deletes the earlier ones with its value.
    is_deleted: bool,
    pub(super) place: FileLine,
    pub(super) value: Vec<u8>,
    pub(super) steps: Vec<Step>,
    /// The `lease limit` of its block.
    own_limit: Option<u32>,
    /// The limit that its class had when it was declared.
    inherited_limit: Option<u32>,
}

impl Subclass {
    /// Returns a subclass that has only a limit.
    pub(super) fn limited(value: Vec<u8>, limit: u32, place: &FileLine) -> Subclass {
        let (place, own_limit) = (place.clone(), Some(limit));
        Subclass {
            is_deleted: false,
            place,
            value,
            steps: Vec::new(),
            own_limit,
            inherited_limit: None,
        }
    }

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
            let position = self.classes.len();
            self.classes.push(ClassDraft::new(
                name,
                &statement.place,
                statement.shown(),
                (outer, position),
            ));
            position
        });
        if omapi::is_deleted(body) {
            let draft = &mut self.classes[position];
            (draft.condition, draft.compared, draft.spawns, draft.limit) = Default::default();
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
        let reader = |from| self.reader(tokens(from), Moment::Classification);
        match (&rule.word(0)[..], &rule.word(1)[..]) {
            ("match", "if") => {
                let (condition, caveat) = reader(2).condition()?;
                self.classes[position].condition = Some(condition);
                if let Some(advice) = caveat {
                    self.report.missing(&rule.place, &rule.shown(), advice);
                }
            }
            (verb @ ("match" | "spawn"), _) => {
                let value = reader(if verb == "spawn" { 2 } else { 1 }).data()?;
                // dhcpd has not chosen an address yet.
                let is_early = value.contains(&|term| *term == Term::Address);
                let value = (!is_early)
                    .then_some(value)
                    .ok_or("A class cannot depend on the leased address.")?;
                let draft = &mut self.classes[position];
                (draft.compared, draft.spawns) = (Some(value), verb == "spawn");
            }
            _ => {
                let limit = rule.word(2).parse().ok().filter(|limit| *limit > 0);
                self.classes[position].limit =
                    Some(limit.ok_or("This is not a valid lease limit.")?);
            }
        }
        Ok(())
    }

    /// Reads `subclass "NAME" VALUE`, with or without a block.
    pub(super) fn subclass(&mut self, statement: &Statement<'_>, body: &[Statement<'_>]) {
        let tokens = statement.tokens.get(2..).unwrap_or_default();
        let value = self.reader(tokens, Moment::Classification).data();
        let class = statement.name(1).and_then(|name| self.class_of.get(&name).copied());
        let class = class.filter(|at| self.classes[*at].compared().is_some());
        let (Some(position), Ok(Term::Constant(value))) = (class, value) else {
            let advice = "This subclass cannot be imported, because its parent class has no \
                `match` value that could be imported. Add a [[class]] for these clients.";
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
}

impl ClassDraft {
    /// Returns a class that matches no client.
    pub(super) fn new(
        name: String,
        place: &FileLine,
        shown: String,
        (outer, position): (BlockIndex, usize),
    ) -> ClassDraft {
        ClassDraft {
            name,
            place: place.clone(),
            shown,
            outer,
            steps: Vec::new(),
            condition: None,
            compared: None,
            spawns: false,
            subclasses: Vec::new(),
            position,
            is_generated: false,
            limit: None,
        }
    }

    pub(super) fn all_steps_mut(&mut self) -> impl Iterator<Item = &mut Step> {
        self.steps
            .iter_mut()
            .chain(self.subclasses.iter_mut().flat_map(|subclass| &mut subclass.steps))
    }

    /// Returns its steps and those of its subclasses.
    pub(super) fn all_steps(&self) -> impl Iterator<Item = &Step> {
        self.steps.iter().chain(self.subclasses.iter().flat_map(|subclass| &subclass.steps))
    }

    /// Returns the value that its subclasses have.
    pub(super) fn compared(&self) -> Option<&Term> {
        self.compared.as_ref()
    }
}

/// Applies the records in their order. One with a known value extends or deletes that subclass.
fn current(records: Vec<Subclass>) -> Vec<Subclass> {
    let (mut subclasses, mut positions) = (Vec::<Subclass>::new(), BTreeMap::new());
    for mut record in records {
        let next = subclasses.len();
        let position = *positions.entry(record.value.clone()).or_insert(next);
        match subclasses.get_mut(position) {
            Some(known) if known.is_deleted || record.is_deleted => *known = record,
            Some(known) => {
                known.steps.append(&mut record.steps);
                known.own_limit = record.own_limit.or(known.own_limit);
            }
            None => subclasses.push(record),
        }
    }
    // dhcpd does not look up an empty value.
    subclasses.retain(|subclass| !subclass.is_deleted && !subclass.value.is_empty());
    subclasses
}
