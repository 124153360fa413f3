//! Queries over UDP. All servers share one socket, because answers come to one port.
//!
//! `querier` decides when a query is sent, and which replies count.

use super::answer::ServerIndex;
use super::authentication::Authenticator;
use super::draw::Draw;
use super::error::{RequestorError, Unaskable};
use super::event::{QueryEvent, ServerReport, Sink};
use super::protocol::Protocol;
use super::querier::{
    IgnoredReply, OPEN_QUERIES_MAX, QuerierOutput, QuerierSettings, QueryId, ReceivedReply,
    UdpQuerier, UdpServer,
};
use super::query::QueryMode;
use super::transactions::QueryOutcome;
use super::unix_seconds::UnixSeconds;
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::time::Instant;

/// Settings for UDP.
#[derive(Clone, Debug)]
pub struct UdpSettings {
    /// The requestor's address. By default the source address of the route to each server. With
    /// zero, servers answer to the source of the query.
    pub giaddr: Option<Ipv4Addr>,
    /// The port from which queries are sent and on which answers arrive. By default 67, or any port
    /// if giaddr is zero. For DHCPv6 it is 546, or any port if that one cannot be used.
    pub port: Option<u16>,
    /// A query without an answer is given up after this time.
    pub deadline: Duration,
    /// Also queries the other addresses of a client that an answer lists (RFC 4388 section 6.4.2).
    /// For DHCPv6 these are the client's links (RFC 5007 section 4.3.3).
    pub follow_associated: bool,
    /// Authenticates the queries, and checks the answers (RFC 3118).
    pub authenticator: Option<Authenticator>,
}

impl Default for UdpSettings {
    fn default() -> UdpSettings {
        UdpSettings {
            giaddr: None,
            port: None,
            deadline: Duration::from_secs(60),
            follow_associated: true,
            authenticator: None,
        }
    }
}

/// A run over UDP.
pub(super) struct UdpTask<'a, F: Protocol> {
    /// The servers, with their positions in the plan.
    pub(super) servers: Vec<(ServerIndex, F::Server)>,
    pub(super) queries: &'a [F::Query],
    pub(super) format: F,
    pub(super) settings: &'a UdpSettings,
    pub(super) clock: fn() -> UnixSeconds,
    pub(super) draw: Draw,
    pub(super) sink: Sink<F::Record>,
}

/// Sends every query to every server, and waits for the answers. Returns the reports in the order
/// of the servers.
///
/// # Errors
/// There is no socket, or the dialect of no server has this query. Errors of single servers are in
/// their reports.
pub(super) async fn ask<F: Protocol>(
    task: UdpTask<'_, F>,
) -> Result<Vec<ServerReport>, RequestorError> {
    let UdpTask { queries, settings, .. } = task;
    let addresses = task.servers.iter().map(|(_, address)| *address).collect();
    let (servers, socket) = task.format.open_udp(addresses, queries, settings).await?;
    let new_report = |server: &UdpServer<F>| {
        ServerReport::new(server.address.into(), QueryMode::Udp, queries.len())
    };
    let querier_settings = QuerierSettings {
        timeout: settings.deadline,
        authenticator: settings.authenticator.clone(),
        ..QuerierSettings::default()
    };
    let mut run = Run {
        socket,
        reports: servers.iter().map(new_report).collect(),
        querier: UdpQuerier::new(&servers, querier_settings, task.draw.clone()),
        open: BTreeMap::new(),
        waiting: queries.iter().cloned().enumerate().map(|(index, q)| (Some(index), q)).collect(),
        listed: F::Listed::default(),
        started: Instant::now(),
        task: &task,
    };
    run.go().await?;
    Ok(run.reports)
}

struct Run<'a, F: Protocol> {
    task: &'a UdpTask<'a, F>,
    socket: UdpSocket,
    querier: UdpQuerier<F>,
    reports: Vec<ServerReport>,
    /// Queries without all answers. Those without an index are about addresses that an answer
    /// listed.
    open: BTreeMap<QueryId, (Option<usize>, F::Query)>,
    waiting: VecDeque<(Option<usize>, F::Query)>,
    listed: F::Listed,
    started: Instant,
}

impl<F: Protocol> Run<'_, F> {
    async fn go(&mut self) -> Result<(), Unaskable> {
        let mut datagram = vec![0; server_wire::MESSAGE_LEN_MAX];
        loop {
            while self.querier.open_len() < OPEN_QUERIES_MAX
                && let Some((index, query)) = self.waiting.pop_front()
            {
                let id = self.querier.ask(self.started.elapsed(), query.clone())?;
                self.open.insert(id, (index, query));
            }
            while let Some(output) = self.querier.poll(self.started.elapsed()) {
                self.handle(output).await;
            }
            if !self.waiting.is_empty() {
                continue;
            }
            let Some(next) = self.querier.next_poll() else { return Ok(()) };
            tokio::select! {
                // An answer that has arrived counts before a timeout.
                biased;
                received = self.socket.recv_from(&mut datagram) => {
                    // These errors are about datagrams that were sent earlier. The repetitions are
                    // enough for those.
                    if let Ok((len, from)) = received {
                        self.receive(from, &datagram[..len]);
                    }
                }
                () = tokio::time::sleep_until(self.started + next) => {}
            }
        }
    }

    async fn handle(&mut self, output: QuerierOutput<F>) {
        match output {
            QuerierOutput::Send { server, datagram } => {
                let server: SocketAddr = server.into();
                if let Err(source) = self.socket.send_to(&datagram, server).await {
                    self.give_up(server, source);
                }
            }
            QuerierOutput::Answer { query, server, answer } => {
                self.take(query, server, answer).await;
            }
            QuerierOutput::Finished { id, .. } => drop(self.open.remove(&id)),
        }
    }

    /// Ends all queries to a server to which no datagram can be sent.
    fn give_up(&mut self, server: SocketAddr, source: io::Error) {
        let Some(index) = self.reports.iter().position(|report| report.server == server) else {
            return;
        };
        self.reports[index].error.get_or_insert(RequestorError::Send { server, source });
        self.querier.give_up(ServerIndex(index as u16));
    }

    fn receive(&mut self, from: SocketAddr, datagram: &[u8]) {
        let received = (self.task.clock)();
        let reply = self.querier.receive_datagram(self.started.elapsed(), received, from, datagram);
        let mut reports = self.reports.iter_mut();
        if reply == ReceivedReply::Ignored(IgnoredReply::OtherSubject)
            && let Some(report) = reports.find(|report| report.server.ip() == from.ip())
        {
            report.ignored_count += 1;
        }
    }

    async fn take(&mut self, query: QueryId, server: ServerIndex, answer: F::Answer) {
        let Some((index, query)) = self.open.get(&query) else { return };
        let (index, place) = (*index, usize::from(server.0));
        let settings = self.task.settings;
        let sender = self.task.servers[place].0;
        let found = match F::findings(answer, query, sender, settings, &mut self.listed) {
            Ok(found) => found,
            Err(ignored) => return self.reports[place].miss(ignored, settings.deadline.as_secs()),
        };
        self.waiting.extend(found.further.into_iter().map(|query| (None, query)));
        if !found.records.is_empty() {
            // If nobody receives events any more, the run is over.
            let _ = self.task.sink.send(QueryEvent::Records(found.records)).await;
        }
        let report = &mut self.reports[place];
        match (index, found.outcome) {
            (Some(index), outcome) => report.outcomes[index] = Some(outcome),
            // The client's leases on another link are missing.
            (None, QueryOutcome::Refused(status)) => {
                report
                    .error
                    .get_or_insert(RequestorError::Refused { server: report.server, status });
            }
            (None, _) => {}
        }
    }
}

impl ServerReport {
    /// Records that an answer is missing.
    fn miss(&mut self, ignored: Option<IgnoredReply>, seconds: u64) {
        let server = self.server;
        let has_answered = self.outcomes.iter().any(Option::is_some);
        self.error.get_or_insert(match ignored {
            Some(IgnoredReply::Unproven) => RequestorError::Unproven { server },
            Some(IgnoredReply::OtherVpn) => RequestorError::OtherVpn { server },
            Some(IgnoredReply::OtherSubject) => RequestorError::OtherSubject { server },
            _ if has_answered => RequestorError::Deadline { server, seconds },
            _ => RequestorError::Silent { server, seconds },
        });
    }
}

#[cfg(test)]
#[path = "udp_tests.rs"]
mod tests;
