//! `leasehold host history` and `host rollback`: earlier revisions of a host.

use crate::client::{AdminClient, AdminTarget, fill};
use crate::terminal::output::{Listing, Output, Row};
use anyhow::Result;
use clap::Args;
use ops_api::hosts::{
    HOST_HISTORY_PATH, HOST_ROLLBACK_PATH, HostHistory, HostOutcome, HostRevisionEntry,
    HostRollback,
};
use ops_config::HostEntry;
use serde_json::Value;
use std::collections::BTreeMap;
use std::io;

#[derive(Debug, Args)]
pub(crate) struct HistoryArguments {
    /// The name of a current or removed host reservation
    name: String,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct RollbackArguments {
    /// The name of the host reservation. If the reservation was removed, it is recreated
    name: String,
    /// The revision to restore, as listed by `host history`
    revision: u64,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn history(arguments: &HistoryArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let mut listing = Listing::new(io::stdout().lock(), arguments.output.output);
    let first = fill(HOST_HISTORY_PATH, &arguments.name);
    let mut path = first.clone();
    loop {
        let page: HostHistory = api.get(&path)?;
        listing.page(&page.items)?;
        let Some(next) = page.next else { break };
        path = format!("{first}?after={next}");
    }
    listing.finish()?;
    Ok(())
}

pub(crate) fn rollback(arguments: &RollbackArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let (name, revision) = (&arguments.name, arguments.revision);
    let path = fill(HOST_ROLLBACK_PATH, name);
    let outcome: HostOutcome = api.post(&path, &HostRollback { revision })?;
    super::warn_of(&outcome);
    match outcome.changed {
        0 => println!("{name}: unchanged"),
        _ => println!("{name}: rolled back to revision {revision}"),
    }
    Ok(())
}

impl Row for HostRevisionEntry {
    const COLUMNS: &'static [&'static str] =
        &["revision", "replaced", "changed", "caller", "message", "difference"];
    const RARE: &'static [&'static str] = &["message"];

    fn cells(&self) -> Vec<String> {
        let changed = i64::try_from(self.changed).ok();
        let changed = changed.and_then(|seconds| jiff::Timestamp::from_second(seconds).ok());
        vec![
            self.revision.to_string(),
            self.replaced.map(|revision| revision.to_string()).unwrap_or_default(),
            changed.map(|changed| changed.to_string()).unwrap_or_default(),
            self.caller.clone(),
            self.message.clone(),
            difference(self.before.as_ref(), self.after.as_ref()),
        ]
    }
}

/// Returns the changes on one line, such as `boot.file: gold.cm → silver.cm`.
fn difference(before: Option<&HostEntry>, after: Option<&HostEntry>) -> String {
    let (before, after) = match (before, after) {
        (None, _) => return "added".to_owned(),
        (_, None) => return "removed".to_owned(),
        (Some(before), Some(after)) => (fields(before), fields(after)),
    };
    let names = before.keys().chain(after.keys().filter(|name| !before.contains_key(*name)));
    let changed = names.filter(|name| before.get(*name) != after.get(*name)).map(|name| {
        let shown = |fields: &BTreeMap<String, String>| {
            fields.get(name).cloned().unwrap_or_else(|| "-".to_owned())
        };
        format!("{name}: {} → {}", shown(&before), shown(&after))
    });
    changed.collect::<Vec<_>>().join("; ")
}

/// Returns the values of a host by their names in host files.
fn fields(entry: &HostEntry) -> BTreeMap<String, String> {
    let mut fields = BTreeMap::new();
    let Ok(Value::Object(entry)) = serde_json::to_value(entry) else { return fields };
    for (name, value) in entry {
        match value {
            Value::Object(parts) => {
                let parts = parts.into_iter();
                fields.extend(parts.map(|(part, value)| (format!("{name}.{part}"), shown(&value))));
            }
            value => {
                fields.insert(name, shown(&value));
            }
        }
    }
    fields
}

fn shown(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(values) => values.iter().map(shown).collect::<Vec<_>>().join(" "),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_names_what_changed() {
        let host = |text: &str| -> Option<HostEntry> { serde_json::from_str(text).ok() };
        let check = |before: &str, after: &str, expected: &str| {
            assert_eq!(difference(host(before).as_ref(), host(after).as_ref()), expected);
        };
        let old = r#"{"name":"a","mac":["1","2"],"boot":{"file":"gold.cm"},"note":"hall"}"#;
        check(old, old, "");
        check("", old, "added");
        check(old, "", "removed");
        check(
            old,
            r#"{"name":"a","mac":["1"],"boot":{"file":"x"},"options":{"routers":["r"]}}"#,
            "boot.file: gold.cm → x; mac: 1 2 → 1; note: hall → -; options.routers: - → r",
        );
    }
}
