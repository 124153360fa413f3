//! The options that a table of options can have by name, for forms.

use super::definitions::Definitions;
use super::options::instead_of;
use ops_config_file::{Problems, Section, parse};
use serde::{Deserialize, Serialize};
use server_wire::Format;
use server_wire::options::registry;
use utoipa::ToSchema;

/// A DHCP option that can be set by name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OptionName {
    /// The option name, used as the key in `options`.
    pub name: String,
    /// The option code.
    pub code: u16,
    /// The JSON type of the option value, or of each item if the value is a list: `string`,
    /// `number` or `boolean`.
    pub item_type: String,
    /// True if the option takes a list of values.
    pub is_list: bool,
    /// An example value. List items are separated by commas.
    pub example: String,
}

/// Returns the standard options and those that this network.toml defines, by name.
pub fn option_names(source: &str) -> Vec<OptionName> {
    let standard = registry::definitions().iter();
    let standard = standard
        .filter(|known| instead_of(known.code).is_none() && !known.code.is_private_for_clients())
        .filter_map(|known| describe(known.name, known.code.0, known.format));
    with_defined(standard.collect(), source, |root| {
        let definitions = Definitions::read(root);
        definitions.options().filter_map(|own| describe(&own.name, own.code, own.format)).collect()
    })
}

/// Adds the options that `read` finds in network.toml, and sorts the result by name.
pub(super) fn with_defined(
    mut names: Vec<OptionName>,
    source: &str,
    read: impl FnOnce(&mut Section<'_>) -> Vec<OptionName>,
) -> Vec<OptionName> {
    // Most files define none, and a large one takes long to parse.
    if source.contains("definition") {
        let problems = Problems::new(source);
        if let Some(table) = parse(source, &problems) {
            names.extend(read(&mut Section::root(&table, &problems)));
        }
    }
    names.sort_by(|one, other| one.name.cmp(&other.name));
    names
}

/// Returns `None` for a value that is a table, or that only the protocol writes.
fn describe(name: &str, code: u8, format: Format) -> Option<OptionName> {
    let (item_type, is_list, example) = match format {
        Format::Flag | Format::Boolean => ("boolean", false, "true"),
        Format::U8 => ("number", false, "8"),
        Format::U16 => ("number", false, "1500"),
        Format::U32 | Format::I32 => ("number", false, "3600"),
        Format::U8List | Format::U16List => ("number", true, "100, 200"),
        Format::Address => ("string", false, "192.0.2.1"),
        Format::AddressList | Format::AddressesOrNone => ("string", true, "192.0.2.1, 192.0.2.2"),
        Format::AddressPairs => ("string", true, "10.0.0.0 255.0.0.0"),
        Format::Text => ("string", false, "text"),
        Format::Opaque => ("string", false, "01:02:ff"),
        Format::Ipv6Address => ("string", false, "2001:db8::1"),
        Format::DomainName => ("string", false, "example.net"),
        Format::DomainList | Format::SipServers => ("string", true, "a.example, b.example"),
        Format::Routes => ("string", true, "10.0.0.0/8 192.0.2.1, 0.0.0.0/0 192.0.2.2"),
        Format::SztpRedirect => ("string", true, "https://bootstrap.example:8443"),
        Format::Cablelabs => ("string", true, "1 192.0.2.1, 3 mta.example"),
        Format::PcpServers => ("string", true, "192.0.2.1 192.0.2.2"),
        Format::EncryptedDns => ("string", false, "1 resolver.example"),
        _ => return None,
    };
    let (name, item_type, example) = (name.to_owned(), item_type.to_owned(), example.to_owned());
    Some(OptionName { name, code: code.into(), item_type, is_list, example })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::HostEntry;
    use replication_ledger::{LedgerView, ReferenceTable};
    use serde_json::{Value, json};

    #[test]
    fn every_example_is_a_value_of_its_option() {
        let names = option_names("");
        assert!(names.len() > 100 && names.iter().all(|option| option.code != 51));
        let table = ReferenceTable::default();
        let mac = "02:00:00:00:00:01";
        let hosts = names.iter().map(|it| json!({ "mac": mac, "options": example(it) }));
        let names6 = crate::option_names6("");
        assert!(names6.iter().any(|option| option.name == "dns-servers"));
        let hosts6 =
            names6.iter().map(|it| json!({ "mac": mac, "ipv6": { "options": example(it) } }));
        for host in hosts.chain(hosts6) {
            let entry: HostEntry = serde_json::from_value(host).expect("a host");
            assert_eq!(crate::host(&entry, table.globals()).err(), None);
        }
    }

    fn example(OptionName { name, item_type, is_list, example, .. }: &OptionName) -> Value {
        let item = |text: &str| match item_type.as_str() {
            "string" => Value::from(text),
            _ => text.parse().expect("a number or a boolean"),
        };
        let value = if *is_list { example.split(", ").map(item).collect() } else { item(example) };
        json!({ name: value })
    }

    #[test]
    fn options_of_the_site_are_named_too() {
        let definition = |name, more| {
            format!("[[option_definition]]\nname = '{name}'\ncode = 230\nformat = 'u16s'\n{more}\n")
        };
        let names = option_names(&(definition("own", "") + &definition("sub", "vendor = true")));
        let own: Vec<_> = names.iter().filter(|it| it.code == 230).map(|it| &it.name).collect();
        assert_eq!(own, ["own"]);
    }
}
