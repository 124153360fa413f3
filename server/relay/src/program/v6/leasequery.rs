//! The leasequeries to DHCPv6 servers: single ones over UDP, and the plans for those over TCP.

use super::device::Device6;
use crate::boot_time::BootTime;
use crate::program::clock::{Clocks, boot_time};
use crate::program::device::{QUERIES_PER_SECOND_MAX, SILENT_AFTER, querier_time, query_vpn};
use crate::program::leasequery::{Progress, Requestor, Scope};
use crate::program::tasks::Relay;
use crate::settings::ServerSet;
use crate::tracking::{Event, Family, JointAnswer};
use crate::v6::answers::{Location, ServerRecord6};
use crate::v6::concentrator::V6;
use crate::v6::leases::VpnPrefix;
use server_guard::Ipv6Prefix;
use server_requestor::{
    Draw, Plan6, QuerierOutput, QuerierSettings, Query6, QueryFormat6, QueryId, QueryKey6,
    QueryMode, QueryVpn, Record6, ServerAnswer6, UdpQuerier6, UdpServer,
};
use std::collections::{BTreeMap, HashSet};
use std::net::{SocketAddr, SocketAddrV6};
use std::rc::Rc;
use tokio::sync::{Notify, oneshot};

/// A new device with more links asks for all leases of a server, instead of those of each link.
const LINK_QUERIES_MAX: usize = 64;

/// The recipient of the answers to a query.
enum Asker {
    Table(VpnPrefix),
    Command(oneshot::Sender<Vec<ServerAnswer6>>),
}

/// The open queries over UDP.
pub(super) struct SingleQueries {
    querier: UdpQuerier6,
    open: BTreeMap<QueryId, Asker>,
}

impl SingleQueries {
    pub(super) fn new(servers: &[SocketAddrV6], duid: &[u8]) -> SingleQueries {
        let server = |&address| UdpServer { address, format: QueryFormat6 { duid: duid.to_vec() } };
        let servers: Vec<_> = servers.iter().map(server).collect();
        let limits = QuerierSettings {
            rate_max: QUERIES_PER_SECOND_MAX,
            timeout: SILENT_AFTER,
            ..QuerierSettings::default()
        };
        SingleQueries {
            querier: UdpQuerier6::new(&servers, limits, Draw::random()),
            open: BTreeMap::new(),
        }
    }

    pub(super) fn receive(&mut self, source: SocketAddr, octets: &[u8]) {
        let clocks = Clocks::now();
        self.querier.receive_datagram(querier_time(clocks.boot), clocks.unix, source, octets);
    }

    pub(super) fn next_poll(&self) -> Option<BootTime> {
        self.querier.next_poll().map(|at| BootTime(0).plus(at))
    }
}

impl Device6 {
    /// Queries all servers. Returns false if too many queries are open.
    fn begin_query(&mut self, key: VpnPrefix, asker: Asker) -> bool {
        let (address, vpn) =
            (key.prefix.address(), query_vpn(self.concentrator.vpns.name(key.vpn)));
        let query = Query6 { vpn, ..Query6::from(QueryKey6::Address(address)) };
        match self.queries.querier.ask(querier_time(boot_time()), query) {
            Ok(id) => {
                self.queries.open.insert(id, asker);
                true
            }
            Err(error) => {
                tracing::warn!(event = "leasequery_not_sent", %address, %error);
                false
            }
        }
    }

    pub(super) fn ask(&mut self, key: VpnPrefix) {
        if !self.begin_query(key, Asker::Table(key)) {
            self.concentrator
                .handle(boot_time(), Event::QueryEnded { key, answer: JointAnswer::default() });
        }
    }

    /// Queries all servers without changing the table. The channel closes if no query was sent.
    pub(super) fn ask_for_command(
        &mut self,
        key: VpnPrefix,
    ) -> oneshot::Receiver<Vec<ServerAnswer6>> {
        let (sender, answers) = oneshot::channel();
        self.begin_query(key, Asker::Command(sender));
        self.carry_out();
        answers
    }

    /// Queries an address that no client has. Any answer shows that a server runs.
    pub(super) fn probe(&mut self) {
        if let Some(key) = V6::probe_key(&self.concentrator) {
            drop(self.ask_for_command(key));
        }
    }

    /// Sends the queries that are due, and handles the answers.
    pub(super) fn poll_querier(&mut self) {
        let clocks = Clocks::now();
        while let Some(output) = self.queries.querier.poll(querier_time(clocks.boot)) {
            match output {
                QuerierOutput::Send { server, datagram } => {
                    self.server_socket.send(&datagram, server)
                }
                QuerierOutput::Answer { query, server, answer } => {
                    let (server, records) = (usize::from(server.0), records_in(&answer));
                    self.servers[server].query_ended(clocks.boot, records.is_some());
                    // One server that knows the client is enough for its route.
                    match (records, self.queries.open.get(&query)) {
                        (Some(records), Some(&Asker::Table(key))) => {
                            let records = self.convert(server, records, clocks);
                            self.concentrator.handle(clocks.boot, Event::Answer { key, records });
                        }
                        (Some(_), _) => self.concentrator.recovery.server_answered(clocks.boot),
                        (None, _) => {}
                    }
                }
                QuerierOutput::Finished { id, answers, .. } => {
                    match self.queries.open.remove(&id) {
                        Some(Asker::Table(key)) => self.finished(key, &answers, clocks),
                        // The command may have ended already.
                        Some(Asker::Command(sender)) => drop(sender.send(answers)),
                        None => {}
                    }
                }
            }
        }
    }

    fn finished(&mut self, key: VpnPrefix, answers: &[ServerAnswer6], clocks: Clocks) {
        let (mut all, mut managed_by) = (Vec::new(), ServerSet::default());
        for (server, answer) in answers.iter().enumerate() {
            if let Some(records) = records_in(answer) {
                if !matches!(answer, ServerAnswer6::NotConfigured) {
                    managed_by.add(ServerSet::of(server));
                }
                all.extend(self.convert(server, records, clocks));
            }
        }
        let is_complete = answers.iter().all(|answer| records_in(answer).is_some());
        let answer = JointAnswer { records: all, managed_by, is_complete };
        self.concentrator.handle(clocks.boot, Event::QueryEnded { key, answer });
    }

    /// Converts the records of the server at this position. Those of other VPNs are left out.
    fn convert(&self, server: usize, records: &[Record6], clocks: Clocks) -> Vec<ServerRecord6> {
        let vpns = &self.concentrator.vpns;
        let convert = |record: &Record6| {
            let (vpn, layers) = (vpns.of_option(record.vss())?, record.relays());
            let location = self.concentrator.locate(vpn, &layers);
            Some(ServerRecord6 {
                server: ServerSet::of(server),
                key: VpnPrefix { vpn, prefix: Ipv6Prefix::new(record.address, record.len) },
                duid: record.duid().into(),
                location,
                ends: record.expires.map(|ends| clocks.boot_time_of(ends)),
                last_transaction: clocks.boot_time_of(record.last_transaction),
            })
        };
        records.iter().filter_map(convert).collect()
    }

    /// Returns a query for each link that has a prefix of its own.
    fn link_queries(&self) -> Vec<Query6> {
        let (vpns, agent) = (&self.concentrator.vpns, &self.concentrator.agent);
        let query = |(interface, _)| {
            let link = agent
                .link_address(interface)
                .filter(|it| agent.link(interface).has_on_link((*it).into()))?;
            let vpn = query_vpn(vpns.name(vpns.of_interface(interface)));
            Some(Query6 { link, vpn, ..Query6::from(QueryKey6::Link) })
        };
        self.settings.all_interfaces().filter_map(query).collect()
    }
}

/// Returns the leases in an answer. `None` if it does not say whether there are any.
fn records_in(answer: &ServerAnswer6) -> Option<&[Record6]> {
    match answer {
        ServerAnswer6::Known(records) => Some(records),
        ServerAnswer6::Unknown | ServerAnswer6::NotConfigured => Some(&[]),
        ServerAnswer6::Links(_) | ServerAnswer6::Refused(_) | ServerAnswer6::Missing(_) => None,
    }
}

impl Requestor<QueryFormat6> for Device6 {
    type Key = VpnPrefix;

    fn plans(&self, mut server: SocketAddrV6, scope: Scope) -> Vec<Plan6> {
        server.set_port(self.settings.leasequery.tcp_port6);
        let duid = &self.concentrator.agent.relay_id;
        let plan = |mode, query| {
            Plan6::with_format(mode, &[server], vec![query], QueryFormat6 { duid: duid.clone() })
        };
        let vpn =
            if self.concentrator.vpns.all().count() > 1 { QueryVpn::All } else { QueryVpn::Global };
        let everything = Query6 { vpn, ..Query6::from(QueryKey6::Link) };
        // A server closes the connection if it does not know a link, so each has its own.
        let by_link = || match self.link_queries() {
            links if links.len() > LINK_QUERIES_MAX => vec![everything.clone()],
            links => links,
        };
        let own = Query6 { key: QueryKey6::RelayId(duid.clone()), ..everything.clone() };
        let queries = match (scope, self.is_new) {
            // A prefix that moves to another relay agent must lose its route here.
            (Scope::Changes, _) => return vec![plan(QueryMode::Active, everything)],
            (Scope::Own, true) => [vec![own], by_link()].concat(),
            (Scope::Own, false) => vec![own],
            (Scope::Predecessor, true) => Vec::new(),
            // A lease that a redundant relay agent relayed last has that agent's Relay-ID.
            (Scope::Predecessor, false) => by_link(),
        };
        queries.into_iter().map(|query| plan(QueryMode::Bulk, query)).collect()
    }

    fn take_records(
        &mut self,
        server: SocketAddrV6,
        scope: Scope,
        records: &[Record6],
    ) -> Vec<VpnPrefix> {
        if scope != Scope::Changes {
            self.record_answer(server);
        }
        let (position, clocks) = (self.concentrator.server_at(*server.ip()), Clocks::now());
        let records = self.convert(position.unwrap_or_default(), records, clocks);
        let here = records.iter().filter(|it| it.location != Location::Elsewhere);
        let keys = here.map(|it| it.key).collect();
        self.concentrator.handle(clocks.boot, Event::Records(records));
        self.carry_out();
        keys
    }

    fn progress(&mut self, progress: Progress<VpnPrefix>) {
        let event = match progress {
            Progress::AllRecordsReceived => Event::AllRecordsReceived,
            Progress::NamedBySome(keys) => Event::NamedBySome(keys),
            Progress::NoBulkLeasequery => Event::NoBulkLeasequery,
            Progress::Followed(is_followed) => Event::Followed(is_followed),
        };
        self.concentrator.handle(boot_time(), event);
        self.carry_out();
    }

    fn missing(
        &self,
        named: &HashSet<VpnPrefix>,
        (at, before): &(BootTime, HashSet<VpnPrefix>),
    ) -> Vec<VpnPrefix> {
        self.concentrator.missing(named, before, *at)
    }

    fn ask_again(&self) -> Rc<Notify> {
        Rc::clone(&self.ask_again)
    }
}
