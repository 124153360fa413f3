//! Options with a structure that only servers send: the text form of their values in the
//! configuration and on the screen.
//!
//! If a client sends one of them, it has no meaning, so received ones are not checked.

use super::o119_domain_search;
use crate::reader::Reader;
use std::net::Ipv4Addr;

/// The text form of one option's value.
#[derive(Debug)]
pub(crate) struct Structure {
    /// A description of the expected text for error messages, with its article.
    pub(crate) wanted: &'static str,
    /// True if the value has several texts.
    pub(crate) is_list: bool,
    /// Returns the texts of a value. `None` if it does not have this structure.
    pub(crate) read: fn(&[u8]) -> Option<Vec<String>>,
    /// Appends the octets of the text at this position of the list. `None` if the text is not
    /// valid.
    pub(crate) write: fn(usize, &str, &mut Vec<u8>) -> Option<()>,
}

/// Calls `part` until the value is read. `None` if it ends within a part, or is empty.
pub(crate) fn parts(
    value: &[u8],
    mut part: impl FnMut(&mut Reader<'_>) -> Option<String>,
) -> Option<Vec<String>> {
    let mut reader = Reader::new(value);
    let mut texts = vec![part(&mut reader)?];
    while !reader.is_empty() {
        texts.push(part(&mut reader)?);
    }
    Some(texts)
}

/// Returns the addresses in these octets, separated by spaces. `None` if there are none.
pub(crate) fn addresses(octets: &[u8]) -> Option<String> {
    let (list, rest) = octets.as_chunks::<4>();
    if list.is_empty() || !rest.is_empty() {
        return None;
    }
    let texts: Vec<String> = list.iter().map(|each| Ipv4Addr::from(*each).to_string()).collect();
    Some(texts.join(" "))
}

/// Appends the addresses of a text, at least one.
pub(crate) fn push_addresses<'t>(
    mut words: impl Iterator<Item = &'t str>,
    out: &mut Vec<u8>,
) -> Option<()> {
    let first: Ipv4Addr = words.next()?.parse().ok()?;
    out.extend(first.octets());
    words.try_for_each(|word| {
        out.extend(word.parse::<Ipv4Addr>().ok()?.octets());
        Some(())
    })
}

/// Returns the domain names in these octets, separated by spaces. `None` if there are none.
pub(crate) fn names(octets: &[u8]) -> Option<String> {
    Some(o119_domain_search::decode(octets).ok()?.join(" "))
}

/// Returns the domain name in these octets, if there is exactly one.
pub(crate) fn single_name(octets: &[u8]) -> Option<String> {
    let mut names = o119_domain_search::decode(octets).ok()?;
    let name = names.pop().filter(|name| !name.is_empty())?;
    names.is_empty().then_some(name)
}

/// Adds the final dot to a name that would otherwise be parsed as an IPv4 address.
pub(crate) fn disambiguate_name(name: String) -> String {
    if name.parse::<Ipv4Addr>().is_ok() { name + "." } else { name }
}

/// Writes the characters that an option accepts only in escaped form as `\DDD`.
pub(crate) fn escape_in_name(name: &str, needs_escape: fn(char) -> bool) -> String {
    let text = |c| if needs_escape(c) { format!("\\{:03}", u32::from(c)) } else { c.to_string() };
    name.chars().map(text).collect()
}

/// Appends the result of `write`, after its length in one octet.
pub(crate) fn push_counted(
    out: &mut Vec<u8>,
    write: impl FnOnce(&mut Vec<u8>) -> Option<()>,
) -> Option<()> {
    let mut octets = Vec::new();
    write(&mut octets)?;
    out.push(u8::try_from(octets.len()).ok()?);
    out.extend(octets);
    Some(())
}

/// Returns the words of a text that must have exactly `N`.
pub(crate) fn exactly<const N: usize>(text: &str) -> Option<[&str; N]> {
    text.split_whitespace().collect::<Vec<_>>().try_into().ok()
}

/// Parses a number, decimal or hexadecimal after `0x`.
pub(crate) fn number(text: &str) -> Option<u32> {
    match text.strip_prefix("0x") {
        Some(digits) => u32::from_str_radix(digits, 16).ok(),
        None => text.parse().ok(),
    }
}

#[cfg(test)]
mod tests;
