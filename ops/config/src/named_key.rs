//! The text form of named reservation keys: `NAME=VALUE`.

use crate::value;
use replication_ledger::{NamedKey, Octets, ReservationKey};

const EXAMPLE: &str = "switch-port=REMOTE-ID,CIRCUIT-ID";

/// Parses a key such as `switch-port=sw1,Gi1/0/7`.
pub(crate) fn parse(text: &str) -> Result<ReservationKey, String> {
    let Some((name, value)) = text.split_once('=') else {
        return Err(format!(
            "`{text}` has no key name; write {EXAMPLE}. In a CSV file, spaces separate keys, so use \
             hexadecimal with a 0x prefix for an identifier that contains one"
        ));
    };
    if name != NamedKey::SWITCH_PORT {
        return Err(format!("there is no key named `{name}`; write {EXAMPLE}"));
    }
    let parts: Vec<&str> = value.split(',').collect();
    let [remote_id, circuit_id] = parts[..] else {
        return Err(format!(
            "`{text}` must have exactly two identifiers; write {EXAMPLE}, and use hexadecimal with \
             a 0x prefix for an identifier that contains a comma"
        ));
    };
    let part = |label: &str, part: &str| {
        if part.trim() != part {
            return Err(format!("the {label} in `{text}` begins or ends with a space; remove it"));
        }
        value::identifier(part).map_err(|reason| format!("the {label} in `{text}`: {reason}"))
    };
    let key = NamedKey::switch_port(part("remote ID", remote_id)?, part("circuit ID", circuit_id)?);
    Ok(ReservationKey::Named(Box::new(key)))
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
    format!("{}={},{}", String::from_utf8_lossy(&key.name), part(&key.scope), part(&key.value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_switch_and_port_survives_the_text_form() {
        let identifiers: [&[u8]; 6] = [b"sw1", b"Gi1/0/7", b"a,b", b"a=b c", b"0x10", &[0, 6, 255]];
        for remote_id in identifiers {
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
            ("port=sw1,7", "no key named `port`"),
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
