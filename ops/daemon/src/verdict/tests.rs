//! Verdicts on states that are hard to stage with real members.

use super::findings::UnservedClient;
use super::*;
use serde_json::{Value, json};

const NOW: u64 = 1_800_000_000;

fn merged(mut base: Value, more: &Value) -> Value {
    for (key, value) in more.as_object().into_iter().flatten() {
        base[key] = value.clone();
    }
    base
}

/// A pair of m1 and m2, with these differences from a healthy one.
fn pair(cluster: &Value, [first, second]: [Value; 2]) -> Evidence {
    let member = |id: u64, more| {
        let usual = json!({
            "id": id, "name": format!("m{id}"), "role": "server", "address": "", "leader": false,
            "voter": true, "contact": true, "hears": true, "heard": true, "unreached_from": [],
            "settled_index": 0, "free_addresses": 0, "mode": "quorum", "buckets": 128,
        });
        merged(usual, more)
    };
    let usual = json!({
        "cluster": "c", "member": 1, "mode": "quorum", "rebuilding": false, "term": 1,
        "last_log_index": 1, "committed_index": 1, "applied_index": 1, "settled_index": 1,
        "config_revision": 1, "version": 7, "legacy_output": false, "free_addresses": 0,
        "conflicts": 0, "members": [member(1, &first), member(2, &second)], "removed": [],
        "waits": [], "removal_wait_seconds": 0, "next_id": 3, "needs_id": false, "certificates": [],
    });
    let cluster = serde_json::from_value(merged(usual, cluster)).expect("a cluster");
    Evidence {
        cluster,
        pools: Vec::new(),
        pools6: Vec::new(),
        findings: BTreeMap::new(),
        relays: Vec::new(),
        conflicts: Vec::new(),
        bootstrap: None,
        kerberos: Vec::new(),
        refuses_known_leases: false,
        now: NOW,
    }
}

fn healthy() -> Evidence {
    pair(&json!({}), [json!({}), json!({})])
}

fn pool(free: u64, full_in_days: u64) -> PoolTrend {
    let pool = json!({
        "subnet": "10.0.0.0/24", "range": "10.0.0.1-10.0.0.9", "size": 9, "free": free,
        "full_at": NOW + full_in_days * 86_400, "day": [],
    });
    serde_json::from_value(pool).expect("a pool")
}

fn said(evidence: &Evidence) -> Vec<String> {
    let Verdict { headline, items, .. } = judge(evidence);
    let titles = items.iter().map(|problem| format!("{}: {}", problem.severity, problem.title));
    [headline].into_iter().chain(titles).collect()
}

#[test]
fn each_state_of_a_member_is_named() {
    let (usual, gone) = (|| json!({}), || json!({ "contact": false, "mode": null }));
    let check =
        |cluster, members, expected: &[&str]| assert_eq!(said(&pair(&cluster, members)), expected);
    let well = "All clients are served";
    check(usual(), [usual(), usual()], &[well]);
    check(
        json!({ "config_revision": 0 }),
        [usual(), usual()],
        &["DHCP service has not started yet"],
    );
    let no_contact = "warning: m2 has been unreachable";
    check(
        json!({ "mode": "isolated" }),
        [json!({ "mode": "isolated" }), gone()],
        &[
            "m1 is serving all clients that can reach it",
            "critical: m1 is serving without a quorum (`isolated`)",
            no_contact,
        ],
    );
    let failed = || json!({ "mode": "silent", "reason": "disk failed" });
    let refuses = "m1 is not serving clients because of a disk error or a damaged file";
    check(
        usual(),
        [failed(), gone()],
        &["No reachable server is serving clients", &format!("critical: {refuses}"), no_contact],
    );
    check(
        usual(),
        [failed(), usual()],
        &[&format!("{well}, but m2 is the only active server"), &format!("warning: {refuses}")],
    );
    let one_way = "notice: m1 can connect to m2, but m2 cannot connect to m1";
    check(usual(), [usual(), json!({ "heard": false })], &[well, one_way]);
    let skewed = "notice: The clocks of m1 and m2 differ by 1m30s";
    check(usual(), [usual(), json!({ "clock_skew_seconds": -90 })], &[well, skewed]);
    let ended = json!([{ "member": 2, "port": "admin", "issuer": "", "end": NOW - 5 }]);
    let title = "critical: The certificate for the admin port on m2 has expired";
    check(json!({ "certificates": ended }), [usual(), usual()], &[well, title]);
}

#[test]
fn a_server_without_a_vote_or_without_its_address_gets_specific_advice() {
    let advice = |evidence: &Evidence| judge(evidence).items.remove(0).advice;
    let reason = replication_member::SilentReason::NotVoter.as_str();
    let drained = pair(&json!({}), [json!({ "mode": "silent", "reason": reason }), json!({})]);
    assert!(advice(&drained).contains("cluster undrain"));
    let isolated = json!({ "mode": "isolated", "address": "192.0.2.1:6747" });
    let mut moved = pair(&json!({}), [isolated, json!({})]);
    assert!(!advice(&moved).contains("peer.listen"));
    moved.findings.entry(1).or_default().absent = vec![[192, 0, 2, 1].into()];
    assert!(advice(&moved).contains("`peer.listen`") && advice(&moved).contains("192.0.2.1"));
}

#[test]
fn a_replaced_member_does_not_call_its_former_partner_unreachable() {
    let replaced = json!({ "mode": "silent", "reason": "replaced" });
    let evidence = pair(&replaced, [replaced.clone(), json!({ "contact": false, "mode": null })]);
    assert_eq!(said(&evidence)[2..], ["warning: The state of m2 is unknown"]);
}

#[test]
fn a_member_that_cannot_return_by_itself_gets_advice_that_works() {
    let advice = |evidence: &Evidence| judge(evidence).items.remove(0).advice;
    let gone = pair(&json!({}), [json!({}), json!({ "contact": false, "mode": null })]);
    assert!(advice(&gone).ends_with("reverted to a snapshot, run `leasehold cluster replace 2`."));
    let empty = pair(&json!({ "cluster": null }), [json!({}), json!({})]);
    assert!(advice(&empty).contains("`leasehold cluster replace ID`"));
    let replaced = json!({ "mode": "silent", "reason": "replaced" });
    let clone = advice(&pair(&replaced, [replaced.clone(), json!({})]));
    assert!(clone.starts_with("If this machine is a copy") && clone.contains("cluster rejoin"));
}

#[test]
fn a_certificate_that_systemd_has_copied_needs_a_restart() {
    for (file, verb) in [("/etc/leasehold/tls/admin.pem", "restart"), ("/srv/admin.pem", "reload")]
    {
        let ended = json!([{ "member": 1, "port": "admin", "issuer": "", "end": 1, "file": file }]);
        let verdict = judge(&pair(&json!({ "certificates": ended }), [json!({}), json!({})]));
        assert!(verdict.items[0].advice.contains(&format!("systemctl {verb}")), "{file}");
    }
}

#[test]
fn all_clients_are_served_only_if_nothing_keeps_an_address_from_one() {
    let with_pool = |pool| Evidence { pools: vec![pool], ..healthy() };
    assert_eq!(said(&with_pool(pool(5, 100))), ["All clients are served"]);
    assert_eq!(said(&with_pool(pool(5, 3)))[1], "warning: 10.0.0.0/24 is running out of addresses");
    assert_eq!(said(&with_pool(pool(0, 0)))[0], "Some clients cannot get an address");
    assert_eq!(said(&with_pool(PoolTrend { size: 1, ..pool(0, 0) })), ["All clients are served"]);

    let client = |name: &str| UnservedClient {
        name: name.to_owned(),
        reason: "no_subnet".to_owned(),
        place: String::new(),
    };
    let found = |unserved| Findings { unserved, ..Findings::default() };
    let findings = [(1, found(vec![client("a"), client("b")])), (2, found(vec![client("a")]))];
    assert_eq!(
        said(&Evidence { findings: findings.into(), ..healthy() }),
        [
            "Some clients cannot get an address",
            "critical: 2 clients cannot get an address (`no_subnet`)"
        ]
    );
    let overflowed = Findings { has_overflowed: true, ..Findings::default() };
    assert!(!judge(&Evidence { findings: [(2, overflowed)].into(), ..healthy() }).all_served);
}

#[test]
fn pools_of_one_address_do_not_count_toward_the_ten_named_pools() {
    let single = (0..20).map(|_| PoolTrend { size: 1, ..pool(0, 0) });
    let pools = single.chain((0..20).map(|_| pool(5, 3))).collect();
    let said = said(&Evidence { pools, ..healthy() });
    assert_eq!(said[1..], ["warning: 10.0.0.0/24 is running out of addresses"; 10]);
}

#[test]
fn after_a_restore_the_one_problem_is_the_wait() {
    let wait = json!({
        "kind": "unseen_leases", "scope": "", "until": NOW + 9, "command": "c", "statement": "s",
    });
    let restored = pair(&json!({ "waits": [wait] }), [json!({}), json!({})]);
    let verdict = judge(&Evidence { pools: vec![pool(0, 0)], ..restored });
    let [only] = &verdict.items[..] else { panic!("{verdict:?}") };
    assert_eq!(
        (verdict.all_served, only.until, &only.advice[..]),
        (false, Some(NOW + 9), "If s, run `c`.")
    );
}

#[test]
fn the_headline_names_the_service_that_a_restore_suspends() {
    let headline = |kinds: &[&str], refuses_known_leases| {
        let wait = |kind| json!({ "kind": kind, "scope": "", "command": "", "statement": "" });
        let waits = Vec::from_iter(kinds.iter().map(wait));
        let restored = pair(&json!({ "waits": waits }), [json!({}), json!({})]);
        judge(&Evidence { refuses_known_leases, ..restored }).headline
    };
    let both = ["unseen_leases", "unseen_leases6"];
    assert_eq!(headline(&both, true), "DHCP service has not resumed yet");
    assert_eq!(headline(&both[1..], true), "DHCPv6 service has not resumed yet");
    assert_eq!(headline(&[], true), "All clients are served");
    assert_eq!(headline(&both, false), "Some clients may be unable to get an address");
}

#[test]
fn resume_is_advised_only_while_the_hold_down_lasts() {
    let advises_resume = |kind: &str| {
        let wait = json!({
            "kind": kind, "scope": "", "until": NOW + 9, "command": "cluster resume", "statement": "",
        });
        let mut evidence = pair(&json!({ "waits": [wait] }), [json!({}), json!({})]);
        let reason = "unseen_promises".to_owned();
        let client = UnservedClient { name: String::new(), reason, place: String::new() };
        let findings = evidence.findings.entry(1).or_default();
        (findings.unserved, findings.unserved6) = (vec![client.clone()], vec![client]);
        let verdict = judge(&evidence);
        assert!(!verdict.all_served);
        Vec::from_iter(verdict.items.iter().map(|it| it.advice.contains("cluster resume")))
    };
    assert_eq!(advises_resume("unseen_leases"), [true; 3]);
    assert_eq!(advises_resume("lost_server"), [false; 3]);
}

#[test]
fn a_nearly_full_pool_is_a_problem_before_its_growth_is_known() {
    let problems = |free| {
        let pool = PoolTrend { size: 140, full_at: None, ..pool(free, 0) };
        judge(&Evidence { pools: vec![pool], ..healthy() }).items
    };
    assert_eq!(problems(7), []);
    let [problem] = &problems(5)[..] else { panic!("one problem") };
    assert_eq!(problem.title, "10.0.0.0/24 is running out of addresses");
    assert_eq!(problem.subnet.as_deref(), Some("10.0.0.0/24"));
}

#[test]
fn an_open_conflict_has_advice_for_its_cause() {
    use ops_api::conflicts::ConflictCause::{Merge, SharedMac};
    for (cause, remedy) in [(SharedMac, "its own MAC address"), (Merge, "Restart the client")] {
        let conflict = OpenConflict {
            lease: "2001:db8::/56".to_owned(),
            is_ipv6: true,
            vpn: Some("red".to_owned()),
            cause,
            mac: Default::default(),
            until: Some(NOW + 9),
        };
        let verdict = judge(&Evidence { conflicts: vec![conflict], ..healthy() });
        let [only] = &verdict.items[..] else { panic!("{verdict:?}") };
        assert_eq!(only.title, "2001:db8::/56 in VPN red was assigned to two clients");
        assert!(only.advice.contains(remedy), "{only:?}");
        assert!(only.advice.ends_with("`leasehold lease release 2001:db8::/56 --vpn red`."));
    }
}
