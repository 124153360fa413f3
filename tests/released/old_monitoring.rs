//! Alert rules and log filters for 9961a72 find their metrics and events, with labels and fields.

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tests::client::Client;
use tests::member::metric_in;

use crate::incidents::{FLOODING_CLIENT, STEP_SECONDS, observed};
use crate::upgrade_page;

/// Old events of failures that [`observed`] cannot cause. ops/daemon/src/process/old_names.rs tests
/// their lines.
pub(crate) const NOT_CAUSED: [&str; 4] =
    ["invariant_broken", "peer_ping_malformed", "replication_failed", "version_pretended"];

/// Returns the type and the samples of a metric, without its name.
fn series<'a>(text: &'a str, name: &str) -> Vec<&'a str> {
    let lines = text.lines().map(|line| line.strip_prefix("# TYPE ").unwrap_or(line));
    lines.filter_map(|line| line.strip_prefix(name)).collect()
}

#[test]
fn old_metrics_have_the_type_labels_and_values_of_their_successors() -> Result<()> {
    let observed = observed()?;
    let texts = [&observed.stepped_metrics, &observed.isolated_metrics, &observed.merged_metrics];
    for row in upgrade_page::rows("Old metrics that work")? {
        let ([old], [today]) = (&row.old[..], &row.today[..]) else { continue };
        ensure!(texts.iter().any(|text| series(text, old).len() > 1), "{old} has no sample");
        for text in texts {
            assert_eq!(series(text, old), series(text, today), "{old}");
        }
    }
    assert_eq!(metric_in(&observed.isolated_metrics, "leasehold_journal_entries", &[])?, Some(1.0));
    let merged = &observed.merged_metrics;
    assert_eq!(metric_in(merged, "leasehold_merge_total", &["outcome=\"active\""])?, Some(1.0));
    assert_eq!(metric_in(merged, "leasehold_drained", &["member=\"2\""])?, Some(0.0));
    Ok(())
}

#[test]
fn a_step_of_the_wall_clock_is_measured() -> Result<()> {
    let observed = observed()?;
    for (text, expected) in
        [(&observed.stepped_metrics, STEP_SECONDS), (&observed.merged_metrics, 0.0)]
    {
        let stepped = metric_in(text, "leasehold_clock_stepped_seconds", &[])?;
        ensure!(stepped.is_some_and(|it| (it - expected).abs() < 1.0), "{stepped:?} s");
    }
    Ok(())
}

#[test]
fn each_old_event_follows_its_successor() -> Result<()> {
    let events = &observed()?.events;
    for row in upgrade_page::rows("Old log events that work")? {
        let (old, today) = (row.old[0].as_str(), row.today[0].as_str());
        let pairs: Vec<_> = events.windows(2).filter(|pair| pair[0]["event"] == today).collect();
        ensure!(!pairs.is_empty() || NOT_CAUSED.contains(&old), "nothing has caused {today}");
        for pair in pairs {
            ensure!(pair[1]["event"] == old && pair[1]["level"] == pair[0]["level"], "{pair:?}");
        }
    }
    Ok(())
}

#[test]
fn old_events_have_their_levels_and_fields() -> Result<()> {
    let events = &observed()?.events;
    let chaddr = format!("{:02x?}", Client::new(FLOODING_CLIENT).mac);
    // Null stands for any value.
    let expected = json!({
        "clock_agrees": {"level": "INFO", "peer": "2", "skew_seconds": 0.0},
        "clock_skewed": {"level": "WARN", "peer": "2", "skew_seconds": null},
        "contact_lost": {"level": "WARN", "in_contact": false},
        "dns_server_away": {"level": "WARN", "zone": null},
        "dns_server_back": {"level": "INFO", "zone": null},
        "drain_begun": {"level": "INFO", "member": 1},
        "drain_given_up": {"level": "WARN", "member": 1},
        "epoch_begun": {"level": "WARN", "epoch": null},
        "epoch_prepared": {"level": "WARN", "epoch": null},
        "flood_begins": {"reason": "client_rate", "giaddr": "127.0.1.2", "chaddr": chaddr},
        "handed_over": {"level": "WARN", "records": null, "conflicts": 0},
        "journal_merged": {"level": "INFO", "done": true, "session": null},
        "leadership_handed_over": {"heir": null, "done": true},
        "member_promoted": {"level": "INFO", "member": 2},
        "return_refused": {"level": "WARN", "reason": null},
        "superseded": {"level": "ERROR"},
        "undrained": {"level": "INFO", "member": null},
        "voters_reduced": {"level": "INFO"},
    });
    for (name, fields) in expected.as_object().context("an object")? {
        let fields = fields.as_object().context("an object")?;
        let has_fields = |line: &&Value| {
            fields
                .iter()
                .all(|(key, value)| line.get(key).is_some_and(|it| value.is_null() || it == value))
        };
        let lines: Vec<_> = events.iter().filter(|line| line["event"] == **name).collect();
        ensure!(lines.iter().any(has_fields), "no {name} with {fields:?} in {lines:?}");
    }
    Ok(())
}
