//! The audit log, with the filter of a member.

use super::*;
use crate::process::audit_hook::AuditHook;
use crate::process::logging::filter;
use serde_json::{Value, json};
use tracing_subscriber::prelude::*;

#[test]
fn changes_and_refused_calls_are_logged_at_level_warn() {
    let log = tempfile::NamedTempFile::new().expect("a temporary file");
    let writer = Mutex::new(log.reopen().expect("it is there"));
    // Handlers run on other threads, so the subscriber is global and gets lines of all tests.
    let subscriber = tracing_subscriber::fmt().with_env_filter(filter("warn")).with_writer(writer);
    let hook = AuditHook::default();
    subscriber.json().flatten_event(true).finish().with(hook.clone()).init();

    let called = Called::configured();
    hook.attach(called.member.shared.recorder());
    let body = r#"{"name":"audited","role":"read"}"#;
    assert_eq!(called.call("POST", "/v1/tokens", "application/json", body).0, 200);
    assert_eq!(called.call_with("", "GET", "/v1/hosts/audited", "text/plain", "").0, 401);

    let text = std::fs::read_to_string(log.path()).expect("the log is text");
    let lines = text.lines().filter(|line| line.contains("audited"));
    let lines = lines.map(|line| serde_json::from_str::<Value>(line).expect("a line is JSON"));
    let found: Vec<_> =
        lines.map(|line| ["event", "target"].map(|key| line[key].clone())).collect();
    assert_eq!(found, [["admin_change", "ops::api::token_calls"], ["admin_refused", "ops::api"]]);

    let trail = called.done("GET /v1/audit?limit=2000", Value::Null);
    let mut entries = trail["items"].as_array().expect("a list").iter();
    let entry = entries.find(|it| it["details"]["token"] == "audited").expect("it is recorded");
    assert_eq!(
        json!([entry["result"], entry["address"], entry["details"]]),
        json!(["succeeded", "127.0.0.1", {"token": "audited", "role": "read"}])
    );

    called.done("POST /v1/hosts", json!([{"name": "audited", "mac": "02:00:00:00:00:01"}]));
    let trail = called.done("GET /v1/audit?limit=2000", Value::Null);
    let mut entries = trail["items"].as_array().expect("a list").iter();
    assert!(entries.any(|it| it["details"]["name"] == "audited"), "{trail}");
}

#[test]
fn unsuccessful_changes_are_recorded_without_secrets() {
    let called = Called::configured();
    let token = called.done("POST /v1/tokens", json!({"name": "anna", "role": "read"}));
    let secret = token["secret"].as_str().expect("a secret");
    for call in ["GET /v1/audit", &format!("DELETE /v1/tokens/{secret}")] {
        assert_eq!(called.send_with(secret, call, &Value::Null).0, 403);
    }
    called.put_config("?dry_run=true", Some("*"), "not TOML");
    let (status, _) = called.put_config("", Some("*"), "not TOML");

    let trail = called.done("GET /v1/audit", Value::Null);
    let entries = trail["items"].as_array().expect("a list").iter();
    let found: Value =
        entries.map(|it| json!([it["action"], it["result"], it["status"]])).collect();
    assert_eq!(
        found,
        json!([["PUT /v1/config", "failed", status], ["DELETE /v1/tokens", "denied", 403]])
    );
    assert_eq!(trail["items"][1]["user"], "anna");
}
