//! Brings a member back whose log was replaced, under its old id.
//!
//! Raft is safe only if no voter forgets a vote or an entry. This member may have forgotten both.
//! But each of its votes went to a voter that still has that term, and each entry that it helped to
//! commit is in another voter's log. So it asks *all* other voters, and takes no part until then:
//!
//! 1. It takes the highest of their terms, as if it had voted in it.
//! 2. It follows a leader like any member, but votes only for a log that is at least as new as the
//!    newest of theirs.
//! 3. When it has applied that much, its own log decides again.
//!
//! No leader is needed for this, so it works in a pair. The question is a pre-vote that cannot be
//! granted: it changes nothing, and members of every release answer it with their term and their
//! last entry.

use super::guard::Completeness;
use super::plan::vote_for_nobody;
use crate::consensus::messages;
use crate::consensus::plausible::check_term;
use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::{LogId, MemberAddress, Types, Vote};
use crate::context::Context;
use crate::error::TransportError;
use crate::limits;
use crate::marks::{self, VOTERS, Voters};
use crate::peers::transport::{Lane, kind};
use futures_util::future::join_all;
use openraft::AsyncRuntime;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{VoteRequest, VoteResponse};
use openraft::vote::RaftLeaderId;
use replication_member::Event;
use std::sync::Arc;

/// Interval at which the log names the voters that have not answered, in milliseconds.
const WARNING_MILLIS: i64 = 30_000;
/// Time until the first such warning, in milliseconds. The voters may be starting, too.
const FIRST_WARNING_MILLIS: i64 = 5_000;

/// The term of a member, and the last entry of its log.
#[derive(Clone, Copy, Default)]
struct Known {
    term: u64,
    last: Option<LogId>,
}

impl Known {
    fn of<RT: AsyncRuntime>(answer: &VoteResponse<Types<RT>>) -> Known {
        Known { term: answer.vote.leader_id.term(), last: answer.last_log_id }
    }
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Task: completes the log if it was replaced. From then on it keeps the list of voters that the
    /// next repair needs.
    pub(crate) async fn rebuild_log(self: Arc<Self>, voters: Option<Voters>) {
        if !self.identity.guard.is_whole() {
            self.catch_up(&voters.clone().unwrap_or_default()).await;
        }
        if self.identity.guard.is_whole() {
            self.keep_voters(voters).await;
        }
    }

    // [AV-F2]
    async fn catch_up(&self, voters: &Voters) {
        let guard = &self.identity.guard;
        let mut warning_due = self.clocks.boot().plus_millis(FIRST_WARNING_MILLIS);
        while !self.lifecycle.is_stopping() && !self.is_out() {
            match (self.ask_all(voters).await, guard.get()) {
                // An entry that was not committed may be gone by now. Each round of answers is safe.
                (Ok(known), Completeness::Below(needed)) => {
                    guard.set(Completeness::Below(needed.min(known.last)));
                }
                (Ok(known), _) if self.take_term(known.term).await => {
                    guard.set(Completeness::Below(known.last));
                }
                (Err(members), Completeness::Unknown) if self.clocks.boot() >= warning_due => {
                    warning_due = self.clocks.boot().plus_millis(WARNING_MILLIS);
                    tracing::error!(event = "rebuild_waits", ?members);
                }
                _ => {}
            }
            let may_lead = self.may_lead().await;
            let applied = self.metrics().last_applied;
            let is_durable = applied.is_some_and(|id| self.identity.durable_index() >= id.index);
            if may_lead && is_durable && guard.admits(applied) {
                guard.set(Completeness::Whole);
                return self.notify(Event::CaughtUp);
            }
            RT::sleep(limits::REPORT_INTERVAL).await;
        }
    }

    /// Returns the highest term and the newest entry of the voters, or those that did not answer.
    async fn ask_all(&self, voters: &Voters) -> Result<Known, Vec<u64>> {
        let answers = join_all(voters.iter().map(|(id, node)| self.ask_voter(*id, node))).await;
        let (mut all, mut silent) = (Known::default(), Vec::new());
        for (id, answer) in voters.keys().zip(answers) {
            match answer {
                Some(one) => {
                    all = Known { term: all.term.max(one.term), last: all.last.max(one.last) }
                }
                None => silent.push(*id),
            }
        }
        if silent.is_empty() { Ok(all) } else { Err(silent) }
    }

    async fn ask_voter(&self, member: u64, node: &MemberAddress) -> Option<Known> {
        let peer = self.peers.peer(member, &node.address);
        let body = messages::encode_vote_request(&self.question());
        match peer.lane(Lane::Control).call(kind::PRE_VOTE, body, limits::LAST_CALL_TIMEOUT).await {
            Ok(answer) => {
                let answer = messages::decode_vote_response::<RT>(answer).ok()?;
                check_term(&answer.vote, self.term()).ok().map(|()| Known::of(&answer))
            }
            Err(TransportError::Refused(refusal)) => {
                self.refused_by_peer(refusal);
                None
            }
            Err(_) => None,
        }
    }

    fn question(&self) -> VoteRequest<Types<RT>> {
        VoteRequest::new(Vote::new(0, self.me().0), None)
    }

    /// True if this member's own log may be that of a leader.
    // [AV-F2]
    pub(crate) async fn may_lead(&self) -> bool {
        self.own_state().await.is_some_and(|own| self.identity.guard.admits(own.last))
    }

    /// Returns `None` if openraft has stopped.
    async fn own_state(&self) -> Option<Known> {
        self.raft.pre_vote(self.question()).await.ok().map(|answer| Known::of(&answer))
    }

    /// Raises the own term to this one. Returns true when that is durable.
    async fn take_term(&self, term: u64) -> bool {
        let Some(own) = self.own_state().await else { return false };
        if own.term >= term {
            return true;
        }
        let answer = self.answer_vote(VoteRequest::new(vote_for_nobody(term), own.last)).await;
        answer.is_ok_and(|answer| answer.vote_granted)
    }

    async fn keep_voters(&self, mut stored: Option<Voters>) {
        let mut changes = self.raft.server_metrics();
        loop {
            let membership = Arc::clone(&changes.borrow_and_update().membership_config);
            let others = membership.voter_ids().filter(|id| *id != self.me().0);
            let others = others.filter_map(|id| Some((id, membership.get_node(&id)?.clone())));
            let voters = membership.log_id().map(|_| others.collect::<Voters>());
            if let Some(voters) = voters.filter(|voters| stored.as_ref() != Some(voters)) {
                let (disk, bytes) = (&self.journal.disk, marks::encode(&voters));
                disk.queue(move |log| log.put_mark(VOTERS, bytes, Some(Box::new(|_| ()))));
                disk.go_on();
                stored = Some(voters);
            }
            let changed = async { changes.changed().await.ok() };
            if self.lifecycle.unless_stopped::<RT, _>(changed).await.is_none() {
                return;
            }
        }
    }
}
