//! Writes the log to standard error.

use super::old_names::WithOldEvents;
use super::targets;
use crate::error::ServeError;
use ops_config::{LogConfig, LogFormat};
use std::io::IsTerminal;
use tracing_subscriber::EnvFilter;

/// openraft logs each step of each vote, and several warnings a second about an unreachable member.
/// Its log is written only if LEASEHOLD_LOG or `log.level` names it.
const QUIET: &str = "openraft";

/// Writes events from now on, in this format. The environment variable `LEASEHOLD_LOG` overrides
/// the level.
///
/// # Errors
/// It was called before in this process.
pub fn install(config: &LogConfig) -> Result<(), ServeError> {
    let level = std::env::var("LEASEHOLD_LOG").ok().filter(|level| !level.is_empty());
    let filter = filter(level.as_deref().unwrap_or(&config.level));
    let stderr = std::io::stderr;
    let builder = tracing_subscriber::fmt().with_env_filter(filter).with_writer(stderr);
    let format = config.format;
    let installed = match format {
        LogFormat::Text => {
            let builder = builder.with_target(false).with_ansi(stderr().is_terminal());
            builder.map_event_format(|lines| WithOldEvents { lines, format }).try_init()
        }
        LogFormat::Json => {
            let builder = builder.json().flatten_event(true).with_current_span(false);
            builder.map_event_format(|lines| WithOldEvents { lines, format }).try_init()
        }
    };
    installed.map_err(|_| ServeError::InstalledTwice { what: "the writer of events" })
}

/// Returns the filter for a level, with exceptions for openraft and the audit log.
pub(crate) fn filter(level: &str) -> EnvFilter {
    let mut filter = level.to_owned();
    for (target, lowest) in [(QUIET, "error"), (targets::API, "info")] {
        if !level.contains(target) {
            filter.push_str(&format!(",{target}={lowest}"));
        }
    }
    EnvFilter::new(filter)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replication_is_quiet_and_changes_are_always_logged() {
        let check = |level: &str, expected: &[&str]| {
            let directives = filter(level).to_string();
            let mut found: Vec<&str> = directives.split(',').collect();
            found.sort();
            assert_eq!(found, expected, "{level}");
        };
        check("error", &["error", "openraft=error", "ops::api=info"]);
        check("debug,openraft=info", &["debug", "openraft=info", "ops::api=info"]);
    }
}
