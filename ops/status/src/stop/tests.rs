use super::judge;
use crate::capacity::UnsharedPool;
use crate::conditions::Effect;
use crate::evidence::Evidence;
use crate::findings::Findings;
use crate::radius::ServerState::{Unknown, Up};
use crate::relays::Relay;
use crate::report::Report;
use crate::samples::{down, faults, healthy, no_route, supply, with_radius};
use ops_api::cluster::{Drain, Member, MemberMode};
use replication_ledger::{MemberId, VpnNumber};
use server_rules::coverage::{ClientPath, Reach};

/// Returns the obstacles of each member, after a change to a healthy dual-stack cluster.
fn obstacles(roles: &str, change: impl FnOnce(&mut [Member], &mut Evidence)) -> Vec<String> {
    let mut evidence = healthy(roles);
    let mut members = std::mem::take(&mut evidence.cluster.members);
    change(&mut members, &mut evidence);
    evidence.cluster.members = members;
    kinds(&evidence)
}

fn kinds(evidence: &Evidence) -> Vec<String> {
    let result = judge(evidence);
    assert_eq!(result.redundant, result.members.iter().all(|it| it.can_stop));
    let kinds = result.members.iter().map(|it| it.obstacles.iter().map(|it| it.kind.to_string()));
    kinds.map(|kinds| Vec::from_iter(kinds).join(" ")).collect()
}

fn lose(member: &mut Member) {
    (member.contact, member.mode) = (false, None);
}

#[test]
fn a_member_can_stop_if_the_others_keep_a_server_and_a_quorum() {
    assert_eq!(obstacles("s", |_, _| ()), ["no_other_server"]);
    assert_eq!(obstacles("ss", |_, _| ()), ["", ""]);
    assert_eq!(obstacles("ssw", |_, _| ()), ["", "", ""]);
    assert_eq!(obstacles("ssw", |it, _| lose(&mut it[2])), ["quorum", "quorum", "no_report"]);
    for (id, expected) in [
        (2, ["no_other_server quorum", "no_report", "quorum"]),
        (3, ["quorum", "quorum", "no_report"]),
    ] {
        let has_just_stopped =
            obstacles("ssw", |_, it| it.abilities.retain(|other, _| *other != id));
        assert_eq!(has_just_stopped, expected);
    }
    assert_eq!(obstacles("ssw", |it, _| it[2].unreached_from = vec![2]), ["quorum", "", ""]);
    let alone = obstacles("ss", |it, _| {
        lose(&mut it[1]);
        it[0].mode = Some(MemberMode::Isolated);
    });
    assert_eq!(alone, ["no_other_server unmerged_leases quorum", "no_report"]);
    let stopping = obstacles("sss", |_, it| it.abilities.entry(3).or_default().is_stopping = true);
    assert_eq!(stopping, ["quorum", "quorum", ""]);
}

#[test]
fn a_stop_must_leave_a_server_that_reaches_radius() {
    for (first, second, expected) in [
        (Up, Up, ""),
        (Up, down(), "cannot_serve"),
        (Unknown, down(), "cannot_serve"),
        (Up, Unknown, "unknown_state"),
        (Unknown, Unknown, ""),
        (down(), down(), ""),
    ] {
        let has_note = expected.is_empty() && second != Up;
        let evidence = with_radius("ssw", &[&[first], &[second]]);
        assert_eq!(kinds(&evidence), [expected, "", ""]);
        assert_eq!(!judge(&evidence).members[0].notes.is_empty(), has_note);
    }
    let mut three = with_radius("sss", &[&[Up], &[down()], &[Up]]);
    assert_eq!(kinds(&three), ["", "", ""]);
    three.abilities.entry(3).or_default().has_ipv6 = false;
    assert_eq!(kinds(&three), ["cannot_serve", "", ""]);
}

#[test]
fn a_pair_needs_its_quorum_to_authorize_subscribers() {
    let mut pair = with_radius("ss", &[&[Up], &[Up]]);
    assert_eq!(kinds(&pair), ["quorum", "quorum"]);
    pair.ledger.radius.admits_all = true;
    assert_eq!(kinds(&pair), ["", ""]);
    assert!(judge(&pair).members[0].notes.concat().contains("without RADIUS authorization"));
}

#[test]
fn a_drained_server_does_not_count() {
    let drain = Drain {
        done: true,
        leads: false,
        buckets: 0,
        owned_addresses: 0,
        moving_addresses: 0,
        unsettled_members: 0,
        vote_needed: false,
    };
    let drained = obstacles("ss", |it, _| (it[1].drain, it[1].voter) = (Some(drain), false));
    assert_eq!(drained, ["no_other_server", ""]);
}

#[test]
fn the_other_server_needs_the_family_the_relay_agents_and_free_addresses() {
    let lacking = obstacles("ss", |_, it| it.abilities.entry(2).or_default().has_ipv6 = false);
    assert_eq!(lacking, ["family", ""]);
    for (free, expected) in [(1, ""), (2, "addresses")] {
        let pool = UnsharedPool { first: None, free: [(1, free), (2, 0)].into() };
        assert_eq!(obstacles("ss", |_, it| it.unshared.push(pool)), [expected, ""]);
    }
    for (second, expected) in [
        (Some(Reach::Misses), "relay"),
        (Some(Reach::RepliesLost), "relay"),
        (Some(Reach::NotHeard), "unconfirmed_relay"),
        (None, ""),
    ] {
        let address = [192, 0, 2, 1].into();
        let relay = Relay {
            subnet: crate::cidr::Cidr::parse("10.0.0.0/24").expect("a prefix"),
            last_seen: Vec::new(),
            path: ClientPath { vpn: VpnNumber::GLOBAL, address, is_direct: false },
            vpn: None,
            is_exempt: false,
            is_known: true,
            servers: [(1, Some(Reach::Receives)), (2, second)].into(),
            last_client: 0,
        };
        assert_eq!(obstacles("ss", |_, it| it.gaps.push(relay)), [expected, ""]);
    }
}

#[test]
fn a_fault_blocks_the_stop_of_a_better_server_and_never_of_an_equal_one() {
    for (findings, effect) in faults() {
        let expected = match effect {
            Effect::CannotServe { .. } => "cannot_serve",
            Effect::AtRisk => "at_risk",
            Effect::Harmless => "",
        };
        let one = healthy("ssw").with(2, findings.clone());
        assert_eq!(kinds(&one), [expected, "", ""], "{findings:?}");
        assert_eq!(kinds(&one.with(1, findings.clone())), ["", "", ""], "{findings:?}");
        assert_eq!(kinds(&healthy("sss").with(2, findings)), ["", "", ""]);
    }
}

#[test]
fn a_risk_is_no_obstacle_for_a_server_that_cannot_serve() {
    let (at_risk, _) = faults().into_iter().find(|(_, effect)| *effect == Effect::AtRisk).unwrap();
    let evidence = healthy("ss").with(1, no_route("10.0.0.1")).with(2, at_risk);
    assert_eq!(kinds(&evidence), ["", "cannot_serve"]);
}

#[test]
fn servers_that_each_miss_other_clients_are_both_needed() {
    let evidence = healthy("ss").with(1, no_route("10.0.0.1")).with(2, no_route("10.0.0.2"));
    assert_eq!(kinds(&evidence), ["cannot_serve", "cannot_serve"]);
}

#[test]
fn a_forged_relay_agent_that_no_server_can_reach_is_no_obstacle() {
    let other = Findings { also_unreachable: vec![[10, 0, 0, 1].into()], ..Findings::default() };
    assert_eq!(kinds(&healthy("ss").with(1, no_route("10.0.0.1")).with(2, other)), ["", ""]);
}

#[test]
fn a_stop_needs_a_current_report_unless_the_release_has_none() {
    for (report, expected) in [
        (Report::NoAnswer(None), "unknown_state"),
        (Report::NoAnswer(Some(Findings::default())), "unknown_state"),
        (Report::NotAsked, "unknown_state"),
        (Report::OlderRelease, ""),
    ] {
        let found = obstacles("ss", |_, evidence| drop(evidence.reports.0.insert(2, report)));
        assert_eq!(found, [expected, ""]);
    }
}

#[test]
fn a_failed_reply_of_release_0_3_0_to_a_relay_agent_is_an_obstacle() {
    let report = br#"{"unserved":[],"refused_reply":["10.0.0.1","host unreachable"],"sign":null}"#;
    for (is_relay, expected) in [(true, "cannot_serve"), (false, "")] {
        let findings = Findings::decode(report, |_| is_relay).unwrap();
        assert_eq!(kinds(&healthy("ss").with(2, findings)), [expected, ""]);
    }
}

#[test]
fn the_check_says_which_addresses_a_stop_holds_and_names_drain() {
    let mut evidence = healthy("ssw");
    for (size, shares) in [(900, [400, 400]), (40, [21, 19])] {
        let mut supply = supply(size, shares.iter().sum(), 0);
        supply.counts.owned = (1..).map(MemberId).zip(shares).collect();
        evidence.supplies.push(supply);
    }
    let result = judge(&evidence);
    let [note] = &result.members[0].notes[..] else { panic!("{result:?}") };
    assert!(note.contains("19 of its 40 free") && note.ends_with("cluster drain 1`."), "{note}");
    assert!(result.redundant && result.members[2].notes.is_empty());
}

#[test]
fn the_headline_names_the_member_that_is_down() {
    for place in 0..3 {
        let mut evidence = healthy("ssw");
        let name = evidence.cluster.members[place].name.clone();
        lose(&mut evidence.cluster.members[place]);
        assert_eq!(judge(&evidence).headline, format!("Not redundant: {name} is not responding"));
        evidence.cluster.members[place].stopped_at = Some(7);
        assert_eq!(judge(&evidence).headline, format!("Not redundant: {name} is shut down"));
    }
}
