//! The running concentrator of one address family. It carries out the actions of its [`Tracker`].

use crate::boot_time::BootTime;
use crate::drop_reason::RelayDropReason;
use crate::program::access::Access;
use crate::program::access_sockets::AccessSockets;
use crate::program::clock::boot_time;
use crate::program::filters::Filters;
use crate::program::kernel::{Forwarding, Job, Kernel, KernelNotice, Reload};
use crate::program::kernel_watch::ThreadNotice;
use crate::program::links::Linking;
use crate::program::querying::{Querying, Server};
use crate::program::server_health::ServerHealth;
use crate::program::server_socket::ServerSocket;
use crate::program::single_queries::{Asker, SingleQueries};
use crate::program::source_addresses::SourceAddresses;
use crate::program::start::Startup;
use crate::program::state_dir::mac_text;
use crate::program::survey::Survey;
use crate::settings::ConcentratorSettings;
use crate::tracking::{Action, Event, Sender, Tracker};
use server_guard::{PacketReport, PacketSource};
use std::cell::RefCell;
use std::fmt::Display;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::{Notify, oneshot};

/// An address family that the program can relay.
pub(crate) trait Relaying: Linking<Address: Display> + Forwarding + Querying {
    /// "DHCPv4" or "DHCPv6".
    const NAME: &str;
    const IS_IPV6: bool;
    /// The UDP port of servers and relay agents.
    const PORT: u16;
    /// True if a reply waits for the kernel's tables even when it changes nothing itself.
    const ALL_REPLIES_WAIT: bool;
    /// True if a server that leaves clients unanswered gets a leasequery before it counts as silent.
    const PROBES_SERVERS: bool;

    /// False if these settings cause neither a filter nor routes.
    fn uses_kernel(settings: &ConcentratorSettings) -> bool;
    /// Returns a tracker with the leases of an earlier run. After a crash they are in the kernel,
    /// and after a reboot in the file.
    fn restore(
        startup: &Startup,
        filters: &mut Filters<Self>,
        routes: &mut Self::Routes,
    ) -> Tracker<Self>;
    /// Handles an IP packet of an access interface.
    fn take_packet(device: &mut Device<Self>, sender: Sender, packet: &[u8]);
    /// Handles a datagram from the servers' side.
    fn take_datagram(device: &mut Device<Self>, source: SocketAddr, octets: &[u8]);
    /// True if this datagram of a subscriber poses as a reply, and no packet socket counts it.
    fn is_forged_reply(octets: &[u8]) -> bool;
    fn take_packet_report(device: &mut Device<Self>, report: PacketReport);
    fn log(settings: &ConcentratorSettings, report: Self::Report);
}

pub(crate) struct Sockets<A> {
    pub(crate) access: AccessSockets<A>,
    pub(crate) servers: ServerSocket,
}

pub(crate) type SharedDevice<F> = Rc<RefCell<Device<F>>>;

/// The tracker, its sockets and the thread for the kernel's tables.
pub(crate) struct Device<F: Relaying> {
    pub(crate) tracker: Tracker<F>,
    pub(crate) access: Arc<Access>,
    pub(crate) survey: Arc<Survey>,
    pub(crate) sockets: Arc<Sockets<F::Address>>,
    pub(crate) servers: Vec<ServerHealth<Server<F>>>,
    pub(crate) sources: SourceAddresses,
    pub(crate) queries: SingleQueries<F>,
    pub(crate) kernel: Option<Kernel<F>>,
    /// The reason why the kernel refuses changes.
    pub(crate) refused_by_kernel: Option<String>,
    /// True if a table that is needed could not be opened at the start.
    pub(crate) lacks_table: bool,
    /// See [`Startup::is_new`].
    pub(crate) is_new: bool,
    /// Ends the pauses between bulk leasequeries.
    pub(crate) ask_again: Rc<Notify>,
    /// Wakes the timer task, because something is due before `wakes_at`.
    pub(crate) earlier: Rc<Notify>,
    pub(crate) wakes_at: BootTime,
}

impl<F: Relaying> Device<F> {
    /// Handles an event. Its actions wait for [`Device::carry_out`], so that those of several
    /// events run together.
    pub(crate) fn take(&mut self, event: Event<'_, F>) {
        self.tracker.handle(boot_time(), event);
    }

    /// Handles an event and carries out its actions.
    pub(crate) fn handle(&mut self, event: Event<'_, F>) {
        self.take(event);
        self.carry_out();
    }

    /// Does the same as [`Device::take`] for a DHCP message.
    pub(crate) fn take_message(&mut self, source: F::Address, message: Event<'_, F>) {
        if let Some(reason) = self.tracker.handle(boot_time(), message) {
            Self::log_drop(source, reason);
        }
    }

    /// Handles a datagram that arrived on the interface with this index of the kernel.
    pub(crate) fn take_from_server(&mut self, interface: u32, source: SocketAddr, octets: &[u8]) {
        // A subscriber may use the address of a server.
        if !self.survey.indexes.contains(&interface) {
            self.record_answer(source);
            F::take_datagram(self, source, octets);
        } else if F::is_forged_reply(octets) {
            self.tracker.counters.count(Err(RelayDropReason::UnknownServer));
        }
    }

    pub(crate) fn carry_out(&mut self) {
        let (mut requests, mut replies, mut reloads) = (Vec::new(), Vec::new(), false);
        for action in self.tracker.take_actions() {
            match action {
                Action::SendToServers(octets) => requests.push(octets),
                Action::SendToClient(reply) => replies.push(reply),
                Action::LoadGuard => reloads = true,
                Action::SetOpen(is_open) => {
                    self.send_to_kernel(Job::SetOpen(is_open));
                    self.log_guard(is_open);
                }
                Action::Ask(key) => self.ask(key, Asker::Tracker),
                Action::RestartQueries => {
                    self.restart_queries();
                    self.ask_again.notify_waiters();
                }
                Action::Report(report) => self.log(report),
            }
        }
        self.send_to_clients(replies);
        if reloads {
            self.load_kernel(Reload::Everything);
        }
        if !requests.is_empty() {
            self.send_to_servers(&requests);
        }
        let next = self.next_wake();
        if next < std::mem::replace(&mut self.wakes_at, next) {
            self.earlier.notify_one();
        }
    }

    /// Gives the kernel the pending changes, and then sends the replies.
    fn send_to_clients(&mut self, replies: Vec<F::Reply>) {
        let changes = F::take_changes(&mut self.tracker);
        let waits = !changes.is_empty() || F::ALL_REPLIES_WAIT && !replies.is_empty();
        match &self.kernel {
            Some(kernel) if waits => kernel.send(Job::Change { changes, replies }),
            _ => replies.into_iter().for_each(|reply| F::send(&self.sockets, reply)),
        }
    }

    fn send_to_servers(&mut self, requests: &[Vec<u8>]) {
        let now = boot_time();
        self.servers.iter_mut().for_each(|health| health.asked(now));
        let servers = self.servers.iter().map(|health| health.server.into());
        let paths: Vec<_> = servers.map(|to| (self.sources.get(now, to), to)).collect();
        for _ in 0..self.sockets.servers.send_to_all(requests, &paths) {
            self.tracker.counters.count(Err(RelayDropReason::NotSent));
        }
    }

    /// Returns the time at which [`Device::wake`] is due.
    pub(crate) fn next_wake(&self) -> BootTime {
        let all = self.tracker.next_wake().into_iter().chain(self.queries.next_poll());
        all.min().unwrap_or(BootTime::NEVER)
    }

    pub(crate) fn wake(&mut self) {
        self.handle(Event::Timer);
        self.poll_queries();
        self.carry_out();
    }

    pub(crate) fn record_answer(&mut self, source: SocketAddr) {
        if let Some(health) =
            self.servers.iter_mut().find(|it| it.server.into().ip() == source.ip())
            && health.answered(boot_time())
        {
            tracing::info!(event = "server_answers_again", server = %health.server);
        }
    }

    pub(crate) fn check_servers(&mut self) {
        self.log_failing_servers();
        if F::PROBES_SERVERS
            && self.servers.iter().any(ServerHealth::owes_answer)
            && let Some(key) = F::probe_key(&self.tracker)
        {
            self.ask(key, Asker::Probe);
            self.carry_out();
        }
    }

    /// Gives the tracker the addresses of the interfaces, and returns the previous survey.
    pub(crate) fn set_survey(&mut self, survey: &Arc<Survey>) -> Arc<Survey> {
        let before = std::mem::replace(&mut self.survey, Arc::clone(survey));
        if before == *survey {
            return before;
        }
        let (settings, is_first) = (&self.access.settings, *before == Survey::default());
        let links = settings.all_interfaces().map(|(it, _)| (it, F::link(settings, survey, it)));
        let changed: Vec<_> = links
            .filter(|(it, link)| is_first || *link != F::link(settings, &before, *it))
            .collect();
        if !changed.is_empty() {
            let affects_queries = changed
                .iter()
                .any(|(it, link)| F::affects_queries(&F::link(settings, &before, *it), link));
            self.take(Event::LinksChanged(changed));
            self.follow_reply_address();
            if self.is_new && affects_queries {
                self.ask_again.notify_waiters();
            }
        }
        before
    }

    /// Gives the kernel the whole table.
    pub(crate) fn load_kernel(&mut self, reload: Reload) {
        F::take_changes(&mut self.tracker);
        let (survey, all) = (Arc::clone(&self.survey), F::all_entries(&self.tracker));
        self.send_to_kernel(Job::Load { survey, all, reload });
    }

    fn send_to_kernel(&self, job: Job<F>) {
        if let Some(kernel) = &self.kernel {
            kernel.send(job);
        }
    }

    /// Sends a job that has an answer. The channel closes if the kernel is not used.
    pub(crate) fn ask_kernel<T>(
        &self,
        job: fn(oneshot::Sender<T>) -> Job<F>,
    ) -> oneshot::Receiver<T> {
        let (sender, answer) = oneshot::channel();
        self.send_to_kernel(job(sender));
        answer
    }

    /// Handles a report of the threads that watch and change the kernel's tables.
    pub(crate) fn take_notice(&mut self, notice: ThreadNotice) {
        match notice {
            ThreadNotice::Packets(reports) => {
                reports.into_iter().for_each(|report| F::take_packet_report(self, report));
                self.carry_out();
            }
            ThreadNotice::TableDamaged(reason) => {
                tracing::warn!(event = "guard_damaged", reason, "reloading the nftables table");
                self.load_kernel(Reload::Everything);
            }
            ThreadNotice::Kernel(KernelNotice::Refused(reason)) => {
                Self::log_kernel_refusal(&reason);
                self.refused_by_kernel = Some(reason);
            }
            ThreadNotice::Kernel(KernelNotice::Retry) => self.load_kernel(Reload::Everything),
            ThreadNotice::Kernel(KernelNotice::Loaded) => {
                if self.refused_by_kernel.take().is_some() {
                    self.log_kernel_recovery();
                }
            }
        }
    }

    pub(crate) fn take_refused(
        &mut self,
        PacketSource { address, interface, hardware }: PacketSource<F::Address>,
    ) {
        if let Some(interface) = self.access.find(interface) {
            self.take(Event::RefusedSource { sender: Sender { interface, hardware }, address });
            tracing::debug!(event = "packet_refused", %address, mac = mac_text(&hardware));
        }
    }

    /// Returns why the kernel does not filter. `None` if it does.
    pub(crate) fn kernel_fault(&self) -> Option<&str> {
        let lacks = "nftables was unavailable at startup; see the `guard_refused` event in the log";
        self.refused_by_kernel.as_deref().or(self.lacks_table.then_some(lacks))
    }

    /// True while all packets are permitted.
    pub(crate) fn is_open(&self) -> bool {
        self.kernel_fault().is_some() || self.tracker.recovery.is_open()
    }
}
