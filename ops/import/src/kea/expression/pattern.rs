//! The regular expressions of `match`, as far as they are plain text.

use super::Answer;
use super::value::Value;
use crate::condition::{Condition, Relation};

const NOT_PLAIN: &str = "Leasehold has no regular expressions, and this one is more than plain \
    text with `.*` at its ends and `|` between alternatives.";

/// Returns the condition that an ECMAScript pattern matches the whole value.
pub(super) fn matches(pattern: &str, value: &Value) -> Answer<Condition> {
    let each = pattern.split('|').map(|alternative| plain(alternative, value).ok_or(NOT_PLAIN));
    Ok(Condition::any(each.collect::<Result<Vec<_>, _>>()?))
}

fn plain(pattern: &str, value: &Value) -> Option<Condition> {
    let pattern = pattern.strip_prefix('^').unwrap_or(pattern);
    let (has_head, mut rest) =
        pattern.strip_prefix(".*").map_or((false, pattern), |rest| (true, rest));
    let mut text = Vec::new();
    while !matches!(rest, "" | "$" | ".*" | ".*$") {
        let (octet, len) = match rest.as_bytes() {
            [b'\\', octet, ..] if octet.is_ascii_punctuation() => (octet, 2),
            [octet @ b' '..=b'~', ..] if !br"\^$.*+?()[]{}".contains(octet) => (octet, 1),
            _ => return None,
        };
        text.push(*octet);
        rest = &rest[len..];
    }
    let test = match (has_head, rest.starts_with(".*")) {
        (false, false) => return Some(value.is(&text)),
        _ if text.is_empty() => Condition::ALWAYS,
        (false, true) => value.has(Relation::StartsWith, &text),
        (true, false) => value.has(Relation::EndsWith, &text),
        (true, true) => value.has(Relation::Contains, &text),
    };
    // A dot does not match a line break.
    let breaks = [b"\n", b"\r"].map(|octet| value.has(Relation::Contains, octet).not());
    Some(test.and(Condition::all(breaks)))
}
