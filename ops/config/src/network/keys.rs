//! `[[key]]`, and the `limit` of a class that counts by one.

use super::definitions::Definitions;
use super::{classes, computed};
use crate::expression::Names;
use crate::limits::KEYS_MAX;
use crate::{named_key, value};
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{ClassFamily, KeyDefinition, KeyLimit, NamedKey, Question};

/// Reads every key, in the order of the file. A key with a wrong value is reported and kept, so that
/// other sections can still name it.
pub(super) fn read(root: &mut Section<'_>, definitions: &Definitions) -> Vec<KeyDefinition> {
    let mut keys: Vec<KeyDefinition> = Vec::new();
    for item in root.take("key").map(|item| item.items()).unwrap_or_default() {
        let Some(key) = read_one(&item, definitions) else { continue };
        if keys.iter().any(|known| known.name == key.name) {
            item.fail(format!(
                "another key is already named {}; choose a different name",
                key.name
            ));
        } else if keys.len() >= KEYS_MAX {
            item.fail(format!("too many keys; the limit is {KEYS_MAX}"));
            break;
        } else {
            keys.push(key);
        }
    }
    keys
}

fn read_one(item: &ConfigValue<'_>, definitions: &Definitions) -> Option<KeyDefinition> {
    let mut section = item.section()?;
    let name = section
        .need("name", "specify the name by which hosts, reservations and limits refer to this key")
        .and_then(|item| item.parse(named_key::new_name));
    let family = section.take("family").map_or(ClassFamily::Ipv4, |item| {
        item.parse(|text| value::choice(text, classes::FAMILIES)).unwrap_or(ClassFamily::All)
    });
    let names = Names::of_fields(definitions, family);
    let value = section
        .need("value", "add a setting such as value = 'relay.remote-id[0..6]'")
        .and_then(|item| computed::parse(&item, names, false));
    let condition = section.take("match").and_then(|item| {
        let condition = classes::condition(&item, names)?;
        if condition.steps.iter().any(|step| step.question == Question::Known) {
            item.fail("a key cannot use `known`, because keys are needed to find a client's host");
        }
        Some(condition)
    });
    section.finish();
    Some(KeyDefinition { name: name?, value: value.unwrap_or_default(), condition, family })
}

/// Reads `limit` of a class of this family.
pub(super) fn limit(item: &ConfigValue<'_>, names: Names<'_>) -> Option<KeyLimit> {
    let mut section = item.section()?;
    let key = section
        .need("per", "specify the name of the [[key]] by which leases are counted")
        .and_then(|item| {
            item.parse(|name| match name {
                NamedKey::SWITCH_PORT => {
                    Err("a limit cannot use the built-in key; define a [[key]] with \
                    value = 'relay.remote-id + relay.circuit-id'"
                        .to_owned())
                }
                _ => named_key::definition(name, names.keys),
            })
        });
    let mut is_empty = true;
    let mut max = |setting, is_ipv6: bool| {
        let given = section.take(setting)?;
        is_empty = false;
        if !names.family.has(is_ipv6) {
            let family = if is_ipv6 { "DHCPv6" } else { "DHCPv4" };
            given.fail(format!("this class has no {family} clients; set its `family` to \"all\""));
        } else if let Some(Err(reason)) = key.map(|(_, key)| named_key::serves(key, is_ipv6)) {
            given.fail(reason);
        }
        given.integer(1..=u64::from(u32::MAX))?.try_into().ok()
    };
    let (addresses, addresses6, prefixes) =
        (max("addresses", false), max("addresses6", true), max("prefixes", true));
    section.finish();
    if is_empty {
        item.fail("the limit has no maximum; set `addresses`, `addresses6` or `prefixes`");
    }
    Some(KeyLimit { key: key?.0, addresses, addresses6, prefixes })
}

#[cfg(test)]
mod tests {
    use crate::{HostEntry, network};
    use replication_ledger::{Globals, KeyLimit};

    const KEYS: &str = "[[key]]\nname = 'modem'\nvalue = 'relay.remote-id[0..6]'\n\
        [[key]]\nname = 'vendor'\nvalue = 'chaddr[..3]'\nfamily = 'all'\nmatch = 'hops > 0'\n";

    #[test]
    fn a_limit_refers_to_its_key_by_position() {
        let class =
            "[[class]]\nname = 'a'\nfamily = 'all'\nlimit = { per = 'vendor', prefixes = 2 }";
        let settings = network("n.toml", &format!("{KEYS}{class}")).expect("valid");
        let limit = KeyLimit { key: 1, prefixes: Some(2), ..KeyLimit::default() };
        assert_eq!(settings.classes[0].key_limit, Some(limit));
    }

    #[test]
    fn mistakes_say_what_to_write() {
        let key = |rest: &str| format!("[[key]]\nname = 'k'\n{rest}");
        let class = |rest: &str| format!("[[class]]\nname = 'a'\n{rest}");
        let reserved = |rest: &str| {
            format!(
                "[[subnet]]\nprefix = '10.0.0.0/24'\n[[subnet.reservation]]\naddress = '10.0.0.7'\n{rest}"
            )
        };
        let nine =
            String::from_iter((0..7).map(|n| format!("[[key]]\nname = 'k{n}'\nvalue = 'hops'\n")));
        let reserved6 = "[[subnet6]]\nprefix = '2001:db8::/64'\n[[subnet6.reservation]]\n\
            address = '2001:db8::7'\nkey = 'modem=a'";
        for (text, advice) in [
            (key(""), "add a setting such as value ="),
            (key("value = 'hops = 1'"), "a value is not a test"),
            (key("value = 'address'"), "only `compute` can use it"),
            (key("value = 'hops'\nmatch = 'not known'"), "a key cannot use `known`"),
            ("[[key]]\nname = 'modem'\nvalue = 'hops'".into(), "already named modem"),
            ("[[key]]\nname = 'switch-port'\nvalue = 'hops'".into(), "is built in"),
            (nine, "too many keys; the limit is 8"),
            (class("limit = { per = 'port', addresses = 1 }"), "or use one of modem, vendor"),
            (class("limit = { per = 'switch-port', addresses = 1 }"), "define a [[key]] with"),
            (class("limit = { per = 'modem' }"), "the limit has no maximum"),
            (class("limit = { per = 'vendor', prefixes = 1 }"), "this class has no DHCPv6 clients"),
            (
                class("family = 'all'\nlimit = { per = 'modem', prefixes = 1 }"),
                "do not have the key",
            ),
            (reserved("key = 'port=7'"), "no [[key]] named `port`"),
            (reserved("key = 'vendor=0x020000'\ntransfer = true"), "uses only `relay.` fields"),
            (reserved6.into(), "DHCPv6 clients do not have the key `modem`"),
        ] {
            let error = network("n.toml", &format!("{KEYS}{text}")).expect_err(&text).to_string();
            assert!(error.contains(advice), "{error}");
        }
    }

    #[test]
    fn a_host_needs_a_defined_key_of_the_family_of_its_addresses() {
        let text = format!("{KEYS}[[subnet6]]\nprefix = '2001:db8::/64'");
        let globals =
            Globals { settings: network("n.toml", &text).expect("valid"), ..Globals::default() };
        let read = |json: &str| {
            crate::host(&serde_json::from_str::<HostEntry>(json).expect("JSON"), &globals)
        };
        assert!(read(r#"{"key": ["modem=a"], "transfer": true}"#).is_ok());
        assert!(
            read(r#"{"key": ["modem=a", "vendor=b"], "ipv6": {"address": ["2001:db8::7"]}}"#)
                .is_ok()
        );
        for (json, advice) in [
            (r#"{"key": ["port=a"]}"#, "key: there is no [[key]] named `port`"),
            (r#"{"key": ["vendor=a"], "transfer": true}"#, "uses only `relay.` fields"),
            (r#"{"key": ["modem=a"], "ipv6": {"address": ["2001:db8::7"]}}"#, "set its `family`"),
        ] {
            let reason = read(json).expect_err(json);
            assert!(reason.contains(advice), "{reason}");
        }
    }
}
