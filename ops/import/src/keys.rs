//! The `[[key]]` sections: computed values that identify subscribers.

use crate::condition::{Condition, Field};
use crate::network::SectionWriter;
use crate::report::FileLine;
use crate::term::Term;
use crate::v6::conditions;
use ops_config::limits::KEYS_MAX;
use serde_json::{Value, json};

/// The longest name, with room for a number after it.
const NAME_LEN_MAX: usize = 29;
/// The identifiers that the server has built in.
const RESERVED_NAMES: [&str; 8] = [
    "circuit-id",
    "client-id",
    "duid",
    "mac",
    "relay-id",
    "remote-id",
    "subscriber-id",
    "switch-port",
];

/// The position of a key in [`Keys`]. A client's host is that of the first key that has one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct KeyId(u8);

#[derive(Clone)]
pub(crate) struct Key {
    pub(crate) name: String,
    pub(crate) place: FileLine,
    pub(crate) value: Term,
    /// The clients that have the key.
    pub(crate) condition: Condition,
    pub(crate) is_ipv6: bool,
}

/// The keys of both address families.
#[derive(Clone, Default)]
pub(crate) struct Keys(Vec<Key>);

impl Keys {
    /// Adds a key, unless an equivalent one exists. The name is adjusted to be valid and unique.
    ///
    /// # Errors
    /// network.toml cannot have it. The text has the reason.
    pub(crate) fn add(&mut self, mut key: Key) -> Result<KeyId, String> {
        if key.is_ipv6 {
            conditions::translate(&mut key.condition)?;
            conditions::check_value(&key.value)?;
        }
        let is_same = |other: &Key| {
            (&other.value, &other.condition, other.is_ipv6)
                == (&key.value, &key.condition, key.is_ipv6)
        };
        let position = self.0.iter().position(is_same).unwrap_or(self.0.len());
        if position == self.0.len() {
            if position == KEYS_MAX {
                return Err(format!("A configuration can have only {KEYS_MAX} keys."));
            }
            if key.condition.uses_known() || !key.condition.members().is_empty() {
                return Err("A key cannot depend on classes or hosts.".to_owned());
            }
            if key.value.contains(&|term| *term == Term::Address) {
                return Err("A key cannot depend on the leased address.".to_owned());
            }
            key.condition.text()?;
            self.0.push(Key {
                name: self.free_name(&key.name),
                value: key.value.bounded()?,
                ..key
            });
        }
        Ok(KeyId(position as u8))
    }

    /// Returns an IPv4 key with this value and condition.
    pub(crate) fn find(&self, value: &Term, condition: Option<&Condition>) -> Option<KeyId> {
        let is_same =
            |key: &Key| !key.is_ipv6 && key.value == *value && Some(&key.condition) == condition;
        self.0.iter().position(is_same).map(|position| KeyId(position as u8))
    }

    fn free_name(&self, wanted: &str) -> String {
        let words = wanted.split(|character: char| !character.is_ascii_alphanumeric());
        let mut stem = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-");
        if !stem.starts_with(|first: char| first.is_ascii_alphabetic()) {
            stem.insert_str(0, "key-");
        }
        stem.truncate(NAME_LEN_MAX);
        let stem = stem.trim_end_matches('-').to_ascii_lowercase();
        let (mut name, mut number) = (stem.clone(), 1);
        while RESERVED_NAMES.contains(&&name[..]) || self.0.iter().any(|key| key.name == name) {
            number += 1;
            name = format!("{stem}-{number}");
        }
        name
    }

    pub(crate) fn get(&self, id: KeyId) -> &Key {
        &self.0[usize::from(id.0)]
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn write(&self, writer: &mut SectionWriter<'_>) {
        for key in &self.0 {
            let mut keys = vec![("name", json!(key.name)), ("value", json!(key.value.text()))];
            keys.extend(key.condition.restriction().map(|text| ("match", json!(text))));
            keys.extend(key.is_ipv6.then(|| ("family", json!("ipv6"))));
            writer.section("[[key]]", &key.place, &keys);
        }
    }
}

impl Key {
    /// Returns the `limit` of a class whose clients share so many addresses per value of this key.
    pub(crate) fn limit(&self, addresses: u32) -> (&'static str, Value) {
        let counted = if self.is_ipv6 { "addresses6" } else { "addresses" };
        ("limit", json!({"per": self.name, counted: addresses}))
    }

    /// True if it identifies a subscriber line, so that its hosts can have `transfer`.
    pub(crate) fn is_line(&self) -> bool {
        let is_of_relay = |field: &Field| field.name.starts_with("relay.");
        self.value.reads_only(&is_of_relay) && self.condition.reads_only(&is_of_relay)
    }
}
