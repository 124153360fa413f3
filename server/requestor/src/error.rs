//! The errors of queries and servers. Each text names the server and the next step.

use server_wire::{DecodeError, FrameError, MessageType};
use std::net::SocketAddr;
use std::path::PathBuf;
use thiserror::Error;

use super::answer::StatusReport;
use super::v6::ReplyFault;

/// A query that does not exist in this dialect, over UDP or over TCP.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum Unaskable {
    /// RFC 6926 has no query by IP address.
    #[error(
        "bulk leasequery as defined in RFC 6926 does not support queries by address; query over \
         UDP, or use `--dialect draft`"
    )]
    AddressInBulk,
    /// Neither document about UDP has them.
    #[error("queries by relay ID and queries for all leases require TCP")]
    OverUdp,
    /// RFC 6148 has this query, and the draft of 2001 does not.
    #[error(
        "with `--dialect draft`, a query by remote ID cannot be sent over UDP; query over TCP, or \
         use `--dialect rfc`"
    )]
    RemoteIdInDraft,
    /// RFC 6148 section 4.1 permits no other sub-option beside the remote-id.
    #[error(
        "the reply to a UDP query by remote ID is always sent to port 67; send the query from port \
         67, or query over TCP"
    )]
    SourcePortWithRemoteId,
    /// The draft of 2008 has no query for everything.
    #[error(
        "with `--dialect draft`, a bulk leasequery cannot request all leases; specify what to \
         search for, or use `--dialect rfc`"
    )]
    EverythingInDraft,
    /// No draft defines active leasequery.
    #[error("active leasequery requires `--dialect rfc`")]
    ActiveInDraft,
    /// RFC 7724 section 7.3.
    #[error(
        "an active leasequery reports every lease change, and cannot be limited to an address or \
         identifier"
    )]
    KeyOfActive,
    /// RFC 7724 section 8.2.
    #[error("an active leasequery cannot have an end time")]
    EndOfActive,
    /// Only the draft of 2001 has queries with both a client identifier and a hardware address.
    #[error(
        "specify exactly one address or identifier to look up; a hardware address can be combined \
         with a client identifier only in a UDP query with `--dialect draft`"
    )]
    TwoKeys,
    /// Only RFC 6926 has start time and end time.
    #[error("a query with a start or end time requires TCP and `--dialect rfc`")]
    Qualified,
    /// Only RFC 6926 has queries about all VPNs.
    #[error("to query all VPNs, use TCP and `--dialect rfc`; otherwise, specify a single VPN")]
    AllVpnsOverUdp,
    /// The draft of 2008 does not support VPNs.
    #[error("a TCP query for leases in a VPN requires `--dialect rfc`")]
    VpnInDraft,
    /// Only the draft of 2001 has the RESERVATION flag.
    #[error("a query for reservations requires UDP and `--dialect draft`")]
    Reservations,
    /// RFC 6926 section 9.
    #[error("shared secrets can authenticate only UDP queries; for TCP queries, use --tls")]
    AuthenticatedOverTcp,
    /// RFC 5460 section 4.
    #[error(
        "DHCPv6 leasequery over UDP supports only queries by address or by DUID; use TCP for this \
         query"
    )]
    OverUdp6,
    /// RFC 9915 section 11.1.
    #[error("a DUID must be 3 to 130 octets long")]
    DuidLen,
    /// RFC 3118 is for DHCPv4.
    #[error(
        "shared secrets can authenticate only DHCPv4 queries; for DHCPv6, query over TCP with --tls"
    )]
    Authenticated6,
    /// The limit of a `UdpQuerier`.
    #[error("too many queries are pending; try again later")]
    TooManyOpen,
    /// An identifier that does not fit its option.
    #[error("the identifier is too long for a DHCP option")]
    TooLong,
}

/// The reason why the answer of a server is missing or incomplete.
#[derive(Debug, Error)]
#[non_exhaustive]
pub enum RequestorError {
    /// The dialect has no such query.
    #[error(transparent)]
    Unaskable(#[from] Unaskable),
    /// The port for answers over UDP cannot be used.
    #[error("cannot listen for replies on {address}; {advice}")]
    Listen {
        /// The local address.
        address: SocketAddr,
        /// The next step.
        advice: &'static str,
        /// The error of the system.
        #[source]
        source: std::io::Error,
    },
    /// A datagram could not be sent.
    #[error("cannot send the query to {server}; check the route to that server")]
    Send {
        /// The server.
        server: SocketAddr,
        /// The error of the system.
        #[source]
        source: std::io::Error,
    },
    /// The server did not answer.
    #[error(
        "{server} did not reply within {seconds} s; check that the address is correct and that the \
         server permits leasequeries from this host"
    )]
    Silent {
        /// The server.
        server: SocketAddr,
        /// The time that the requestor waited.
        seconds: u64,
    },
    /// The server answered, but has not proven that it has the secret.
    #[error("the reply from {server} is not authenticated; check --secret-id and --secret-file")]
    Unproven {
        /// The server.
        server: SocketAddr,
    },
    /// No answer was about the VPN of the query. The server may not support VPNs, or not have this
    /// one.
    #[error(
        "the reply from {server} does not include the requested VPN's identifier; check that --vpn \
         is correct and that this VPN is configured on the server"
    )]
    OtherVpn {
        /// The server.
        server: SocketAddr,
    },
    /// No answer was about the address or client of the query.
    #[error("the reply from {server} does not match the address or client in the query")]
    OtherSubject {
        /// The server.
        server: SocketAddr,
    },
    /// The server refused the connection, or there is no route to it.
    #[error(
        "cannot connect to {server}; check that the address is correct and that the server accepts \
         leasequeries over TCP"
    )]
    Connect {
        /// The server.
        server: SocketAddr,
        /// The error of the system.
        #[source]
        source: std::io::Error,
    },
    /// The connect timeout has passed.
    #[error(
        "{server} did not accept the connection within {seconds} s; check the address and the \
         route to the server"
    )]
    ConnectTimeout {
        /// The server.
        server: SocketAddr,
        /// BULK_LQ_CONN_TIMEOUT.
        seconds: u64,
    },
    /// The server sent nothing in the middle of an answer.
    #[error("{server} stalled for {seconds} s in the middle of a reply")]
    Stalled {
        /// The server.
        server: SocketAddr,
        /// BULK_LQ_DATA_TIMEOUT or ACTIVE_LQ_RCV_TIMEOUT.
        seconds: u64,
    },
    /// The server closed the connection before its answer was complete.
    #[error(
        "{server} closed the connection before its reply was complete; check that the server \
         permits this query from this host"
    )]
    Closed {
        /// The server.
        server: SocketAddr,
    },
    /// The connection failed.
    #[error("the connection to {server} was lost")]
    Broken {
        /// The server.
        server: SocketAddr,
        /// The error of the system.
        #[source]
        source: std::io::Error,
    },
    /// The timeout for the whole answer has passed.
    #[error("{server} did not complete its reply within {seconds} s; increase --timeout")]
    Deadline {
        /// The server.
        server: SocketAddr,
        /// The timeout.
        seconds: u64,
    },
    /// The server answered a query that was not sent. The connection was closed.
    #[error(
        "{server} replied with transaction ID {xid:#010x}, which does not match any query; the \
         connection was closed"
    )]
    ForeignXid {
        /// The server.
        server: SocketAddr,
        /// The transaction identifier in the answer.
        xid: u32,
    },
    /// The server sent a message that does not belong into this answer.
    #[error(
        "{server} sent a {message_type}, which is not a valid reply to this query; check --dialect"
    )]
    Unexpected {
        /// The server.
        server: SocketAddr,
        /// The type of the message.
        message_type: MessageType,
    },
    /// The server sent a message that is no leasequery answer.
    #[error(
        "{server} sent a message that is not a leasequery reply; check the server address and the \
         --dialect and --numbers options"
    )]
    NoAnswer {
        /// The server.
        server: SocketAddr,
    },
    /// The server sent a malformed message.
    #[error("{server} sent a malformed message; check the server address and the --dialect option")]
    Malformed {
        /// The server.
        server: SocketAddr,
        /// The problem.
        #[source]
        source: DecodeError,
    },
    /// The server sent a DHCPv6 message that is malformed, or no answer to this requestor.
    #[error("{server} sent a message that {fault}; check the server address and port")]
    Unusable {
        /// The server.
        server: SocketAddr,
        /// The problem.
        fault: ReplyFault,
    },
    /// The server sent octets that are no framed messages.
    #[error(
        "{server} sent data that is not a DHCP message; check the server address and the --dialect \
         option"
    )]
    Unframed {
        /// The server.
        server: SocketAddr,
        /// The problem.
        #[source]
        source: FrameError,
    },
    /// The server refused the query or ended it early.
    #[error("{server} says {status}{}", advice(status))]
    Refused {
        /// The server.
        server: SocketAddr,
        /// The status in its answer.
        status: StatusReport,
    },
    /// Active leasequery: the times on this connection can no longer be converted.
    #[error("the clock of {server} has shifted relative to this host, or its updates were delayed")]
    ClockShifted {
        /// The server.
        server: SocketAddr,
    },
    /// The server does not use TLS.
    #[error("{server} refused TLS; check `leasequery.tls` in its configuration")]
    TlsRefused {
        /// The server.
        server: SocketAddr,
    },
    /// The TLS handshake failed.
    #[error("the TLS handshake with {server} failed; check --ca, --certificate and --key")]
    Tls {
        /// The server.
        server: SocketAddr,
        /// The error of TLS.
        #[source]
        source: std::io::Error,
    },
    /// A certificate or key file cannot be used.
    #[error("{flag}: cannot use {}: {reason}", path.display())]
    File {
        /// The argument that names it.
        flag: &'static str,
        /// The file.
        path: PathBuf,
        /// The problem.
        reason: String,
    },
}

impl RequestorError {
    /// True if the same query may succeed later.
    // [D-47] A refusal is final. [B-51] After a lost connection or QueryTerminated, the query is
    // sent again from the start.
    pub fn may_pass(&self) -> bool {
        match self {
            RequestorError::Connect { .. }
            | RequestorError::ConnectTimeout { .. }
            | RequestorError::Stalled { .. }
            | RequestorError::Closed { .. }
            | RequestorError::Broken { .. }
            | RequestorError::ClockShifted { .. }
            | RequestorError::ForeignXid { .. } => true,
            RequestorError::Refused { status, .. } => status.is_terminated(),
            _ => false,
        }
    }
}

impl RequestorError {
    /// True if the host refuses connections. The server does not run, or has no leasequery over
    /// TCP.
    pub fn refuses_connections(&self) -> bool {
        matches!(self, RequestorError::Connect { source, .. }
            if source.kind() == std::io::ErrorKind::ConnectionRefused)
    }
}

fn advice(status: &StatusReport) -> &'static str {
    use super::answer::QueryStatus;
    match status.status {
        QueryStatus::NotAllowed => {
            "; check that the server permits this query from this host, or query another server"
        }
        QueryStatus::UnknownQueryType => {
            "; query another server, or query by a different identifier"
        }
        QueryStatus::MalformedQuery => "; check --dialect",
        _ => "",
    }
}
