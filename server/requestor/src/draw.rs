//! Random numbers: transaction identifiers that others cannot predict, and random parts of waiting
//! times.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use std::time::Duration;

/// A cryptographically secure source of random numbers. The same seed gives the same numbers, which
/// tests use.
#[derive(Clone, Debug)]
pub struct Draw {
    /// The seed of the next draw. Unlike the generator, it can be cloned.
    seed: [u8; 32],
}

impl Draw {
    /// Starts from this seed.
    pub fn from_seed(seed: u64) -> Draw {
        Draw { seed: StdRng::seed_from_u64(seed).random() }
    }

    /// Starts from random numbers of the system.
    pub fn random() -> Draw {
        Draw { seed: rand::random() }
    }

    /// Returns the next number.
    pub fn next_u64(&mut self) -> u64 {
        self.generator().random()
    }

    /// Returns a new transaction identifier.
    pub fn xid(&mut self) -> u32 {
        self.generator().random()
    }

    /// Returns another source, for another task.
    pub fn split(&mut self) -> Draw {
        Draw { seed: self.generator().random() }
    }

    fn generator(&mut self) -> StdRng {
        let mut generator = StdRng::from_seed(self.seed);
        self.seed = generator.random();
        generator
    }

    /// Returns this duration, changed by at most `spread` in either direction.
    pub fn around(&mut self, middle: Duration, spread: Duration) -> Duration {
        let range = 2 * spread.as_millis() as u64 + 1;
        middle.saturating_sub(spread) + Duration::from_millis(self.next_u64() % range)
    }

    /// [D-42] Returns the wait after `failed` failed attempts: 1 s, doubled each time up to `max`.
    /// Up to a tenth is taken off at random. Otherwise all requestors that lost the same server
    /// would return together.
    pub fn backoff(&mut self, failed: u32, max: Duration) -> Duration {
        let doubled = Duration::from_secs(1 << failed.saturating_sub(1).min(16));
        let middle = doubled.min(max);
        middle - (middle / 10).mul_f64((self.next_u64() >> 11) as f64 / (1u64 << 53) as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waits_double_up_to_the_cap() {
        // proves [D-42]
        let mut draw = Draw::from_seed(1);
        let cap = Duration::from_secs(60);
        for (failed, seconds) in
            [(1, 1), (2, 2), (3, 4), (6, 32), (7, 60), (40, 60), (u32::MAX, 60)]
        {
            let most = Duration::from_secs(seconds);
            let wait = draw.backoff(failed, cap);
            assert!(wait <= most && wait >= most * 9 / 10, "{failed}: {wait:?}");
        }
    }

    #[test]
    fn spread_stays_around_the_middle() {
        let mut draw = Draw::from_seed(2);
        let (middle, spread) = (Duration::from_secs(4), Duration::from_secs(1));
        let waits: Vec<_> = (0..200).map(|_| draw.around(middle, spread)).collect();
        assert!(waits.iter().all(|wait| (3000..=5000).contains(&wait.as_millis())));
        assert!(waits.iter().any(|wait| *wait < middle) && waits.iter().any(|wait| *wait > middle));
    }

    #[test]
    fn two_sources_draw_different_numbers() {
        assert_ne!(Draw::random().next_u64(), Draw::random().next_u64());
        let mut one = Draw::from_seed(3);
        assert_ne!(one.split().next_u64(), one.split().next_u64());
    }
}
