//! Whether a member knows that its ledger lacks committed data.

use super::MemberHandle;
use crate::consensus::state_machine::StateMachineStore;
use openraft::AsyncRuntime;
use replication_ledger::Globals;

/// The reason why a member's ledger must not be presented as the cluster's data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Incomplete {
    /// Damaged files were replaced, and the member has not caught up yet.
    Rebuilding,
    /// The member has not yet applied the log up to its own enrollment.
    Joining,
}

impl<RT: AsyncRuntime, S: StateMachineStore> MemberHandle<RT, S> {
    /// Returns `None` for a complete ledger, even if it lags behind the leader's.
    ///
    /// The caller passes this member's `globals`, because it may already hold the ledger's lock.
    pub fn incomplete(&self, globals: &Globals) -> Option<Incomplete> {
        if !self.context.identity.guard.is_whole() {
            return Some(Incomplete::Rebuilding);
        }
        let is_enrolled = globals.members.contains_key(&self.member_id());
        (!is_enrolled && self.cluster_id().is_some()).then_some(Incomplete::Joining)
    }
}
