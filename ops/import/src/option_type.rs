//! Types of option values in old configurations, and values of these types as octets.

use crate::sources::Sources;
use server_wire::Format;
use std::net::Ipv6Addr;

/// A part of a value of an old configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Atom {
    /// An IPv4 address, or a name with IPv4 addresses in DNS.
    Address,
    Address6,
    /// A domain name in the encoding of RFC 1035.
    DomainName,
    /// One octet, 0 or 1.
    Boolean,
    /// A number of so many octets, signed or unsigned.
    Number {
        octets: usize,
        signed: bool,
    },
    /// Text, or octets in hexadecimal.
    Octets,
    Text,
}

/// The type of further values if there are more values than parts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Repeat {
    Nothing,
    /// The same parts again.
    All,
    /// More values like the last part.
    Last,
}

/// The type of an option's value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ValueType {
    pub(crate) atoms: Vec<Atom>,
    pub(crate) repeat: Repeat,
}

/// A value as it is written, with or without quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Given {
    Text(Vec<u8>),
    Word(String),
}

const fn unsigned(octets: usize) -> Atom {
    Atom::Number { octets, signed: false }
}

/// The types for which `[[option_definition]]` has a format. All others are `hex`.
const FORMATS: &[(&[Atom], Repeat, &str, Format)] = &[
    (&[Atom::Address], Repeat::Nothing, "address", Format::Address),
    (&[Atom::Address], Repeat::All, "addresses", Format::AddressList),
    (&[Atom::Address, Atom::Address], Repeat::All, "address-pairs", Format::AddressPairs),
    (&[Atom::Boolean], Repeat::Nothing, "boolean", Format::Boolean),
    (&[Atom::DomainName], Repeat::Nothing, "domain-name", Format::DomainName),
    (&[Atom::DomainName], Repeat::All, "domain-names", Format::DomainList),
    (&[], Repeat::Nothing, "flag", Format::Flag),
    (&[Atom::Number { octets: 4, signed: true }], Repeat::Nothing, "i32", Format::I32),
    (&[Atom::Address6], Repeat::Nothing, "ipv6-address", Format::Ipv6Address),
    (&[Atom::Text], Repeat::Nothing, "text", Format::Text),
    (&[Atom::Octets], Repeat::Nothing, "text", Format::Text),
    (&[unsigned(1)], Repeat::Nothing, "u8", Format::U8),
    (&[unsigned(1)], Repeat::All, "u8s", Format::U8List),
    (&[unsigned(2)], Repeat::Nothing, "u16", Format::U16),
    (&[unsigned(2)], Repeat::All, "u16s", Format::U16List),
    (&[unsigned(4)], Repeat::Nothing, "u32", Format::U32),
];

impl ValueType {
    /// A type whose format accepts any octets.
    pub(crate) const OPAQUE: ValueType = ValueType { atoms: Vec::new(), repeat: Repeat::All };

    pub(crate) fn one(atom: Atom) -> ValueType {
        ValueType { atoms: vec![atom], repeat: Repeat::Nothing }
    }

    /// Returns the type of a standard option.
    pub(crate) fn of_format(format: Format) -> ValueType {
        let row = FORMATS.iter().find(|(_, _, _, known)| *known == format);
        let (atoms, repeat) = match (row, format) {
            (Some((atoms, repeat, ..)), _) => (atoms.to_vec(), *repeat),
            (None, Format::AddressesOrNone) => (vec![Atom::Address], Repeat::All),
            (None, Format::SlpDirectoryAgent) => (vec![Atom::Boolean, Atom::Address], Repeat::Last),
            (None, Format::SlpServiceScope) => (vec![Atom::Boolean, Atom::Text], Repeat::Nothing),
            (None, _) => (vec![Atom::Octets], Repeat::Nothing),
        };
        ValueType { atoms, repeat }
    }

    /// Returns the format of an `[[option_definition]]`, by its name and for the codec.
    pub(crate) fn format(&self) -> (&'static str, Format) {
        let row = FORMATS
            .iter()
            .find(|(atoms, repeat, ..)| *atoms == self.atoms && *repeat == self.repeat);
        row.map_or(("hex", Format::Opaque), |(_, _, name, format)| (name, *format))
    }

    /// Encodes a value.
    ///
    /// # Errors
    /// It does not have this type. The text has the reason.
    pub(crate) fn encode(
        &self,
        given: &[Given],
        sources: &mut dyn Sources,
    ) -> Result<Vec<u8>, String> {
        let mut octets = Vec::new();
        let count = self.atoms.len();
        for (position, value) in given.iter().enumerate() {
            let atom = match self.repeat {
                _ if position < count => self.atoms[position],
                Repeat::All if count > 0 => self.atoms[position % count],
                Repeat::Last if count > 0 => self.atoms[count - 1],
                _ => {
                    return Err(format!("found {} values, but expected {count}", given.len()));
                }
            };
            atom.encode(value, sources, &mut octets)?;
        }
        let complete = match self.repeat {
            Repeat::All => !given.is_empty() && given.len().is_multiple_of(count),
            _ => given.len() >= count,
        };
        if complete { Ok(octets) } else { Err("a value is missing".to_owned()) }
    }
}

impl Atom {
    fn encode(
        self,
        given: &Given,
        sources: &mut dyn Sources,
        octets: &mut Vec<u8>,
    ) -> Result<(), String> {
        let text = match given {
            Given::Text(text) => String::from_utf8_lossy(text).into_owned(),
            Given::Word(word) => word.clone(),
        };
        let wrong = |wanted: &str| Err(format!("`{text}` is not {wanted}"));
        match self {
            Atom::Address => {
                let addresses = match text.parse() {
                    Ok(address) => vec![address],
                    Err(_) => sources.addresses(&text),
                };
                if addresses.is_empty() {
                    return Err(format!("cannot resolve `{text}`; specify an IP address instead"));
                }
                octets.extend(addresses.iter().flat_map(|address| address.octets()));
            }
            Atom::Address6 => match text.parse::<Ipv6Addr>() {
                Ok(address) => octets.extend(address.octets()),
                Err(_) => return wrong("an IPv6 address"),
            },
            Atom::DomainName => match Format::DomainName.parse_text(&[&text]) {
                Ok(name) => octets.extend(name),
                Err(_) => return wrong("a DNS name"),
            },
            Atom::Boolean => match &text[..] {
                "true" | "on" | "1" => octets.push(1),
                "false" | "off" | "0" => octets.push(0),
                _ => return wrong("true or false"),
            },
            Atom::Number { octets: len, signed } => match number(&text, len, signed) {
                Some(number) => octets.extend_from_slice(&number.to_be_bytes()[8 - len..]),
                None => return wrong(&format!("a {len}-byte integer")),
            },
            Atom::Text => match given {
                Given::Text(text) => octets.extend_from_slice(text),
                Given::Word(word) => octets.extend_from_slice(word.as_bytes()),
            },
            Atom::Octets => match given {
                Given::Text(text) => octets.extend_from_slice(text),
                Given::Word(word) => match hexadecimal(word) {
                    Some(value) => octets.extend(value),
                    None => return wrong("a sequence of hexadecimal octets"),
                },
            },
        }
        Ok(())
    }
}

/// Parses a number that fits into so many octets.
fn number(text: &str, octets: usize, signed: bool) -> Option<i64> {
    let number = match text.strip_prefix("0x") {
        Some(digits) => i64::from_str_radix(digits, 16).ok()?,
        None => text.parse().ok()?,
    };
    let bits = 8 * octets as u32;
    // dhcpd takes the unsigned numbers for a signed type, too.
    let least = if signed { -(1i64 << (bits - 1)) } else { 0 };
    (least..1i64 << bits).contains(&number).then_some(number)
}

/// Parses octets as in old configurations: `0:16:3e`, `00163e` or `0x00163e`.
pub(crate) fn hexadecimal(text: &str) -> Option<Vec<u8>> {
    let octet = |digits: &str| {
        let is_octet =
            matches!(digits.len(), 1 | 2) && digits.bytes().all(|d| d.is_ascii_hexdigit());
        is_octet.then(|| u8::from_str_radix(digits, 16).ok())?
    };
    if let Some(separator) = [':', '-', ' '].into_iter().find(|sign| text.contains(*sign)) {
        return text.split(separator).map(octet).collect();
    }
    let digits = text.strip_prefix("0x").unwrap_or(text);
    if !digits.is_ascii() || digits.is_empty() {
        return None;
    }
    // With an odd number of digits, the first octet has one digit.
    let (first, rest) = digits.split_at(digits.len() % 2);
    let first = (!first.is_empty()).then_some(first);
    let rest = rest.as_bytes().chunks(2).map(|pair| std::str::from_utf8(pair).unwrap_or_default());
    first.into_iter().chain(rest).map(octet).collect()
}
