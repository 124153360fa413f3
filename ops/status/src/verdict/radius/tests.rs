use crate::assess;
use crate::evidence::Evidence;
use crate::findings::Findings;
use crate::radius::ServerState::{Unknown, Unsigned, Up, WrongSecret};
use crate::radius::{AccountingFindings, UnusualRejects};
use crate::samples::{down, healthy, radius_findings, with_radius};
use ops_api::cluster::MemberMode;

/// Returns whether all clients are served, and the kinds of the RADIUS problems.
fn judged(evidence: &Evidence) -> (bool, String) {
    let verdict = assess(evidence).verdict;
    let kinds = verdict.items.iter().map(|problem| problem.kind.to_string());
    let kinds = kinds.filter_map(|kind| Some(kind.strip_prefix("radius_")?.to_owned()));
    (verdict.all_served, Vec::from_iter(kinds).join(" "))
}

#[test]
fn the_states_of_the_servers_and_the_policy_decide() {
    for (first, second, kinds, is_served, is_served_if_all) in [
        ([Up, Unknown], [Up, Up], "", true, true),
        ([Unknown, Unknown], [Up, Up], "unknown", true, true),
        ([down(), Up], [down(), Up], "server", true, true),
        ([down(), Unknown], [Up, Up], "server unknown", true, true),
        ([Up, Up], [down(), down()], "unavailable", false, true),
        ([down(), down()], [down(), down()], "unavailable", false, true),
        ([Unsigned, Up], [Unsigned, Up], "signature", true, true),
        (
            [WrongSecret, down()],
            [WrongSecret, down()],
            "unavailable signature server",
            false,
            false,
        ),
    ] {
        let mut evidence = with_radius("ssw", &[&first, &second]);
        assert_eq!(judged(&evidence), (is_served, kinds.to_owned()), "{first:?} {second:?}");
        evidence.ledger.radius.admits_all = true;
        assert_eq!(judged(&evidence), (is_served_if_all, kinds.to_owned()));
    }
}

#[test]
fn a_pair_is_warned_before_it_loses_its_quorum_and_fails_afterwards() {
    let mut evidence = with_radius("ss", &[&[Up], &[Up]]);
    assert_eq!(judged(&evidence), (true, "no_witness".to_owned()));
    evidence.cluster.members[0].mode = Some(MemberMode::Isolated);
    (evidence.cluster.members[1].contact, evidence.cluster.members[1].mode) = (false, None);
    assert_eq!(judged(&evidence), (false, "unavailable no_witness".to_owned()));
    evidence.ledger.radius.has_access = false;
    assert_eq!(judged(&evidence), (true, String::new()));
}

#[test]
fn mass_rejections_a_full_queue_and_an_unreadable_secret_are_outages() {
    let server = "192.0.2.30:1812".parse().unwrap();
    for kind in ["rejects", "queue", "unavailable"] {
        let mut findings = radius_findings(&[Up]);
        let access = findings.radius_access.as_mut().unwrap();
        match kind {
            "rejects" => {
                access.unusual_rejects.push(UnusualRejects { server, rejected: 9, answered: 9 })
            }
            "queue" => access.was_queue_full = true,
            _ => (access.servers, access.is_secret_unreadable) = (Vec::new(), true),
        }
        let evidence = with_radius("ssw", &[]).with(1, findings.clone()).with(2, findings);
        assert_eq!(judged(&evidence), (false, kind.to_owned()));
    }
}

#[test]
fn accounting_is_judged_by_the_leader_and_never_affects_clients() {
    for (is_sending, backlog_seconds, loss_age, kinds) in [
        (true, 300, Some(24 * 3600), ""),
        (true, 301, None, "accounting"),
        (false, 0, None, "accounting"),
        (true, 0, Some(60), "accounting_loss"),
    ] {
        let own =
            AccountingFindings { is_sending, backlog_seconds, loss_age, ..Default::default() };
        let findings = Findings { radius_accounting: Some(own), ..Findings::default() };
        let mut evidence = healthy("ssw").with(2, findings);
        evidence.ledger.radius.has_accounting = true;
        assert_eq!(judged(&evidence), (true, kinds.to_owned()));
    }
}
