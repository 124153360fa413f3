//! The audit log, with the filter of a member.

use super::*;
use crate::process::logging::filter;
use serde_json::Value;

#[test]
fn changes_and_refused_calls_are_logged_at_level_warn() {
    let log = tempfile::NamedTempFile::new().expect("a temporary file");
    let writer = Mutex::new(log.reopen().expect("it is there"));
    // Handlers run on other threads, so the subscriber is global and gets lines of all tests.
    let subscriber = tracing_subscriber::fmt().with_env_filter(filter("warn")).with_writer(writer);
    subscriber.json().flatten_event(true).init();

    let called = Called::new();
    let body = r#"{"name":"audited","role":"read"}"#;
    assert_eq!(called.call("POST", "/v1/tokens", "application/json", body).0, 200);
    assert_eq!(called.call_with("", "GET", "/v1/hosts/audited", "text/plain", "").0, 401);

    let text = std::fs::read_to_string(log.path()).expect("the log is text");
    let lines = text.lines().filter(|line| line.contains("audited"));
    let lines = lines.map(|line| serde_json::from_str::<Value>(line).expect("a line is JSON"));
    let found: Vec<_> =
        lines.map(|line| ["event", "target"].map(|key| line[key].clone())).collect();
    assert_eq!(found, [["admin_change", "ops::api::token_calls"], ["admin_refused", "ops::api"]]);
}
