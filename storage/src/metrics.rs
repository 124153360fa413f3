//! Metrics of the stores.

use std::time::Duration;

/// Names and help texts of every metric that this crate emits, for the exporter's registry.
pub const METRICS: &[(&str, &str)] = &[
    ("leasehold_log_fsync_total", "Number of times the Raft log was synced to disk"),
    ("leasehold_log_fsync_seconds", "Time taken to sync the Raft log to disk"),
    ("leasehold_log_fsync_group_size", "Number of write operations per Raft log fsync"),
    (
        "leasehold_log_unreadable_entries_total",
        "Committed Raft log entries that were skipped because their contents could not be decoded",
    ),
];

pub(crate) fn log_synced(took: Duration) {
    metrics::counter!("leasehold_log_fsync_total").increment(1);
    metrics::histogram!("leasehold_log_fsync_seconds").record(took.as_secs_f64());
}

pub(crate) fn log_group(operations: usize) {
    metrics::histogram!("leasehold_log_fsync_group_size").record(operations as f64);
}

pub(crate) fn unreadable_entry() {
    metrics::counter!("leasehold_log_unreadable_entries_total").increment(1);
}
