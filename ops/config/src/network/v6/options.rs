//! The DHCPv6 options in the configuration, by name or by code.

use super::definitions;
use crate::limits::OPTION6_LEN_MAX;
use crate::network::computed;
use crate::network::definitions::Definitions;
use crate::network::options::{encode_with, sending, value_or_compute};
use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{ClassFamily, ComputedPart, OptionValue6, Sending};
use server_wire::v6::options::registry;
use server_wire::v6::{Format, OptionCode};
use std::collections::BTreeMap;

/// The values of one key. Only option 17 has several: one for each enterprise.
enum Values {
    Single(Vec<u8>),
    Computed(ComputedPart),
    Enterprises(Vec<Encoded>),
}

/// The constant octets of an option, and its computed parts.
type Encoded = (Vec<u8>, Vec<ComputedPart>);

/// Reads a table of options. Wrong ones are reported and left out. The result is sorted by code.
pub(crate) fn read(section: Option<Section<'_>>, known: &Definitions) -> Vec<OptionValue6> {
    let mut options = Vec::new();
    let mut places = BTreeMap::new();
    for (name, item) in section.iter().flat_map(Section::entries) {
        let read = match is_long_form(name, &item) {
            true => in_long_form(name, &item, known),
            false => by_name(name, &item, known),
        };
        let Some((code, values, sending)) = read else { continue };
        let (values, merges) = match values {
            Values::Single(data) => (vec![(data, Vec::new())], false),
            Values::Computed(part) => (vec![(Vec::new(), vec![part])], false),
            Values::Enterprises(tables) => (tables, known.ipv6.merges_vendor_options),
        };
        for (data, parts) in values {
            if data.len() > OPTION6_LEN_MAX {
                item.fail(format!(
                    "the value is {} octets long; the limit is {OPTION6_LEN_MAX}",
                    data.len()
                ));
            }
            let option = OptionValue6 {
                sending,
                merges,
                computed: parts.into(),
                ..OptionValue6::new(code.0, data)
            };
            // [V-43] Each enterprise has at most one option 17.
            if let Some(first) = places.insert(identity(&option), item.path.clone()) {
                item.fail(format!("option {} is already set by {first}", code.0));
            }
            options.push(option);
        }
    }
    options.sort_by_key(identity);
    options
}

/// Returns these options, and those of `outer` that none of them replaces.
pub(super) fn within(mut own: Vec<OptionValue6>, outer: &[OptionValue6]) -> Vec<OptionValue6> {
    own.extend(Vec::from_iter(outer.iter().filter(|option| !replace(&own, option)).cloned()));
    own.sort_by_key(identity);
    own
}

/// Returns what remains of an outer level's conditional options inside a level with `own`.
/// Conditional values are looked up first, so the inner sub-options must precede them here.
pub(super) fn beside(conditional: &[OptionValue6], own: &[OptionValue6]) -> Vec<OptionValue6> {
    let left = Vec::from_iter(conditional.iter().filter(|it| !replace(own, it)).cloned());
    let merging = own.iter().filter(|own| left.iter().any(|it| identity(it) == identity(own)));
    within(merging.cloned().collect(), &left)
}

/// True if one of these options replaces that of an outer level.
fn replace(own: &[OptionValue6], outer: &OptionValue6) -> bool {
    own.iter().any(|it| !it.merges && [identity(outer), (outer.code, None)].contains(&identity(it)))
}

/// Returns the code, and the enterprise number of an option 17.
fn identity(option: &OptionValue6) -> (u16, Option<[u8; 4]>) {
    let is_of_vendor = option.code == OptionCode::VENDOR_OPTS.0;
    (option.code, option.data.first_chunk().copied().filter(|_| is_of_vendor))
}

/// True for a table, unless it has the enterprises of option 17.
fn is_long_form(name: &str, item: &ConfigValue<'_>) -> bool {
    let has_keyword = |table: Section<'_>| {
        table.entries().iter().any(|(key, _)| matches!(*key, "value" | "send" | computed::KEY))
    };
    let is_of_vendor = OptionCode::by_name(name) == Some(OptionCode::VENDOR_OPTS);
    item.is_table() && (!is_of_vendor || item.section().is_some_and(has_keyword))
}

fn by_name(
    name: &str,
    item: &ConfigValue<'_>,
    known: &Definitions,
) -> Option<(OptionCode, Values, Sending)> {
    let Some((code, format)) = known.ipv6.option(name) else {
        let names = registry::definitions().iter().map(|known| known.name);
        let suggestion = match name {
            "routers" => "IPv6 clients learn routers from router advertisements; ".to_owned(),
            "domain-name-servers" | "name-servers" => "did you mean `dns-servers`? ".to_owned(),
            "ntp-servers" => "did you mean `ntp-server`? ".to_owned(),
            "domain-name" | "domain-search" => "did you mean `domain-list`? ".to_owned(),
            _ => item.suggestion(name, names),
        };
        item.fail(format!(
            "unknown DHCPv6 option; {suggestion}to set an option by its numeric code, use {name} \
             = {{ code = N, value = \"0x…\" }}"
        ));
        return None;
    };
    refuse_set_by_server(code, item)?;
    Some((code, encode(Some(format), name, item, known)?, Sending::Usual))
}

/// Reads `{ code = …, value = …, format = …, send = … }`.
fn in_long_form(
    name: &str,
    item: &ConfigValue<'_>,
    known: &Definitions,
) -> Option<(OptionCode, Values, Sending)> {
    let mut section = item.section()?;
    let named = known.ipv6.option(name);
    let number = match named {
        Some(_) => section.take("code"),
        None => section.need("code", "specify the option code (1 to 65535)"),
    };
    let sending = section.take("send").and_then(|item| item.parse(sending)).unwrap_or_default();
    let content = (sending != Sending::Never)
        .then(|| (value_or_compute(&mut section), section.take("format")));
    section.finish();
    let code = number.as_ref().map_or(named.map(|(code, _)| code), definitions::code)?;
    refuse_set_by_server(code, item)?;
    let Some(((value, compute), format)) = content else {
        return Some((code, Values::Single(Vec::new()), sending));
    };
    let format = match (format, number) {
        (Some(format), _) => Some(format.parse(definitions::format)?),
        (None, Some(_)) => {
            known.ipv6.format_of(None, code).filter(|_| !value.as_ref().is_some_and(is_raw))
        }
        (None, None) => named.map(|(_, format)| format),
    };
    let values = match compute {
        Some(item) => Values::Computed(computed::whole(
            &item,
            computed::shape6(format),
            known,
            ClassFamily::Ipv6,
        )?),
        None => encode(format, name, &value?, known)?,
    };
    Some((code, values, sending))
}

fn is_raw(item: &ConfigValue<'_>) -> bool {
    item.is_text() && item.text().is_some_and(|text| text.starts_with("0x"))
}

fn encode(
    format: Option<Format>,
    name: &str,
    item: &ConfigValue<'_>,
    known: &Definitions,
) -> Option<Values> {
    if format != Some(Format::VendorOptions) || !item.is_table() {
        return Some(Values::Single(encode_one(format, name, item)?));
    }
    let enterprises = item.section()?.entries();
    if enterprises.is_empty() {
        item.fail("must not be empty");
    }
    let tables = enterprises.iter().filter_map(|(number, item)| enterprise(number, item, known));
    Some(Values::Enterprises(tables.collect()))
}

/// Without a format, a value is text, or hexadecimal after "0x".
fn encode_one(format: Option<Format>, name: &str, item: &ConfigValue<'_>) -> Option<Vec<u8>> {
    match format {
        Some(format) => {
            encode_with(|texts| format.parse_text(texts), format == Format::Flag, name, item)
        }
        None => item.parse(value::identifier).map(|octets| octets.to_vec()),
    }
}

/// Reads the sub-options of one enterprise, by the names of their definitions or by number.
fn enterprise(number: &str, table: &ConfigValue<'_>, known: &Definitions) -> Option<Encoded> {
    let Ok(enterprise) = number.parse::<u32>() else {
        table.fail(format!("`{number}` is not an enterprise number; use a value such as 4491"));
        return None;
    };
    let (mut found, mut parts) = (BTreeMap::new(), BTreeMap::new());
    for (name, item) in table.section()?.entries() {
        let (code, format) =
            match (known.ipv6.own(Some(enterprise), name), name.parse().map(OptionCode)) {
                (Some((code, format)), _) => (code, Some(format)),
                (None, Ok(code)) => {
                    (code, known.ipv6.format_of(Some(enterprise), code).filter(|_| !is_raw(&item)))
                }
                (None, Err(_)) => {
                    item.fail(format!(
                    "unknown sub-option; use its numeric code, or add an [[option_definition6]] \
                     for {name}"
                ));
                    continue;
                }
            };
        if found.contains_key(&code.0) || parts.contains_key(&code.0) {
            item.fail(format!("sub-option {} is set twice; remove the duplicate", code.0));
        } else if item.is_table() {
            let part = computed::item_of(&item).and_then(|item| {
                computed::whole(&item, computed::shape6(format), known, ClassFamily::Ipv6)
            });
            let (sub_option, enterprise) = (Some(code.0), Some(enterprise));
            parts
                .extend(part.map(|part| (code.0, ComputedPart { sub_option, enterprise, ..part })));
        } else {
            found.extend(encode_one(format, name, &item).map(|data| (code.0, data)));
        }
    }
    let mut data = enterprise.to_be_bytes().to_vec();
    for (code, value) in found {
        // A longer value makes the whole option too long, which the caller reports.
        let len = u16::try_from(value.len()).unwrap_or(u16::MAX);
        data.extend([code, len].into_iter().flat_map(u16::to_be_bytes).chain(value));
    }
    Some((data, parts.into_values().collect()))
}

fn refuse_set_by_server(code: OptionCode, item: &ConfigValue<'_>) -> Option<()> {
    let instead = match code {
        OptionCode::SERVER_ID => "set `server_duid` instead",
        OptionCode::PREFERENCE => "set `preference` in [clients6] instead",
        OptionCode::RAPID_COMMIT => "set `rapid_commit` in [clients6] instead",
        OptionCode::CLIENT_FQDN => "set `hostname` in a reservation instead",
        OptionCode::PREFIX_EXCLUDE => {
            "to exclude a /64 from each delegated prefix, set \
            `link_subnet` in the prefix pool instead"
        }
        _ if code.is_configurable() => return Some(()),
        _ => "the server handles this option automatically, so remove it from the configuration",
    };
    item.fail(format!("option {code} cannot be configured; {instead}"));
    None
}
