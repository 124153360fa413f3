//! Adds up the samples of all servers into the points of a chart.

use super::sample::{Sample, merged_latencies, round_down};
use ops_api::activity::ActivityPoint;

/// Returns one point for each step that has samples. They must be sorted by their start.
pub(super) fn points(samples: &[&Sample], step: u64) -> Vec<ActivityPoint> {
    let steps = samples.chunk_by(|one, next| one.from / step == next.from / step);
    steps.map(|samples| point(round_down(samples[0].from, step), samples)).collect()
}

fn point(at: u64, samples: &[&Sample]) -> ActivityPoint {
    let sum = |count: fn(&Sample) -> u64| samples.iter().copied().map(count).sum();
    let latencies = merged_latencies(samples);
    // Digits below a microsecond would only lengthen the response.
    let percentile = |percent| latencies.percentile(percent).map(|it| (it * 1e6).round() / 1e6);
    ActivityPoint {
        at,
        seconds: measured_seconds(samples),
        granted4: sum(|sample| sample.granted4),
        granted6: sum(|sample| sample.granted6),
        refused: sum(|sample| sample.refused),
        unserved: sum(|sample| sample.unserved),
        p50_seconds: percentile(50),
        p99_seconds: percentile(99),
    }
}

/// Returns the time that at least one sample covers.
fn measured_seconds(samples: &[&Sample]) -> u64 {
    let (mut seconds, mut covered_until) = (0, 0);
    for sample in samples {
        seconds += sample.until.saturating_sub(sample.from.max(covered_until));
        covered_until = covered_until.max(sample.until);
    }
    seconds
}
