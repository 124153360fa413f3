//! The names of the fields in expressions.

use crate::network::definitions::{Definitions, Space};
use replication_ledger::{ClassFamily, Field, Part};
use server_wire::{OptionCode, SubOptionCode, v6};

/// The type of the values of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// Numbers.
    Number,
    /// Numbers and names of message types.
    MessageType,
    /// Addresses, ranges and prefixes.
    Address,
    /// The same of IPv6.
    Address6,
    /// The same of both families.
    EitherAddress,
    /// Octets.
    Octets,
    /// Text.
    Text,
    /// Any value of its option.
    Any,
}

const FIELDS: &[(&str, Field, Kind)] = &[
    ("chaddr", Field::HardwareAddress, Kind::Octets),
    ("htype", Field::HardwareType, Kind::Number),
    ("hlen", Field::HardwareLength, Kind::Number),
    ("hops", Field::Hops, Kind::Number),
    ("secs", Field::Seconds, Kind::Number),
    ("flags", Field::Flags, Kind::Number),
    ("xid", Field::TransactionId, Kind::Number),
    ("ciaddr", Field::ClientAddress, Kind::Address),
    ("giaddr", Field::RelayAddress, Kind::Address),
    ("sname", Field::ServerName, Kind::Text),
    ("file", Field::File, Kind::Text),
    ("message-type", Field::MessageType, Kind::MessageType),
    ("subnet", Field::Subnet, Kind::Address),
    ("network", Field::Network, Kind::Text),
    ("duid", Field::Option6(v6::OptionCode::CLIENT_ID.0), Kind::Octets),
    ("link-address", Field::LinkAddress, Kind::Address6),
    ("fqdn.hostname", Field::FqdnHostName, Kind::Text),
];

/// The messages that a server receives, by their names and numbers.
pub(super) const MESSAGE_TYPES: &[(&str, u32)] =
    &[("discover", 1), ("request", 3), ("decline", 4), ("release", 7), ("inform", 8)];

/// Returns the type of a part of a field. A part of a number is a string of octets.
pub(super) fn kind(part: Part, family: ClassFamily) -> Kind {
    let whole = part == Part::whole(part.field);
    let row = FIELDS.iter().find(|(_, field, _)| *field == part.field);
    match row {
        Some((_, Field::Subnet, _)) if whole => match family {
            ClassFamily::Ipv4 => Kind::Address,
            ClassFamily::Ipv6 => Kind::Address6,
            ClassFamily::All => Kind::EitherAddress,
        },
        Some((_, _, kind)) if whole || matches!(kind, Kind::Octets | Kind::Text) => *kind,
        _ => Kind::Any,
    }
}

/// True if the word is meant as a field, even if it is misspelled after its prefix.
pub(super) fn is_field(word: &str) -> bool {
    let prefix = word.split_once('.').map(|(prefix, _)| prefix);
    FIELDS.iter().any(|(name, ..)| *name == word)
        || matches!(prefix, Some("option" | "relay" | "option6" | "relay6"))
}

/// Returns the field of this name.
///
/// # Errors
/// There is no such field. The text lists the known ones.
pub(super) fn field(word: &str, definitions: &Definitions) -> Result<Field, String> {
    if let Some((_, field, _)) = FIELDS.iter().find(|(name, ..)| *name == word) {
        return Ok(*field);
    }
    let mut words = word.split('.');
    let (space, name) = (words.next(), words.next());
    let (inner, innermost, more) = (words.next(), words.next(), words.next());
    match (space, name, inner, innermost, more) {
        (Some("relay"), Some(name), None, ..) => relay(name),
        (Some("option6"), Some(name), None, ..) => code6(name, definitions).map(Field::Option6),
        (Some("relay6"), Some(name), None, ..) => code6(name, definitions).map(Field::Relay6),
        (Some("option"), Some(name), inner, innermost, None) => {
            option(name, inner, innermost, definitions)
        }
        _ => {
            let known: Vec<&str> = FIELDS.iter().map(|(name, ..)| *name).collect();
            Err(format!(
                "expected option.NAME, relay.NAME, option6.NAME, relay6.NAME or one of {}",
                known.join(", ")
            ))
        }
    }
}

/// Refuses a field that no client of this family has.
pub(super) fn of_family(field: Field, family: ClassFamily) -> Result<Field, String> {
    const OF_LINE: [SubOptionCode; 4] = [
        SubOptionCode::CIRCUIT_ID,
        SubOptionCode::REMOTE_ID,
        SubOptionCode::SUBSCRIBER_ID,
        SubOptionCode::RELAY_ID,
    ];
    let (is_absent, reason) = match field {
        Field::HardwareAddress | Field::Subnet | Field::Network | Field::FqdnHostName => {
            return Ok(field);
        }
        Field::RelaySubOption(code) if OF_LINE.contains(&SubOptionCode(code)) => return Ok(field),
        Field::Option6(_) | Field::Relay6(_) | Field::LinkAddress => (
            !family.has_ipv6(),
            "expected a DHCPv4 field; DHCPv6 fields require a class or key with family = \"ipv6\" or \
             \"all\"",
        ),
        _ => (
            !family.has_ipv4(),
            "this field exists only in DHCPv4; expected a DHCPv6 field such as `duid` or \
             `option6.NAME`",
        ),
    };
    if is_absent { Err(reason.to_owned()) } else { Ok(field) }
}

fn code6(name: &str, definitions: &Definitions) -> Result<u16, String> {
    let known = definitions.ipv6.option(name).map(|(code, _)| code.0);
    let wanted = || "expected the name or number of a DHCPv6 option after the dot".to_owned();
    known.or_else(|| name.parse().ok()).ok_or_else(wanted)
}

fn code(name: &str) -> Option<u8> {
    name.parse().ok().filter(|code| (1..=254).contains(code))
}

fn relay(name: &str) -> Result<Field, String> {
    let known = SubOptionCode::by_name(name).map(|code| code.0);
    // Sub-options have no Pad and no End, so every number is a code.
    let found = known.or_else(|| name.parse().ok()).map(Field::RelaySubOption);
    found.ok_or_else(|| {
        "expected the name or number of an option 82 sub-option after `relay.`".into()
    })
}

fn option(
    name: &str,
    inner: Option<&str>,
    innermost: Option<&str>,
    definitions: &Definitions,
) -> Result<Field, String> {
    let defined = |space, name| definitions.by_name(space, name).map(|found| found.code);
    let known = OptionCode::by_name(name).map(|code| code.0);
    let Some(option) = known.or_else(|| defined(Space::Options, name)).or_else(|| code(name))
    else {
        return Err("expected the name or number of an option after `option.`".into());
    };
    let Some(inner) = inner else { return Ok(Field::Option(option)) };
    let by_enterprise = [OptionCode::VI_VENDOR_CLASS, OptionCode::VI_VENDOR_SPECIFIC];
    if !by_enterprise.contains(&OptionCode(option)) {
        let found = defined(Space::Vendor, inner).filter(|_| is_vendor(option));
        let found = found.or_else(|| code(inner)).filter(|_| innermost.is_none());
        let wanted = || "expected a sub-option code after the option".to_owned();
        return found.map(|sub| Field::SubOption(option, sub)).ok_or_else(wanted);
    }
    let Ok(enterprise) = inner.parse() else {
        return Err("expected an enterprise number after the option".into());
    };
    let Some(innermost) = innermost else { return Ok(Field::Enterprise(option, enterprise)) };
    let found = defined(Space::Enterprise(enterprise), innermost).or_else(|| code(innermost));
    let wanted = || "expected a sub-option code after the enterprise number".to_owned();
    found.map(|sub| Field::EnterpriseSubOption(option, enterprise, sub)).ok_or_else(wanted)
}

fn is_vendor(option: u8) -> bool {
    OptionCode(option) == OptionCode::VENDOR_SPECIFIC_INFORMATION
}
