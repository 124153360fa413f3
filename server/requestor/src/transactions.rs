//! The queries of one connection: decides when the answer to each is complete. The rules are D-44
//! to D-46, D-51, B-43, B-44 and B-46.
//!
//! Several queries share a connection. Their answers may be mixed, and the dialects end an answer
//! in different ways. A transaction is outstanding from its query to the message that completes it.
//! All messages in between are records, whose order has no meaning.
//!
//! A message for a transaction that is not outstanding shows that server and requestor disagree
//! about the state of the connection. The connection must then be closed.

use super::answer::{QueryStatus, Record, Reply, StatusReport};
use super::query::Dialect;
use server_wire::MessageType;
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// How the answer to a query ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueryOutcome {
    /// All records have arrived.
    Complete,
    /// The server knows the client, but the client has no lease.
    NothingLeased,
    /// The server does not know the client.
    Unknown,
    /// The client may have more addresses than the answer over UDP had room for.
    Shortened,
    /// The server refused the query, or ended it early.
    Refused(StatusReport),
}

/// A part of an answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AnswerPart<R = Record> {
    /// A record of the answer.
    Record {
        /// The number given to [`Transactions::ask`].
        query: usize,
        /// The record.
        record: R,
    },
    /// The end of the answer.
    Complete {
        /// The number given to [`Transactions::ask`].
        query: usize,
        /// The outcome.
        outcome: QueryOutcome,
    },
}

/// An error of the server after which the connection must be closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProtocolError {
    /// No outstanding query has this transaction identifier.
    ForeignXid(u32),
    /// This message does not belong into an answer of this dialect.
    Unexpected(MessageType),
}

#[derive(Debug)]
struct Open {
    query: usize,
    server_identifier: Option<Ipv4Addr>,
}

/// The outstanding transactions of a connection.
#[derive(Debug)]
pub struct Transactions {
    dialect: Dialect,
    // [D-51] [B-46] Answers are sorted by their transaction identifiers, so several queries may be
    // outstanding.
    open: BTreeMap<u32, Open>,
}

impl Transactions {
    /// Starts a new connection.
    pub fn new(dialect: Dialect) -> Transactions {
        Transactions { dialect, open: BTreeMap::new() }
    }

    /// Adds a query that is being sent. Its xid must be new on this connection.
    pub fn ask(&mut self, query: usize, xid: u32) {
        self.open.insert(xid, Open { query, server_identifier: None });
    }

    /// Returns the queries without a complete answer. They must be sent again if the connection is
    /// lost.
    pub fn outstanding(&self) -> impl Iterator<Item = usize> {
        self.open.values().map(|open| open.query)
    }

    /// Returns the number of queries without a complete answer.
    pub fn outstanding_len(&self) -> usize {
        self.open.len()
    }

    /// Returns the query that a DHCPv6 message answers. After its last message, the query is no
    /// longer outstanding.
    // [Y-21] An unknown transaction closes the connection.
    pub(super) fn query_of(&mut self, xid: u32, is_last: bool) -> Result<usize, ProtocolError> {
        let query = self.open.get(&xid).ok_or(ProtocolError::ForeignXid(xid))?.query;
        if is_last {
            self.open.remove(&xid);
        }
        Ok(query)
    }

    /// Handles a DHCPv4 message of the server.
    ///
    /// # Errors
    /// The connection must be closed.
    pub fn receive(&mut self, reply: Reply) -> Result<AnswerPart, ProtocolError> {
        let xid = reply.xid;
        // [D-44] [B-43] This applies to all message types.
        let open = self.open.get_mut(&xid).ok_or(ProtocolError::ForeignXid(xid))?;
        // [B-44] Only the first message of an answer has the Server Identifier. It applies to all
        // of them.
        let speaker = *open
            .server_identifier
            .get_or_insert_with(|| reply.server_identifier.unwrap_or(Ipv4Addr::UNSPECIFIED));
        let query = open.query;
        match self.completes(&reply)? {
            Some(outcome) => {
                self.open.remove(&xid);
                Ok(AnswerPart::Complete { query, outcome })
            }
            // [D-45] An answer may have any number of them.
            None => {
                let message_type = reply.message_type;
                let mut record = reply.record.ok_or(ProtocolError::Unexpected(message_type))?;
                if !speaker.is_unspecified() {
                    record.server_identifier = Some(speaker);
                }
                Ok(AnswerPart::Record { query, record })
            }
        }
    }

    /// Returns the outcome if the answer ends with this reply, and `None` if it goes on.
    fn completes(&self, reply: &Reply) -> Result<Option<QueryOutcome>, ProtocolError> {
        use MessageType as T;
        let failed = |status: &StatusReport| QueryOutcome::Refused(status.clone());
        match (self.dialect, reply.message_type) {
            (Dialect::Rfc, T::LeaseActive | T::LeaseUnassigned) => Ok(None),
            (Dialect::Rfc, T::LeaseQueryDone) => Ok(Some(match reply.status.status {
                QueryStatus::Success => QueryOutcome::Complete,
                _ => failed(&reply.status),
            })),
            // [D-08] There are seven types. Two of them have data.
            (Dialect::Draft, T::LeaseActive | T::DraftLeaseData) => Ok(None),
            // [D-46] Four types end an answer. ACTIVE does not.
            (Dialect::Draft, T::DraftLeaseDone) => Ok(Some(QueryOutcome::Complete)),
            (Dialect::Draft, T::LeaseUnassigned) => Ok(Some(QueryOutcome::NothingLeased)),
            (Dialect::Draft, T::LeaseUnknown) => Ok(Some(QueryOutcome::Unknown)),
            (Dialect::Draft, T::DraftLeaseQueryFail) => Ok(Some(failed(&reply.status))),
            (_, other) => Err(ProtocolError::Unexpected(other)),
        }
    }
}

#[cfg(test)]
#[path = "transactions_tests.rs"]
mod tests;
