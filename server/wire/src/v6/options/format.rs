//! The text forms of DHCPv6 options, in the configuration file and on the screen.

use super::softwire::{LIGHTWEIGHT, MAP_E, MAP_T};
use super::structures::{
    ADDRESS_LIST, NTP_SERVERS, REFRESH_TIME, RETRANSMISSION_TIME, TEXT_LIST, URL, VENDOR_CLASS,
    VENDOR_OPTIONS,
};
use crate::v4::options::format::{VALUE_LEN_MAX, parse_structure, print_structure};
use crate::v4::options::structure::Structure;
use crate::{Format as Format4, TextError};

/// The format of an option's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Format {
    /// Generated automatically, and cannot be configured.
    Protocol,
    /// The option has no value. Set it to `true` to send it.
    Flag,
    /// One octet, 0 or 1: `true` or `false`.
    Boolean,
    /// A number from 0 to 255.
    U8,
    /// A number from 0 to 65535.
    U16,
    /// One or more numbers from 0 to 65535.
    U16List,
    /// A number from 0 to 4294967295.
    U32,
    /// A signed 32-bit integer: `-3600`.
    I32,
    /// One IPv6 address.
    Address,
    /// At least one IPv6 address.
    AddressList,
    /// A non-empty string.
    Text,
    /// One or more strings. Each is sent with a length prefix.
    TextList,
    /// A URL, with an IPv6 address in brackets: `tftp://[2001:db8::69]/boot.efi`.
    Url,
    /// Raw octets in hexadecimal: `01:02:ff`.
    Opaque,
    /// One or more domain names.
    DomainList,
    /// One domain name.
    DomainName,
    /// Option 16: an enterprise number and a string, `343 HTTPClient`, or any value in hexadecimal.
    VendorClass,
    /// Option 17: an enterprise number and its sub-options.
    VendorOptions,
    /// Option 32: seconds, at least 600.
    RefreshTime,
    /// Option 36: `client DE`, `network DE` or `server DE`, then elements such as `3 Munich`.
    GeoconfCivic,
    /// Option 56: addresses, multicast groups or names.
    NtpServers,
    /// Options 82 and 83: seconds, from 60 to 86400.
    RetransmissionTime,
    /// Option 94: rules `rule 2001:db8::/40 192.0.2.0/24 16` with the length of the EA bits, and
    /// border relays `br 2001:db8:ff::1`. A rule may end in `forwarding`, then in `ports 6 0/0`:
    /// offset, port set ID (PSID) and PSID length.
    MapE,
    /// Option 95: rules as in option 94, and one default rule `dmr 2001:db8:64::/64`.
    MapT,
    /// Option 96: border relays as in option 94, and at most one
    /// `bind 2001:db8:1::/56 192.0.2.7`, which may end in `ports 0 5/6`.
    Lightweight,
    /// Option 136: URIs, `https://bootstrap.example:8443`.
    SztpRedirect,
}

/// What reads and writes a text form.
enum Form {
    Shared(Format4),
    Own(&'static Structure),
}

impl Format {
    /// Encodes values given as text. Domain names are not compressed [V-03].
    ///
    /// # Errors
    /// A value does not have the option's format, or there are too many or too few values.
    pub fn parse_text(self, values: &[&str]) -> Result<Vec<u8>, TextError> {
        let structure = match self.form() {
            Form::Shared(format) => return format.parse_text(values),
            Form::Own(structure) => structure,
        };
        let mut out = Vec::new();
        match values.len() {
            0 => return Err(TextError::Missing),
            given @ 2.. if !structure.is_list => return Err(TextError::TooMany { given, most: 1 }),
            _ => parse_structure(structure, values, &mut out)?,
        }
        if out.len() > VALUE_LEN_MAX {
            return Err(TextError::TooLong { len: out.len(), len_max: VALUE_LEN_MAX });
        }
        Ok(out)
    }

    /// Returns a value as text. If it does not have this format, it is in hexadecimal.
    pub fn print_text(self, value: &[u8]) -> Vec<String> {
        match self.form() {
            Form::Shared(format) => format.print_text(value),
            Form::Own(structure) => print_structure(structure, value),
        }
    }

    fn form(self) -> Form {
        use Form::{Own, Shared};
        match self {
            Self::Protocol | Self::Opaque => Shared(Format4::Opaque),
            Self::Flag => Shared(Format4::Flag),
            Self::Boolean => Shared(Format4::Boolean),
            Self::U8 => Shared(Format4::U8),
            Self::U16 => Shared(Format4::U16),
            Self::U16List => Shared(Format4::U16List),
            Self::U32 => Shared(Format4::U32),
            Self::I32 => Shared(Format4::I32),
            Self::Address => Shared(Format4::Ipv6Address),
            Self::Text => Shared(Format4::Text),
            Self::DomainList => Shared(Format4::DomainList),
            Self::DomainName => Shared(Format4::DomainName),
            Self::GeoconfCivic => Shared(Format4::GeoconfCivic),
            Self::SztpRedirect => Shared(Format4::SztpRedirect),
            Self::AddressList => Own(&ADDRESS_LIST),
            Self::TextList => Own(&TEXT_LIST),
            Self::Url => Own(&URL),
            Self::VendorClass => Own(&VENDOR_CLASS),
            Self::VendorOptions => Own(&VENDOR_OPTIONS),
            Self::RefreshTime => Own(&REFRESH_TIME),
            Self::NtpServers => Own(&NTP_SERVERS),
            Self::RetransmissionTime => Own(&RETRANSMISSION_TIME),
            Self::MapE => Own(&MAP_E),
            Self::MapT => Own(&MAP_T),
            Self::Lightweight => Own(&LIGHTWEIGHT),
        }
    }
}
