//! The thread that changes the kernel's table, and then sends the replies that wait for the change.
//!
//! A client gets its DHCPACK after the kernel has its address. Otherwise its first packets would be
//! lost. Changes that arrive while the kernel works go into the next transaction together. If the
//! kernel refuses a transaction, all packets are permitted until it accepts one, so that
//! subscribers keep their service.

use crate::program::access::Access;
use crate::program::device::Sockets;
use crate::program::filters::{Filters, Guarded, Site};
use crate::program::survey::Survey;
use crate::settings::{AccessInterface, GuardMode};
use crate::tracking::Family;
use crate::vpns::VpnIndex;
use server_guard::{GuardError, GuardTable, PacketSource};
use server_link::memory;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use tokio::sync::oneshot;

/// The most subscribers of one VPN.
pub(crate) const SUBSCRIBERS_MAX: u32 = 262_144;
/// The most changes in one transaction.
const CHANGES_MAX: usize = 4_000;
/// The time until the whole table is loaded again after an error.
const RETRY_EVERY: Duration = Duration::from_secs(10);

/// The filter and the routes of one address family in the kernel.
pub(crate) trait Forwarding:
    Family<Address: Send + Sync, Change: Send + Sync, Reply: Send> + Sized
{
    type Guard: GuardTable;
    type Routes: Send;
    /// The name of the nftables table of the global VPN. The names of all others begin with it.
    const TABLE: &str;
    /// The group of the packets that the kernel reports.
    const LOG_GROUP: u16;

    fn mode(interface: &AccessInterface) -> GuardMode;
    fn ruleset(site: Site<'_>) -> <Self::Guard as GuardTable>::Ruleset;
    /// Returns the source that a change permits (true) or refuses (false).
    fn source(
        access: &Access,
        change: &Self::Change,
    ) -> Option<(VpnIndex, PacketSource<Guarded<Self>>, bool)>;

    fn open_routes(access: Arc<Access>) -> Result<Self::Routes, GuardError>;
    /// Adds the missing routes and neighbour entries, and removes all others of ours.
    fn load_routes(routes: &mut Self::Routes, survey: &Survey, all: &[Self::Change]);
    fn change_routes(routes: &mut Self::Routes, changes: &[Self::Change]);
    fn remove_routes() -> Result<(), GuardError>;

    /// Sends a reply. If it is lost, the client sends its message again.
    fn send(sockets: &Sockets<Self::Address>, reply: Self::Reply);
}

/// The extent to which the nftables tables are loaded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reload {
    /// Recreate them, because their content is unknown.
    Everything,
    /// Send only what has changed since the last load.
    Differences,
    /// The same, but an interface has returned with its old index, and may have lost its chain.
    InterfaceReturned,
}

/// Work for the thread.
pub(crate) enum Job<F: Forwarding> {
    /// Load the tables and routes, with all subscribers.
    Load { survey: Arc<Survey>, all: Vec<F::Change>, reload: Reload },
    /// Change the permitted hosts, then send these replies.
    Change { changes: Vec<F::Change>, replies: Vec<F::Reply> },
    /// Permit all packets, or filter them again.
    SetOpen(bool),
    /// Return the counters.
    Count(oneshot::Sender<[u64; 5]>),
    /// Confirm that all earlier jobs are done.
    Confirm(oneshot::Sender<()>),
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

/// The handle of the thread.
pub(crate) struct Kernel<F: Forwarding> {
    jobs: Sender<Job<F>>,
    thread: Option<JoinHandle<()>>,
}

impl<F: Forwarding> Kernel<F> {
    /// Starts the thread. `notify` is called in it.
    pub(crate) fn start(
        filters: Filters<F>,
        routes: F::Routes,
        sockets: Arc<Sockets<F::Address>>,
        notify: impl Fn(KernelNotice) + Send + 'static,
    ) -> std::io::Result<Self> {
        let (jobs, received) = channel();
        let notify = Box::new(notify);
        let (is_open, retry_at) = (false, None);
        let mut work = Work { filters, routes, sockets, notify, is_open, retry_at };
        let thread = thread::Builder::new().name("kernel".to_owned());
        let thread = thread.spawn(move || work.run(&received))?;
        Ok(Kernel { jobs, thread: Some(thread) })
    }

    /// Sends a job to the thread.
    pub(crate) fn send(&self, job: Job<F>) {
        // The thread ends only with the program.
        let _ = self.jobs.send(job);
    }
}

impl<F: Forwarding> Drop for Kernel<F> {
    fn drop(&mut self) {
        self.send(Job::Stop);
        if let Some(thread) = self.thread.take() {
            // A panic of the thread has ended the program already.
            let _ = thread.join();
        }
    }
}

struct Work<F: Forwarding> {
    filters: Filters<F>,
    routes: F::Routes,
    sockets: Arc<Sockets<F::Address>>,
    notify: Box<dyn Fn(KernelNotice) + Send>,
    /// All packets are permitted, because no server has answered yet.
    is_open: bool,
    /// The time of the next attempt, after the kernel has refused a transaction. All packets are
    /// permitted until then.
    retry_at: Option<Instant>,
}

impl<F: Forwarding> Work<F> {
    fn run(&mut self, jobs: &Receiver<Job<F>>) {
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
                    Job::Load { survey, all, reload } => {
                        memory::in_temporary_thread(|| self.load(&survey, &all, reload));
                        None
                    }
                    Job::SetOpen(is_open) => {
                        self.is_open = is_open;
                        self.filters.set_open(is_open || self.retry_at.is_some());
                        None
                    }
                    Job::Count(answer) => {
                        let _ = answer.send(self.filters.refused());
                        None
                    }
                    Job::Confirm(answer) => {
                        let _ = answer.send(());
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

    fn load(&mut self, survey: &Survey, all: &[F::Change], reload: Reload) {
        // Only new tables close a guard that an error has opened.
        let reload = if self.retry_at.is_some() { Reload::Everything } else { reload };
        match self.filters.load(survey, all, reload, self.is_open) {
            Err(error) => self.refused(&error),
            Ok(()) => {
                self.retry_at = None;
                (self.notify)(KernelNotice::Loaded);
            }
        }
        F::load_routes(&mut self.routes, survey, all);
    }

    /// Makes one transaction of all waiting changes. Returns the job that came after them.
    fn change_together(
        &mut self,
        mut changes: Vec<F::Change>,
        mut replies: Vec<F::Reply>,
        jobs: &Receiver<Job<F>>,
    ) -> Option<Job<F>> {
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
        if let Err(error) = self.filters.change(&changes) {
            self.refused(&error);
        }
        F::change_routes(&mut self.routes, &changes);
        for reply in replies {
            F::send(&self.sockets, reply);
        }
        next
    }

    fn refused(&mut self, error: &GuardError) {
        let is_new = self.retry_at.is_none();
        self.retry_at = Some(Instant::now() + RETRY_EVERY);
        self.filters.set_open(true);
        if is_new {
            (self.notify)(KernelNotice::Refused(error.to_string()));
        }
    }
}
