//! The strings of Kea's expressions, as terms.
//!
//! Kea has no absent values: a missing option is the empty string. An absent term therefore stands
//! for the empty string here, and gets an explicit default only where that makes a difference.

use super::Answer;
use crate::condition::{Condition, Field, Relation};
use crate::limits::CASES_MAX;
use crate::term::{Digits, Term};
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;

pub(super) const TOO_COMPLEX: &str = "The expression is too complex.";

/// Terms with disjoint conditions. If no condition holds, the string is empty.
#[derive(Clone, Debug)]
pub(in crate::kea) struct Value(Vec<(Condition, Term)>);

impl Value {
    pub(super) fn of(term: Term) -> Answer<Value> {
        Value::new([(Condition::ALWAYS, term)])
    }

    fn new(cases: impl IntoIterator<Item = (Condition, Term)>) -> Answer<Value> {
        let mut kept = Vec::new();
        for (condition, term) in cases {
            if kept.len() == CASES_MAX || condition.size().1 > EXPRESSION_QUESTIONS_MAX {
                return Err(TOO_COMPLEX.to_owned());
            }
            if condition != Condition::NEVER && is_filled(&term) != Condition::NEVER {
                kept.push((condition, term.bounded()?));
            }
        }
        Ok(Value(kept))
    }

    pub(in crate::kea) fn cases(&self) -> &[(Condition, Term)] {
        &self.0
    }

    /// Returns the cases, each restricted to the clients for which it is not empty.
    pub(in crate::kea) fn filled_cases(&self) -> impl Iterator<Item = (Condition, &Term)> {
        self.0.iter().map(|(condition, term)| (condition.clone().and(is_filled(term)), term))
    }

    pub(in crate::kea) fn whole_field(&self) -> Option<&Field> {
        match self.unconditional()? {
            Term::Field(field) => Some(field),
            _ => None,
        }
    }

    fn unconditional(&self) -> Option<&Term> {
        let [(condition, term)] = &self.0[..] else { return None };
        (*condition == Condition::ALWAYS).then_some(term)
    }

    pub(super) fn constant(&self) -> Option<&[u8]> {
        if self.0.is_empty() { Some(&[]) } else { self.unconditional()?.constant() }
    }

    /// Applies a function that maps the empty string to itself.
    pub(super) fn map(self, function: impl Fn(Term) -> Term) -> Answer<Value> {
        self.map_if(|term| (Condition::ALWAYS, function(term)))
    }

    fn map_if(self, function: impl Fn(Term) -> (Condition, Term)) -> Answer<Value> {
        Value::new(self.0.into_iter().map(|(condition, term)| {
            let (further, term) = function(term);
            (condition.and(further), term)
        }))
    }

    /// Returns cases that cover all clients, and whose terms are never absent.
    fn complete(&self) -> Vec<(Condition, Term)> {
        let present = |term: &Term| match exists(term) == Condition::ALWAYS {
            true => term.clone(),
            false => Term::first([term.clone(), "".into()]),
        };
        let conditions = Vec::from_iter(self.0.iter().map(|(condition, _)| condition.clone()));
        let is_covered = matches!(&conditions[..], [one, other] if one.clone().not() == *other);
        let rest = Some(Condition::any(conditions).not());
        let rest = rest.filter(|rest| !is_covered && *rest != Condition::NEVER);
        let own = self.0.iter().map(|(condition, term)| (condition.clone(), present(term)));
        own.chain(rest.map(|rest| (rest, "".into()))).collect()
    }

    /// Returns each combination of the cases of two values.
    fn pairs(&self, other: &Value) -> Vec<(Condition, [Term; 2])> {
        let (mut pairs, others) = (Vec::new(), other.complete());
        for (condition, left) in self.complete() {
            for (further, right) in &others {
                pairs.push((condition.clone().and(further.clone()), [left.clone(), right.clone()]));
            }
        }
        pairs
    }

    /// Moves the test that a value is long enough into the term. A concatenation then needs no second
    /// case for short values, and can be a single key.
    fn without_guard(self) -> Value {
        let [(condition, term)] = &self.0[..] else { return self };
        match counted_from_end(term) {
            Some((inner, offset)) if has_octet(inner, offset) == *condition => {
                let guarded = Term::concat([absent_without_octet(inner, offset), term.clone()]);
                Value::of(guarded).unwrap_or(self)
            }
            _ => self,
        }
    }

    pub(super) fn concat(self, other: &Value) -> Answer<Value> {
        let pairs = self.without_guard().pairs(&other.clone().without_guard()).into_iter();
        Value::new(pairs.map(|(condition, terms)| (condition, Term::concat(terms))))
    }

    pub(super) fn if_else(condition: Condition, then: Value, otherwise: Value) -> Answer<Value> {
        let branches = [(condition.clone(), then), (condition.not(), otherwise)];
        Value::new(branches.into_iter().flat_map(|(outer, value)| {
            value.0.into_iter().map(move |(inner, term)| (outer.clone().and(inner), term))
        }))
    }

    /// A negative length selects the octets before `start`. Unlike a range, the result is empty if
    /// `start` lies outside the string.
    pub(super) fn substring(self, start: i32, len: Option<i32>) -> Answer<Value> {
        let (start, len) = (i64::from(start), len.map(i64::from));
        self.map_if(|term| {
            let term = shortened(term, start, len);
            let (has_start, from, to) = match len {
                Some(len @ ..0) if start >= 0 => {
                    (has_octet(&term, start), (start + len).max(0), Some(start))
                }
                Some(len @ ..0) => (Condition::ALWAYS, start + len, Some(start)),
                _ if start >= 0 => (Condition::ALWAYS, start, len.map(|len| start + len)),
                _ => (
                    has_octet(&term, -start - 1),
                    start,
                    len.map(|len| start + len).filter(|end| *end < 0),
                ),
            };
            (has_start, term.slice(from, to))
        })
    }

    /// Writes a string of `len` octets as numbers. Any other gives the empty string. The flag is
    /// true if a client can send such a string, for which Kea abandons the whole expression.
    pub(super) fn digits(self, notation: &Digits, len: i64) -> Answer<(Value, bool)> {
        let too_short = |term: &Term| match len {
            1 => Condition::NEVER,
            _ => has_octet(term, len - 1).not(),
        };
        let too_long = |term: &Term| match term {
            Term::Slice(_, start, end)
                if range_len(*start, *end).is_some_and(|most| most <= len) =>
            {
                Condition::NEVER
            }
            _ => has_octet(term, len),
        };
        let fits = |term: &Term| too_short(term).not().and(too_long(term).not());
        let can_fail = self.0.iter().any(|(_, term)| fits(term) != Condition::ALWAYS);
        Ok((self.map_if(|term| (fits(&term), term.digits(notation.clone())))?, can_fail))
    }

    pub(super) fn equals(&self, other: &Value) -> Condition {
        match (self.constant(), other.constant()) {
            (_, Some(octets)) => self.is(octets),
            (Some(octets), _) => other.is(octets),
            _ => Condition::any(self.pairs(other).into_iter().map(|(condition, [left, right])| {
                condition.and(left.compare(Relation::Among, &right))
            })),
        }
    }

    pub(in crate::kea) fn is(&self, octets: &[u8]) -> Condition {
        if octets.is_empty() {
            return Condition::all(self.0.iter().map(|(condition, term)| {
                Condition::any([condition.clone().not(), exists(term).not(), is_empty(term)])
            }));
        }
        Condition::any(self.0.iter().map(|(condition, term)| {
            let implied = implied_by_len(term, octets.len());
            let rest =
                conjuncts(condition).iter().filter(|part| !conjuncts(&implied).contains(part));
            Condition::all(rest.cloned().chain([equals_constant(term, octets)]))
        }))
    }

    /// Returns the condition that the string has this relation to octets that are not empty.
    pub(super) fn has(&self, relation: Relation, octets: &[u8]) -> Condition {
        let constant = Term::from(octets.to_vec());
        Condition::any(
            self.0.iter().map(|(own, term)| own.clone().and(term.compare(relation, &constant))),
        )
    }
}

fn conjuncts(condition: &Condition) -> &[Condition] {
    match condition {
        Condition::All(row) => row,
        other => std::slice::from_ref(other),
    }
}

/// Every message that Kea classifies has a type.
fn exists(term: &Term) -> Condition {
    let has_type = Condition::bootp().not();
    term.exists().rewritten(&|test| (*test == has_type).then_some(Condition::ALWAYS))
}

fn is_empty(term: &Term) -> Condition {
    match term {
        Term::Hex(inner, _) | Term::Cased(inner, _) | Term::Digits(inner, _) => is_empty(inner),
        Term::Concat(parts) => Condition::all(parts.iter().map(is_empty)),
        _ => term.among(vec![Vec::new()]),
    }
}

fn is_filled(term: &Term) -> Condition {
    exists(term).and(is_empty(term).not())
}

/// Returns the condition that a term has an octet at this offset.
fn has_octet(term: &Term, offset: i64) -> Condition {
    match term.fixed_len().and_then(|len| i64::try_from(len).ok()) {
        Some(len) if offset < len => Condition::ALWAYS,
        _ => is_filled(&term.clone().slice(offset, None)),
    }
}

/// Returns the most octets that a range can select, if that does not depend on the value.
fn range_len(start: i64, end: Option<i64>) -> Option<i64> {
    match end {
        Some(end) if (start < 0) == (end < 0) => Some(end - start),
        None if start < 0 => Some(-start),
        _ => None,
    }
}

/// For a range that counts from the end, returns its argument and the offset that this must reach.
fn counted_from_end(term: &Term) -> Option<(&Term, i64)> {
    match term {
        Term::Cased(inner, _) | Term::Hex(inner, _) | Term::Digits(inner, _) => {
            counted_from_end(inner)
        }
        Term::Slice(inner, start @ ..0, _) => Some((inner, -start - 1)),
        _ => None,
    }
}

/// Returns a term that is empty if the value has an octet at this offset, and absent otherwise.
/// It relies on a 16-bit number being absent if it has only one octet.
fn absent_without_octet(term: &Term, offset: i64) -> Term {
    let pair = Term::concat([term.clone().slice(offset, Some(offset + 1)), vec![0].into()]);
    pair.digits(Digits::new(10, 16, b"").expect("the notation is valid")).slice(0, Some(0))
}

/// A range that counts from the end has its full length only if its start is inside the value.
fn implied_by_len(term: &Term, len: usize) -> Condition {
    match term {
        Term::Cased(inner, _) => implied_by_len(inner, len),
        Term::Slice(inner, start @ ..0, end)
            if range_len(*start, *end) == i64::try_from(len).ok() =>
        {
            has_octet(inner, -start - 1)
        }
        _ => Condition::ALWAYS,
    }
}

/// Leaves out the zeros with which Kea pads a number, so that the test names the plain field.
fn equals_constant(term: &Term, octets: &[u8]) -> Condition {
    if let Term::Concat(parts) = term
        && let [Term::Constant(padding), rest] = &parts[..]
        && rest.part().is_some()
    {
        let number = octets.strip_prefix(&padding[..]);
        return number.map_or(Condition::NEVER, |number| rest.among(vec![number.to_vec()]));
    }
    term.among(vec![octets.to_vec()])
}

/// Formats only the octets that a substring needs, because a computed value has at most 255.
fn shortened(term: Term, start: i64, len: Option<i64>) -> Term {
    match term {
        Term::Cased(inner, case) => shortened(*inner, start, len).cased(case),
        Term::Hex(inner, separator) => {
            let count = |reach: i64| reach / (2 + separator.len() as i64) + 2;
            let inner = match len {
                _ if start < 0 => inner.slice(-count(-start - len.unwrap_or(0).min(0)), None),
                Some(len) => inner.slice(0, Some(count(start + len.max(0)))),
                None => *inner,
            };
            inner.hex(&separator)
        }
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::condition::Kind;
    use crate::term::{Case, Test};
    use proptest::prelude::*;

    /// Evaluates a condition for a client with this circuit ID.
    fn holds(condition: &Condition, circuit: &Term) -> bool {
        let fill = |term: &Term| term.replacing(&|_| Some(circuit.clone()));
        let any = |term: Term, relation, values: &[Vec<u8>]| {
            Condition::any(values.iter().map(|value| term.compare(relation, &value.clone().into())))
        };
        let result = condition.rewritten(&|test| {
            Some(match test {
                Condition::Exists(_) => circuit.exists(),
                Condition::Is(part, relation, values) => {
                    let fold = |value: &Vec<u8>| match part.ignores_case {
                        true => value.to_ascii_lowercase(),
                        false => value.clone(),
                    };
                    any(
                        fill(&part.clone().into()),
                        *relation,
                        &Vec::from_iter(values.iter().map(fold)),
                    )
                }
                Condition::Value(test) => match &**test {
                    (term, Test::Exists) => fill(term).exists(),
                    (term, Test::Constants(relation, values)) => any(fill(term), *relation, values),
                    (term, Test::Other(relation, other)) => {
                        fill(term).compare(*relation, &fill(other))
                    }
                },
                _ => return None,
            })
        });
        result == Condition::ALWAYS
    }

    /// `substring` as Kea's manual defines it.
    fn substring(text: &[u8], start: i32, len: Option<i32>) -> Vec<u8> {
        let all = text.len() as i32;
        let at = if start < 0 { all + start } else { start };
        let other = (at + len.unwrap_or(all)).clamp(0, all);
        match (0..all).contains(&at) {
            true => text[at.min(other) as usize..at.max(other) as usize].to_vec(),
            false => Vec::new(),
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(2000))]
        #[test]
        fn values_equal_those_of_kea(
            circuit in prop::option::of("[aB]{0,6}"),
            steps in prop::collection::vec((0..6u8, -7..7i32, prop::option::of(-7..7i32)), 1..4),
            other in "[aB]{0,3}",
        ) {
            let mut expected = circuit.clone().unwrap_or_default().into_bytes();
            let mut value = Value::of(Term::field("relay.circuit-id", Kind::Any));
            for (step, start, len) in steps {
                let own = value.expect("it is small");
                (value, expected) = match step {
                    0 => (own.concat(&Value::of("B".into()).expect("it is small")), [&expected[..], b"B"].concat()),
                    1 => (own.map(|term| term.cased(Case::Upper)), expected.to_ascii_uppercase()),
                    2 => {
                        let pairs = Vec::from_iter(expected.iter().map(|octet| format!("{octet:02x}")));
                        (own.map(|term| term.hex(b":")), pairs.join(":").into())
                    }
                    _ => (own.substring(start, len), substring(&expected, start, len)),
                };
            }
            let (value, circuit) = (value.expect("it is small"), circuit.as_deref().map_or(Term::Absent, Term::from));
            prop_assert!(holds(&value.is(&expected), &circuit));
            prop_assert_eq!(holds(&value.is(other.as_bytes()), &circuit), expected == other.as_bytes());
            let filled = value.filled_cases().filter(|(condition, _)| holds(condition, &circuit));
            let found = Vec::from_iter(filled.map(|(_, term)| term.replacing(&|_| Some(circuit.clone()))));
            prop_assert_eq!(found, Vec::from_iter((!expected.is_empty()).then(|| Term::from(expected))));
        }
    }
}
