//! Records the behavior of a released program, and loads the recordings for comparison.
//!
//! To record a new release, run this command, then add the new files to `RECORDS` in `main.rs`:
//!
//! ```text
//! RECORD_RELEASE=COMMIT LEASEHOLD_BIN=$(tests/released/build.sh COMMIT) \
//!     cargo test --workspace --test released match_the_releases
//! ```

use std::collections::BTreeMap;
use std::fs;

use anyhow::{Result, ensure};
use serde_json::Value;
use tests::cluster::{Cluster, NETWORK, NETWORK6};

use crate::{RECORDS, launcher, record};

/// Results by command or sample file. `Null` means that the program refused it.
pub(crate) type Results = BTreeMap<String, Value>;

/// Starts a single server at a fixed date. It serves IPv6 if the program supports it.
pub(crate) fn start_server() -> Result<Cluster> {
    let mut cluster = Cluster::unformed(1, false)?;
    let peer_port = cluster.members[0].addresses.peer.port();
    let launcher = launcher::create(cluster.folder(), peer_port, launcher::START_SECONDS)?;
    let member = &mut cluster.members[0];
    member.install(&launcher);
    if member.succeed(&["--version"])?.trim() == "leasehold 0.1.0" {
        return cluster.started(NETWORK);
    }
    member.serve_ipv6()?;
    cluster
        .started(&(NETWORK.replace("\"127.0.0.0/8\"", "\"127.0.0.0/8\", \"::1/128\"") + NETWORK6))
}

/// Calls `is_compatible(file, key, new, old)` for every recorded result of this kind.
///
/// With `RECORD_RELEASE`, writes that release's file instead, or verifies it if it exists.
pub(crate) fn compare(
    kind: &str,
    results: &Results,
    is_compatible: impl Fn(&str, &str, &Value, &Value) -> bool,
) -> Result<()> {
    if let Ok(commit) = std::env::var("RECORD_RELEASE") {
        let file = format!("{kind}-{commit}.json");
        if !record(&file).exists() {
            fs::write(record(&file), serde_json::to_string_pretty(results)? + "\n")?;
        }
        return compare_file(&file, results, |_, new, old| new == old);
    }
    let files = Vec::from_iter(RECORDS.iter().filter(|(file, _)| file.starts_with(kind)));
    ensure!(!files.is_empty(), "RECORDS lists no file for {kind}");
    files.into_iter().try_for_each(|(file, _)| {
        compare_file(file, results, |key, new, old| is_compatible(file, key, new, old))
    })
}

fn compare_file(
    file: &str,
    results: &Results,
    is_compatible: impl Fn(&str, &Value, &Value) -> bool,
) -> Result<()> {
    let recorded: Results = serde_json::from_slice(&fs::read(record(file))?)?;
    let changed = recorded.iter().filter_map(|(key, old)| {
        let new = results.get(key).unwrap_or(&Value::Null);
        (!is_compatible(key, new, old)).then(|| format!("{key}\n  was {old}\n  is  {new}"))
    });
    let changed: Vec<String> = changed.collect();
    ensure!(changed.is_empty(), "results differ from {file}:\n{}", changed.join("\n"));
    Ok(())
}
