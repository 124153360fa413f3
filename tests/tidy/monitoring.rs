//! The alert rules and the Grafana board use metrics that exist, and each alert has its section in
//! docs/operate/monitoring.md. That the alerts fire is shown by tests/monitoring.

use crate::pages::{Program, metrics, program, sample_program};
use crate::samples::assert_rejected;
use crate::sources::read;
use anyhow::{Result, ensure};
use std::collections::BTreeSet;

const PAGE: &str = "docs/operate/monitoring.md";
const RULES: &str = "ops/deploy/alerts.yml";

/// The values of a key in alerts.yml, in the order of the file.
fn values(rules: &str, key: &str) -> Vec<String> {
    let key = format!("{key}: ");
    let lines = rules.lines().map(|line| line.trim_start().trim_start_matches("- "));
    lines.filter_map(|line| line.strip_prefix(&key).map(str::to_owned)).collect()
}

/// Every word in a text that is the name of a metric or of a recorded series.
fn series(text: &str) -> BTreeSet<&str> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || "_:".contains(c);
    let words = text.split(|c| !is_part(c));
    words.filter(|word| word.starts_with("leasehold_") || word.starts_with("leasehold:")).collect()
}

fn check_series(rules: &str, board: &str, program: &Program) -> Result<()> {
    let recorded = values(rules, "record");
    let metrics = metrics(program);
    let exists = |name: &str| {
        let of_histogram = ["_bucket", "_sum", "_count"].iter().any(|end| {
            let metric = name.strip_suffix(end).and_then(|name| metrics.get(name));
            metric.is_some_and(|metric| metric.kind == "histogram")
        });
        of_histogram || metrics.contains_key(name) || recorded.iter().any(|known| known == name)
    };
    let files = [("alerts.yml", series(rules)), ("grafana.json", series(board))];
    for (file, used) in &files {
        let unknown: Vec<_> = used.iter().filter(|name| !exists(name)).collect();
        ensure!(unknown.is_empty(), "ops/deploy/{file}: no metric is called {unknown:?}");
    }
    for (file, used) in &files {
        ensure!(used.len() > 10, "too few metrics were found in {file}");
    }
    Ok(())
}

#[test]
fn rules_and_board_use_metrics_that_exist() -> Result<()> {
    check_series(&read(RULES)?, &read("ops/deploy/grafana.json")?, program())
}

#[test]
fn unknown_metrics_are_rejected() {
    let program = sample_program("a/src/a.rs", "gauge!(\"leasehold_up\")");
    let check = |rules, board| check_series(rules, board, &program);
    assert_rejected(check("expr: leasehold_gone > 0", ""), "alerts.yml: no metric is called");
    assert_rejected(check("expr: leasehold:gone > 0", ""), "[\"leasehold:gone\"]");
    assert_rejected(check("", "rate(leasehold_up_sum[1m])"), "grafana.json: no metric is called");
    assert_rejected(check("leasehold_up", "leasehold_up"), "too few metrics");
}

fn check_alerts(rules: &str, page: &str) -> Result<()> {
    let alerts = values(rules, "alert");
    ensure!(!alerts.is_empty(), "no alerts were found");
    let expected: Vec<String> =
        alerts.iter().map(|alert| format!("{PAGE}#{}", alert.to_lowercase())).collect();
    let installed = |page: &String| page.replace("docs/", "file:///usr/share/doc/leasehold/");
    let urls = expected.iter().map(installed).collect();
    for (key, expected) in [("page", expected), ("runbook_url", urls)] {
        let present = values(rules, key);
        ensure!(present == expected, "the annotations `{key}` are {present:?}, not {expected:?}");
    }
    ensure!(values(rules, "description").len() == alerts.len(), "an alert has no description");
    let sections = page.lines().filter_map(|line| line.strip_prefix("### "));
    let sections: BTreeSet<&str> = sections.collect();
    let alerts: BTreeSet<&str> = alerts.iter().map(String::as_str).collect();
    let differing: Vec<_> = sections.symmetric_difference(&alerts).collect();
    ensure!(differing.is_empty(), "the sections of {PAGE} and the alerts differ in {differing:?}");
    Ok(())
}

#[test]
fn every_alert_has_its_section_in_the_page() -> Result<()> {
    check_alerts(&read(RULES)?, &read(PAGE)?)
}

#[test]
fn alerts_without_annotations_or_sections_are_rejected() {
    let rules = format!(
        "- alert: Down\n  description: It is down.\n  page: {PAGE}#down\n  \
         runbook_url: file:///usr/share/doc/leasehold/operate/monitoring.md#down\n"
    );
    let without = |key| check_alerts(&rules.replace(key, "other"), "### Down");
    assert_rejected(without("alert"), "no alerts");
    assert_rejected(without("page"), "`page`");
    assert_rejected(without("runbook_url"), "`runbook_url`");
    assert_rejected(without("description"), "no description");
    assert_rejected(check_alerts(&rules, ""), "differ in [\"Down\"]");
    assert_rejected(check_alerts(&rules, "### Down\n### Gone"), "differ in [\"Gone\"]");
}

/// Each kind of problem in `leasehold status`, and the alerts that it covers, without `Leasehold`.
const IN_STATUS: &[(&str, &str)] = &[
    ("silent", "NoServerServing Silent DiskFailed"),
    ("no_contact", "MemberDown MemberMissing NoContact"),
    ("member_replaced", "MemberReplaced"),
    ("drained", "MemberDrained"),
    ("isolated", "NoQuorum Isolated IsolatedServiceEnds PartnerMayServe"),
    ("second_cluster", "SecondCluster"),
    ("unreplicated", "JournalGrows"),
    ("damaged_files", "FilesDamaged"),
    ("backup", "BackupOverdue BackupNeverSucceeded"),
    ("disk_slow", "DiskSlow"),
    ("disk_nearly_full", "DiskNearlyFull"),
    ("one_way", "OneWayContact"),
    ("peer_link", "MemberFarAway LinkSlow"),
    ("clock_skew", "ClockSkew"),
    ("certificate", "CertificateEnds"),
    ("pool_filling", "PoolNearlyFull AddressesHeld PrefixPoolNearlyFull PoolFillsUp"),
    ("pool_full", "NoAddress NoIpv6Lease"),
    ("unserved", "ClientsUnserved"),
    ("default_limit", "DefaultLimitRefuses"),
    ("conflict", "LeaseConflict"),
    ("link", "LinkNotServed"),
    ("webhook", "WebhookFails"),
    ("dns", "DnsUpdatesFail"),
    ("admin_refusals", "AdminCallsRefused"),
    ("missing_family", "FamilyMissing"),
    ("duid_changes", "DuidsChange"),
    ("radius_unavailable", "RadiusUnavailable"),
    ("radius_server", "RadiusServerDown"),
    ("radius_signature", "RadiusSignature"),
    ("radius_rejects", "RadiusRejectsMany"),
    ("radius_queue", "RadiusQueueFull"),
    ("radius_incomplete", "RadiusReplyIncomplete"),
    ("radius_accounting", "RadiusAccountingDelayed"),
    ("radius_accounting_loss", "RadiusAccountingLost"),
    ("radius_no_witness", "RadiusNoWitness"),
];

fn check_status(rules: &str, kinds: &str) -> Result<()> {
    for alert in values(rules, "alert") {
        let name = alert.trim_start_matches("Leasehold");
        // `status` has a line for redundancy, and relay agents are no members.
        if name == "NotRedundant" || name.starts_with("Relay") {
            continue;
        }
        let kind = IN_STATUS.iter().find(|(_, alerts)| alerts.split(' ').any(|own| own == name));
        let is_shown = kind.is_some_and(|(kind, _)| kinds.contains(&format!("= \"{kind}\",")));
        ensure!(is_shown, "`leasehold status` has no problem for {alert}");
    }
    Ok(())
}

#[test]
fn every_alert_is_also_a_problem_in_status() -> Result<()> {
    assert_rejected(check_status("- alert: LeaseholdNew", ""), "no problem for LeaseholdNew");
    check_status(&read(RULES)?, &read("ops/api/src/verdict.rs")?)
}
