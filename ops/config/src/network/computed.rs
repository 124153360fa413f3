//! `{ compute = '…' }`: options, boot fields and names that are computed for each reply.

use super::definitions::Definitions;
use crate::expression::{self, Names};
use ops_config_file::ConfigValue;
use replication_ledger::{ClassFamily, ComputedPart, Operation, Shape, Value};
use server_wire::{Format, OptionCode, v6};

/// The key of a computed value.
pub(super) const KEY: &str = "compute";

/// Parses the text of a value. Its problems are reported at their position.
pub(super) fn parse(item: &ConfigValue<'_>, names: Names<'_>, is_of_reply: bool) -> Option<Value> {
    let parsed = expression::parse_value(item.text()?, names, is_of_reply);
    let value = parsed.map_err(|fault| item.fail_within(fault.at, &fault.reason)).ok()?;
    if value.fields().next().is_none() {
        item.warn("this value uses no field, so it has the same raw octets for every client");
    } else if value.operations.iter().any(selects_nothing) {
        item.warn(
            "a range in this value is always empty; write it as [START..END], not with a length",
        );
    }
    Some(value)
}

fn selects_nothing(operation: &Operation) -> bool {
    let (Operation::Field(_, slice) | Operation::Slice(slice)) = operation else { return false };
    slice.end.is_some_and(|end| end <= slice.start && (end < 0) == (slice.start < 0))
}

/// Returns the constants and separators of a value.
pub(super) fn texts(value: &Value) -> impl Iterator<Item = &[u8]> {
    value.operations.iter().filter_map(|operation| match operation {
        Operation::Constant(text)
        | Operation::Hex { separator: text }
        | Operation::Digits { separator: text, .. } => Some(&text[..]),
        _ => None,
    })
}

/// Returns the `compute` item of a table that has no other keys.
pub(super) fn item_of<'a>(table: &ConfigValue<'a>) -> Option<ConfigValue<'a>> {
    let mut section = table.section()?;
    let item = section.need(KEY, "write { compute = '…' }, or a constant without braces");
    section.finish();
    item
}

/// Reads the `compute` item of a whole option. `shape` is `None` if its format cannot be checked.
pub(super) fn whole(
    item: &ConfigValue<'_>,
    shape: Option<Shape>,
    definitions: &Definitions,
    family: ClassFamily,
) -> Option<ComputedPart> {
    let value = parse(item, Names::of_fields(definitions, family), true)?;
    let Some(shape) = shape else {
        item.fail(
            "this option cannot be computed as a whole, because the server could not check that \
             the result has the option's format; use a constant, with `when` sections if it differs \
             between clients",
        );
        return None;
    };
    if let Some(reason) = mismatch(&value, shape) {
        item.fail(reason);
    }
    let is_of_name = |octet: &u8| octet.is_ascii_alphanumeric() || b"-_.".contains(octet);
    if shape == Shape::HostName && !texts(&value).flatten().all(is_of_name) {
        item.warn(
            "a name can contain only letters, digits, hyphens, underscores and dots, so the server \
             will omit results with the other characters in this value",
        );
    }
    Some(ComputedPart { sub_option: None, enterprise: None, value, shape })
}

/// Explains why no result of this value is likely to have this shape.
pub(super) fn mismatch(value: &Value, shape: Shape) -> Option<&'static str> {
    let is_text = matches!(shape, Shape::Text | Shape::HostName);
    let is_binary = !is_text && shape != Shape::Opaque;
    let mut operations = value.operations.iter();
    match value.operations.last()? {
        Operation::Hex { .. } | Operation::Digits { .. } if is_binary => Some(
            "this setting is sent as binary octets, but `hex` and `digits` produce text; use the \
             field itself, such as giaddr",
        ),
        _ if is_text && operations.any(is_binary_field) && !formats_numbers(value) => Some(
            "this setting is text, but the value contains a binary field; convert it, as in \
             hex(chaddr, \"\") or digits(address, 10, 8, \"-\")",
        ),
        _ => None,
    }
}

fn is_binary_field(operation: &Operation) -> bool {
    use replication_ledger::Field::*;
    let Operation::Field(field, _) = operation else { return false };
    matches!(
        field,
        HardwareAddress | ClientAddress | RelayAddress | Subnet | LinkAddress | LeasedAddress
    )
}

fn formats_numbers(value: &Value) -> bool {
    let mut operations = value.operations.iter();
    operations
        .any(|operation| matches!(operation, Operation::Hex { .. } | Operation::Digits { .. }))
}

/// Returns the shape of a DHCPv4 option. An option without a known format is opaque.
pub(super) fn shape_of_option(code: OptionCode, format: Option<Format>) -> Option<Shape> {
    // Clients pass these to scripts and write them into system files.
    let is_name = [OptionCode::HOST_NAME, OptionCode::DOMAIN_NAME].contains(&code);
    if is_name && format == Some(Format::Text) { Some(Shape::HostName) } else { shape(format) }
}

/// Returns the shape of a DHCPv4 format.
pub(super) fn shape(format: Option<Format>) -> Option<Shape> {
    Some(match format.unwrap_or(Format::Opaque) {
        Format::Opaque => Shape::Opaque,
        Format::Text => Shape::Text,
        Format::Boolean => Shape::Boolean,
        Format::U8 => Shape::Fixed(1),
        Format::U16 => Shape::Fixed(2),
        Format::U32 | Format::I32 | Format::Address => Shape::Fixed(4),
        Format::Ipv6Address => Shape::Fixed(16),
        Format::U8List => Shape::List(1),
        Format::U16List => Shape::List(2),
        Format::AddressList | Format::AddressesOrNone => Shape::List(4),
        Format::AddressPairs => Shape::List(8),
        Format::Routes => Shape::Routes,
        _ => return None,
    })
}

/// Returns the shape of a DHCPv6 format.
pub(super) fn shape6(format: Option<v6::Format>) -> Option<Shape> {
    use v6::Format;
    Some(match format.unwrap_or(Format::Opaque) {
        Format::Opaque => Shape::Opaque,
        Format::Text | Format::Url => Shape::Text,
        Format::Boolean => Shape::Boolean,
        Format::U8 => Shape::Fixed(1),
        Format::U16 => Shape::Fixed(2),
        Format::U32 | Format::I32 => Shape::Fixed(4),
        Format::Address => Shape::Fixed(16),
        Format::U16List => Shape::List(2),
        Format::AddressList => Shape::List(16),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use crate::network;
    use replication_ledger::{Boot, Sending, Shape};

    #[test]
    fn each_option_gets_the_shape_of_its_format() {
        let text = r#"
            option_definition = [{ name = "depot", code = 224, format = "address" }]
            [options]
            routers = { compute = 'giaddr' }
            host-name = { compute = 'option.host-name', send = "always" }
            vendor-specific-information = { 2 = { compute = 'hops' }, 1 = "a" }
            depot = { compute = 'giaddr' }
            raw = { code = 225, compute = 'hops' }
            word = { code = 226, format = "u16", compute = 'secs' }
            [options6]
            dns-servers = { compute = 'link-address' }
            vendor-opts = { 4491 = { 33 = { compute = 'duid' } } }
        "#;
        let settings = network("n.toml", text).unwrap_or_else(|error| panic!("{error}"));
        let shapes = Vec::from_iter(settings.options.iter().map(|option| option.computed[0].shape));
        use Shape::*;
        assert_eq!(shapes, [List(4), HostName, Opaque, Fixed(4), Opaque, Fixed(2)]);
        assert_eq!(settings.options[1].sending, Sending::Always);
        assert_eq!(&settings.options[2].data[..], b"\x01\x01a");
        let [vendor, servers] = &settings.ipv6.options[..] else { panic!("{settings:?}") };
        assert_eq!(
            (vendor.computed[0].enterprise, vendor.computed[0].sub_option),
            (Some(4491), Some(33))
        );
        assert_eq!(servers.computed[0].shape, List(16));
    }

    #[test]
    fn an_inner_level_replaces_computed_and_constant_values_alike() {
        let text = r#"
            boot = { file = { compute = 'file' }, server_name = "outer", script = { compute = 'file' } }
            clients.dns.name = { compute = 'relay.circuit-id' }
            [[subnet]]
            prefix = "10.0.0.0/24"
            boot = { file = "inner", server_name = { compute = 'sname' } }
            clients.dns.name = "client"
            [[subnet]]
            prefix = "10.0.1.0/24"
        "#;
        let settings = network("n.toml", text).unwrap_or_else(|error| panic!("{error}"));
        let [inner, outer] = &settings.subnets[..] else { panic!("{settings:?}") };
        let computed = Vec::from_iter(inner.boot.computed.iter().map(|(field, _)| *field));
        assert_eq!(computed, [Boot::SERVER_NAME, Boot::SCRIPT]);
        assert_eq!((&inner.boot.file[..], &inner.boot.server_name[..]), ("inner", ""));
        assert!(inner.clients.names.computed.is_none() && outer.clients.names.computed.is_some());
    }

    #[test]
    fn values_that_are_probably_wrong_get_a_warning() {
        for (text, warning) in [
            ("options.routers = { compute = '\"10.0.0.1\"' }", "uses no field"),
            ("options.host-name = { compute = 'hex(chaddr, \":\")' }", "only letters, digits"),
            ("key = [{ name = 'k', value = 'chaddr[4..2]' }]", "always empty"),
        ] {
            let (_, warnings) = crate::network_with_warnings("n.toml", text).expect(text);
            assert!(warnings.iter().any(|found| found.reason.contains(warning)), "{warnings:?}");
        }
    }

    #[test]
    fn text_is_never_interpolated() {
        let settings = network("n.toml", "[[class]]\nname = 'a'\nboot.file = 'http://a/${mac}'");
        let boot = &settings.expect("valid").classes[0].boot;
        assert_eq!((&boot.file[..], boot.computed.len()), ("http://a/${mac}", 0));
    }

    #[test]
    fn mistakes_say_what_to_write() {
        for (text, advice) in [
            ("boot.file = { value = 'a' }", "write { compute = "),
            ("boot.file = { compute = 'chaddr + \".cfg\"' }", "contains a binary field"),
            ("boot.file = { compute = 'cm/a.cfg' }", "column 26"),
            ("boot.next_server = { compute = 'digits(giaddr, 10, 8, \".\")' }", "binary octets"),
            ("boot = { file = { compute = 'file' }, without = ['file'] }", "also suppressed"),
            ("options.domain-search = { compute = 'file' }", "cannot be computed as a whole"),
            ("options.x = { code = 125, compute = 'file' }", "cannot be computed as a whole"),
            ("options.x = { code = 54, compute = 'giaddr' }", "cannot be configured"),
            ("options.routers = { compute = 'giaddr', value = '10.0.0.1' }", "cannot have both"),
            ("options.routers = { compute = 'duid' }", "DHCPv6 fields require"),
            ("options6.bootfile-url = { compute = 'option.60' }", "exists only in DHCPv4"),
            ("options6.vendor-opts = { compute = 'duid' }", "cannot be computed as a whole"),
            ("clients.dns.name = 'pc'", "must be { compute"),
            ("clients.dns.name = { compute = 'option.12 + \".a\"' }", "a single label"),
        ] {
            let error = network("n.toml", text).expect_err(text).to_string();
            assert!(error.contains(advice), "{text}: {error}");
        }
    }
}
