//! The calls about the cluster and its members.

use super::*;
use ops_api::cluster::{Cluster, Drain, MemberMode, Removed};
use ops_api::conflicts::{CommittedBinding, Conflict, Conflicts};
use ops_api::leases::LeaseState;
use ops_api::partner_down::PartnerDownCase;
use ops_api::subnets::SubnetPage;
use replication_ledger::Octets;
use sha2::{Digest, Sha256};
use std::time::Duration;

/// Repeats a call for up to a minute, until the members are ready for it. Returns its answer.
fn until_accepted(call: impl Fn() -> (u16, String)) -> String {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        match call() {
            (200, body) => return body,
            (_, body) => assert!(Instant::now() < deadline, "{body}"),
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

#[test]
fn a_partner_is_asserted_to_be_down_only_in_the_case_that_was_shown() {
    let (first, second) = TestMember::pair();
    let called = Called::of(first);
    let path = "/v1/cluster/partner-down";
    assert_eq!(called.get(path).0, 409, "the other one answers");
    drop(second);
    let case = until_accepted(|| called.get(path));
    let case: PartnerDownCase = serde_json::from_str(&case).expect("a case");
    assert_eq!((case.epoch, case.lossy, case.entries_behind), (1, false, 0));
    let check = |body: &str, expected: u16| {
        let (status, answer) = called.call("POST", path, "application/json", body);
        assert_eq!(status, expected, "{body}: {answer}");
    };
    check(r#"{"epoch":1,"lossy":true,"entries_behind":0}"#, 409);
    check(r#"{"epoch":1,"lossy":false}"#, 400);
    check(r#"{"epoch":1,"lossy":false,"entries_behind":0}"#, 200);
}

#[test]
fn the_leader_chooses_its_successor_whichever_member_is_asked() {
    let (first, _second) = TestMember::pair();
    let called = Called::of(first);
    // Member 1 is asked as the leader, and then as a follower.
    for successor in [2, 1] {
        let transfer = || called.call("POST", "/v1/cluster/transfer", "application/json", "{}");
        assert_eq!(until_accepted(transfer), format!(r#"{{"leader":{successor}}}"#));
    }
}

#[test]
fn subnets_and_members_count_free_addresses() {
    let called = Called::configured();
    called.member.bind(3);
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
    assert!(body.contains("is the last active server, so no other server"), "{body}");
    called.member.enroll_another();
    // Without a member in the body, the call is about the member that answers. Repeating it changes
    // nothing.
    for body in ["{}", r#"{"member":1}"#] {
        let (status, text) = post("drain", body);
        let cluster: Cluster = serde_json::from_str(&text).expect("a cluster");
        let member = &cluster.members[0];
        let drain = member.drain.expect("it is drained");
        // The other fields change when the leader first looks at the drain.
        let expected = Drain {
            done: false,
            buckets: 256,
            owned_addresses: 90,
            moving_addresses: 0,
            vote_needed: true,
            ..drain
        };
        assert_eq!((status, drain), (200, expected));
        assert_eq!((member.buckets, &member.mode), (256, &Some(MemberMode::Quorum)));
    }
    let (status, text) = post("undrain", "{}");
    let cluster: Cluster = serde_json::from_str(&text).expect("a cluster");
    assert_eq!((status, cluster.members[0].drain), (200, None));
    let (status, body) = post("drain", r#"{"member":9}"#);
    assert_eq!(status, 409);
    assert!(body.contains("there is no member 9 in this cluster"), "{body}");
}

#[test]
fn a_removed_server_is_shown_while_it_is_waited_for() {
    let called = Called::configured();
    called.member.enroll_another();
    called.member.commit(vec![Command::Remove { member: MemberId(2) }]);
    let (_, body) = called.get("/v1/cluster");
    let cluster: Cluster = serde_json::from_str(&body).expect("a cluster");
    let settings = called.member.running.read(|view| view.globals().settings.clone());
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
    called.member.bind(2);
    called.member.enroll_another();
    let none = (200, r#"{"items":[],"next":null,"total":0,"conflicts":[]}"#.to_owned());
    assert_eq!(called.get("/v1/conflicts"), none);
    let address = VpnAddress::global(Ipv4Addr::new(10, 0, 0, 11));
    let merged = called.member.commit(vec![promise_to_another(address)]);
    assert_eq!(merged, [Outcome::Merged(replication_ledger::Merged::Conflict)]);
    let (_, body) = called.get("/v1/conflicts");
    let page: serde_json::Value = serde_json::from_str(&body).expect("it is JSON");
    assert_eq!(page["conflicts"], page["items"], "the key of 9961a72");
    let found: Conflicts = serde_json::from_str(&body).expect("conflicts");
    let index = called.member.running.read(|view| view.globals().applied_index);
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
            state: LeaseState::Active,
            expires: Some(1_000_600),
            member: 1,
        }),
        cause: ops_api::conflicts::ConflictCause::Merge,
        open: called.member.running.read(|view| view.globals().version.0 >= 9),
    };
    assert_eq!((found.total, found.items), (1, vec![expected]));
    let (_, body) = called.get("/v1/cluster");
    let cluster: Cluster = serde_json::from_str(&body).expect("a cluster");
    assert_eq!(cluster.conflicts, 1);
}

#[test]
fn a_backup_is_sent_whole_to_administrators() {
    let called = Called::configured();
    // The hashes cannot be compressed, so the file is longer than the part that is sent at once.
    let host = |number: u32| {
        let id = Octets::from(&Sha256::digest(number.to_be_bytes())[..]);
        format!(r#"{{"name":"{number}","client-id":"{id}"}}"#)
    };
    let hosts = format!("[{}]", (0..2000).map(host).collect::<Vec<_>>().join(","));
    assert_eq!(called.call("POST", "/v1/hosts", "application/json", &hosts).0, 200);
    let request = called.agent.get(format!("{}/v1/cluster/backup", called.base));
    let response = request.header("authorization", format!("Bearer {}", called.secret)).call();
    let backup = response.expect("the server answers").body_mut().read_to_vec().expect("it ends");
    assert!(backup.len() > 64 << 10, "{} bytes", backup.len());
    let file = called.member.directory().join("backup");
    std::fs::write(&file, backup).expect("it is writable");
    storage::check_backup(&file).expect("it is whole");
}
