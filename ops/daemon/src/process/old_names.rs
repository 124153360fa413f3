//! Log events and fields of 9961a72 that today's code does not write. The formatter of the log adds
//! them. docs/reference/format-5.md lists them.

use ops_config::LogFormat;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt::{self, Debug, Write};
use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

/// Old names, each with today's. Today's line is repeated under the old name. If both names are the
/// same, the line only gets its old fields.
const OLD_EVENTS: &[(&str, &str)] = &[
    ("clock_agrees", "clock_skew_ended"),
    ("clock_skewed", "clock_skewed"),
    ("dns_server_away", "dns_server_unreachable"),
    ("dns_server_back", "dns_server_reachable"),
    ("drain_begun", "drain_started"),
    ("epoch_begun", "new_epoch_started"),
    ("epoch_prepared", "new_epoch_prepared"),
    ("flood_begins", "sender_rate_exceeded"),
    ("handed_over", "leases_handed_over"),
    ("invariant_broken", "internal_error"),
    ("journal_merged", "journal_merged"),
    ("leadership_handed_over", "leadership_handed_over"),
    ("member_promoted", "voter_added"),
    ("partner_down_automatic", "partner_down_automatic"),
    ("partner_down_not_applied", "partner_down_not_applied"),
    ("peer_ping_malformed", "peer_report_malformed"),
    ("replication_failed", "disk_failed"),
    ("return_refused", "hand_over_refused"),
    ("superseded", "member_replaced"),
    ("undrained", "drain_ended"),
    ("version_pretended", "test_version_set"),
    ("voters_reduced", "drained_member_vote_removed"),
];

/// Returns the fields that an old event had beside today's. `None` if it was not written in this
/// case.
fn old_fields(old: &str, today: &Fields) -> Option<Vec<(&'static str, Value)>> {
    let text = |name| today.0.get(name).map(String::as_str);
    Some(match old {
        "clock_agrees" | "clock_skewed" => {
            let seconds: f64 = text("seconds")?.parse().ok()?;
            vec![("peer", text("member")?.into()), ("skew_seconds", seconds.into())]
        }
        "flood_begins" => {
            let octets = text("mac")?.rsplit('/').next()?.replace(':', ", ");
            vec![("chaddr", format!("[{octets}]").into())]
        }
        // Only a panic has a location.
        "invariant_broken" => text("location").map(|_| Vec::new())?,
        "journal_merged" => vec![("done", true.into())],
        "leadership_handed_over" => {
            vec![("heir", text("to")?.parse::<u64>().ok()?.into()), ("done", true.into())]
        }
        "partner_down_automatic" => vec![("wait", format!("{}s", text("after_seconds")?).into())],
        "partner_down_not_applied" => vec![("outcome", text("reason")?.into())],
        "superseded" => (text("reason")? == "NewerEpoch").then(Vec::new)?,
        _ => Vec::new(),
    })
}

/// A formatter of log lines that adds the old events.
pub(super) struct WithOldEvents<F> {
    pub(super) lines: F,
    /// The format that `lines` writes.
    pub(super) format: LogFormat,
}

impl<S, N, F> FormatEvent<S, N> for WithOldEvents<F>
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'a> FormatFields<'a> + 'static,
    F: FormatEvent<S, N>,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut names = Names(None);
        event.record(&mut names);
        let found = names.0.and_then(|(old, today)| {
            let mut fields = Fields::default();
            event.record(&mut fields);
            Some((old, today, old_fields(old, &fields)?))
        });
        let Some((old, today, added)) = found else {
            return self.lines.format_event(context, writer, event);
        };
        if old != today {
            self.lines.format_event(context, writer.by_ref(), event)?;
        }
        let mut line = String::new();
        self.lines.format_event(context, Writer::new(&mut line), event)?;
        // `event` is the first field, and both formats write its value in quotes.
        let line = line.replacen(&format!("\"{today}\""), &format!("\"{old}\""), 1);
        writeln!(writer, "{}", with_fields(line.trim_end(), &added, self.format)?)
    }
}

fn with_fields(
    line: &str,
    fields: &[(&str, Value)],
    format: LogFormat,
) -> Result<String, fmt::Error> {
    let end = if format == LogFormat::Json { "}" } else { "" };
    let mut line = line.strip_suffix(end).ok_or(fmt::Error)?.to_owned();
    for (name, value) in fields {
        match (format, value) {
            (LogFormat::Json, _) => write!(line, ",\"{name}\":{value}")?,
            (LogFormat::Text, Value::String(text)) => write!(line, " {name}={text}")?,
            (LogFormat::Text, _) => write!(line, " {name}={value}")?,
        }
    }
    Ok(line + end)
}

/// Finds the row of an event in [`OLD_EVENTS`], without formatting any field.
struct Names(Option<(&'static str, &'static str)>);

impl Visit for Names {
    fn record_str(&mut self, field: &Field, value: &str) {
        if field.name() == "event" {
            self.0 = OLD_EVENTS.iter().copied().find(|(_, today)| *today == value);
        }
    }

    fn record_debug(&mut self, _: &Field, _: &dyn Debug) {}
}

/// The fields of an event as text.
#[derive(Default)]
struct Fields(BTreeMap<&'static str, String>);

impl Visit for Fields {
    fn record_str(&mut self, field: &Field, value: &str) {
        self.0.insert(field.name(), value.to_owned());
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        self.0.insert(field.name(), format!("{value:?}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::events::EVENTS;
    use std::sync::Mutex;
    use tracing::warn;

    /// Returns the lines that `write` causes, as text without time and level.
    fn logged(write: impl FnOnce()) -> Vec<String> {
        let log = tempfile::NamedTempFile::new().expect("a temporary file");
        let builder = tracing_subscriber::fmt().with_ansi(false).without_time();
        let builder = builder.with_level(false).with_target(false);
        let subscriber = builder
            .with_writer(Mutex::new(log.reopen().expect("it is there")))
            .map_event_format(|lines| WithOldEvents { lines, format: LogFormat::Text });
        tracing::subscriber::with_default(subscriber.finish(), write);
        let text = std::fs::read_to_string(log.path()).expect("the log is text");
        text.lines().map(str::to_owned).collect()
    }

    #[test]
    fn every_old_event_follows_one_that_is_still_written() {
        for (old, today) in OLD_EVENTS {
            assert!(EVENTS.iter().any(|(name, _)| name == today), "{old}: no event {today}");
        }
    }

    /// tests/released causes the other events in real members.
    #[test]
    fn events_of_rare_failures_get_their_old_names_and_fields() {
        let lines = logged(|| {
            warn!(event = "disk_failed", error = "full");
            warn!(event = "internal_error", location = "a.rs:1", reason = "internal_error");
            warn!(event = "peer_report_malformed", malformed = %"short");
            warn!(event = "test_version_set", version = 7);
            warn!(event = "partner_down_automatic", epoch = 2, after_seconds = 300);
            warn!(event = "partner_down_not_applied", reason = %"late");
        });
        let expected = [
            r#"event="disk_failed" error="full""#,
            r#"event="replication_failed" error="full""#,
            r#"event="internal_error" location="a.rs:1" reason="internal_error""#,
            r#"event="invariant_broken" location="a.rs:1" reason="internal_error""#,
            r#"event="peer_report_malformed" malformed=short"#,
            r#"event="peer_ping_malformed" malformed=short"#,
            r#"event="test_version_set" version=7"#,
            r#"event="version_pretended" version=7"#,
            r#"event="partner_down_automatic" epoch=2 after_seconds=300 wait=300s"#,
            r#"event="partner_down_not_applied" reason=late outcome=late"#,
        ];
        assert_eq!(lines, expected);
    }

    #[test]
    fn an_old_event_is_not_written_for_a_new_cause() {
        let lines = logged(|| {
            warn!(event = "member_replaced", reason = %"OlderDisk");
            warn!(event = "internal_error", error = "journal");
            warn!(event = "lease_began", hostname = "disk_failed");
        });
        assert_eq!(lines.len(), 3, "{lines:?}");
    }
}
