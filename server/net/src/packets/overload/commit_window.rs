//! Estimates how many promises may be in flight without queueing for long.
//!
//! By Little's law, promises take a time `t` if as many are in flight as are committed within `t`.
//! The window allows [`COMMIT_DELAY_TARGET`] on top of the latency of disks and network, which no
//! admission control can remove. All threads of both families share it, as they share the log.

use crate::limits::{
    BASE_LATENCY_PERIOD, BASE_LATENCY_STEP, COMMIT_DELAY_TARGET, COMMIT_WINDOW_MIN,
};
use std::collections::VecDeque;
use std::time::{Duration, Instant};

#[derive(Debug, Default)]
pub(crate) struct CommitWindow {
    in_flight: usize,
    /// The times and sizes of the latest commits, the oldest first.
    commits: VecDeque<(Instant, usize)>,
    /// The sum of these sizes.
    committed: usize,
    /// The latency of a commit that does not queue.
    base_latency: Option<Duration>,
    period: Option<Period>,
}

/// Consecutive commits whose latency the window does not explain.
#[derive(Debug)]
struct Period {
    began_at: Instant,
    fastest: Duration,
}

impl CommitWindow {
    /// Returns how many more promises fit into the window.
    pub(crate) fn room(&mut self, now: Instant) -> usize {
        // A promise waits for the commit in progress, and then for its own.
        let horizon = COMMIT_DELAY_TARGET + 2 * self.base_latency.unwrap_or_default();
        while let Some((_, count)) = self.commits.pop_front_if(|(at, _)| now - *at > horizon) {
            self.committed -= count;
        }
        // The window grows only once per commit, so with slow commits it must start larger.
        let initial = COMMIT_WINDOW_MIN * horizon.div_duration_f64(COMMIT_DELAY_TARGET) as usize;
        initial.max(COMMIT_WINDOW_MIN + self.committed).saturating_sub(self.in_flight)
    }

    pub(crate) fn proposed(&mut self, count: usize) {
        self.in_flight += count;
    }

    /// Removes promises that were not committed, and so say nothing about latency or throughput.
    pub(crate) fn failed(&mut self, count: usize) {
        self.in_flight -= count;
    }

    pub(crate) fn committed(&mut self, count: usize, proposed_at: Instant, now: Instant) {
        self.estimate_base_latency(proposed_at, now);
        self.in_flight -= count;
        self.committed += count;
        self.commits.push_back((now, count));
    }

    /// The estimate must not follow the queue that the window itself allows, or both would grow
    /// without limit. So under load it rises only by more than that queue can explain.
    fn estimate_base_latency(&mut self, proposed_at: Instant, now: Instant) {
        let latency = now - proposed_at;
        let base = self.base_latency.get_or_insert(latency);
        *base = latency.min(*base);
        if self.in_flight > COMMIT_WINDOW_MIN && latency <= *base + BASE_LATENCY_STEP {
            self.period = None;
            return;
        }
        let period = self.period.get_or_insert(Period { began_at: now, fastest: latency });
        period.fastest = period.fastest.min(latency);
        // By the time of the proposal, so that one stall cannot fill a period.
        if proposed_at >= period.began_at + BASE_LATENCY_PERIOD {
            *base = period.fastest;
            self.period = None;
        }
    }
}
