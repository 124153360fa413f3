//! One answer: what a server reports about one address. Times are converted to the requestor's
//! clock.
//!
//! Bulk answers have millions of records, so a [`Record`] is small. Only the values that
//! reconciling needs have fields. The options are in one buffer.

use super::query::{Dialect, Hardware, QueryFormat};
use super::unix_seconds::UnixSeconds;
use server_wire::options::o156_dhcp_state::DATA_SOURCE_REMOTE;
use server_wire::{
    DhcpState, DraftStatus, DraftStatusCode, Message, MessageType, Op, OptionCode,
    RelayAgentInformation, StatusCode,
};
use std::fmt;
use std::net::Ipv4Addr;

/// The position of a server in the list of servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ServerIndex(pub u16);

/// The state of an address in an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordState {
    /// A state of RFC 6926 section 6.2.7.
    Reported(DhcpState),
    /// Not leased. The server sent no state.
    Unassigned,
}

impl RecordState {
    /// Returns the state as one word in lower case.
    pub const fn as_str(self) -> &'static str {
        match self {
            RecordState::Reported(DhcpState::Available) => "available",
            RecordState::Reported(DhcpState::Active) => "active",
            RecordState::Reported(DhcpState::Expired) => "expired",
            RecordState::Reported(DhcpState::Released) => "released",
            RecordState::Reported(DhcpState::Abandoned) => "abandoned",
            RecordState::Reported(DhcpState::Reset) => "reset",
            RecordState::Reported(DhcpState::Remote) => "remote",
            RecordState::Reported(DhcpState::Transitioning) => "transitioning",
            RecordState::Unassigned => "unassigned",
        }
    }

    /// True if a client has the address.
    pub fn is_active(self) -> bool {
        self == RecordState::Reported(DhcpState::Active)
    }
}

/// The answer of one server about one address. All times are by the requestor's clock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The address.
    pub address: Ipv4Addr,
    /// The server that sent it.
    pub server: ServerIndex,
    /// Its state.
    pub state: RecordState,
    /// True if the server received this from another server.
    pub remote: bool,
    /// True if it comes from a reservation (draft of 2001).
    pub reservation: bool,
    /// True if the times are exact to the second: they are relative to a base-time that agrees
    /// with the requestor's clock.
    pub exact: bool,
    hlen: u8,
    htype: u8,
    chaddr: [u8; 16],
    /// The Server Identifier of the answer.
    pub server_identifier: Option<Ipv4Addr>,
    /// The time at which the server sent it.
    pub sent_at: UnixSeconds,
    /// The client's last transaction about this address.
    pub last_transaction: Option<UnixSeconds>,
    /// The time since which the address is in this state.
    pub start_of_state: Option<UnixSeconds>,
    /// The end of the state. [`UnixSeconds::NEVER`] for an infinite lease.
    pub expires: Option<UnixSeconds>,
    /// For each option: code, length in two octets, value.
    options: Box<[u8]>,
}

/// Options that have fields of their own, or that are about the message only.
const NOT_KEPT: [OptionCode; 9] = [
    OptionCode::DHCP_MESSAGE_TYPE,
    OptionCode::SERVER_IDENTIFIER,
    OptionCode::IP_ADDRESS_LEASE_TIME,
    OptionCode::BASE_TIME,
    OptionCode::START_TIME_OF_STATE,
    OptionCode::DHCP_STATE,
    OptionCode::DATA_SOURCE,
    OptionCode::STATUS_CODE,
    OptionCode::AUTHENTICATION,
];

impl Record {
    /// Returns the client's hardware address.
    pub fn hardware(&self) -> Option<Hardware> {
        let octets = self.chaddr.get(..usize::from(self.hlen)).unwrap_or_default();
        (!octets.is_empty()).then(|| Hardware { htype: self.htype, octets: octets.to_vec() })
    }

    /// Returns the value of an option.
    pub fn option(&self, code: OptionCode) -> Option<&[u8]> {
        self.options().find(|(found, _)| *found == code).map(|(_, value)| value)
    }

    /// Returns all options that have no field.
    pub fn options(&self) -> impl Iterator<Item = (OptionCode, &[u8])> {
        let mut rest = &self.options[..];
        std::iter::from_fn(move || {
            let (head, tail) = rest.split_first_chunk::<3>()?;
            let (value, after) = tail.split_at(usize::from(u16::from_be_bytes([head[1], head[2]])));
            rest = after;
            Some((OptionCode(head[0]), value))
        })
    }

    /// Returns option 61.
    pub fn client_identifier(&self) -> Option<&[u8]> {
        self.option(OptionCode::CLIENT_IDENTIFIER)
    }

    /// Returns option 82.
    pub fn relay_agent_information(&self) -> Option<RelayAgentInformation<'_>> {
        let raw = self.option(OptionCode::RELAY_AGENT_INFORMATION)?;
        Some(RelayAgentInformation::new(raw))
    }

    /// True if both records have the same state, client and option 82.
    pub(super) fn agrees_with(&self, other: &Record) -> bool {
        self.state == other.state
            && (self.htype, self.hlen, self.chaddr) == (other.htype, other.hlen, other.chaddr)
            && [OptionCode::CLIENT_IDENTIFIER, OptionCode::RELAY_AGENT_INFORMATION]
                .iter()
                .all(|code| self.option(*code) == other.option(*code))
            && near(self.last_transaction, other.last_transaction)
    }
}

/// True if the times may be the same. A time that only one server reports is no difference.
pub(super) fn near(one: Option<UnixSeconds>, other: Option<UnixSeconds>) -> bool {
    let apart = one.zip(other).map_or(0, |(one, other)| one.seconds_since(other));
    apart.abs() <= SKEW_IGNORED_SECONDS
}

/// The status of an answer, from the number space of either dialect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QueryStatus {
    /// Success. No status option means the same.
    Success,
    /// A failure that has no other code.
    UnspecFail,
    /// The server ended the query early.
    QueryTerminated,
    /// The server did not understand the query.
    MalformedQuery,
    /// The server does not permit the query.
    NotAllowed,
    /// The server does not support this type of query (draft of 2008).
    UnknownQueryType,
    /// The server no longer has all changes that the catch-up needs (RFC 7724).
    DataMissing,
    /// The server has no changes, and is alive (RFC 7724).
    ConnectionActive,
    /// The catch-up is complete (RFC 7724).
    CatchUpComplete,
    /// The server does not use TLS (RFC 7724).
    TlsConnectionRefused,
    /// The address or link is not in the server's configuration (RFC 5007).
    NotConfigured,
    /// The server has no active leasequery (RFC 7653).
    NotSupported,
    /// A number that no document defines.
    Unassigned(u16),
}

/// A status with the text of the server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StatusReport {
    /// The code.
    pub status: QueryStatus,
    /// The text. It is often empty.
    pub text: Box<str>,
}

impl StatusReport {
    pub(super) fn new(status: QueryStatus, text: &str) -> StatusReport {
        // The text is printed on a terminal.
        StatusReport { status, text: text.chars().filter(|c| !c.is_control()).collect() }
    }

    pub(super) fn success() -> StatusReport {
        StatusReport { status: QueryStatus::Success, text: "".into() }
    }

    /// True if the server may answer at another time.
    pub fn is_terminated(&self) -> bool {
        self.status == QueryStatus::QueryTerminated
    }

    /// Both number spaces have 0, 1, 3 and 4. Their 2 and 5 differ.
    fn from_message(message: &Message<'_>, format: &QueryFormat) -> StatusReport {
        let read = match format.dialect {
            Dialect::Rfc => message
                .option(OptionCode::STATUS_CODE)
                .and_then(|value| server_wire::Status::decode(value).ok())
                .map(|status| (rfc_status(status.code), status.message)),
            Dialect::Draft => message
                .option(format.numbers.status_code)
                .and_then(|value| DraftStatus::decode(value).ok())
                .map(|status| (draft_status(status.code), status.message)),
        };
        read.map_or_else(StatusReport::success, |(status, text)| StatusReport::new(status, text))
    }
}

impl fmt::Display for StatusReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.status {
            QueryStatus::Unassigned(number) => write!(f, "status {number}")?,
            known => write!(f, "{known:?}")?,
        }
        if !self.text.is_empty() {
            write!(f, " (\"{}\")", self.text)?;
        }
        Ok(())
    }
}

fn rfc_status(number: u8) -> QueryStatus {
    match StatusCode::from_u8(number) {
        Some(StatusCode::Success) => QueryStatus::Success,
        Some(StatusCode::UnspecFail) => QueryStatus::UnspecFail,
        Some(StatusCode::QueryTerminated) => QueryStatus::QueryTerminated,
        Some(StatusCode::MalformedQuery) => QueryStatus::MalformedQuery,
        Some(StatusCode::NotAllowed) => QueryStatus::NotAllowed,
        Some(StatusCode::DataMissing) => QueryStatus::DataMissing,
        Some(StatusCode::ConnectionActive) => QueryStatus::ConnectionActive,
        Some(StatusCode::CatchUpComplete) => QueryStatus::CatchUpComplete,
        Some(StatusCode::TlsConnectionRefused) => QueryStatus::TlsConnectionRefused,
        None => QueryStatus::Unassigned(number.into()),
    }
}

fn draft_status(number: u16) -> QueryStatus {
    match DraftStatusCode::from_u16(number) {
        Some(DraftStatusCode::Success) => QueryStatus::Success,
        Some(DraftStatusCode::UnspecFail) => QueryStatus::UnspecFail,
        Some(DraftStatusCode::UnknownQueryType) => QueryStatus::UnknownQueryType,
        Some(DraftStatusCode::MalformedQuery) => QueryStatus::MalformedQuery,
        Some(DraftStatusCode::NotAllowed) => QueryStatus::NotAllowed,
        Some(DraftStatusCode::QueryTerminated) => QueryStatus::QueryTerminated,
        None => QueryStatus::Unassigned(number),
    }
}

/// One decoded message of a server.
#[derive(Clone, Debug)]
pub struct Reply {
    /// The transaction that it answers.
    pub xid: u32,
    /// The message type.
    pub message_type: MessageType,
    /// The record, if the message is about an address.
    pub record: Option<Record>,
    /// The server's clock when it sent the message.
    pub base_time: Option<u32>,
    /// The Server Identifier (option 54).
    pub server_identifier: Option<Ipv4Addr>,
    /// The status of the query.
    pub status: StatusReport,
    /// The other addresses of the client (option 92).
    pub associated: Vec<Ipv4Addr>,
}

/// The difference between the clock of a server and that of the requestor. It comes from the first
/// base-time of a connection, because that message has waited least in buffers.
#[derive(Clone, Copy, Debug, Default)]
pub struct ServerClock {
    /// How far the first and the latest base-time were ahead of their arrival, in seconds.
    first_ahead: Option<i64>,
    latest_ahead: i64,
    corrects_small_skew: bool,
}

/// Smaller differences are ignored. They may come from the time that the message took, and would
/// make two servers with the same data look different.
const SKEW_IGNORED_SECONDS: i64 = 2;

impl ServerClock {
    /// See [`TcpSettings::corrects_small_skew`](crate::TcpSettings::corrects_small_skew).
    pub(super) fn new(corrects_small_skew: bool) -> ServerClock {
        ServerClock { corrects_small_skew, ..ServerClock::default() }
    }

    /// Returns a time of the server's clock by the requestor's clock.
    // RFC 6926 section 7.6 requires the conversion before any comparison.
    pub(super) fn own(&mut self, server_seconds: u32, received: UnixSeconds) -> UnixSeconds {
        let theirs = i64::from(server_seconds);
        self.latest_ahead = theirs - i64::from(received.unix());
        self.first_ahead.get_or_insert(self.latest_ahead);
        UnixSeconds::from_unix(theirs - self.correction())
    }

    /// Returns the seconds that are subtracted from the server's times.
    fn correction(self) -> i64 {
        let counts = |ahead: &i64| self.corrects_small_skew || ahead.abs() > SKEW_IGNORED_SECONDS;
        self.first_ahead.filter(counts).unwrap_or(0)
    }

    /// True if the server's times need no correction, which can be wrong by a second.
    pub(super) fn is_exact(self) -> bool {
        self.correction() == 0
    }

    /// True if the latest base-time does not fit the first: a clock has stopped or jumped, or the
    /// message was delayed.
    pub fn has_shifted(self) -> bool {
        self.first_ahead
            .is_some_and(|first| (self.latest_ahead - first).abs() > SKEW_IGNORED_SECONDS)
    }

    /// Converts a time from the requestor's clock to the server's clock.
    pub(super) fn server_time(self, local_seconds: u32) -> u32 {
        UnixSeconds::from_unix(i64::from(local_seconds) + self.correction()).unix()
    }
}

/// The message is a request, or has a type that no dialect defines.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NoReply;

/// Decodes one message that arrived at `received`.
///
/// # Errors
/// The message is no reply, or its type is unknown.
pub fn read(
    message: &Message<'_>,
    format: &QueryFormat,
    clock: &mut ServerClock,
    received: UnixSeconds,
    server: ServerIndex,
) -> Result<Reply, NoReply> {
    let message_type = message.message_type_with(&format.numbers).ok_or(NoReply)?;
    // DHCPTLS is the only message that both sides send.
    if message.header.op != Op::BootReply {
        return Err(NoReply);
    }
    let base_time = message.u32_option(OptionCode::BASE_TIME);
    let sent_at = base_time.map_or(received, |seconds| clock.own(seconds, received));
    let exact = base_time.is_some() && clock.is_exact();
    let server_identifier = message.server_identifier();
    Ok(Reply {
        xid: message.header.xid,
        message_type,
        record: record(message, message_type, format, sent_at, exact, server),
        base_time,
        server_identifier,
        status: StatusReport::from_message(message, format),
        associated: addresses(message.option(associated_ip(format))),
    })
}

fn record(
    message: &Message<'_>,
    message_type: MessageType,
    format: &QueryFormat,
    sent_at: UnixSeconds,
    exact: bool,
    server: ServerIndex,
) -> Option<Record> {
    let address = message.header.ciaddr;
    if address.is_unspecified() {
        return None;
    }
    let state = state(message, message_type)?;
    let header = &message.header;
    let ago = |code| message.u32_option(code).map(|seconds| sent_at.plus(-i64::from(seconds)));
    let expires = message.lease_time_seconds().map(|seconds| match seconds {
        u32::MAX => UnixSeconds::NEVER,
        seconds => sent_at.plus(seconds.into()),
    });
    // [B-48] Without the option the data is local. The other bits have no meaning.
    let data_source = message.u8_option(OptionCode::DATA_SOURCE).unwrap_or(0);
    Some(Record {
        address,
        server,
        state,
        remote: data_source & DATA_SOURCE_REMOTE != 0,
        reservation: message_type == MessageType::DraftKnown
            && header.flags & format.numbers.flag_reservation != 0,
        exact,
        hlen: header.chaddr().len() as u8,
        htype: header.htype,
        chaddr: header.chaddr_field,
        server_identifier: message.server_identifier(),
        sent_at,
        last_transaction: ago(last_transaction(format, message_type)),
        start_of_state: ago(OptionCode::START_TIME_OF_STATE),
        expires,
        options: kept(message, format),
    })
}

fn state(message: &Message<'_>, message_type: MessageType) -> Option<RecordState> {
    // [B-49] Each state counts by itself, whatever state the address had before.
    let reported = message.u8_option(OptionCode::DHCP_STATE).and_then(DhcpState::from_u8);
    match message_type {
        MessageType::LeaseActive | MessageType::DraftLeaseData => {
            Some(RecordState::Reported(reported.unwrap_or(DhcpState::Active)))
        }
        MessageType::LeaseUnassigned => {
            Some(reported.map_or(RecordState::Unassigned, RecordState::Reported))
        }
        // [L-14] [L-15] The query requested the lease time. If it is missing, there is no lease.
        MessageType::DraftKnown => match message.lease_time_seconds() {
            Some(seconds) if seconds > 0 => Some(RecordState::Reported(DhcpState::Active)),
            _ => Some(RecordState::Unassigned),
        },
        _ => None,
    }
}

fn last_transaction(format: &QueryFormat, message_type: MessageType) -> OptionCode {
    match message_type {
        MessageType::DraftKnown => format.numbers.client_last_transaction_time,
        _ => OptionCode::CLIENT_LAST_TRANSACTION_TIME,
    }
}

fn associated_ip(format: &QueryFormat) -> OptionCode {
    match format.dialect {
        Dialect::Rfc => OptionCode::ASSOCIATED_IP,
        Dialect::Draft => format.numbers.associated_ip,
    }
}

fn addresses(value: Option<&[u8]>) -> Vec<Ipv4Addr> {
    let (chunks, _) = value.unwrap_or_default().as_chunks::<4>();
    chunks.iter().map(|octets| Ipv4Addr::from(*octets)).collect()
}

fn kept(message: &Message<'_>, format: &QueryFormat) -> Box<[u8]> {
    let has_field = |code: OptionCode| {
        NOT_KEPT.contains(&code)
            || code == OptionCode::CLIENT_LAST_TRANSACTION_TIME
            || code == associated_ip(format)
            || (format.dialect == Dialect::Draft
                && (code == format.numbers.client_last_transaction_time
                    || code == format.numbers.status_code))
    };
    let mut octets = Vec::new();
    for (code, value) in message.options().iter().filter(|(code, _)| !has_field(*code)) {
        // A value is part of a message, so its length fits into two octets.
        let len = value.len() as u16;
        octets.push(code.0);
        octets.extend_from_slice(&len.to_be_bytes());
        octets.extend_from_slice(value);
    }
    octets.into()
}

#[cfg(test)]
#[path = "answer_tests.rs"]
mod tests;
