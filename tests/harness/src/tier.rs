//! What differs between the gates and `make test-long`.
//!
//! The gates run a light build on a machine that may be busy, so their results must not depend on
//! speed. `make test-long` runs the same tests on an optimized build and an idle machine.

use std::time::Duration;

use crate::wait::TIMEOUT;

/// True if tests run at full size, because `LEASEHOLD_LONG` is set.
pub fn is_long() -> bool {
    std::env::var_os("LEASEHOLD_LONG").is_some()
}

/// Returns `limit` if `LEASEHOLD_DEADLINES` is set. Otherwise, returns a time that only a hang
/// exceeds.
pub fn deadline(limit: Duration) -> Duration {
    if std::env::var_os("LEASEHOLD_DEADLINES").is_some() { limit } else { limit + TIMEOUT }
}
