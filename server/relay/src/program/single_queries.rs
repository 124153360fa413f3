//! Leasequeries about single addresses, over UDP.

use crate::boot_time::BootTime;
use crate::program::clock::{Clocks, boot_time};
use crate::program::device::{Device, Relaying};
use crate::program::querying::{Answer, Origin, Querying};
use crate::settings::ServerSet;
use crate::tracking::{Event, JointAnswer, Tracker};
use server_requestor::{
    Authenticator, Draw, QuerierOutput, QuerierSettings, QueryId, ReceivedReply, ServerIndex,
    UdpQuerier, UdpServer,
};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::sync::oneshot;

/// The most datagrams to each server in a second. All subscribers may be queried one by one.
const QUERIES_PER_SECOND_MAX: u32 = 1000;
/// The time until a server counts as silent for a query. With `COMPARE_EVERY`, it is less than a
/// minute.
const SILENT_AFTER: Duration = Duration::from_secs(12);

/// The cause of a query.
pub(crate) enum Asker<F: Querying> {
    Tracker,
    /// A command, which gets the answers of all servers in the order of relay.toml.
    Command(oneshot::Sender<Vec<Answer<F>>>),
    /// A test of whether the servers run. Its answers do not change the table.
    Probe,
}

/// The open queries.
pub(crate) struct SingleQueries<F: Querying> {
    querier: UdpQuerier<F::Format>,
    format: F::Format,
    authenticator: Option<Authenticator>,
    open: BTreeMap<QueryId, (F::Key, Asker<F>)>,
}

impl<F: Querying> SingleQueries<F> {
    pub(crate) fn new(tracker: &Tracker<F>, authenticator: Option<Authenticator>) -> Self {
        let format = F::udp_format(tracker);
        let server = |&address| UdpServer { address, format: format.clone() };
        let servers: Vec<_> = F::servers(&tracker.settings).iter().map(server).collect();
        let limits = QuerierSettings {
            rate_max: QUERIES_PER_SECOND_MAX,
            timeout: SILENT_AFTER,
            authenticator: authenticator.clone(),
            ..QuerierSettings::default()
        };
        let querier = UdpQuerier::new(&servers, limits, Draw::random());
        SingleQueries { querier, format, authenticator, open: BTreeMap::new() }
    }

    /// Returns true if the datagram is a reply to a leasequery, while any is open.
    pub(crate) fn receive(&mut self, source: SocketAddr, octets: &[u8]) -> bool {
        if self.open.is_empty() {
            return false;
        }
        let Clocks { boot, unix } = Clocks::now();
        self.querier.receive_datagram(querier_time(boot), unix, source, octets)
            != ReceivedReply::NotForQuerier
    }

    pub(crate) fn next_poll(&self) -> Option<BootTime> {
        self.querier.next_poll().map(|at| BootTime(0).plus(at))
    }

    pub(crate) fn requestor(&self) -> String {
        F::requestor(&self.format)
    }
}

impl<F: Relaying> Device<F> {
    /// Queries all servers.
    pub(crate) fn ask(&mut self, key: F::Key, asker: Asker<F>) {
        self.mark_selective_servers();
        let query = F::single_query(&self.tracker, key);
        match self.queries.querier.ask(querier_time(boot_time()), query) {
            Ok(id) => drop(self.queries.open.insert(id, (key, asker))),
            Err(error) => {
                tracing::warn!(event = "leasequery_not_sent", address = %key, %error);
                if matches!(asker, Asker::Tracker) {
                    // Otherwise the query would stay open, and block all later ones.
                    self.take(Event::QueryEnded { key, answer: JointAnswer::default() });
                }
            }
        }
    }

    /// Keeps the queries flowing to servers that reply only about the leases that they have.
    pub(crate) fn mark_selective_servers(&mut self) {
        let now = boot_time();
        for (index, health) in (0..).zip(&self.servers) {
            if health.is_selective(now) {
                self.queries.querier.mark_selective(querier_time(now), ServerIndex(index));
            }
        }
    }

    /// Queries all servers, whatever the table has. The channel closes if no query was sent.
    pub(crate) fn ask_for_command(&mut self, key: F::Key) -> oneshot::Receiver<Vec<Answer<F>>> {
        let (sender, answers) = oneshot::channel();
        self.ask(key, Asker::Command(sender));
        self.carry_out();
        answers
    }

    /// Ends the pauses for silent servers, and the queries that the tracker has forgotten.
    pub(crate) fn restart_queries(&mut self) {
        self.queries.open.retain(|_, (_, asker)| matches!(asker, Asker::Command(_)));
        self.replace_querier();
    }

    /// Repeats the open queries if the address for their replies has changed.
    pub(crate) fn follow_reply_address(&mut self) {
        if self.queries.format != F::udp_format(&self.tracker) {
            self.replace_querier();
        }
    }

    fn replace_querier(&mut self) {
        let new = SingleQueries::new(&self.tracker, self.queries.authenticator.take());
        for (key, asker) in std::mem::replace(&mut self.queries, new).open.into_values() {
            self.ask(key, asker);
        }
    }

    /// Sends the queries that are due, and handles the answers.
    pub(crate) fn poll_queries(&mut self) {
        let now = querier_time(boot_time());
        while let Some(output) = self.queries.querier.poll(now) {
            match output {
                QuerierOutput::Send { server, datagram } => {
                    let source = self.sources.get(boot_time(), server.into());
                    self.sockets.servers.send(&datagram, (source, server.into()));
                }
                QuerierOutput::Answer { query, server, answer } => {
                    self.take_answer(query, server.0.into(), &answer)
                }
                QuerierOutput::Finished { id, answers, .. } => self.finish(id, answers),
            }
        }
    }

    fn take_answer(&mut self, id: QueryId, server: usize, answer: &Answer<F>) {
        let is_inconclusive = F::is_inconclusive(answer);
        let has_answered = is_inconclusive || F::records_in(answer).is_some();
        self.servers[server].query_ended(boot_time(), has_answered);
        match self.queries.open.get(&id) {
            _ if !has_answered => self.mark_selective_servers(),
            _ if is_inconclusive => self.take(Event::ServerAnswered),
            None | Some((_, Asker::Probe)) => self.take(Event::ServerAnswered),
            Some(&(key, _)) => {
                self.take(Event::Answer { key, records: self.records_of(server, key, answer) })
            }
        }
    }

    fn finish(&mut self, id: QueryId, answers: Vec<Answer<F>>) {
        let Some((key, asker)) = self.queries.open.remove(&id) else { return };
        let mut joint = JointAnswer { is_complete: true, ..JointAnswer::default() };
        for (server, answer) in answers.iter().enumerate() {
            joint.is_complete &= F::records_in(answer).is_some();
            joint.records.extend(self.records_of(server, key, answer));
            if F::is_authoritative(answer) {
                joint.managed_by.add(ServerSet::of(server));
            }
        }
        match asker {
            Asker::Probe => return,
            Asker::Tracker => {}
            // The command may have ended already.
            Asker::Command(sender) => drop(sender.send(answers)),
        }
        self.take(Event::QueryEnded { key, answer: joint });
    }

    fn records_of(&self, server: usize, key: F::Key, answer: &Answer<F>) -> Vec<F::Record> {
        // A known lease with another Relay-ID may have moved to a router with the same interface names.
        let may_be_inherited = self.is_new && !self.tracker.has_certain_lease(key);
        let origin = Origin { server, asked: Some(key), may_be_inherited };
        F::convert(&self.tracker, origin, F::records_in(answer).unwrap_or_default())
    }
}

fn querier_time(now: BootTime) -> Duration {
    Duration::from_millis(now.0.try_into().unwrap_or(0))
}
