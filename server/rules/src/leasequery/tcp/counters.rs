//! Counts the queries that a leasequery connection has answered, for metrics.

use super::bulk::request::Failure;
use replication_ledger::{LeasequeryDialect, LeasequeryKind};

/// The queries that were answered since the last call.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QueryCounts {
    /// The number of messages about a binding or an address.
    pub bindings: u64,
    /// Bulk queries that ended and active leasequeries that began. Each combination of the labels
    /// comes once.
    pub queries: Vec<Answered>,
}

/// The number of queries with the same labels.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Answered {
    /// The dialect of the queries.
    pub dialect: LeasequeryDialect,
    /// Their kind. `None` if they were malformed.
    pub kind: Option<LeasequeryKind>,
    /// Their result.
    pub result: QueryResult,
    /// Their number.
    pub count: u64,
}

/// The result of a query over TCP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QueryResult {
    /// The answer had at least one binding or address.
    Active,
    /// Nothing matched the query (RFC 6926: DHCPLEASEQUERYDONE alone).
    Empty,
    /// DHCPLEASEUNASSIGNED for the whole query (draft of 2008).
    Unassigned,
    /// DHCPLEASEUNKNOWN for the whole query (draft of 2008).
    Unknown,
    /// An active leasequery began.
    Started,
    /// The query was malformed, or had several primary queries.
    Malformed,
    /// UnknownQueryType.
    UnknownQueryType,
    /// NotAllowed.
    NotAllowed,
    /// QueryTerminated.
    Terminated,
    /// UnspecFail.
    Failed,
}

impl QueryResult {
    /// Returns the metric label.
    pub const fn as_str(self) -> &'static str {
        match self {
            QueryResult::Active => "active",
            QueryResult::Empty => "empty",
            QueryResult::Unassigned => "unassigned",
            QueryResult::Unknown => "unknown",
            QueryResult::Started => "started",
            QueryResult::Malformed => "malformed",
            QueryResult::UnknownQueryType => "unknown_query_type",
            QueryResult::NotAllowed => "not_allowed",
            QueryResult::Terminated => "terminated",
            QueryResult::Failed => "failed",
        }
    }
}

impl From<Failure> for QueryResult {
    fn from(failure: Failure) -> QueryResult {
        match failure {
            Failure::Unspecified => QueryResult::Failed,
            Failure::UnknownQueryType => QueryResult::UnknownQueryType,
            Failure::Malformed | Failure::SeveralKeys => QueryResult::Malformed,
            Failure::NotAllowed => QueryResult::NotAllowed,
            Failure::Incomplete | Failure::Terminated => QueryResult::Terminated,
        }
    }
}

impl QueryCounts {
    /// Adds one query to the counts.
    pub(crate) fn count(
        &mut self,
        dialect: LeasequeryDialect,
        kind: Option<LeasequeryKind>,
        result: QueryResult,
    ) {
        let alike =
            |it: &&mut Answered| (it.dialect, it.kind, it.result) == (dialect, kind, result);
        match self.queries.iter_mut().find(alike) {
            Some(answered) => answered.count += 1,
            None => self.queries.push(Answered { dialect, kind, result, count: 1 }),
        }
    }
}
