//! The calls that the console's dashboard polls.

use super::*;
use crate::runtime::now;
use crate::shared_records::exchange::copy_from_all;
use serde_json::{Value, json};

#[test]
fn activity_counts_only_active_leases() {
    let called = Called::configured();
    called.member.bind(3);
    assert_eq!(called.call("DELETE", "/v1/leases/10.0.0.11", "text/plain", "").0, 204);
    let activity = called.done("GET /v1/activity?range=1h", Value::Null);
    assert_eq!(activity["leases"], json!({"ipv4": 2, "ipv6": 0, "prefixes": 0}));
    assert_eq!(
        json!([activity["step"], activity["since"], activity["points"]]),
        json!([15, null, []])
    );
    assert_eq!(called.get("/v1/activity?range=2h").0, 400);
}

#[test]
fn the_newest_point_waits_for_every_reporting_server() {
    let (first, second) = TestMember::pair();
    let start = (now().seconds() + 10).next_multiple_of(5);
    for until in [start, start + 5] {
        first.shared.measure(until);
        second.shared.measure(until);
    }
    second.shared.measure(start + 10);
    second.runtime.block_on(copy_from_all(&second.shared, &second.running));
    let newest = |now| {
        let activity = second.shared.activity(&second.running.status(), 900, 5, now);
        (activity.points.last().map(|point| point.at), activity.missing)
    };
    assert_eq!(newest(start + 11), (Some(start), vec![]));
    assert_eq!(newest(start + 21), (Some(start + 5), vec!["a".to_owned()]));
}

#[test]
fn a_follower_shows_uptime_lag_and_the_backups_of_others() {
    let (first, second) = TestMember::pair();
    let leader = Called::of(first);
    let report = json!({"kind": "manual"});
    assert_eq!(leader.send_with(&leader.secret, "POST /v1/cluster/backup/report", &report).0, 204);
    second.runtime.block_on(copy_from_all(&second.shared, &second.running));
    let cluster = Called::of(second).done("GET /v1/cluster", Value::Null);
    assert!(cluster["last_backup"].is_u64(), "{cluster}");
    assert!(cluster["members"][0]["uptime_seconds"].is_u64(), "{cluster}");
    assert_eq!(cluster["members"][0]["replication_lag_entries"], 0);
}

#[test]
fn results_are_cached_only_on_request_and_until_the_configuration_changes() {
    let called = Called::configured();
    let applied = |query: &str| {
        called.done(&format!("GET /v1/cluster{query}"), Value::Null)["applied_index"].as_u64()
    };
    let before = applied("?max_age=3600");
    called.member.bind(1);
    assert!(applied("") > before);
    assert_eq!(applied("?max_age=3600"), before);
    called.configure(&NETWORK.replace(".99", ".98"), 2);
    assert!(applied("?max_age=3600") > before);
}
