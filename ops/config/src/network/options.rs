//! The options in the configuration, by name or by code.

use super::computed;
use super::definitions::{self, Definitions, Space};
use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{ClassFamily, ComputedPart, Octets, OptionValue, Sending};
use server_wire::options::registry;
use server_wire::{Format, OptionCode, PART_LEN_MAX, TextError, VendorBlocks};
use std::collections::BTreeMap;

/// Reads a table of options. Wrong ones are reported and left out. The result is sorted by code.
pub(crate) fn read(section: &Section<'_>, definitions: &Definitions) -> Vec<OptionValue> {
    let mut found: Vec<(OptionValue, ConfigValue<'_>)> = Vec::new();
    for (name, item) in section.entries() {
        let option = match is_long_form(name, &item, definitions) {
            true => in_long_form(name, &item, definitions),
            false => by_name(name, &item, definitions),
        };
        let Some(option) = option else { continue };
        if let Some((first, place)) = found.iter().find(|(other, _)| other.code == option.code) {
            item.fail(format!("option {} is already set by {}", first.code, place.path));
            continue;
        }
        found.push((option, item));
    }
    found.sort_by_key(|(option, _)| option.code);
    found.into_iter().map(|(option, _)| option).collect()
}

const VENDOR: OptionCode = OptionCode::VENDOR_SPECIFIC_INFORMATION;
const ENTERPRISES: OptionCode = OptionCode::VI_VENDOR_SPECIFIC;

/// Reads the blocks of option 125: for each enterprise number, its sub-options.
fn enterprises(
    section: &Section<'_>,
    definitions: &Definitions,
    parts: &mut Vec<ComputedPart>,
) -> Option<Vec<u8>> {
    let mut data = Vec::new();
    for (number, item) in section.entries() {
        let Ok(enterprise) = number.parse() else {
            item.fail(format!("`{number}` is not an enterprise number; use a value such as 4491"));
            continue;
        };
        let Some(space) = item.section() else { continue };
        let block = sub_options(&space, Space::Enterprise(enterprise), definitions, parts);
        if VendorBlocks::encode_block(enterprise, &block, &mut data).is_none() {
            item.fail(format!(
                "the sub-options total {} octets; the limit per enterprise number is 255",
                block.len()
            ));
        }
    }
    Some(data)
}

/// Reads sub-options by the names of their definitions, or by number. Their values are text, or
/// hexadecimal after "0x". Returns the constant ones, and appends the computed ones to `parts`. Both
/// are sorted by code.
fn sub_options(
    section: &Section<'_>,
    space: Space,
    definitions: &Definitions,
    parts: &mut Vec<ComputedPart>,
) -> Vec<u8> {
    let mut found: BTreeMap<u8, Vec<u8>> = BTreeMap::new();
    let mut computed: BTreeMap<u8, ComputedPart> = BTreeMap::new();
    for (name, item) in section.entries() {
        let number = name.parse::<u8>().ok().filter(|code| *code < u8::MAX);
        let known = definitions
            .by_name(space, name)
            .or_else(|| number.and_then(|code| definitions.by_code(space, code)));
        let (code, format) = match (known, number) {
            (Some(known), _) => (known.code, Some(known.format)),
            (None, Some(code)) => (code, None),
            (None, None) => {
                item.fail(format!(
                    "unknown sub-option; use its numeric code, or add an [[option_definition]] \
                     for {name}"
                ));
                continue;
            }
        };
        if found.contains_key(&code) || computed.contains_key(&code) {
            item.fail(format!("sub-option {code} is set twice; remove the duplicate"));
            continue;
        }
        if item.is_table() {
            let part = computed::item_of(&item).and_then(|item| {
                computed::whole(&item, computed::shape(format), definitions, ClassFamily::Ipv4)
            });
            computed.extend(part.map(|part| (code, part)));
            continue;
        }
        let value = match format {
            Some(format) => encode_as(format, name, &item),
            None => item.parse(value::identifier).map(|octets| octets.to_vec()),
        };
        let Some(value) = value else { continue };
        if value.len() > PART_LEN_MAX {
            item.fail(format!(
                "the value is {} octets long; the limit per sub-option is 255",
                value.len()
            ));
        } else {
            found.insert(code, value);
        }
    }
    let enterprise = if let Space::Enterprise(number) = space { Some(number) } else { None };
    for (code, part) in computed {
        parts.push(ComputedPart { sub_option: Some(code.into()), enterprise, ..part });
    }
    // The length is at most 255, so it fits.
    found
        .iter()
        .flat_map(|(code, value)| [&[*code, value.len() as u8], &value[..]].concat())
        .collect()
}

/// Returns these options, and those of `outer` that they do not replace.
/// All lists are sorted by code.
pub(super) fn within(mut own: Vec<OptionValue>, outer: &[OptionValue]) -> Vec<OptionValue> {
    let mut inherited = outer.to_vec();
    inherited.retain(|option| own.iter().all(|given| given.code != option.code || given.merges));
    own.append(&mut inherited);
    own.sort_by_key(|option| option.code);
    own
}

/// True for a table with the key `value`. A table without `send`, `compute`, or both `value` and
/// `format`, has sub-options if the option can have them.
fn is_long_form(name: &str, item: &ConfigValue<'_>, definitions: &Definitions) -> bool {
    let has_sub_options = matches!(OptionCode::by_name(name), Some(VENDOR | ENTERPRISES));
    let has = |wanted: &str| {
        item.section()
            .is_some_and(|section| section.entries().iter().any(|(key, _)| *key == wanted))
    };
    // A definition may name a sub-option `compute`.
    let is_sub_option = definitions.by_name(Space::Vendor, computed::KEY).is_some();
    item.is_table()
        && (!has_sub_options
            || has("send")
            || has(computed::KEY) && !is_sub_option
            || has("value") && has("format"))
}

/// Reads `{ code = …, value = …, format = …, send = … }`.
fn in_long_form(
    name: &str,
    item: &ConfigValue<'_>,
    definitions: &Definitions,
) -> Option<OptionValue> {
    let mut section = item.section()?;
    let named = definitions.by_name(Space::Options, name).map(|own| OptionCode(own.code));
    let named = named.or_else(|| OptionCode::by_name(name));
    let code = match named {
        Some(_) => section.take("code"),
        None => section.need("code", "specify the option code (1 to 254)"),
    };
    let sending = section.take("send").and_then(|item| item.parse(sending)).unwrap_or_default();
    if sending == Sending::Never {
        section.finish();
        let given = code.and_then(|item| item.integer(1..=254));
        // The upper bound is that of an octet.
        let code = given.map(|code| OptionCode(code as u8)).or(named)?;
        refuse_set_by_server(code, item)?;
        return Some(OptionValue { sending, ..OptionValue::new(code.0, Vec::new()) });
    }
    let (value, compute) = value_or_compute(&mut section);
    let format = section.take("format");
    section.finish();
    let code = match code {
        Some(code) => Some(OptionCode(code.integer(1..=254)? as u8)),
        None => None,
    };
    if let Some(compute) = compute {
        let own = definitions.by_name(Space::Options, name).filter(|_| code.is_none());
        let code = code.or(named)?;
        refuse_set_by_server(code, item)?;
        let standard = code.definition().filter(|_| !code.is_private_for_clients());
        let format = match format {
            Some(format) => Some(format.parse(definitions::format)?),
            None => standard.map(|known| known.format).or_else(|| {
                own.or_else(|| definitions.by_code(Space::Options, code.0)).map(|own| own.format)
            }),
        };
        let shape = computed::shape_of_option(code, format);
        let computed = [computed::whole(&compute, shape, definitions, ClassFamily::Ipv4)?].into();
        return Some(OptionValue { sending, computed, ..OptionValue::new(code.0, Vec::new()) });
    }
    let option = match (code, format) {
        (_, Some(format)) => {
            let code = code.or(named)?;
            refuse_set_by_server(code, item)?;
            OptionValue::new(code.0, encode_as(format.parse(definitions::format)?, name, &value?)?)
        }
        (Some(code), None) => {
            refuse_set_by_server(code, item)?;
            by_code(code, &value?, definitions)?
        }
        (None, None) => {
            named?;
            by_name(name, &value?, definitions)?
        }
    };
    Some(OptionValue { sending, ..option })
}

/// Takes `value` or `compute` of an option's long form. At most one of them is returned.
pub(super) fn value_or_compute<'a>(
    section: &mut Section<'a>,
) -> (Option<ConfigValue<'a>>, Option<ConfigValue<'a>>) {
    let Some(compute) = section.take(computed::KEY) else {
        let advice = "specify the value as text, or in hexadecimal with a \"0x\" prefix";
        return (section.need("value", advice), None);
    };
    if let Some(value) = section.take("value") {
        value.fail("an option cannot have both `value` and `compute`; remove one");
    }
    (None, Some(compute))
}

pub(super) fn sending(text: &str) -> Result<Sending, String> {
    match text {
        "usual" => Ok(Sending::Usual),
        "always" => Ok(Sending::Always),
        "never" => Ok(Sending::Never),
        _ => Err(format!("`{text}` is not a valid value; use \"usual\", \"always\" or \"never\"")),
    }
}

fn by_name(name: &str, item: &ConfigValue<'_>, definitions: &Definitions) -> Option<OptionValue> {
    if let Some(own) = definitions.by_name(Space::Options, name) {
        return Some(OptionValue::new(own.code, encode_as(own.format, name, item)?));
    }
    let Some(code) = OptionCode::by_name(name) else {
        let names = registry::definitions().iter().map(|known| known.name);
        let mut suggestion = match name {
            "dns-servers" => "did you mean `domain-name-servers`? ".to_owned(),
            _ => item.suggestion(name, names),
        };
        if server_wire::v6::OptionCode::by_name(name).is_some() {
            suggestion += "this is a DHCPv6 option, so set it in `options6` (on the command \
                line, use --family ipv6 or --option6); ";
        }
        item.fail(format!(
            "unknown option; {suggestion}to set an option by its numeric code, use {name} = {{ \
             code = N, value = \"0x…\" }}"
        ));
        return None;
    };
    refuse_set_by_server(code, item)?;
    if code.is_private_for_clients() {
        item.fail(format!(
            "option {code} is reserved for leasequery; to send clients an option with the same \
             code, define the option under a custom name, such as my-option = {{ code = {}, value \
             = \"…\" }}",
            code.0
        ));
        return None;
    }
    let mut parts = Vec::new();
    let data = match code {
        VENDOR if item.is_table() => {
            sub_options(&item.section()?, Space::Vendor, definitions, &mut parts)
        }
        ENTERPRISES if item.is_table() => enterprises(&item.section()?, definitions, &mut parts)?,
        _ => return Some(OptionValue::new(code.0, encode(code, item)?)),
    };
    if data.is_empty() && parts.is_empty() {
        item.fail("must not be empty");
        return None;
    }
    let merges = code == ENTERPRISES && definitions.merges_vendor_options;
    Some(OptionValue { merges, computed: parts.into(), ..OptionValue::new(code.0, data) })
}

fn by_code(
    code: OptionCode,
    given: &ConfigValue<'_>,
    definitions: &Definitions,
) -> Option<OptionValue> {
    let raw = given.texts().filter(|texts| texts.len() == 1 && texts[0].starts_with("0x"));
    let data: Octets = match raw {
        Some(texts) => match value::hex(&texts[0][2..]) {
            Ok(octets) => octets,
            Err(reason) => {
                given.fail(reason);
                return None;
            }
        },
        None if code.definition().is_some() && !code.is_private_for_clients() => {
            encode(code, given)?.into()
        }
        None => match definitions.by_code(Space::Options, code.0) {
            Some(own) => encode_as(own.format, &own.name, given)?.into(),
            None => given.text()?.as_bytes().into(),
        },
    };
    Some(OptionValue::new(code.0, data))
}

fn encode(code: OptionCode, item: &ConfigValue<'_>) -> Option<Vec<u8>> {
    encode_as(code.definition()?.format, &code.to_string(), item)
}

fn encode_as(format: Format, name: &str, item: &ConfigValue<'_>) -> Option<Vec<u8>> {
    encode_with(|texts| format.parse_text(texts), format == Format::Flag, name, item)
}

pub(super) fn encode_with(
    parse: impl Fn(&[&str]) -> Result<Vec<u8>, TextError>,
    is_flag: bool,
    name: &str,
    item: &ConfigValue<'_>,
) -> Option<Vec<u8>> {
    let texts = item.texts()?;
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    // A flag has no value.
    let values = if is_flag && texts == ["true"] { &[][..] } else { &texts[..] };
    match parse(values) {
        Ok(octets) => Some(octets),
        Err(error) => {
            item.fail(format!("invalid value for option {name}: {error}"));
            None
        }
    }
}

/// Returns what to do instead, if the server or the client writes this option.
pub(super) fn instead_of(code: OptionCode) -> Option<&'static str> {
    match code.0 {
        51 | 58 | 59 => Some("use the `lease` section instead"),
        54 => Some("set `server_id` in member.toml instead"),
        50 | 52 | 53 | 55 | 57 | 61 | 82 | 90 | 91 | 92 | 118 | 221 => Some(
            "the server handles this option automatically, so remove it from the configuration",
        ),
        _ => None,
    }
}

/// Refuses options that the server or the client writes.
fn refuse_set_by_server(code: OptionCode, item: &ConfigValue<'_>) -> Option<()> {
    let Some(instead) = instead_of(code) else { return Some(()) };
    item.fail(format!("option {code} cannot be configured; {instead}"));
    None
}
