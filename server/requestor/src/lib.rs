//! # server-requestor: sends leasequeries to DHCP servers and keeps the newest answers
//!
//! An access concentrator that lost its table of subscribers can get it back from the DHCP servers
//! with this crate. The servers may disagree for a while. There are two dialects, each over UDP and
//! over TCP, with different rules for retries, errors and the end of an answer.
//!
//! A [`Plan`] names the servers and the queries. [`collect`] sends them to all servers at the same
//! time and puts the answers into a [`Reconciler`]. [`follow`] returns changes as they happen.
//! [`UdpQuerier`] sends single queries for as long as the caller runs; the caller has the socket.
//!
//! All three serve both families through [`Protocol`]. A [`Plan6`] asks DHCPv6 servers (RFC 5007,
//! 5460 and 7653), whose messages are in `v6/`.
//!
//! These modules are pure:
//! - `query`: the messages that are sent.
//! - `answer`: the messages that are received.
//! - `subject`: whether an answer is about the address or client of its query.
//! - `transactions`: when an answer is complete.
//! - `reconcile`: which record is newer.
//! - `active`, with [`Resume`]: from when on changes are missing.
//!
//! `udp`, `connection`, `local_times`, `bulk`, `active` and `gaps` use sockets. The rules are
//! those of role C in the groups D, L, Q, M, B, A and Y of `docs/develop/rules.md`.
//!
//! A server may send wrong messages or fail in the middle of an answer. Its connection is then
//! closed, the complete records count, and its [`ServerReport`] has the error. An address is
//! unknown only if every server has answered. A server that may lack leases, for example after a
//! restore, sends those that it has and ends with QueryTerminated. Over UDP it does not reply about
//! other addresses (DHCPv4), or replies UnspecFail (DHCPv6). See [`ServerReport::is_complete`].
//!
//! ```no_run
//! use server_requestor::{Plan, Query, QueryKey, QueryMode, collect};
//!
//! # async fn example() -> Result<(), server_requestor::RequestorError> {
//! let servers = ["192.0.2.1:67", "192.0.2.2:67"].map(|text| text.parse().expect("an address"));
//! let modem = QueryKey::RemoteId(b"modem-1".to_vec());
//! let plan = Plan::new(QueryMode::Bulk, &servers, vec![Query::from(modem)]);
//! let collected = collect(&plan, |_| ()).await?;
//! for known in collected.known.iter() {
//!     println!("{} is {}", known.best.address, known.best.state.as_str());
//! }
//! # Ok(())
//! # }
//! ```

mod active;
mod answer;
mod authentication;
mod bulk;
mod collect;
mod connection;
mod draw;
mod error;
mod event;
mod gaps;
mod local_times;
mod print;
mod protocol;
mod querier;
mod query;
mod reconcile;
#[cfg(test)]
mod scripted;
mod server_queue;
mod subject;
mod tls;
mod transactions;
mod udp;
mod unix_seconds;
mod v4;
mod v6;

pub use active::{ActiveStep, Resume};
pub use answer::{
    NoReply, QueryStatus, Record, RecordState, Reply, ServerClock, ServerIndex, StatusReport, read,
};
pub use authentication::{Authenticator, Secret, TOKEN_LEN_MAX};
pub use collect::{Collected, collect, stream};
pub use connection::TcpSettings;
pub use draw::Draw;
pub use error::{RequestorError, Unaskable};
pub use event::{ConnectionNotice, QueryEvent, ServerReport};
pub use print::{Print, PrintedRecord};
pub use protocol::{Findings, Protocol, Reconcile};
pub use querier::{
    IgnoredReply, OPEN_QUERIES_MAX, QuerierOutput, QuerierSettings, QueryId, ReceivedReply,
    ServerAnswer, UdpQuerier, UdpServer,
};
pub use query::{
    ANSWER_DATAGRAM_LEN_MAX, Dialect, Hardware, Query, QueryFormat, QueryKey, QueryMode, QueryVpn,
};
pub use reconcile::{BestRecord, Loser, Reason, Reconciler, RecordEffect, SERVERS_MAX, better};
pub use server_queue::Pauses;
pub use tls::{TlsSettings, TlsStart, client_config};
pub use transactions::{AnswerPart, ProtocolError, QueryOutcome, Transactions};
pub use udp::UdpSettings;
pub use unix_seconds::UnixSeconds;
pub use v6::{
    Plan6, PrintedRecord6, Query6, QueryFormat6, QueryKey6, Record6, Reply6, ReplyFault,
    ServerAnswer6, UdpQuerier6,
};

use bulk::Task;
use event::Sink;
use std::net::SocketAddrV4;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

/// The servers, the queries and all settings of one run.
#[derive(Clone, Debug)]
pub struct Plan<F: Protocol = QueryFormat> {
    /// UDP, bulk or active leasequery.
    pub mode: QueryMode,
    /// The servers. At most [`SERVERS_MAX`].
    pub servers: Vec<F::Server>,
    /// The queries that each server gets.
    pub queries: Vec<F::Query>,
    /// Bulk leasequery: a server that refuses connections gets these queries over UDP instead, such
    /// as one for each address. A program that needs port 67 for itself leaves this empty. It asks
    /// servers whose error [refuses connections](RequestorError::refuses_connections) by a
    /// [`UdpQuerier`].
    pub single_queries: Vec<F::Query>,
    /// The dialect and the common fields of the messages.
    pub format: F,
    /// The settings for UDP.
    pub udp: UdpSettings,
    /// The settings for TCP.
    pub tcp: TcpSettings,
    /// The timeout for everything that one server sends over TCP. Without it, only the timeouts of
    /// the documents count.
    pub deadline: Option<Duration>,
    /// If true, the result also has the older records.
    pub keep_losers: bool,
    /// Active leasequery: a bulk query for all bindings comes first, and again after each gap.
    pub everything_first: bool,
    /// If true, the start and end times of the queries refer to [`Plan::clock`], and are converted
    /// to each server's clock. This takes one additional connection for each query with a time.
    pub has_local_times: bool,
    /// Returns the time of day.
    pub clock: fn() -> UnixSeconds,
    /// The source of transaction identifiers.
    pub draw: Draw,
}

/// Returns the time of day by the clock of this machine.
pub fn time_of_day() -> UnixSeconds {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    UnixSeconds::from_unix(since.map_or(0, |since| since.as_secs() as i64))
}

impl Plan {
    /// Returns a plan for DHCPv4 with the defaults of the documents.
    pub fn new(mode: QueryMode, servers: &[SocketAddrV4], queries: Vec<Query>) -> Plan {
        Plan::with_format(mode, servers, queries, QueryFormat::default())
    }
}

impl<F: Protocol> Plan<F> {
    /// Returns a plan for either family with the defaults of the documents.
    pub fn with_format(
        mode: QueryMode,
        servers: &[F::Server],
        queries: Vec<F::Query>,
        format: F,
    ) -> Plan<F> {
        Plan {
            mode,
            servers: servers.to_vec(),
            queries,
            single_queries: Vec::new(),
            format,
            udp: UdpSettings::default(),
            tcp: TcpSettings::default(),
            deadline: None,
            keep_losers: false,
            everything_first: false,
            has_local_times: false,
            clock: time_of_day,
            draw: Draw::random(),
        }
    }

    fn task(&self, index: usize, draw: &mut Draw, sink: Sink<F::Record>) -> Task<F> {
        Task {
            server: self.servers[index].into(),
            index: ServerIndex(index as u16),
            format: self.format.clone(),
            settings: self.tcp.clone(),
            has_local_times: self.has_local_times,
            clock: self.clock,
            draw: draw.split(),
            sink,
            can_use_udp: !self.single_queries.is_empty(),
            fills_gap: false,
        }
    }

    fn check(&self) -> Result<(), Unaskable> {
        // [B-62] Option 90 authenticates datagrams. Connections use TLS instead.
        if self.udp.authenticator.is_some() && self.mode != QueryMode::Udp {
            return Err(Unaskable::AuthenticatedOverTcp);
        }
        let single = self.single_queries.iter();
        single.clone().try_for_each(|query| self.format.check(query, QueryMode::Udp))?;
        self.queries.iter().try_for_each(|query| self.format.check(query, self.mode))
    }
}

/// The most events that wait for the collector.
const EVENTS_MAX: usize = 64;

/// Follows the changes on all servers (RFC 7724, 7653). `take` gets every event. Servers repeat
/// bindings, and several servers report the same one, so the caller must reconcile them. It ends
/// when every server has failed permanently.
///
/// Cancel safety: dropping the future closes all connections.
///
/// # Errors
/// An active leasequery with this key or these times does not exist. The reports have the error of
/// each server.
pub async fn follow<F: Protocol>(
    plan: &Plan<F>,
    mut take: impl FnMut(QueryEvent<F::Record>),
) -> Result<Vec<ServerReport>, RequestorError> {
    plan.check()?;
    let (sink, mut events) = mpsc::channel(EVENTS_MAX);
    let mut draw = plan.draw.clone();
    let mut tasks = JoinSet::new();
    let query = plan.queries.first().cloned().unwrap_or_else(F::everything);
    for (index, server) in plan.servers.iter().copied().enumerate() {
        let task = plan.task(index, &mut draw, sink.clone());
        let (query, everything_first) = (query.clone(), plan.everything_first);
        tasks.spawn(async move {
            let error = active::follow(task, query, everything_first).await;
            let report = ServerReport::new(server.into(), QueryMode::Active, 1);
            (index, ServerReport { error: Some(error), ..report })
        });
    }
    drop(sink);
    while let Some(event) = events.recv().await {
        take(event);
    }
    let mut reports = tasks.join_all().await;
    reports.sort_by_key(|(index, _)| *index);
    Ok(reports.into_iter().map(|(_, report)| report).collect())
}
