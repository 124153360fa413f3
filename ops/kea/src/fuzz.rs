//! The fuzz target of this crate.

use crate::fixture::Fixture;
use ops_config::KeaVersion;
use serde::de::IgnoredAny;
use serde_json::json;

/// A name, and a check that returns false if the octets cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the name of their corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[("kea_command", kea_command)];

/// Any command gets JSON replies, and whatever it has stored can be listed.
fn kea_command(octets: &[u8]) -> bool {
    let Ok(command) = serde_json::from_slice(octets) else { return false };
    let mut fixture = Fixture::configured();
    fixture.version = KeaVersion::V3_2;
    let listing = json!({
        "command": "reservation-get-page", "service": ["dhcp4", "dhcp6"], "arguments": { "limit": 9 }
    });
    let check = |text: String| serde_json::from_str::<Vec<IgnoredAny>>(&text).expect("a JSON list");
    [command, listing]
        .into_iter()
        .all(|body| fixture.send(body).map(|it| check(it.collect())).is_ok())
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;
