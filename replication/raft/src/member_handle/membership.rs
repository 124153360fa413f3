//! Changes of the membership that operators ask for.

use super::MemberHandle;
use crate::consensus::state_machine::StateMachineStore;
use crate::error::ReplicationError;
use crate::peers::leader_request::{ANY_HEIR, LeaderRequest};
use openraft::AsyncRuntime;
use replication_ledger::{Command, LedgerView, MemberChange, MemberId};
use std::time::Duration;

impl<RT: AsyncRuntime, S: StateMachineStore> MemberHandle<RT, S> {
    /// Removes a member for good. May be called at any member.
    ///
    /// # Errors
    /// If there is no such member, it is the last server or voter, or no quorum answers.
    pub async fn remove(&self, member: MemberId) -> Result<(), ReplicationError> {
        // An invitation that the member's join has not ended would let it return.
        let name = self.view().globals().members.get(&member).map(|known| known.name.clone());
        if let Some(name) = name.filter(|_| self.mode().commits()) {
            self.context.end_invitation(&name).await;
        }
        self.context.ask_leader(LeaderRequest::Remove(member)).await
    }

    /// Returns an id that the cluster of the member at `address` never had. `token` was minted
    /// there, and stays valid.
    ///
    /// # Errors
    /// If there is no answer from `address`, or the token is not valid.
    pub async fn free_id(&self, address: &str, token: &str) -> Result<MemberId, ReplicationError> {
        self.context.ask_free_id(address, token.parse()?).await
    }

    /// Stores a cluster event about this member. It is lost without a quorum, and while a member
    /// runs a release that does not know such events.
    pub async fn announce(&self, change: MemberChange) {
        if self.mode().commits() && self.view().globals().version >= MemberChange::SINCE {
            let command = Command::Announce { member: self.member_id(), change };
            drop(self.context.commit_one(command, "storing an event").await);
        }
    }

    /// Makes [`MemberHandle::wants_restart`] return.
    pub fn request_restart(&self) {
        self.context.lifecycle.restart.notify_one();
    }

    /// Starts a drain: the clients, the addresses and the lead of a server move to others. Then it
    /// can be stopped, and no client loses a packet. May be called at any member; a second call
    /// changes nothing. [`MemberStatus::drain`](crate::MemberStatus::drain) shows the progress.
    ///
    /// # Errors
    /// If there is no such server, it is the last that serves, it is not in contact, or no quorum
    /// answers.
    pub async fn drain(&self, member: MemberId) -> Result<(), ReplicationError> {
        const PAUSE: Duration = Duration::from_millis(5);
        const APPLY_TIMEOUT: Duration = Duration::from_secs(2);
        self.context.ask_leader(LeaderRequest::Drain(member)).await?;
        // The leader may answer before this member has applied the drain. The caller would then
        // read a status without it, as if the drain had been given up.
        let is_applied = || self.view().globals().draining.contains(&member);
        let applied = async {
            while !is_applied() {
                RT::sleep(PAUSE).await;
            }
        };
        drop(RT::timeout(APPLY_TIMEOUT, applied).await);
        Ok(())
    }

    /// Ends a drain: the member votes again and gets its share of clients and free addresses. May
    /// be called at any member.
    ///
    /// # Errors
    /// If there is no such server, it is a learner that is not in contact or not caught up, or no
    /// quorum answers.
    pub async fn undrain(&self, member: MemberId) -> Result<(), ReplicationError> {
        self.context.ask_leader(LeaderRequest::Undrain(member)).await
    }

    /// Hands the lead over to a member. May be called at any member.
    ///
    /// # Errors
    /// If `to` is not a voter, is not caught up or is drained, or if no quorum answers.
    pub async fn transfer_leader(&self, to: MemberId) -> Result<(), ReplicationError> {
        if to == ANY_HEIR {
            return Err(ReplicationError::NoSuchMember { member: to });
        }
        self.context.ask_leader(LeaderRequest::Transfer(to)).await
    }

    /// Hands the leadership over to the voter that the leader finds best, and returns the new
    /// leader. May be called at any member.
    ///
    /// # Errors
    /// If no other voter can lead, or if no quorum answers.
    pub async fn transfer_to_heir(&self) -> Result<MemberId, ReplicationError> {
        self.context.transfer_to_heir().await
    }

    /// Hands over the leadership before this member stops, if it leads and another voter can.
    /// This is no request of an operator, so a witness may do it too.
    ///
    /// # Errors
    /// If the heir falls behind meanwhile.
    pub async fn hand_over_lead(&self) -> Result<(), ReplicationError> {
        let context = &self.context;
        // A member that is alone must not delay its stop by waiting for an heir.
        let mut others = context.others().into_iter().map(|(id, _)| id);
        if context.leads()
            && others.any(|id| context.is_voter(id) && context.is_in_contact(id))
            && let Some(heir) = context.wait_for_heir().await
        {
            return context.transfer(heir).await;
        }
        Ok(())
    }

    /// Connects to a member at another address from now on. Members record their new addresses by
    /// themselves, but need a leader for that. If all have moved at once, there is none until one
    /// of them is told where another is.
    ///
    /// # Errors
    /// If there is no such member, or it does not answer at this address.
    pub async fn redirect(&self, member: MemberId, address: &str) -> Result<(), ReplicationError> {
        self.context.redirect(member, address).await
    }
}
