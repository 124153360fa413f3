//! Repeats a read of the lease history that has found damage.

use std::time::{Duration, Instant};
use storage::{Archive, StorageError};

const RETRY_INTERVAL: Duration = Duration::from_millis(200);
/// The longest wait for a damaged history to be replaced and filled. A single server has nobody
/// to fill it from.
const REPAIR_WAIT: Duration = Duration::from_secs(10);

/// Calls `read`. If that is the first to meet damage in the history, calls it again after the repair.
/// It blocks meanwhile.
// [AV-F5]
pub(crate) fn again_after_repair<T>(
    archive: &Archive,
    read: impl Fn() -> Result<T, StorageError>,
) -> Result<T, StorageError> {
    let has_met_damage = |error: &StorageError| {
        matches!(error, StorageError::Read { database: "history", .. }) && error.damage().is_some()
    };
    let mut result = read();
    let give_up_at = Instant::now() + REPAIR_WAIT;
    while result.as_ref().is_err_and(has_met_damage) {
        std::thread::sleep(RETRY_INTERVAL);
        if Instant::now() >= give_up_at {
            return read();
        }
        if archive.gap().is_ok_and(|gap| gap.is_none()) {
            result = read();
        }
    }
    result
}
