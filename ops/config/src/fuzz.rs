//! The fuzz targets of this crate. Each panics if a check fails, and returns true if the input is
//! valid.

use crate::expression::{Names, parse_value};
use crate::network::definitions::Definitions;
use replication_ledger::{
    ClassFamily, Condition, FAILS, Field, FieldBuffer, Fields, HOLDS, Operation, Value,
};
use server_rules::holds;
use server_wire::{Header, Message, MessageWriter, Op};

/// A name, and a check that returns false if the octets cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the name of their corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[("expression", expression), ("value", value)];

/// The octets before the options: the header and the cookie (RFC 2131 section 2).
const OPTIONS_AT: usize = 240;

/// Parses the expression of a class, up to the first octet that is zero, and evaluates it for the
/// options after it. It is either refused, or all its steps lead forward and the result is the same
/// twice.
pub(crate) fn expression(octets: &[u8]) -> bool {
    let text_len = octets.iter().position(|octet| *octet == 0).unwrap_or(octets.len());
    let (text, rest) = octets.split_at(text_len);
    let Some(condition) = std::str::from_utf8(text).ok().and_then(condition) else { return false };
    for (place, step) in condition.steps.iter().enumerate() {
        for way in [step.yes, step.no] {
            let forward = usize::from(way) > place && usize::from(way) < condition.steps.len();
            assert!(forward || [HOLDS, FAILS].contains(&way), "{place} to {way}");
        }
    }
    let mut datagram = Vec::new();
    let mut writer = MessageWriter::new(&mut datagram, 1500);
    writer.header(&Header::new(Op::BootRequest));
    writer.finish();
    datagram.truncate(OPTIONS_AT);
    datagram.extend(rest.get(1..).unwrap_or_default());
    if let Ok(message) = Message::decode(&datagram) {
        assert_eq!(holds(&condition, &message), holds(&condition, &message));
    }
    true
}

/// Parses a value, up to the first octet that is zero, and evaluates it with the octets after that as
/// every field. The parser must accept only values that the evaluator can finish.
pub(crate) fn value(octets: &[u8]) -> bool {
    let mut parts = octets.splitn(2, |octet| *octet == 0);
    let Ok(text) = std::str::from_utf8(parts.next().unwrap_or_default()) else { return false };
    let definitions = Definitions::default();
    let names = Names::of_fields(&definitions, ClassFamily::All);
    let Ok(value) = parse_value(text, names, true) else { return false };
    let _ = value.evaluate(&EveryField(parts.next().unwrap_or_default()));
    // Without any octets, no result is too long or ends within a number.
    let emptied = value.operations.into_iter().map(|operation| match operation {
        Operation::Constant(_) => Operation::Constant(Default::default()),
        other => other,
    });
    let result = Value { operations: emptied.collect() }.evaluate(&EveryField(&[]));
    assert!(result.is_some_and(|result| result.is_empty()), "{text}");
    true
}

/// A message in which all fields have the same octets.
struct EveryField<'a>(&'a [u8]);

impl Fields for EveryField<'_> {
    fn get<'s>(&'s self, _: Field, _: &'s mut FieldBuffer) -> Option<&'s [u8]> {
        Some(self.0)
    }
}

/// Parses an expression after two other classes.
fn condition(text: &str) -> Option<Condition> {
    let class = |name, text: &str| {
        let text = toml::Value::from(text);
        format!("[[class]]\nname = \"{name}\"\nmatch = {text}\n")
    };
    let others = ["first", "second"].map(|name| class(name, "option.host-name = \"a\""));
    let file = others.concat() + &class("third", text);
    let mut settings = crate::network("network.toml", &file).ok()?;
    settings.classes.pop().map(|class| class.condition)
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;
