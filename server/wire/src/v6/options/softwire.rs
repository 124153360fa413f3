//! Options 94 to 96, the containers for IPv4 over IPv6 (RFC 7598). Each text is one sub-option.
//!
//! A client silently discards a container that lacks a part, so the configured one is checked [X-16].

use super::ia::mask;
use super::{OptionCode, Options};
use crate::reader::Reader;
use crate::v4::options::structure::Structure;
use crate::v6::Writer;
use std::net::{Ipv4Addr, Ipv6Addr};

const RULE: OptionCode = OptionCode(89);
const BORDER_RELAY: OptionCode = OptionCode(90);
const DEFAULT_RULE: OptionCode = OptionCode(91);
const BINDING: OptionCode = OptionCode(92);
const PORTS: OptionCode = OptionCode(93);

const EA_BITS_MAX: u8 = 48;
const PORT_BITS: u8 = 16;

pub(super) static MAP_E: Structure = Structure {
    wanted: "a list of MAP-E rules and border relays, such as \
             `rule 2001:db8::/40 192.0.2.0/24 16` and `br 2001:db8:ff::1`",
    is_list: true,
    read: |value| read(value, |counts| matches!(counts, (1.., 1.., 0, 0))),
    write,
};

pub(super) static MAP_T: Structure = Structure {
    wanted: "a list of MAP-T rules such as `rule 2001:db8::/40 192.0.2.0/24 16`, plus one default \
             mapping rule such as `dmr 2001:db8:64::/64`",
    is_list: true,
    read: |value| read(value, |counts| matches!(counts, (1.., 0, 1, 0))),
    write,
};

pub(super) static LIGHTWEIGHT: Structure = Structure {
    wanted: "a list of border relays such as `br 2001:db8:ff::1`, plus at most one binding such as \
             `bind 2001:db8:1::/56 192.0.2.7`",
    is_list: true,
    read: |value| read(value, |counts| matches!(counts, (0, 1.., 0, 0 | 1))),
    write,
};

/// `is_complete` gets the numbers of rules, border relays, default rules and bindings.
fn read(
    value: &[u8],
    is_complete: fn((usize, usize, usize, usize)) -> bool,
) -> Option<Vec<String>> {
    let parts = Options::decode(value).ok()?;
    let counts = [RULE, BORDER_RELAY, DEFAULT_RULE, BINDING].map(|code| parts.all(code).count());
    is_complete(counts.into()).then(|| parts.iter().map(read_part).collect())?
}

fn read_part((code, value): (OptionCode, &[u8])) -> Option<String> {
    let reader = &mut Reader::new(value);
    let text = match code {
        RULE => {
            let [flags, ea_bits, length] = *reader.array()?;
            let (ipv4, ipv6) = (reader.address()?, read_prefix(reader)?);
            let forwarding = if flags & 1 == 0 { "" } else { " forwarding" };
            format!("rule {ipv6} {ipv4}/{length} {ea_bits}{forwarding}")
        }
        BORDER_RELAY => format!("br {}", reader.address6()?),
        DEFAULT_RULE => format!("dmr {}", read_prefix(reader)?),
        BINDING => {
            let (ipv4, ipv6) = (reader.address()?, read_prefix(reader)?);
            format!("bind {ipv6} {ipv4}")
        }
        _ => return None,
    };
    let Some(ports) = Options::decode(reader.rest()).ok()?.get(PORTS) else { return Some(text) };
    let [offset, bits, high, low] = ports.try_into().ok()?;
    let set = u32::from_be_bytes([0, 0, high, low]) >> PORT_BITS.checked_sub(bits)?;
    Some(format!("{text} ports {offset} {set}/{bits}"))
}

fn read_prefix(reader: &mut Reader<'_>) -> Option<String> {
    let length = reader.u8()?;
    let sent = reader.take(length.div_ceil(8).into())?;
    let mut octets = [0; 16];
    octets.get_mut(..sent.len())?.copy_from_slice(sent);
    Some(format!("{}/{length}", Ipv6Addr::from(octets)))
}

fn write(_: usize, text: &str, out: &mut Vec<u8>) -> Option<()> {
    let words: Vec<&str> = text.split_whitespace().collect();
    Writer::append(out, |writer| match words[..] {
        ["rule", ipv6, ipv4, ea_bits, ref rest @ ..] => writer.nested(RULE, |rule| {
            let after_flag = rest.strip_prefix(&["forwarding"]);
            let (ipv4, length) = with_length::<Ipv4Addr>(ipv4, 32)?;
            let ea_bits = ea_bits.parse().ok().filter(|bits| *bits <= EA_BITS_MAX)?;
            (ipv4.to_bits().checked_shl(length.into()).unwrap_or(0) == 0).then_some(())?;
            rule.octets(&[after_flag.is_some().into(), ea_bits, length]);
            rule.octets(&ipv4.octets());
            write_prefix(ipv6, rule)?;
            write_ports(after_flag.unwrap_or(rest), rule)
        }),
        ["br", address] => {
            writer.option(BORDER_RELAY, &address.parse::<Ipv6Addr>().ok()?.octets());
            Some(())
        }
        ["dmr", prefix] => writer.nested(DEFAULT_RULE, |rule| write_prefix(prefix, rule)),
        ["bind", ipv6, ipv4, ref rest @ ..] => writer.nested(BINDING, |binding| {
            binding.octets(&ipv4.parse::<Ipv4Addr>().ok()?.octets());
            write_prefix(ipv6, binding)?;
            write_ports(rest, binding)
        }),
        _ => None,
    })
    .ok()?
}

fn write_prefix(text: &str, writer: &mut Writer<'_>) -> Option<()> {
    let (prefix, length) = with_length::<Ipv6Addr>(text, 128)?;
    (prefix.to_bits() & !mask(length) == 0).then(|| {
        writer.octets(&[length]);
        writer.octets(&prefix.octets()[..length.div_ceil(8).into()]);
    })
}

fn write_ports(words: &[&str], writer: &mut Writer<'_>) -> Option<()> {
    let ["ports", offset, set] = words else { return words.is_empty().then_some(()) };
    let offset = offset.parse().ok().filter(|offset| *offset < PORT_BITS)?;
    let (set, bits) = with_length::<u16>(set, PORT_BITS - offset)?;
    let [high, low] = u16::try_from(u32::from(set) << (PORT_BITS - bits)).ok()?.to_be_bytes();
    writer.option(PORTS, &[offset, bits, high, low]);
    Some(())
}

/// Parses `value/length`.
fn with_length<T: std::str::FromStr>(text: &str, length_max: u8) -> Option<(T, u8)> {
    let (value, length) = text.split_once('/')?;
    Some((value.parse().ok()?, length.parse().ok().filter(|length| *length <= length_max)?))
}
