//! Carries out operators' requests to remove a member, drain it, or hand over the lead.
//!
//! A request may reach any member; the leader carries it out. `replication-member` decides which
//! change of the voters is due. This file passes the change to openraft and waits for it.
//!
//! Voter sets change one step at a time, through joint membership [AV-Q9]. A removed server counts
//! as lost in the ledger *before* it leaves the voters.
//!
//! The leader may fail half-way. The request then goes to the next leader, which skips the steps
//! that are done. The next leader also completes a joint membership that was left half-way.

use crate::consensus::state_machine::StateMachineStore;
use crate::context::{Context, stopped};
use crate::error::{HandshakeRefusal, ReplicationError, TransportError};
use crate::limits;
use crate::peers::leader_request::{ANY_HEIR, LeaderRequest, decode_result, encode_result};
use crate::peers::transport::{Lane, kind};
use bytes::Bytes;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::{AsyncRuntime, ChangeMembers, Instant};
use replication_ledger::{Command, LedgerView, MemberId, Refusal, Role};
use replication_member::{Event, limits as member_limits};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc;

/// Interval at which a waiting operation checks its condition.
const PAUSE: Duration = Duration::from_millis(20);

/// A request of the driver that needs openraft or other members.
#[derive(Debug)]
pub(crate) enum DriverRequest {
    HandOverLead(MemberId),
    AddVoters(BTreeSet<MemberId>),
    RemoveVoters(BTreeSet<MemberId>),
    AssertPartnerDown,
    StopRaft,
}

impl DriverRequest {
    fn log_done(&self) {
        match self {
            // These requests write their own log messages.
            DriverRequest::HandOverLead(_) | DriverRequest::AssertPartnerDown => {}
            DriverRequest::StopRaft => tracing::warn!(event = "raft_left"),
            DriverRequest::AddVoters(members) => {
                for member in members {
                    tracing::info!(event = "voter_added", member = member.0);
                }
            }
            DriverRequest::RemoveVoters(members) => {
                for member in members {
                    tracing::info!(event = "drained_member_vote_removed", member = member.0);
                }
            }
        }
    }

    fn log_failed(&self, error: &dyn std::fmt::Display) {
        match self {
            DriverRequest::AddVoters(_) => tracing::warn!(event = "promotion_failed", %error),
            DriverRequest::RemoveVoters(_) => tracing::warn!(event = "voters_not_reduced", %error),
            _ => {}
        }
    }
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Task: carries out the requests of the driver, one after the other.
    pub(crate) async fn serve_requests_of_driver(
        self: Arc<Self>,
        mut requests: mpsc::UnboundedReceiver<DriverRequest>,
    ) {
        while let Some(request) = self.lifecycle.unless_stopped::<RT, _>(requests.recv()).await {
            let done = RT::timeout(limits::LEADER_REQUEST_TIMEOUT, self.do_request(&request)).await;
            match done {
                Ok(Ok(())) => request.log_done(),
                // The driver sends the request again if it is still needed.
                Ok(Err(error)) => {
                    tracing::debug!(event = "membership_request_failed", ?request, %error);
                    request.log_failed(&error);
                }
                Err(_) => {
                    tracing::debug!(event = "membership_request_timed_out", ?request);
                    request.log_failed(&"no quorum");
                }
            }
            self.notify(Event::RequestEnded);
        }
    }

    async fn do_request(&self, request: &DriverRequest) -> Result<(), ReplicationError> {
        let ids = |members: &BTreeSet<MemberId>| members.iter().map(|member| member.0).collect();
        let change = match request {
            DriverRequest::HandOverLead(to) => return self.transfer(*to).await,
            DriverRequest::AssertPartnerDown => return self.assert_after_timeout().await,
            DriverRequest::StopRaft => return self.stop_raft().await,
            DriverRequest::AddVoters(members) => ChangeMembers::AddVoterIds(ids(members)),
            DriverRequest::RemoveVoters(members) => ChangeMembers::RemoveVoters(ids(members)),
        };
        self.raft.change_membership(change, true).await.map(drop).map_err(write_error)
    }

    /// Sends a request to the leader and waits for its result. If the leader changes meanwhile, the
    /// request goes to the next one.
    pub(crate) async fn ask_leader(&self, request: LeaderRequest) -> Result<(), ReplicationError> {
        if !request.may_come_from(self.me(), self.role()) {
            return Err(ReplicationError::AskServer);
        }
        const RETRY_INTERVAL: Duration = Duration::from_millis(50);
        let until = RT::Instant::now() + limits::LEADER_REQUEST_TIMEOUT;
        loop {
            let done = match self.leader() {
                Some(leader) if leader == self.me() => self.perform(&request).await,
                Some(leader) => self.send_to_leader(leader, &request).await,
                None => Err(ReplicationError::NotLeader { leader: None }),
            };
            // The leader closes the connections of a member that it removes, perhaps before it answers.
            if let Err(ReplicationError::Unreachable { source, .. }) = &done
                && matches!(source, TransportError::Refused(HandshakeRefusal::NotMember))
                && matches!(request, LeaderRequest::Remove(member) if member == self.me())
            {
                return Ok(());
            }
            let again = matches!(
                done,
                Err(ReplicationError::NotLeader { .. }
                    | ReplicationError::Unreachable { .. }
                    | ReplicationError::ChangeInProgress
                    | ReplicationError::NoQuorum { .. })
            );
            if !again || RT::Instant::now() >= until || self.lifecycle.is_stopping() {
                return match done {
                    Err(ReplicationError::NotLeader { leader: None }) => {
                        Err(ReplicationError::NoQuorum { what: request.what() })
                    }
                    done => done,
                };
            }
            RT::sleep(RETRY_INTERVAL).await;
        }
    }

    pub(crate) async fn send_to_leader(
        &self,
        leader: MemberId,
        request: &LeaderRequest,
    ) -> Result<(), ReplicationError> {
        let peer = self.peer(leader).ok_or(ReplicationError::NotLeader { leader: None })?;
        let lane = peer.lane(Lane::Control);
        let answer = lane.call(kind::OPERATE, request.encode(), limits::LEADER_REQUEST_TIMEOUT);
        let answer = answer.await.map_err(|source| ReplicationError::Unreachable {
            address: format!("member {leader}"),
            source,
        })?;
        decode_result(answer, |_| Ok(()))
    }

    pub(crate) async fn perform_for_peer(
        &self,
        sender: MemberId,
        body: Bytes,
    ) -> Result<Bytes, String> {
        let request = LeaderRequest::decode(body).map_err(|error| error.to_string())?;
        let role = self.ledger.view().globals().members.get(&sender).map(|known| known.role);
        let is_permitted = role.is_some_and(|role| request.may_come_from(sender, role));
        // If there is no leader, this member must at least reach the sender.
        // [AV-R1] If the member still answers at its known address, the sender may be a clone.
        if let LeaderRequest::Move(member, address) = &request
            && *member == sender
            && !self.published().member.peers().reached(self.clocks.boot()).contains(&sender)
            && let Some((_, known)) = self.others().into_iter().find(|(id, _)| *id == sender)
        {
            self.peers.redirect(sender.0, &known.address, &address.address);
        }
        let done = match is_permitted {
            true => self.perform(&request).await,
            false => Err(ReplicationError::AskServer),
        };
        Ok(encode_result(&done, |_, ()| ()))
    }

    pub(crate) async fn perform(&self, request: &LeaderRequest) -> Result<(), ReplicationError> {
        if !self.leads() {
            return Err(ReplicationError::NotLeader { leader: self.leader() });
        }
        let performed = async {
            match request {
                LeaderRequest::Admit(newcomer) => self.enroll(newcomer).await,
                LeaderRequest::Remove(member) => self.remove(*member).await,
                LeaderRequest::Transfer(ANY_HEIR) => {
                    let heir = self.wait_for_heir().await.filter(|heir| !self.is_draining(*heir));
                    self.transfer(heir.ok_or(ReplicationError::NoHeir)?).await
                }
                LeaderRequest::Transfer(member) if self.is_draining(*member) => {
                    Err(ReplicationError::Drained { member: *member })
                }
                LeaderRequest::Transfer(member) => self.transfer(*member).await,
                LeaderRequest::Drain(member) => self.drain(*member).await,
                LeaderRequest::Undrain(member) => self.undrain(*member).await,
                LeaderRequest::Move(member, address) => self.change_address(*member, address).await,
                LeaderRequest::AddFormer(member, name) => self.add_former(*member, name).await,
            }
        };
        match RT::timeout(limits::LEADER_REQUEST_TIMEOUT, performed).await {
            Ok(done) => done,
            Err(_) => Err(ReplicationError::NoQuorum { what: request.what() }),
        }
    }

    pub(crate) async fn remove(&self, member: MemberId) -> Result<(), ReplicationError> {
        let metrics = self.metrics();
        let membership = metrics.membership_config.membership();
        let voters: BTreeSet<u64> = membership.voter_ids().collect();
        let known = membership.get_node(&member.0).is_some();
        let enrolled = self.ledger.view().globals().members.get(&member).cloned();
        match enrolled {
            // The member is removed already, so a repeated request succeeds.
            Some(enrolled) if enrolled.removed && !known => return Ok(()),
            None if !known => return Err(ReplicationError::NoSuchMember { member }),
            _ => {}
        }
        if voters == BTreeSet::from([member.0]) {
            return Err(ReplicationError::LastVoter);
        }
        let has_other_server = {
            let view = self.ledger.view();
            let mut others = view.globals().members.iter().filter(|(id, _)| **id != member);
            others.any(|(_, other)| other.role == Role::Server && !other.removed)
        };
        if !has_other_server {
            return Err(ReplicationError::Refused { refusal: Refusal::LastServer });
        }
        if member == self.me() {
            // Another member must lead before this one can be removed. The caller then sends the
            // request to the new leader.
            let heir = self.wait_for_heir().await.ok_or(ReplicationError::LastVoter)?;
            self.transfer(heir).await?;
            return Err(ReplicationError::NotLeader { leader: Some(heir) });
        }
        // [AV-Q9] The wait for the end of the server's authority begins with this entry. Only after
        // it may the server leave the voters.
        match self.commit_one(Command::Remove { member }, "removing the member").await {
            // The ledger never enrolled the member, because its join ended too early.
            Err(ReplicationError::Refused { refusal: Refusal::NoSuchMember }) => (),
            done => done?,
        }
        let leaving = BTreeSet::from([member.0]);
        let change = match voters.contains(&member.0) {
            true => ChangeMembers::RemoveVoters(leaving),
            false if known => ChangeMembers::RemoveNodes(leaving),
            false => return Ok(()),
        };
        self.raft.change_membership(change, false).await.map_err(write_error)?;
        tracing::info!(event = "member_removed", member = member.0);
        Ok(())
    }

    /// Lets the leader hand over to its heir. Returns the new leader.
    pub(crate) async fn transfer_to_heir(&self) -> Result<MemberId, ReplicationError> {
        let (former, request) = (self.leader(), LeaderRequest::Transfer(ANY_HEIR));
        let what = request.what();
        match self.ask_leader(request).await {
            // During an upgrade the leader may be too old to choose. This member volunteers then.
            Err(ReplicationError::NoSuchMember { member: ANY_HEIR }) => {
                self.ask_leader(LeaderRequest::Transfer(self.me())).await?;
            }
            done => done?,
        }
        // A follower may hear of the new leader later than the former one does.
        let successor = async {
            loop {
                match self.leader() {
                    Some(leader) if Some(leader) != former => return leader,
                    _ => RT::sleep(PAUSE).await,
                }
            }
        };
        let successor = RT::timeout(limits::LEADER_REQUEST_TIMEOUT, successor).await;
        successor.map_err(|_| ReplicationError::NoQuorum { what })
    }

    /// Returns the member to which this leader would hand over the lead.
    pub(crate) fn heir(&self) -> Option<MemberId> {
        let published = self.published();
        let view = self.ledger.view();
        published.member.heir(&published.facts(&self.clocks), view.globals())
    }

    /// As [`Context::heir`], but waits up to 1 s until there is one. A new leader may have none for
    /// a moment, and so may one whose followers still catch up.
    pub(crate) async fn wait_for_heir(&self) -> Option<MemberId> {
        let begun = self.clocks.boot();
        loop {
            let heir = self.heir();
            let waited = self.clocks.boot().millis_since(begun);
            if heir.is_some() || waited >= member_limits::ISOLATION_DELAY_MILLIS {
                return heir;
            }
            RT::sleep(PAUSE).await;
        }
    }

    /// Number of entries in this leader's log that the member may still lack.
    pub(crate) fn entries_behind(&self, member: MemberId) -> u64 {
        let metrics = self.metrics();
        let matched =
            metrics.replication.as_ref().and_then(|all| all.get(&member.0).cloned().flatten());
        let last = metrics.last_log_index.unwrap_or(0);
        last.saturating_sub(matched.map_or(0, |log_id| log_id.index))
    }

    pub(crate) async fn transfer(&self, to: MemberId) -> Result<(), ReplicationError> {
        /// Largest number of entries that the next leader may lack. New ones arrive even during the
        /// hand-over.
        const BEHIND_MAX: u64 = 64;
        if to == self.me() {
            return Ok(());
        }
        if !self.is_voter(to) {
            return Err(ReplicationError::NoSuchMember { member: to });
        }
        let behind = self.entries_behind(to);
        if behind > BEHIND_MAX || !self.is_in_contact(to) {
            return Err(ReplicationError::NotCaughtUp { member: to, entries_behind: behind });
        }
        self.raft.trigger().transfer_leader(to.0).await.map_err(stopped)?;
        loop {
            // Another member may have won the election.
            let others = self.leader().filter(|leader| *leader != self.me());
            if let Some(leader) = others {
                tracing::info!(event = "leadership_handed_over", to = leader.0);
                return Ok(());
            }
            RT::sleep(PAUSE).await;
        }
    }

    /// Leader: starts a drain. The leader's state machine does the rest. It is no error if the
    /// drain has started already.
    async fn drain(&self, member: MemberId) -> Result<(), ReplicationError> {
        if self.check_drainable(member)? {
            return Ok(());
        }
        if !self.is_in_contact(member) {
            return Err(ReplicationError::NotInContact { member });
        }
        self.commit_one(Command::Drain { member, draining: true }, "draining the member").await?;
        tracing::info!(event = "drain_started", member = member.0);
        Ok(())
    }

    /// Leader: ends a drain. A learner becomes a voter first. Then the member gets its share of
    /// clients and addresses.
    async fn undrain(&self, member: MemberId) -> Result<(), ReplicationError> {
        if !self.check_drainable(member)? {
            return Ok(());
        }
        if !self.is_voter(member) {
            // A voter that does not answer can cost the quorum. So an old report is not enough.
            self.wait_for_report(member).await?;
            let entries_behind = self.entries_behind(member);
            if entries_behind > member_limits::PROMOTION_LAG_MAX {
                return Err(ReplicationError::NotCaughtUp { member, entries_behind });
            }
        }
        let _ending = EndingDrain::begin(self, member);
        let begun = self.clocks.boot();
        while !self.is_voter(member) {
            let waited = self.clocks.boot().millis_since(begun);
            if waited >= limits::REACH_MILLIS {
                self.check_learner(member)?;
            }
            if !self.leads() {
                return Err(ReplicationError::NotLeader { leader: self.leader() });
            }
            if !self.is_in_contact(member) {
                return Err(ReplicationError::NotInContact { member });
            }
            RT::sleep(PAUSE).await;
        }
        let undrain = Command::Drain { member, draining: false };
        self.commit_one(undrain, "undraining the member").await?;
        tracing::info!(event = "drain_ended", member = member.0);
        Ok(())
    }

    /// Waits up to 1 s for the next report of the member.
    pub(crate) async fn wait_for_report(&self, member: MemberId) -> Result<(), ReplicationError> {
        let requested_at = self.clocks.boot();
        loop {
            let published = self.published();
            let state = published.member.peers().state(member);
            if state.is_some_and(|state| state.received_at > requested_at) {
                return Ok(());
            }
            let waited = self.clocks.boot().millis_since(requested_at);
            if waited >= member_limits::ISOLATION_DELAY_MILLIS {
                return Err(ReplicationError::NotInContact { member });
            }
            RT::sleep(PAUSE).await;
        }
    }

    /// Returns true if the member is being drained.
    ///
    /// # Errors
    /// If it is not a server of this cluster.
    fn check_drainable(&self, member: MemberId) -> Result<bool, ReplicationError> {
        let view = self.ledger.view();
        let known = view.globals().members.get(&member).filter(|known| !known.removed);
        match known.map(|known| known.role) {
            None => Err(ReplicationError::NoSuchMember { member }),
            Some(Role::Witness) => Err(ReplicationError::DrainedWitness { member }),
            Some(Role::Server) => Ok(view.globals().draining.contains(&member)),
        }
    }
}

/// While this value exists, the leader may make a drained learner a voter.
struct EndingDrain<'a, RT: AsyncRuntime, S: StateMachineStore> {
    context: &'a Context<RT, S>,
    member: MemberId,
}

impl<'a, RT: AsyncRuntime, S: StateMachineStore> EndingDrain<'a, RT, S> {
    fn begin(context: &'a Context<RT, S>, member: MemberId) -> Self {
        context.notify(Event::DrainEnding(member, true));
        EndingDrain { context, member }
    }
}

impl<RT: AsyncRuntime, S: StateMachineStore> Drop for EndingDrain<'_, RT, S> {
    fn drop(&mut self) {
        self.context.notify(Event::DrainEnding(self.member, false));
    }
}

pub(crate) fn write_error<RT: AsyncRuntime>(
    error: RaftError<
        crate::consensus::types::Types<RT>,
        ClientWriteError<crate::consensus::types::Types<RT>>,
    >,
) -> ReplicationError {
    use ChangeMembershipError as Change;
    let error = match error {
        // Only this one means that openraft has stopped.
        RaftError::Fatal(error) => return stopped(error),
        RaftError::APIError(error) => error,
    };
    match error {
        ClientWriteError::ForwardToLeader(leader) | ClientWriteError::LogEntryDiscarded(leader) => {
            ReplicationError::NotLeader { leader: leader.leader_id.map(MemberId) }
        }
        ClientWriteError::ChangeMembershipError(Change::EmptyMembership(_)) => {
            ReplicationError::LastVoter
        }
        ClientWriteError::ChangeMembershipError(Change::LearnerNotFound(missing)) => {
            ReplicationError::NoSuchMember { member: MemberId(missing.node_id) }
        }
        // openraft changes voters in two steps. Its second step fails with `PreconditionFailed` if
        // the driver has completed the change meanwhile. A repeated request then finds what is left
        // to do.
        ClientWriteError::PreconditionFailed(_) | ClientWriteError::ChangeMembershipError(_) => {
            ReplicationError::ChangeInProgress
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consensus::types::Types;
    use crate::error::ErrorClass;
    use openraft::TokioRuntime;
    use openraft::errors::{
        EmptyMembership, Fatal, ForwardToLeader, InProgress, LearnerNotFound, PreconditionFailed,
    };

    #[test]
    fn only_a_stopped_openraft_is_fatal() {
        type Error = ClientWriteError<Types<TokioRuntime>>;
        let check = |error: Error, expected: ErrorClass| {
            let text = error.to_string();
            assert_eq!(write_error(RaftError::APIError(error)).class(), expected, "{text}");
        };
        let in_progress = InProgress { committed: None, membership_log_id: None };
        check(Error::ChangeMembershipError(in_progress.into()), ErrorClass::Retry);
        check(Error::ChangeMembershipError(EmptyMembership {}.into()), ErrorClass::Refuse);
        let missing = LearnerNotFound { node_id: 4 };
        check(Error::ChangeMembershipError(missing.into()), ErrorClass::Refuse);
        check(Error::ForwardToLeader(ForwardToLeader::empty()), ErrorClass::Retry);
        check(Error::LogEntryDiscarded(ForwardToLeader::empty()), ErrorClass::Retry);
        let changed =
            PreconditionFailed::LastMembershipLogIdMismatch { expected: None, actual: None };
        check(Error::PreconditionFailed(changed), ErrorClass::Retry);
        let fatal = write_error::<TokioRuntime>(RaftError::Fatal(Fatal::Stopped));
        assert_eq!(fatal.class(), ErrorClass::Fatal);
    }
}
