//! Option values, and the settings that they make at one level.

use super::Importer;
use super::element::Element;
use crate::cases::{Oracle, cases};
use crate::condition::Condition;
use crate::option_type::{Atom, Given, Repeat, ValueType};
use crate::options::{OptionData, OptionSetting, Sending, SubOptions, written_by_server};
use crate::parameters::{LeasePart, LeaseTimes, Parameters, When};
use crate::report::{FileLine, Weight};
use server_wire::OptionCode;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

const TWICE: &str = "This option was left out, because it already has another value at the same \
    level. If the values come from different servers, import the XML export of each server.";

/// The option values of one level. The first one counts most.
#[derive(Clone, Default)]
pub(super) struct Values {
    pub(super) steps: Vec<When>,
    /// The sub-options of option 43, each with its clients.
    of_vendors: Vec<(Condition, u8, Vec<u8>)>,
}

impl Values {
    /// Adds the values of an outer level, which count less.
    pub(super) fn inherit(&mut self, outer: &Values) {
        self.steps.extend_from_slice(&outer.steps);
        self.of_vendors.extend_from_slice(&outer.of_vendors);
    }
}

/// Returns the times of a server that ignores what a client asks for.
pub(super) fn fixed_lease(seconds: u32) -> LeaseTimes {
    let seconds = Some(seconds);
    LeaseTimes { default: seconds, min: seconds, max: seconds, ..LeaseTimes::default() }
}

/// Returns the type of a value by its name in Windows.
fn atom(name: &str) -> Option<Atom> {
    let number = |octets| Atom::Number { octets, signed: true };
    Some(match &name.to_ascii_lowercase()[..] {
        "byte" | "binarydata" | "encapsulateddata" => number(1),
        "word" => number(2),
        "dword" => number(4),
        "ipv4address" => Atom::Address,
        "ipv6address" => Atom::Address6,
        "string" => Atom::Text,
        _ => return None,
    })
}

impl Importer<'_> {
    /// Adds option values for these clients.
    pub(super) fn add_values(
        &mut self,
        mut options: Vec<&Element>,
        clients: &Condition,
        values: &mut Values,
    ) {
        // An explicit option 249 counts before the copy of option 121.
        options.sort_by_key(|it| (it.value("userclass").is_empty(), !it.is("optionid", "249")));
        let mut seen = BTreeMap::new();
        for option in options {
            let key = ["optionid", "vendorclass", "userclass"].map(|name| option.value(name));
            let texts = Vec::from_iter(option.named("value").map(|value| &value.text));
            let added = match *seen.entry(key).or_insert_with(|| texts.clone()) == texts {
                true => self.add_value(option, clients.clone(), values),
                false => Err(TWICE.to_owned()),
            };
            if let Err(advice) = added {
                self.leave_out(Weight::Missing, option, &format!("option {}", key[0]), advice);
            }
        }
    }

    /// Returns the address for the header field `siaddr`.
    fn boot_server(&mut self, name: &str, place: &FileLine) -> Option<Ipv4Addr> {
        let address = name.parse().ok().or_else(|| self.sources.addresses(name).first().copied());
        if address.is_none() && !name.is_empty() {
            let advice = format!(
                "Option 66 was imported, but `{name}` cannot be resolved. If clients boot from \
                 this server, set its IP address as `next_server` in `boot`."
            );
            self.report.missing(place, "option 66", advice);
        }
        address
    }

    fn add_value(
        &mut self,
        option: &Element,
        mut clients: Condition,
        values: &mut Values,
    ) -> Result<(), String> {
        let left_out = |reason: String| format!("This option was left out: {reason}.");
        let code: u8 = option
            .value("optionid")
            .parse()
            .map_err(|_| left_out("the option code is invalid".into()))?;
        for field in
            ["userclass", "vendorclass"].into_iter().filter(|it| !option.value(it).is_empty())
        {
            clients =
                clients.and(self.classes.clients(field, option.value(field)).map_err(left_out)?);
        }
        // It has the settings for DNS, and is not sent.
        if code == 81 && option.value("vendorclass").is_empty() {
            self.leave_out(Weight::Changed, option, "option 81", super::unread::DNS);
            return Ok(());
        }
        let octets = self.encode(option, code).map_err(left_out)?;
        if !option.value("vendorclass").is_empty() {
            values.of_vendors.push((clients, code, octets));
            return Ok(());
        }
        let (mut own, text) =
            (Parameters::default(), String::from_utf8_lossy(&octets).into_owned());
        match (code, octets.first_chunk().copied().map(u32::from_be_bytes)) {
            (51, Some(seconds)) => own.lease = fixed_lease(seconds),
            (58, Some(seconds)) if clients == Condition::ALWAYS => {
                own.lease.renew = Some(LeasePart::Seconds(seconds))
            }
            (59, Some(seconds)) if clients == Condition::ALWAYS => {
                own.lease.rebind = Some(LeasePart::Seconds(seconds))
            }
            _ => {
                if let Some(advice) = written_by_server(code) {
                    return Err(advice.to_owned());
                }
                own.options.insert(code, OptionSetting::usual(octets.clone()));
            }
        }
        // The server also fills the fields of the header, and serves old versions of Windows.
        match code {
            66 => own.boot.next_server = self.boot_server(text.trim(), &option.place),
            67 => own.boot.file = Some(text),
            121 => drop(own.options.insert(249, OptionSetting::usual(octets))),
            _ => {}
        }
        values.steps.push(When {
            place: option.place.clone(),
            condition: clients,
            parameters: own,
        });
        Ok(())
    }

    /// Encodes a value by its type: that in its row, that of its definition, or else the standard one.
    fn encode(&mut self, option: &Element, code: u8) -> Result<Vec<u8>, String> {
        let vendor = option.value("vendorclass");
        let defined = self.types.get(&(vendor.to_owned(), code)).map_or("", String::as_str);
        let own = atom(option.value("type")).or(atom(defined));
        let standard = OptionCode(code).definition().filter(|_| vendor.is_empty());
        let value_type = own.map(|atom| ValueType { atoms: vec![atom], repeat: Repeat::All });
        let value_type = value_type.or(standard.map(|known| ValueType::of_format(known.format)));
        let value_type =
            value_type.ok_or("the option's type is not defined in any of the imported files")?;
        let is_text = matches!(value_type.atoms[..], [Atom::Text]);
        let texts = option.named("value").map(|value| &value.text[..]);
        if option.value("value") == "System.String[]" {
            return Err(
                "the CSV file does not contain the option's value; docs/reference/importers.md \
                 shows how to export it"
                    .into(),
            );
        }
        let words =
            texts.flat_map(|text| text.split(move |c| !is_text && matches!(c, ',' | ';' | ' ')));
        let given: Vec<Given> =
            words.filter(|word| !word.is_empty()).map(|word| Given::Word(word.into())).collect();
        if is_text && given.len() > 1 {
            return Err("it has several strings; set their bytes in network.toml".into());
        }
        if given.is_empty() { Ok(Vec::new()) } else { value_type.encode(&given, self.sources) }
    }

    /// Returns the settings of the first of these levels. The others are those around it.
    pub(super) fn parameters(&mut self, levels: &[&Values], place: &FileLine) -> Parameters {
        let mut own = Parameters::of_steps(levels[0].steps.iter().rev().cloned());
        if levels[0].of_vendors.is_empty() {
            return own;
        }
        let decide = |oracle: &mut Oracle<'_>| {
            let mut space = SubOptions::new();
            for (clients, code, octets) in levels.iter().flat_map(|level| &level.of_vendors) {
                if !space.contains_key(code) && oracle.holds(clients) {
                    space.insert(*code, octets.clone().into());
                }
            }
            (!space.is_empty()).then_some(OptionSetting {
                data: OptionData::Vendor(space),
                sending: Sending::Usual,
            })
        };
        match cases(&decide) {
            // Other clients keep the option 43 that is not for a vendor.
            Some(cases) => {
                let plain = std::mem::take(&mut own.when);
                own.set_cases(
                    43,
                    cases.into_iter().filter(|case| case.1.is_some()).collect(),
                    false,
                    place,
                );
                own.when.extend(plain);
            }
            None => {
                let advice = "Option 43 was not imported, because too many vendor classes set \
                    it. Add a [[vendor_class]] for each vendor class.";
                self.report.missing(place, "option 43", advice);
            }
        }
        own
    }
}
