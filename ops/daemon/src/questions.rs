//! The questions between the servers of a cluster that are not in the log.

use crate::history::copy::HistoryQuestion;
use crate::redundancy::report::Cursor;
use crate::shared_records::exchange::RecordsRequest;
use serde::{Deserialize, Serialize};

/// A question.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum ServerQuestion {
    /// The question about what a client sent. The format is that of
    /// [`crate::http::handlers::why::answer`].
    Why(Vec<u8>),
    /// A question about the history that a snapshot leaves out.
    History(HistoryQuestion),
    /// The replies of the last day.
    Replies,
    /// The URL of the admin port, for the browsers of operators.
    ConsoleUrl,
    /// The text of tokens.toml. A witness answers this, too.
    TokenFile,
    /// What keeps clients from an address at this server.
    Findings,
    /// The addresses from which relay agents send, four octets each.
    RelaySources,
    /// The same as `Why`, about a DHCPv6 client.
    Why6(Vec<u8>),
    /// The same as `RelaySources` for DHCPv6, sixteen octets each.
    RelaySources6,
    /// The report for the redundancy check, with the paths that have changed since this position.
    Paths(Cursor),
    /// The shared records that the sender lacks. A witness answers this, too.
    Records(RecordsRequest),
}
