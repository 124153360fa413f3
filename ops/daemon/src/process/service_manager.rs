//! Reports the state of the program to systemd.
//!
//! When [`report_ready`] is called, systemd counts the service as started. After that, it restarts
//! the program if [`start_watchdog`] sends no report for `WatchdogSec`.
//!
//! Only a process that hangs must be restarted. A restart does not help a member without a quorum,
//! or with a disk that does not answer. So a thread that does not answer counts as hung only while
//! the disk answers.

use sd_notify::NotifyState;
use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;
use tokio::runtime::Handle;

/// The file that is written to check whether the disk answers.
const DISK_TEST: &str = "watchdog";
/// Each runtime and the disk must answer within this part of `WatchdogSec`.
const PARTS: u32 = 6;

/// Reports that the admin port answers.
pub(crate) fn report_ready() {
    // Without systemd, this has no effect.
    let _ = sd_notify::notify(&[NotifyState::Ready]);
}

/// Reports to systemd as long as the threads of all `runtimes` answer. Does nothing if the unit has
/// no `WatchdogSec`.
///
/// # Errors
/// The system cannot create a thread.
pub fn start_watchdog(runtimes: Vec<Handle>, data_dir: &Path) -> io::Result<()> {
    let Some(timeout) = sd_notify::watchdog_enabled() else { return Ok(()) };
    let interval = timeout / PARTS;
    let mut disk = DiskTest { file: data_dir.join(DISK_TEST), running: None };
    let watch = move || {
        loop {
            if answer(&runtimes, interval) || !disk.answers(interval) {
                // If this report fails, the next one follows soon.
                let _ = sd_notify::notify(&[NotifyState::Watchdog]);
            }
            thread::sleep(interval);
        }
    };
    thread::Builder::new().name("watchdog".to_owned()).spawn(watch).map(drop)
}

/// True if each runtime runs a new task within the timeout, or has ended.
fn answer(runtimes: &[Handle], timeout: Duration) -> bool {
    let (done, answers) = mpsc::channel();
    for runtime in runtimes {
        let done = done.clone();
        // If another runtime did not answer in time, the receiver no longer exists.
        runtime.spawn(async move { done.send(()).unwrap_or_default() });
    }
    drop(done);
    // A runtime that has ended drops its task with the sender.
    runtimes.iter().all(|_| answers.recv_timeout(timeout) != Err(RecvTimeoutError::Timeout))
}

/// Checks whether the disk answers. It uses a separate thread, which may have to wait.
struct DiskTest {
    file: PathBuf,
    /// A test that has not ended. Only one thread may wait for the disk.
    running: Option<Receiver<()>>,
}

impl DiskTest {
    /// Returns true if the disk answers, even with an error.
    fn answers(&mut self, timeout: Duration) -> bool {
        let running = self.running.take().unwrap_or_else(|| {
            let ((done, running), path) = (mpsc::channel(), self.file.clone());
            thread::spawn(move || {
                let _ = File::create(path).and_then(|mut file| {
                    file.write_all(
                        b"Leasehold writes this file to check that the disk is responding.\n",
                    )?;
                    file.sync_all()
                });
                drop(done);
            });
            running
        });
        let is_over = running.recv_timeout(timeout) != Err(RecvTimeoutError::Timeout);
        self.running = (!is_over).then_some(running);
        is_over
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::runtime::{Builder, Runtime};

    fn runtime() -> Runtime {
        let mut builder = Builder::new_multi_thread();
        builder.worker_threads(1).build().expect("threads can be started")
    }

    #[test]
    fn a_thread_that_hangs_does_not_answer() {
        let (well, hung) = (runtime(), runtime());
        let handles = [well.handle().clone(), hung.handle().clone()];
        let long = Duration::from_secs(60);
        assert!(answer(&handles, long));
        let (release, released) = mpsc::channel::<()>();
        let (hangs, begun) = mpsc::channel();
        hung.spawn(async move {
            hangs.send(()).expect("the test waits");
            let _ = released.recv();
        });
        begun.recv().expect("the task runs");
        assert!(!answer(&handles, Duration::from_millis(50)));
        release.send(()).expect("the task waits");
        assert!(answer(&handles, long));
        hung.shutdown_background();
        assert!(answer(&handles, long), "a runtime that has ended does not hang");
    }

    #[test]
    fn a_disk_answers_also_with_an_error_and_a_test_goes_on_until_it_does() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let long = Duration::from_secs(60);
        let test = |file| DiskTest { file, running: None };
        assert!(test(folder.path().join(DISK_TEST)).answers(long));
        assert!(test(folder.path().join("nowhere/file")).answers(long));
        // Like a disk that hangs, opening a named pipe waits until another process reads it.
        let pipe = folder.path().join("pipe");
        nix::unistd::mkfifo(&pipe, nix::sys::stat::Mode::S_IRWXU).expect("a new file");
        let mut hung = test(pipe.clone());
        assert!(!hung.answers(Duration::from_millis(50)));
        assert!(!hung.answers(Duration::from_millis(50)));
        let _reader = File::options().read(true).open(&pipe).expect("a writer waits");
        assert!(hung.answers(long));
    }
}
