//! The steps by which a member stops without any client noticing.
//!
//! It stays a voter, so that it can still start alone after a power failure. Each step is optional:
//! without it, the stop is like a crash.

use super::MemberHandle;
use crate::consensus::state_machine::StateMachineStore;
use crate::limits::REPORT_INTERVAL;
use openraft::AsyncRuntime;
use replication_ledger::LedgerView;
use replication_member::Observation;
use std::time::Duration;

const PAUSE: Duration = Duration::from_millis(10);
/// The time for the commands that are in flight when the others learn of the exit.
const LAST_COMMITS: Duration = Duration::from_millis(50);

impl<RT: AsyncRuntime, S: StateMachineStore> MemberHandle<RT, S> {
    /// Lets the other servers answer new clients. Returns when this one has no client buckets and
    /// `is_busy` is false, or when no other server can take over. The caller sets a deadline.
    pub async fn hand_over_clients(&self, is_busy: impl Fn() -> bool) {
        self.observe(Observation::Leaving);
        let me = self.member_id();
        while self.mode().commits() {
            let serving = self.staying();
            let (has_heir, has_buckets) = {
                let view = self.view();
                let globals = view.globals();
                let has_heir = globals.sharing().iter().any(|id| serving.contains(id));
                (has_heir, globals.buckets.owners().contains(&me))
            };
            if !has_heir || !has_buckets && !is_busy() {
                return;
            }
            RT::sleep(PAUSE).await;
        }
    }

    /// True once [`MemberHandle::hand_over_clients`] was called.
    pub fn is_leaving(&self) -> bool {
        self.context.publication.load().member.is_leaving()
    }

    /// Tells the others that this member leaves the quorum now. If they need it for that, as in a
    /// pair, they get the time to complete their commands, and hold further messages meanwhile.
    pub async fn announce_exit(&self) {
        let (published, me) = (self.context.published(), self.member_id());
        let stays = |id| id != me && self.context.is_in_contact(id);
        if !self.staying().is_empty() && !published.raft.is_quorum(stays) {
            self.observe(Observation::Exiting);
            RT::sleep(REPORT_INTERVAL + LAST_COMMITS).await;
        }
    }

    /// True while client messages should wait, because this member serves again in a moment.
    pub fn holds_messages(&self) -> bool {
        let until = self.context.publication.load().standing.holds_until;
        until.is_some_and(|until| self.context.clocks.boot() < until)
    }
}
