//! Types for the caller of a [`LeasequeryConnection`](crate::leasequery::LeasequeryConnection): the
//! start of a connection, what it waits for, and why it ends.

use replication_member::Knowledge;
use server_wire::FrameError;
use std::net::IpAddr;
use std::time::Duration;

/// The properties of a new connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Connected {
    /// Its source address. A connection over IPv6 has DHCPv6 messages.
    pub requestor: IpAddr,
    /// True if it uses TLS from the start.
    pub secured: bool,
    /// True if the requestor has shown a valid certificate, with the configured name if there is
    /// one.
    pub certificate_checked: bool,
    /// Whether the server supports TLS, also after DHCPTLS (RFC 7724 section 8.1).
    pub tls: TlsOffer,
}

impl Connected {
    /// True if the server requires TLS, and the connection has none.
    pub(crate) fn lacks_tls(&self) -> bool {
        self.tls == TlsOffer::Required && !self.secured
    }
}

/// The TLS support of a server for requestors.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TlsOffer {
    /// The server has no certificate.
    Absent,
    /// Requestors may use TLS.
    Optional,
    /// Queries without TLS are refused.
    Required,
}

/// The moment of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CallTime {
    /// The time for messages, and what the member may lack.
    pub knowledge: Knowledge,
    /// The time since a fixed moment, for timeouts. It is never set back.
    pub uptime: Duration,
}

/// The next step of the caller, after it has sent everything in `out`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// Call again when `out` is sent.
    More,
    /// Wait for octets, if [`wants_octets`](crate::leasequery::LeasequeryConnection::wants_octets)
    /// returns true, and for these events.
    Wait {
        /// Call again at this uptime at the latest.
        until: Option<Duration>,
        /// Call again when the ledger has changed.
        for_changes: bool,
    },
    /// Wait for the TLS handshake, which the requestor starts. Then call
    /// [`secured`](crate::leasequery::LeasequeryConnection::secured), or close the connection if
    /// the handshake fails.
    StartTls,
    /// Close the connection.
    Close(CloseReason),
}

/// The reason why a connection ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CloseReason {
    /// The requestor has no permission.
    NotPermitted,
    /// The first octets belong to no dialect, or there were octets between DHCPTLS and the
    /// handshake.
    Junk,
    /// The dialect is switched off.
    DialectOff,
    /// A frame has an invalid size.
    Frame(FrameError),
    /// The type of a message is not permitted on such a connection (RFC 7724 section 8.1.1), or the
    /// octets are no message.
    MessageType,
    /// The xid of a query is that of another one that is still being answered.
    DuplicateXid,
    /// No query arrived in time.
    FirstQueryTimeout,
    /// Nothing arrived for too long, or a message stayed incomplete.
    DataTimeout,
    /// An active leasequery was refused or failed.
    ActiveRefused,
    /// An answer could not be completed.
    Failed,
    /// The requestor has closed its side.
    EndOfStream,
    /// The server stops.
    ShutDown,
    /// The server's data can no longer be trusted.
    DataIncomplete,
}

impl CloseReason {
    /// Returns the metric label.
    pub const fn as_str(self) -> &'static str {
        match self {
            CloseReason::NotPermitted => "not_permitted",
            CloseReason::Junk => "junk",
            CloseReason::DialectOff => "dialect_off",
            CloseReason::Frame(_) => "frame",
            CloseReason::MessageType => "message_type",
            CloseReason::DuplicateXid => "duplicate_xid",
            CloseReason::FirstQueryTimeout => "first_query_timeout",
            CloseReason::DataTimeout => "data_timeout",
            CloseReason::ActiveRefused => "active_refused",
            CloseReason::Failed => "failed",
            CloseReason::EndOfStream => "end_of_stream",
            CloseReason::ShutDown => "shut_down",
            CloseReason::DataIncomplete => "data_incomplete",
        }
    }

    /// Returns the text of the status for unfinished queries.
    pub(crate) const fn explanation(self) -> &'static str {
        match self {
            CloseReason::ShutDown => "the server is shutting down",
            CloseReason::DataIncomplete => "this server's lease database is not reliable",
            CloseReason::DuplicateXid => "two queries have the same transaction ID",
            CloseReason::Failed => "another reply on this connection failed",
            CloseReason::NotPermitted => "this requestor is no longer permitted",
            _ => "cannot read from the connection",
        }
    }
}
