//! The DHCPv6 options that can be set by name, for forms.

use super::definitions::Definitions6;
use crate::network::option_names::{OptionName, with_defined};
use server_wire::v6::options::registry;
use server_wire::v6::{Format, OptionCode};

/// Returns the standard DHCPv6 options and those that this network.toml defines, sorted by name.
pub fn option_names6(source: &str) -> Vec<OptionName> {
    // The preference is set in `[clients6]`.
    let standard =
        registry::definitions().iter().filter(|known| known.code != OptionCode::PREFERENCE);
    let standard = standard.filter_map(|known| describe(known.name, known.code, known.format));
    with_defined(standard.collect(), source, |root| {
        let definitions = Definitions6::read(root);
        definitions
            .options()
            .filter_map(|(name, code, format)| describe(name, code, format))
            .collect()
    })
}

/// Returns `None` for structured values, which do not fit in a form field.
fn describe(name: &str, code: OptionCode, format: Format) -> Option<OptionName> {
    let (item_type, is_list, example) = match format {
        Format::Flag | Format::Boolean => ("boolean", false, "true"),
        Format::U8 | Format::U16 => ("number", false, "8"),
        Format::U32 | Format::I32 | Format::RefreshTime | Format::RetransmissionTime => {
            ("number", false, "3600")
        }
        Format::U16List => ("number", true, "100, 200"),
        Format::Address => ("string", false, "2001:db8::1"),
        Format::AddressList | Format::NtpServers => ("string", true, "2001:db8::1, 2001:db8::2"),
        Format::Text => ("string", false, "text"),
        Format::TextList => ("string", true, "first, second"),
        Format::Url => ("string", false, "tftp://[2001:db8::69]/boot.efi"),
        Format::Opaque => ("string", false, "01:02:ff"),
        Format::VendorClass => ("string", false, "343 HTTPClient"),
        Format::DomainName => ("string", false, "example.net"),
        Format::DomainList => ("string", true, "a.example, b.example"),
        Format::SztpRedirect => ("string", true, "https://bootstrap.example:8443"),
        Format::GeoconfCivic => ("string", true, "client DE, 3 Munich"),
        Format::MapE => ("string", true, "rule 2001:db8::/40 192.0.2.0/24 16, br 2001:db8:ff::1"),
        Format::MapT => {
            ("string", true, "rule 2001:db8::/40 192.0.2.0/24 16, dmr 2001:db8:64::/64")
        }
        Format::Lightweight => ("string", true, "br 2001:db8:ff::1"),
        Format::Protocol | Format::VendorOptions => return None,
    };
    let (name, item_type, example) = (name.to_owned(), item_type.to_owned(), example.to_owned());
    Some(OptionName { name, code: code.0, item_type, is_list, example })
}
