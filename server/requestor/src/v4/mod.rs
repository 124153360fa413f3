//! DHCPv4 as a [`Protocol`]. Its messages are in `query.rs` and `answer.rs`.

mod socket;

use crate::protocol::{Findings, Protocol, Reconcile};
use crate::{
    ActiveStep, AnswerPart, Dialect, IgnoredReply, Pauses, ProtocolError, Query, QueryFormat,
    QueryKey, QueryMode, QueryOutcome, Reason, ReceivedReply, Record, Reply, RequestorError,
    Resume, ServerAnswer, ServerClock, ServerIndex, StatusReport, Transactions, UdpQuerier,
    UdpServer, UdpSettings, Unaskable, UnixSeconds, answer, reconcile, subject,
};
use server_wire::{
    CodePoints, Framing, Header, MESSAGE_LEN_MAX, Message, MessageType, MessageWriter, Op,
    OptionCode,
};
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::time::Duration;
use tokio::net::UdpSocket;

impl Protocol for QueryFormat {
    type Server = SocketAddrV4;
    type Query = Query;
    type Record = Record;
    type Reply = Reply;
    type Answer = ServerAnswer;
    type Listed = BTreeSet<(Option<Vec<u8>>, Ipv4Addr)>;

    const XID_MASK: u32 = u32::MAX;
    /// RFC 4388 permits up to 70 s, the draft of 2001 a minute.
    const PAUSES: Pauses =
        Pauses { max: Duration::from_secs(60), min_unproven: Some(Duration::from_secs(10)) };

    fn dialect(&self) -> Dialect {
        self.dialect
    }

    fn framing(&self) -> Framing {
        QueryFormat::framing(self)
    }

    fn check(&self, query: &Query, mode: QueryMode) -> Result<(), Unaskable> {
        query.check(mode, self)
    }

    fn encode(&self, query: &Query, mode: QueryMode, xid: u32) -> Result<Vec<u8>, Unaskable> {
        let mut octets = Vec::new();
        query.write(mode, self, xid, &mut octets)?;
        Ok(octets)
    }

    fn everything() -> Query {
        Query::from(QueryKey::Everything)
    }

    fn start_time(query: &Query) -> Option<u32> {
        query.start_time
    }

    fn end_time(query: &Query) -> Option<u32> {
        query.end_time
    }

    fn over_tcp(query: &Query, start_time: Option<u32>, end_time: Option<u32>) -> Query {
        Query { start_time, end_time, reservations: false, ..query.clone() }
    }

    fn is_about(record: &Record, query: &Query) -> bool {
        subject::is_about(record, &query.key)
    }

    /// Returns a framed DHCPTLS, whose only option is its type.
    fn tls_request(xid: u32) -> Vec<u8> {
        let mut frame = Vec::new();
        let framed = Framing::TwoOctet.frame(&mut frame, |out| {
            let mut writer = MessageWriter::new(out, MESSAGE_LEN_MAX).without_padding();
            writer.header(&Header { xid, ..Header::new(Op::BootRequest) });
            let number = CodePoints::default().number(MessageType::Tls);
            let written = writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, number);
            writer.finish();
            written
        });
        // A header and one option always fit into a frame.
        debug_assert_eq!(framed, Ok(Ok(())));
        frame
    }

    fn tls_status(server: SocketAddr, message: &[u8]) -> Result<StatusReport, RequestorError> {
        let (mut clock, sender) = (ServerClock::default(), (ServerIndex(0), server));
        let reply = Self::default().decode(message, &mut clock, UnixSeconds::NEVER, sender)?;
        match reply.message_type {
            MessageType::Tls => Ok(reply.status),
            message_type => Err(RequestorError::Unexpected { server, message_type }),
        }
    }

    fn decode(
        &self,
        message: &[u8],
        clock: &mut ServerClock,
        received: UnixSeconds,
        (index, server): (ServerIndex, SocketAddr),
    ) -> Result<Reply, RequestorError> {
        let message = Message::decode(message)
            .map_err(|source| RequestorError::Malformed { server, source })?;
        answer::read(&message, self, clock, received, index)
            .map_err(|_| RequestorError::NoAnswer { server })
    }

    fn xid(reply: &Reply) -> u32 {
        reply.xid
    }

    fn status(reply: &Reply) -> &StatusReport {
        &reply.status
    }

    fn receive_bulk(
        transactions: &mut Transactions,
        reply: Reply,
        parts: &mut Vec<AnswerPart>,
    ) -> Result<(), ProtocolError> {
        transactions.receive(reply).map(|part| parts.push(part))
    }

    fn receive_active(
        resume: &mut Resume,
        reply: Reply,
        steps: &mut Vec<ActiveStep>,
    ) -> Result<(), ProtocolError> {
        resume.receive(reply).map(|step| steps.push(step))
    }

    async fn open_udp(
        &self,
        servers: Vec<SocketAddrV4>,
        queries: &[Query],
        settings: &UdpSettings,
    ) -> Result<(Vec<UdpServer>, UdpSocket), RequestorError> {
        let servers: Vec<UdpServer> = servers
            .into_iter()
            .map(|address| socket::server(address, queries, *self, settings))
            .collect::<Result<_, _>>()?;
        let socket = socket::bind(&servers, settings).await?;
        Ok((servers, socket))
    }

    fn receive_udp(
        querier: &mut UdpQuerier,
        now: Duration,
        received: UnixSeconds,
        from: SocketAddr,
        datagram: &[u8],
    ) -> ReceivedReply {
        match (from, Message::decode(datagram)) {
            (SocketAddr::V4(from), Ok(message)) => querier.receive(now, received, from, &message),
            _ => ReceivedReply::NotForQuerier,
        }
    }

    fn missing(ignored: Option<IgnoredReply>) -> ServerAnswer {
        ServerAnswer::Missing(ignored)
    }

    fn findings(
        answer: ServerAnswer,
        query: &Query,
        server: ServerIndex,
        settings: &UdpSettings,
        listed: &mut Self::Listed,
    ) -> Result<Findings<Self>, Option<IgnoredReply>> {
        let (mut record, associated, may_be_shortened) = match answer {
            ServerAnswer::Unknown => return Ok(QueryOutcome::Unknown.into()),
            ServerAnswer::Missing(ignored) => return Err(ignored),
            ServerAnswer::Known { record, associated, may_be_shortened } => {
                (record, associated, may_be_shortened)
            }
        };
        let is_followed = settings.follow_associated && !matches!(query.key, QueryKey::Address(_));
        let vss = query.vpn.vss();
        listed.insert((vss.clone(), record.address));
        // The answer has the data of one address of the client, and lists the others.
        let further = associated
            .into_iter()
            .filter(|address| is_followed && listed.insert((vss.clone(), *address)))
            .map(|address| Query {
                vpn: query.vpn.clone(),
                more_options: query.more_options.clone(),
                ..Query::from(QueryKey::Address(address))
            });
        record.server = server;
        let outcome = match is_followed && may_be_shortened {
            true => QueryOutcome::Shortened,
            false => QueryOutcome::Complete,
        };
        Ok(Findings { records: vec![record], further: further.collect(), outcome })
    }
}

impl Reconcile for Record {
    type Key = Ipv4Addr;

    fn key(&self) -> Ipv4Addr {
        self.address
    }

    fn server(&self) -> ServerIndex {
        self.server
    }

    fn vss(&self) -> Option<&[u8]> {
        self.option(OptionCode::VSS)
    }

    fn agrees_with(&self, other: &Record) -> bool {
        Record::agrees_with(self, other)
    }

    // [B-41] A free address is AVAILABLE at its owner, and REMOTE at the other servers.
    fn complements(&self, other: &Record) -> bool {
        let states = [self.state, other.state];
        let free = [server_wire::DhcpState::Available, server_wire::DhcpState::Remote];
        free.into_iter().all(|state| states.contains(&crate::answer::RecordState::Reported(state)))
    }

    fn compare(&self, other: &Record) -> (Ordering, Reason) {
        reconcile::better(self, other)
    }
}
