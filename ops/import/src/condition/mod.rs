//! Conditions for clients, and their text in the language of docs/reference/classes.md.

mod disjoint;
mod text;

pub(crate) use text::{comparison, octets, quoted};

use crate::prefix::Prefix;
use crate::term::{Term, Test};
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;
use std::collections::{BTreeMap, BTreeSet};

/// A condition for a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Condition {
    All(Vec<Condition>),
    Any(Vec<Condition>),
    Not(Box<Condition>),
    Exists(Field),
    Is(Part, Relation, Vec<Vec<u8>>),
    /// A test of a computed value. The methods of [`Term`] build it.
    Value(Box<(Term, Test)>),
    Member(String),
    /// The client is a host.
    Known,
    /// True for no client. Only hosts that name the class are in it.
    Nobody,
}

/// The comparison of a field with values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Relation {
    /// The field is one of the values.
    Among,
    /// The field starts or ends with the value, or contains it.
    StartsWith,
    EndsWith,
    Contains,
}

/// A field of the message.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Field {
    /// Its name in the language.
    pub(crate) name: String,
    pub(crate) kind: Kind,
}

/// The form of a field's values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Kind {
    Number,
    Address,
    Address6,
    Octets,
    /// Text, or octets if it is not printable.
    Any,
}

/// Some octets of a field.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Part {
    pub(crate) field: Field,
    pub(crate) start: usize,
    pub(crate) end: Option<usize>,
    pub(crate) ignores_case: bool,
}

impl Field {
    pub(crate) fn new(name: impl Into<String>, kind: Kind) -> Field {
        Field { name: name.into(), kind }
    }

    pub(crate) fn whole(self) -> Part {
        Part { field: self, start: 0, end: None, ignores_case: false }
    }

    /// Returns the condition that the whole field is this value.
    pub(crate) fn is(self, value: impl Into<Vec<u8>>) -> Condition {
        Condition::Is(self.whole(), Relation::Among, vec![value.into()])
    }
}

impl Part {
    /// Returns some octets of this part, counted from its start.
    pub(crate) fn slice(&self, start: usize, len: Option<usize>) -> Part {
        let from = self.start.saturating_add(start);
        let end = len.map(|len| from.saturating_add(len));
        let end = match (self.end, end) {
            (Some(outer), Some(end)) => Some(outer.min(end)),
            (outer, end) => outer.or(end),
        };
        Part { start: from, end, ..self.clone() }
    }

    /// Returns the condition that this part is one of the values.
    pub(crate) fn among(self, values: Vec<Vec<u8>>) -> Condition {
        // A part that starts at the first octet is meant as a prefix.
        match (&values[..], self.start, self.end) {
            ([value], 0, Some(end)) if end == value.len() && self.field.kind == Kind::Any => {
                let whole = Part { end: None, ..self };
                Condition::Is(whole, Relation::StartsWith, values)
            }
            _ => Condition::Is(self, Relation::Among, values),
        }
    }
}

impl Condition {
    /// True for every client.
    pub(crate) const ALWAYS: Condition = Condition::All(Vec::new());
    /// True for no client.
    pub(crate) const NEVER: Condition = Condition::Any(Vec::new());

    /// Returns the condition that a client uses BOOTP.
    pub(crate) fn bootp() -> Condition {
        Condition::Exists(Field::new("message-type", Kind::Number)).not()
    }

    /// Returns the condition that a client is on one of these links, each with the name of its
    /// network or else with its subnet.
    pub(crate) fn on_links<'s>(
        links: impl Iterator<Item = (Option<&'s str>, Prefix)>,
    ) -> Condition {
        let (mut networks, mut subnets) = (BTreeSet::new(), BTreeSet::new());
        for (network, prefix) in links {
            match network {
                Some(name) => networks.insert(name.as_bytes().to_vec()),
                None => subnets.insert(prefix.first().octets().to_vec()),
            };
        }
        let fields = [("network", Kind::Any, networks), ("subnet", Kind::Address, subnets)];
        let named = fields.into_iter().filter(|(.., values)| !values.is_empty());
        Condition::any(named.map(|(name, kind, values)| {
            Condition::Is(Field::new(name, kind).whole(), Relation::Among, Vec::from_iter(values))
        }))
    }

    pub(crate) fn not(self) -> Condition {
        match self {
            Condition::Not(inner) => *inner,
            Condition::All(row) if row.is_empty() => Condition::NEVER,
            Condition::Any(row) if row.is_empty() => Condition::ALWAYS,
            other => Condition::Not(Box::new(other)),
        }
    }

    /// Returns the condition that is true if both are.
    pub(crate) fn and(self, other: Condition) -> Condition {
        Condition::all([self, other])
    }

    /// Returns the condition that is true if one of the two is.
    pub(crate) fn or(self, other: Condition) -> Condition {
        Condition::any([self, other])
    }

    /// Returns the condition that is true if all are, without what goes without saying.
    pub(crate) fn all(conditions: impl IntoIterator<Item = Condition>) -> Condition {
        let parts = conditions.into_iter().flat_map(|condition| match condition {
            Condition::All(row) => row,
            other => vec![other],
        });
        joined(parts, Condition::NEVER, Condition::All)
    }

    /// Returns the condition that is true if one of them is, without what goes without saying.
    pub(crate) fn any(conditions: impl IntoIterator<Item = Condition>) -> Condition {
        let parts = conditions.into_iter().flat_map(|condition| match condition {
            Condition::Any(row) => row,
            other => vec![other],
        });
        joined(parts, Condition::ALWAYS, Condition::Any)
    }

    /// Joins alternatives that compare the same field into lists, which may be much longer than a row.
    pub(crate) fn listed(alternatives: &[Condition]) -> Vec<Condition> {
        use Condition::Is;
        use Relation::Among;
        let mut row: Vec<Condition> = Vec::new();
        for condition in alternatives {
            let mut lists = row.iter_mut().take(EXPRESSION_QUESTIONS_MAX);
            let same = lists.find_map(|known| match (known, condition) {
                (Is(own, Among, list), Is(part, Among, more)) if own == part => Some((list, more)),
                _ => None,
            });
            match same {
                Some((list, more)) => list.extend_from_slice(more),
                None => row.push(condition.clone()),
            }
        }
        row
    }

    /// Returns it with these conditions in the place of their classes, a few levels deep.
    pub(crate) fn replacing(
        &self,
        classes: &BTreeMap<String, Condition>,
        depth: usize,
    ) -> Condition {
        self.rewritten(&|part| {
            let Condition::Member(name) = part else { return None };
            Some(match classes.get(name).filter(|own| depth < 2 && own.text().is_ok())? {
                Condition::Nobody => Condition::NEVER,
                own => own.replacing(classes, depth + 1),
            })
        })
    }

    /// Replaces the single tests for which `new` has another condition.
    pub(crate) fn rewritten(&self, new: &dyn Fn(&Condition) -> Option<Condition>) -> Condition {
        let each = |part: &Condition| part.rewritten(new);
        match self {
            Condition::All(row) => Condition::all(row.iter().map(each)),
            Condition::Any(row) => Condition::any(row.iter().map(each)),
            Condition::Not(inner) => each(inner).not(),
            other => new(other).unwrap_or_else(|| other.clone()),
        }
    }

    /// True if the predicate holds for all fields that it reads.
    pub(crate) fn reads_only(&self, predicate: &dyn Fn(&Field) -> bool) -> bool {
        match self {
            Condition::All(row) | Condition::Any(row) => {
                row.iter().all(|part| part.reads_only(predicate))
            }
            Condition::Not(inner) => inner.reads_only(predicate),
            Condition::Exists(field) | Condition::Is(Part { field, .. }, ..) => predicate(field),
            Condition::Value(test) => test.1.terms(&test.0).all(|term| term.reads_only(predicate)),
            Condition::Member(_) | Condition::Known | Condition::Nobody => true,
        }
    }

    /// Returns the text of an optional `match`. `None` if the condition holds for every client.
    pub(crate) fn restriction(&self) -> Option<String> {
        (*self != Condition::ALWAYS).then(|| self.text().unwrap_or_default())
    }

    /// True if it asks whether the client is a host.
    pub(crate) fn uses_known(&self) -> bool {
        match self {
            Condition::All(row) | Condition::Any(row) => row.iter().any(Condition::uses_known),
            Condition::Not(inner) => inner.uses_known(),
            other => *other == Condition::Known,
        }
    }

    /// Returns the names of the classes that it uses.
    pub(crate) fn members(&self) -> Vec<&str> {
        match self {
            Condition::All(row) | Condition::Any(row) => {
                row.iter().flat_map(Condition::members).collect()
            }
            Condition::Not(inner) => inner.members(),
            Condition::Member(name) => vec![name],
            _ => Vec::new(),
        }
    }

    /// Returns the depth and the number of comparisons.
    pub(crate) fn size(&self) -> (usize, usize) {
        let row = match self {
            Condition::All(row) | Condition::Any(row) => &row[..],
            Condition::Not(inner) => std::slice::from_ref(&**inner),
            Condition::Value(test) => {
                return (1, 1 + test.1.terms(&test.0).map(Term::operations).sum::<usize>());
            }
            _ => return (1, 1),
        };
        let sizes = row.iter().map(Condition::size);
        let (depth, questions) = sizes
            .fold((0, 0), |(depth, questions), (inner, more)| (inner.max(depth), questions + more));
        (depth + 1, questions)
    }
}

/// Returns a row of conditions, each once. If it has `decisive`, the others do not matter.
fn joined(
    parts: impl Iterator<Item = Condition>,
    decisive: Condition,
    join: fn(Vec<Condition>) -> Condition,
) -> Condition {
    let mut row = Vec::new();
    for part in parts {
        if part == decisive {
            return decisive;
        }
        // A longer row is refused anyway.
        if row.len() > EXPRESSION_QUESTIONS_MAX || !row.contains(&part) {
            row.push(part);
        }
    }
    if row.len() == 1 { row.remove(0) } else { join(row) }
}
