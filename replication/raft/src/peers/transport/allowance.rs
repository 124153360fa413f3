//! How much the other side of a connection may send: little, until it is known to be a member.

use super::Lane;
use crate::limits;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::sync::Semaphore;

/// The rights of the peer on one connection. At first it may send one frame: its hello.
pub(crate) struct Allowance {
    frame_bytes_max: AtomicUsize,
    frames: Semaphore,
    lane: OnceLock<Lane>,
}

impl Default for Allowance {
    fn default() -> Allowance {
        let frame_bytes_max = AtomicUsize::new(limits::HELLO_FRAME_BYTES_MAX);
        Allowance { frame_bytes_max, frames: Semaphore::new(1), lane: OnceLock::new() }
    }
}

impl Allowance {
    /// Waits until the peer may send another frame.
    pub(crate) async fn next(&self) {
        if let Ok(permit) = self.frames.acquire().await {
            permit.forget();
        }
    }

    pub(crate) fn frame_bytes_max(&self) -> usize {
        self.frame_bytes_max.load(Ordering::Acquire)
    }

    /// The lane of the connection, once the peer is trusted.
    pub(crate) fn lane(&self) -> Option<Lane> {
        self.lane.get().copied()
    }

    /// Allows one more frame of this size.
    pub(crate) fn allow_one(&self, frame_bytes_max: usize) {
        self.frame_bytes_max.store(frame_bytes_max, Ordering::Release);
        self.frames.add_permits(1);
    }

    /// Allows all frames that belong on this lane.
    pub(crate) fn trust(&self, lane: Lane) {
        self.lane.get_or_init(|| lane);
        let frame_bytes_max = match lane {
            Lane::Control => limits::CONTROL_FRAME_BYTES_MAX,
            Lane::Join => limits::RETURN_FRAME_BYTES_MAX,
            Lane::Replication | Lane::Proposals | Lane::Bulk => limits::FRAME_BYTES_MAX,
        };
        self.frame_bytes_max.store(frame_bytes_max, Ordering::Release);
        // A frame takes one permit. No connection lives long enough to use them up.
        self.frames.add_permits(Semaphore::MAX_PERMITS / 2);
    }
}
