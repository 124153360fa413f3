//! The thread that changes the kernel's table, and then sends the replies that wait for the change.
//!
//! A client gets its DHCPACK after the kernel has its address. Otherwise its first packets would be
//! lost. Changes that arrive while the kernel works go into the next transaction together. If the
//! kernel refuses a transaction, all packets are permitted until it accepts one, so that
//! subscribers keep their service.

use crate::program::access_sockets::{AccessSockets, HeldReply};
use crate::settings::{AttachedNetwork, GuardMode};
use crate::subscribers::{GuardChange, VpnIndex};
use server_guard::{
    GuardCounters, GuardError, GuardedInterface, HostRoutes, InterfaceName, KernelTable,
    PacketSource, Ruleset, SourceChange, Vlan,
};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

/// The group of the packets that the kernel reports.
pub(crate) const LOG_GROUP: u16 = 100;
/// The most subscribers of one VPN.
const SUBSCRIBERS_MAX: u32 = 262_144;
/// The most changes in one transaction.
const CHANGES_MAX: usize = 4_000;
/// The time until the whole table is loaded again after an error.
const RETRY_EVERY: Duration = Duration::from_secs(10);

/// What the rules must know about this machine and its servers.
pub(crate) struct Site {
    pub(crate) networks: BTreeMap<VpnIndex, Vec<AttachedNetwork>>,
    pub(crate) vlans: Vec<Vlan>,
    pub(crate) relay: Vec<Ipv4Addr>,
    pub(crate) own: Vec<Ipv4Addr>,
    pub(crate) dhcp_to: Vec<Ipv4Addr>,
}

/// Work for the thread.
pub(crate) enum Job {
    /// Make the tables again, with all subscribers.
    Load { site: Site, all: Vec<GuardChange> },
    /// Change the permitted hosts, then send these replies.
    Change { changes: Vec<GuardChange>, replies: Vec<HeldReply> },
    /// Permit all packets, or filter them again.
    SetOpen(bool),
    /// Return the counters.
    Count(tokio::sync::oneshot::Sender<GuardCounters>),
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

/// The handle of the thread.
pub(crate) struct Kernel {
    jobs: Sender<Job>,
    thread: Option<JoinHandle<()>>,
}

impl Kernel {
    /// Starts the thread. `notify` is called in it.
    pub(crate) fn start(
        interfaces: Vec<KernelInterface>,
        tables: BTreeMap<VpnIndex, KernelTable>,
        routes: HostRoutes,
        sockets: AccessSockets,
        notify: impl Fn(KernelNotice) + Send + 'static,
    ) -> std::io::Result<Kernel> {
        let (jobs, received) = channel();
        let notify = Box::new(notify);
        let (is_open, retry_at) = (false, None);
        let mut work = Work { interfaces, tables, routes, sockets, notify, is_open, retry_at };
        let thread = thread::Builder::new().name("kernel".to_owned());
        let thread = thread.spawn(move || work.run(&received))?;
        Ok(Kernel { jobs, thread: Some(thread) })
    }

    /// Sends a job to the thread.
    pub(crate) fn send(&self, job: Job) {
        // The thread ends only with the program.
        let _ = self.jobs.send(job);
    }
}

impl Drop for Kernel {
    fn drop(&mut self) {
        self.send(Job::Stop);
        if let Some(thread) = self.thread.take() {
            // A panic of the thread has ended the program already.
            let _ = thread.join();
        }
    }
}

struct Work {
    interfaces: Vec<KernelInterface>,
    tables: BTreeMap<VpnIndex, KernelTable>,
    routes: HostRoutes,
    sockets: AccessSockets,
    notify: Box<dyn Fn(KernelNotice) + Send>,
    /// All packets are permitted, because no server has answered yet.
    is_open: bool,
    /// The time of the next attempt, after the kernel has refused a transaction. All packets are
    /// permitted until then.
    retry_at: Option<Instant>,
}

impl Work {
    fn run(&mut self, jobs: &Receiver<Job>) {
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
                        self.load(&site, &all);
                        self.load_routes(&all);
                        None
                    }
                    Job::SetOpen(is_open) => {
                        self.is_open = is_open;
                        self.apply_learning();
                        None
                    }
                    Job::Count(answer) => {
                        let _ = answer.send(self.counters());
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
        mut changes: Vec<GuardChange>,
        mut replies: Vec<HeldReply>,
        jobs: &Receiver<Job>,
    ) -> Option<Job> {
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
        self.change(&changes);
        for reply in replies {
            self.sockets.send(reply.to, &reply.octets);
        }
        next
    }

    fn change(&mut self, changes: &[GuardChange]) {
        let mut by_vpn: BTreeMap<VpnIndex, Vec<SourceChange>> = BTreeMap::new();
        let mut neighbours = Vec::new();
        for change in changes {
            let source = self.source(change);
            let update = if change.passes {
                SourceChange::Add(source)
            } else {
                SourceChange::Remove(source)
            };
            by_vpn.entry(change.address.vpn).or_default().push(update);
            neighbours.extend(self.has_neighbour(change).then_some(update));
        }
        let mut failed = None;
        for (vpn, changes) in &by_vpn {
            let table = self.tables.get_mut(vpn);
            if let Some(Err(error)) = table.map(|table| table.change(changes)) {
                failed = Some(error);
            }
        }
        if let Err(error) = self.routes.change(&neighbours) {
            tracing::warn!(event = "host_routes_refused", %error);
        }
        if let Some(error) = failed {
            self.refused(&error);
        }
    }

    fn load(&mut self, site: &Site, all: &[GuardChange]) {
        let mut failed = None;
        let vpns: Vec<VpnIndex> = self.tables.keys().copied().collect();
        for vpn in vpns {
            let ruleset = self.ruleset(vpn, site);
            let sources = all.iter().filter(|change| change.address.vpn == vpn);
            let sources: Vec<PacketSource> = sources.map(|change| self.source(change)).collect();
            let table = self.tables.get_mut(&vpn);
            if let Some(Err(error)) = table.map(|table| table.load(&ruleset, &sources)) {
                failed = Some(error);
            }
        }
        match failed {
            Some(error) => self.refused(&error),
            None => {
                self.retry_at = None;
                (self.notify)(KernelNotice::Loaded);
            }
        }
    }

    /// Adds all missing routes and neighbour entries, and removes those of earlier subscribers.
    fn load_routes(&mut self, all: &[GuardChange]) {
        let wanted = all.iter().filter(|change| self.has_neighbour(change));
        let wanted: BTreeSet<PacketSource> = wanted.map(|change| self.source(change)).collect();
        let routes = &mut self.routes;
        let changed = routes.read().and_then(|present| {
            let old = present.into_iter().filter(|route| !wanted.contains(route));
            let old = old.map(SourceChange::Remove);
            routes.change(
                &old.chain(wanted.iter().copied().map(SourceChange::Add)).collect::<Vec<_>>(),
            )
        });
        if let Err(error) = changed {
            tracing::warn!(event = "host_routes_refused", %error);
        }
    }

    fn ruleset(&self, vpn: VpnIndex, site: &Site) -> Ruleset {
        let interfaces = self.interfaces.iter();
        let interfaces = interfaces.filter(|one| one.vpn == vpn && one.mode != GuardMode::Off);
        let interfaces = interfaces.map(|interface| GuardedInterface {
            name: interface.name,
            may_set_giaddr: interface.trusts_option_82,
            learns: interface.mode == GuardMode::Learn || self.is_open,
        });
        let attached = site.networks.get(&vpn).into_iter().flatten();
        Ruleset {
            interfaces: interfaces.collect(),
            attached: attached.map(|network| (network.address, network.len)).collect(),
            vlans: site.vlans.clone(),
            relay: site.relay.clone(),
            own: site.own.clone(),
            dhcp_to: site.dhcp_to.clone(),
            log_group: LOG_GROUP,
            bound_max: SUBSCRIBERS_MAX,
        }
    }

    fn refused(&mut self, error: &GuardError) {
        let is_new = self.retry_at.is_none();
        self.retry_at = Some(Instant::now() + RETRY_EVERY);
        self.apply_learning();
        if is_new {
            (self.notify)(KernelNotice::Refused(error.to_string()));
        }
    }

    /// Permits all packets or filters them, as the state requires.
    fn apply_learning(&mut self) {
        let learns = self.is_open || self.retry_at.is_some();
        for interface in self.interfaces.iter().filter(|one| one.mode == GuardMode::Filter) {
            // Without a table, all packets are permitted anyway.
            let table = self.tables.get_mut(&interface.vpn);
            let _ = table.map(|table| table.set_learning(interface.name, learns));
        }
    }

    fn has_neighbour(&self, change: &GuardChange) -> bool {
        self.interfaces[usize::from(change.interface.0)].has_neighbours
    }

    fn source(&self, change: &GuardChange) -> PacketSource {
        PacketSource {
            address: change.address.ip,
            interface: self.interfaces[usize::from(change.interface.0)].name,
            hardware: change.hardware,
        }
    }

    fn counters(&mut self) -> GuardCounters {
        let mut sum = GuardCounters::default();
        for table in self.tables.values_mut() {
            let found = table.counters().unwrap_or_default();
            sum.spoofed += found.spoofed;
            sum.foreign += found.foreign;
            sum.unknown += found.unknown;
            sum.forged_dhcp += found.forged_dhcp;
            sum.other_frames += found.other_frames;
        }
        sum
    }
}
