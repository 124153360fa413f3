//! Quotes values that contain spaces, so that the fields of a text line are valid logfmt.

use super::log_lines::WITHOUT_MESSAGE;
use std::fmt::{self, Debug};
use tracing::field::{Field, Visit};
use tracing_subscriber::field::{RecordFields, VisitOutput};
use tracing_subscriber::fmt::FormatFields;
use tracing_subscriber::fmt::format::{DefaultVisitor, Writer};

/// Formats fields like the default formatter, which quotes only values of type `str`.
pub(super) struct QuotedFields;

impl<'a> FormatFields<'a> for QuotedFields {
    fn format_fields<R: RecordFields>(&self, writer: Writer<'a>, fields: R) -> fmt::Result {
        let mut visitor = Quoting { inner: DefaultVisitor::new(writer, true), is_verbatim: false };
        fields.record(&mut visitor);
        visitor.inner.finish()
    }
}

struct Quoting<'a> {
    inner: DefaultVisitor<'a>,
    /// Other programs parse this event in its released form.
    is_verbatim: bool,
}

impl Visit for Quoting<'_> {
    fn record_str(&mut self, field: &Field, value: &str) {
        self.is_verbatim |= field.name() == "event" && WITHOUT_MESSAGE.contains(&value);
        self.inner.record_str(field, value);
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        if !self.is_verbatim && field.name() != "message" {
            let text = format!("{value:?}");
            let is_quoted = || serde_json::from_str::<String>(&text).is_ok();
            if text.contains(char::is_whitespace) && !is_quoted() {
                return self.inner.record_str(field, &text);
            }
        }
        self.inner.record_debug(field, value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::targets;

    #[test]
    fn only_unquoted_values_with_spaces_are_quoted() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let log = tracing_subscriber::fmt().fmt_fields(QuotedFields).with_ansi(false);
        let log = log.without_time().with_level(false).with_target(false);
        tracing::subscriber::with_default(log.with_writer(file.reopen().unwrap()).finish(), || {
            tracing::info!(target: targets::SERVE, from = %"silent (starting)", to = %"quorum", name = ?"a b", count = 1);
            tracing::info!(target: targets::SERVE, cause = %"\"a\" b=\"c\"\nd");
            tracing::info!(target: targets::SERVE, event = WITHOUT_MESSAGE[0], rest = %"a b");
        });
        let expected = [
            r#"from="silent (starting)" to=quorum name="a b" count=1"#,
            r#"cause="\"a\" b=\"c\"\nd""#,
            r#"event="lease_began" rest=a b"#,
        ];
        assert_eq!(Vec::from_iter(std::fs::read_to_string(file).unwrap().lines()), expected);
    }
}
