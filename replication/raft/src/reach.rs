//! Checks whether the other members can connect to a member, before it gets a vote.
//!
//! A voter counts for the quorum. If only some members can connect to it, the cluster may stop when
//! one of these fails. So before the leader enrolls a new member, the leader and all voters in
//! contact connect to the address that the new member names. There it must show the same key as on
//! the join lane.
//!
//! Later, reports say who reaches whom, and `replication-member` gives a learner its vote only
//! while the leader and all voters in contact reach it.

use crate::consensus::codec::{self, Reader};
use crate::consensus::state_machine::StateMachineStore;
use crate::context::Context;
use crate::error::{ReplicationError, TransportError};
use crate::limits;
use crate::peers::leader_request::{JoinRequest, decode_result, encode_result};
use crate::peers::transport::{Expected, Lane, kind};
use bytes::Bytes;
use openraft::AsyncRuntime;
use replication_ledger::MemberId;
use std::time::Duration;

/// Interval between two attempts.
const PAUSE: Duration = Duration::from_millis(100);

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Leader: checks that this member and all voters in contact can connect to a new member. They
    /// try for 3 s, because a busy machine may answer late.
    pub(crate) async fn check_reach(&self, newcomer: &JoinRequest) -> Result<(), ReplicationError> {
        if newcomer.member == self.me() {
            return Ok(());
        }
        let begun = self.clocks.boot();
        loop {
            let reached = self.reach_from_all(newcomer).await;
            // Voters answer only the leader, so the new one must repeat the check.
            if !self.leads() {
                return Err(ReplicationError::NotLeader { leader: self.leader() });
            }
            let waited = self.clocks.boot().millis_since(begun);
            if reached.is_ok() || waited >= limits::REACH_MILLIS {
                return reached;
            }
            RT::sleep(PAUSE).await;
        }
    }

    async fn reach_from_all(&self, newcomer: &JoinRequest) -> Result<(), ReplicationError> {
        self.reach(newcomer).await?;
        for (voter, node) in self.others() {
            if !self.is_voter(voter) || !self.is_in_contact(voter) {
                continue;
            }
            let peer = self.peers.peer(voter.0, &node.address);
            let body = codec::encode(|writer| newcomer.write(writer));
            let answer =
                peer.lane(Lane::Control).call(kind::REACH, body, limits::LAST_CALL_TIMEOUT);
            let answer = answer.await;
            let answer = answer.map_err(|_| ReplicationError::NotInContact { member: voter })?;
            decode_result(answer, |_| Ok(()))?;
        }
        Ok(())
    }

    /// Connects to a new member, and closes the connection.
    async fn reach(&self, newcomer: &JoinRequest) -> Result<(), ReplicationError> {
        let (member, address) = (newcomer.member, newcomer.address.address.clone());
        let expected = newcomer.key.map_or(Expected::Member(member), Expected::Key);
        let connecting = self.peers.transport().connect(&address, expected);
        let connected = match RT::timeout(limits::CONNECT_DEADLINE, connecting).await {
            Ok(connected) => connected.map(drop),
            Err(_) => Err(TransportError::Timeout),
        };
        connected.map_err(|error| {
            let reason = match error {
                TransportError::Connect { source, .. } => source.to_string(),
                error => error.to_string(),
            };
            ReplicationError::NotReached { from: self.me(), member, address, reason }
        })
    }

    /// Answers the leader whether this member can connect to a new member.
    pub(crate) async fn answer_reach(
        &self,
        sender: MemberId,
        body: Bytes,
    ) -> Result<Bytes, String> {
        if self.leader() != Some(sender) {
            return Err("only the leader may request a connectivity check".to_owned());
        }
        let mut reader = Reader::new("new member", body);
        let newcomer = JoinRequest::read(&mut reader).and_then(|newcomer| reader.finish(newcomer));
        let newcomer = newcomer.map_err(|error| error.to_string())?;
        Ok(encode_result(&self.reach(&newcomer).await, |_, ()| ()))
    }

    /// Leader: checks by the newest reports that this member and all voters in contact can connect
    /// to a learner.
    pub(crate) fn check_learner(&self, learner: MemberId) -> Result<(), ReplicationError> {
        let published = self.published();
        let from = published.member.unreached_from(learner, &published.facts(&self.clocks));
        let node = self.others().into_iter().find(|(member, _)| *member == learner);
        match (from.first(), node) {
            (Some(from), Some((member, node))) => Err(ReplicationError::NotReached {
                from: *from,
                member,
                address: node.address,
                reason: "no answer".to_owned(),
            }),
            _ => Ok(()),
        }
    }
}
