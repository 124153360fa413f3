//! `dhcp-userclass` as an identifier of subscribers.
//!
//! dnsmasq searches the user class for each line's text, which no index can do. A key is exact for
//! the clients that send one of the configured texts, and the review names the others.

use super::identities::{Identifier, IdentifierLines, Identity};
use crate::limits::{HOST_TAG_CLASSES_MAX, KEPT_CLASSES_MAX};
use crate::report::{FileLine, ImportReport};
use crate::subscribers::name_stem;
use std::collections::{BTreeMap, BTreeSet};

const WHOLE_TEXT: &str = "There are too many `dhcp-userclass` lines for classes, so this line and \
    the others now match only a client whose whole user class is one of their texts. dnsmasq also \
    matched a client that sends a longer text, or several user classes. Add such a client's value \
    to the subscriber's `key` in hosts.jsonl, and to the `match` of its pools.";

/// Returns the place and text of the user classes among a tag's lines.
fn texts(lines: &[(FileLine, Identifier, Vec<u8>)]) -> impl Iterator<Item = (&FileLine, &[u8])> {
    let own = lines.iter().filter(|(_, kind, _)| *kind == Identifier::UserClass);
    own.map(|(place, _, text)| (place, &text[..]))
}

/// Removes the tags that user classes set, unless they are many, or numbered like subscribers.
pub(super) fn remove_if_few(tags: &mut IdentifierLines) {
    let mut series: BTreeMap<String, usize> = BTreeMap::new();
    for (tag, _) in tags.iter().filter(|(_, lines)| texts(lines).next().is_some()) {
        *series.entry(name_stem(tag)).or_default() += 1;
    }
    if tags.values().flat_map(|lines| texts(lines)).count() <= KEPT_CLASSES_MAX
        && series.values().all(|len| *len <= HOST_TAG_CLASSES_MAX)
    {
        tags.retain(|_, lines| texts(lines).next().is_none());
    }
}

/// Lets each configured text also set the tags of the texts that it contains.
pub(super) fn add_longer_values(tags: &mut IdentifierLines) {
    let mut by_text: BTreeMap<&[u8], Vec<(&String, &FileLine)>> = BTreeMap::new();
    for (tag, lines) in tags.iter() {
        texts(lines).for_each(|(place, text)| by_text.entry(text).or_default().push((tag, place)));
    }
    let lengths = BTreeSet::from_iter(by_text.keys().map(|text| text.len()));
    let mut added = Vec::new();
    for text in by_text.keys() {
        let parts =
            BTreeSet::from_iter(lengths.range(..text.len()).flat_map(|len| text.windows(*len)));
        for (tag, place) in parts.into_iter().filter_map(|part| by_text.get(part)).flatten() {
            added.push(((*tag).clone(), ((*place).clone(), Identifier::UserClass, text.to_vec())));
        }
    }
    for (tag, line) in added {
        tags.entry(tag).or_default().push(line);
    }
}

/// Returns the identity with its user class in the form of RFC 3004. `None` if it has none.
pub(super) fn with_length_prefix(identity: &Identity) -> Option<Identity> {
    let len = u8::try_from(identity.get(&Identifier::UserClass)?.len()).ok()?;
    let mut other = identity.clone();
    other.get_mut(&Identifier::UserClass)?.insert(0, len);
    Some(other)
}

/// Reports the first user class that sets one of the tags without a class.
pub(super) fn report(tags: &IdentifierLines, keyed: &BTreeSet<String>, report: &mut ImportReport) {
    let places = keyed.iter().flat_map(|tag| texts(&tags[tag])).map(|(place, _)| place);
    if let Some(place) = places.min() {
        report.changed(place, "dhcp-userclass", WHOLE_TEXT);
    }
}
