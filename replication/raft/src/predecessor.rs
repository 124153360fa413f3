//! Replaces the entry of a member whose machine was reinstalled.
//!
//! A new member with the name and the address of an unreachable one has taken its place. The old id
//! would otherwise stay as a dead voter, and the cluster would tolerate one failure less.

use crate::consensus::state_machine::StateMachineStore;
use crate::context::Context;
use crate::error::ReplicationError;
use crate::peers::leader_request::JoinRequest;
use openraft::AsyncRuntime;
use replication_ledger::MemberId;

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    fn predecessor_of(&self, newcomer: &JoinRequest) -> Option<MemberId> {
        let new = &newcomer.address;
        let found = self.others().into_iter().find(|(id, old)| {
            // Without a name in member.toml, a member is named after its id.
            let has_name = old.name == new.name || old.name == format!("member-{id}");
            *id != newcomer.member && has_name && old.address == new.address
        });
        found.map(|(id, _)| id)
    }

    /// Refuses a reinstalled member if its predecessor cannot be removed. A join never implies a
    /// partner-down: an empty disk does not prove that the old server is off.
    pub(crate) async fn check_replaceable(
        &self,
        newcomer: &JoinRequest,
    ) -> Result<(), ReplicationError> {
        match self.predecessor_of(newcomer) {
            Some(old) if !self.wait_for_quorum().await => {
                Err(needs_replace(old, newcomer, "there is no quorum without that member"))
            }
            _ => Ok(()),
        }
    }

    /// Leader: removes the predecessor of a new member that has answered at its address.
    pub(crate) async fn remove_predecessor(
        &self,
        newcomer: &JoinRequest,
    ) -> Result<(), ReplicationError> {
        let Some(old) = self.predecessor_of(newcomer) else { return Ok(()) };
        if self.peers.transport().has_moved(&newcomer.address.address) {
            return Err(needs_replace(
                old,
                newcomer,
                "that member may still be running at its former IP address",
            ));
        }
        // Its last report may be less than a second old.
        if self.is_in_contact(old) && self.wait_for_report(old).await.is_ok() {
            return Err(needs_replace(old, newcomer, "that member is still running"));
        }
        self.remove(old).await?;
        crate::metrics::members_replaced(1);
        tracing::warn!(
            event = "predecessor_removed",
            member = old.0,
            successor = newcomer.member.0
        );
        Ok(())
    }
}

fn needs_replace(old: MemberId, newcomer: &JoinRequest, obstacle: &str) -> ReplicationError {
    let name = &newcomer.address.name;
    let reason = format!(
        "{name} is still listed as member {old}, and {obstacle}. If that member is permanently \
         lost, run `leasehold cluster replace {old}` on another server, and join with the token \
         that the command prints"
    );
    ReplicationError::JoinRefused { reason }
}
