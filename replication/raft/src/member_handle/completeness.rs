//! Whether a member's ledger may lack data.

use super::MemberHandle;
use crate::consensus::state_machine::StateMachineStore;
use openraft::AsyncRuntime;
use replication_ledger::{Globals, Present};
use replication_member::{Currency, Knowledge, LateChanges};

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

    /// What this member knows now, for leasequery replies. `globals` are as for
    /// [`MemberHandle::incomplete`].
    pub fn knowledge(&self, globals: &Globals) -> Knowledge {
        let (published, clocks) = (self.context.publication.load(), &self.context.clocks);
        let known = published.standing.knowledge(clocks.boot(), clocks.wall(), globals.log_time);
        match self.incomplete(globals) {
            Some(_) => Knowledge { currency: Currency::Unreliable, ..known },
            None => known,
        }
    }

    /// The changes that reached this member late, for leasequeries by time.
    pub fn late_changes(&self, now: Present) -> LateChanges {
        self.context.publication.load().standing.late_changes(now)
    }
}
