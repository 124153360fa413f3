//! Waits for conditions instead of a fixed time. No other module of this crate sleeps.

use std::time::{Duration, Instant};

use anyhow::{Result, bail};

/// The timeout for conditions that normally need milliseconds. It is long because tests share two
/// slow cores.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// Calls `condition` until it returns `Some`.
///
/// # Errors
/// It returned `None` until the timeout. `what` names the condition in the message.
pub fn until<T>(
    what: &str,
    timeout: Duration,
    mut condition: impl FnMut() -> Option<T>,
) -> Result<T> {
    let start = Instant::now();
    let mut pause = Duration::from_millis(2);
    loop {
        if let Some(value) = condition() {
            return Ok(value);
        }
        if start.elapsed() > timeout {
            bail!("after {timeout:?}: still no {what}");
        }
        std::thread::sleep(pause);
        pause = (pause * 2).min(Duration::from_millis(100));
    }
}

/// Repeats the work of an operator until it succeeds. On a slow machine, there may be no leader for
/// a moment.
///
/// # Errors
/// The last failure, if there was no success within [`TIMEOUT`].
pub fn success(mut work: impl FnMut() -> Result<()>) -> Result<()> {
    let mut failure = None;
    let done = until("success of a command", TIMEOUT, || {
        failure = work().err();
        failure.is_none().then_some(())
    });
    done.map_err(|late| failure.unwrap_or(late))
}

/// Lets a fault last for this time. This is the only fixed wait.
pub fn hold(duration: Duration) {
    std::thread::sleep(duration);
}
