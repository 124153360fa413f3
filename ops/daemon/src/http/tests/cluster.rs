//! The calls about the cluster and its members.

use super::*;
use ops_api::cluster::{Cluster, Drain, Removed};
use ops_api::conflicts::{CommittedBinding, Conflict, Conflicts};
use ops_api::subnets::SubnetPage;

#[test]
fn a_partner_is_asserted_to_be_down_only_in_the_case_that_was_shown() {
    let called = Called::new();
    let path = "/v1/cluster/partner-down";
    let (status, _) = called.get(path);
    assert_eq!(status, 409, "the other one answers");
    *called.backend.mode.lock().expect("no test panics while it holds the lock") = Mode::Isolated;
    let (status, case) = called.get(path);
    assert_eq!(status, 200, "{case}");
    let check = |body: &str, expected: u16| {
        let (status, answer) = called.call("POST", path, "application/json", body);
        assert_eq!(status, expected, "{body}: {answer}");
    };
    check(r#"{"epoch":1,"lossy":false,"entries_behind":17}"#, 409);
    check(r#"{"epoch":1,"lossy":true}"#, 400);
    check(r#"{"epoch":1,"lossy":true,"entries_behind":17}"#, 200);
}

#[test]
fn subnets_and_members_count_free_addresses() {
    let called = Called::configured();
    called.backend.bind(3);
    let (_, body) = called.get("/v1/subnets");
    let subnets: SubnetPage = serde_json::from_str(&body).expect("subnets");
    let pool = &subnets.items[0].pools[0];
    assert_eq!((pool.range.as_str(), pool.size), ("10.0.0.10-10.0.0.99", 90));
    assert_eq!((pool.states["active"], pool.free["1"]), (3, 87));
    let (_, body) = called.get("/v1/cluster");
    let cluster: Cluster = serde_json::from_str(&body).expect("a cluster");
    assert_eq!((cluster.free_addresses, cluster.members[0].free_addresses), (87, 87));
    assert!(cluster.members[0].leader);
}

#[test]
fn a_drain_is_begun_shown_and_taken_back() {
    let called = Called::configured();
    let post = |action: &str, body: &str| {
        called.call("POST", &format!("/v1/cluster/{action}"), "application/json", body)
    };
    let (status, body) = post("drain", "{}");
    assert_eq!(status, 409);
    assert!(body.contains("it is the last server that serves"), "{body}");
    called.backend.pair();
    // Without a member in the body, the call is about the member that answers. Repeating it changes
    // nothing.
    for body in ["{}", r#"{"member":1}"#] {
        let (status, text) = post("drain", body);
        let cluster: Cluster = serde_json::from_str(&text).expect("a cluster");
        let member = &cluster.members[0];
        let expected = Drain {
            done: false,
            leads: true,
            buckets: 256,
            owned_addresses: 90,
            moving_addresses: 0,
            unsettled_members: 0,
            vote_needed: true,
        };
        assert_eq!((status, member.drain), (200, Some(expected)));
        assert_eq!((member.buckets, member.mode.as_deref()), (256, Some("quorum")));
    }
    let (status, text) = post("undrain", "{}");
    let cluster: Cluster = serde_json::from_str(&text).expect("a cluster");
    assert_eq!((status, cluster.members[0].drain), (200, None));
    let (status, body) = post("drain", r#"{"member":9}"#);
    assert_eq!(status, 409);
    assert!(body.contains("there is no such member"), "{body}");
    called.backend.founded.store(false, Ordering::Relaxed);
    let (status, body) = post("drain", "{}");
    assert_eq!(status, 409);
    assert!(body.contains("run `cluster init` or `cluster join`"), "{body}");
}

#[test]
fn a_removed_server_is_shown_while_it_is_waited_for() {
    let called = Called::configured();
    called.backend.pair();
    called.backend.apply(vec![Command::Remove { member: MemberId(2) }]);
    let (_, body) = called.get("/v1/cluster");
    let cluster: Cluster = serde_json::from_str(&body).expect("a cluster");
    let settings = called.backend.read(|view| view.globals().settings.clone());
    let wait = u64::from(settings.mclt_seconds + settings.margin_seconds);
    let removed = 1_000_000;
    // Clocks may drift, so a thousandth is added.
    let waits_until = removed + wait + wait / 1000;
    let expected = Removed { id: 2, name: "b".to_owned(), removed, waits_until };
    assert_eq!(cluster.removed, [expected]);
}

#[test]
fn a_conflict_names_both_clients() {
    let called = Called::configured();
    called.backend.pair();
    called.backend.bind(2);
    let none = (200, r#"{"items":[],"next":null,"total":0}"#.to_owned());
    assert_eq!(called.get("/v1/conflicts"), none);
    let address = VpnAddress::global(Ipv4Addr::new(10, 0, 0, 11));
    let merged = called.backend.apply(vec![promise_to_another(address)]);
    assert_eq!(merged, [Outcome::Merged(replication_ledger::Merged::Conflict)]);
    let (_, body) = called.get("/v1/conflicts");
    let found: Conflicts = serde_json::from_str(&body).expect("conflicts");
    let index = called.backend.read(|view| view.globals().applied_index);
    let expected = Conflict {
        ip: Ipv4Addr::new(10, 0, 0, 11),
        vpn: None,
        found: 1_000_000,
        log_index: index,
        member: 2,
        session: 1,
        sequence: 1,
        client_id: Some("0707".to_owned()),
        mac: "02:00:00:00:00:99".to_owned(),
        expires: Some(1_000_500),
        cltt: 999_900,
        standing: Some(CommittedBinding {
            client_id: Some("0001".to_owned()),
            mac: "02:00:00:00:00:01".to_owned(),
            state: "active".to_owned(),
            expires: Some(1_000_600),
            member: 1,
        }),
    };
    assert_eq!((found.total, found.items), (1, vec![expected]));
    let (_, body) = called.get("/v1/cluster");
    let cluster: Cluster = serde_json::from_str(&body).expect("a cluster");
    assert_eq!(cluster.conflicts, 1);
}

#[test]
fn a_backup_is_sent_whole_to_administrators() {
    let called = Called::configured();
    let (status, body) = called.get("/v1/cluster/backup");
    assert_eq!((status, body), (200, "0123456789".repeat(50_000)));
    called.backend.founded.store(false, Ordering::Relaxed);
    assert_eq!(called.get("/v1/cluster/backup").0, 409);
}
