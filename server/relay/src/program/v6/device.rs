//! The running concentrator for IPv6. It carries out the actions of [`Concentrator6`].

use super::kernel_tables::Tables6;
use super::leasequery::SingleQueries;
use super::links::SystemLinks;
use crate::boot_time::BootTime;
use crate::drop_reason::RelayDropReason;
use crate::program::access_sockets::AccessSockets;
use crate::program::clock::boot_time;
use crate::program::device::mac_text;
use crate::program::kernel::{Job, Kernel, KernelNotice};
use crate::program::run::ThreadNotice;
use crate::program::server_health::ServerHealth;
use crate::program::server_socket::ServerSocket;
use crate::program::tasks::Relay;
use crate::settings::{ConcentratorSettings, InterfaceIndex};
use crate::tracking::{Action, Event, Family, Report, Sender};
use crate::v6::agent::Request6;
use crate::v6::concentrator::{Concentrator6, PrefixLimit, V6};
use server_guard::{PacketReport, PacketSource};
use server_link::{EthernetAddress, frame6};
use server_wire::v6::MessageType;
use std::collections::HashMap;
use std::net::{Ipv6Addr, SocketAddr, SocketAddrV6};
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::Notify;

/// The concentrator, its sockets and the thread for the kernel's tables.
pub(crate) struct Device6 {
    pub(crate) concentrator: Concentrator6,
    pub(super) settings: Arc<ConcentratorSettings>,
    pub(super) by_name: HashMap<String, InterfaceIndex>,
    pub(super) sockets: AccessSockets<Ipv6Addr>,
    pub(super) server_socket: Arc<ServerSocket>,
    pub(super) servers: Vec<ServerHealth<SocketAddrV6>>,
    pub(super) system: SystemLinks,
    pub(super) kernel: Kernel<Tables6>,
    /// The reason why the kernel does not filter.
    pub(super) kernel_fault: Option<String>,
    pub(super) queries: SingleQueries,
    /// True if the relay-id was made at this start.
    pub(super) is_new: bool,
    /// Ends the pauses between bulk leasequeries.
    pub(super) ask_again: Rc<Notify>,
    /// Wakes the timer task, because something is due before `wakes_at`.
    pub(super) earlier: Arc<Notify>,
    pub(super) wakes_at: BootTime,
}

impl Relay for Device6 {
    type Address = Ipv6Addr;

    fn sockets(&self) -> &AccessSockets<Ipv6Addr> {
        &self.sockets
    }

    fn take_packet(&mut self, interface: InterfaceIndex, hardware: EthernetAddress, packet: &[u8]) {
        let Some(datagram) = frame6::read(packet) else { return };
        let to = *datagram.destination.ip();
        let is_unicast =
            self.concentrator.agent.link(interface).addresses.iter().any(|it| it.0 == to);
        // The kernel forwards all others, if the guard permits them.
        if is_unicast || to.is_multicast() {
            let (sender, source, octets) =
                (Sender { interface, hardware }, datagram.source, datagram.octets);
            let relayed = self
                .concentrator
                .client_message(boot_time(), &Request6 { sender, source, is_unicast, octets });
            self.count(relayed, *source.ip());
        }
    }

    fn take_from_server(&mut self, interface: u32, source: SocketAddr, octets: &[u8]) {
        let SocketAddr::V6(from) = source else { return };
        // A subscriber may use the address of a server. The packet socket has its message, too.
        if self.system.access.contains_key(&interface) {
            return;
        }
        self.record_answer(from);
        if octets.first() == Some(&MessageType::LEASEQUERY_REPLY.0) {
            return self.queries.receive(source, octets);
        }
        let relayed = self.concentrator.server_message(boot_time(), *from.ip(), octets);
        self.count(relayed, *from.ip());
    }

    fn carry_out(&mut self) {
        let changes = self.concentrator.leases.take_changes();
        if !changes.is_empty() {
            self.kernel.send(Job::Change { changes, replies: Vec::new() });
        }
        let (mut requests, mut replies) = (Vec::new(), Vec::new());
        for action in std::mem::take(&mut self.concentrator.actions) {
            match action {
                Action::SendToServers(octets) => requests.push(octets),
                Action::SendToClient(reply) => replies.push(reply),
                Action::LoadGuard => self.load_kernel(),
                Action::SetOpen(is_open) => self.set_open(is_open),
                Action::Ask(key) => self.ask(key),
                Action::RestartQueries => self.ask_again.notify_waiters(),
                Action::Report(Report::Conflict { key, passes, refused }) => tracing::warn!(
                    event = "address_conflict",
                    address = %key,
                    passes = %mac_text(&passes),
                    refused = %mac_text(&refused),
                    "two servers report different clients for {key}; only the client that \
                     contacted a server most recently is allowed to use the address"
                ),
                Action::Report(Report::Recovered { leases_len }) => tracing::info!(
                    event = "table6_recovered",
                    leases = leases_len,
                    "recovered all of this relay agent's IPv6 leases from a server"
                ),
                Action::Report(Report::Family(PrefixLimit { prefix, lease })) => tracing::warn!(
                    event = "prefix_limit_reached",
                    %prefix,
                    duid = mac_text(&lease.duid),
                    interface = self.settings.interface(lease.at.interface).name,
                    "no route was installed for the delegated prefix; raise prefixes_max or \
                     prefixes_per_client in relay.toml"
                ),
            }
        }
        // Every reply waits for all earlier changes, because a second server's Reply causes none.
        if !replies.is_empty() {
            self.kernel.send(Job::Change { changes: Vec::new(), replies });
        }
        if !requests.is_empty() {
            self.send_to_servers(&requests);
        }
        let next = self.next_wake();
        if next < std::mem::replace(&mut self.wakes_at, next) {
            self.earlier.notify_one();
        }
    }

    fn next_wake(&self) -> BootTime {
        let all = self.concentrator.next_wake().into_iter().chain(self.queries.next_poll());
        all.min().unwrap_or(BootTime::NEVER)
    }

    fn wake(&mut self) {
        self.concentrator.handle(boot_time(), Event::Timer);
        self.poll_querier();
        self.carry_out();
    }
}

impl Device6 {
    fn count(&mut self, relayed: Result<(), RelayDropReason>, source: Ipv6Addr) {
        if let Err(reason) = relayed {
            tracing::debug!(event = "message6_dropped", %source, reason = reason.as_str());
        }
        self.concentrator.counters.count(relayed);
    }

    fn send_to_servers(&mut self, requests: &[Vec<u8>]) {
        let now = boot_time();
        self.servers.iter_mut().for_each(|health| health.asked(now));
        for _ in 0..self
            .server_socket
            .send_to_all(requests.iter().map(Vec::as_slice), &self.settings.servers6)
        {
            self.concentrator.counters.count(Err(RelayDropReason::NotSent));
        }
    }

    pub(super) fn record_answer(&mut self, source: SocketAddrV6) {
        if let Some(position) = self.concentrator.server_at(*source.ip())
            && self.servers[position].answered(boot_time())
        {
            tracing::info!(event = "server_answers_again", server = %self.servers[position].server);
        }
    }

    /// Reports servers that do not answer. Only one member of a cluster answers each client, so a
    /// server gets a leasequery before it counts as silent.
    pub(crate) fn check_servers(&mut self) {
        for health in &mut self.servers {
            if health.becomes_silent(boot_time()) {
                tracing::warn!(
                    event = "server_silent",
                    server = %health.server,
                    "the DHCPv6 server has not responded for 10 s; existing routes are kept, but \
                     DHCPv6 service now depends on the remaining servers"
                );
            }
        }
        if self.servers.iter().any(ServerHealth::owes_answer) {
            self.probe();
        }
    }

    /// Gives the kernel the whole table.
    pub(super) fn load_kernel(&mut self) {
        self.concentrator.leases.take_changes();
        let site = (self.concentrator.agent.links.clone(), self.system.vlans.clone());
        self.kernel.send(Job::Load { site, all: V6::all_entries(&self.concentrator) });
    }

    fn set_open(&self, is_open: bool) {
        self.kernel.send(Job::SetOpen(is_open));
        match is_open {
            true => tracing::warn!(
                event = "guard6_opened",
                "no DHCPv6 server has responded since startup, and there was no saved subscriber \
                 table: all IPv6 packets are permitted"
            ),
            false => tracing::info!(event = "guard6_closed", "a DHCPv6 server has responded"),
        }
    }

    /// Handles a report of the threads that watch and change the kernel's tables.
    pub(super) fn take_notice(&mut self, notice: ThreadNotice) {
        match notice {
            ThreadNotice::Packets(reports) => {
                for report in reports {
                    if let PacketReport::Refused6(PacketSource { address, interface, hardware }) =
                        report
                        && let Some(&interface) = self.by_name.get(&interface.to_string())
                    {
                        V6::refused_source(
                            &mut self.concentrator,
                            boot_time(),
                            Sender { interface, hardware },
                            address,
                        );
                    }
                }
                self.carry_out();
            }
            ThreadNotice::TableDamaged(reason) => {
                tracing::warn!(event = "guard_damaged", reason, "reloading the nftables table");
                self.load_kernel();
            }
            ThreadNotice::Kernel(KernelNotice::Refused(reason)) => {
                tracing::error!(
                    event = "guard_refused",
                    reason,
                    "the source guard is permitting all IPv6 packets"
                );
                self.kernel_fault = Some(reason);
            }
            ThreadNotice::Kernel(KernelNotice::Retry) => self.load_kernel(),
            ThreadNotice::Kernel(KernelNotice::Loaded) if self.kernel_fault.is_some() => {
                self.kernel_fault = None;
                tracing::info!(
                    event = "guard_works_again",
                    "the kernel has accepted the IPv6 subscriber table"
                );
            }
            ThreadNotice::Kernel(KernelNotice::Loaded) => {}
        }
    }
}
