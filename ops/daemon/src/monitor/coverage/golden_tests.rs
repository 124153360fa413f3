//! Pins the file `relay-coverage`, and the messages that copy coverage between members.

use super::file::CoverageFile;
use super::report::ServerReport;
use crate::golden::{check_bytes, check_message, from_entries, from_json, recorded};
use crate::questions::ServerQuestion;
use ops_config::MemberConfig;
use serde_json::{Value, json};
use server_rules::coverage::Coverage;
use std::fs;
use std::path::Path;

const FILE: &str = "relay-coverage";
const DUAL_STACK: &str = r#"
    dhcp6 = { listen = ["[2001:db8::1]:547"], interfaces = ["eth2"], vrf = "blue" }
    [dhcp]
    listen = ["192.0.2.1:67", "192.0.2.2:67"]
    interfaces = ["eth0", "eth1.7"]
    server_id = "192.0.2.1"
"#;
const IPV6_ONLY: &str = r#"dhcp6 = { listen = ["[2001:db8::1]:547"] }"#;

fn config(data_dir: &Path, dhcp: &str) -> MemberConfig {
    let text = format!(
        "member = {{ id = 1, data_dir = {data_dir:?} }}\npeer.listen = \"192.0.2.1:6747\"\n{dhcp}"
    );
    ops_config::member("member.toml", &text).unwrap()
}

fn paths() -> [Value; 2] {
    [
        json!({"vpn": 0, "address": "10.1.0.1", "is_direct": false}),
        json!({"vpn": 7, "address": "2001:db8:1::1", "is_direct": true}),
    ]
}

fn heard(subnet: Option<&str>) -> Value {
    let client = |number: u64| json!({"hash": 70_000 + number, "at": 1_800_000_000_000 - number});
    json!({"clients": Vec::from_iter((1..=5).map(client)), "passed_over": 3, "subnet": subnet})
}

fn cursor() -> Value {
    json!({"copied": 11, "pass": [12, 13]})
}

fn coverage() -> Coverage {
    let at =
        |server: u64, subnet, gap| json!({"server": server, "heard": heard(subnet), "gap": gap});
    let [ipv4, ipv6] = paths();
    from_entries(vec![
        (ipv4, json!([at(1, Some("10.1.0.0"), "None"), at(2, None, "Unclear")])),
        (ipv6, json!([at(2, Some("2001:db8:1::"), "Missed")])),
    ])
}

#[test]
fn the_file_is_written_as_released() {
    for (name, dhcp) in [(FILE, DUAL_STACK), ("relay-coverage-ipv6", IPV6_ONLY)] {
        let directory = tempfile::tempdir().unwrap();
        let config = config(directory.path(), dhcp);
        let (file, ..) = CoverageFile::open(&config);
        check_bytes(name, &file.encode(&coverage()).unwrap());
    }
}

#[test]
fn a_released_file_is_read_completely_and_its_addresses_are_recognized() {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join(FILE), recorded(FILE)).unwrap();
    let (file, coverage, is_same) = CoverageFile::open(&config(directory.path(), DUAL_STACK));
    assert!(is_same);
    check_bytes(FILE, &file.encode(&coverage).unwrap());
    let (.., is_same) = CoverageFile::open(&config(directory.path(), IPV6_ONLY));
    assert!(!is_same);
}

#[test]
fn messages_are_encoded_as_released() {
    let question = ServerQuestion::Paths(from_json(json!({"process": 10, "paths": cursor()})));
    check_message("question-paths", &question);
    let [ipv4, ipv6] = paths();
    // Each flag has its own pattern across the two reports.
    for (name, is_first) in [("server-report-1", true), ("server-report-2", false)] {
        let report: ServerReport = from_json(json!({
            "process": 10,
            "abilities": {
                "has_ipv4": true, "has_ipv6": is_first, "tracks_paths": !is_first,
                "is_stopping": false,
            },
            "connected_since": is_first.then_some(1_800_000_000_456_u64),
            "changes": {
                "paths": [[ipv4, heard(Some("10.1.0.0"))], [ipv6, heard(None)]],
                "next": cursor(),
            },
        }));
        check_message(name, &report);
    }
}
