//! Conditions on values. A test of a plain field becomes an ordinary comparison.

use super::{Case, Term};
use crate::condition::{Condition, Kind, Part, Relation, comparison, octets};

/// The question that a condition asks about a computed value.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Test {
    Exists,
    Constants(Relation, Vec<Vec<u8>>),
    Other(Relation, Term),
}

impl Term {
    /// Returns the octets of a field that it stands for, if it is that simple.
    pub(crate) fn part(&self) -> Option<Part> {
        match self {
            Term::Field(field) => Some(field.clone().whole()),
            Term::Slice(inner, start, end) => {
                let Term::Field(field) = &**inner else { return None };
                let end = end.map(usize::try_from).transpose().ok()?;
                Some(Part { start: usize::try_from(*start).ok()?, end, ..field.clone().whole() })
            }
            _ => None,
        }
    }

    /// Returns the condition that the value is not absent.
    pub(crate) fn exists(&self) -> Condition {
        match self {
            Term::Absent => Condition::NEVER,
            _ if self.fixed_len().is_some() => Condition::ALWAYS,
            Term::Field(field) if field.kind == Kind::Octets => Condition::ALWAYS,
            Term::Field(field) => Condition::Exists(field.clone()),
            Term::Concat(parts) => Condition::all(parts.iter().map(Term::exists)),
            Term::First(choices) => Condition::any(choices.iter().map(Term::exists)),
            Term::Slice(inner, ..) | Term::Hex(inner, _) | Term::Cased(inner, _) => inner.exists(),
            Term::Digits(inner, notation) if notation.bits == 8 => inner.exists(),
            _ => self.test(Test::Exists),
        }
    }

    /// Returns the condition that the value is one of these constants.
    pub(crate) fn among(&self, values: Vec<Vec<u8>>) -> Condition {
        self.matches(Relation::Among, values)
    }

    /// Returns the condition that both values exist and have this relation.
    pub(crate) fn compare(&self, relation: Relation, other: &Term) -> Condition {
        match (self, other) {
            (Term::Absent, _) | (_, Term::Absent) => Condition::NEVER,
            (_, Term::Constant(value)) => self.matches(relation, vec![value.clone()]),
            (Term::Constant(value), _) if relation == Relation::Among => {
                other.among(vec![value.clone()])
            }
            _ if self == other => self.exists(),
            _ => self.test(Test::Other(relation, other.clone())),
        }
    }

    /// Only [`Relation::Among`] can have several values.
    fn matches(&self, relation: Relation, mut values: Vec<Vec<u8>>) -> Condition {
        let is_equality = relation == Relation::Among;
        // A whole number field is compared as an integer, which would ignore the length.
        let len = match self {
            Term::Field(field) if field.name == "message-type" => Some(1),
            _ => self.fixed_len(),
        };
        values.retain(|value| !is_equality || len.is_none_or(|len| value.len() == len));
        let part = match self {
            Term::Cased(inner, case) => {
                values.retain(|value| case.convert(value) == *value);
                let text = inner.part().filter(|part| part.field.kind == Kind::Any);
                text.map(|part| Part { ignores_case: true, ..part })
            }
            _ => self.part(),
        };
        match (self, part, &values[..]) {
            (Term::Absent, ..) | (.., []) => Condition::NEVER,
            (Term::Constant(own), ..) => {
                let holds = values.iter().any(|value| match relation {
                    Relation::Among => own == value,
                    Relation::StartsWith => own.starts_with(value),
                    Relation::EndsWith => own.ends_with(value),
                    Relation::Contains => (0..=own.len()).any(|at| own[at..].starts_with(value)),
                });
                if holds { Condition::ALWAYS } else { Condition::NEVER }
            }
            (_, Some(part), _) if is_equality => part.among(values),
            (_, Some(part), _) => Condition::Is(part, relation, values),
            (Term::Slice(inner, start @ ..0, None), _, [value])
                if is_equality && start.unsigned_abs() == value.len() as u64 =>
            {
                inner.matches(Relation::EndsWith, values)
            }
            _ => self.test(Test::Constants(relation, values)),
        }
    }

    fn test(&self, test: Test) -> Condition {
        Condition::Value(Box::new((self.clone(), test)))
    }
}

impl Test {
    /// Returns the values that a test of `value` computes.
    pub(crate) fn terms<'t>(&'t self, value: &'t Term) -> impl Iterator<Item = &'t Term> {
        let other = match self {
            Test::Other(_, other) => Some(other),
            _ => None,
        };
        std::iter::once(value).chain(other)
    }

    /// Returns the expression that applies this test to a value.
    pub(crate) fn text(&self, value: &Term) -> Result<String, String> {
        for term in self.terms(value) {
            term.check()?;
            if term.contains(&|inner| *inner == Term::Address) {
                return Err("A condition cannot depend on the leased address.".to_owned());
            }
        }
        let left = value.text();
        Ok(match self {
            Test::Exists => format!("exists {left}"),
            Test::Constants(relation, values) => {
                comparison(&left, *relation, values.iter().map(|value| octets(value)).collect())
            }
            Test::Other(relation, other) => comparison(&left, *relation, vec![other.text()]),
        })
    }
}

impl Condition {
    /// Returns a value and constants if this condition only tests whether it is one of them.
    pub(crate) fn equality(&self) -> Option<(Term, Vec<Vec<u8>>)> {
        let (term, relation, values) = match self {
            Condition::Is(part, relation, values) if part.field.kind != Kind::Number => {
                let case = |value: &Vec<u8>| match part.ignores_case {
                    true => Case::Lower.convert(value),
                    false => value.clone(),
                };
                (Term::from(part.clone()), *relation, values.iter().map(case).collect())
            }
            Condition::Value(test) => match &**test {
                (term, Test::Constants(relation, values)) => {
                    (term.clone(), *relation, values.clone())
                }
                _ => return None,
            },
            Condition::Any(row) => {
                let (term, mut values) = row.first()?.equality()?;
                for alternative in &row[1..] {
                    values.extend(alternative.equality().filter(|(other, _)| *other == term)?.1);
                }
                return Some((term, values));
            }
            _ => return None,
        };
        let len = i64::try_from(values.first().map(Vec::len).filter(|len| *len > 0)?).ok()?;
        match relation {
            Relation::Among => Some((term, values)),
            Relation::StartsWith => Some((term.slice(0, Some(len)), values)),
            Relation::EndsWith => Some((term.slice(-len, None), values)),
            Relation::Contains => None,
        }
    }
}
