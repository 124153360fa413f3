//! The short text forms that DHCPv4 does not have.

use super::{OptionCode, Options};
use crate::v4::options::format::{escape_text, hexadecimal, parse_hexadecimal, unescape_text};
use crate::v4::options::o119_domain_search::encode_name;
use crate::v4::options::structure::{
    Structure, disambiguate_name, escape_in_name, parts, single_name,
};
use crate::v6::Writer;
use std::net::{IpAddr, Ipv6Addr};
use std::ops::RangeBounds;

pub(super) static ADDRESS_LIST: Structure = Structure {
    wanted: "an IPv6 address",
    is_list: true,
    read: |value| parts(value, |reader| Some(reader.address6()?.to_string())),
    write: |_, text, out| {
        out.extend(text.parse::<Ipv6Addr>().ok()?.octets());
        Some(())
    },
};

pub(super) static TEXT_LIST: Structure = Structure {
    wanted: "a text",
    is_list: true,
    read: |value| {
        parts(value, |reader| {
            let len = reader.u16()?;
            reader.take(len.into()).map(escape_text)
        })
    },
    write: |_, text, out| {
        let octets = unescape_text(text)?;
        out.extend(u16::try_from(octets.len()).ok()?.to_be_bytes());
        out.extend(octets);
        Some(())
    },
};

//
pub(super) static URL: Structure = Structure {
    wanted: "a URL such as `http://[2001:db8::80]/file`",
    is_list: false,
    read: |value| Some(vec![String::from_utf8(value.to_vec()).ok()?]),
    write: |_, text, out| is_url(text).then(|| out.extend(text.bytes())),
};

pub(super) static VENDOR_CLASS: Structure = Structure {
    wanted: "an enterprise number and a string, such as `343 HTTPClient`, or hexadecimal octets",
    is_list: false,
    read: |value| {
        let text = read_vendor_class(value).unwrap_or_else(|| hexadecimal(value));
        (!value.is_empty()).then(|| vec![text])
    },
    write: |place, text, out| match text.split_once(' ') {
        Some((enterprise, class)) => {
            // A leading zero suggests hexadecimal octets that are separated by spaces.
            let number =
                enterprise.parse::<u32>().ok().filter(|it| it.to_string() == enterprise)?;
            out.extend(number.to_be_bytes());
            (TEXT_LIST.write)(place, class, out)
        }
        None => parse_hexadecimal(text).map(|octets| out.extend(octets)),
    },
};

pub(super) static VENDOR_OPTIONS: Structure = Structure {
    wanted: "an enterprise number and its sub-options in hexadecimal",
    is_list: false,
    read: |value| Options::decode(value.get(4..)?).is_ok().then(|| vec![hexadecimal(value)]),
    write: |_, text, out| parse_hexadecimal(text).map(|octets| out.extend(octets)),
};

// [V-44]
pub(super) static REFRESH_TIME: Structure = Structure {
    wanted: "a number of seconds (600 or more)",
    is_list: false,
    read: read_seconds,
    write: |_, text, out| push_seconds(text, 600.., out),
};

// [V-45]
pub(super) static RETRANSMISSION_TIME: Structure = Structure {
    wanted: "a number of seconds from 60 to 86400",
    is_list: false,
    read: read_seconds,
    write: |_, text, out| push_seconds(text, 60..=86_400, out),
};

/// The sub-options of option 56 (RFC 5908 section 4).
const NTP_ADDRESS: OptionCode = OptionCode(1);
const NTP_GROUP: OptionCode = OptionCode(2);
const NTP_NAME: OptionCode = OptionCode(3);

pub(super) static NTP_SERVERS: Structure = Structure {
    wanted: "an IPv6 address or a domain name",
    is_list: true,
    read: |value| {
        let source = |(code, value): (OptionCode, &[u8])| match code {
            NTP_NAME => Some(disambiguate_name(escape_in_name(&single_name(value)?, |c| c == ':'))),
            _ => Some(Ipv6Addr::from(<[u8; 16]>::try_from(value).ok()?).to_string()),
        };
        Options::decode(value).ok()?.iter().map(source).collect()
    },
    write: |_, text, out| {
        let (code, value) = match text.parse() {
            Ok(IpAddr::V6(group)) if group.is_multicast() => (NTP_GROUP, group.octets().to_vec()),
            Ok(IpAddr::V6(address)) => (NTP_ADDRESS, address.octets().to_vec()),
            // A mistyped address must not pass for a name.
            Err(_) if !text.contains(':') => {
                let mut name = Vec::new();
                encode_name(text, &mut name)?;
                (NTP_NAME, name)
            }
            _ => return None,
        };
        Writer::append(out, |writer| writer.option(code, &value)).ok()
    },
};

/// Returns `None` unless the option has exactly one string.
fn read_vendor_class(value: &[u8]) -> Option<String> {
    let (enterprise, data) = value.split_first_chunk()?;
    let [class]: [String; 1] = (TEXT_LIST.read)(data)?.try_into().ok()?;
    Some(format!("{} {class}", u32::from_be_bytes(*enterprise)))
}

fn read_seconds(value: &[u8]) -> Option<Vec<String>> {
    Some(vec![u32::from_be_bytes(value.try_into().ok()?).to_string()])
}

fn push_seconds(text: &str, permitted: impl RangeBounds<u32>, out: &mut Vec<u8>) -> Option<()> {
    let seconds: u32 = text.parse().ok()?;
    permitted.contains(&seconds).then(|| out.extend(seconds.to_be_bytes()))
}

/// Finds the usual mistakes: a file name without a scheme, and an address without brackets.
fn is_url(text: &str) -> bool {
    let Some((scheme, rest)) = text.split_once(':') else { return false };
    let authority = rest.strip_prefix("//").and_then(|rest| rest.split(['/', '?']).next());
    let host = authority.and_then(|authority| authority.rsplit('@').next()).unwrap_or_default();
    scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.bytes().all(|octet| octet.is_ascii_graphic())
        && (host.starts_with('[') || host.matches(':').count() <= 1)
}
