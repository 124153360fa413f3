//! Replays of captures that the tests write.

mod files;
mod messages;
mod pairing;
mod recording;
mod v4;
mod v6;

pub(crate) use files::seeds;

use crate::cause::Cause;
use crate::fuzz::database;
use crate::{Attachment, Capture, Replay, Report, Severity};
use replication_ledger::ReferenceTable;

const RADIUS: &str =
    "[radius]\nservers = ['192.0.2.30']\nsecret = 's'\nnas_address = '192.0.2.1'\n";

fn replay_with(
    network: &str,
    file: &[u8],
    prepare: impl FnOnce(&mut Replay<ReferenceTable>),
) -> Report {
    let settings = ops_config::network("network.toml", network).unwrap_or_else(|e| panic!("{e}"));
    let capture = Capture::open(file).expect("a capture");
    let mut replay = Replay::new(database(), settings, Attachment::default(), &capture).unwrap();
    prepare(&mut replay);
    replay.run(capture).expect("an intact file")
}

fn replay(network: &str, file: &[u8]) -> Report {
    replay_with(network, file, |_| ())
}

/// Lists the groups of this severity as `cause: subject (clients)`.
fn groups(report: &Report, severity: Severity) -> Vec<String> {
    let groups = report.groups.iter().filter(|group| group.severity == severity);
    groups
        .map(|group| match &group.subject {
            Some(subject) => format!("{}: {subject} ({})", group.cause, group.clients),
            None => format!("{} ({})", group.cause, group.clients),
        })
        .collect()
}

#[track_caller]
fn assert_groups(report: &Report, faults: &[&str], unknown: &[&str]) {
    assert_eq!(groups(report, Severity::Fault), faults, "{report}");
    assert_eq!(groups(report, Severity::Unknown), unknown, "{report}");
}

fn skipped(report: &Report) -> Vec<(&'static str, u64)> {
    report.skipped.iter().map(|row| (row.reason, row.packets)).collect()
}

#[test]
fn the_manual_lists_every_cause_with_its_severity() {
    let page = include_str!("../../../../docs/reference/replay.md");
    for cause in Cause::ALL {
        let row = format!("| `{}` | {:?} |", cause.label(), cause.severity()).to_lowercase();
        assert!(page.contains(&row), "docs/reference/replay.md lacks {row}");
    }
}
