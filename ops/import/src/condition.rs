//! Conditions for clients, and their text in the language of docs/reference/classes.md.

use crate::prefix::Prefix;
use ops_config::limits::{EXPRESSION_DEPTH_MAX, EXPRESSION_LEN_MAX, EXPRESSION_QUESTIONS_MAX};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, Ipv6Addr};

/// A condition for a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
    All(Vec<Condition>),
    Any(Vec<Condition>),
    Not(Box<Condition>),
    Exists(Field),
    Is(Part, Relation, Vec<Vec<u8>>),
    Member(String),
    /// The client is a host.
    Known,
    /// True for no client. Only hosts that name the class are in it.
    Nobody,
}

/// The comparison of a field with values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Relation {
    /// The field is one of the values.
    Among,
    /// The field starts or ends with the value, or contains it.
    StartsWith,
    EndsWith,
    Contains,
}

/// A field of the message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Field {
    /// Its name in the language.
    pub(crate) name: String,
    pub(crate) kind: Kind,
}

/// The form of a field's values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Number,
    Address,
    Address6,
    Octets,
    /// Text, or octets if it is not printable.
    Any,
}

/// Some octets of a field.
#[derive(Clone, Debug, PartialEq, Eq)]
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
        let each = |part: &Condition| part.replacing(classes, depth);
        match self {
            Condition::All(row) => Condition::all(row.iter().map(each)),
            Condition::Any(row) => Condition::any(row.iter().map(each)),
            Condition::Not(inner) => each(inner).not(),
            Condition::Member(name) => {
                match classes.get(name).filter(|it| depth < 2 && it.text().is_ok()) {
                    Some(Condition::Nobody) => Condition::NEVER,
                    Some(own) => own.replacing(classes, depth + 1),
                    None => self.clone(),
                }
            }
            other => other.clone(),
        }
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

    /// Returns the expression.
    ///
    /// # Errors
    /// The language has no expression for it, or it would be too long.
    pub(crate) fn text(&self) -> Result<String, String> {
        let mut text = String::new();
        let (depth, questions) = self.size();
        if depth > EXPRESSION_DEPTH_MAX || questions > EXPRESSION_QUESTIONS_MAX {
            return Err("The condition is too complex for a single expression.".to_owned());
        }
        self.write(&mut text, false)?;
        match text.len() > EXPRESSION_LEN_MAX {
            true => Err("The condition is too long for a single expression.".to_owned()),
            false => Ok(text),
        }
    }

    /// Returns the depth and the number of comparisons.
    pub(crate) fn size(&self) -> (usize, usize) {
        let row = match self {
            Condition::All(row) | Condition::Any(row) => &row[..],
            Condition::Not(inner) => std::slice::from_ref(&**inner),
            _ => return (1, 1),
        };
        let sizes = row.iter().map(Condition::size);
        let (depth, questions) = sizes
            .fold((0, 0), |(depth, questions), (inner, more)| (inner.max(depth), questions + more));
        (depth + 1, questions)
    }

    fn write(&self, text: &mut String, is_inside: bool) -> Result<(), String> {
        let mut row = |word: &str, conditions: &[Condition], is_bound: bool| {
            let parentheses = is_bound && conditions.len() > 1;
            text.push_str(if parentheses { "(" } else { "" });
            for (position, condition) in conditions.iter().enumerate() {
                text.push_str(if position > 0 { word } else { "" });
                condition.write(text, conditions.len() > 1 || is_inside)?;
            }
            text.push_str(if parentheses { ")" } else { "" });
            Ok(())
        };
        match self {
            Condition::All(conditions) if conditions.is_empty() => text.push_str("hlen <= 255"),
            Condition::Any(conditions) if conditions.is_empty() => text.push_str("hlen > 255"),
            Condition::All(conditions) => return row(" and ", conditions, is_inside),
            Condition::Any(conditions) => return row(" or ", conditions, is_inside),
            Condition::Not(inner) => match &**inner {
                Condition::Is(part, Relation::Among, values) if values.len() == 1 => {
                    text.push_str(&format!("{} != {}", part.text()?, part.literal(&values[0])?));
                }
                inner => {
                    text.push_str("not ");
                    inner.write(text, true)?;
                }
            },
            Condition::Exists(field) => text.push_str(&format!("exists {}", field.name)),
            Condition::Member(name) => {
                text.push_str(&format!("member {}", quoted(name.as_bytes())))
            }
            Condition::Known => text.push_str("known"),
            Condition::Nobody => text.push_str("hlen > 255"),
            Condition::Is(part, relation, values) => {
                let literal = |value: &Vec<u8>| match relation {
                    Relation::Among => part.literal(value),
                    _ => Ok(octets(value)),
                };
                let literals = values.iter().map(literal).collect::<Result<Vec<_>, _>>()?;
                let relation = match relation {
                    Relation::Among if literals.len() == 1 => "=",
                    Relation::Among => "in",
                    Relation::StartsWith => "starts-with",
                    Relation::EndsWith => "ends-with",
                    Relation::Contains => "contains",
                };
                let literals = match &literals[..] {
                    [literal] => literal.clone(),
                    _ => format!("[{}]", literals.join(", ")),
                };
                text.push_str(&format!("{} {relation} {literals}", part.text()?));
            }
        }
        Ok(())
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

impl Part {
    fn text(&self) -> Result<String, String> {
        let field = &self.field.name;
        let highest = u16::MAX.into();
        if self.start > highest || self.end.is_some_and(|end| end > highest) {
            return Err("The offset is beyond the maximum message size.".to_owned());
        }
        let case = if self.ignores_case { " ignoring-case" } else { "" };
        Ok(match (self.start, self.end) {
            (0, None) => format!("{field}{case}"),
            (start, None) => format!("{field}[{start}..]{case}"),
            (start, Some(end)) => format!("{field}[{start}..{end}]{case}"),
        })
    }

    fn literal(&self, value: &[u8]) -> Result<String, String> {
        let is_whole = self.start == 0 && self.end.is_none();
        match (self.field.kind, <[u8; 4]>::try_from(value)) {
            (Kind::Number, _) if is_whole => {
                let too_large =
                    || "The value is too large for the field that it is compared with.".to_owned();
                let value = value.iter().try_fold(0u32, |number, octet| {
                    number.checked_mul(256).map(|number| number + u32::from(*octet))
                });
                value.map(|number| number.to_string()).ok_or_else(too_large)
            }
            (Kind::Address, Ok(octets)) if is_whole => Ok(Ipv4Addr::from(octets).to_string()),
            (Kind::Address, Err(_)) if is_whole => {
                Err("An IPv4 address must be four octets long.".to_owned())
            }
            (Kind::Address6, _) if is_whole => <[u8; 16]>::try_from(value)
                .map(|octets| Ipv6Addr::from(octets).to_string())
                .map_err(|_| "An IPv6 address must be 16 octets long.".to_owned()),
            (Kind::Octets, _) if value.len() > 1 => Ok(pairs(value)),
            (Kind::Octets, _) if value.len() == 1 => Ok(format!("0x{}", pairs(value))),
            _ => Ok(octets(value)),
        }
    }
}

/// Returns octets in the form `00:16:3e`.
fn pairs(value: &[u8]) -> String {
    value.iter().map(|octet| format!("{octet:02x}")).collect::<Vec<_>>().join(":")
}

/// Returns text in quotes if it is printable, or else octets.
fn octets(value: &[u8]) -> String {
    let is_text = value.iter().all(|octet| (0x20..0x7f).contains(octet));
    match is_text {
        true => quoted(value),
        false => format!("0x{}", pairs(value).replace(':', "")),
    }
}

fn quoted(text: &[u8]) -> String {
    let mut quoted = String::from('"');
    for octet in text {
        match octet {
            b'"' | b'\\' => quoted.extend(['\\', char::from(*octet)]),
            0x20..0x7f => quoted.push(char::from(*octet)),
            octet => quoted.push_str(&format!("\\x{octet:02x}")),
        }
    }
    quoted.push('"');
    quoted
}
