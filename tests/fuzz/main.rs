//! The fuzzer for all targets. `run.sh` says in `FUZZ_TARGET` which one runs.
#![no_main]

use std::sync::LazyLock;

static TARGET: LazyLock<fn(&[u8]) -> bool> = LazyLock::new(|| {
    let name = std::env::var("FUZZ_TARGET").unwrap_or_default();
    let mut targets = [
        server_wire::fuzz::TARGETS,
        server_rules::fuzz::TARGETS,
        server_link::fuzz::TARGETS,
        server_guard::fuzz::TARGETS,
        server_relay::fuzz::TARGETS,
        server_dns::fuzz::TARGETS,
        server_radius::fuzz::TARGETS,
        storage::fuzz::TARGETS,
        replication_raft::fuzz::TARGETS,
        ops_config::fuzz::TARGETS,
        ops_kea::fuzz::TARGETS,
        ops_replay::fuzz::TARGETS,
        ops::fuzz::TARGETS,
    ]
    .into_iter()
    .flatten();
    let found = targets.find(|(target, _)| *target == name);
    found.unwrap_or_else(|| panic!("there is no fuzz target `{name}`")).1
});

libfuzzer_sys::fuzz_target!(|octets: &[u8]| {
    TARGET(octets);
});
