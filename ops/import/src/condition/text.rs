//! The text of conditions.

use super::{Condition, Kind, Part, Relation};
use ops_config::limits::{EXPRESSION_DEPTH_MAX, EXPRESSION_LEN_MAX, EXPRESSION_QUESTIONS_MAX};
use std::net::{Ipv4Addr, Ipv6Addr};

impl Condition {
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
            Condition::Value(test) => text.push_str(&test.1.text(&test.0)?),
            Condition::Known => text.push_str("known"),
            Condition::Nobody => text.push_str("hlen > 255"),
            Condition::Is(part, relation, values) => {
                let literal = |value: &Vec<u8>| match relation {
                    Relation::Among => part.literal(value),
                    _ => Ok(octets(value)),
                };
                let literals = values.iter().map(literal).collect::<Result<Vec<_>, _>>()?;
                text.push_str(&comparison(&part.text()?, *relation, literals));
            }
        }
        Ok(())
    }
}

/// Returns the text of a comparison.
pub(crate) fn comparison(left: &str, relation: Relation, literals: Vec<String>) -> String {
    match (relation, &literals[..]) {
        (Relation::Among, [literal]) => format!("{left} = {literal}"),
        (Relation::Among, _) => format!("{left} in [{}]", literals.join(", ")),
        (Relation::StartsWith, _) => format!("{left} starts-with {}", literals.concat()),
        (Relation::EndsWith, _) => format!("{left} ends-with {}", literals.concat()),
        (Relation::Contains, _) => format!("{left} contains {}", literals.concat()),
    }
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
pub(crate) fn octets(value: &[u8]) -> String {
    let is_text = value.iter().all(|octet| (0x20..0x7f).contains(octet));
    match is_text {
        true => quoted(value),
        false => format!("0x{}", pairs(value).replace(':', "")),
    }
}

pub(crate) fn quoted(text: &[u8]) -> String {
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
