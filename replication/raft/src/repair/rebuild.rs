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
//! No leader is needed for this, so it works in a pair. Voters with replaced logs answer, too. If they
//! are a majority, the first server that returns asserts that entries are lost (`survey.rs`).

use super::guard::Completeness;
use super::plan::vote_for_nobody;
use super::survey::{Answer, Known, Survey};
use crate::consensus::plausible::check_term;
use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::{MemberAddress, Membership, Types, Vote};
use crate::consensus::{codec, messages};
use crate::context::{Context, stopped};
use crate::error::{ReplicationError, TransportError};
use crate::limits;
use crate::marks::{self, VOTERS, Voters};
use crate::peers::transport::{Lane, kind};
use bytes::Bytes;
use futures_util::future::join_all;
use openraft::AsyncRuntime;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{VoteRequest, VoteResponse};
use openraft::vote::RaftLeaderId;
use replication_ledger::{LedgerView, Role};
use replication_member::Event;
use std::sync::Arc;

/// Interval at which the log names the voters that have not answered, in milliseconds.
pub(super) const WARNING_MILLIS: i64 = 30_000;
/// Time until the first such warning, in milliseconds. The voters may be starting, too.
pub(super) const FIRST_WARNING_MILLIS: i64 = 5_000;

fn term_and_last_entry<RT: AsyncRuntime>(response: &VoteResponse<Types<RT>>) -> Answer {
    Answer { term: response.vote.leader_id.term(), last: response.last_log_id, ..Answer::default() }
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Task: completes the log if it was replaced. From then on it keeps the list of voters that the
    /// next repair needs, until Raft stops. If a rollback has stopped it, it recovers from that.
    pub(crate) async fn rebuild_log(self: Arc<Self>, voters: Option<Voters>) {
        if self.identity.guard.get() == Completeness::Unknown {
            self.catch_up(voters.clone().unwrap_or_default()).await;
        }
        if self.identity.guard.is_whole() {
            self.keep_voters(voters).await;
        }
        if self.identity.guard.is_rolled_back() {
            self.recover_from_rollback().await;
        }
    }

    // [AV-F2]
    async fn catch_up(&self, voters: Voters) {
        let (guard, is_server) = (&self.identity.guard, self.role() == Role::Server);
        let (mut survey, mut is_lossy) = (Survey::new(self.me().0, is_server, voters), false);
        let mut warning_due = self.clocks.boot().plus_millis(FIRST_WARNING_MILLIS);
        while !self.lifecycle.is_stopping() && !self.is_out() {
            let known = self.ask_all(&mut survey).await;
            is_lossy = known.as_ref().map_or(is_lossy, |known| known.is_lossy);
            match (known, guard.get()) {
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
            // [AV-F4] A witness counts as damaged until a server has asserted the loss.
            if may_lead && is_durable && guard.admits(applied) && (is_server || !is_lossy) {
                if is_lossy {
                    tracing::error!(event = "majority_damaged");
                }
                guard.set(Completeness::Whole);
                return self.notify(Event::CaughtUp { is_lossy });
            }
            RT::sleep(limits::REPORT_INTERVAL).await;
        }
    }

    async fn ask_all(&self, survey: &mut Survey) -> Result<Known, Vec<u64>> {
        let ask = async |(id, node): (&u64, _)| Some((*id, self.ask_voter(*id, node).await?));
        let answers = join_all(survey.voters().iter().map(ask)).await;
        survey.round(&answers.into_iter().flatten().collect(), self.identity.version.get())
    }

    async fn ask_voter(&self, member: u64, node: &MemberAddress) -> Option<Answer> {
        let peer = self.peers.peer(member, &node.address);
        let (lane, timeout) = (peer.lane(Lane::Control), limits::LAST_CALL_TIMEOUT);
        let answer = match lane.call(kind::REPAIR, Bytes::new(), timeout).await {
            Ok(answer) => Answer::decode(answer).ok()?,
            // Releases before 0.3.0 do not know the request, but answer a pre-vote.
            Err(TransportError::Peer { .. }) => {
                let body = messages::encode_vote_request(&self.question());
                let answer = lane.call(kind::PRE_VOTE, body, timeout).await.ok()?;
                term_and_last_entry(&messages::decode_vote_response::<RT>(answer).ok()?)
            }
            Err(TransportError::Refused(refusal)) => {
                self.refused_by_peer(refusal);
                return None;
            }
            Err(_) => return None,
        };
        check_term(&Vote::new(answer.term, member), self.term()).ok().map(|()| answer)
    }

    /// Answers another member whose log was replaced.
    pub(crate) async fn answer_repair(&self) -> Result<Bytes, ReplicationError> {
        // It is read first: a member that has returned since has all that the rest names.
        let applied = self.applied_state()?;
        let own = self.own_state().await.filter(|_| !self.identity.guard.is_rolled_back());
        let Answer { term, last, .. } = own.ok_or_else(|| stopped("Raft has ended"))?;
        Ok(Answer { term, last, ..applied }.encode())
    }

    /// Returns the part of an answer that does not come from openraft.
    pub(super) fn applied_state(&self) -> Result<Answer, ReplicationError> {
        let is_damaged = self.published().member.is_unproven();
        let applied = codec::decode_mark(self.ledger.mark())?.last_membership;
        let membership = applied.log_id().map(|_| applied.membership().clone());
        let view = self.ledger.view();
        let globals = view.globals();
        let removed = globals.members.iter().filter(|(_, member)| member.removed);
        let removed = removed.map(|(id, _)| id.0).filter(|id| applied.get_node(id).is_none());
        let (version, removed) = (globals.version.0, removed.collect());
        Ok(Answer { is_damaged, version, membership, removed, ..Answer::default() })
    }

    /// Returns a pre-vote that cannot be granted. It changes nothing.
    fn question(&self) -> VoteRequest<Types<RT>> {
        VoteRequest::new(Vote::new(0, self.me().0), None)
    }

    /// True if this member's own log may be that of a leader.
    // [AV-F2]
    pub(crate) async fn may_lead(&self) -> bool {
        self.own_state().await.is_some_and(|own| self.identity.guard.admits(own.last))
    }

    /// Returns `None` if openraft has stopped.
    async fn own_state(&self) -> Option<Answer> {
        self.raft.pre_vote(self.question()).await.ok().as_ref().map(term_and_last_entry)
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

    pub(super) fn other_voters(&self, membership: &Membership) -> Voters {
        let others = membership.voter_ids().filter(|id| *id != self.me().0);
        others.filter_map(|id| Some((id, membership.get_node(&id)?.clone()))).collect()
    }

    async fn keep_voters(&self, mut stored: Option<Voters>) {
        let (metrics, mut changes) = (self.raft.server_metrics(), self.leadership.clone());
        loop {
            let membership = Arc::clone(&metrics.borrow_watched().membership_config);
            let voters = membership.log_id().map(|_| self.other_voters(membership.membership()));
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
