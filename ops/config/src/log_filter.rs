//! Interprets `log.level` and `LEASEHOLD_LOG`.
//!
//! The `tracing` crate reads any unknown word as the name of a log target, and turns all other
//! targets off. A misspelled level would therefore hide every warning.

use tracing_subscriber::filter::{Directive, LevelFilter};

/// The beginnings of the targets that a filter may name without a level.
const TARGET_PREFIXES: [&str; 7] =
    ["ops", "server", "replication", "storage", "openraft", "axum", "rustls"];

/// A log filter without mistakes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogFilter {
    /// The filter to use, in the syntax of `tracing`.
    pub directives: String,
    /// The first mistake in the text, with advice.
    pub problem: Option<String>,
}

impl LogFilter {
    /// Interprets a level or a filter. Mistakes are left out. A filter without a default level
    /// gets `warn`, or `info` if a mistake other than a word like `warning` may have been the level.
    pub fn new(text: &str) -> LogFilter {
        let parts = text.split(',').map(str::trim).filter(|part| !part.is_empty());
        let (mut directives, mistakes): (Vec<&str>, Vec<&str>) =
            parts.partition(|part| is_directive(part));
        let mistake = mistakes.first().copied().or(directives.is_empty().then_some(text));
        if !directives.iter().any(|part| is_level(part)) {
            let is_warn = mistake.is_none_or(|word| word.to_ascii_lowercase().starts_with("warn"));
            directives.insert(0, if is_warn { "warn" } else { "info" });
        }
        let problem = mistake.map(|mistake| {
            format!(
                "`{mistake}` is not a valid log level; use error, warn, info, debug or trace, or \
                 TARGET=LEVEL for one log target. Until this is corrected, the member uses `{}`",
                directives.join(",")
            )
        });
        LogFilter { directives: directives.join(","), problem }
    }
}

fn is_level(part: &str) -> bool {
    part.parse::<LevelFilter>().is_ok()
}

fn is_directive(part: &str) -> bool {
    let names_target = part.contains(['=', '['])
        || part.contains("::")
        || TARGET_PREFIXES.iter().any(|prefix| part.starts_with(prefix));
    is_level(part) || names_target && part.parse::<Directive>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_and_filters_are_kept() {
        for text in
            ["warn", "WARN", "off", "3", "info,openraft", "off,ops::api=debug", "info,h2=off"]
        {
            assert_eq!(LogFilter::new(text), LogFilter { directives: text.into(), problem: None });
        }
        assert_eq!(LogFilter::new(" warn, ops=debug,").directives, "warn,ops=debug");
    }

    #[test]
    fn a_filter_for_one_target_hides_no_warning_of_the_others() {
        let expected = LogFilter { directives: "warn,openraft=debug".into(), problem: None };
        assert_eq!(LogFilter::new("openraft=debug"), expected);
    }

    #[test]
    fn a_mistake_is_reported_and_hides_no_warning() {
        for (text, directives, mistake) in [
            ("warning", "warn", "`warning`"),
            ("Warning,ops=debug", "warn,ops=debug", "`Warning`"),
            ("notice", "info", "`notice`"),
            ("debug,verbose", "debug", "`verbose`"),
            ("ops=loud", "info", "`ops=loud`"),
            ("", "info", "``"),
        ] {
            let filter = LogFilter::new(text);
            assert_eq!(filter.directives, directives, "{text}");
            assert!(filter.problem.unwrap().starts_with(mistake), "{text}");
        }
    }
}
