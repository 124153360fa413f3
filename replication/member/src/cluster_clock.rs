//! The cluster's wall time, from which a member counts ages [AV-T4].
//!
//! Past times are on the scale of the leader's wall clock. A member that serves with a quorum reads
//! the present from the log, and notes how far its own wall clock is from that. Without contact, its
//! lease clock omits the time for which the machine was off or paused, and while it catches up, the
//! lease clock is that of an old entry. Its own wall clock then shows what is missing. Only
//! differences of that clock count, so a constant error does no harm.

use crate::authority::PAUSE_MAX_MILLIS;
use replication_ledger::{Present, Timestamp};
use serde::{Deserialize, Serialize};

/// A smaller lag is noise.
const LAG_MIN_MILLIS: i64 = 1000;
/// A smaller change of the skew is not worth a write.
const SKEW_STEP_MILLIS: u64 = 250;

/// The member's wall clock minus the cluster's, when it last served with a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Skew {
    millis: i64,
    /// The boot in which it was measured.
    boot_id: u128,
}

impl Skew {
    /// Returns the skew to keep after a measurement.
    pub(crate) fn measured(known: Option<Skew>, millis: i64, boot_id: u128) -> Skew {
        let is_close = |known: &Skew| {
            known.boot_id == boot_id && known.millis.abs_diff(millis) < SKEW_STEP_MILLIS
        };
        known.filter(is_close).unwrap_or(Skew { millis, boot_id })
    }
}

/// Derives the cluster's wall time from a member's clocks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClusterClock {
    /// Wall time minus log time in the applied state.
    offset_millis: i64,
    skew_millis: i64,
    /// If the machine has rebooted since the skew was measured: a log time after all earlier
    /// transactions.
    rebooted_at: Option<Timestamp>,
}

impl ClusterClock {
    /// `started` is the lease clock soon after the start of the process.
    pub(crate) fn new(
        offset_millis: i64,
        skew: Option<Skew>,
        boot_id: u128,
        started: Timestamp,
    ) -> ClusterClock {
        ClusterClock {
            offset_millis,
            skew_millis: skew.map_or(0, |skew| skew.millis),
            rebooted_at: skew.filter(|skew| skew.boot_id != boot_id).map(|_| started),
        }
    }

    /// Returns the present, given the lease clock and this machine's wall clock.
    pub(crate) fn present(&self, lease: Timestamp, own_wall: Timestamp) -> Present {
        let logged = lease.plus_millis(self.offset_millis);
        let lag = own_wall.millis_since(logged).saturating_sub(self.skew_millis);
        Present {
            lease,
            wall: logged.plus_millis(if lag >= LAG_MIN_MILLIS { lag } else { 0 }),
            running_offset_millis: None,
            // A clock that went back has not measured the outage.
            unknown_outage_after: self.rebooted_at.filter(|_| lag < -PAUSE_MAX_MILLIS),
        }
    }
}
