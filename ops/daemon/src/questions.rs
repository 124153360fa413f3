//! The questions between the servers of a cluster that are not in the log.

use replication_ledger::{EventId, MemberId, Timestamp};
use serde::{Deserialize, Serialize};
use server_rules::coverage::PathCursor;
use std::collections::BTreeMap;

/// A question.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum ServerQuestion {
    /// The question about what a client sent. The handler of `/v1/why` defines the format.
    Why(Vec<u8>),
    /// A question about the history that a snapshot leaves out.
    History(HistoryQuestion),
    /// The replies of the last day.
    Replies,
    /// The URL of the admin port, for the browsers of operators.
    ConsoleUrl,
    /// The text of tokens.toml. A witness answers this, too.
    TokenFile,
    /// The findings of a member. Witnesses of releases before 0.4.0 do not answer this.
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
    /// The same as `Findings`, after a test of the member's firewall. New in 0.4.0.
    ProbedFindings,
    /// The index of the last log entry that the member has applied. New in 0.4.0.
    AppliedIndex,
}

/// A question of a member about the history.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum HistoryQuestion {
    /// Since when is the history complete?
    Since,
    /// Which records come after this key?
    After(Vec<u8>),
    /// Which events come after the first id, up to the second? Release 0.1.0 gives no answer.
    Events(EventId, EventId),
}

/// The position up to which a member has copied a server's paths.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cursor {
    /// Changes are counted anew in each process.
    pub(crate) process: u64,
    pub(crate) paths: PathCursor,
}

/// Asks for the records after these positions.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct RecordsRequest {
    pub(crate) now: u64,
    pub(crate) activity: Positions,
    pub(crate) audit: Positions,
}

/// One run of a member's process. Earlier runs sort first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Run {
    pub(crate) started: Timestamp,
    pub(crate) member: MemberId,
}

/// For each run, the position up to which a member has its sequence.
pub(crate) type Positions = BTreeMap<Run, u64>;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::golden::check_message;

    /// `Paths` and `Records` are pinned together with their answers.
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
