//! The fuzz target of this crate.

use crate::{Attachment, Capture, Database, Replay};
use replication_ledger::{ReferenceTable, Settings, Version};
use std::sync::LazyLock;

/// A name, and a check that returns false if the bytes cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the name of their corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[("capture", capture)];

pub(crate) const NETWORK: &str = r#"
[leasequery]
permitted = ["10.0.0.1/32", "2001:db8:1::1/128"]

[clients6]
rapid_commit = true

[[subnet]]
prefix = "10.0.0.0/24"
pools = ["10.0.0.10-10.0.0.99"]
lease = { default = "1h" }
options = { routers = ["10.0.0.1"] }

[[prefix_pool]]
name = "homes"
prefix = "2001:db8:100::/48"
length = 56

[[subnet6]]
prefix = "2001:db8:1::/64"
pools = ["2001:db8:1::1000-2001:db8:1::1fff"]
prefix_pools = ["homes"]
lease = { valid = "1h", preferred = "30m" }
"#;

static SETTINGS: LazyLock<Settings> =
    LazyLock::new(|| ops_config::network("network.toml", NETWORK).expect("a valid file"));

pub(crate) fn database() -> Database<ReferenceTable> {
    Database {
        table: ReferenceTable::default(),
        discard_history: |table| table.events.clear(),
        version: Version(9),
    }
}

/// Any file is refused or replayed, and its report is safe to print on a terminal.
fn capture(bytes: &[u8]) -> bool {
    let Ok(capture) = Capture::open(bytes) else { return false };
    let replay = Replay::new(database(), SETTINGS.clone(), Attachment::default(), &capture);
    let Ok(report) = replay.expect("a valid configuration").run(capture) else { return false };
    let is_printable = |byte: u8| byte == b'\n' || (b' '..=b'~').contains(&byte);
    assert!(report.to_string().bytes().all(is_printable), "{report:?}");
    true
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;

#[cfg(test)]
#[path = "../../../tests/fuzz/seeds.rs"]
mod seeds;

#[test]
fn seeds_are_in_the_present_formats() {
    seeds::are_current(&crate::tests::seeds());
}
