//! Adds a sentence for people to each log line, and a priority for journald.

use super::events::{self, EVENTS};
use ops_config::LogFormat;
use std::fmt::{self, Debug};
use tracing::field::{Field, Visit};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::{FmtContext, FormatEvent, FormatFields};
use tracing_subscriber::registry::LookupSpan;

/// These lines are frequent, and other programs parse them to their end.
pub(super) const WITHOUT_MESSAGE: [&str; 5] = [
    events::LEASE_BEGAN,
    events::LEASE_ENDED,
    events::LEASE6_BEGAN,
    events::LEASE6_ENDED,
    events::DHCPD_LINE,
];

/// A formatter that completes the lines of another one.
pub(super) struct Completed<F> {
    pub(super) lines: F,
    /// The format that `lines` writes.
    pub(super) format: LogFormat,
    pub(super) is_for_journald: bool,
}

impl<S, N, F> FormatEvent<S, N> for Completed<F>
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
        let mut message = Message(None);
        if event.metadata().fields().field("message").is_none() {
            event.record(&mut message);
        }
        let message = message.0.map(serde_json::Value::from);
        let mut text = String::new();
        self.lines.format_event(context, Writer::new(&mut text), event)?;
        // There are several lines if the event also has an old name.
        for line in text.lines() {
            if self.is_for_journald {
                write!(writer, "<{}>", priority(*event.metadata().level()))?;
            }
            match (&message, self.format, line.strip_suffix('}')) {
                (Some(message), LogFormat::Text, _) => writeln!(writer, "{line} message={message}"),
                (Some(message), LogFormat::Json, Some(line)) => {
                    writeln!(writer, "{line},\"message\":{message}}}")
                }
                _ => writeln!(writer, "{line}"),
            }?;
        }
        Ok(())
    }
}

/// Returns the syslog priority, for the prefix of sd-daemon(3).
fn priority(level: Level) -> u8 {
    match level {
        Level::ERROR => 3,
        Level::WARN => 4,
        Level::INFO => 6,
        _ => 7,
    }
}

/// Returns the first statement of an event's explanation.
fn message_of(event: &str) -> Option<&'static str> {
    if WITHOUT_MESSAGE.contains(&event) {
        return None;
    }
    let (_, text) = EVENTS.iter().find(|(name, _)| *name == event)?;
    let ends = [". ", "; "].into_iter().filter_map(|end| text.find(end));
    Some(ends.min().map_or(text.trim_end_matches('.'), |end| &text[..end]))
}

/// Finds the message of an event, without formatting any field.
struct Message(Option<&'static str>);

impl Visit for Message {
    fn record_str(&mut self, field: &Field, value: &str) {
        if field.name() == "event" {
            self.0 = message_of(value);
        }
    }

    fn record_debug(&mut self, _: &Field, _: &dyn Debug) {}
}
