//! Verdicts on states that are hard to stage with real members.

use super::conflicts::OpenConflict;
use super::*;
use crate::capacity::SupplyUse;
use crate::conditions::Effect;
use crate::findings::Findings;
use crate::relays::Relay;
use crate::report::Report;
use crate::samples::{self, NOW, faults, ignored, no_route, refused, supply};
use replication_ledger::VpnNumber;
use serde_json::{Value, json};
use server_rules::coverage::{ClientPath, Reach};

fn judge(evidence: &Evidence) -> Verdict {
    super::judge(evidence).0
}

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
    Evidence { cluster, ..samples::healthy("ss") }
}

fn healthy() -> Evidence {
    pair(&json!({}), [json!({}), json!({})])
}

fn with_supplies(supplies: impl IntoIterator<Item = SupplyUse>) -> Evidence {
    Evidence { supplies: supplies.into_iter().collect(), ..healthy() }
}

fn filling(days: u64) -> SupplyUse {
    SupplyUse { deadline: Some(NOW + days * 86_400), ..supply(9, 5, 0) }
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
    let moved = pair(&json!({}), [isolated, json!({})]);
    assert!(!advice(&moved).contains("peer.listen"));
    let moved =
        moved.with(1, Findings { absent: vec![[192, 0, 2, 1].into()], ..Findings::default() });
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
    let sign = Findings { sign: Some("peer_port".to_owned()), ..Findings::default() };
    assert_eq!(advice(&pair(&replaced, [replaced.clone(), json!({})]).with(1, sign)), clone);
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
    let with_pool = |supply| with_supplies([supply]);
    assert_eq!(said(&with_pool(supply(9, 5, 0))), ["All clients are served"]);
    assert_eq!(said(&with_pool(filling(3)))[1], "warning: 10.0.0.0/24 is running out of addresses");
    assert_eq!(said(&with_pool(supply(9, 0, 0)))[0], "Some clients cannot get an address");
    assert_eq!(said(&with_pool(supply(1, 0, 0))), ["All clients are served"]);

    let both =
        healthy().with(1, refused("no_subnet", &["a", "b"])).with(2, refused("no_subnet", &["a"]));
    assert_eq!(
        said(&both),
        [
            "Some clients cannot get an address",
            "critical: 2 clients cannot get an address (`no_subnet`)"
        ]
    );
    let overflowed = Findings { has_overflowed: true, ..Findings::default() };
    assert!(!judge(&healthy().with(2, overflowed)).all_served);
}

#[test]
fn pools_of_one_address_do_not_count_toward_the_ten_named_pools() {
    let single = (0..20).map(|_| supply(1, 0, 0));
    let said = said(&with_supplies(single.chain((0..20).map(|_| filling(3)))));
    assert_eq!(said[1..], ["warning: 10.0.0.0/24 is running out of addresses"; 10]);
}

#[test]
fn a_full_pool_of_one_address_is_named_once_a_client_is_refused() {
    let evidence = with_supplies([supply(1, 0, 0)]).with(1, refused("no_address", &["a"]));
    assert_eq!(said(&evidence)[1], "critical: 10.0.0.0/24 has no free addresses");
}

#[test]
fn after_a_restore_the_one_problem_is_the_wait() {
    let wait = json!({
        "kind": "unseen_leases", "scope": "", "until": NOW + 9, "command": "c", "statement": "s",
    });
    let restored = pair(&json!({ "waits": [wait] }), [json!({}), json!({})]);
    let verdict = judge(&Evidence { supplies: vec![supply(9, 0, 9)], ..restored });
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
        let mut restored = pair(&json!({ "waits": waits }), [json!({}), json!({})]);
        restored.ledger.refuses_known_leases = refuses_known_leases;
        judge(&restored).headline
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
        let mut findings = refused("unseen_promises", &["a"]);
        findings.unserved6 = findings.unserved.clone();
        let evidence = pair(&json!({ "waits": [wait] }), [json!({}), json!({})]).with(1, findings);
        let verdict = judge(&evidence);
        assert!(!verdict.all_served);
        Vec::from_iter(verdict.items.iter().map(|it| it.advice.contains("cluster resume")))
    };
    assert_eq!(advises_resume("unseen_leases"), [true; 3]);
    assert_eq!(advises_resume("lost_server"), [false; 3]);
}

#[test]
fn a_nearly_full_pool_is_a_problem_before_its_growth_is_known() {
    let problems = |free| judge(&with_supplies([supply(140, free, 0)])).items;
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
        let mut evidence = healthy();
        evidence.ledger.conflicts.push(conflict);
        let verdict = judge(&evidence);
        let [only] = &verdict.items[..] else { panic!("{verdict:?}") };
        assert_eq!(only.title, "2001:db8::/56 in VPN red was assigned to two clients");
        assert!(only.advice.contains(remedy), "{only:?}");
        assert!(only.advice.ends_with("`leasehold lease release 2001:db8::/56 --vpn red`."));
    }
}

fn after_loss(stopped_at: Option<u64>) -> Evidence {
    let wait = json!({
        "kind": "lost_server", "member": 2, "scope": "", "command": "cluster resume", "statement": "",
    });
    let gone = json!({ "contact": false, "mode": null, "stopped_at": stopped_at });
    let mut evidence = pair(&json!({ "waits": [wait] }), [json!({}), gone]);
    evidence.reports.0.remove(&2);
    evidence
}

#[test]
fn resume_is_advised_only_if_the_hold_refuses_clients() {
    let advises_resume = |supply, findings| {
        let evidence = Evidence { supplies: vec![supply], ..after_loss(None) }.with(1, findings);
        judge(&evidence).items.iter().any(|problem| problem.advice.contains("cluster resume"))
    };
    assert!(advises_resume(supply(40, 0, 20), Findings::default()));
    assert!(advises_resume(supply(40, 9, 20), refused("addresses_wait", &["a"])));
    assert!(!advises_resume(supply(40, 1, 20), Findings::default()));
    assert!(!advises_resume(supply(40, 0, 0), refused("no_address", &["a"])));
    assert!(!advises_resume(supply(40, 9, 20), refused("no_subnet", &["a"])));
}

#[test]
fn a_planned_stop_is_not_called_a_failure() {
    assert_eq!(
        said(&after_loss(Some(NOW - 120)))[1..],
        [
            "warning: m2 was shut down at 07:58 UTC",
            "warning: Some addresses are temporarily unavailable while m2 is shut down"
        ]
    );
    assert_eq!(said(&after_loss(Some(NOW - 2 * 86_400)))[1], "warning: m2 was shut down 2d ago");
    assert!(said(&after_loss(None))[2].ends_with("after a server failure"));
}

#[test]
fn a_server_that_withholds_its_report_is_named_and_not_called_healthy() {
    let said_of = |report| {
        let mut evidence = healthy();
        evidence.reports.0.insert(2, report);
        said(&evidence)
    };
    assert_eq!(
        said_of(Report::NoAnswer(None)),
        ["It is unknown whether every client is served", "warning: The state of m2 is unknown"]
    );
    let late = said_of(Report::NoAnswer(Some(refused("no_subnet", &["a"]))));
    assert_eq!(late[0], "Some clients cannot get an address");
    assert_eq!(said_of(Report::OlderRelease), ["All clients are served"]);
}

#[test]
fn every_fault_is_listed_and_exported_by_its_own_member() {
    for (findings, effect) in faults() {
        let (verdict, exported) = super::judge(&healthy().with(1, findings.clone()));
        assert_eq!((verdict.items.len(), exported.len()), (1, 1), "{findings:?}");
        let (verdict, exported) = super::judge(&healthy().with(2, findings));
        assert_eq!(exported.is_empty(), verdict.items[0].member.is_some());
        assert!(verdict.all_served || effect != Effect::AtRisk);
    }
}

#[test]
fn a_missing_route_is_an_outage_only_if_no_other_server_has_one() {
    let one = || healthy().with(2, no_route("10.0.0.1"));
    assert_eq!(
        said(&one()),
        ["All clients are served", "warning: m2 cannot send replies to 10.0.0.1"]
    );
    assert_eq!(said(&one().with(1, no_route("10.0.0.1")))[0], "Some clients cannot get an address");
    let mut retired = no_route("10.0.0.1");
    retired.unreachable_relays[0].idle_seconds = 86_400;
    assert!(judge(&healthy().with(1, retired.clone()).with(2, retired)).all_served);
}

#[test]
fn ignored_offers_are_a_warning_and_an_outage_if_no_client_accepts_one() {
    for is_served in [false, true] {
        let verdict = judge(&healthy().with(1, ignored(is_served)));
        assert_eq!(
            (verdict.all_served, &verdict.items[0].severity),
            (is_served, &Severity::Warning)
        );
    }
}

fn serving(interfaces: &[&str]) -> Findings {
    let served = interfaces.iter().map(ToString::to_string).collect();
    Findings { served_interfaces: Some([served, Vec::new()]), ..Findings::default() }
}

/// Returns a direct link that has reached m2, and m1 in this way.
fn direct_link(at_first: Reach) -> Relay {
    Relay {
        subnet: crate::cidr::Cidr::parse("10.0.0.0/24").expect("a prefix"),
        last_seen: Vec::new(),
        path: ClientPath { vpn: VpnNumber::GLOBAL, address: [10, 0, 0, 0].into(), is_direct: true },
        vpn: None,
        is_exempt: false,
        is_known: true,
        servers: [(1, Some(at_first)), (2, Some(Reach::Receives))].into(),
        last_client: NOW,
    }
}

#[test]
fn a_failed_interface_is_no_outage_if_another_server_serves_its_link() {
    let down = Findings { links: vec![("eth1".into(), "down".into())], ..serving(&[]) };
    let with = |other| healthy().with(2, down.clone()).with(1, other);
    assert!(judge(&with(serving(&["eth1"]))).all_served);
    for other in [serving(&["eth2"]), Findings::default(), down.clone()] {
        assert!(!judge(&with(other)).all_served);
    }
    let gaps = vec![direct_link(Reach::Misses)];
    assert!(!judge(&Evidence { gaps, ..with(serving(&["eth1"])) }).all_served);
}

#[test]
fn a_link_that_only_a_stopped_server_has_heard_is_reported() {
    let said_of = |own| {
        let gaps = vec![direct_link(Reach::NotHeard)];
        said(&Evidence { gaps, ..after_loss(None) }.with(1, own))
    };
    assert_eq!(said_of(serving(&[]))[0], "Some clients cannot get an address");
    let warning = "warning: Link 10.0.0.0 has not reached any server that is in service yet";
    assert!(said_of(serving(&["eth1"])).iter().any(|line| line == warning));
}

#[test]
fn a_full_pool_names_the_absent_server_that_delays_reuse() {
    let verdict = judge(&Evidence { supplies: vec![supply(40, 0, 0)], ..after_loss(None) });
    assert!(verdict.items[0].advice.starts_with("Start or reconnect m2"), "{verdict:?}");
}
