//! The requestor's side of a query in both families. `server-requestor` writes and reads the messages.

use super::server::{self, Connection};
use crate::leased::Leased;
use crate::members::Node;
use crate::oracle::{VPNS_LEN, position_of, vpn_of};
use replication_ledger::{LeaseKey, Prefix6};
use server_requestor::{
    AnswerPart, Dialect, Protocol, Query, Query6, QueryFormat, QueryFormat6, QueryKey, QueryKey6,
    QueryMode, QueryOutcome, QueryStatus, QueryVpn, Reconcile, Record, Record6, Reply, Reply6,
    ServerClock, ServerIndex, Transactions, UnixSeconds,
};
use server_wire::v6::OptionCode;
use std::net::{IpAddr, SocketAddr};

pub(super) const XID: u32 = 1;

/// What a record says, in the terms of the oracle. Times are in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(super) struct Report {
    pub(super) server: usize,
    pub(super) lease: Leased,
    pub(super) is_active: bool,
    /// The number of the client.
    pub(super) client: Option<u8>,
    pub(super) line: Option<u8>,
    /// The time since the client's last transaction.
    pub(super) age: Option<i64>,
    /// The end of the lease by the requestor's clock, which shows the true time.
    pub(super) expires: Option<i64>,
}

/// The reply of one server to one query.
pub(super) struct Answer<F: Family> {
    pub(super) server: usize,
    pub(super) records: Vec<F::Record>,
    /// True if the reply says that there are no other leases than these.
    pub(super) is_complete: bool,
}

/// The differences between DHCPv4 and DHCPv6.
pub(super) trait Family: Protocol {
    const REQUESTOR: IpAddr;

    fn format() -> Self;

    fn query_for(lease: Leased) -> Self::Query;

    fn query_for_all() -> Self::Query;

    fn answer_datagram(node: &Node, now: i64, query: &[u8]) -> Option<Vec<u8>>;

    /// Returns the records of a reply over UDP, and whether it is [complete](Answer::is_complete).
    fn read_datagram(reply: Self::Reply) -> (Vec<Self::Record>, bool);

    fn report(record: &Self::Record) -> Report;
}

pub(super) fn ask_datagram<F: Family>(node: &Node, now: i64, lease: Leased) -> Answer<F> {
    let query = F::format().encode(&F::query_for(lease), QueryMode::Udp, XID).expect("it exists");
    let reply = F::answer_datagram(node, now, &query);
    let reply = reply.map(|reply| decode::<F>(&reply, &mut ServerClock::default(), node, now));
    let (records, is_complete) = reply.map(F::read_datagram).unwrap_or_default();
    Answer { server: node.position(), records, is_complete }
}

/// Asks for all leases, or for those that changed between two times of the server's clock.
pub(super) fn ask_bulk<F: Family>(
    node: &Node,
    now: i64,
    start: Option<u32>,
    end: Option<u32>,
) -> Answer<F> {
    let (octets, _) = connect::<F>(node, now, QueryMode::Bulk, start, end).read(node, now);
    let parts = parts_of::<F>(decode_stream::<F>(&octets, &mut ServerClock::default(), node, now));
    let mut answer = Answer { server: node.position(), records: Vec::new(), is_complete: false };
    for part in parts {
        match part {
            AnswerPart::Record { record, .. } => answer.records.push(record),
            AnswerPart::Complete { outcome, .. } => {
                answer.is_complete = outcome == QueryOutcome::Complete;
            }
        }
    }
    answer
}

/// Opens a connection, and sends the query for all leases on it.
pub(super) fn connect<F: Family>(
    node: &Node,
    now: i64,
    mode: QueryMode,
    start: Option<u32>,
    end: Option<u32>,
) -> Connection {
    let query = F::over_tcp(&F::query_for_all(), start, end);
    let query = F::format().encode(&query, mode, XID).expect("it exists");
    Connection::open(node, now, F::REQUESTOR, &query)
}

/// Decodes the messages of a connection. Each follows its length in two octets.
pub(super) fn decode_stream<F: Family>(
    mut octets: &[u8],
    clock: &mut ServerClock,
    node: &Node,
    now: i64,
) -> Vec<F::Reply> {
    let mut replies = Vec::new();
    while let Some((len, rest)) = octets.split_first_chunk() {
        let message;
        (message, octets) = rest.split_at(u16::from_be_bytes(*len).into());
        replies.push(decode::<F>(message, clock, node, now));
    }
    replies
}

fn decode<F: Family>(message: &[u8], clock: &mut ServerClock, node: &Node, now: i64) -> F::Reply {
    let sender = (ServerIndex(node.position() as u16), SocketAddr::new(F::REQUESTOR, 0));
    let received = UnixSeconds::from_unix(now / 1000);
    F::format().decode(message, clock, received, sender).expect("a reply can be decoded")
}

fn parts_of<F: Family>(replies: Vec<F::Reply>) -> Vec<AnswerPart<F::Record>> {
    let (mut transactions, mut parts) = (Transactions::new(Dialect::Rfc), Vec::new());
    transactions.ask(0, XID);
    for reply in replies {
        F::receive_bulk(&mut transactions, reply, &mut parts).expect("the reply is in order");
    }
    parts
}

fn millis(time: UnixSeconds) -> i64 {
    i64::from(time.unix()) * 1000
}

impl Family for QueryFormat {
    const REQUESTOR: IpAddr = IpAddr::V4(super::ADDRESS);

    fn format() -> QueryFormat {
        QueryFormat { giaddr: super::ADDRESS, ..QueryFormat::default() }
    }

    fn query_for(lease: Leased) -> Query {
        let address = lease.ipv4().expect("it is of this family");
        let vpn = vpn_of(position_of(lease));
        // The first octet of an identifier is its type.
        let vpn = vpn.identifier().map_or(QueryVpn::Global, |vss| QueryVpn::Name(vss[1..].into()));
        Query { vpn, ..QueryKey::Address(address.ip).into() }
    }

    fn query_for_all() -> Query {
        Query { vpn: QueryVpn::All, ..QueryKey::Everything.into() }
    }

    fn answer_datagram(node: &Node, now: i64, query: &[u8]) -> Option<Vec<u8>> {
        server::answer_datagram(node, now, query)
    }

    fn read_datagram(reply: Reply) -> (Vec<Record>, bool) {
        (Vec::from_iter(reply.record), true)
    }

    fn report(record: &Record) -> Report {
        let mut vpns = (0..VPNS_LEN).map(vpn_of);
        let vpn = vpns.find(|vpn| vpn.identifier() == record.vss()).unwrap_or(vpn_of(0));
        let hardware = record.hardware().map(|hardware| hardware.octets);
        let line = record.relay_agent_information().and_then(|relay| relay.circuit_id());
        Report {
            server: record.server.0.into(),
            lease: Leased::V4(LeaseKey { vpn: vpn.number(), ip: record.address }),
            is_active: record.state.is_active(),
            client: record.client_identifier().or(hardware.as_deref()).and_then(last),
            line: line.and_then(last),
            age: record.last_transaction.map(|time| millis(record.sent_at) - millis(time)),
            expires: record.expires.map(millis),
        }
    }
}

impl Family for QueryFormat6 {
    const REQUESTOR: IpAddr = IpAddr::V6(super::ADDRESS6);

    fn format() -> QueryFormat6 {
        QueryFormat6 { duid: vec![0, 2, 0, 0, 0, 9, u8::MAX] }
    }

    fn query_for(lease: Leased) -> Query6 {
        QueryKey6::Address(lease.ipv6().expect("it is of this family").address).into()
    }

    fn query_for_all() -> Query6 {
        QueryKey6::Link.into()
    }

    fn answer_datagram(node: &Node, now: i64, query: &[u8]) -> Option<Vec<u8>> {
        server::answer_datagram6(node, now, query)
    }

    fn read_datagram(reply: Reply6) -> (Vec<Record6>, bool) {
        let status = Self::status(&reply).status;
        let records = parts_of::<Self>(vec![reply]).into_iter().filter_map(|part| match part {
            AnswerPart::Record { record, .. } => Some(record),
            AnswerPart::Complete { .. } => None,
        });
        (records.collect(), matches!(status, QueryStatus::Success | QueryStatus::NotConfigured))
    }

    fn report(record: &Record6) -> Report {
        // Some routers share a DUID, but each has its own link-local address.
        let peer =
            record.relays().outwards().next().map(|relay| relay.header.peer_address.octets());
        Report {
            server: record.server.0.into(),
            lease: Leased::V6(Prefix6::new(record.address, record.len)),
            is_active: record.is_active(),
            client: last(peer.as_ref().map_or(record.duid(), |peer| peer)),
            line: record.relay_option(OptionCode::INTERFACE_ID).and_then(last),
            age: Some(millis(record.sent_at) - millis(record.last_transaction)),
            expires: record.expires.map(millis),
        }
    }
}

/// Every identifier of a client or line ends with its number.
pub(super) fn last(identifier: &[u8]) -> Option<u8> {
    identifier.last().copied()
}
