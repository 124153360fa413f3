//! Asks another member a question, and says what a missing answer means.

use crate::questions::ServerQuestion;
use crate::running_member::RunningMember;
use ops_status::report::Report;
use replication_ledger::{Role, Version};
use replication_raft::MemberStatus;
use std::time::Duration;

/// A member that has just stopped must not delay a caller for longer.
pub(crate) const SHORT_TIMEOUT: Duration = Duration::from_millis(700);

/// Asks a member, which may be this one. An answer that cannot be decoded counts as none.
pub(crate) async fn ask<T>(
    running: &RunningMember,
    member: &MemberStatus,
    question: &ServerQuestion,
    timeout: Duration,
    decode: impl FnOnce(&[u8]) -> Option<T>,
) -> Report<T> {
    if !member.in_contact {
        return Report::NotAsked;
    }
    // A witness of the first release answers no question.
    if member.role == Role::Witness && member.newest == Some(Version::FIRST) {
        return Report::OlderRelease;
    }
    match tokio::time::timeout(timeout, running.ask_one(member.id, question)).await {
        Ok(Ok(answer)) if answer.is_empty() => Report::OlderRelease,
        Ok(Ok(answer)) => decode(&answer).map_or(Report::NoAnswer(None), Report::Answered),
        Ok(Err(_)) | Err(_) => Report::NoAnswer(None),
    }
}
