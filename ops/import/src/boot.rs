//! The fields of the header that boot loaders read.

use crate::term::Term;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

pub(crate) const NEXT_SERVER: &str = "next_server";
pub(crate) const SERVER_NAME: &str = "server_name";
pub(crate) const FILE: &str = "file";
const SCRIPT: &str = "script";

/// The boot fields of one level. An empty value empties that of outer levels.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Boot {
    pub(crate) next_server: Option<Ipv4Addr>,
    pub(crate) server_name: Option<String>,
    pub(crate) file: Option<String>,
    pub(crate) script: Option<String>,
    /// The computed fields by their keys. Such a field has no constant.
    pub(crate) computed: BTreeMap<&'static str, Term>,
}

impl Boot {
    /// Returns the fields of a client that gets none.
    pub(crate) fn empty() -> Boot {
        let (next_server, text) = (Some(Ipv4Addr::UNSPECIFIED), Some(String::new()));
        Boot { next_server, server_name: text.clone(), file: text, ..Boot::default() }
    }

    /// Sets the field with this key. An absent value empties it.
    pub(crate) fn set(&mut self, key: &'static str, value: Term) {
        self.computed.remove(key);
        let octets = match value {
            Term::Absent => Some(Vec::new()),
            Term::Constant(octets) => Some(octets),
            computed => {
                self.computed.insert(key, computed);
                None
            }
        };
        let text = octets.as_ref().map(|octets| String::from_utf8_lossy(octets).into_owned());
        match key {
            NEXT_SERVER => {
                let first = |octets: Vec<u8>| octets.first_chunk().copied().unwrap_or([0; 4]);
                self.next_server = octets.map(first).map(Ipv4Addr::from);
            }
            SERVER_NAME => self.server_name = text,
            FILE => self.file = text,
            _ => self.script = text,
        }
    }

    /// Returns the value of a field. `None` if this level does not set it.
    pub(crate) fn get(&self, key: &str) -> Option<Term> {
        let constant = match key {
            NEXT_SERVER => self.next_server.map(|address| address.octets().to_vec().into()),
            SERVER_NAME => self.server_name.as_deref().map(Term::from),
            FILE => self.file.as_deref().map(Term::from),
            _ => self.script.as_deref().map(Term::from),
        };
        constant.or_else(|| self.computed.get(key).cloned())
    }

    /// Chooses each field from its values in two levels.
    fn combine(
        &self,
        other: &Boot,
        choose: fn(Option<Term>, Option<Term>) -> Option<Term>,
    ) -> Boot {
        let mut boot = Boot::default();
        for key in [NEXT_SERVER, SERVER_NAME, FILE, SCRIPT] {
            if let Some(value) = choose(self.get(key), other.get(key)) {
                boot.set(key, value);
            }
        }
        boot
    }

    /// Returns the fields that have the same value in both.
    pub(crate) fn shared_with(&self, other: &Boot) -> Boot {
        self.combine(other, |own, other| own.filter(|own| Some(own) == other.as_ref()))
    }

    pub(crate) fn within(&self, outer: &Boot) -> Boot {
        self.combine(outer, Option::or)
    }

    /// Returns the fields that `other` does not set.
    pub(crate) fn beside(&self, other: &Boot) -> Boot {
        self.combine(other, |own, other| own.filter(|_| other.is_none()))
    }

    pub(crate) fn table(&self) -> Map<String, Value> {
        let address =
            |ip: Ipv4Addr| if ip.is_unspecified() { String::new() } else { ip.to_string() };
        let fields = [
            (NEXT_SERVER, self.next_server.map(address)),
            (SERVER_NAME, self.server_name.clone()),
            (FILE, self.file.clone()),
            (SCRIPT, self.script.clone()),
        ];
        let given = fields.into_iter().filter_map(|(key, value)| Some((key, value?)));
        let (empty, set): (Vec<_>, Vec<_>) = given.partition(|(_, value)| value.is_empty());
        let without =
            (!empty.is_empty()).then(|| ("without", empty.iter().map(|(key, _)| *key).collect()));
        let set = set.into_iter().map(|(key, value)| (key, json!(value)));
        let computed = self.computed.iter().map(|(key, value)| (*key, value.compute()));
        set.chain(computed).chain(without).map(|(key, value)| (key.to_owned(), value)).collect()
    }
}
