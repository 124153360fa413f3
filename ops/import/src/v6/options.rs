//! DHCPv6 options: their names and types in other servers, and their text in network.toml.

use crate::condition::{Field, Kind};
use crate::option_type::{Atom, Repeat, ValueType};
use crate::options::{Sending, computed_entry, octets_text};
use crate::term::Term;
use serde_json::{Map, Value, json};
use server_wire::Format as Format4;
use server_wire::v6::{Format, OptionCode};
use std::collections::BTreeMap;

/// Names of ISC dhcpd and Kea that differ from ours.
const OLD_NAMES: &[(&str, u16)] = &[
    ("clientid", 1),
    ("oro", 6),
    ("reconf-accept", 20),
    ("sip-server-dns", 21),
    ("sip-servers-names", 21),
    ("sip-server-addr", 22),
    ("sip-servers-addresses", 22),
    ("name-servers", 23),
    ("domain-search", 24),
    ("info-refresh-time", 32),
    ("bcmcs-server-dns", 33),
    ("bcms-server-d", 33),
    ("bcmcs-server-addr", 34),
    ("bcms-server-a", 34),
    ("pd-exclude", 67),
    ("client-linklayer-addr", 79),
    ("solmax-rt", 82),
    ("dhcp4o6-server-addr", 88),
    ("v6-captive-portal", 103),
];

const NOT_CONFIGURABLE: &str = "This option cannot be set directly. See \
    docs/reference/options.md for the supported options.";

/// Returns the option with this name in another server.
pub(crate) fn option_code(name: &str) -> Option<u16> {
    let old = OLD_NAMES.iter().find(|(old, _)| *old == name).map(|(_, code)| *code);
    old.or_else(|| OptionCode::by_name(name).map(|code| code.0))
}

/// Returns the advice for an option that belongs to the protocol, and so has no place in `options6`.
pub(crate) fn protocol_advice(option: OptionCode) -> Option<&'static str> {
    (!option.is_configurable()).then_some(match option {
        OptionCode::UNICAST => {
            "The Server Unicast option is obsolete. Clients that have received this option will \
             get no reply until they rebind at T2. Remove the option from the old server, and let \
             the clients renew with that server before the cutover."
        }
        OptionCode::RAPID_COMMIT => "Set `rapid_commit = true` in `[clients6]`.",
        OptionCode::RECONFIGURE_ACCEPT => "Set `reconfigure = true` in `[clients6]`.",
        OptionCode::ADDR_REG_ENABLE => "Set `address_registration = true` in `[clients6]`.",
        OptionCode::PREFIX_EXCLUDE => {
            "To send the Prefix Exclude option, set `link_subnet` in \
            the [[prefix_pool]] section."
        }
        _ => NOT_CONFIGURABLE,
    })
}

/// Returns the type in which other servers write a standard option.
pub(crate) fn value_type(code: u16) -> ValueType {
    ValueType::of_format(match OptionCode(code).definition().map(|known| known.format) {
        Some(Format::AddressList) => {
            return ValueType { atoms: vec![Atom::Address6], repeat: Repeat::All };
        }
        Some(Format::DomainList) => Format4::DomainList,
        Some(Format::DomainName) => Format4::DomainName,
        Some(Format::Text | Format::Url) => Format4::Text,
        Some(Format::U8) => Format4::U8,
        Some(Format::U16List) => Format4::U16List,
        Some(Format::RefreshTime | Format::RetransmissionTime) => Format4::U32,
        _ => Format4::Opaque,
    })
}

/// Returns the field of an expression for an option. `layer` is `option6` or `relay6`.
pub(crate) fn field(layer: &str, code: u16) -> Field {
    let name = OptionCode(code).definition().map_or(code.to_string(), |it| it.name.to_owned());
    Field::new(format!("{layer}.{name}"), Kind::Any)
}

/// The options of one level, by enterprise number and code. Only those within option 17 have an
/// enterprise number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Options6(BTreeMap<Key, (Term, Sending)>);

type Key = (Option<u32>, u16);

impl Options6 {
    /// Sets an option.
    ///
    /// # Errors
    /// network.toml cannot have it. The text is the advice.
    pub(crate) fn set(
        &mut self,
        enterprise: Option<u32>,
        code: u16,
        value: impl Into<Term>,
        sending: Sending,
    ) -> Result<(), String> {
        let value = value.into();
        super::conditions::check_value(&value)?;
        let sending = if value == Term::Absent { Sending::Never } else { sending };
        let option = OptionCode(code);
        let is_refused = code == 0
            || matches!(option, OptionCode::PREFERENCE | OptionCode::VENDOR_OPTS)
            || !option.is_configurable();
        let has_no_form = option
            .definition()
            .zip(value.constant())
            .is_some_and(|(known, octets)| plain(known.format, octets).is_none());
        match enterprise {
            None if is_refused => Err(NOT_CONFIGURABLE.to_owned()),
            None if has_no_form && sending != Sending::Never => Err(format!(
                "This is not a valid value for `{option}`. Set the correct value in `options6`."
            )),
            Some(_) if sending == Sending::Never || value.constant() == Some(&[]) => {
                Err("Leasehold cannot suppress an individual vendor sub-option or send it with \
                    an empty value. In `vendor-opts`, list only the sub-options that these \
                    clients need."
                    .to_owned())
            }
            _ => {
                self.0.insert((enterprise, code), (value, sending));
                Ok(())
            }
        }
    }

    /// Names each option for the review.
    pub(super) fn names(&self) -> Vec<String> {
        let name = |(enterprise, code): &Key| match enterprise {
            Some(enterprise) => format!("sub-option {code} of enterprise {enterprise}"),
            None => format!("option {code}"),
        };
        self.0.keys().map(name).collect()
    }

    pub(crate) fn within(&self, outer: &Options6) -> Options6 {
        Options6(outer.0.clone().into_iter().chain(self.0.clone()).collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn keys(&self) -> impl Iterator<Item = Key> {
        self.0.keys().copied()
    }

    pub(super) fn contains(&self, key: &Key) -> bool {
        self.0.contains_key(key)
    }

    /// Removes and returns the selected options.
    pub(crate) fn extract(&mut self, select: impl Fn(&Key, Sending) -> bool) -> Options6 {
        let all = std::mem::take(&mut self.0).into_iter();
        let selected;
        (selected, self.0) = all.partition(|(key, (_, sending))| select(key, *sending));
        Options6(selected)
    }

    /// Applies the `send` of an outer level to the values of this one.
    pub(crate) fn inherit_sending(&mut self, outer: &Options6) {
        for (key, (_, sending)) in &mut self.0 {
            *sending = outer.0.get(key).map_or(*sending, |(_, outer)| *outer.max(sending));
        }
    }

    /// Returns the options that have this `send`.
    pub(crate) fn sent(&self, wanted: Sending) -> impl Iterator<Item = OptionCode> {
        let chosen = self.0.iter().filter(move |(_, (_, sending))| *sending == wanted);
        chosen.map(|((_, code), _)| OptionCode(*code))
    }

    /// Returns the table `options`.
    pub(super) fn table(&self) -> Value {
        let (mut table, mut vendors, mut of_vendors) = (Map::new(), Value::Null, Sending::Usual);
        for ((enterprise, code), (value, sending)) in &self.0 {
            if let Some(enterprise) = enterprise {
                vendors[enterprise.to_string()][code.to_string()] = value
                    .constant()
                    .map_or_else(|| value.compute(), |octets| json!(octets_text(octets)));
                of_vendors = of_vendors.max(*sending);
                continue;
            }
            let option = OptionCode(*code);
            let Some(octets) = value.constant() else {
                let code = option.definition().is_none().then_some(*code);
                table.insert(option.to_string(), computed_entry(value, code, *sending));
                continue;
            };
            let value = match option.definition() {
                Some(known) => {
                    with_sending(plain(known.format, octets).unwrap_or_default(), *sending)
                }
                None if *sending == Sending::Never => json!({"code": code, "send": "never"}),
                None => {
                    let send = if *sending == Sending::Always { "always" } else { "usual" };
                    json!({"code": code, "value": octets_text(octets), "send": send})
                }
            };
            table.insert(option.to_string(), value);
        }
        if !vendors.is_null() {
            table.insert(OptionCode::VENDOR_OPTS.to_string(), with_sending(vendors, of_vendors));
        }
        table.into()
    }
}

fn with_sending(value: Value, sending: Sending) -> Value {
    match sending {
        Sending::Usual => value,
        Sending::Always => json!({"value": value, "send": "always"}),
        Sending::Never => json!({"send": "never"}),
    }
}

/// Returns a value as an operator writes it. `None` if it does not have this format.
fn plain(format: Format, octets: &[u8]) -> Option<Value> {
    let texts = format.print_text(octets);
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    (format.parse_text(&texts).ok()? == octets).then(|| match (format, &texts[..]) {
        (Format::AddressList | Format::DomainList, _) | (_, [] | [_, _, ..]) => json!(texts),
        (_, [text]) => json!(text),
    })
}
