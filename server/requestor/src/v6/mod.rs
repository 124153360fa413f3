//! DHCPv6 as a [`Protocol`]: single (RFC 5007), bulk (RFC 5460) and active (RFC 7653) leasequery.

mod answer;
mod print;
mod query;
mod reconcile;
mod socket;

pub use answer::{Record6, Reply6, ReplyFault};
pub use print::PrintedRecord6;
pub use query::{Query6, QueryFormat6};
pub use server_wire::v6::leasequery::QueryKey as QueryKey6;

use crate::{
    ActiveStep, AnswerPart, Dialect, Findings, IgnoredReply, Pauses, Plan, Protocol, ProtocolError,
    QueryMode, QueryOutcome, QueryStatus, ReceivedReply, RequestorError, Resume, ServerClock,
    ServerIndex, StatusReport, Transactions, UdpQuerier, UdpServer, UdpSettings, Unaskable,
    UnixSeconds,
};
use server_wire::Framing;
use server_wire::v6::leasequery::{transaction_id_of, xid_of};
use server_wire::v6::{MessageType, Writer};
use std::net::{Ipv6Addr, SocketAddr, SocketAddrV6};
use std::time::Duration;
use tokio::net::UdpSocket;

/// A plan for DHCPv6 servers.
pub type Plan6 = Plan<QueryFormat6>;

/// Sends single queries to DHCPv6 servers.
pub type UdpQuerier6 = UdpQuerier<QueryFormat6>;

/// The answer of one DHCPv6 server to one query over UDP.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServerAnswer6 {
    /// All leases of one client on one link.
    Known(Vec<Record6>),
    /// The client has leases on these links. Each needs a query of its own.
    Links(Vec<Ipv6Addr>),
    /// No client has this address, or this client has no lease.
    Unknown,
    /// The server does not manage the address.
    NotConfigured,
    /// The server refuses the query.
    Refused(StatusReport),
    /// No answer that counts, and why the last reply was ignored if there was one.
    Missing(Option<IgnoredReply>),
}

impl ServerAnswer6 {
    fn from_reply(reply: Reply6, query: &Query6) -> Result<ServerAnswer6, IgnoredReply> {
        let names_link = !query.link.is_unspecified();
        match reply.status.status {
            QueryStatus::Success => {}
            QueryStatus::NotConfigured if !names_link => return Ok(ServerAnswer6::NotConfigured),
            _ => return Ok(ServerAnswer6::Refused(reply.status)),
        }
        match reply.records.first() {
            Some(record) if record.vss() != query.vpn.vss().as_deref() => {
                Err(IgnoredReply::OtherVpn)
            }
            Some(record) if !record.is_about(&query.key) => Err(IgnoredReply::OtherSubject),
            Some(_) => Ok(ServerAnswer6::Known(reply.records)),
            None if reply.links.is_empty() => Ok(ServerAnswer6::Unknown),
            // Such a list would lead from query to query for ever.
            None if names_link || reply.links.contains(&Ipv6Addr::UNSPECIFIED) => {
                Err(IgnoredReply::OtherSubject)
            }
            None => Ok(ServerAnswer6::Links(reply.links)),
        }
    }
}

impl Protocol for QueryFormat6 {
    type Server = SocketAddrV6;
    type Query = Query6;
    type Record = Record6;
    type Reply = Reply6;
    type Answer = ServerAnswer6;
    type Listed = ();

    const XID_MASK: u32 = 0xff_ffff;
    /// LQ_MAX_RT (RFC 5007 section 4.1.4).
    const PAUSES: Pauses = Pauses { max: Duration::from_secs(10), min_unproven: None };

    fn dialect(&self) -> Dialect {
        Dialect::Rfc
    }

    fn framing(&self) -> Framing {
        Framing::Dhcp6
    }

    fn check(&self, query: &Query6, mode: QueryMode) -> Result<(), Unaskable> {
        query.encode(mode, self, 0).map(drop)
    }

    fn encode(&self, query: &Query6, mode: QueryMode, xid: u32) -> Result<Vec<u8>, Unaskable> {
        query.encode(mode, self, xid)
    }

    fn everything() -> Query6 {
        Query6::from(QueryKey6::Link)
    }

    fn start_time(query: &Query6) -> Option<u32> {
        query.start_time
    }

    fn end_time(query: &Query6) -> Option<u32> {
        query.end_time
    }

    fn over_tcp(query: &Query6, start_time: Option<u32>, end_time: Option<u32>) -> Query6 {
        Query6 { start_time, end_time, ..query.clone() }
    }

    fn is_about(record: &Record6, query: &Query6) -> bool {
        record.is_about(&query.key)
    }

    fn tls_request(xid: u32) -> Vec<u8> {
        let mut frame = Vec::new();
        let framed = Framing::Dhcp6.frame(&mut frame, |out| {
            Writer::append(out, |writer| {
                writer.header(MessageType::STARTTLS, transaction_id_of(xid))
            })
        });
        debug_assert_eq!(framed, Ok(Ok(())));
        frame
    }

    fn tls_status(server: SocketAddr, message: &[u8]) -> Result<StatusReport, RequestorError> {
        answer::read_tls(message).map_err(|fault| RequestorError::Unusable { server, fault })
    }

    fn decode(
        &self,
        message: &[u8],
        clock: &mut ServerClock,
        received: UnixSeconds,
        (index, server): (ServerIndex, SocketAddr),
    ) -> Result<Reply6, RequestorError> {
        answer::read(message, self, clock, received, index)
            .map_err(|fault| RequestorError::Unusable { server, fault })
    }

    fn xid(reply: &Reply6) -> u32 {
        reply.xid
    }

    fn status(reply: &Reply6) -> &StatusReport {
        &reply.status
    }

    fn receive_bulk(
        transactions: &mut Transactions,
        reply: Reply6,
        parts: &mut Vec<AnswerPart<Record6>>,
    ) -> Result<(), ProtocolError> {
        // RFC 5460 section 6.3.1. [Y-21] DATA without client data has no effect.
        let is_last = match reply.message_type {
            MessageType::LEASEQUERY_REPLY => !reply.has_client_data,
            other => other == MessageType::LEASEQUERY_DONE,
        };
        let query = transactions.query_of(reply.xid, is_last)?;
        parts.extend(reply.records.into_iter().map(|record| AnswerPart::Record { query, record }));
        if is_last {
            let outcome = match reply.status.status {
                QueryStatus::Success => QueryOutcome::Complete,
                _ => QueryOutcome::Refused(reply.status),
            };
            parts.push(AnswerPart::Complete { query, outcome });
        }
        Ok(())
    }

    fn receive_active(
        resume: &mut Resume,
        reply: Reply6,
        steps: &mut Vec<ActiveStep<Record6>>,
    ) -> Result<(), ProtocolError> {
        let is_done = reply.message_type == MessageType::LEASEQUERY_DONE;
        steps.extend(reply.records.into_iter().map(ActiveStep::Record));
        steps.push(resume.receive_status(reply.status, is_done, reply.base_time));
        Ok(())
    }

    async fn open_udp(
        &self,
        servers: Vec<SocketAddrV6>,
        _: &[Query6],
        settings: &UdpSettings,
    ) -> Result<(Vec<UdpServer<Self>>, UdpSocket), RequestorError> {
        if settings.authenticator.is_some() {
            return Err(Unaskable::Authenticated6.into());
        }
        let socket = socket::bind(settings.port).await?;
        let servers =
            servers.into_iter().map(|address| UdpServer { address, format: self.clone() });
        Ok((servers.collect(), socket))
    }

    fn receive_udp(
        querier: &mut UdpQuerier6,
        now: Duration,
        received: UnixSeconds,
        from: SocketAddr,
        datagram: &[u8],
    ) -> ReceivedReply {
        let decode = || {
            let [message_type, id @ ..] = *datagram.first_chunk::<4>()?;
            let is_reply = MessageType(message_type) == MessageType::LEASEQUERY_REPLY;
            let index = querier.sender(from, xid_of(id)).filter(|_| is_reply)?;
            let (mut clock, server) = (ServerClock::default(), ServerIndex(index as u16));
            let reply = answer::read(datagram, querier.format(index), &mut clock, received, server);
            Some((index, reply.ok()?))
        };
        let Some((index, reply)) = decode() else { return ReceivedReply::NotForQuerier };
        querier.accept(now, index, reply.xid, |query| ServerAnswer6::from_reply(reply, query))
    }

    fn missing(ignored: Option<IgnoredReply>) -> ServerAnswer6 {
        ServerAnswer6::Missing(ignored)
    }

    fn findings(
        answer: ServerAnswer6,
        query: &Query6,
        server: ServerIndex,
        settings: &UdpSettings,
        (): &mut (),
    ) -> Result<Findings<Self>, Option<IgnoredReply>> {
        let complete = Findings::from(QueryOutcome::Complete);
        match answer {
            ServerAnswer6::Known(mut records) => {
                records.iter_mut().for_each(|record| record.server = server);
                Ok(Findings { records, ..complete })
            }
            ServerAnswer6::Links(links) if settings.follow_associated => {
                let further = links.into_iter().map(|link| Query6 { link, ..query.clone() });
                Ok(Findings { further: further.collect(), ..complete })
            }
            ServerAnswer6::Links(_) => Ok(QueryOutcome::Shortened.into()),
            ServerAnswer6::Unknown | ServerAnswer6::NotConfigured => {
                Ok(QueryOutcome::Unknown.into())
            }
            ServerAnswer6::Refused(status) => Ok(QueryOutcome::Refused(status).into()),
            ServerAnswer6::Missing(ignored) => Err(ignored),
        }
    }
}

#[cfg(test)]
mod tests;
