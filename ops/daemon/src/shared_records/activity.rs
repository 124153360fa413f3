//! A day of samples from all servers.

use super::sample::{Sample, round_down};
use super::{Positions, Run};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;

const RETENTION_SECONDS: u64 = 24 * 3600;
/// Older samples are merged into steps of [`COARSE_STEP_SECONDS`].
const FULL_RESOLUTION_SECONDS: u64 = 3600;
const COARSE_STEP_SECONDS: u64 = 300;
/// Samples further in the future come from a wrong clock, and would block the ones that follow.
const CLOCK_SKEW_SECONDS: u64 = 60;
/// Bounds the size of requests while a server restarts in a loop.
const RUNS_MAX: usize = 256;

/// The samples of each run, oldest first. A position is the end of a sample.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct ActivityLog(BTreeMap<Run, Vec<Sample>>);

impl ActivityLog {
    /// Appends a sample unless it is known already. A merged sample replaces its parts.
    pub(super) fn add(&mut self, run: Run, sample: Sample) {
        if self.end_of(run) < Some(sample.until) {
            let samples = self.0.entry(run).or_default();
            samples.truncate(samples.partition_point(|known| known.until <= sample.from));
            samples.push(sample);
        }
    }

    pub(super) fn end_of(&self, run: Run) -> Option<u64> {
        Some(self.0.get(&run)?.last()?.until)
    }

    pub(super) fn positions(&self) -> Positions {
        self.0.keys().filter_map(|run| Some((*run, self.end_of(*run)?))).collect()
    }

    /// Returns the samples that a member lacks and would keep, given the time on its clock.
    pub(super) fn after(&self, known: &Positions, now: u64) -> impl Iterator<Item = (Run, Sample)> {
        self.0.iter().flat_map(move |(run, samples)| {
            let new = &samples[samples.partition_point(|it| Some(&it.until) <= known.get(run))..];
            new.iter().filter(move |it| is_retained(it, now)).map(|it| (*run, it.clone()))
        })
    }

    /// Returns the samples of all runs within a period, sorted by their start.
    pub(super) fn within(&self, period: Range<u64>) -> Vec<&Sample> {
        let is_within = |it: &&Sample| period.start <= it.from && it.until <= period.end;
        let mut samples: Vec<_> = self.0.values().flatten().filter(is_within).collect();
        samples.sort_by_key(|sample| sample.from);
        samples
    }

    /// Drops expired samples, and merges old ones.
    pub(super) fn compact(&mut self, now: u64) {
        self.0.retain(|_, samples| {
            samples.retain(|sample| is_retained(sample, now));
            merge_until(samples, now.saturating_sub(FULL_RESOLUTION_SECONDS));
            !samples.is_empty()
        });
        while self.0.len() > RUNS_MAX
            && let Some(oldest) = self.0.keys().copied().min_by_key(|run| self.end_of(*run))
        {
            self.0.remove(&oldest);
        }
    }
}

fn is_retained(sample: &Sample, now: u64) -> bool {
    (now.saturating_sub(RETENTION_SECONDS)..now + CLOCK_SKEW_SECONDS).contains(&sample.from)
}

fn merge_until(samples: &mut Vec<Sample>, end: u64) {
    samples.dedup_by(|next, previous| {
        let step_end = round_down(previous.from, COARSE_STEP_SECONDS) + COARSE_STEP_SECONDS;
        let merges = previous.until == next.from && next.until <= end.min(step_end);
        if merges {
            previous.append(next);
        }
        merges
    });
}
