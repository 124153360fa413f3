//! The cluster's wall time, from which a member counts ages [AV-T4].
//!
//! Past times are on the scale of the leader's wall clock. A member that serves with a quorum reads
//! the present from the log, and notes how far its own wall clock is from that. Without contact, its
//! lease clock omits the time for which the machine was off or paused, and while it catches up, the
//! lease clock is that of an old entry. Its own wall clock then shows what is missing. Only
//! differences of that clock count, so a constant error does no harm.

use crate::authority::{BootTime, PAUSE_MAX_MILLIS};
use replication_ledger::{LogTime, Present, Timestamp};
use serde::{Deserialize, Serialize};

/// A smaller lag is noise.
const LAG_MIN_MILLIS: i64 = 1000;
/// A smaller change of the skew is not worth a write.
const SKEW_STEP_MILLIS: u64 = 250;
/// Entries are delayed by no more than this, and for no longer, while a member serves with a quorum.
const DELAY_MAX_MILLIS: i64 = 30_000;

/// The member's wall clock minus the cluster's, when it last served with a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Skew {
    millis: i64,
    /// The boot in which it was measured.
    boot_id: u128,
}

/// Measures the skew. Entries that arrive late make it look larger, so a small increase counts only
/// if a clock has stepped by as much, or if it lasts.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SkewMeter {
    /// The skew that the boot clock would have shown at the last measurement. Only steps change it.
    steps_millis: Option<i64>,
    /// Since when the skew has looked larger, and the smallest value since then.
    increase: Option<(BootTime, i64)>,
}

/// The clocks of a member that serves with a quorum.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SkewSample {
    pub(crate) boot_id: u128,
    pub(crate) boot: BootTime,
    pub(crate) own_wall: Timestamp,
    pub(crate) lease: Timestamp,
    /// Wall time minus log time in the applied state.
    pub(crate) offset_millis: i64,
}

impl SkewMeter {
    /// Returns the skew to keep after this sample.
    pub(crate) fn measure(&mut self, known: Option<Skew>, sample: SkewSample) -> Skew {
        let SkewSample { boot_id, boot, own_wall, lease, offset_millis } = sample;
        let millis = own_wall.millis_since(lease.plus_millis(offset_millis));
        let steps_millis = own_wall.millis_since(Timestamp(0).plus_millis(boot.0));
        let steps_millis = steps_millis.saturating_sub(offset_millis);
        let before = self.steps_millis.replace(steps_millis);
        let step = before.map_or(0, |before| steps_millis.saturating_sub(before));
        let increase = self.increase.take();
        let Some(known) = known else { return Skew { millis, boot_id } };
        let change = millis.saturating_sub(known.millis);
        if change.unsigned_abs() < SKEW_STEP_MILLIS {
            return Skew { boot_id, ..known };
        }
        // A pause of the machine also looks like a step, but does not change the skew.
        let has_stepped = change.abs_diff(step) < SKEW_STEP_MILLIS;
        if has_stepped || !(0..=DELAY_MAX_MILLIS).contains(&change) {
            return Skew { millis, boot_id };
        }
        let (since, least) = increase.unwrap_or((boot, millis));
        if boot.millis_since(since) > DELAY_MAX_MILLIS {
            return Skew { millis: least, boot_id };
        }
        self.increase = Some((since, least.min(millis)));
        Skew { boot_id, ..known }
    }

    /// Notes that the member does not serve with a quorum.
    pub(crate) fn interrupt(&mut self) {
        self.increase = None;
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

    /// Returns the clock with the offset of this entry, if that has changed since the clock was made.
    pub(crate) fn stepped_by(&self, applied: LogTime) -> Option<ClusterClock> {
        let offset_millis = applied.wall.millis_since(applied.at);
        let has_stepped =
            offset_millis.abs_diff(self.offset_millis) > LAG_MIN_MILLIS.unsigned_abs();
        has_stepped.then_some(ClusterClock { offset_millis, ..*self })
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the skew after each sample. A sample has the boot time, the error of the wall clock,
    /// and the delay of the log, in seconds.
    fn skews(samples: &[(u64, u64, u64)]) -> Vec<i64> {
        let (mut meter, mut known) = (SkewMeter::default(), None);
        let measure = |&(boot, error, delay): &(u64, u64, u64)| {
            let sample = SkewSample {
                boot_id: 1,
                boot: BootTime(boot as i64 * 1000),
                own_wall: Timestamp::from_seconds(1_000 + boot + error),
                lease: Timestamp::from_seconds(1_000 + boot - delay),
                offset_millis: 0,
            };
            let skew = meter.measure(known, sample);
            known = Some(skew);
            skew.millis / 1000
        };
        samples.iter().map(measure).collect()
    }

    // proves [AV-T4]
    #[test]
    fn a_step_changes_the_skew_at_once_and_a_delay_only_if_it_lasts() {
        assert_eq!(skews(&[(0, 0, 0), (1, 4, 0), (2, 0, 0)]), [0, 4, 0]);
        assert_eq!(skews(&[(0, 0, 0), (1, 0, 4), (2, 0, 0), (40, 0, 4)]), [0, 0, 0, 0]);
        assert_eq!(skews(&[(0, 0, 0), (1, 0, 4), (20, 0, 2), (40, 0, 4)]), [0, 0, 0, 2]);
    }

    // proves [AV-T4]
    #[test]
    fn a_step_during_a_restart_adds_to_ages_for_30_seconds() {
        let (mut meter, mut skew) = (SkewMeter::default(), Skew { millis: 0, boot_id: 1 });
        let mut error_after = |seconds: u64| {
            let boot = BootTime(seconds as i64 * 1000);
            let lease = Timestamp::from_seconds(1_000 + seconds);
            let own_wall = lease.plus_seconds(3);
            let sample = SkewSample { boot_id: 1, boot, own_wall, lease, offset_millis: 0 };
            skew = meter.measure(Some(skew), sample);
            let clock = ClusterClock::new(0, Some(skew), 1, lease);
            clock.present(lease, own_wall).wall.millis_since(lease)
        };
        assert_eq!([0, 30, 31].map(&mut error_after), [3_000, 3_000, 0]);
    }

    // proves [AV-T4]
    #[test]
    fn a_delay_after_a_pause_is_no_step() {
        let sample = |own_wall, lease| SkewSample {
            boot_id: 1,
            boot: BootTime(0),
            own_wall: Timestamp::from_seconds(own_wall),
            lease: Timestamp::from_seconds(lease),
            offset_millis: 0,
        };
        let mut meter = SkewMeter::default();
        let before = meter.measure(None, sample(1_000, 1_000));
        assert_eq!(meter.measure(Some(before), sample(1_180, 1_174)), before);
    }
}
