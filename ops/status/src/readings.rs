//! The values of a member's metrics that the alerts in `ops/deploy/alerts.yml` test, computed over
//! the same periods.

use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

const MINUTE: u64 = 60;
/// The longest period that an alert uses.
const HISTORY_SECONDS: u64 = 65 * MINUTE;
/// One slow write says nothing about the disk.
const SYNCS_MIN: f64 = 3.0;

/// The readings of one member at one time.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Readings {
    /// The free space for the data directory. `None` if it is unknown.
    pub disk_free_bytes: Option<u64>,
    /// The average time to sync the Raft log in the last two minutes.
    pub sync_millis: u64,
    /// The age of the oldest unfinished write.
    pub oldest_write_millis: u64,
    /// The number of subdirectories with damaged files.
    pub damaged_folders: u64,
    /// The number of lease records that no other member has.
    pub unmerged_records: u64,
    /// The number of consecutive failed webhook requests.
    pub webhook_failures: u64,
    /// The number of DNS updates that have failed since their last possible retry.
    pub dns_failures: u64,
    /// The number of refused admin API calls in the last five minutes.
    pub refused_calls: u64,
    /// The number of members that were replaced automatically in the last 15 minutes.
    pub replaced_members: u64,
    /// The number of DHCPv6 leases that changed their DUID in the last 15 minutes.
    pub duid_changes: u64,
    /// The age of the last scheduled backup, in seconds.
    pub backup_age: Option<u64>,
    /// The time since the backup timer was enabled, in seconds.
    pub backup_timer_age: Option<u64>,
}

/// The values of counters since the start of the process.
#[derive(Clone, Copy, Debug, Default)]
pub struct Totals {
    /// Syncs of the Raft log.
    pub syncs: f64,
    /// Their total duration.
    pub sync_seconds: f64,
    /// DNS updates without an answer. They are retried after a minute.
    pub dns_unanswered: f64,
    /// Rejected DNS updates. They are retried after up to an hour.
    pub dns_rejected: f64,
    /// Refused admin API calls.
    pub refused_calls: f64,
    /// Members that were replaced automatically.
    pub replaced_members: f64,
    /// DHCPv6 leases that changed their DUID.
    pub duid_changes: f64,
}

/// Past totals, oldest first. Times are in seconds since the start of the process.
#[derive(Debug, Default)]
pub struct TotalsHistory(VecDeque<(u64, Totals)>);

impl TotalsHistory {
    /// Adds the current totals, and drops those that no period needs any more.
    pub fn record(&mut self, now: u64, totals: Totals) {
        self.0.push_back((now, totals));
        while self.0.get(1).is_some_and(|(at, _)| at + HISTORY_SECONDS <= now) {
            self.0.pop_front();
        }
    }

    /// Returns the readings that follow from counters. The others have their defaults.
    pub fn readings(&self, now: u64, current: &Totals) -> Readings {
        let increase = |minutes: u64, value: fn(&Totals) -> f64| {
            let older = self.0.partition_point(|(at, _)| at + minutes * MINUTE <= now);
            value(current) - older.checked_sub(1).map_or(0.0, |last| value(&self.0[last].1))
        };
        let syncs = increase(2, |totals| totals.syncs);
        let sync_millis = 1000.0 * increase(2, |totals| totals.sync_seconds) / syncs.max(1.0);
        let dns_failures = increase(5, |totals| totals.dns_unanswered)
            + increase(65, |totals| totals.dns_rejected);
        Readings {
            sync_millis: if syncs < SYNCS_MIN { 0 } else { sync_millis as u64 },
            dns_failures: dns_failures as u64,
            refused_calls: increase(5, |totals| totals.refused_calls) as u64,
            replaced_members: increase(15, |totals| totals.replaced_members) as u64,
            duid_changes: increase(15, |totals| totals.duid_changes) as u64,
            ..Readings::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_counts_for_the_period_of_its_alert() {
        let totals = Totals { refused_calls: 11.0, dns_rejected: 1.0, ..Totals::default() };
        let mut history = TotalsHistory::default();
        let mut ends = (0, 0);
        for now in (5..2 * 3600).step_by(5) {
            history.record(now, totals);
            let readings = history.readings(now, &totals);
            ends.0 += 5 * u64::from(readings.refused_calls == 11);
            ends.1 += 5 * u64::from(readings.dns_failures == 1);
        }
        assert_eq!(ends, (5 * MINUTE, 65 * MINUTE));
        assert_eq!(history.0.len() as u64, HISTORY_SECONDS / 5 + 1);
    }

    #[test]
    fn the_sync_time_is_an_average_of_several_recent_syncs() {
        let totals = |syncs, sync_seconds| Totals { syncs, sync_seconds, ..Totals::default() };
        let mut history = TotalsHistory::default();
        assert_eq!(history.readings(1, &totals(2.0, 9.0)).sync_millis, 0);
        history.record(10, totals(1000.0, 1.0));
        assert_eq!(history.readings(130, &totals(1004.0, 3.0)).sync_millis, 500);
    }
}
