//! The request to stop the packet path. It wakes the threads, so idle ones need not poll for it.

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use parking_lot::Mutex;
use std::io::{self, PipeReader};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

type Waker = Box<dyn FnOnce() + Send>;

pub(crate) struct Stop {
    is_requested: AtomicBool,
    /// The request closes the other end.
    pipe: PipeReader,
    wakers: Mutex<Vec<Waker>>,
}

impl Stop {
    pub(crate) fn new() -> io::Result<Stop> {
        let (pipe, writer) = io::pipe()?;
        let stop = Stop { is_requested: AtomicBool::new(false), pipe, wakers: Mutex::default() };
        stop.on_request(move || drop(writer));
        Ok(stop)
    }

    /// Adds a function that wakes a thread. It must be added before the request.
    pub(crate) fn on_request(&self, wake: impl FnOnce() + Send + 'static) {
        self.wakers.lock().push(Box::new(wake));
    }

    pub(crate) fn request(&self) {
        self.is_requested.store(true, Ordering::Release);
        self.wakers.lock().drain(..).for_each(|wake| wake());
    }

    pub(crate) fn is_requested(&self) -> bool {
        self.is_requested.load(Ordering::Acquire)
    }

    /// Waits until the request or the timeout. A signal may end the wait early.
    pub(crate) fn sleep(&self, timeout: Duration) {
        self.wait_for_input(self.pipe.as_fd(), timeout);
    }

    /// Like [`Stop::sleep`], but returns true as soon as `source` has input or an error.
    pub(crate) fn wait_for_input(&self, source: BorrowedFd<'_>, timeout: Duration) -> bool {
        let mut both = [source, self.pipe.as_fd()].map(|fd| PollFd::new(fd, PollFlags::POLLIN));
        let timeout = PollTimeout::try_from(timeout).unwrap_or(PollTimeout::NONE);
        poll(&mut both, timeout).is_ok() && both[0].any() != Some(false)
    }
}

impl std::fmt::Debug for Stop {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Stop").field(&self.is_requested).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn input_or_the_request_ends_an_unlimited_wait() {
        let stop = Stop::new().expect("a pipe");
        let [(silent, _open), (source, mut writer)] = [(); 2].map(|()| io::pipe().expect("a pipe"));
        writer.write_all(&[1]).expect("the pipe is empty");
        assert!(stop.wait_for_input(source.as_fd(), Duration::MAX));
        std::thread::scope(|scope| {
            scope.spawn(|| stop.request());
            assert!(!stop.wait_for_input(silent.as_fd(), Duration::MAX));
        });
        stop.sleep(Duration::MAX);
    }
}
