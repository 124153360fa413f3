//! Leasequeries by address over UDP. `server-requestor` encodes them, `server-rules` answers them as
//! it does for `server-net`, and `server-requestor` decodes and reconciles the replies.

use super::machine::Machine;
use super::network::{Kind, Leased};
use super::oracle::{BEGUN_AT_MILLIS, true_millis};
use replication_ledger::{LeasequerySettings, LedgerView, Prefix, Prefix6};
use server_requestor::{
    AnswerPart, Dialect, Protocol, Query, QueryFormat, QueryFormat6, QueryKey, QueryKey6,
    QueryMode, QueryStatus, QueryVpn, Reconcile, Reconciler, Record, Record6, ServerClock,
    ServerIndex, Transactions, UnixSeconds,
};
use server_rules::{
    Arrival, DecisionContext, Intent, MemberFacts, NetworkIndex, Offers, ParsedMessage, decide,
    leasequery,
};
use server_wire::Message;
use server_wire::v6::{OptionCode, Packet};
use std::cell::Cell;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};

const REQUESTOR: Ipv4Addr = Ipv4Addr::new(198, 51, 100, 1);
const REQUESTOR6: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0xffff, 0, 0, 0, 0, 1);
const XID: u32 = 1;

/// A running lease in a reply.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Report {
    pub(crate) lease: Leased,
    pub(crate) client: u32,
    pub(crate) line: Option<u8>,
    pub(crate) age_seconds: i64,
}

#[derive(Debug)]
pub(crate) struct Replies {
    /// The lease that each server reports at the address. `None` if it gives no answer.
    pub(crate) by_server: Vec<Option<Reply>>,
    pub(crate) reconciled: Reply,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Reply {
    Leased(Report),
    Denied,
}

/// Returns the settings that permit the requestor.
pub(crate) fn settings() -> LeasequerySettings {
    LeasequerySettings {
        permitted: vec![Prefix { address: REQUESTOR, len: 32 }],
        permitted6: vec![Prefix6::single(REQUESTOR6)],
        ..LeasequerySettings::default()
    }
}

/// Asks these servers for the first address of a lease.
pub(crate) fn ask(servers: &[&Machine], lease: Leased) -> Replies {
    match lease {
        Leased::V4(address) => {
            let is_red = lease.kind() == Kind::Red;
            let vpn = if is_red { QueryVpn::Name(b"red"[..].into()) } else { QueryVpn::Global };
            let query = Query { vpn, ..QueryKey::Address(address.ip).into() };
            let records =
                servers.iter().zip(0..).map(|(server, position)| ask4(server, position, &query));
            reconcile(records, |record| report4(record, lease))
        }
        Leased::V6(prefix) => {
            let records = servers
                .iter()
                .zip(0..)
                .map(|(server, position)| ask6(server, position, prefix.address));
            // A reply also has the other leases of the client.
            let is_asked_for = |report: &Report| {
                report.lease.overlaps(Leased::V6(Prefix6::single(prefix.address)))
            };
            reconcile(records, |record| report6(record).filter(is_asked_for))
        }
    }
}

fn reconcile<R: Reconcile>(
    answers: impl Iterator<Item = Option<Vec<R>>>,
    report: impl Fn(&R) -> Option<Report>,
) -> Replies {
    let mut reconciler = Reconciler::new(false);
    let mut by_server = Vec::new();
    for records in answers {
        let reply = |records: &Vec<R>| {
            records.iter().find_map(&report).map_or(Reply::Denied, Reply::Leased)
        };
        by_server.push(records.as_ref().map(reply));
        for record in records.into_iter().flatten() {
            reconciler.add(record);
        }
    }
    let winner = reconciler.iter().find_map(|known| report(&known.best));
    Replies { by_server, reconciled: winner.map_or(Reply::Denied, Reply::Leased) }
}

fn ask4(server: &Machine, position: u16, query: &Query) -> Option<Vec<Record>> {
    let format = QueryFormat { giaddr: REQUESTOR, ..QueryFormat::default() };
    let query = Protocol::encode(&format, query, QueryMode::Udp, XID).expect("the query exists");
    let message = Message::decode(&query).expect("a query can be decoded");
    let member = &server.member;
    let local = Ipv4Addr::new(192, 0, 2, 1);
    let me =
        MemberFacts { id: member.member_id(), server_identifier: local, addresses: Vec::new() };
    let arrival = Arrival { source: REQUESTOR, source_port: 67, local, link: None };
    let now = member.lease_time();
    let mut reply = Vec::new();
    member.with_view(|view| {
        let index = NetworkIndex::new(&view.globals().settings);
        let context = DecisionContext {
            view,
            index: &index,
            me: &me,
            mode: member.standing_for_clients().1,
            is_unconfirmed: member.is_unconfirmed(),
            is_late: false,
            now,
            knowledge: member.knowledge(view.globals()),
            serving: &[],
            findings: Cell::default(),
        };
        let parsed = ParsedMessage::new(&message);
        let intent = decide(&parsed, arrival, &context, &mut Offers::default());
        let Intent::Leasequery(plan) = intent else { return None };
        leasequery::encode(&plan, &mut reply);
        Some(())
    })?;
    Some(Vec::from_iter(decode(&format, &reply, position).record))
}

fn ask6(server: &Machine, position: u16, address: Ipv6Addr) -> Option<Vec<Record6>> {
    let format = QueryFormat6 { duid: vec![0, 2, 0, 0, 0, 9, u8::MAX] };
    let query = Protocol::encode(&format, &QueryKey6::Address(address).into(), QueryMode::Udp, XID);
    let query = query.expect("the query exists");
    let packet = Packet::decode(&query).expect("a query can be decoded");
    let mut reply = Vec::new();
    server.member.with_view(|view| {
        let knowledge = server.member.knowledge(view.globals());
        leasequery::v6::answer_datagram(&packet, REQUESTOR6, view, knowledge, &mut reply).ok()
    })?;
    let reply = decode(&format, &reply, position);
    let status = QueryFormat6::status(&reply).status;
    if !matches!(status, QueryStatus::Success | QueryStatus::NotConfigured) {
        return None;
    }
    let mut transactions = Transactions::new(Dialect::Rfc);
    transactions.ask(0, XID);
    let mut parts = Vec::new();
    QueryFormat6::receive_bulk(&mut transactions, reply, &mut parts).expect("it is in order");
    let records = parts.into_iter().filter_map(|part| match part {
        AnswerPart::Record { record, .. } => Some(record),
        AnswerPart::Complete { .. } => None,
    });
    Some(records.collect())
}

fn decode<F: Protocol>(format: &F, reply: &[u8], position: u16) -> F::Reply {
    let sender = (ServerIndex(position), SocketAddr::new(REQUESTOR.into(), 0));
    let received = UnixSeconds::from_unix(((BEGUN_AT_MILLIS + true_millis()) / 1000) as i64);
    let decoded = format.decode(reply, &mut ServerClock::default(), received, sender);
    decoded.expect("a reply can be decoded")
}

fn report4(record: &Record, lease: Leased) -> Option<Report> {
    let line = record.relay_agent_information().and_then(|relay| relay.circuit_id());
    record.state.is_active().then(|| Report {
        lease,
        client: client_of(&record.hardware().expect("a lease has a client").octets),
        line: line.and_then(|line| line.last().copied()),
        age_seconds: record.sent_at.seconds_since(record.last_transaction.expect("it has an age")),
    })
}

fn report6(record: &Record6) -> Option<Report> {
    record.is_active().then(|| Report {
        lease: Leased::V6(Prefix6::new(record.address, record.len)),
        client: client_of(record.duid()),
        line: record.relay_option(OptionCode::INTERFACE_ID).and_then(|line| line.last().copied()),
        age_seconds: record.sent_at.seconds_since(record.last_transaction),
    })
}

/// A hardware address or DUID ends with the number of its client.
fn client_of(identifier: &[u8]) -> u32 {
    u32::from_be_bytes(*identifier.last_chunk().expect("it is long enough"))
}
