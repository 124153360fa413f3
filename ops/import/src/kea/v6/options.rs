//! `option-def` and `option-data` of kea-dhcp6.

use super::Importer6;
use super::softwire::Softwire;
use crate::kea::object::KeaObject;
use crate::kea::options::{binary, declared_type, sending, split};
use crate::option_type::{Atom, Given, Repeat, ValueType};
use crate::options::Sending;
use crate::v6::options::{option_code, protocol_advice, value_type};
use crate::v6::parameters::Parameters6;
use server_wire::v6::{Format, OptionCode};

/// The space of standard options.
const DHCP6: &str = "dhcp6";
/// The space of CableLabs, and the options that Kea knows in it.
const DOCSIS: &str = "vendor-4491";
const DOCSIS_OPTIONS: [(&str, u16, Atom, Repeat); 5] = [
    ("tftp-servers", 32, Atom::Address6, Repeat::All),
    ("config-file", 33, Atom::Text, Repeat::Nothing),
    ("syslog-servers", 34, Atom::Address6, Repeat::All),
    ("time-servers", 37, Atom::Address6, Repeat::All),
    ("time-offset", 38, Atom::Number { octets: 4, signed: true }, Repeat::Nothing),
];

/// An option that the configuration defines.
pub(super) struct Definition {
    space: String,
    name: String,
    code: u16,
    /// `None` if we have no such type, or if it has options inside.
    value_type: Option<ValueType>,
}

impl Importer6<'_, '_> {
    pub(super) fn define(&mut self, mut section: KeaObject<'_>) {
        let name = section.text("name").unwrap_or_default().to_owned();
        let advice = "This definition is not needed, because the imported configuration refers \
            to the option by its numeric code.";
        self.common.report.unneeded(&section.place, &format!("the definition of {name}"), advice);
        let space = section.text("space").unwrap_or(DHCP6).to_owned();
        let value_type =
            declared_type(&mut section).filter(|_| section.text("encapsulate").is_none());
        let code = section.number("code").and_then(|code| code.try_into().ok());
        self.definitions.extend(code.map(|code| Definition { space, name, code, value_type }));
    }

    /// Reads `option-data`. `is_link` is false for pools, classes and hosts.
    pub(super) fn options(&mut self, section: &mut KeaObject<'_>, is_link: bool) -> Parameters6 {
        let (mut level, mut softwire) = (Parameters6::default(), Softwire::default());
        self.each(section, "option-data", |this, mut option| {
            if softwire.take(&mut option) {
                return;
            }
            let name = option.peek("name").or(option.peek("code")).unwrap_or_default();
            match this.option(&mut option, &mut level, is_link) {
                Ok(()) => option.finish(&mut this.common.report),
                Err(advice) => {
                    this.common.report.missing(&option.place, &format!("option {name}"), advice)
                }
            }
        });
        softwire.finish(&mut level.options, &mut self.common.report);
        level
    }

    fn option(
        &mut self,
        option: &mut KeaObject<'_>,
        level: &mut Parameters6,
        is_link: bool,
    ) -> Result<(), String> {
        const NESTED: &str = "Sub-options of this option are not imported. Set its complete \
            value in `options6` (see docs/reference/options.md).";
        let space = option.text("space").unwrap_or(DHCP6);
        let enterprise = space.strip_prefix("vendor-").and_then(|number| number.parse().ok());
        if space != DHCP6 && enterprise.is_none() {
            return Err(NESTED.to_owned());
        }
        let code = option.number("code").and_then(|code| code.try_into().ok());
        let known = self.find(space, code, option.text("name").unwrap_or_default());
        let (code, value_type) =
            known.ok_or("Unknown option. Set it by its numeric code in `options6`.")?;
        let (data, is_csv) =
            (option.text("data").unwrap_or_default(), option.boolean("csv-format"));
        let (sending, standard) =
            (sending(option), enterprise.is_none().then_some(OptionCode(code)));
        if let Some(advice) = standard.and_then(protocol_advice)
            && sending != Sending::Never
        {
            return Err(advice.to_owned());
        }
        let octets = match (standard, value_type) {
            _ if sending == Sending::Never => Ok(Vec::new()),
            // It has only the enterprise number. The options are in its space.
            (Some(OptionCode::VENDOR_OPTS), _)
                if sending == Sending::Usual && data.parse::<u32>().is_ok() =>
            {
                return Ok(());
            }
            _ if is_csv == Some(false) => binary(data),
            (Some(OptionCode::BOOTFILE_PARAM), _) => {
                let texts = split(data);
                let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
                Format::TextList.parse_text(&texts).map_err(|error| error.to_string())
            }
            (_, Some(known)) if known.atoms != [Atom::Octets] => {
                let given: Vec<Given> = split(data).into_iter().map(Given::Word).collect();
                known.encode(&given, self.common.sources)
            }
            (_, Some(_)) if !data.is_empty() => binary(data),
            _ => return Err(NESTED.to_owned()),
        };
        let octets = octets.map_err(|reason| {
            format!(
                "This value cannot be carried over: {reason}. Set the option manually in \
                `options6`."
            )
        })?;
        match (standard, &octets[..]) {
            (Some(OptionCode::PREFERENCE), [value]) if is_link => {
                level.common.set_client("preference", *value)
            }
            _ => level.options.set(enterprise, code, octets, sending)?,
        }
        Ok(())
    }

    /// Returns the code and the type of an option, by its code or else by its name.
    fn find(&self, space: &str, code: Option<u16>, name: &str) -> Option<(u16, Option<ValueType>)> {
        let is_meant =
            |own_code, own_name: &str| code.map_or(own_name == name, |it| it == own_code);
        let own =
            self.definitions.iter().find(|it| it.space == space && is_meant(it.code, &it.name));
        let docsis = DOCSIS_OPTIONS.iter().find(|(name, code, ..)| is_meant(*code, name));
        match (own, space, docsis) {
            (Some(own), ..) => Some((own.code, own.value_type.clone())),
            (_, DHCP6, _) => code.or(option_code(name)).map(|code| (code, Some(value_type(code)))),
            (_, DOCSIS, Some(&(_, code, atom, repeat))) => {
                Some((code, Some(ValueType { atoms: vec![atom], repeat })))
            }
            _ => Some((code?, Some(ValueType::one(Atom::Octets)))),
        }
    }
}
