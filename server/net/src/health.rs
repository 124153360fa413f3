//! What keeps messages of clients from reaching this member. The admin API reads it.

use parking_lot::Mutex;
use std::time::{Duration, Instant};

/// The state of the sockets of a packet path.
#[derive(Debug, Default)]
pub struct SocketHealth {
    unserved_links: Mutex<Vec<(String, &'static str)>>,
    overflowed_at: Mutex<Option<Instant>>,
}

impl SocketHealth {
    /// The interfaces whose clients are not served, each with the reason.
    pub fn unserved_links(&self) -> Vec<(String, &'static str)> {
        self.unserved_links.lock().clone()
    }

    /// The time since the kernel last dropped a message because a socket was full.
    pub fn since_overflow(&self) -> Option<Duration> {
        self.overflowed_at.lock().map(|at| at.elapsed())
    }

    pub(crate) fn set_unserved_links(&self, links: Vec<(String, &'static str)>) {
        *self.unserved_links.lock() = links;
    }

    pub(crate) fn overflowed(&self, now: Instant) {
        *self.overflowed_at.lock() = Some(now);
    }
}
