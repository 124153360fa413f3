//! Decides which messages are dropped when a thread gets more than it can serve.
//!
//! A full socket drops messages at random, so most exchanges lose one of their two, and the work for
//! the other is wasted. Dropping DHCPDISCOVERs and Solicits early costs less, and leaves room for
//! the messages of clients that have a lease or an offer.

use crate::limits::{
    BACKLOG_AFTER, BURST_DURATION, DISCOVER_AGE_MAX, MESSAGE_AGE_MAX, PROMISES_BACKLOG,
};
use crate::packets::origin::Purpose;
use server_link::Queue;
use server_rules::DropReason;
use std::time::{Duration, Instant};

/// The backlog of one receiving thread.
#[derive(Debug, Default)]
pub(crate) struct Overload {
    /// Since when every batch was full.
    busy_since: Option<Instant>,
    /// The least time for which the messages of this batch have waited.
    age: Duration,
    has_backlog: bool,
}

impl Overload {
    /// Starts a batch. `queue` is the state of the socket after a full batch, and `None` after any
    /// other. `promises` wait for their outcome.
    pub(crate) fn begin(&mut self, queue: Option<Queue>, promises: usize, now: Instant) {
        self.busy_since = queue.map(|_| self.busy_since.unwrap_or(now));
        let queue = queue.unwrap_or_default();
        // A burst that fits into the buffer is served whole.
        let is_filling = queue.used > queue.capacity / 2
            && self.busy_since.is_some_and(|since| now - since >= BACKLOG_AFTER);
        let is_late = queue.age > DISCOVER_AGE_MAX
            && self.busy_since.is_some_and(|since| now - since > queue.age + BURST_DURATION);
        self.age = queue.age;
        self.has_backlog = is_filling || is_late || promises > PROMISES_BACKLOG;
    }

    /// # Errors
    /// The message must be dropped. Clients do not repeat a DHCPRELEASE or a DHCPDECLINE, so these
    /// never are.
    pub(crate) fn admit(&self, purpose: impl Into<Purpose>) -> Result<(), DropReason> {
        match purpose.into() {
            Purpose::Search | Purpose::Lease | Purpose::Information
                if self.age > MESSAGE_AGE_MAX =>
            {
                Err(DropReason::TooOld)
            }
            Purpose::Search if self.has_backlog => Err(DropReason::Backlog),
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use server_wire::MessageType;

    #[test]
    fn begun_exchanges_come_first_and_nothing_is_answered_after_its_repetition() {
        use DropReason::{Backlog, TooOld};
        let (mut overload, start) = (Overload::default(), Instant::now());
        let queue = |used, age_millis| {
            Some(Queue { used, capacity: 100, drops: 0, age: Duration::from_millis(age_millis) })
        };
        let batches = [
            (0, queue(99, 10), 0, Ok(()), Ok(())),
            (200, queue(99, 10), 0, Err(Backlog), Ok(())),
            (210, queue(40, 10), 0, Ok(()), Ok(())),
            (2_000, queue(40, 1_500), 0, Ok(()), Ok(())),
            (4_000, queue(40, 1_500), 0, Err(Backlog), Ok(())),
            (4_010, queue(40, 3_500), 0, Err(TooOld), Err(TooOld)),
            (4_020, None, PROMISES_BACKLOG + 1, Err(Backlog), Ok(())),
            (4_030, queue(99, 10), 0, Ok(()), Ok(())),
        ];
        for (millis, queue, promises, discover, request) in batches {
            overload.begin(queue, promises, start + Duration::from_millis(millis));
            let types = [MessageType::Discover, MessageType::Request, MessageType::Release];
            assert_eq!(types.map(|it| overload.admit(it)), [discover, request, Ok(())], "{millis}");
        }
    }
}
