//! openraft's settings. docs/develop/decisions/0005 has the reasons for those that differ from the
//! defaults.

use crate::error::ReplicationError;
use crate::limits;
use openraft::SnapshotPolicy;
use replication_member::limits::PATIENCE_MILLIS_MAX;

/// Returns the settings with which openraft runs.
pub(crate) fn raft_config() -> Result<openraft::Config, ReplicationError> {
    let answer_millis = 2 * limits::HEARTBEAT_INTERVAL_MS + PATIENCE_MILLIS_MAX.unsigned_abs();
    let config = openraft::Config {
        cluster_name: "leasehold".to_owned(),
        // `elections.rs` has the timers. These numbers only limit how long openraft waits for an
        // answer, so they fit the most distant member.
        enable_tick: false,
        enable_elect: false,
        heartbeat_interval: answer_millis,
        election_timeout_min: answer_millis + 1,
        election_timeout_max: 2 * answer_millis,
        // By default, a restarted leader begins an election at once, even if its log was repaired
        // and may lack entries (AV-F2).
        enable_leader_restore: Some(false),
        // A member whose disk was set back must not stop the leader's process. It is refused at its
        // hello (AV-R1).
        allow_log_reversion: Some(true),
        broadcast_submitted_on_append: Some(true),
        max_payload_entries: 64,
        max_append_entries: Some(4096),
        api_batch_linger_ms: Some(0),
        // The image is flushed by `flush_images`, not by a count of entries.
        snapshot_policy: SnapshotPolicy::Never,
        replication_lag_threshold: 500_000,
        max_in_snapshot_log_to_keep: limits::KEPT_ENTRIES,
        purge_batch_size: 1024,
        backoff: Some("20ms 50ms 100ms ...400ms".to_owned()),
        install_snapshot_timeout: 60_000,
        ..openraft::Config::default()
    };
    config.validate().map_err(|error| ReplicationError::Settings { reason: error.to_string() })
}
