//! The running concentrator. It carries out the actions of [`Concentrator`].

use crate::boot_time::BootTime;
use crate::drop_reason::RelayDropReason;
use crate::program::access_sockets::AccessSockets;
use crate::program::clock::{Clocks, boot_time};
use crate::program::kernel::{Job, Kernel, KernelNotice};
use crate::program::kernel_tables::{Site, Tables4};
use crate::program::links;
use crate::program::records::lease_record;
use crate::program::server_health::ServerHealth;
use crate::program::server_socket::ServerSocket;
use crate::program::tasks::Relay;
use crate::program::v6::device::Device6;
use crate::settings::{AttachedNetwork, ConcentratorSettings, InterfaceIndex, ServerSet};
use crate::tracking::{Action, Event, Family, JointAnswer, Report};
use crate::v4::agent::LinkAddresses;
use crate::v4::concentrator::{Concentrator, LeaseMoved, V4};
use crate::v4::merging::ServerRecord;
use crate::v4::subscribers::SubscriberAddress;
use crate::vpns::VpnIndex;
use server_guard::Vlan;
use server_requestor::{
    Authenticator, Draw, QuerierOutput, QuerierSettings, Query, QueryFormat, QueryId, QueryKey,
    QueryVpn, Record, ServerAnswer, UdpQuerier, UdpServer,
};
use server_wire::{Message, Op, OptionCode};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, oneshot};

/// The answers of all servers about one address, in the order of relay.toml.
pub(crate) type Answers = Vec<ServerAnswer>;

/// The concentrator, its sockets and the thread for the kernel's table.
pub(crate) struct Device {
    pub(crate) settings: Arc<ConcentratorSettings>,
    pub(crate) concentrator: Concentrator,
    pub(crate) sockets: AccessSockets,
    pub(crate) kernel: Option<Kernel<Tables4>>,
    /// The other half, if there are servers for IPv6.
    pub(crate) ipv6: Option<Rc<RefCell<Device6>>>,
    pub(crate) server_socket: Arc<ServerSocket>,
    /// The addresses of each interface at the last check.
    found_links: Vec<Option<LinkAddresses>>,
    /// The system's numbers of the interfaces with clients. Messages from there cannot be from a
    /// server.
    pub(crate) access_interfaces: BTreeSet<u32>,
    /// The interfaces with clients that are VLANs.
    pub(crate) vlans: Vec<Vlan>,
    /// The addresses of the interfaces with clients.
    pub(crate) own: BTreeSet<Ipv4Addr>,
    /// True if the relay-id was made at this start. Then this device may have replaced another one,
    /// whose interfaces had the same names.
    pub(crate) is_new: bool,
    /// Wakes the timer task, because something is due earlier.
    pub(crate) earlier: Arc<Notify>,
    /// Ends the pauses between bulk leasequeries that failed.
    pub(crate) server_is_back: Rc<Notify>,
    querier: UdpQuerier,
    authenticator: Option<Authenticator>,
    /// The address to which servers answer leasequeries.
    pub(crate) giaddr: Ipv4Addr,
    asked: BTreeMap<QueryId, SubscriberAddress>,
    /// Commands that wait for the answers about an address.
    waiting: Vec<(SubscriberAddress, oneshot::Sender<Answers>)>,
    wakes_at: BootTime,
    pub(crate) servers: Vec<ServerHealth>,
    /// The reason why the kernel refuses changes. `None` if it accepts them.
    refused_by_kernel: Option<String>,
    /// True if a table that is needed could not be opened at the start.
    pub(crate) lacks_table: bool,
}

impl Device {
    /// Returns a concentrator without open interfaces.
    pub(crate) fn new(
        settings: Arc<ConcentratorSettings>,
        concentrator: Concentrator,
        sockets: AccessSockets,
        server_socket: Arc<ServerSocket>,
        authenticator: Option<Authenticator>,
    ) -> Device {
        let giaddr = Ipv4Addr::UNSPECIFIED;
        Device {
            querier: new_querier(&settings, giaddr, authenticator.clone()),
            authenticator,
            access_interfaces: BTreeSet::new(),
            vlans: Vec::new(),
            own: BTreeSet::new(),
            is_new: false,
            found_links: vec![None; settings.interfaces.len()],
            servers: settings.servers.iter().map(|server| ServerHealth::new(*server)).collect(),
            settings,
            concentrator,
            sockets,
            kernel: None,
            ipv6: None,
            server_socket,
            earlier: Arc::new(Notify::new()),
            server_is_back: Rc::default(),
            giaddr,
            asked: BTreeMap::new(),
            waiting: Vec::new(),
            wakes_at: BootTime::NEVER,
            refused_by_kernel: None,
            lacks_table: false,
        }
    }

    /// Handles an event. Its actions wait for [`Device::carry_out`], so that those of several
    /// events run together.
    pub(crate) fn take(&mut self, event: Event<'_, V4>) {
        self.concentrator.handle(boot_time(), event);
    }

    /// Handles an event and carries out its actions.
    pub(crate) fn handle(&mut self, event: Event<'_, V4>) {
        self.take(event);
        self.carry_out();
    }

    /// Records that a server has answered.
    pub(crate) fn record_answer(&mut self, source: SocketAddrV4) {
        let is_source = |health: &&mut ServerHealth| health.server.ip() == source.ip();
        if let Some(health) = self.servers.iter_mut().find(is_source)
            && health.answered(boot_time())
        {
            tracing::info!(event = "server_answers_again", server = %health.server);
        }
    }

    /// Reports servers that do not answer.
    pub(crate) fn check_servers(&mut self) {
        let now = boot_time();
        for health in &mut self.servers {
            if health.becomes_silent(now) {
                tracing::warn!(
                    event = "server_silent",
                    server = %health.server,
                    "{} has not responded for 10 s; existing subscribers stay online, but DHCP \
                     service now depends on the remaining servers",
                    health.server.ip()
                );
            }
            if health.begins_to_ignore_queries() {
                tracing::warn!(
                    event = "leasequeries_ignored",
                    server = %health.server,
                    "{} answers DHCP requests, but not leasequeries; configure that server to \
                     permit queries from {}. Otherwise, if the subscriber table is lost, \
                     subscribers will be blocked until their next DHCP exchange",
                    health.server.ip(),
                    self.giaddr
                );
            }
        }
    }

    /// Wakes the timer task if something is due earlier than before.
    fn plan_wake(&mut self) {
        let next = self.next_wake();
        if next < self.wakes_at {
            self.earlier.notify_one();
        }
        self.wakes_at = next;
    }

    /// Queries all servers. Returns false if too many queries are open.
    fn ask(&mut self, address: SubscriberAddress) -> bool {
        let vpn = self.concentrator.vpns.name(address.vpn);
        let query = query_about(address.ip, vpn);
        match self.querier.ask(querier_time(boot_time()), query) {
            Ok(id) => {
                self.asked.insert(id, address);
                true
            }
            Err(error) => {
                tracing::warn!(event = "leasequery_not_sent", address = %address.ip, %error);
                false
            }
        }
    }

    /// Queries all servers about an address for a command, whatever the table has.
    pub(crate) fn ask_for_command(
        &mut self,
        address: SubscriberAddress,
    ) -> oneshot::Receiver<Answers> {
        let (sender, answers) = oneshot::channel();
        // Dropping the sender tells the command that no query was sent.
        if self.ask(address) {
            self.waiting.push((address, sender));
        }
        self.plan_wake();
        answers
    }

    /// Sends the queries that are due, and handles the answers.
    fn poll_querier(&mut self) {
        let clocks = Clocks::now();
        while let Some(output) = self.querier.poll(querier_time(clocks.boot)) {
            if let QuerierOutput::Answer { server, answer, .. } = &output {
                let has_answered = !matches!(answer, ServerAnswer::Missing(_));
                self.servers[usize::from(server.0)].query_ended(clocks.boot, has_answered);
            }
            match output {
                QuerierOutput::Send { server, datagram } => {
                    self.server_socket.send(&datagram, server);
                }
                // One server that knows the client is enough to permit it.
                QuerierOutput::Answer {
                    query,
                    server,
                    answer: ServerAnswer::Known { record, .. },
                    ..
                } => {
                    let Some(&key) = self.asked.get(&query) else { continue };
                    let record = self.lease_record(server.0.into(), &record, key.vpn, clocks);
                    self.take(Event::Answer { key, records: record.into_iter().collect() });
                }
                QuerierOutput::Answer { answer: ServerAnswer::Unknown, .. } => {
                    self.take(Event::ServerAnswered);
                }
                QuerierOutput::Answer { .. } => {}
                QuerierOutput::Finished { id, answers, .. } => self.finished(id, answers, clocks),
            }
        }
    }

    fn finished(&mut self, id: QueryId, answers: Answers, clocks: Clocks) {
        let Some(address) = self.asked.remove(&id) else { return };
        let mut answer = JointAnswer { is_complete: true, ..JointAnswer::default() };
        for (server, one) in answers.iter().enumerate() {
            match one {
                ServerAnswer::Known { record, .. } => {
                    let lease = self.lease_record(server, record, address.vpn, clocks);
                    answer.managed_by.add(ServerSet::of(server));
                    answer.records.extend(lease);
                }
                ServerAnswer::Unknown => {}
                ServerAnswer::Missing(_) => answer.is_complete = false,
            }
        }
        self.take(Event::QueryEnded { key: address, answer });
        let waiting = std::mem::take(&mut self.waiting);
        for (asked, sender) in waiting {
            match asked == address {
                // The command may have ended already.
                true => drop(sender.send(answers.clone())),
                false => self.waiting.push((asked, sender)),
            }
        }
    }

    /// Handles the records of a bulk or active leasequery, and returns their addresses. `is_new` is
    /// true if this device has replaced another one, whose interfaces had the same names.
    pub(crate) fn records(
        &mut self,
        server: SocketAddrV4,
        records: &[Record],
        is_new: bool,
    ) -> Vec<SubscriberAddress> {
        let (server, clocks) = (self.settings.server_at(*server.ip()), Clocks::now());
        let relay_id = Some(self.concentrator.agent.relay_id()).filter(|_| !is_new);
        let records = records.iter().filter_map(|record| {
            let vpn = self.concentrator.vpns.of_option(record.option(OptionCode::VSS))?;
            lease_record(server, record, vpn, relay_id, clocks)
        });
        let records: Vec<ServerRecord> = records.collect();
        let addresses = records.iter().map(|record| record.address).collect();
        self.handle(Event::Records(records));
        addresses
    }

    /// Converts a record of the server at this position.
    pub(crate) fn lease_record(
        &self,
        server: usize,
        record: &Record,
        vpn: VpnIndex,
        clocks: Clocks,
    ) -> Option<ServerRecord> {
        let relay_id = Some(self.concentrator.agent.relay_id()).filter(|_| !self.is_new);
        lease_record(ServerSet::of(server), record, vpn, relay_id, clocks)
    }

    /// True if an interface has other addresses than at the last call.
    pub(crate) fn has_new_link(&mut self, interface: InterfaceIndex, link: &LinkAddresses) -> bool {
        let before = &mut self.found_links[usize::from(interface.0)];
        let is_new = before.as_ref() != Some(link);
        *before = Some(link.clone());
        is_new
    }

    /// Sets the addresses of the interfaces, also in the kernel's table.
    pub(crate) fn set_links(&mut self, links: Vec<(InterfaceIndex, LinkAddresses)>) {
        self.take(Event::LinksChanged(links));
        let settings = Arc::clone(&self.settings);
        // Answers to the address of a standby would reach the other machine.
        let links = settings.all_interfaces().map(|(index, _)| self.concentrator.agent.link(index));
        let mut gateways = links.filter(|link| !link.is_standby).filter_map(|link| link.gateway);
        let giaddr = settings.address.or(gateways.next()).unwrap_or(Ipv4Addr::UNSPECIFIED);
        drop(gateways);
        if giaddr != self.giaddr {
            self.giaddr = giaddr;
            self.querier = new_querier(&settings, giaddr, self.authenticator.clone());
            for address in std::mem::take(&mut self.asked).into_values() {
                self.take(Event::QueryEnded { key: address, answer: JointAnswer::default() });
            }
        }
        self.load_kernel();
        self.carry_out();
    }

    /// Gives the kernel the whole table.
    pub(crate) fn load_kernel(&mut self) {
        let mut networks: BTreeMap<VpnIndex, Vec<AttachedNetwork>> = BTreeMap::new();
        let dhcp_to = self.settings.servers.iter().map(|server| *server.ip()).collect();
        let mut relay: Vec<Ipv4Addr> = self.settings.address.into_iter().collect();
        for (interface, _) in self.settings.all_interfaces() {
            let link = self.concentrator.agent.link(interface);
            networks
                .entry(self.concentrator.vpns.of_interface(interface))
                .or_default()
                .extend(&link.networks);
            relay.extend(link.gateway);
        }
        for networks in networks.values_mut() {
            networks.sort_unstable();
            networks.dedup();
        }
        relay.sort_unstable();
        relay.dedup();
        let own: BTreeSet<Ipv4Addr> = self.own.iter().chain(&relay).copied().collect();
        let (own, vlans) = (Vec::from_iter(own), self.vlans.clone());
        let site = Site { networks, vlans, relay, own, dhcp_to };
        let all = V4::all_entries(&self.concentrator);
        self.send_to_kernel(Job::Load { site, all });
    }

    pub(crate) fn send_to_kernel(&self, job: Job<Tables4>) {
        if let Some(kernel) = &self.kernel {
            kernel.send(job);
        }
    }

    /// Handles a report of the thread for the kernel's table.
    pub(crate) fn take_kernel_notice(&mut self, notice: KernelNotice) {
        match notice {
            KernelNotice::Refused(reason) => {
                tracing::error!(
                    event = "guard_refused",
                    reason,
                    "all packets are permitted until the subscriber table can be loaded into the \
                     kernel"
                );
                self.refused_by_kernel = Some(reason);
            }
            KernelNotice::Retry => self.load_kernel(),
            KernelNotice::Loaded => {
                if self.refused_by_kernel.take().is_some() {
                    let who = if self.is_open() {
                        "the source guard is still permitting all packets"
                    } else {
                        "the source guard is filtering packets again"
                    };
                    tracing::info!(event = "guard_works_again", "{who}");
                }
            }
        }
    }

    /// Returns why the kernel does not filter. `None` if it does.
    pub(crate) fn kernel_fault(&self) -> Option<&str> {
        let lacks = "nftables was unavailable at startup; see the `guard_refused` event in the log";
        self.refused_by_kernel.as_deref().or(self.lacks_table.then_some(lacks))
    }

    /// True while all packets are permitted.
    pub(crate) fn is_open(&self) -> bool {
        self.kernel_fault().is_some() || self.concentrator.recovery.is_open()
    }

    fn set_open(&self, is_open: bool) {
        self.send_to_kernel(Job::SetOpen(is_open));
        match is_open {
            true => tracing::warn!(
                event = "guard_opened",
                "no server has responded since startup, and there was no saved subscriber table: \
                 all packets are permitted"
            ),
            // Nothing is filtered yet. `guard_works_again` follows when the kernel has the table.
            false if self.kernel_fault().is_some() => {}
            false => tracing::info!(
                event = "guard_closed",
                "a server has responded, so only traffic from subscribers with a lease is now \
                 permitted"
            ),
        }
    }

    fn log(&self, report: &Report<V4>) {
        match report {
            Report::Conflict { key: address, passes, refused } => tracing::warn!(
                event = "address_conflict",
                address = %address.ip,
                passes = %mac_text(passes),
                refused = %mac_text(refused),
                "two servers report different clients for {}; only the client that contacted a \
                 server most recently is allowed to use the address",
                address.ip
            ),
            Report::Family(LeaseMoved { address, hardware, from, to }) => tracing::info!(
                event = "lease_moved",
                address = %address.ip,
                mac = %mac_text(hardware),
                from = from.map(|from| &self.settings.interface(from).name[..]),
                to = self.settings.interface(*to).name,
                "a client has renewed its lease on a different interface"
            ),
            Report::Recovered { leases_len } => tracing::info!(
                event = "table_recovered",
                subscribers = leases_len,
                "recovered all of this relay agent's leases from a server"
            ),
        }
    }
}

impl Relay for Device {
    type Address = Ipv4Addr;

    fn sockets(&self) -> &AccessSockets {
        &self.sockets
    }

    fn take_packet(&mut self, interface: InterfaceIndex, sender: [u8; 6], packet: &[u8]) {
        links::take(self, interface, sender, packet);
    }

    fn take_from_server(&mut self, interface: u32, source: SocketAddr, octets: &[u8]) {
        let SocketAddr::V4(source) = source else { return };
        if self.access_interfaces.contains(&interface) {
            // Requests were read from the packet socket. A reply is from a subscriber that uses the
            // address of a server.
            if octets.first() == Some(&(Op::BootReply as u8)) {
                self.concentrator.counters.count(Err(RelayDropReason::UnknownServer));
            }
            return;
        }
        self.record_answer(source);
        if self.querier.open_len() > 0
            && let Ok(message) = Message::decode(octets)
        {
            let clocks = Clocks::now();
            let now = querier_time(clocks.boot);
            let received = self.querier.receive(now, clocks.unix, source, &message);
            if received != server_requestor::ReceivedReply::NotForQuerier {
                return;
            }
        }
        self.take(Event::ServerMessage { source: *source.ip(), octets });
    }

    fn carry_out(&mut self) {
        let (mut to_servers, mut not_asked) = (Vec::new(), Vec::new());
        // A reply behind a change of the kernel's table waits for the kernel.
        let changes = V4::take_changes(&mut self.concentrator);
        let mut held =
            (self.kernel.is_some() && !changes.is_empty()).then_some((changes, Vec::new()));
        for action in self.concentrator.take_actions() {
            match action {
                Action::SendToServers(octets) => to_servers.push(octets),
                Action::SendToClient(reply) => match &mut held {
                    Some((_, replies)) => replies.push(reply),
                    None => self.sockets.send(reply.to, &reply.octets),
                },
                Action::LoadGuard => self.load_kernel(),
                Action::SetOpen(is_open) => self.set_open(is_open),
                Action::Ask(address) if !self.ask(address) => not_asked.push(address),
                Action::Ask(_) => {}
                Action::RestartQueries => {
                    self.querier =
                        new_querier(&self.settings, self.giaddr, self.authenticator.clone());
                    self.asked.clear();
                    self.waiting.clear();
                    self.server_is_back.notify_waiters();
                }
                Action::Report(report) => self.log(&report),
            }
        }
        if let Some((changes, replies)) = held {
            self.send_to_kernel(Job::Change { changes, replies });
        }
        if !to_servers.is_empty() {
            let now = boot_time();
            self.servers.iter_mut().for_each(|health| health.asked(now));
        }
        let messages = to_servers.iter().map(Vec::as_slice);
        for _ in 0..self.server_socket.send_to_all(messages, &self.settings.servers) {
            self.concentrator.counters.count(Err(RelayDropReason::NotSent));
        }
        for address in not_asked {
            // Without this event, the query would stay open, and block all later ones.
            self.take(Event::QueryEnded { key: address, answer: JointAnswer::default() });
        }
        self.plan_wake();
    }

    fn next_wake(&self) -> BootTime {
        let querier = self.querier.next_poll();
        let querier = querier.map(|at| BootTime(i64::try_from(at.as_millis()).unwrap_or(i64::MAX)));
        [self.concentrator.next_wake(), querier]
            .into_iter()
            .flatten()
            .min()
            .unwrap_or(BootTime::NEVER)
    }

    fn wake(&mut self) {
        self.take(Event::Timer);
        self.carry_out();
        self.poll_querier();
        self.carry_out();
    }
}

/// Returns the query about an address in the VPN of this name.
// [L-11] The query is by address, which costs a server least.
fn query_about(ip: Ipv4Addr, vpn: Option<&str>) -> Query {
    Query { vpn: query_vpn(vpn), ..Query::from(QueryKey::Address(ip)) }
}

pub(crate) fn query_vpn(name: Option<&str>) -> QueryVpn {
    name.map_or(QueryVpn::Global, |name| QueryVpn::Name(name.as_bytes().to_vec()))
}

/// The most datagrams to each server in a second. All subscribers may be queried one by one.
pub(crate) const QUERIES_PER_SECOND_MAX: u32 = 1000;
/// The time until a server counts as silent for a query. With `COMPARE_EVERY`, it is less than a
/// minute.
pub(crate) const SILENT_AFTER: Duration = Duration::from_secs(12);

fn new_querier(
    settings: &ConcentratorSettings,
    giaddr: Ipv4Addr,
    authenticator: Option<Authenticator>,
) -> UdpQuerier {
    let format = QueryFormat {
        dialect: settings.leasequery.dialect,
        giaddr,
        answer_to_source_port: settings.source_port.is_some(),
        ..QueryFormat::default()
    };
    let servers = settings.servers.iter().map(|address| UdpServer { address: *address, format });
    let servers: Vec<UdpServer> = servers.collect();
    let limits = QuerierSettings {
        rate_max: QUERIES_PER_SECOND_MAX,
        timeout: SILENT_AFTER,
        authenticator,
        ..QuerierSettings::default()
    };
    UdpQuerier::new(&servers, limits, Draw::random())
}

pub(crate) fn querier_time(now: BootTime) -> Duration {
    Duration::from_millis(now.0.try_into().unwrap_or(0))
}

/// Returns an Ethernet address or a DUID in the usual notation.
pub(crate) fn mac_text(octets: &[u8]) -> String {
    let mut text = String::with_capacity(3 * octets.len());
    for octet in octets {
        // Writing to a `String` cannot fail.
        let _ = write!(text, "{octet:02x}:");
    }
    text.pop();
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    // proves [L-11]
    #[test]
    fn servers_are_asked_by_address() {
        let ip = Ipv4Addr::new(10, 9, 0, 7);
        assert_eq!(query_about(ip, None), Query::from(QueryKey::Address(ip)));
        assert_eq!(query_about(ip, Some("red")).vpn, QueryVpn::Name(b"red".to_vec()));
    }
}
