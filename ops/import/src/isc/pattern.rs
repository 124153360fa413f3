//! Regular expressions (`~=` and `~~`) that only test the start, the end or a part of a value.
//!
//! dhcpd passes the value and the pattern to the C library, so both end at their first NUL octet.

use crate::condition::{Condition, Field, Part, Relation};
use crate::term::{Case, Term};
use server_wire::{Format, OptionCode};

const NO_PATTERNS: &str = "Leasehold expressions do not support regular expressions. Use \
    `starts-with`, `ends-with` or `contains`, or compare the field with a list of values.";
const STOPS_AT_NUL: &str = "dhcpd's `~=` and `~~` search a value only up to its first NUL octet, \
    but the imported `contains` or `ends-with` searches all of it. If this option is binary, \
    clients that dhcpd did not match may now match. In that case, compare a range of octets \
    instead. If the option is always text, no change is needed.";

/// Returns the condition that a value matches a pattern, and advice if it is not exact.
///
/// # Errors
/// Our language has no equivalent. The text has the reason.
pub(super) fn translate(
    value: &Term,
    pattern: &Term,
    ignores_case: bool,
) -> Result<(Condition, Option<&'static str>), String> {
    let pattern = pattern.constant().ok_or(NO_PATTERNS)?;
    let pattern = pattern.split(|octet| *octet == 0).next().unwrap_or_default();
    let at_start = pattern.starts_with(b"^");
    let text = pattern.strip_prefix(b"^").unwrap_or(pattern);
    let at_end = text.ends_with(b"$");
    let text = text.strip_suffix(b"$").unwrap_or(text);
    if text.is_empty() || text.iter().any(|octet| b"^$.[]()|*+?{}\\".contains(octet)) {
        return Err(NO_PATTERNS.to_owned());
    }
    let part = value.part().map(|part| Part { ignores_case, ..part });
    let compare = |relation, octets: &[u8]| match &part {
        Some(part) => Condition::Is(part.clone(), relation, vec![octets.into()]),
        None if ignores_case => {
            let lower = |term: Term| term.cased(Case::Lower);
            lower(value.clone()).compare(relation, &lower(octets.to_vec().into()))
        }
        None => value.compare(relation, &octets.to_vec().into()),
    };
    let search = if at_start { Relation::StartsWith } else { Relation::Contains };
    let up_to_end = if at_start { Relation::Among } else { Relation::EndsWith };
    let is_text = value.verbatim().iter().all(|source| match source {
        Term::Field(field) => is_text_option(field),
        other => other.constant().is_some_and(|octets| !octets.contains(&0)),
    });
    let condition = match (at_end, is_text) {
        (false, _) => compare(search, text),
        // The server itself ignores NUL octets at the end of a text option.
        (true, true) => compare(up_to_end, text),
        (true, false) => compare(up_to_end, text).or(compare(search, &[text, b"\0"].concat())),
    };
    // User classes are text too, but may have length octets. These are never zero (RFC 3004).
    let is_exact =
        at_start || is_text || part.is_some_and(|part| part.field.name == "option.user-class");
    Ok((condition, (!is_exact).then_some(STOPS_AT_NUL)))
}

/// True for the standard DHCPv4 options that can have NUL octets only at their end.
fn is_text_option(field: &Field) -> bool {
    let code = field.name.strip_prefix("option.").and_then(OptionCode::by_name);
    code.and_then(OptionCode::definition).is_some_and(|known| known.format == Format::Text)
}
