//! A histogram of reply latencies, from 10 µs to 10 s.
//!
//! Members store and exchange bucket numbers, so the bounds must not change.

/// The upper bounds in the first decade, in microseconds.
const DECADE: [u64; 12] = [12, 14, 17, 20, 25, 30, 35, 40, 50, 60, 80, 100];
/// The number of buckets. The last one also counts all slower replies.
pub const BUCKETS: usize = 6 * DECADE.len();

/// The inclusive upper bound of each bucket, in seconds.
pub(crate) static BOUNDS: [f64; BUCKETS] = {
    let (mut bounds, mut bucket) = ([0.0; BUCKETS], 0);
    while bucket < BUCKETS {
        let micros = DECADE[bucket % DECADE.len()] * 10u64.pow((bucket / DECADE.len()) as u32);
        bounds[bucket] = micros as f64 / 1e6;
        bucket += 1;
    }
    bounds
};

/// Returns the bucket that counts this latency.
pub fn bucket_of(seconds: f64) -> usize {
    BOUNDS[..BUCKETS - 1].partition_point(|bound| *bound < seconds)
}

/// The number of replies in each bucket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Latencies<T = u64>(pub [T; BUCKETS]);

impl<T: Default> Default for Latencies<T> {
    fn default() -> Self {
        Latencies(std::array::from_fn(|_| T::default()))
    }
}

impl Latencies {
    /// Returns a percentile in seconds, interpolated within its bucket. `None` without replies.
    pub fn percentile(&self, percent: u8) -> Option<f64> {
        let (bucket, fraction) = self.locate(percent)?;
        let lower = bucket.checked_sub(1).map_or(0.0, |previous| BOUNDS[previous]);
        Some(lower + (BOUNDS[bucket] - lower) * fraction)
    }

    /// Returns the bucket of a percentile, and its position in that bucket from 0 to 1.
    pub(crate) fn locate(&self, percent: u8) -> Option<(usize, f64)> {
        let counts = self.0.map(|count| count as f64);
        let mut rank = counts.iter().sum::<f64>() * f64::from(percent) / 100.0;
        for (bucket, count) in counts.into_iter().enumerate() {
            if count > 0.0 && rank <= count {
                return Some((bucket, rank / count));
            }
            rank -= count;
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentiles_are_interpolated() {
        let mut latencies: Latencies = Latencies::default();
        assert_eq!(latencies.percentile(50), None);
        for micros in 1..=3000 {
            latencies.0[bucket_of(f64::from(micros) / 1e6)] += 1;
        }
        let micros = |percent| latencies.percentile(percent).map(|it| (it * 1e6).round());
        assert_eq!((micros(50), micros(99)), (Some(1500.0), Some(2970.0)));
    }
}
