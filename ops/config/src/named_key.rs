//! The text form of named reservation keys: `NAME=VALUE`.

use crate::limits::KEY_NAME_LEN_MAX;
use crate::value;
use replication_ledger::{KeyDefinition, NamedKey, Octets, ReservationKey, Value};

const EXAMPLE: &str = "switch-port=REMOTE-ID,CIRCUIT-ID";

/// Parses a key such as `modem=0x02cc00000001` or `switch-port=sw1,Gi1/0/7`. [`check`] tests that
/// the configuration defines it.
pub(crate) fn parse(text: &str) -> Result<ReservationKey, String> {
    let Some((name, value)) = text.split_once('=') else {
        return Err(format!(
            "`{text}` has no key name; write NAME=VALUE or {EXAMPLE}. In a CSV file, spaces separate \
             keys, so use hexadecimal with a 0x prefix for an identifier that contains one"
        ));
    };
    if name != NamedKey::SWITCH_PORT {
        let value = identifier("value", value, text)?;
        if value.len() > Value::LEN_MAX {
            return Err(format!("the value of `{name}` has more than {} octets", Value::LEN_MAX));
        }
        return Ok(ReservationKey::Named(Box::new(NamedKey::defined(&new_name(name)?, value))));
    }
    let parts: Vec<&str> = value.split(',').collect();
    let [remote_id, circuit_id] = parts[..] else {
        return Err(format!(
            "`{text}` must have exactly two identifiers; write {EXAMPLE}, and use hexadecimal with \
             a 0x prefix for an identifier that contains a comma"
        ));
    };
    let (remote_id, circuit_id) =
        (identifier("remote ID", remote_id, text)?, identifier("circuit ID", circuit_id, text)?);
    Ok(ReservationKey::Named(Box::new(NamedKey::switch_port(remote_id, circuit_id))))
}

fn identifier(label: &str, part: &str, text: &str) -> Result<Octets, String> {
    if part.trim() != part {
        return Err(format!("the {label} in `{text}` begins or ends with a space; remove it"));
    }
    value::identifier(part).map_err(|reason| format!("the {label} in `{text}`: {reason}"))
}

/// Checks the name of a `[[key]]`.
pub(crate) fn new_name(name: &str) -> Result<String, String> {
    let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    if name == NamedKey::SWITCH_PORT {
        Err(format!("the key `{name}` is built in; choose a different name"))
    } else if (1..=KEY_NAME_LEN_MAX).contains(&name.len()) && name.chars().all(is_plain) {
        Ok(name.to_owned())
    } else {
        Err(format!(
            "`{name}` is not a valid key name; use 1 to {KEY_NAME_LEN_MAX} lowercase letters, \
             digits and hyphens"
        ))
    }
}

/// Returns the `[[key]]` with this name, and its position.
pub(crate) fn definition<'k>(
    name: &str,
    keys: &'k [KeyDefinition],
) -> Result<(u8, &'k KeyDefinition), String> {
    (0..).zip(keys).find(|(_, key)| key.name == name).ok_or_else(|| {
        let known = Vec::from_iter(keys.iter().map(|key| &key.name[..])).join(", ");
        let choice =
            if keys.is_empty() { String::new() } else { format!(", or use one of {known}") };
        format!("there is no [[key]] named `{name}` in network.toml; add it{choice}")
    })
}

/// Checks that clients of this family can have the key.
pub(crate) fn serves(key: &KeyDefinition, is_ipv6: bool) -> Result<(), String> {
    let family = if is_ipv6 { "DHCPv6" } else { "DHCPv4" };
    key.family.has(is_ipv6).then_some(()).ok_or_else(|| {
        format!("{family} clients do not have the key `{}`; set its `family` to \"all\"", key.name)
    })
}

/// Checks that a named key is defined, and that clients of these families can have it.
pub(crate) fn check(
    key: &ReservationKey,
    keys: &[KeyDefinition],
    are_ipv6: &[bool],
) -> Result<(), String> {
    let Some(key) = key.defined() else { return Ok(()) };
    let (_, known) = definition(&String::from_utf8_lossy(&key.name), keys)?;
    are_ipv6.iter().try_for_each(|is_ipv6| serves(known, *is_ipv6))
}

/// Returns the text that [`parse`] reads. It has no space, because spaces separate the keys in a CSV
/// file.
pub(crate) fn text(key: &NamedKey) -> String {
    let part = |octets: &Octets| {
        let is_plain = |octet: &u8| octet.is_ascii_graphic() && *octet != b',';
        match !octets.starts_with(b"0x") && octets.iter().all(is_plain) {
            true => String::from_utf8_lossy(octets).into_owned(),
            false => format!("0x{octets}"),
        }
    };
    let name = String::from_utf8_lossy(&key.name);
    match key.borrowed().is_switch_port() {
        true => format!("{name}={},{}", part(&key.scope), part(&key.value)),
        false => format!("{name}={}", part(&key.value)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_survives_the_text_form() {
        let identifiers: [&[u8]; 6] = [b"sw1", b"Gi1/0/7", b"a,b", b"a=b c", b"0x10", &[0, 6, 255]];
        for remote_id in identifiers {
            let key = NamedKey::defined("modem", remote_id.into());
            assert_eq!(parse(&text(&key)), Ok(ReservationKey::Named(Box::new(key))));
            for circuit_id in identifiers {
                let key = NamedKey::switch_port(remote_id.into(), circuit_id.into());
                assert!(!text(&key).contains(' '));
                assert_eq!(parse(&text(&key)), Ok(ReservationKey::Named(Box::new(key))));
            }
        }
        assert_ne!(parse("switch-port=sw1,17"), parse("switch-port=sw11,7"));
    }

    #[test]
    fn mistakes_say_what_to_write() {
        for (text, advice) in [
            ("sw1,7", EXAMPLE),
            ("Port=7", "`Port` is not a valid key name"),
            ("port=", "value in `port=`: must not be empty"),
            ("switch-port=sw1", "exactly two"),
            ("switch-port=sw1,7,8", "contains a comma"),
            ("switch-port=sw1, 7", "circuit ID in `switch-port=sw1, 7` begins or ends"),
            ("switch-port=,7", "remote ID in `switch-port=,7`: must not be empty"),
        ] {
            let reason = parse(text).expect_err(text);
            assert!(reason.contains(advice), "{reason}");
        }
    }
}
