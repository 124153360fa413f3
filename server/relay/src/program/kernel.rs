//! The thread that changes the kernel's table, and then sends the replies that wait for the change.
//!
//! A client gets its DHCPACK after the kernel has its address. Otherwise its first packets would be
//! lost. Changes that arrive while the kernel works go into the next transaction together. If the
//! kernel refuses a transaction, all packets are permitted until it accepts one, so that
//! subscribers keep their service.

use crate::settings::GuardMode;
use crate::vpns::VpnIndex;
use server_guard::{GuardError, GuardedInterface, InterfaceName};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

/// The most subscribers of one VPN.
pub(crate) const SUBSCRIBERS_MAX: u32 = 262_144;
/// The most changes in one transaction.
const CHANGES_MAX: usize = 4_000;
/// The time until the whole table is loaded again after an error.
const RETRY_EVERY: Duration = Duration::from_secs(10);

/// The filter and the routes of one address family in the kernel.
pub(crate) trait Tables: Send + 'static {
    /// The facts about this machine and its servers that the rules need.
    type Site: Send;
    type Change: Send;
    type Reply: Send;
    type Counters: Send;

    /// Replaces everything. If `is_open`, all packets pass. Only the filter causes errors.
    fn load(
        &mut self,
        site: Self::Site,
        all: &[Self::Change],
        is_open: bool,
    ) -> Result<(), GuardError>;
    fn change(&mut self, changes: &[Self::Change]) -> Result<(), GuardError>;
    fn send(&self, reply: Self::Reply);
    /// Permits all packets, or filters them again.
    fn set_open(&mut self, is_open: bool);
    fn counters(&mut self) -> Self::Counters;
}

/// Work for the thread.
pub(crate) enum Job<T: Tables> {
    /// Make the tables again, with all subscribers.
    Load { site: T::Site, all: Vec<T::Change> },
    /// Change the permitted hosts, then send these replies.
    Change { changes: Vec<T::Change>, replies: Vec<T::Reply> },
    /// Permit all packets, or filter them again.
    SetOpen(bool),
    /// Return the counters.
    Count(tokio::sync::oneshot::Sender<T::Counters>),
    /// End the thread.
    Stop,
}

/// A report of the thread.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum KernelNotice {
    /// The kernel refuses changes, so all packets are permitted.
    Refused(String),
    /// The kernel can be tried again. It must get the whole table.
    Retry,
    /// The table is loaded.
    Loaded,
}

/// An access interface as the kernel knows it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct KernelInterface {
    pub(crate) name: InterfaceName,
    pub(crate) vpn: VpnIndex,
    pub(crate) mode: GuardMode,
    pub(crate) trusts_option_82: bool,
    /// True if the kernel gets the hardware addresses of its subscribers, and does not use ARP.
    pub(crate) has_neighbours: bool,
}

/// Returns the interfaces in the table of a VPN.
pub(crate) fn guarded(
    interfaces: &[KernelInterface],
    vpn: VpnIndex,
    is_open: bool,
) -> Vec<GuardedInterface> {
    let interfaces = interfaces.iter().filter(|one| one.vpn == vpn && one.mode != GuardMode::Off);
    let interfaces = interfaces.map(|interface| GuardedInterface {
        name: interface.name,
        may_set_giaddr: interface.trusts_option_82,
        learns: interface.mode == GuardMode::Learn || is_open,
    });
    interfaces.collect()
}

/// The handle of the thread.
pub(crate) struct Kernel<T: Tables> {
    jobs: Sender<Job<T>>,
    thread: Option<JoinHandle<()>>,
}

impl<T: Tables> Kernel<T> {
    /// Starts the thread. `notify` is called in it.
    pub(crate) fn start(
        tables: T,
        notify: impl Fn(KernelNotice) + Send + 'static,
    ) -> std::io::Result<Self> {
        let (jobs, received) = channel();
        let notify = Box::new(notify);
        let (is_open, retry_at) = (false, None);
        let mut work = Work { tables, notify, is_open, retry_at };
        let thread = thread::Builder::new().name("kernel".to_owned());
        let thread = thread.spawn(move || work.run(&received))?;
        Ok(Kernel { jobs, thread: Some(thread) })
    }

    /// Sends a job to the thread.
    pub(crate) fn send(&self, job: Job<T>) {
        // The thread ends only with the program.
        let _ = self.jobs.send(job);
    }
}

impl<T: Tables> Drop for Kernel<T> {
    fn drop(&mut self) {
        self.send(Job::Stop);
        if let Some(thread) = self.thread.take() {
            // A panic of the thread has ended the program already.
            let _ = thread.join();
        }
    }
}

struct Work<T> {
    tables: T,
    notify: Box<dyn Fn(KernelNotice) + Send>,
    /// All packets are permitted, because no server has answered yet.
    is_open: bool,
    /// The time of the next attempt, after the kernel has refused a transaction. All packets are
    /// permitted until then.
    retry_at: Option<Instant>,
}

impl<T: Tables> Work<T> {
    fn run(&mut self, jobs: &Receiver<Job<T>>) {
        loop {
            let job = match self.retry_at {
                None => jobs.recv().ok(),
                Some(at) => match jobs.recv_timeout(at.saturating_duration_since(Instant::now())) {
                    Ok(job) => Some(job),
                    Err(RecvTimeoutError::Timeout) => {
                        self.retry_at = Some(Instant::now() + RETRY_EVERY);
                        (self.notify)(KernelNotice::Retry);
                        continue;
                    }
                    Err(RecvTimeoutError::Disconnected) => None,
                },
            };
            let Some(mut job) = job else { return };
            loop {
                let next = match job {
                    Job::Change { changes, replies } => {
                        self.change_together(changes, replies, jobs)
                    }
                    Job::Load { site, all } => {
                        match self.tables.load(site, &all, self.is_open) {
                            Err(error) => self.refused(&error),
                            Ok(()) => {
                                self.retry_at = None;
                                (self.notify)(KernelNotice::Loaded);
                            }
                        }
                        None
                    }
                    Job::SetOpen(is_open) => {
                        self.is_open = is_open;
                        self.tables.set_open(is_open || self.retry_at.is_some());
                        None
                    }
                    Job::Count(answer) => {
                        let _ = answer.send(self.tables.counters());
                        None
                    }
                    Job::Stop => return,
                };
                match next {
                    Some(next) => job = next,
                    None => break,
                }
            }
        }
    }

    /// Makes one transaction of all waiting changes. Returns the job that came after them.
    fn change_together(
        &mut self,
        mut changes: Vec<T::Change>,
        mut replies: Vec<T::Reply>,
        jobs: &Receiver<Job<T>>,
    ) -> Option<Job<T>> {
        let mut next = None;
        while changes.len() < CHANGES_MAX && next.is_none() {
            match jobs.try_recv() {
                Ok(Job::Change { changes: more, replies: more_replies }) => {
                    changes.extend(more);
                    replies.extend(more_replies);
                }
                Ok(job) => next = Some(job),
                Err(_) => break,
            }
        }
        if let Err(error) = self.tables.change(&changes) {
            self.refused(&error);
        }
        for reply in replies {
            self.tables.send(reply);
        }
        next
    }

    fn refused(&mut self, error: &GuardError) {
        let is_new = self.retry_at.is_none();
        self.retry_at = Some(Instant::now() + RETRY_EVERY);
        self.tables.set_open(true);
        if is_new {
            (self.notify)(KernelNotice::Refused(error.to_string()));
        }
    }
}
