//! A common schedule for the periodic tasks of a member. Waking a thread costs more than most of
//! them do, so tasks whose periods are multiples of each other become due together.

use openraft::{AsyncRuntime, Instant};
use std::time::Duration;

pub(crate) struct Ticks<RT: AsyncRuntime> {
    origin: RT::Instant,
}

impl<RT: AsyncRuntime> Ticks<RT> {
    pub(crate) fn starting_at(origin: RT::Instant) -> Self {
        Ticks { origin }
    }

    /// Returns the first multiple of `period` after `now`.
    pub(crate) fn after(&self, now: RT::Instant, period: Duration) -> RT::Instant {
        let elapsed = (now - self.origin).as_nanos() % period.as_nanos();
        now + (period - Duration::from_nanos_u128(elapsed))
    }

    /// Waits for the next multiple of `period`.
    pub(crate) async fn wait(&self, period: Duration) {
        RT::sleep_until(self.after(RT::Instant::now(), period)).await;
    }
}
