//! Conditions about the vendor options 16 and 17.
//!
//! Both old servers write them like those about the DHCPv4 options 124 and 125, and so they are read.
//! Our DHCPv6 fields are whole options, so they become comparisons of the octets on the wire.

use super::options::field;
use crate::condition::{Condition, Part, Relation};
use server_wire::v6::OptionCode;

/// The length of the enterprise number, with which both options begin.
pub(crate) const ENTERPRISE_LEN: usize = 4;
/// The position of the first text of option 16, after its length.
const FIRST_TEXT: usize = ENTERPRISE_LEN + 2;

/// Replaces the comparisons for which `new` has another.
pub(crate) fn rewrite(old: &Condition, new: fn(&Condition) -> Option<Condition>) -> Condition {
    let each = |part: &Condition| rewrite(part, new);
    let rewritten = match old {
        Condition::All(row) => Some(Condition::all(row.iter().map(each))),
        Condition::Any(row) => Some(Condition::any(row.iter().map(each))),
        Condition::Not(inner) => Some(each(inner).not()),
        _ => new(old),
    };
    rewritten.filter(|it| it.text().is_ok()).unwrap_or_else(|| old.clone())
}

/// Translates a comparison of `option.124.ENTERPRISE`, `option.125.ENTERPRISE` or
/// `option.125.ENTERPRISE.CODE`. As in Kea, the enterprise 0 stands for any.
pub(super) fn by_enterprise(old: &Condition) -> Option<Condition> {
    let (Condition::Exists(named) | Condition::Is(Part { field: named, .. }, ..)) = old else {
        return None;
    };
    let words: Vec<&str> = named.name.split('.').collect();
    let (code, enterprise, inner) = match words[..] {
        ["option", "124", enterprise] => (OptionCode::VENDOR_CLASS, enterprise, None),
        ["option", "125", enterprise] => (OptionCode::VENDOR_OPTS, enterprise, None),
        ["option", "125", enterprise, inner] => {
            (OptionCode::VENDOR_OPTS, enterprise, Some(inner.parse::<u16>().ok()?))
        }
        _ => return None,
    };
    let exists = match enterprise.parse::<u32>().ok()? {
        0 => Condition::Exists(field("option6", code.0)),
        number => compare(code, 0, Relation::StartsWith, number.to_be_bytes().into()),
    };
    let Condition::Is(part, relation, values) = old else {
        return inner.is_none().then_some(exists);
    };
    let is_whole = (part.start, part.end, *relation) == (0, None, Relation::Among);
    let each = |value: &Vec<u8>| {
        let is_piece = match relation {
            Relation::Among => part.end == Some(part.start.saturating_add(value.len())),
            other => *other == Relation::StartsWith && part.end.is_none(),
        };
        let (start, relation, octets) = match (code, inner) {
            _ if value.is_empty() || part.ignores_case => return None,
            // A sub-option has no fixed position. Its code and length mark it.
            (_, Some(inner)) if is_whole => {
                (0, Relation::Contains, [&inner.to_be_bytes()[..], &with_length(value)?].concat())
            }
            (OptionCode::VENDOR_CLASS, _) if is_whole => {
                (ENTERPRISE_LEN, Relation::StartsWith, with_length(value)?)
            }
            (OptionCode::VENDOR_CLASS, _) if is_piece => {
                (part.start.saturating_add(FIRST_TEXT), Relation::StartsWith, value.clone())
            }
            _ => return None,
        };
        Some(compare(code, start, relation, octets))
    };
    Some(exists.and(Condition::any(values.iter().map(each).collect::<Option<Vec<_>>>()?)))
}

/// Translates Kea's class `VENDOR_CLASS_TEXT`, which stands for the first text of option 16.
pub(crate) fn by_class_name(old: &Condition) -> Option<Condition> {
    let Condition::Is(part, Relation::Among, values) = old else { return None };
    let ("option.vendor-class-identifier", [text]) = (&part.field.name[..], &values[..]) else {
        return None;
    };
    Some(compare(
        OptionCode::VENDOR_CLASS,
        ENTERPRISE_LEN,
        Relation::StartsWith,
        with_length(text)?,
    ))
}

fn compare(code: OptionCode, start: usize, relation: Relation, octets: Vec<u8>) -> Condition {
    Condition::Is(field("option6", code.0).whole().slice(start, None), relation, vec![octets])
}

fn with_length(value: &[u8]) -> Option<Vec<u8>> {
    Some([&u16::try_from(value.len()).ok()?.to_be_bytes()[..], value].concat())
}
