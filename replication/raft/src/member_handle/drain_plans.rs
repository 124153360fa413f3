//! Drains that end after a restart, and drains that are suspended while the last other server is
//! stopped.
//!
//! A suspension is recorded before the drain ends, and is forgotten after the drain has resumed. So
//! a crash at any step leaves a state from which the next start continues.

use super::MemberHandle;
use crate::consensus::state_machine::StateMachineStore;
use crate::error::ReplicationError;
use crate::peers::leader_request::LeaderRequest;
use openraft::AsyncRuntime;
use replication_ledger::{
    Command, DrainPlan, KeyRange, Layout, LedgerView, MemberId, Ownership, wait_of_unassigned,
};
use replication_member::Mode;
use std::time::Duration;

const PLAN_INTERVAL: Duration = Duration::from_millis(200);
const PAUSE: Duration = Duration::from_millis(20);

impl<RT: AsyncRuntime, S: StateMachineStore> MemberHandle<RT, S> {
    /// Identifies the present process of a member that is in contact.
    pub fn process_of(&self, member: MemberId) -> Option<u64> {
        if member == self.member_id() {
            return Some(self.context.report(member).send_time.process());
        }
        let published = self.context.published();
        let state = published.member.peers().in_contact(member, self.context.clocks.boot());
        state.map(|state| state.report.send_time.process())
    }

    /// Replaces the plan of a server's drain. Without a change, this needs no quorum.
    ///
    /// # Errors
    /// If there is no such member or no quorum, or [`DrainPlan::SINCE`] is not in force.
    pub async fn plan_drain(
        &self,
        member: MemberId,
        plan: DrainPlan,
    ) -> Result<(), ReplicationError> {
        if self.drain_plan(member) == plan {
            return Ok(());
        }
        self.context
            .commit_one(Command::PlanDrain { member, plan }, "draining or undraining the member")
            .await
    }

    fn drain_plan(&self, member: MemberId) -> DrainPlan {
        self.view().globals().drain_plan(member)
    }

    /// Carries out the plans that wait for a restart of this member. Runs until the member stops.
    pub async fn follow_drain_plans(self) {
        while !self.context.lifecycle.is_stopping() {
            self.tick(PLAN_INTERVAL).await;
            let planned = Vec::from_iter(self.view().globals().drain_plans.keys().copied());
            for member in planned {
                // The next round tries again.
                if let Err(error) = self.follow_drain_plan(member).await {
                    tracing::debug!(event = "drain_plan_waits", %member, %error);
                }
            }
        }
    }

    async fn follow_drain_plan(&self, member: MemberId) -> Result<(), ReplicationError> {
        let (me, plan) = (self.member_id(), self.drain_plan(member));
        let has_restarted = |process| self.process_of(me) != Some(process);
        if self.mode() != Mode::Quorum || self.is_leaving() {
            return Ok(());
        }
        if member == me && plan.ends_after.is_some_and(has_restarted) {
            self.undrain(me).await?;
            self.plan_drain(me, DrainPlan::default()).await?;
        } else if plan.resumes_after.is_some_and(|(id, old)| id == me && has_restarted(old)) {
            self.drain(member).await?;
            self.plan_drain(member, DrainPlan { resumes_after: None, ..plan }).await?;
            tracing::info!(event = "drain_resumed", %member);
        }
        Ok(())
    }

    /// Returns a drained server that can take over, if this one is the last that is not drained.
    fn drained_stand_in(&self) -> Option<MemberId> {
        let (me, serving) = (self.member_id(), self.staying());
        let view = self.view();
        let globals = view.globals();
        let is_last = !globals.draining.contains(&me)
            && serving.iter().all(|id| !globals.sharing().contains(id));
        serving.into_iter().find(|id| is_last && globals.draining.contains(id))
    }

    /// Before the last server stops, suspends the drain of another one. Returns when that one can
    /// serve alone, or stops as well. The caller sets a deadline.
    ///
    /// # Errors
    /// If the drained server cannot get its vote back.
    pub async fn suspend_drain_if_last(&self) -> Result<(), ReplicationError> {
        let me = self.member_id();
        let Some(heir) = self.drained_stand_in().filter(|_| self.mode().commits()) else {
            return Ok(());
        };
        // During an upgrade no plan can be recorded, so the drain ends for good.
        if self.view().globals().version >= DrainPlan::SINCE {
            let resumes_after = self.process_of(me).map(|process| (me, process));
            self.plan_drain(heir, DrainPlan { resumes_after, ..self.drain_plan(heir) }).await?;
        }
        tracing::warn!(event = "drain_suspended", member = %heir);
        self.context.ask_leader(LeaderRequest::Undrain(heir)).await?;
        let is_there = || {
            let published = self.context.published();
            let state = published.member.peers().in_contact(heir, self.context.clocks.boot());
            state.filter(|it| !it.report.is_leaving()).map(|it| it.report.applied_index)
        };
        let mut shared_at = None;
        while let Some(applied) = is_there() {
            shared_at = shared_at.or_else(|| self.index_with_share_of(heir));
            if shared_at.is_some_and(|index| applied >= index) {
                break;
            }
            RT::sleep(PAUSE).await;
        }
        Ok(())
    }

    /// Returns the applied index if the heir has free addresses in each pool that can be shared.
    fn index_with_share_of(&self, heir: MemberId) -> Option<u64> {
        let view = self.view();
        let globals = view.globals();
        let has_share = !globals.draining.contains(&heir) && self.shares_pools(&*view, &[heir]);
        has_share.then_some(globals.applied_index)
    }

    /// Before a stop, waits until the other servers can assign addresses from each pool. They cannot
    /// right after an undrain, a join or the addition of a pool. The caller sets a deadline.
    pub async fn wait_until_pools_are_shared(&self) {
        let is_done = || {
            let (mut heirs, view) = (self.staying(), self.view());
            heirs.retain(|id| !view.globals().draining.contains(id));
            heirs.is_empty() || self.shares_pools(&*view, &heirs)
        };
        while self.mode().commits() && !is_done() {
            RT::sleep(PAUSE).await;
        }
    }

    /// After [`MemberHandle::hand_over_clients`], waits until the other servers have the last free
    /// address of each pool. The caller sets a deadline.
    pub async fn wait_until_last_addresses_have_moved(&self) {
        let me = self.member_id();
        let is_done = || {
            let (mut heirs, view) = (self.staying(), self.view());
            let globals = view.globals();
            heirs.retain(|id| !globals.draining.contains(id));
            let is_leaving = |(part, ownership): (KeyRange, Ownership)| {
                part.size() == 1
                    && matches!(ownership, Ownership::Disowned { last, .. } if last == Some(me))
                    && wait_of_unassigned(&*view, part.first_address()).is_none()
            };
            let has_moved = |pool| {
                heirs.iter().any(|id| view.free_count(*id, pool) > 0)
                    || view.free_count(me, pool) != 1
                        && !globals.ownership.within(pool).any(is_leaving)
            };
            heirs.is_empty() || Layout::of(&*view).pools().all(has_moved)
        };
        while self.mode().commits() && !is_done() {
            RT::sleep(PAUSE).await;
        }
    }

    /// False if this server has addresses to spare in a pool in which none of the others has any.
    fn shares_pools(&self, view: &impl LedgerView, others: &[MemberId]) -> bool {
        Layout::of(view).pools().into_iter().all(|pool| {
            others.iter().any(|id| view.free_count(*id, pool) > 0)
                || view.free_count(self.member_id(), pool) < 2
        })
    }
}
