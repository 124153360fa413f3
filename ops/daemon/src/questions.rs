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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::golden::check_message;
    use replication_ledger::{EventId, Timestamp};

    /// `Paths` and `Records` are pinned in the modules of their payloads.
    #[test]
    fn questions_are_encoded_as_released() {
        let event = |index| EventId { at: Timestamp(1_800_000_000_000), index, number: 3 };
        let history = ServerQuestion::History;
        for (name, question) in [
            ("question-why", ServerQuestion::Why(vec![1, 2])),
            ("question-history-since", history(HistoryQuestion::Since)),
            ("question-history-after", history(HistoryQuestion::After(vec![3, 4]))),
            ("question-history-events", history(HistoryQuestion::Events(event(5), event(600)))),
            ("question-replies", ServerQuestion::Replies),
            ("question-console-url", ServerQuestion::ConsoleUrl),
            ("question-token-file", ServerQuestion::TokenFile),
            ("question-findings", ServerQuestion::Findings),
            ("question-relay-sources", ServerQuestion::RelaySources),
            ("question-why6", ServerQuestion::Why6(vec![7, 8])),
            ("question-relay-sources6", ServerQuestion::RelaySources6),
        ] {
            check_message(name, &question);
        }
    }
}
