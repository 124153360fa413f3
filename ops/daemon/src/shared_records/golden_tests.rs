//! Pins the files `activity` and `audit-trail`, and the messages that copy their records.

use super::exchange::RecordsResponse;
use super::files::RecordFiles;
use super::{Run, SharedRecords};
use crate::golden::{check_bytes, check_message, from_entries, from_json, recorded};
use crate::questions::ServerQuestion;
use replication_ledger::Timestamp;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

const NOW_SECONDS: u64 = 1_800_000_100;
const FILES: [&str; 2] = ["activity", "audit-trail"];

fn run() -> Value {
    json!({"started": 1_800_000_000_123_u64, "member": 2})
}

fn sample() -> Value {
    json!({
        "from": 1_800_000_005, "until": 1_800_000_010, "granted4": 300, "granted6": 4,
        "refused": 5, "unserved": 6, "buckets": [[7, 8], [9, 70_000]],
    })
}

fn changes() -> Value {
    let entry = |number: u64, failure: Option<u16>| {
        let change = json!({
            "at": 1_800_000_020_000 + number, "caller": "alice at 192.0.2.7:4000",
            "action": "host add", "details": {"name": "Büro"}, "failure": failure,
        });
        json!({"run": run(), "number": number, "member": "dhcp-b", "change": change})
    };
    json!([entry(4, Some(403)), entry(3, None)])
}

/// Loads the files for a witness, which adds no sample of its own.
fn load(directory: &Path) -> RecordFiles {
    let records = SharedRecords::new(from_json::<Run>(run()), "witness".to_owned(), None);
    RecordFiles::load(records, directory)
}

fn check_written(files: &RecordFiles, directory: &Path) {
    files.close(Timestamp::from_seconds(NOW_SECONDS));
    for name in FILES {
        check_bytes(name, &fs::read(directory.join(name)).unwrap());
    }
}

#[test]
fn files_and_requests_are_written_as_released() {
    let directory = tempfile::tempdir().unwrap();
    let files = load(directory.path());
    let mut state = files.records.state();
    state.activity = from_entries(vec![(run(), json!([sample()]))]);
    state.audit = from_json(changes());
    state.last_backup = Some(1_799_999_999);
    drop(state);
    check_written(&files, directory.path());
    check_message("question-records", &ServerQuestion::Records(files.records.request(NOW_SECONDS)));
}

#[test]
fn released_files_are_read_completely() {
    let directory = tempfile::tempdir().unwrap();
    for name in FILES {
        fs::write(directory.path().join(name), recorded(name)).unwrap();
    }
    check_written(&load(directory.path()), directory.path());
}

#[test]
fn responses_are_encoded_as_released() {
    let response: RecordsResponse = from_json(json!({
        "run": run(), "uptime_seconds": 99, "last_backup": 1_799_999_999,
        "samples": [[run(), sample()]], "changes": changes(),
    }));
    check_message("records-response", &response);
}
