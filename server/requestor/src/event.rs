//! The events during a run, and the report about each server at its end.

use super::answer::{Record, ServerIndex};
use super::error::RequestorError;
use super::query::QueryMode;
use super::transactions::QueryOutcome;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::sync::mpsc;

/// An event of a run.
#[derive(Debug)]
pub enum QueryEvent<R = Record> {
    /// Records, in the order of their arrival.
    Records(Vec<R>),
    /// A change of a connection.
    Notice(ServerIndex, ConnectionNotice),
}

/// An event of one connection.
#[derive(Debug)]
pub enum ConnectionNotice {
    /// The connection is open.
    Connected {
        /// True if it uses TLS.
        secure: bool,
    },
    /// The connection failed and will be opened again.
    Retrying {
        /// The reason.
        error: RequestorError,
        /// After this pause.
        wait: Duration,
    },
    /// Active leasequery: all missed changes have arrived.
    CaughtUp,
    /// Active leasequery: the server cannot send all missed changes. A bulk query fills the gap.
    Gap {
        /// Its first second, by the server's clock.
        start_time: Option<u32>,
        /// Its last second, by the server's clock.
        end_time: Option<u32>,
    },
    /// The gap is filled.
    GapFilled,
    /// The gap could not be filled, so changes in it may be missing. If the error
    /// [may pass](RequestorError::may_pass), the query is repeated until [`Self::GapFilled`].
    GapLeft {
        /// The reason.
        error: RequestorError,
    },
}

/// The result of a run for one server.
#[derive(Debug)]
pub struct ServerReport {
    /// The server.
    pub server: SocketAddr,
    /// The way in which it was queried. In a bulk run, [`QueryMode::Udp`] means that the server
    /// refused connections and got [`Plan::single_queries`](crate::Plan::single_queries).
    pub mode: QueryMode,
    /// The outcome of each query. `None` if the answer did not end.
    pub outcomes: Vec<Option<QueryOutcome>>,
    /// Records that were ignored, because they were about another address or client than the query.
    pub ignored_count: usize,
    /// The error, if the server did not answer all queries.
    pub error: Option<RequestorError>,
}

impl ServerReport {
    /// Returns the report before the first answer.
    pub(super) fn new(server: SocketAddr, mode: QueryMode, queries_len: usize) -> ServerReport {
        let outcomes = vec![None; queries_len];
        ServerReport { server, mode, outcomes, ignored_count: 0, error: None }
    }

    /// True if every query was answered completely.
    pub fn is_complete(&self) -> bool {
        use QueryOutcome::{Refused, Shortened};
        let is_incomplete =
            |outcome: &Option<_>| matches!(outcome, None | Some(Refused(_) | Shortened));
        self.error.is_none() && !self.outcomes.iter().any(is_incomplete)
    }
}

/// The channel for events. While it is full, the requestor reads nothing more from the server.
pub(super) type Sink<R> = mpsc::Sender<QueryEvent<R>>;

/// The most records in one event. An event for each record would cost more than reading it.
pub(super) const BATCH_LEN: usize = 256;
