//! The server's side of a query: the calls into `server-rules` that `server-net` makes.

use crate::members::Node;
use crate::packets::facts_of;
use replication_ledger::{
    Binding, BindingKey, LeaseKey, LedgerView, PastUnreadable, PastView, Present, ReferenceTable,
};
use replication_member::{LateChanges, MemberView};
use server_rules::leasequery::{
    self, AnsweringMember, CallTime, Connected, LeasequeryConnection, LeasequerySource, Next,
    TlsOffer,
};
use server_rules::{Arrival, Intent, NetworkIndex, Offers, ParsedMessage, decide};
use server_wire::Message;
use server_wire::v6::Packet;
use std::net::IpAddr;
use std::time::Duration;

/// A silent member delays the first reply of a connection. A query takes no simulated time, so its
/// connection counts as this old.
const WAITED: Duration = Duration::from_secs(5);

/// Returns the reply to a DHCPv4 query over UDP, if there is one.
pub(super) fn answer_datagram(node: &Node, now: i64, query: &[u8]) -> Option<Vec<u8>> {
    let message = Message::decode(query).expect("a query can be decoded");
    let view = node.journal.view(&node.table);
    let (index, facts) = (NetworkIndex::new(&view.globals().settings), facts_of(node));
    let context = node.context(&view, &index, &facts, now, false);
    let local = facts.server_identifier;
    let arrival = Arrival { source: super::ADDRESS, source_port: 67, local, link: None };
    let (parsed, mut reply) = (ParsedMessage::new(&message), Vec::new());
    let Intent::Leasequery(plan) = decide(&parsed, arrival, &context, &mut Offers::default())
    else {
        return None;
    };
    leasequery::encode(&plan, &mut reply);
    Some(reply)
}

/// Returns the reply to a DHCPv6 query over UDP, if there is one.
pub(super) fn answer_datagram6(node: &Node, now: i64, query: &[u8]) -> Option<Vec<u8>> {
    let packet = Packet::decode(query).expect("a query can be decoded");
    let (view, mut reply) = (node.journal.view(&node.table), Vec::new());
    let knowledge = node.knowledge(now);
    leasequery::v6::answer_datagram(&packet, super::ADDRESS6, &view, knowledge, &mut reply).ok()?;
    Some(reply)
}

fn call_time(node: &Node, now: i64) -> CallTime {
    CallTime { knowledge: node.knowledge(now), uptime: Duration::from_millis(now as u64) }
}

/// The server's end of a TCP connection.
pub(super) struct Connection(LeasequeryConnection<Unchanged>);

impl Connection {
    /// Accepts a connection, and receives a query on it.
    pub(super) fn open(node: &Node, now: i64, requestor: IpAddr, query: &[u8]) -> Connection {
        let connected = Connected {
            requestor,
            secured: false,
            certificate_checked: false,
            tls: TlsOffer::Absent,
        };
        let me =
            AnsweringMember { id: node.id, server_identifier: facts_of(node).server_identifier };
        let accepted =
            CallTime { uptime: call_time(node, now).uptime - WAITED, ..call_time(node, now) };
        let mut connection = LeasequeryConnection::new(connected, me, accepted);
        connection.receive(query, call_time(node, now));
        Connection(connection)
    }

    /// Returns everything that the server sends now, and whether the connection stays open.
    pub(super) fn read(&mut self, node: &Node, now: i64) -> (Vec<u8>, bool) {
        let mut octets = Vec::new();
        loop {
            match self.0.proceed(node, call_time(node, now), &mut octets, usize::from(u16::MAX)) {
                Next::More => {}
                next => return (octets, matches!(next, Next::Wait { .. })),
            }
        }
    }
}

impl LeasequerySource for Node {
    type View<'v> = MemberView<'v, ReferenceTable>;
    type Past = Unchanged;

    fn with_view<R>(&self, look: impl for<'v> FnOnce(&Self::View<'v>) -> R) -> R {
        look(self.journal.view(&self.table).for_queries())
    }

    fn past(&self, _: Option<&BindingKey>) -> Result<Unchanged, PastUnreadable> {
        Ok(Unchanged(self.table.globals().applied_index))
    }

    fn late_changes(&self, now: Present) -> LateChanges {
        self.standing.late_changes(now)
    }
}

/// The snapshot for a bulk query. It is never read, because a reply takes no simulated time.
pub(crate) struct Unchanged(u64);

impl PastView for Unchanged {
    fn index(&self) -> u64 {
        self.0
    }

    fn binding(&self, _: LeaseKey) -> Result<Option<Binding>, PastUnreadable> {
        unreachable!("no binding changes during a reply")
    }

    fn addresses(
        &self,
        _: &BindingKey,
        _: Option<LeaseKey>,
        _: usize,
    ) -> Result<Vec<LeaseKey>, PastUnreadable> {
        unreachable!("no query has a key")
    }

    fn knows(&self, _: &BindingKey) -> Result<bool, PastUnreadable> {
        unreachable!("no query has a key")
    }
}
