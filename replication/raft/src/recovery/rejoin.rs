//! The cluster's part when a member comes back under a new id: it removes the old id, and names a
//! free one. Both need a join token, which stays valid for the join that follows.
//!
//! A free id is not reserved. If two members get the same one, the ledger refuses the second join,
//! and that member asks again.

use crate::consensus::state_machine::StateMachineStore;
use crate::context::Context;
use crate::error::{ReplicationError, TransportError};
use crate::limits;
use crate::peers::join_token::JoinToken;
use crate::peers::leader_request::{
    LeaderRequest, decode_id_request, decode_result, encode_id_request, encode_result,
};
use crate::peers::transport::{ShownCertificate, kind};
use bytes::Bytes;
use openraft::AsyncRuntime;
use replication_ledger::{Command, LedgerView, MemberId, MemberRecord, Outcome, Role};
use replication_member::{Mode, SilentReason};
use std::collections::BTreeMap;
use std::time::Duration;

/// The highest id that member.toml accepts.
const ID_MAX: u64 = u32::MAX as u64;
/// Interval at which a member checks whether it has applied a removal.
const PAUSE: Duration = Duration::from_millis(5);

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Removes a member of this epoch that has stopped for good, at its own request. Returns when
    /// this member has applied the removal, and so every merge before it.
    pub(super) async fn retire(
        &self,
        member: MemberId,
        shown: Option<&ShownCertificate>,
    ) -> Result<(), ReplicationError> {
        if self.is_removed(member) && self.peer(member).is_none() {
            return Ok(());
        }
        if !self.identity.has_proved(member, shown) {
            return Err(ReplicationError::WrongCertificate { member });
        }
        // [AV-R2] A copy of a virtual machine has the same key as the original, which may still run.
        let published = self.published();
        let state = published.member.peers().in_contact(member, self.clocks.boot());
        let runs = state.is_some_and(|it| it.report.mode != Mode::Silent(SilentReason::Replaced));
        if runs || member == self.me() {
            return Err(ReplicationError::NotReplaced);
        }
        self.remove_by(LeaderRequest::Remove(member), member).await
    }

    /// Returns the id under which this epoch merges the promises of a member of an older one. A
    /// restored ledger lacks the members that joined after the backup, and may have reused their ids.
    // [AV-E3]
    pub(super) async fn id_of_former(
        &self,
        member: MemberId,
        epoch: u64,
        shown: Option<&ShownCertificate>,
    ) -> Result<MemberId, ReplicationError> {
        let name = format!("member {member} of epoch {epoch}");
        let id = {
            let view = self.ledger.view();
            let known = &view.globals().members;
            let is_same = |it: &MemberRecord| {
                let keys = it.key.zip(shown.and_then(ShownCertificate::key));
                it.removed && keys.is_none_or(|(enrolled, shown)| enrolled == shown)
            };
            if let Some((id, _)) = known.iter().find(|(_, it)| it.removed && it.name == name) {
                return Ok(*id);
            }
            match known.get(&member) {
                Some(record) if is_same(record) => return Ok(member),
                Some(_) => unused_id(known, member)?,
                None => member,
            }
        };
        self.remove_by(LeaderRequest::AddFormer(id, name), id).await.map(|()| id)
    }

    /// Leader: enrolls a member and removes it in the same entry. It is recorded as a witness,
    /// because it owns no addresses here, so nothing waits for it.
    pub(crate) async fn add_former(
        &self,
        member: MemberId,
        name: &str,
    ) -> Result<(), ReplicationError> {
        if let Some(known) = self.ledger.view().globals().members.get(&member) {
            let is_done = known.removed && known.name == name;
            return if is_done { Ok(()) } else { Err(ReplicationError::MemberIdUsed { member }) };
        }
        let (name, role) = (name.to_owned(), Role::Witness);
        let enroll = Command::Enroll { member, name, role, server_identifier: None, key: None };
        match self.propose_and_wait(vec![enroll, Command::Remove { member }]).await[..] {
            [Ok(Outcome::Done { .. }), _] => Ok(()),
            _ => Err(ReplicationError::NoQuorum { what: "recording the former member's ID" }),
        }
    }

    fn is_removed(&self, member: MemberId) -> bool {
        self.ledger.view().globals().members.get(&member).is_some_and(|it| it.removed)
    }

    /// Sends a request that removes a member, and waits until this member has applied that.
    async fn remove_by(
        &self,
        request: LeaderRequest,
        member: MemberId,
    ) -> Result<(), ReplicationError> {
        let no_quorum = ReplicationError::NoQuorum { what: request.what() };
        if !self.published().mode(&self.clocks).commits() {
            return Err(no_quorum);
        }
        self.ask_leader(request).await?;
        let applied = async {
            while !self.is_removed(member) {
                RT::sleep(PAUSE).await;
            }
        };
        RT::timeout(limits::LEADER_REQUEST_TIMEOUT, applied).await.map_err(|_| no_quorum)
    }

    /// Asks the member at `address`, which minted `token`, for an id that its cluster never had.
    pub(crate) async fn ask_free_id(
        &self,
        address: &str,
        token: JoinToken,
    ) -> Result<MemberId, ReplicationError> {
        let unreachable =
            |source| ReplicationError::Unreachable { address: address.to_owned(), source };
        let lane = self.open_join_lane(address, token.authority).await.map_err(unreachable)?;
        let body = encode_id_request(token.secret, self.me());
        match lane.call(kind::FREE_ID, body, limits::LEADER_REQUEST_TIMEOUT).await {
            Ok(answer) => decode_result(answer, |reader| reader.u64().map(MemberId)),
            // Release 0.1.0 closes the connection, because it does not know the request.
            Err(TransportError::Closed) => Err(ReplicationError::NoIdChosen),
            Err(source) => Err(unreachable(source)),
        }
    }

    /// Answers [`Context::ask_free_id`].
    pub(crate) fn answer_free_id(&self, body: Bytes) -> Bytes {
        let chosen = self.choose_id(body);
        if let Err(error) = &chosen {
            tracing::warn!(event = "join_refused", reason = %error);
        }
        encode_result(&chosen, |writer, id| {
            writer.u64(id.0);
        })
    }

    fn choose_id(&self, body: Bytes) -> Result<MemberId, ReplicationError> {
        let (token, present) = decode_id_request(body)?;
        self.check_token(token)?;
        unused_id(&self.ledger.view().globals().members, present)
    }
}

/// Returns an id that is neither known nor the `present` one.
fn unused_id(
    known: &BTreeMap<MemberId, MemberRecord>,
    present: MemberId,
) -> Result<MemberId, ReplicationError> {
    // After a restore, a gap may be the id of a member that joined later than the backup.
    let highest = known.keys().max().map_or(present, |highest| present.max(*highest));
    let mut ids = (highest.0.saturating_add(1)..=ID_MAX).chain(1..=ID_MAX).map(MemberId);
    ids.find(|id| *id != present && !known.contains_key(id)).ok_or(ReplicationError::NoIdChosen)
}
