//! `[[option_definition]]`: options and vendor sub-options that the codec does not know, with a
//! declared format.

use super::v6::definitions::Definitions6;
use ops_config_file::{ConfigValue, Section};
use server_wire::{Format, OptionCode};

/// Formats by their names in the file.
const FORMATS: &[(&str, Format)] = &[
    ("address", Format::Address),
    ("addresses", Format::AddressList),
    ("address-pairs", Format::AddressPairs),
    ("boolean", Format::Boolean),
    ("domain-name", Format::DomainName),
    ("domain-names", Format::DomainList),
    ("flag", Format::Flag),
    ("hex", Format::Opaque),
    ("i32", Format::I32),
    ("ipv6-address", Format::Ipv6Address),
    ("routes", Format::Routes),
    ("text", Format::Text),
    ("u16", Format::U16),
    ("u16s", Format::U16List),
    ("u32", Format::U32),
    ("u8", Format::U8),
    ("u8s", Format::U8List),
];

/// The code space of a definition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Space {
    /// Options.
    Options,
    /// The sub-options of option 43 (RFC 2132 section 8.4).
    Vendor,
    /// The sub-options of option 125 for this enterprise number (RFC 3925 section 4).
    Enterprise(u32),
}

/// An option that the file defines.
#[derive(Clone, Debug)]
pub(crate) struct Definition {
    pub(crate) name: String,
    pub(crate) space: Space,
    pub(crate) code: u8,
    pub(crate) format: Format,
}

/// All definitions of the file.
#[derive(Clone, Debug, Default)]
pub(crate) struct Definitions {
    ipv4: Vec<Definition>,
    pub(crate) ipv6: Definitions6,
    /// True if tables of vendor sub-options merge across levels.
    pub(super) merges_vendor_options: bool,
}

impl Definitions {
    /// Reads the list. A definition that conflicts with another one, or with an option that the
    /// codec knows, is reported and left out.
    pub(crate) fn read(root: &mut Section<'_>) -> Definitions {
        let mut definitions =
            Definitions { ipv6: Definitions6::read(root), ..Definitions::default() };
        for item in root.take("option_definition").map(|item| item.items()).unwrap_or_default() {
            if let Some(definition) = read(&item).filter(|new| definitions.admits(new, &item)) {
                definitions.ipv4.push(definition);
            }
        }
        definitions
    }

    /// Sets whether the vendor options that are read with these definitions merge across levels.
    pub(super) fn merging(mut self, merges: bool) -> Definitions {
        (self.merges_vendor_options, self.ipv6.merges_vendor_options) = (merges, merges);
        self
    }

    /// Returns the definitions that are not of sub-options.
    pub(crate) fn options(&self) -> impl Iterator<Item = &Definition> {
        self.ipv4.iter().filter(|known| known.space == Space::Options)
    }

    pub(crate) fn by_name(&self, space: Space, name: &str) -> Option<&Definition> {
        self.ipv4.iter().find(|known| known.space == space && known.name == name)
    }

    /// Returns `None` if vendors use this code with different formats.
    pub(crate) fn by_code(&self, space: Space, code: u8) -> Option<&Definition> {
        let mut all = self.ipv4.iter().filter(|known| known.space == space && known.code == code);
        all.next().filter(|first| all.all(|other| other.format == first.format))
    }

    fn admits(&self, new: &Definition, item: &ConfigValue<'_>) -> bool {
        // An enterprise number is one vendor. Elsewhere each vendor has its own use of a code.
        let is_of_one_vendor = matches!(new.space, Space::Enterprise(_));
        let same_code = self.by_code(new.space, new.code).filter(|_| is_of_one_vendor);
        if let Some(known) = self.by_name(new.space, &new.name).or(same_code) {
            item.fail(format!(
                "option {} (code {}) is already defined; remove one of the definitions",
                known.name, known.code
            ));
            return false;
        }
        if new.space == Space::Options {
            let code = OptionCode(new.code);
            if let Some(known) = code.name().filter(|_| !code.is_private_for_clients()) {
                item.fail(format!(
                    "option {} is predefined as {known}; use that name instead of \
                    defining the option",
                    new.code
                ));
                return false;
            }
            if OptionCode::by_name(&new.name).is_some() {
                item.fail(format!(
                    "another option is already named {}; choose a different name",
                    new.name
                ));
                return false;
            }
        }
        true
    }
}

fn read(item: &ConfigValue<'_>) -> Option<Definition> {
    let mut section = item.section()?;
    let name = take_name(&mut section);
    let code = section.need("code", "specify the option code (1 to 254)");
    let format = section
        .need("format", "specify the value format, such as \"text\" or \"addresses\"")
        .and_then(|item| item.parse(format));
    let enterprise = section.take("enterprise");
    let vendor = section.take("vendor").and_then(|item| item.boolean()).unwrap_or_default();
    section.finish();
    let space = match enterprise {
        Some(item) if vendor => {
            item.fail(
                "set either `vendor` (for option 43) or `enterprise` (for option 125), but not \
                 both",
            );
            return None;
        }
        // The upper bound has 32 bits.
        Some(item) => Space::Enterprise(item.integer(0..=u32::MAX.into())? as u32),
        None if vendor => Space::Vendor,
        None => Space::Options,
    };
    // Only options have a Pad. The upper bound is that of an octet.
    let code = code.and_then(|item| item.integer(u64::from(space == Space::Options)..=254));
    Some(Definition { name: name?, space, code: code? as u8, format: format? })
}

pub(super) fn format(text: &str) -> Result<Format, String> {
    let found = FORMATS.iter().find(|(name, _)| *name == text).map(|(_, format)| *format);
    found.ok_or_else(|| {
        let known: Vec<&str> = FORMATS.iter().map(|(name, _)| *name).collect();
        format!("`{text}` is not a valid format; use one of {}", known.join(", "))
    })
}

pub(super) fn take_name(section: &mut Section<'_>) -> Option<String> {
    section.need("name", "specify a name for the option").and_then(|item| {
        let name = item.text()?;
        let plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        if !name.starts_with(|c: char| c.is_ascii_lowercase()) || !name.chars().all(plain) {
            item.fail(
                "must consist of lowercase letters, digits and hyphens, and begin with a letter",
            );
            return None;
        }
        Some(name.to_owned())
    })
}
