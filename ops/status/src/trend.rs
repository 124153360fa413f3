//! The past utilization of subnets and prefix pools, and the one forecast of their exhaustion.

use crate::capacity::{Capacity, EntryId, Snapshot};
use ops_api::utilization::{UtilizationPoint, UtilizationTrend};
use replication_ledger::VpnRange;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The shortest interval between two measurements, in seconds.
pub const MINUTE: u64 = 60;
const QUARTER_HOUR: u64 = 15 * MINUTE;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;
const MONTH: u64 = 30 * DAY;
const HOURS_PER_DAY: usize = 24;
const DAYS_PER_WEEK: usize = 7;
const FORECAST_MAX: u64 = 3650 * DAY;

/// The daily measurements of each subnet and prefix pool. They are stored in a file.
pub type DailySamples = Vec<(EntryId, Series)>;

/// The measurements of one member. Times are Unix timestamps.
#[derive(Debug, Default)]
pub struct Trends {
    entries: BTreeMap<EntryId, Trend>,
    /// Hourly measurements of each IPv4 range.
    ranges: BTreeMap<VpnRange, Series>,
}

impl Trends {
    /// Adds measurements. Returns true if there are new daily samples.
    pub fn record(&mut self, snapshot: &Snapshot, capacity: &Capacity) -> bool {
        let (now, mut has_daily) = (snapshot.at, false);
        self.entries.retain(|_, trend| trend.expire(now));
        for entry in &snapshot.entries {
            has_daily |= self.entries.entry(entry.id).or_default().record(entry.point(now));
        }
        let mut earlier = std::mem::take(&mut self.ranges);
        for pool in capacity.pools() {
            let Some(range) = pool.ipv4_range() else { continue };
            let (mut hours, free) =
                (earlier.remove(&range).unwrap_or_default(), pool.counts.free());
            hours.expire(now, DAY + HOUR);
            let used = pool.counts.size - free;
            hours.record(UtilizationPoint { at: now, used, free: Some(free) }, HOUR);
            self.ranges.insert(range, hours);
        }
        has_daily
    }

    /// Returns the samples that survive a restart.
    pub fn daily_samples(&self) -> DailySamples {
        self.entries.iter().map(|(id, trend)| (*id, trend.days.clone())).collect()
    }

    /// Takes the samples of an earlier run.
    pub fn restore(&mut self, samples: DailySamples) {
        for (id, days) in samples {
            self.entries.entry(id).or_default().days = days;
        }
    }

    /// Returns the past of a subnet or prefix pool, up to its current measurement.
    pub fn history(&self, id: EntryId, current: UtilizationPoint) -> UtilizationTrend {
        self.entries.get(&id).unwrap_or(&Trend::default()).ending_with(current)
    }

    /// Returns the hourly free counts of a range in the last day, and its growth in that time.
    pub fn day_of(&self, range: VpnRange, free: u64) -> (Vec<u32>, Option<i64>) {
        let hours = self.ranges.get(&range).map_or(&[][..], |series| &series.0);
        let day = &hours[hours.len().saturating_sub(HOURS_PER_DAY)..];
        let growth = (day.len() == HOURS_PER_DAY).then(|| i64::from(day[0].free) - free as i64);
        (day.iter().map(|sample| sample.free).collect(), growth)
    }

    /// Forecasts when the subnets of one link will have used their `free` addresses.
    ///
    /// The median daily growth ignores one-time jumps, such as a lease import, and the net growth of
    /// the week ignores a weekly cycle. Until a week is known, only growth on every day counts.
    pub(crate) fn full_at(&self, link: &[EntryId], free: u64, now: u64) -> Option<u64> {
        let mut by_day = [None; DAYS_PER_WEEK];
        for trend in link.iter().filter_map(|id| self.entries.get(id)) {
            for (sum, growth) in by_day.iter_mut().zip(trend.daily_growth(now)) {
                *sum = Some(sum.unwrap_or(0.0) + growth);
            }
        }
        let mut growth: Vec<f64> = by_day.into_iter().flatten().collect();
        growth.sort_by(f64::total_cmp);
        let daily = match growth.len() {
            0 | 1 => return None,
            DAYS_PER_WEEK => {
                growth[DAYS_PER_WEEK / 2].min(growth.iter().sum::<f64>() / DAYS_PER_WEEK as f64)
            }
            _ => growth[0],
        };
        let seconds = (daily > 0.0).then(|| (free as f64 * DAY as f64 / daily) as u64)?;
        (seconds < FORECAST_MAX).then(|| now + seconds)
    }
}

/// A compact measurement: 5,000 subnets have 700,000 of them.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Sample {
    at: u32,
    used: u32,
    /// `u32::MAX` if unlimited.
    free: u32,
}

/// Measurements at one resolution, oldest first.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Series(Vec<Sample>);

impl Series {
    /// Adds a point if `interval` has passed since the last one. Returns true if it did.
    fn record(&mut self, point: UtilizationPoint, interval: u64) -> bool {
        let is_due = self.0.last().is_none_or(|last| u64::from(last.at) + interval <= point.at);
        if is_due {
            let values = [point.at, point.used, point.free.unwrap_or(u64::MAX)];
            let [at, used, free] = values.map(|value| u32::try_from(value).unwrap_or(u32::MAX));
            self.0.reserve_exact(1);
            self.0.push(Sample { at, used, free });
        }
        is_due
    }

    /// Also drops samples from the future, which would block recording after a clock correction.
    fn expire(&mut self, now: u64, retention: u64) {
        self.0.retain(|it| now.checked_sub(it.at.into()).is_some_and(|age| age <= retention));
    }

    fn before(&self, end: u64) -> impl Iterator<Item = UtilizationPoint> {
        self.0.iter().filter(move |it| u64::from(it.at) < end).map(|it| UtilizationPoint {
            at: it.at.into(),
            used: it.used.into(),
            free: (it.free != u32::MAX).then_some(it.free.into()),
        })
    }
}

#[derive(Debug, Default)]
struct Trend {
    minutes: Series,
    quarter_hours: Series,
    /// Samples are 24 hours apart, so the daily cycle does not count as growth.
    days: Series,
}

impl Trend {
    /// Records a measurement. Returns true if the daily series has changed.
    fn record(&mut self, point: UtilizationPoint) -> bool {
        self.minutes.record(point, MINUTE);
        self.quarter_hours.record(point, QUARTER_HOUR);
        self.days.record(point, DAY)
    }

    /// Drops old measurements. Returns false if none remain.
    fn expire(&mut self, now: u64) -> bool {
        self.minutes.expire(now, QUARTER_HOUR);
        self.quarter_hours.expire(now, DAY);
        self.days.expire(now, MONTH);
        !self.days.0.is_empty()
    }

    fn ending_with(&self, current: UtilizationPoint) -> UtilizationTrend {
        let recent = || self.minutes.before(current.at);
        let older = self.quarter_hours.before(recent().next().unwrap_or(current).at);
        UtilizationTrend {
            day: older.chain(recent()).chain([current]).collect(),
            month: self.days.before(current.at).chain([current]).collect(),
        }
    }

    /// Returns the growth per day between the samples of the last week, the newest first.
    fn daily_growth(&self, now: u64) -> impl Iterator<Item = f64> {
        // The newest sample may be a day old, and each is taken up to a minute late.
        let is_recent = move |pair: &&[Sample]| u64::from(pair[0].at) + 8 * DAY + HOUR > now;
        self.days.0.windows(2).rev().take_while(is_recent).map(|pair| {
            let seconds = pair[1].at.saturating_sub(pair[0].at).max(1);
            (f64::from(pair[1].used) - f64::from(pair[0].used)) * DAY as f64 / f64::from(seconds)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cidr::Cidr;
    use ops_api::utilization::UtilizationKind;
    use replication_ledger::VpnNumber;

    fn point(at: u64, used: u64) -> UtilizationPoint {
        UtilizationPoint { at, used, free: None }
    }

    fn recorded(interval: u64, used: impl IntoIterator<Item = u64>) -> Trend {
        let mut trend = Trend::default();
        for (step, used) in (0..).zip(used) {
            trend.expire(step * interval);
            trend.record(point(step * interval, used));
        }
        trend
    }

    #[test]
    fn a_new_trend_has_only_measured_points() {
        let trend = recorded(MINUTE, [3, 4]).ending_with(point(70, 5));
        assert_eq!(trend.day, [point(0, 3), point(60, 4), point(70, 5)]);
        assert_eq!(trend.month, [point(0, 3), point(70, 5)]);
    }

    #[test]
    fn old_points_are_thinned_and_expire() {
        let trend = recorded(MINUTE, 0..=32 * DAY / MINUTE).ending_with(point(32 * DAY, 0));
        assert_eq!((trend.day[0].at, trend.day.len()), (31 * DAY, 95 + 16));
        assert_eq!((trend.month[0].at, trend.month.len()), (2 * DAY, 31));
    }

    /// Returns the forecast for a link whose subnets had these daily uses.
    fn days_left(subnets: &[&[u64]], free: u64) -> Option<u64> {
        let mut trends = Trends::default();
        for (number, used) in subnets.iter().enumerate() {
            let prefix = Cidr::parse(&format!("10.0.{number}.0/24")).expect("a prefix");
            let id = EntryId { kind: UtilizationKind::Subnet4, vpn: VpnNumber::GLOBAL, prefix };
            trends.entries.insert(id, recorded(DAY, used.to_vec()));
        }
        let (link, now) = (Vec::from_iter(trends.entries.keys().copied()), subnets[0].len() - 1);
        trends.full_at(&link, free, now as u64 * DAY).map(|at| at / DAY - now as u64)
    }

    #[test]
    fn only_sustained_growth_predicts_exhaustion() {
        assert_eq!(days_left(&[&[0, 500, 510, 520]], 100), Some(10));
        assert_eq!(days_left(&[&[0, 10, 20, 520, 530, 535, 545, 555, 565]], 100), Some(10));
        assert_eq!(days_left(&[&[0, 500, 500]], 100), None);
        assert_eq!(days_left(&[&[30, 20, 10]], 100), None);
        assert_eq!(days_left(&[&[10, 90]], 100), None);
        assert_eq!(days_left(&[&[1, 2, 3]], 4000), None);
    }

    #[test]
    fn a_shared_network_sums_its_subnets() {
        assert_eq!(days_left(&[&[80, 90, 100, 100], &[0, 0, 0, 10]], 100), Some(10));
        assert_eq!(days_left(&[&[10, 20, 30], &[30, 20, 10]], 100), None);
    }

    #[test]
    fn a_weekly_cycle_predicts_nothing_whichever_day_it_starts() {
        let cycles = [([60, 60, 60, 60, 60, 30, 20], 1), ([30, 40, 50, 60, 70, 80, 20], 8)];
        for (week, days_min) in cycles {
            for (start, days) in (0..7).flat_map(|start| (days_min..30).map(move |n| (start, n))) {
                let used = Vec::from_iter(week.into_iter().cycle().skip(start).take(days));
                assert_eq!(days_left(&[&used], 10), None, "{used:?}");
            }
        }
    }
}
