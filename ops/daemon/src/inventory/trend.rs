//! The past utilization of one subnet or prefix pool, and the forecast of its exhaustion.

use ops_api::utilization::{UtilizationPoint, UtilizationTrend};
use serde::{Deserialize, Serialize};

pub(super) const MINUTE: u64 = 60;
const QUARTER_HOUR: u64 = 15 * MINUTE;
const DAY: u64 = 86_400;
const MONTH: u64 = 30 * DAY;
/// The samples of eight days give the growth of seven.
const GROWTH_PERIOD: u64 = 8 * DAY;
const FORECAST_MAX: u64 = 3650 * DAY;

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
pub(super) struct Series(Vec<Sample>);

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
pub(super) struct Trend {
    minutes: Series,
    quarter_hours: Series,
    /// Samples are 24 hours apart, so the daily cycle does not count as growth.
    pub(super) days: Series,
}

impl Trend {
    /// Records a measurement. Returns true if the daily series has changed.
    pub(super) fn record(&mut self, point: UtilizationPoint) -> bool {
        self.minutes.record(point, MINUTE);
        self.quarter_hours.record(point, QUARTER_HOUR);
        self.days.record(point, DAY)
    }

    /// Drops old measurements. Returns false if none remain.
    pub(super) fn expire(&mut self, now: u64) -> bool {
        self.minutes.expire(now, QUARTER_HOUR);
        self.quarter_hours.expire(now, DAY);
        self.days.expire(now, MONTH);
        !self.days.0.is_empty()
    }

    pub(super) fn ending_with(&self, current: UtilizationPoint) -> UtilizationTrend {
        let recent = || self.minutes.before(current.at);
        let older = self.quarter_hours.before(recent().next().unwrap_or(current).at);
        UtilizationTrend {
            day: older.chain(recent()).chain([current]).collect(),
            month: self.days.before(current.at).chain([current]).collect(),
        }
    }

    /// Forecasts when `free` addresses will be used up. The median daily growth ignores one-time
    /// jumps, such as a lease import.
    pub(super) fn full_at(&self, free: u64, now: u64) -> Option<u64> {
        let week = self.days.0.windows(2).filter(|it| u64::from(it[0].at) + GROWTH_PERIOD > now);
        let daily_growth = |pair: &[Sample]| {
            let seconds = pair[1].at.saturating_sub(pair[0].at).max(1);
            f64::from(pair[1].used.saturating_sub(pair[0].used)) * DAY as f64 / f64::from(seconds)
        };
        let mut growth: Vec<f64> = week.map(daily_growth).collect();
        growth.sort_by(f64::total_cmp);
        let median = growth[growth.len().checked_sub(1)? / 2];
        let seconds = (median > 0.0).then(|| (free as f64 * DAY as f64 / median) as u64)?;
        (seconds < FORECAST_MAX).then(|| now + seconds)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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

    #[test]
    fn only_sustained_growth_predicts_exhaustion() {
        let days_left = |used: &[u64], free| {
            let now = (used.len() as u64 - 1) * DAY;
            recorded(DAY, used.to_vec()).full_at(free, now).map(|at| (at - now) / DAY)
        };
        assert_eq!(days_left(&[0, 500, 510, 520], 100), Some(10));
        assert_eq!(days_left(&[0, 500, 500], 100), None);
        assert_eq!(days_left(&[30, 20, 10], 100), None);
        assert_eq!(days_left(&[10], 100), None);
        assert_eq!(days_left(&[1, 2, 3], 4000), None);
    }
}
