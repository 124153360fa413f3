//! The alert rules and the Grafana board use metrics that exist, and each alert has its section in
//! docs/operate/monitoring.md. That the alerts fire is shown by tests/monitoring.

use crate::pages::metrics;
use crate::sources::root;
use std::collections::BTreeSet;

const PAGE: &str = "docs/operate/monitoring.md";

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).expect("a file of ours")
}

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

#[test]
fn rules_and_board_use_metrics_that_exist() {
    let (rules, board) = (read("ops/deploy/alerts.yml"), read("ops/deploy/grafana.json"));
    let recorded = values(&rules, "record");
    let metrics = metrics();
    let exists = |name: &str| {
        let of_histogram = ["_bucket", "_sum", "_count"].iter().any(|end| {
            let metric = name.strip_suffix(end).and_then(|name| metrics.get(name));
            metric.is_some_and(|metric| metric.kind == "histogram")
        });
        of_histogram || metrics.contains_key(name) || recorded.iter().any(|known| known == name)
    };
    for (file, text) in [("alerts.yml", &rules), ("grafana.json", &board)] {
        let used = series(text);
        assert!(used.len() > 10, "{file} is read");
        let unknown: Vec<&str> = used.into_iter().filter(|name| !exists(name)).collect();
        assert!(unknown.is_empty(), "ops/deploy/{file}: no metric is called {unknown:?}");
    }
}

#[test]
fn every_alert_has_its_section_in_the_page() {
    let (rules, page) = (read("ops/deploy/alerts.yml"), read(PAGE));
    let alerts = values(&rules, "alert");
    let expected: Vec<String> =
        alerts.iter().map(|alert| format!("{PAGE}#{}", alert.to_lowercase())).collect();
    assert_eq!(values(&rules, "page"), expected, "the annotation `page` of each alert");
    let installed = |page: &String| page.replace("docs/", "file:///usr/share/doc/leasehold/");
    assert_eq!(values(&rules, "runbook_url"), expected.iter().map(installed).collect::<Vec<_>>());
    assert_eq!(values(&rules, "description").len(), alerts.len(), "each alert has a description");
    let sections = page.lines().filter_map(|line| line.strip_prefix("### "));
    let sections: BTreeSet<&str> = sections.collect();
    let alerts: BTreeSet<&str> = alerts.iter().map(String::as_str).collect();
    assert_eq!(sections, alerts, "the sections of {PAGE}, and the alerts");
}
