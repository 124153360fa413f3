//! A long-lived requestor over UDP: sends many single queries, each to all servers.
//!
//! An access concentrator asks about one address after another, for as long as it runs. A server
//! must not be flooded, and one that is down must not delay the answers of others. The replies come
//! to port 67, which the concentrator's relay agent uses too.
//!
//! So [`UdpQuerier`] has no socket and no clock. The caller gives it queries with
//! [`UdpQuerier::ask`] and received messages with [`UdpQuerier::receive`]. Then it calls
//! [`UdpQuerier::poll`] until that returns nothing, and again at [`UdpQuerier::next_poll`]. Replies
//! have up to [`ANSWER_DATAGRAM_LEN_MAX`] octets. The caller also chooses between the answers of
//! several servers: see `reconcile`.
//!
//! These limits follow RFC 4388 section 6.6 (Q-07, Q-08) and draft-ietf-dhc-leasequery-01 section
//! 6.6 (L-17):
//!
//! | the server | gets |
//! | --- | --- |
//! | answered within the last minute | 200 datagrams a second; each query again after 1, 2, 4, 8 s |
//! | is [selective](UdpQuerier::mark_selective) | 200 datagrams a second; each query at most twice |
//! | answered before | one datagram at a time, with pauses from 1 s up to 60 s |
//! | never answered a leasequery | one datagram at a time, with pauses from 10 s up to 60 s |
//!
//! For DHCPv6, all pauses grow from 1 s up to 10 s (RFC 5007 section 4.1.4).
//!
//! Each query ends: a server without an answer after 16 s counts as silent for it. Queries that
//! wait only because of these limits are not counted as silent while the server answers others.

use super::answer::{self, Record, Reply, ServerClock, ServerIndex};
use super::authentication::Authenticator;
use super::draw::Draw;
use super::error::Unaskable;
use super::protocol::Protocol;
use super::query::{ANSWER_DATAGRAM_LEN_MAX, Query, QueryFormat, QueryKey, QueryMode};
use super::server_queue::{Due, ServerQueue};
use super::subject::is_about;
use super::unix_seconds::UnixSeconds;
use server_wire::{Message, MessageType, OptionCode};
use std::collections::{BTreeMap, VecDeque};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::time::Duration;

/// Queries without all answers, at most.
pub const OPEN_QUERIES_MAX: usize = 100_000;

/// A server that gets all queries.
#[derive(Clone, Copy, Debug)]
pub struct UdpServer<F: Protocol = QueryFormat> {
    /// Its address.
    pub address: F::Server,
    /// Its dialect, and the address for its replies.
    pub format: F,
}

/// The limits of a [`UdpQuerier`].
#[derive(Clone, Debug)]
pub struct QuerierSettings {
    /// Datagrams a second to each server, repetitions included.
    pub rate_max: u32,
    /// Queries on their way to one server at the same time. RFC 4388 section 6.6 advises 100 or
    /// 200.
    pub outstanding_max: usize,
    /// Time from the first datagram of a query until the server counts as silent.
    pub timeout: Duration,
    /// Signs the queries and checks the replies (RFC 3118).
    pub authenticator: Option<Authenticator>,
}

impl Default for QuerierSettings {
    fn default() -> QuerierSettings {
        QuerierSettings {
            rate_max: 200,
            outstanding_max: 200,
            timeout: Duration::from_secs(16),
            authenticator: None,
        }
    }
}

/// Identifies a query of a [`UdpQuerier`] until it is finished.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct QueryId(u32);

/// The answer of one server to one query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerAnswer {
    /// The server has data about an address.
    Known {
        /// The address, its state and its client.
        record: Record,
        /// All addresses of the client, if the query was not by address and there are several.
        associated: Vec<Ipv4Addr>,
        /// The datagram had no room for more, so `associated` may lack addresses. A bulk query has
        /// all of them.
        may_be_shortened: bool,
    },
    /// The server does not manage the address, or the client has no lease.
    Unknown,
    /// No answer that counts, and why the last reply was ignored if there was one.
    Missing(Option<IgnoredReply>),
}

/// The reason why a reply was ignored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum IgnoredReply {
    /// It answers no open query of this server: it is late, a duplicate or forged.
    NotOutstanding,
    /// It is about another address or client than the query.
    OtherSubject,
    /// It is about another VPN than the query (RFC 6607 section 6).
    OtherVpn,
    /// Its sender has not proven that it has the secret (RFC 3118).
    Unproven,
}

/// The kind of a received message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReceivedReply {
    /// No reply to a leasequery of ours: the message is for somebody else.
    NotForQuerier,
    /// An answer. [`UdpQuerier::poll`] returns it.
    Answer,
    /// A reply to a leasequery that does not count. The query goes on.
    Ignored(IgnoredReply),
}

/// Something that the caller must do or know.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QuerierOutput<F: Protocol = QueryFormat> {
    /// Send this datagram.
    Send {
        /// To this server.
        server: F::Server,
        /// The message.
        datagram: Vec<u8>,
    },
    /// One server answered, or counts as silent.
    Answer {
        /// The query.
        query: QueryId,
        /// The server.
        server: ServerIndex,
        /// Its answer.
        answer: F::Answer,
    },
    /// All servers have answered or count as silent.
    Finished {
        /// The identifier, which is free again.
        id: QueryId,
        /// The query.
        query: F::Query,
        /// One answer for each server.
        answers: Vec<F::Answer>,
    },
}

#[derive(Clone, Debug)]
struct OpenQuery<F: Protocol> {
    query: F::Query,
    answers: Vec<Option<F::Answer>>,
}

#[derive(Clone, Debug)]
struct Server<F: Protocol> {
    server: UdpServer<F>,
    queue: ServerQueue,
    /// The reason why the last reply was ignored, if no answer came after it.
    ignored: Option<IgnoredReply>,
}

impl<F: Protocol> Server<F> {
    fn ignore(&mut self, ignored: IgnoredReply) -> ReceivedReply {
        self.ignored = Some(ignored);
        ReceivedReply::Ignored(ignored)
    }
}

/// Sends queries to all servers and collects their answers. `now` is the time since any fixed
/// moment; it must not go back.
///
/// ```
/// use server_requestor::{
///     Draw, QuerierOutput, QuerierSettings, Query, QueryFormat, QueryKey, UdpQuerier, UdpServer,
/// };
/// use std::time::Duration;
///
/// let giaddr = "10.9.0.1".parse()?;
/// let format = QueryFormat { giaddr, ..QueryFormat::default() };
/// let servers = [UdpServer { address: "192.0.2.1:67".parse()?, format }];
/// let mut querier = UdpQuerier::new(&servers, QuerierSettings::default(), Draw::random());
///
/// let now = Duration::ZERO;
/// querier.ask(now, Query::from(QueryKey::Address("10.9.0.10".parse()?)))?;
/// while let Some(output) = querier.poll(now) {
///     match output {
///         QuerierOutput::Send { server, datagram } => println!("{} to {server}", datagram.len()),
///         QuerierOutput::Answer { answer, .. } => println!("{answer:?}"),
///         QuerierOutput::Finished { .. } => {}
///     }
/// }
/// println!("poll again at {:?}", querier.next_poll());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone, Debug)]
pub struct UdpQuerier<F: Protocol = QueryFormat> {
    settings: QuerierSettings,
    draw: Draw,
    servers: Vec<Server<F>>,
    /// By transaction identifier.
    open: BTreeMap<u32, OpenQuery<F>>,
    outputs: VecDeque<QuerierOutput<F>>,
}

impl<F: Protocol> UdpQuerier<F> {
    /// For these servers, of which nothing is known yet.
    pub fn new(servers: &[UdpServer<F>], settings: QuerierSettings, draw: Draw) -> Self {
        let servers = servers.iter().map(|server| Server {
            server: server.clone(),
            queue: ServerQueue::new(&settings, F::PAUSES),
            ignored: None,
        });
        UdpQuerier {
            servers: servers.collect(),
            settings,
            draw,
            open: BTreeMap::new(),
            outputs: VecDeque::new(),
        }
    }

    /// Returns the number of queries without all answers.
    pub fn open_len(&self) -> usize {
        self.open.len()
    }

    /// Adds a query to all servers. The same query may be open several times.
    ///
    /// # Errors
    /// A server's dialect has no such query, or [`OPEN_QUERIES_MAX`] queries are open.
    pub fn ask(&mut self, now: Duration, query: F::Query) -> Result<QueryId, Unaskable> {
        for server in &self.servers {
            server.server.format.check(&query, QueryMode::Udp)?;
        }
        if self.open.len() >= OPEN_QUERIES_MAX {
            return Err(Unaskable::TooManyOpen);
        }
        let mut xid = self.draw.xid() & F::XID_MASK;
        while self.open.contains_key(&xid) {
            xid = self.draw.xid() & F::XID_MASK;
        }
        // [Q-05] [L-12] [M-03] [Y-10] To every server that was named.
        for server in &mut self.servers {
            server.queue.push(now, xid);
        }
        self.open.insert(xid, OpenQuery { query, answers: vec![None; self.servers.len()] });
        self.finish_if_answered(xid);
        Ok(QueryId(xid))
    }

    /// Handles a datagram that came from `from` at `now`, which is `received` by the time of day.
    pub fn receive_datagram(
        &mut self,
        now: Duration,
        received: UnixSeconds,
        from: SocketAddr,
        datagram: &[u8],
    ) -> ReceivedReply {
        F::receive_udp(self, now, received, from, datagram)
    }

    /// Returns the format of a server.
    pub(super) fn format(&self, index: usize) -> &F {
        &self.servers[index].server.format
    }

    /// Handles a reply of a server. `answer` gets its query, and decides whether the reply counts.
    pub(super) fn accept(
        &mut self,
        now: Duration,
        index: usize,
        xid: u32,
        answer: impl FnOnce(&F::Query) -> Result<F::Answer, IgnoredReply>,
    ) -> ReceivedReply {
        let server = &mut self.servers[index];
        let Some(open) = self.open.get(&xid).filter(|open| open.answers[index].is_none()) else {
            server.queue.answered(now, xid);
            return ReceivedReply::Ignored(IgnoredReply::NotOutstanding);
        };
        let answer = match answer(&open.query) {
            Ok(answer) => answer,
            Err(ignored) => return server.ignore(ignored),
        };
        server.ignored = None;
        server.queue.answered(now, xid);
        self.take(index, xid, answer);
        ReceivedReply::Answer
    }

    /// Records that a server runs, but does not reply about addresses whose lease it may lack. For
    /// the next minute, its silence neither slows down the queries to it nor counts as a failure.
    pub fn mark_selective(&mut self, now: Duration, server: ServerIndex) {
        self.servers[usize::from(server.0)].queue.mark_selective(now);
    }

    /// Gives up all queries to one server, to which nothing can be sent.
    pub fn give_up(&mut self, server: ServerIndex) {
        let index = usize::from(server.0);
        let is_missing = |(_, open): &(&u32, &OpenQuery<F>)| open.answers[index].is_none();
        let missing: Vec<u32> = self.open.iter().filter(is_missing).map(|(xid, _)| *xid).collect();
        self.servers[index].queue.clear();
        for xid in missing {
            self.take(index, xid, F::missing(None));
        }
    }

    /// Returns the next output, or nothing until [`UdpQuerier::next_poll`].
    pub fn poll(&mut self, now: Duration) -> Option<QuerierOutput<F>> {
        for index in 0..self.servers.len() {
            while self.outputs.is_empty() {
                let server = &mut self.servers[index];
                match server.queue.next_due(now, &mut self.draw) {
                    None => break,
                    Some(Due::Send(xid)) => {
                        let datagram = self.datagram(index, xid);
                        let server = self.servers[index].server.address;
                        return Some(QuerierOutput::Send { server, datagram });
                    }
                    Some(Due::Silent(xid)) => {
                        let ignored = server.ignored;
                        self.take(index, xid, F::missing(ignored));
                    }
                }
            }
        }
        self.outputs.pop_front()
    }

    /// Returns when to poll again if no message comes and no query is added before.
    pub fn next_poll(&self) -> Option<Duration> {
        if !self.outputs.is_empty() {
            return Some(Duration::ZERO);
        }
        self.servers.iter().filter_map(|server| server.queue.next_poll()).min()
    }

    /// Returns the server that sent this message. Servers on one host differ by their ports.
    pub(super) fn sender(&self, from: SocketAddr, xid: u32) -> Option<usize> {
        let has_port = |server: &Server<F>| server.server.address.into() == from;
        // A server may answer from another port than the one that it listens on.
        let has_address = |server: &Server<F>| server.server.address.into().ip() == from.ip();
        let is_outstanding =
            |index: &usize| self.open.get(&xid).is_some_and(|open| open.answers[*index].is_none());
        self.servers.iter().position(has_port).or_else(|| {
            let mut found = (0..self.servers.len()).filter(|i| has_address(&self.servers[*i]));
            let first = found.next()?;
            Some(std::iter::once(first).chain(found).find(is_outstanding).unwrap_or(first))
        })
    }

    fn datagram(&self, index: usize, xid: u32) -> Vec<u8> {
        let mut datagram = Vec::new();
        if let Some(open) = self.open.get(&xid) {
            let encoded = self.format(index).encode(&open.query, QueryMode::Udp, xid);
            debug_assert!(encoded.is_ok(), "`ask` has checked it");
            datagram = encoded.unwrap_or_default();
        }
        if let Some(authenticator) = &self.settings.authenticator {
            authenticator.seal(&mut datagram);
        }
        datagram
    }

    fn take(&mut self, index: usize, xid: u32, answer: F::Answer) {
        let Some(open) = self.open.get_mut(&xid) else { return };
        open.answers[index] = Some(answer.clone());
        let server = ServerIndex(index as u16);
        self.outputs.push_back(QuerierOutput::Answer { query: QueryId(xid), server, answer });
        self.finish_if_answered(xid);
    }

    fn finish_if_answered(&mut self, xid: u32) {
        if self.open.get(&xid).is_none_or(|open| open.answers.contains(&None)) {
            return;
        }
        if let Some(OpenQuery { query, answers }) = self.open.remove(&xid) {
            let answers = answers.into_iter().flatten().collect();
            self.outputs.push_back(QuerierOutput::Finished { id: QueryId(xid), query, answers });
        }
    }
}

impl UdpQuerier {
    /// Handles a message that came from `from` at `now`, which is `received` by the time of day.
    pub fn receive(
        &mut self,
        now: Duration,
        received: UnixSeconds,
        from: SocketAddrV4,
        message: &Message<'_>,
    ) -> ReceivedReply {
        let xid = message.header.xid;
        let Some(index) = self.sender(from.into(), xid) else {
            return ReceivedReply::NotForQuerier;
        };
        let server = &mut self.servers[index];
        let server_index = ServerIndex(index as u16);
        let mut clock = ServerClock::default();
        let format = &server.server.format;
        let reply = match answer::read(message, format, &mut clock, received, server_index) {
            Ok(reply) if answers_leasequery(&reply) => reply,
            _ => return ReceivedReply::NotForQuerier,
        };
        let authenticator = self.settings.authenticator.as_ref();
        if authenticator.is_some_and(|authenticator| !authenticator.is_authentic(message)) {
            return server.ignore(IgnoredReply::Unproven);
        }
        self.accept(now, index, xid, |query| {
            if let Some(ignored) = fault(message, &reply, query) {
                return Err(ignored);
            }
            // An answer about one address has no list.
            let may_be_shortened = !matches!(query.key, QueryKey::Address(_))
                && message.may_be_shortened(ANSWER_DATAGRAM_LEN_MAX);
            let associated = reply.associated;
            Ok(reply.record.map_or(ServerAnswer::Unknown, |record| ServerAnswer::Known {
                record,
                associated,
                may_be_shortened,
            }))
        })
    }
}

/// True for an answer about an address, and for one that says that there is none.
fn answers_leasequery(reply: &Reply) -> bool {
    let unknown = [MessageType::LeaseUnknown, MessageType::DraftUnknown];
    reply.record.is_some() || unknown.contains(&reply.message_type)
}

/// The VSS option of the default VPN (RFC 6607 section 3.5).
pub(super) const GLOBAL_VPN: &[u8] = &[255];

/// Returns why a reply to this query does not count.
fn fault(message: &Message<'_>, reply: &Reply, query: &Query) -> Option<IgnoredReply> {
    // RFC 6607 section 6: the same address in another VPN is another address. A server that does
    // not know the VPN need not name it.
    let vpn = message.option(OptionCode::VSS).filter(|vss| *vss != GLOBAL_VPN);
    if reply.record.is_some() && query.vpn.vss().as_deref() != vpn {
        return Some(IgnoredReply::OtherVpn);
    }
    let is_about_query = match (&reply.record, &query.key) {
        (Some(record), key) => is_about(record, key),
        // DHCPLEASEUNKNOWN may repeat the address.
        (None, QueryKey::Address(asked)) => {
            let address = message.header.ciaddr;
            address.is_unspecified() || address == *asked
        }
        (None, _) => true,
    };
    (!is_about_query).then_some(IgnoredReply::OtherSubject)
}

#[cfg(test)]
#[path = "querier_tests.rs"]
mod tests;
