//! The differences between DHCPv4 and DHCPv6. Connections, TLS, queues, retries and the
//! reconciler are written once, against these traits.

use super::active::{ActiveStep, Resume};
use super::answer::{ServerClock, ServerIndex, StatusReport};
use super::error::{RequestorError, Unaskable};
use super::querier::{IgnoredReply, ReceivedReply, UdpQuerier, UdpServer};
use super::query::{Dialect, QueryMode};
use super::reconcile::Reason;
use super::server_queue::Pauses;
use super::transactions::{AnswerPart, ProtocolError, QueryOutcome, Transactions};
use super::udp::UdpSettings;
use super::unix_seconds::UnixSeconds;
use server_wire::Framing;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::fmt::{Debug, Display};
use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::time::Duration;
use tokio::net::UdpSocket;

/// The messages of one address family: [`QueryFormat`](crate::QueryFormat) for DHCPv4, and
/// [`QueryFormat6`](crate::QueryFormat6) for DHCPv6.
pub trait Protocol: Clone + Debug + Send + Sync + 'static {
    /// The address and port of a server.
    type Server: Copy + Debug + Display + Eq + Into<SocketAddr> + Send + Sync;
    /// One query.
    type Query: Clone + Debug + Eq + Send + Sync;
    /// The report of one server about one lease.
    type Record: Reconcile;
    /// One decoded message of a server.
    type Reply: Send;
    /// The answer of one server to one query over UDP.
    type Answer: Clone + Debug + Eq + Send + Sync;
    /// The leases that answers over UDP have named, so that each is queried once.
    type Listed: Default + Send;

    /// The bits of a transaction identifier.
    const XID_MASK: u32;
    /// The pauses between datagrams to a server that does not answer.
    const PAUSES: Pauses;

    /// Returns the documents whose timeouts apply.
    fn dialect(&self) -> Dialect;

    /// Returns the framing of messages on a connection.
    fn framing(&self) -> Framing;

    /// Checks that such a query exists.
    ///
    /// # Errors
    /// It does not. The text names an alternative.
    fn check(&self, query: &Self::Query, mode: QueryMode) -> Result<(), Unaskable>;

    /// Returns the message of a query, framed if it is sent on a connection.
    ///
    /// # Errors
    /// As [`Protocol::check`].
    fn encode(&self, query: &Self::Query, mode: QueryMode, xid: u32) -> Result<Vec<u8>, Unaskable>;

    /// Returns the query for all leases of the global VPN.
    fn everything() -> Self::Query;

    /// Returns the start time of a query, in seconds since 1970.
    fn start_time(query: &Self::Query) -> Option<u32>;

    /// Returns the end time of a query, in seconds since 1970.
    fn end_time(query: &Self::Query) -> Option<u32>;

    /// Returns the same query for TCP, with these start and end times.
    fn over_tcp(query: &Self::Query, start_time: Option<u32>, end_time: Option<u32>)
    -> Self::Query;

    /// False if the record is about another address, client or relay agent than the query.
    fn is_about(record: &Self::Record, query: &Self::Query) -> bool;

    /// Returns the framed message that asks for TLS.
    fn tls_request(xid: u32) -> Vec<u8>;

    /// Returns the status in the answer to [`Protocol::tls_request`].
    ///
    /// # Errors
    /// The message is no such answer.
    fn tls_status(server: SocketAddr, message: &[u8]) -> Result<StatusReport, RequestorError>;

    /// Decodes one message of a connection.
    ///
    /// # Errors
    /// The message is malformed, or no answer for this requestor.
    fn decode(
        &self,
        message: &[u8],
        clock: &mut ServerClock,
        received: UnixSeconds,
        server: (ServerIndex, SocketAddr),
    ) -> Result<Self::Reply, RequestorError>;

    /// Returns the transaction that a message answers.
    fn xid(reply: &Self::Reply) -> u32;

    /// Returns the status of a message.
    fn status(reply: &Self::Reply) -> &StatusReport;

    /// Appends the meaning of a message in a bulk leasequery to `parts`.
    ///
    /// # Errors
    /// The connection must be closed.
    fn receive_bulk(
        transactions: &mut Transactions,
        reply: Self::Reply,
        parts: &mut Vec<AnswerPart<Self::Record>>,
    ) -> Result<(), ProtocolError>;

    /// Appends the meaning of a message in an active leasequery to `steps`.
    ///
    /// # Errors
    /// The connection must be closed.
    fn receive_active(
        resume: &mut Resume,
        reply: Self::Reply,
        steps: &mut Vec<ActiveStep<Self::Record>>,
    ) -> Result<(), ProtocolError>;

    /// Opens the socket on which these servers answer over UDP.
    ///
    /// # Errors
    /// The port cannot be used.
    fn open_udp(
        &self,
        servers: Vec<Self::Server>,
        queries: &[Self::Query],
        settings: &UdpSettings,
    ) -> impl Future<Output = Result<(Vec<UdpServer<Self>>, UdpSocket), RequestorError>> + Send;

    /// Implements [`UdpQuerier::receive_datagram`].
    fn receive_udp(
        querier: &mut UdpQuerier<Self>,
        now: Duration,
        received: UnixSeconds,
        from: SocketAddr,
        datagram: &[u8],
    ) -> ReceivedReply;

    /// Returns the answer of a server that counts as silent.
    fn missing(ignored: Option<IgnoredReply>) -> Self::Answer;

    /// Returns the contents of an answer over UDP, with `server` as the sender of its records.
    ///
    /// # Errors
    /// The answer is [`Protocol::missing`].
    fn findings(
        answer: Self::Answer,
        query: &Self::Query,
        server: ServerIndex,
        settings: &UdpSettings,
        listed: &mut Self::Listed,
    ) -> Result<Findings<Self>, Option<IgnoredReply>>;
}

/// The contents of an answer over UDP.
#[derive(Debug)]
pub struct Findings<F: Protocol> {
    pub(super) records: Vec<F::Record>,
    /// Queries for the client's leases that the answer only refers to.
    pub(super) further: Vec<F::Query>,
    pub(super) outcome: QueryOutcome,
}

impl<F: Protocol> From<QueryOutcome> for Findings<F> {
    fn from(outcome: QueryOutcome) -> Findings<F> {
        Findings { records: Vec::new(), further: Vec::new(), outcome }
    }
}

/// A record that a [`Reconciler`](crate::Reconciler) can compare with others.
pub trait Reconcile: Clone + Debug + Send + Sync + 'static {
    /// An address or a prefix.
    type Key: Copy + Debug + Ord + Send;

    /// Returns the address or prefix.
    fn key(&self) -> Self::Key;

    /// Returns the server that sent the record.
    fn server(&self) -> ServerIndex;

    /// Returns the value of the VSS option (RFC 6607).
    fn vss(&self) -> Option<&[u8]>;

    /// True if both records report the same.
    fn agrees_with(&self, other: &Self) -> bool;

    /// True if both records describe one state, each from the view of its server.
    fn complements(&self, _other: &Self) -> bool {
        false
    }

    /// Returns `Less` if the other record is better, and never `Equal`.
    fn compare(&self, other: &Self) -> (Ordering, Reason);

    /// Returns the length of the prefix, if records of this kind can overlap.
    fn prefix_len(&self) -> Option<u8> {
        None
    }

    /// Returns the keys of these lengths that share addresses with this record.
    fn overlapping(
        &self,
        _lengths: &BTreeSet<u8>,
    ) -> impl Iterator<Item = RangeInclusive<Self::Key>> {
        std::iter::empty()
    }

    /// Returns the reason if this record invalidates that of an overlapping key.
    fn supersedes(&self, _other: &Self) -> Option<Reason> {
        None
    }
}
