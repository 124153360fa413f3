//! Conditions for clients, and their text in the language of docs/reference/classes.md.

use ops_config::limits::{EXPRESSION_DEPTH_MAX, EXPRESSION_LEN_MAX, EXPRESSION_QUESTIONS_MAX};
use std::net::Ipv4Addr;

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
}

impl Field {
    pub(crate) fn new(name: impl Into<String>, kind: Kind) -> Field {
        Field { name: name.into(), kind }
    }

    pub(crate) fn whole(self) -> Part {
        Part { field: self, start: 0, end: None }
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
        Part { field: self.field.clone(), start: from, end }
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
    pub(crate) fn not(self) -> Condition {
        match self {
            Condition::Not(inner) => *inner,
            other => Condition::Not(Box::new(other)),
        }
    }

    /// Returns the condition that is true if both are.
    pub(crate) fn and(self, other: Condition) -> Condition {
        let mut all = Vec::new();
        for condition in [self, other] {
            match condition {
                Condition::All(conditions) => all.extend(conditions),
                condition => all.push(condition),
            }
        }
        Condition::All(all)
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
            return Err("It is too large for one expression.".to_owned());
        }
        self.write(&mut text, false)?;
        match text.len() > EXPRESSION_LEN_MAX {
            true => Err("It is too long for one expression.".to_owned()),
            false => Ok(text),
        }
    }

    /// Returns the depth and the number of comparisons.
    fn size(&self) -> (usize, usize) {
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

impl Part {
    fn text(&self) -> Result<String, String> {
        let field = &self.field.name;
        let highest = u16::MAX.into();
        if self.start > highest || self.end.is_some_and(|end| end > highest) {
            return Err("No message is so long.".to_owned());
        }
        Ok(match (self.start, self.end) {
            (0, None) => field.clone(),
            (start, None) => format!("{field}[{start}..]"),
            (start, Some(end)) => format!("{field}[{start}..{end}]"),
        })
    }

    fn literal(&self, value: &[u8]) -> Result<String, String> {
        let is_whole = self.start == 0 && self.end.is_none();
        match (self.field.kind, <[u8; 4]>::try_from(value)) {
            (Kind::Number, _) if is_whole => {
                let too_large = || "The field has no such value.".to_owned();
                let value = value.iter().try_fold(0u32, |number, octet| {
                    number.checked_mul(256).map(|number| number + u32::from(*octet))
                });
                value.map(|number| number.to_string()).ok_or_else(too_large)
            }
            (Kind::Address, Ok(octets)) if is_whole => Ok(Ipv4Addr::from(octets).to_string()),
            (Kind::Address, Err(_)) if is_whole => Err("An address has four octets.".to_owned()),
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
