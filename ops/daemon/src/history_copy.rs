//! Copies the history that a snapshot leaves out.
//!
//! A member that got a snapshot asks the other servers since when their history is complete. It
//! copies the records from the one with the longest history, in batches.

use crate::process::targets;
use crate::questions::ServerQuestion;
use crate::running_member::RunningMember;
use replication_ledger::{MemberId, Timestamp};
use replication_raft::ReplicationError;
use serde::{Deserialize, Serialize};
use std::time::Duration;
use storage::{HistoryRecord, encoding};

/// The interval at which the member checks whether records are missing.
const WATCH_INTERVAL: Duration = Duration::from_secs(5);
/// The length of the records in one answer, in octets.
const ANSWER_LEN: usize = 1 << 20;

/// A question of a member about the history.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum HistoryQuestion {
    /// Since when is the history complete?
    Since,
    /// Which records come after this key?
    After(Vec<u8>),
}

/// Answers the question of another member.
pub(crate) fn answer(
    question: &HistoryQuestion,
    member: &RunningMember,
) -> Result<Vec<u8>, ReplicationError> {
    let history = member.member.ledger().store().history()?;
    Ok(match question {
        HistoryQuestion::Since => encoding::encode(&history.complete_since()?),
        HistoryQuestion::After(key) => encoding::encode(&history.records_after(key, ANSWER_LEN)?),
    })
}

/// Copies missing records as long as the member runs.
pub(crate) async fn run(member: RunningMember) {
    loop {
        tokio::time::sleep(WATCH_INTERVAL).await;
        // After a failure of its disk, the member stops. Failed questions to another member are
        // repeated.
        if let Err(cause) = copy(&member).await {
            tracing::debug!(target: targets::HISTORY_COPY, event = "history_not_copied", cause);
        }
    }
}

async fn copy(member: &RunningMember) -> Result<(), String> {
    let ledger = member.member.ledger();
    let history = ledger.store().history().map_err(|error| error.to_string())?;
    if !history.is_incomplete().map_err(|error| error.to_string())? {
        return Ok(());
    }
    let me = member.member.member_id();
    let mut oldest: Option<(Timestamp, MemberId)> = None;
    for (server, answer) in member.ask_all(&ServerQuestion::History(HistoryQuestion::Since)).await {
        if server != me {
            let since: Option<Timestamp> = decode(&answer?)?;
            oldest = oldest.into_iter().chain(since.map(|since| (since, server))).min();
        }
    }
    let known = history.complete_since().map_err(|error| error.to_string())?.unwrap_or_default();
    let Some((since, server)) = oldest.filter(|(since, _)| *since < known) else {
        return history.completed(known).map_err(|error| error.to_string());
    };
    let mut last = Vec::new();
    loop {
        let question = ServerQuestion::History(HistoryQuestion::After(last));
        let records: Vec<HistoryRecord> = decode(&member.ask_one(server, &question).await?)?;
        let Some((key, _)) = records.last() else { break };
        last = key.clone();
        history.add_records(records).map_err(|error| error.to_string())?;
    }
    history.completed(since).map_err(|error| error.to_string())
}

fn decode<T: serde::de::DeserializeOwned>(answer: &[u8]) -> Result<T, String> {
    encoding::decode(answer, "the history of another member").map_err(|error| error.to_string())
}
