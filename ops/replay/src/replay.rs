//! Runs a capture through the simulated server.

use crate::capture::{Capture, CaptureError, Datagram};
use crate::cause::{Cause, Difference};
use crate::coverage::Coverage;
use crate::dependence::Dependence;
use crate::exchanges::{Exchange, Exchanges};
use crate::findings::{ClientId, Findings};
use crate::ledger::{Database, Ledger};
use crate::limits::LISTED_SERVERS_MAX;
use crate::links::Links;
use crate::report::{Example, LeaseCounts, OldServer, Report, Verdict, time_text};
use crate::server::Server;
use crate::silences::Silences;
use replication_ledger::{LedgerTable, Refusal, Settings, Timestamp};
use std::collections::BTreeMap;
use std::io::Read;
use std::net::IpAddr;

/// What member.toml and the machine would say about directly attached clients.
#[derive(Clone, Debug, Default)]
pub struct Attachment {
    /// The server's addresses on their link, for when the capture does not reveal it.
    pub addresses: Vec<IpAddr>,
    /// True if switches add option 82 to their messages.
    pub trusts_option_82: bool,
}

/// A simulated server, and the differences that it has shown so far.
pub struct Replay<T> {
    pub(crate) server: Server<T>,
    pub(crate) attachment: Attachment,
    pub(crate) links4: Links,
    pub(crate) links6: Links,
    pub(crate) findings: Findings,
    pub(crate) silences: Silences,
    pub(crate) coverage: Coverage,
    pub(crate) hosts: u64,
    pub(crate) leases: LeaseCounts,
    /// It is known once the replay runs.
    pub(crate) dependence: Dependence,
    replies_by_server: BTreeMap<IpAddr, u64>,
}

impl<T: LedgerTable> Replay<T> {
    /// Creates a server whose clock shows the start of the capture. `settings.source` must be set if
    /// hosts use options that the configuration defines.
    ///
    /// # Errors
    /// The reason why a cluster would refuse the configuration.
    pub fn new(
        database: Database<T>,
        settings: Settings,
        attachment: Attachment,
        capture: &Capture<impl Read>,
    ) -> Result<Self, Refusal> {
        Ok(Replay {
            server: Server::new(Ledger::new(database, settings, capture.start)?),
            attachment,
            links4: Links::default(),
            links6: Links::default(),
            findings: Findings::default(),
            silences: Silences::default(),
            coverage: Coverage::default(),
            hosts: 0,
            leases: LeaseCounts::default(),
            dependence: Dependence::default(),
            replies_by_server: BTreeMap::new(),
        })
    }

    /// Compares all exchanges of the capture.
    ///
    /// # Errors
    /// The capture is unreadable or damaged. A file that merely ends early is not an error.
    pub fn run(mut self, mut capture: Capture<impl Read>) -> Result<Report, CaptureError> {
        let ledger = &self.server.ledger;
        self.dependence = Dependence::of(ledger.settings(), ledger.table.hosts());
        let mut exchanges = Exchanges::default();
        loop {
            let datagram = capture.next_datagram()?;
            let now = datagram.as_ref().map_or(Timestamp::NEVER, |datagram| datagram.time);
            while let Some(exchange) = exchanges.next_due(now, &mut capture.skipped) {
                self.compare(&exchange);
            }
            let Some(datagram) = datagram else { break };
            if let Err(skip) = exchanges.add(datagram) {
                capture.skipped.add(skip);
            }
        }
        self.silences.finish(capture.skipped.may_hide_replies(), &mut self.findings);
        let (totals, groups) = self.findings.finish();
        let (skipped, servers) = (capture.skipped.list(), self.replies_by_server.into_iter());
        Ok(Report {
            verdict: Verdict::of(&totals, &groups, &skipped, &self.leases),
            packets: capture.packets,
            start: time_text(capture.start),
            end: time_text(capture.time),
            old_servers: servers.map(|(address, replies)| OldServer { address, replies }).collect(),
            hosts: self.hosts,
            leases: self.leases,
            totals,
            groups,
            skipped,
            unchecked_subnets: self.coverage.unchecked_subnets(self.server.ledger.settings()),
        })
    }

    fn compare(&mut self, exchange: &Exchange) {
        self.findings.totals.requests += 1;
        if let Some(server) = exchange.reply.as_ref().map(|reply| reply.source.ip())
            && (self.replies_by_server.len() < LISTED_SERVERS_MAX
                || self.replies_by_server.contains_key(&server))
        {
            *self.replies_by_server.entry(server).or_default() += 1;
        }
        self.server.advance(exchange.request.time);
        match exchange.request.source {
            std::net::SocketAddr::V4(source) => self.compare4(exchange, source),
            std::net::SocketAddr::V6(source) => self.compare6(exchange, source),
        }
    }

    pub(crate) fn note_answered(&mut self, client: ClientId, request: &Datagram) {
        self.silences.answered(client, request, &mut self.findings);
    }

    /// Reports a request that cannot be replayed, because the link of its client is unknown.
    pub(crate) fn note_unknown_link(&mut self, client: ClientId, old: &str, example: &Example) {
        let difference = Difference::new(Cause::UnknownLink, "", old, "(not replayed)");
        self.findings.add(client, difference, example, 1);
    }
}
