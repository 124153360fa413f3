//! Values that the server computes from a message (docs/reference/values.md).
//!
//! Every importer translates its expressions into a [`Term`]. The constructors fold constants and
//! simplify ranges, so equal values usually have equal terms.

mod compare;
#[cfg(test)]
mod tests;
mod text;

pub(crate) use compare::Test;

use crate::condition::{Field, Kind, Part};

/// No field is this long, so larger offsets are equivalent to it.
const OFFSET_MAX: i64 = i16::MAX as i64;

/// A byte string, or nothing if the message lacks one of its fields.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Term {
    Absent,
    Constant(Vec<u8>),
    Field(Field),
    /// The leased address. It is valid only in options, boot fields and DNS names.
    Address,
    /// The octets from one offset up to another. Negative offsets count from the end.
    Slice(Box<Term>, i64, Option<i64>),
    Concat(Vec<Term>),
    First(Vec<Term>),
    /// Pairs of hexadecimal digits, and their separator.
    Hex(Box<Term>, Vec<u8>),
    Digits(Box<Term>, Digits),
    Cased(Box<Term>, Case),
}

/// The notation of numbers without leading zeros.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Digits {
    base: u8,
    bits: u8,
    separator: Vec<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Case {
    Lower,
    Upper,
}

impl Digits {
    /// Returns `None` unless the base is 2 to 16 and a number has 8, 16 or 32 bits.
    pub(crate) fn new(base: u8, bits: u8, separator: &[u8]) -> Option<Digits> {
        let is_valid = (2..=16).contains(&base) && matches!(bits, 8 | 16 | 32);
        is_valid.then(|| Digits { base, bits, separator: separator.to_vec() })
    }

    pub(crate) fn is_hexadecimal_octets(&self) -> bool {
        (self.base, self.bits) == (16, 8)
    }

    fn write(&self, octets: &[u8]) -> Option<Vec<u8>> {
        let (width, base) = (usize::from(self.bits / 8), u32::from(self.base));
        let numbers = octets.chunks(width).map(|chunk| {
            let number = chunk.iter().fold(0, |number, octet| number << 8 | u32::from(*octet));
            let quotients = std::iter::successors(Some(number), |rest| {
                Some(rest / base).filter(|quotient| *quotient > 0)
            });
            let mut digits: Vec<u8> =
                quotients.map(|rest| b"0123456789abcdef"[(rest % base) as usize]).collect();
            digits.reverse();
            digits
        });
        let text = numbers.collect::<Vec<_>>().join(&self.separator[..]);
        octets.len().is_multiple_of(width).then_some(text)
    }
}

impl Case {
    fn convert(self, octets: &[u8]) -> Vec<u8> {
        match self {
            Case::Lower => octets.to_ascii_lowercase(),
            Case::Upper => octets.to_ascii_uppercase(),
        }
    }
}

impl From<Vec<u8>> for Term {
    fn from(octets: Vec<u8>) -> Term {
        Term::Constant(octets)
    }
}

impl From<&str> for Term {
    fn from(text: &str) -> Term {
        Term::Constant(text.into())
    }
}

/// A part that ignores case becomes lower case.
impl From<Part> for Term {
    fn from(part: Part) -> Term {
        let offset = |offset| i64::try_from(offset).unwrap_or(OFFSET_MAX);
        let term = Term::Field(part.field).slice(offset(part.start), part.end.map(offset));
        if part.ignores_case { term.cased(Case::Lower) } else { term }
    }
}

impl Term {
    pub(crate) fn field(name: impl Into<String>, kind: Kind) -> Term {
        Term::Field(Field::new(name, kind))
    }

    pub(crate) fn concat(parts: impl IntoIterator<Item = Term>) -> Term {
        let mut row: Vec<Term> = Vec::new();
        let parts = parts.into_iter().flat_map(|part| match part {
            Term::Concat(inner) => inner,
            other => vec![other],
        });
        for part in parts {
            match (row.last_mut(), part) {
                (_, Term::Absent) => return Term::Absent,
                (Some(Term::Constant(before)), Term::Constant(more)) => before.extend(more),
                (_, Term::Constant(octets)) if octets.is_empty() => {}
                (_, part) => row.push(part),
            }
        }
        match row.len() {
            0 => Term::Constant(Vec::new()),
            1 => row.remove(0),
            _ => Term::Concat(row),
        }
    }

    /// Returns the first choice that is not absent.
    pub(crate) fn first(choices: impl IntoIterator<Item = Term>) -> Term {
        let mut row: Vec<Term> = Vec::new();
        let choices = choices.into_iter().flat_map(|choice| match choice {
            Term::First(inner) => inner,
            other => vec![other],
        });
        for choice in choices.filter(|choice| *choice != Term::Absent) {
            let is_last = choice.fixed_len().is_some();
            row.push(choice);
            if is_last {
                break;
            }
        }
        match row.len() {
            0 => Term::Absent,
            1 => row.remove(0),
            _ => Term::First(row),
        }
    }

    /// Returns the octets from `start` up to `end`. Negative offsets count from the end.
    pub(crate) fn slice(self, start: i64, end: Option<i64>) -> Term {
        let start = start.clamp(-OFFSET_MAX, OFFSET_MAX);
        let end = end.filter(|end| *end < OFFSET_MAX).map(|end| end.max(-OFFSET_MAX));
        if let Some(len) = self.fixed_len().and_then(|len| i64::try_from(len).ok()) {
            let resolve = |at: i64| if at < 0 { (len + at).max(0) } else { at.min(len) };
            let (from, to) = (resolve(start), end.map_or(len, resolve));
            match self {
                _ if from >= to => return Term::Constant(Vec::new()),
                _ if (from, to) == (0, len) => return self,
                Term::Constant(octets) => {
                    return octets[from as usize..to as usize].to_vec().into();
                }
                _ if (from, Some(to)) != (start, end) => return self.slice(from, Some(to)),
                _ => {}
            }
        }
        let is_forward = |start: i64, end: Option<i64>| start >= 0 && end.is_none_or(|at| at >= 0);
        let end = if is_forward(start, end) { end.map(|end| end.max(start)) } else { end };
        match self {
            _ if (start, end) == (0, None) => self,
            Term::Absent => self,
            Term::Cased(inner, case) => inner.slice(start, end).cased(case),
            Term::Slice(inner, from, to) if is_forward(from, to) && is_forward(start, end) => {
                let ends = [to, end.map(|end| from + end)];
                inner.slice(from + start, ends.into_iter().flatten().min())
            }
            Term::Slice(_, from @ ..0, None) if start == 0 && end >= Some(-from) => self,
            Term::Concat(mut parts) if is_forward(start, end) => {
                let rest = parts.split_off(1);
                let (head, rest) = (Term::concat(parts), Term::concat(rest));
                let Some(len) = head.fixed_len().and_then(|len| i64::try_from(len).ok()) else {
                    return Term::Slice(Box::new(Term::concat([head, rest])), start, end);
                };
                let shifted = |at: i64| (at - len).max(0);
                Term::concat([head.slice(start, end), rest.slice(shifted(start), end.map(shifted))])
            }
            // A client always has a hardware address, although it may be empty.
            Term::Field(field) if field.name == "chaddr" && end == Some(start) => Vec::new().into(),
            other => Term::Slice(Box::new(other), start, end),
        }
    }

    /// Returns two lowercase hexadecimal digits for each octet.
    pub(crate) fn hex(self, separator: &[u8]) -> Term {
        match self {
            Term::Absent => self,
            Term::Constant(octets) => {
                let pairs = octets.iter().map(|octet| format!("{octet:02x}").into_bytes());
                pairs.collect::<Vec<_>>().join(separator).into()
            }
            other => Term::Hex(Box::new(other), separator.to_vec()),
        }
    }

    pub(crate) fn digits(self, notation: Digits) -> Term {
        match self {
            Term::Absent => self,
            Term::Constant(octets) => notation.write(&octets).map_or(Term::Absent, Term::Constant),
            other => Term::Digits(Box::new(other), notation),
        }
    }

    pub(crate) fn cased(self, case: Case) -> Term {
        match self {
            Term::Absent => self,
            Term::Constant(octets) => case.convert(&octets).into(),
            Term::Cased(inner, _) => Term::Cased(inner, case),
            other => Term::Cased(Box::new(other), case),
        }
    }

    pub(crate) fn constant(&self) -> Option<&[u8]> {
        match self {
            Term::Constant(octets) => Some(octets),
            _ => None,
        }
    }

    /// Returns the length of a value that is always present and always has the same length.
    pub(crate) fn fixed_len(&self) -> Option<usize> {
        match self {
            Term::Constant(octets) => Some(octets.len()),
            Term::Field(field) => match &field.name[..] {
                "htype" | "hlen" | "hops" => Some(1),
                "secs" | "flags" => Some(2),
                "xid" | "ciaddr" | "giaddr" => Some(4),
                _ => None,
            },
            Term::Slice(inner, start @ 0.., Some(end)) => {
                let end = usize::try_from(*end).ok()?.min(inner.fixed_len()?);
                Some(end.saturating_sub(usize::try_from(*start).ok()?))
            }
            Term::Concat(parts) => parts.iter().map(Term::fixed_len).sum(),
            Term::Cased(inner, _) => inner.fixed_len(),
            _ => None,
        }
    }

    fn arguments(&self) -> &[Term] {
        match self {
            Term::Absent | Term::Constant(_) | Term::Field(_) | Term::Address => &[],
            Term::Concat(row) | Term::First(row) => row,
            Term::Slice(inner, ..)
            | Term::Hex(inner, _)
            | Term::Digits(inner, _)
            | Term::Cased(inner, _) => std::slice::from_ref(inner),
        }
    }

    /// True if the predicate holds for this term or for one inside it.
    pub(crate) fn contains(&self, predicate: &dyn Fn(&Term) -> bool) -> bool {
        predicate(self) || self.arguments().iter().any(|inner| inner.contains(predicate))
    }

    /// Returns the fields that it reads.
    pub(crate) fn fields(&self) -> Vec<&Field> {
        match self {
            Term::Field(field) => vec![field],
            _ => self.arguments().iter().flat_map(Term::fields).collect(),
        }
    }

    /// Returns the fields and constants whose octets can appear in the result, other than as digits.
    pub(crate) fn verbatim(&self) -> Vec<Term> {
        match self {
            Term::Constant(_) | Term::Field(_) | Term::Address => vec![self.clone()],
            Term::Hex(_, separator) | Term::Digits(_, Digits { separator, .. }) => {
                vec![separator.clone().into()]
            }
            _ => self.arguments().iter().flat_map(Term::verbatim).collect(),
        }
    }

    /// True if the predicate holds for all fields that it reads.
    pub(crate) fn reads_only(&self, predicate: &dyn Fn(&Field) -> bool) -> bool {
        self.fields().into_iter().all(predicate)
    }

    /// Replaces the fields for which `new` has a term, and folds the result.
    pub(crate) fn replacing(&self, new: &dyn Fn(&Field) -> Option<Term>) -> Term {
        let each = |inner: &Term| inner.replacing(new);
        match self {
            Term::Field(field) => new(field).unwrap_or_else(|| self.clone()),
            Term::Absent | Term::Constant(_) | Term::Address => self.clone(),
            Term::Slice(inner, start, end) => each(inner).slice(*start, *end),
            Term::Concat(parts) => Term::concat(parts.iter().map(each)),
            Term::First(choices) => Term::first(choices.iter().map(each)),
            Term::Hex(inner, separator) => each(inner).hex(separator),
            Term::Digits(inner, notation) => each(inner).digits(notation.clone()),
            Term::Cased(inner, case) => each(inner).cased(*case),
        }
    }
}
