//! `[[option_definition6]]`: DHCPv6 options and vendor sub-options that the codec does not know.

use super::listed;
use crate::network::definitions::take_name;
use crate::value;
use ops_config_file::{ConfigValue, Section};
use server_wire::v6::{Format, OptionCode};
use std::collections::BTreeMap;

/// Formats by their names in the file.
const FORMATS: &[(&str, Format)] = &[
    ("address", Format::Address),
    ("addresses", Format::AddressList),
    ("boolean", Format::Boolean),
    ("domain-name", Format::DomainName),
    ("domain-names", Format::DomainList),
    ("flag", Format::Flag),
    ("hex", Format::Opaque),
    ("i32", Format::I32),
    ("text", Format::Text),
    ("texts", Format::TextList),
    ("u16", Format::U16),
    ("u16s", Format::U16List),
    ("u32", Format::U32),
    ("u8", Format::U8),
];

/// The code and format of each name. Sub-options of option 17 have an enterprise number.
#[derive(Clone, Debug, Default)]
pub(crate) struct Definitions6 {
    by_name: BTreeMap<(Option<u32>, String), (OptionCode, Format)>,
    /// True if tables of vendor sub-options merge across levels.
    pub(in crate::network) merges_vendor_options: bool,
}

impl Definitions6 {
    pub(crate) fn read(root: &mut Section<'_>) -> Definitions6 {
        let mut definitions = Definitions6::default();
        for item in listed(root.take("option_definition6")) {
            definitions.add(&item);
        }
        definitions
    }

    /// Returns a standard option, or one that the file defines.
    pub(crate) fn option(&self, name: &str) -> Option<(OptionCode, Format)> {
        let standard = OptionCode::by_name(name).and_then(OptionCode::definition);
        standard.map(|known| (known.code, known.format)).or_else(|| self.own(None, name))
    }

    /// Returns the options that the file defines, without vendor sub-options.
    pub(super) fn options(&self) -> impl Iterator<Item = (&str, OptionCode, Format)> {
        let options = self.by_name.iter().filter(|((enterprise, _), _)| enterprise.is_none());
        options.map(|((_, name), (code, format))| (name.as_str(), *code, *format))
    }

    pub(super) fn own(&self, enterprise: Option<u32>, name: &str) -> Option<(OptionCode, Format)> {
        self.by_name.get(&(enterprise, name.to_owned())).copied()
    }

    /// Returns the format of an option or sub-option that is written by its number.
    pub(super) fn format_of(&self, enterprise: Option<u32>, code: OptionCode) -> Option<Format> {
        let standard = code.definition().filter(|_| enterprise.is_none());
        let own = || {
            self.by_name.iter().find(|((of, _), (known, _))| (*of, *known) == (enterprise, code))
        };
        standard.map(|known| known.format).or_else(|| own().map(|(_, (_, format))| *format))
    }

    fn add(&mut self, item: &ConfigValue<'_>) -> Option<()> {
        let mut section = item.section()?;
        let name = take_name(&mut section);
        let number = section.need("code", "specify the option code (1 to 65535)");
        let form =
            section.need("format", "specify the value format, such as \"text\" or \"addresses\"");
        let enterprise = section.take("enterprise").and_then(|it| it.integer(0..=u32::MAX.into()));
        let enterprise = enterprise.and_then(|number| u32::try_from(number).ok());
        section.finish();
        let (name, code, format) = (name?, code(&number?)?, form?.parse(format)?);
        if enterprise.is_none() && code.definition().is_some() {
            item.fail(format!(
                "option {} is predefined as {code}; use that name instead of \
                defining the option",
                code.0
            ));
        } else if enterprise.is_none() && OptionCode::by_name(&name).is_some() {
            item.fail(format!("another option is already named {name}; choose a different name"));
        } else if self.by_name.insert((enterprise, name.clone()), (code, format)).is_some() {
            item.fail(format!("{name} is already defined; remove one of the definitions"));
        }
        Some(())
    }
}

pub(super) fn code(item: &ConfigValue<'_>) -> Option<OptionCode> {
    item.integer(1..=u16::MAX.into())?.try_into().ok().map(OptionCode)
}

pub(super) fn format(text: &str) -> Result<Format, String> {
    value::choice(text, FORMATS)
}
