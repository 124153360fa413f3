//! Definitions and values of options in Kea's configuration.

use super::Importer;
use super::object::KeaObject;
use crate::names::option_code;
use crate::option_type::{Atom, Given, Repeat, ValueType, hexadecimal};
use crate::options::{
    Definition, OptionData, OptionSetting, Options, Sending, Space, SubOptions, encode_sub_options,
    written_by_server,
};
use server_wire::{Format, OptionCode};
use std::collections::BTreeMap;

/// The space of standard options.
const DHCP4: &str = "dhcp4";
/// The space of sub-options of option 43 that need no definition.
const VENDOR: &str = "vendor-encapsulated-options-space";

/// The space of CableLabs, for which Kea has the names of two options.
const DOCSIS: &str = "vendor-4491";
const DOCSIS_NAMES: [(&str, u8); 2] = [("oro", 1), ("tftp-servers", 2)];

/// The options that the configuration defines.
#[derive(Default)]
pub(super) struct OptionNames {
    /// The definitions by space and name.
    own: BTreeMap<(String, String), (u8, ValueType)>,
    /// Options whose values are the options of a space.
    carriers: BTreeMap<String, u8>,
}

impl OptionNames {
    fn by_code(&self, space: &str, code: u8) -> Option<ValueType> {
        let mut own = self.own.iter().filter(|((known, _), _)| known == space);
        let own = own.find(|(_, (known, _))| *known == code).map(|(_, (_, found))| found.clone());
        let standard = || {
            let format = OptionCode(code).definition().filter(|_| space == DHCP4)?.format;
            Some(ValueType::of_format(format))
        };
        let addresses = || ValueType { atoms: vec![Atom::Address], repeat: Repeat::All };
        own.or_else(standard).or_else(|| (space == DOCSIS && code == 2).then(addresses))
    }

    fn by_name(&self, space: &str, name: &str) -> Option<u8> {
        let own = self.own.get(&(space.to_owned(), name.to_owned())).map(|(code, _)| *code);
        let docsis =
            || DOCSIS_NAMES.iter().find(|(known, _)| *known == name).map(|(_, code)| *code);
        match space {
            DHCP4 => own.or_else(|| option_code(name)),
            DOCSIS => own.or_else(docsis),
            _ => own,
        }
    }

    /// Returns the place in which the options of a space are sent.
    fn space(&self, space: &str) -> Option<Space> {
        match space.strip_prefix("vendor-").and_then(|number| number.parse().ok()) {
            Some(number) => Some(Space::Enterprise(number)),
            None if space == DHCP4 => Some(Space::Options),
            None if space == VENDOR || self.carriers.get(space) == Some(&43) => Some(Space::Vendor),
            None => None,
        }
    }
}

impl Importer<'_> {
    /// Reads an object of `option-def`.
    pub(super) fn define(&mut self, mut section: KeaObject<'_>) {
        let name = section.text("name").unwrap_or_default().to_owned();
        let code = section.number("code").and_then(|code| u8::try_from(code).ok());
        let space = section.text("space").unwrap_or(DHCP4).to_owned();
        let value_type = declared_type(&mut section);
        let encapsulates = section.text("encapsulate").map(str::to_owned);
        let shown = format!("the definition of {name}");
        let (Some(value_type), Some(code)) = (value_type, code) else {
            let advice =
                "This option definition cannot be parsed. Add an [[option_definition]] manually.";
            self.report.missing(&section.place, &shown, advice);
            return;
        };
        if let Some(inner) = &encapsulates {
            self.names.carriers.insert(inner.clone(), code);
        }
        self.names.own.insert((space.clone(), name.clone()), (code, value_type.clone()));
        let place = section.place.clone();
        section.finish(&mut self.report);
        let added = encapsulates.is_none()
            && self.names.space(&space).is_some_and(|space| {
                self.network.definitions.add(Definition { name, space, code, value_type })
            });
        if !added {
            let advice = "This definition is not needed: either the option is predefined in \
                Leasehold, or the imported configuration refers to it by its numeric code.";
            self.report.unneeded(&place, &shown, advice);
        }
    }

    /// Reads `option-data`.
    pub(super) fn options(&mut self, section: &mut KeaObject<'_>) -> Options {
        let mut options = Options::new();
        let mut spaces: BTreeMap<String, (SubOptions, Sending)> = BTreeMap::new();
        for option in section.sections("option-data", &mut self.report) {
            let place = option.place.clone();
            match self.option(option) {
                Ok(Some((space, code, octets, sending))) if space == DHCP4 => {
                    let data = OptionData::Octets(octets);
                    options.insert(code, OptionSetting { data, sending });
                }
                Ok(Some((space, code, octets, sending))) => {
                    let entry = spaces.entry(space).or_insert((SubOptions::new(), sending));
                    entry.0.insert(code, octets);
                }
                Ok(None) => {}
                Err((shown, advice)) => self.report.missing(&place, &shown, advice),
            }
        }
        let mut enterprises = BTreeMap::new();
        for (space, (values, sending)) in spaces {
            match (self.names.space(&space), self.names.carriers.get(&space)) {
                (Some(Space::Enterprise(number)), _) => {
                    enterprises.insert(number, values);
                }
                (Some(Space::Vendor), _) => {
                    let data = OptionData::Vendor(values);
                    options.insert(43, OptionSetting { data, sending });
                }
                (_, Some(code)) => {
                    let data = OptionData::Octets(encode_sub_options(&values));
                    options.insert(*code, OptionSetting { data, sending });
                }
                _ => {
                    let advice = "This option space is not encapsulated by any option, so its \
                        options were not imported. If clients need them, add them to `options` \
                        in network.toml.";
                    self.report.missing(&section.place, &format!("options of {space}"), advice);
                }
            }
        }
        if !enterprises.is_empty() {
            let given = options.get(&125).map(|option| option.sending);
            let sending = given.unwrap_or(Sending::Usual);
            options
                .insert(125, OptionSetting { data: OptionData::Enterprises(enterprises), sending });
        }
        options
    }

    /// Returns space, code, octets and sending of one option. An option that cannot be imported is
    /// returned with its advice.
    #[allow(clippy::type_complexity, reason = "used once, by the caller above")]
    fn option(
        &mut self,
        mut option: KeaObject<'_>,
    ) -> Result<Option<(String, u8, Vec<u8>, Sending)>, (String, String)> {
        let name = option.text("name").unwrap_or_default();
        let space = option.text("space").unwrap_or(DHCP4).to_owned();
        let code = option.number("code").and_then(|code| u8::try_from(code).ok());
        let data = option.take("data").and_then(|node| node.text()).unwrap_or_default();
        let is_text = option.boolean("csv-format");
        let sending = sending(&mut option);
        let shown = match name {
            "" => format!("option {}", code.unwrap_or_default()),
            name => format!("option {name}"),
        };
        let place = option.place.clone();
        option.finish(&mut self.report);
        let fault = |advice: String| (format!("{shown}: {data}"), advice);
        let Some(code) = code.or_else(|| self.names.by_name(&space, name)) else {
            let advice = "Unknown option. Set it by its numeric code in `options`.";
            return Err(fault(advice.to_owned()));
        };
        if let Some(advice) = written_by_server(code).filter(|_| space == DHCP4) {
            return Err(fault(advice.to_owned()));
        }
        // An option without data contains the options of its space, which are imported separately.
        if space == DHCP4 && data.is_empty() && sending != Sending::Never {
            let holds = code == 43 || self.names.carriers.values().any(|carrier| *carrier == code);
            let value_type = self.names.by_code(&space, code);
            if holds || !value_type.is_some_and(|value_type| value_type.atoms.is_empty()) {
                self.report.unneeded(
                    &place,
                    &shown,
                    "This empty container option is not needed, because Leasehold builds the \
                     option from its sub-options.",
                );
                return Ok(None);
            }
        }
        if sending == Sending::Never {
            return Ok(Some((space, code, Vec::new(), sending)));
        }
        let octets = match self.names.by_code(&space, code).filter(|_| is_text != Some(false)) {
            Some(value_type) => self.encode(&value_type, code, &space, data),
            None => binary(data),
        };
        let octets = octets.map_err(|reason| {
            fault(format!(
                "This value cannot be carried over: {reason}. Set the option manually \
                in `options`."
            ))
        })?;
        Ok(Some((space, code, octets, sending)))
    }

    fn encode(
        &mut self,
        value_type: &ValueType,
        code: u8,
        space: &str,
        data: &str,
    ) -> Result<Vec<u8>, String> {
        let format = OptionCode(code).definition().map(|known| known.format);
        let values = split(data);
        match format.filter(|_| space == DHCP4) {
            // `10.0.0.0/8 - 192.0.2.1`
            Some(Format::Routes) if data.contains(" - ") => {
                let routes: Vec<String> =
                    values.iter().map(|route| route.replace(" - ", " ")).collect();
                let routes: Vec<&str> = routes.iter().map(String::as_str).collect();
                return Format::Routes.parse_text(&routes).map_err(|error| error.to_string());
            }
            // There is only the enterprise number. The options are in its space.
            Some(Format::VendorData) if code == 125 => {
                let number: u32 = data.parse().map_err(|_| "this is not an enterprise number")?;
                return Ok([&number.to_be_bytes()[..], &[0]].concat());
            }
            _ => {}
        }
        if value_type.atoms == [Atom::Octets] {
            return binary(data);
        }
        let given: Vec<Given> = values.into_iter().map(Given::Word).collect();
        value_type.encode(&given, self.sources)
    }
}

/// Reads the type of an `option-def`. `None` if we have no such type.
pub(super) fn declared_type(section: &mut KeaObject<'_>) -> Option<ValueType> {
    let repeat = section.boolean("array").unwrap_or_default();
    let records: Vec<String> =
        section.text("record-types").unwrap_or_default().split(',').map(str::to_owned).collect();
    let declared = section.text("type").unwrap_or("empty").to_owned();
    let atoms = match &declared[..] {
        "empty" => Some(Vec::new()),
        "record" => records.iter().map(|record| atom(record.trim())).collect(),
        _ => atom(&declared).map(|atom| vec![atom]),
    }?;
    let repeat = match (repeat, atoms.len()) {
        (false, _) => Repeat::Nothing,
        (true, 1) => Repeat::All,
        (true, _) => Repeat::Last,
    };
    Some(ValueType { atoms, repeat })
}

pub(super) fn sending(option: &mut KeaObject<'_>) -> Sending {
    let always = option.boolean("always-send").unwrap_or_default();
    let never = option.boolean("never-send").unwrap_or_default();
    match (always, never) {
        (_, true) => Sending::Never,
        (true, false) => Sending::Always,
        (false, false) => Sending::Usual,
    }
}

/// Parses octets in hexadecimal, or text in single quotes.
pub(super) fn binary(data: &str) -> Result<Vec<u8>, String> {
    let text = data.trim().strip_prefix('\'').and_then(|text| text.strip_suffix('\''));
    text.map(Vec::from)
        .or_else(|| hexadecimal(data.trim()))
        .ok_or_else(|| "the value is not a valid hexadecimal string".to_owned())
}

/// Splits values at commas. A comma within a text has a backslash before it.
pub(super) fn split(data: &str) -> Vec<String> {
    let mut values = vec![String::new()];
    let mut characters = data.chars().peekable();
    while let Some(c) = characters.next() {
        // The list is never empty.
        let Some(value) = values.last_mut() else { break };
        match (c, characters.peek()) {
            ('\\', Some(',')) => {
                value.push(',');
                characters.next();
            }
            (',', _) => values.push(String::new()),
            (c, _) => value.push(c),
        }
    }
    let values = values.iter().map(|value| value.trim().to_owned());
    values.filter(|value| !value.is_empty()).collect()
}

fn atom(name: &str) -> Option<Atom> {
    let number = |octets, signed| Some(Atom::Number { octets, signed });
    match name {
        "binary" => Some(Atom::Octets),
        "boolean" => Some(Atom::Boolean),
        "int8" => number(1, true),
        "int16" => number(2, true),
        "int32" => number(4, true),
        "uint8" => number(1, false),
        "uint16" => number(2, false),
        "uint32" => number(4, false),
        "ipv4-address" => Some(Atom::Address),
        "ipv6-address" => Some(Atom::Address6),
        "fqdn" => Some(Atom::DomainName),
        "string" => Some(Atom::Text),
        _ => None,
    }
}
