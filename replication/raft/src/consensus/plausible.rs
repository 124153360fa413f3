//! Checks of messages that can be decoded, but that no honest member sends. openraft would believe
//! them: a term near the highest number, for example, would end all later elections.

use crate::consensus::types::{LogId, Types, Vote};
use crate::error::Malformed;
use openraft::AsyncRuntime;
use openraft::raft::AppendEntriesRequest;
use openraft::vote::RaftLeaderId;
use replication_ledger::MemberId;

/// How many terms another member may be ahead. With two elections a second, this many take three
/// months.
const TERMS_AHEAD_MAX: u64 = 1 << 24;

/// Checks the vote in a request of another member: only a candidate or a leader sends requests, and
/// each names itself.
pub(crate) fn check_sender(vote: &Vote, sender: MemberId, own_term: u64) -> Result<(), Malformed> {
    if *vote.leader_id.node_id() != sender.0 {
        return Err(Malformed { what: "Raft vote: the member ID does not match the sender" });
    }
    check_term(vote, own_term)
}

/// Checks the vote in an answer, which may be that of any member.
pub(crate) fn check_term(vote: &Vote, own_term: u64) -> Result<(), Malformed> {
    match vote.leader_id.term() > own_term.saturating_add(TERMS_AHEAD_MAX) {
        true => Err(Malformed { what: "Raft vote: the term is out of range" }),
        false => Ok(()),
    }
}

/// Checks that entries follow one another without a gap.
pub(crate) fn check_entries<RT: AsyncRuntime>(
    request: &AppendEntriesRequest<Types<RT>>,
) -> Result<(), Malformed> {
    let first = request.prev_log_id.as_ref().map_or(0, |before| before.index.saturating_add(1));
    let indexes = request.entries.iter().map(|entry| entry.log_id.index);
    match (first..).zip(indexes).all(|(expected, found)| expected == found) {
        true => Ok(()),
        false => Err(Malformed { what: "log entries: the indexes are not consecutive" }),
    }
}

/// Checks that a follower confirms no entry that it was not sent.
pub(crate) fn check_confirmed(confirmed: Option<&LogId>, sent_index: u64) -> Result<(), Malformed> {
    match confirmed.is_some_and(|confirmed| confirmed.index > sent_index) {
        true => {
            Err(Malformed { what: "Raft response: it acknowledges an entry that was never sent" })
        }
        false => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn votes_name_their_sender_and_a_term_in_range() {
        let check = |term, member, is_plausible: bool| {
            let checked = check_sender(&Vote::new(term, member), MemberId(2), 100);
            assert_eq!(checked.is_ok(), is_plausible, "{term} {member}");
        };
        check(1, 2, true);
        check(100 + TERMS_AHEAD_MAX, 2, true);
        check(101 + TERMS_AHEAD_MAX, 2, false);
        check(u64::MAX, 2, false);
        check(100, 3, false);
    }

    #[test]
    fn nobody_confirms_what_was_not_sent() {
        let leader = crate::consensus::types::CommittedLeaderId::new(1);
        let check = |index, is_plausible: bool| {
            let checked = check_confirmed(Some(&LogId::new(leader, index)), 7);
            assert_eq!(checked.is_ok(), is_plausible, "{index}");
        };
        check(7, true);
        check(8, false);
        assert_eq!(check_confirmed(None, 0), Ok(()));
    }
}
