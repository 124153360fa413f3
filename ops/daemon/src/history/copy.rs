//! Copies the history and the events that this member lacks after a snapshot or after damage.
//!
//! It asks the other servers since when their history is complete, and copies from the one with the
//! longest. The events go first, because listeners wait for them.

use super::{Checkpoint, INTERVAL, with_archive, with_history};
use crate::process::targets;
use crate::questions::{HistoryQuestion, ServerQuestion};
use crate::running_member::RunningMember;
use replication_ledger::{EventId, LedgerView, MemberId, Timestamp};
use replication_raft::ReplicationError;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::time::Duration;
use storage::{Archive, Gap, HistoryRecord, encoding};
use tokio::time::Instant;

/// The length of the records in one answer, in octets. Heartbeats wait behind it on a slow link.
const ANSWER_LEN: usize = 32 << 10;
/// A copy that fails for this long is reported. Other members may need some seconds to start.
const WARNING_AFTER: Duration = Duration::from_secs(60);
const WARNING_INTERVAL: Duration = Duration::from_secs(3600);

/// The answer to [`HistoryQuestion::Events`].
#[derive(Serialize, Deserialize)]
struct Events {
    /// False if the server has not applied the entry of the last event yet.
    has_last: bool,
    /// The newest event that the server may lack itself.
    missing: EventId,
    records: Vec<HistoryRecord>,
    /// The id after which the next question begins.
    next: EventId,
}

/// Answers the question of another member. This call blocks.
pub(crate) fn answer(
    question: &HistoryQuestion,
    member: &RunningMember,
) -> Result<Vec<u8>, ReplicationError> {
    let applied_index = member.read(|view| view.globals().applied_index);
    let answer = member.member.ledger().history()?.with(|history| {
        Ok(match question {
            HistoryQuestion::Since => encoding::encode(&history.complete_since()?),
            HistoryQuestion::After(key) => {
                encoding::encode(&history.records_after(key, ANSWER_LEN)?)
            }
            HistoryQuestion::Events(after, last) => {
                let (records, next) = history.event_records((*after, *last), ANSWER_LEN)?;
                let (has_last, missing) =
                    (applied_index >= last.index, history.last_missing_event()?);
                encoding::encode(&Events { has_last, missing, records, next })
            }
        })
    });
    Ok(answer?)
}

/// Copies what is missing, as long as the member runs.
pub(crate) async fn run(member: RunningMember) {
    let mut warning_due = Instant::now() + WARNING_AFTER;
    loop {
        let checkpoint = Checkpoint::now(&member);
        let copied = copy(&member).await;
        member.member.tick(INTERVAL).await;
        match copied {
            Ok(()) => {
                checkpoint.outdated(&member).await;
                warning_due = Instant::now() + WARNING_AFTER;
            }
            Err(cause) if Instant::now() >= warning_due => {
                tracing::warn!(target: targets::HISTORY_COPY, event = "history_not_copied", cause);
                warning_due = Instant::now() + WARNING_INTERVAL;
            }
            Err(_) => {}
        }
    }
}

async fn copy(member: &RunningMember) -> Result<(), String> {
    let Some(gap) = with_archive(member, Archive::gap).await? else { return Ok(()) };
    let mut since = gap.until;
    if let Some((theirs, server)) = source(member, gap).await? {
        copy_events(member, server, gap).await?;
        copy_holdings(member, server).await?;
        // The server may have lost a part of its history meanwhile.
        let now: Option<Timestamp> = decode(&ask(member, server, HistoryQuestion::Since).await?)?;
        since = now.unwrap_or(gap.until).max(theirs);
    }
    with_archive(member, move |archive| archive.close_gap(gap, |it| it.completed(since))).await
}

/// Returns the server with the longest history, and its beginning. `None` if no server has more than
/// this member.
async fn source(member: &RunningMember, gap: Gap) -> Result<Option<(Timestamp, MemberId)>, String> {
    if member.member.leader().is_none() {
        return Err(
            "the member list may be incomplete because the cluster has no leader".to_owned()
        );
    }
    let answers = member.ask_all(&ServerQuestion::History(HistoryQuestion::Since)).await;
    let (mut oldest, mut failure) = (None, None);
    for (server, answer) in answers.into_iter().filter(|(id, _)| *id != member.member.member_id()) {
        match answer.and_then(|answer| decode::<Option<Timestamp>>(&answer)) {
            Ok(since) => oldest = oldest.into_iter().chain(since.map(|at| (at, server))).min(),
            Err(cause) => failure = Some(cause),
        }
    }
    match (oldest.filter(|(since, _)| *since < gap.until), failure) {
        (None, Some(cause)) => Err(cause),
        (oldest, _) => Ok(oldest),
    }
}

async fn copy_events(member: &RunningMember, server: MemberId, gap: Gap) -> Result<(), String> {
    let (mut after, mut missing) = (EventId::default(), EventId::default());
    while after < gap.last_event {
        let answer = ask(member, server, HistoryQuestion::Events(after, gap.last_event)).await?;
        if answer.is_empty() {
            return Ok(());
        }
        let Events { has_last, records, next, missing: theirs } = decode(&answer)?;
        if !has_last {
            return Err(format!("member {server} lags behind this member"));
        }
        missing = missing.max(theirs);
        if records.is_empty() {
            break;
        }
        after = next;
        with_history(member, |history| history.add_event_records(records)).await?;
    }
    let missing = missing.min(gap.last_event);
    with_archive(member, move |it| it.close_gap(gap, |it| it.miss_events_until(missing))).await
}

async fn copy_holdings(member: &RunningMember, server: MemberId) -> Result<(), String> {
    let mut last = Vec::new();
    loop {
        let answer = ask(member, server, HistoryQuestion::After(last)).await?;
        let records: Vec<HistoryRecord> = decode(&answer)?;
        let Some((key, _)) = records.last() else { return Ok(()) };
        last = key.clone();
        with_history(member, |history| history.add_records(records)).await?;
    }
}

/// Asks a server. One failure does not end a copy that may have run for hours.
async fn ask(
    member: &RunningMember,
    server: MemberId,
    question: HistoryQuestion,
) -> Result<Vec<u8>, String> {
    const REPEATS: usize = 10;
    let question = ServerQuestion::History(question);
    for _ in 0..REPEATS {
        match member.ask_one(server, &question).await {
            Ok(answer) => return Ok(answer),
            Err(_) => tokio::time::sleep(INTERVAL).await,
        }
    }
    member.ask_one(server, &question).await
}

fn decode<T: DeserializeOwned>(answer: &[u8]) -> Result<T, String> {
    encoding::decode(answer, "another member's lease history").map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::golden::check_message;

    #[test]
    fn answers_are_encoded_as_released() {
        let at = Timestamp(1_800_000_000_000);
        let records: Vec<HistoryRecord> = vec![(vec![1, 2], vec![3])];
        check_message("history-since", &Some(at));
        check_message("history-records", &records);
        let missing = EventId { at, index: 4, number: 5 };
        let next = EventId { at, index: 600, number: 7 };
        check_message("history-events", &Events { has_last: true, missing, records, next });
    }
}
