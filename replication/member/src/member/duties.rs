//! Duties of a member beside its phases: settling, housekeeping and requests to Raft.

use super::Member;
use crate::authority::{BootTime, StoredAuthority, VotingPosition};
use crate::authority_terms;
use crate::balance::{plan_disowns, plan_last_addresses, plan_stop_transfers};
use crate::distance::transfer_millis;
use crate::drain::plan_cancelled;
use crate::event::{Action, LogEvent};
use crate::facts::Facts;
use crate::leading::{best_heir, plan_import_settling, plan_version};
use crate::lease_clock::StoredClock;
use crate::limits;
use crate::mode::Mode;
use crate::phase::Phase;
use replication_ledger::{Command, Globals, LedgerView, MemberId, Role, merged_sequence};
use std::collections::BTreeSet;

impl Member {
    // [AV-Q4] Entries up to the settled index are committed, and durable on this member's disk. The
    // index does not grow while the member does not serve with a quorum, or has a journal.
    pub(super) fn settle(&mut self, facts: &Facts<'_>) {
        // [AV-F3] A journal that was lost counts like one that is not merged.
        if self.repair.is_some() {
            return;
        }
        if self.phase == Phase::Serving && facts.disk.journal_len == 0 {
            let settled = facts.raft.committed_index.min(facts.disk.durable_index);
            self.settled_index = self.settled_index.max(settled);
        }
    }

    pub(super) fn follow_repair(&mut self, globals: &Globals, actions: &mut Vec<Action>) {
        let Some(repair) = self.repair.filter(|_| self.phase == Phase::Serving) else { return };
        self.repair = repair.while_serving(globals, self.serving_index);
        if self.repair != Some(repair) {
            actions.push(Action::StoreRepair(self.repair));
        }
    }

    pub(super) fn settled_index_of(&self, member: MemberId) -> Option<u64> {
        match member == self.me {
            true => Some(self.settled_index),
            false => self.peers.state(member).map(|state| state.report.settled_index),
        }
    }

    /// Proposes the housekeeping that is due. The next proposal waits for the outcome of this one,
    /// because it must be planned on the changed ledger.
    pub(super) fn keep_house(
        &mut self,
        facts: &Facts<'_>,
        ledger: &impl LedgerView,
        actions: &mut Vec<Action>,
    ) {
        let (now, globals) = (facts.boot, ledger.globals());
        // Without contact, a leader proposes nothing. Its entries could not be committed, but would
        // restrict what it may promise when it is isolated.
        let leads = self.writes_log_time(facts) && self.assertion.is_none();
        if now >= self.drains_at || !self.drains.are(&globals.draining) {
            self.drains_at = now.plus_millis(limits::HOUSEKEEPING_INTERVAL_MILLIS);
            self.watch_drains(facts, globals, leads, actions);
        }
        if self.duty.is_some() || !self.has_session {
            return;
        }
        let mut commands = Vec::new();
        let mut writes_time = false;
        if now >= self.settle_at {
            self.settle_at = now.plus_millis(limits::SETTLE_INTERVAL_MILLIS);
            if let Some(mut leading) = self.leading.take() {
                let settled_index = |member| self.settled_index_of(member);
                let settle = leading.plan_settling(now, ledger, settled_index);
                commands.extend(settle.filter(|_| leads));
                self.leading = Some(leading);
            }
        }
        if leads {
            commands.extend(plan_import_settling(globals, |member| self.settled_index_of(member)));
        }
        if now >= self.housekeeping_at {
            self.housekeeping_at = now.plus_millis(limits::HOUSEKEEPING_INTERVAL_MILLIS);
            if leads && let Some(leading) = &self.leading {
                commands.extend(leading.plan(
                    self.me,
                    self.needs.needs_stand_in(),
                    facts,
                    &self.peers,
                    ledger,
                ));
                commands.extend(plan_version(self.newest, facts, &self.peers, self.me, globals));
                commands.extend(plan_cancelled(globals));
            }
            // `apply` reads no clock. Without new entries the log time would stand still, and no
            // lease would end. [AV-D1] A leader with a slow disk has no session and proposes
            // nothing, so another member does it a little later.
            let behind = self.clock.lease(now, globals.log_time).millis_since(globals.log_time.at);
            writes_time = match leads {
                true => behind >= limits::LOG_TIME_INTERVAL_MILLIS,
                false => self.phase == Phase::Serving && behind >= limits::LOG_TIME_OTHERS_MILLIS,
            };
            if self.mode(facts, globals) == Mode::Quorum && self.role == Role::Server {
                commands.extend(self.plan_disowns(facts, ledger));
                commands.extend(self.plan_last_addresses(facts, ledger));
            }
        }
        if writes_time || !commands.is_empty() {
            self.duty = Some(self.propose(commands, actions));
        }
    }

    fn plan_disowns(&mut self, facts: &Facts<'_>, ledger: &impl LedgerView) -> Vec<Command> {
        // A server that is stopping has no time for a rotation.
        if self.needs.is_leaving {
            return plan_disowns(ledger, self.me, facts.offered);
        }
        let starved = self.peers.starved(facts.boot).map(|(_, pool)| pool);
        self.pool_rotation.plan_disowns(ledger, self.me, starved, facts.offered)
    }

    fn plan_last_addresses(&self, facts: &Facts<'_>, ledger: &impl LedgerView) -> Vec<Command> {
        let now = facts.boot;
        if self.needs.is_leaving {
            let heirs = Vec::from_iter(self.peers.staying(now));
            return plan_stop_transfers(ledger, self.me, &heirs, facts.offered);
        }
        let starved = self.peers.starved(now);
        let starved = starved.filter(|(_, pool)| !self.needs.expects_client(*pool, now));
        plan_last_addresses(ledger, self.me, starved, facts.offered)
    }

    pub(super) fn watch_drains(
        &mut self,
        facts: &Facts<'_>,
        globals: &Globals,
        leads: bool,
        actions: &mut Vec<Action>,
    ) {
        let mut drains = std::mem::take(&mut self.drains);
        let settled_index = |member| self.settled_index_of(member);
        let (seen, done) = drains.watch(self.me, facts, &self.peers, globals, settled_index);
        (self.drains, self.drain_progress) = (drains, seen);
        let done = done.into_iter().filter(|_| leads);
        actions.extend(done.map(|member| Action::Log(LogEvent::DrainDone(member))));
    }

    /// True if this member leads with a quorum, and has applied an entry of its own term.
    pub(super) fn writes_log_time(&self, facts: &Facts<'_>) -> bool {
        facts.raft.own_term_applied && self.quorum.is_in_contact(facts.boot)
    }

    /// Asks Raft for another leader or other voters, one request at a time. A member without a
    /// quorum may assert partner-down instead.
    pub(super) fn ask_raft(
        &mut self,
        facts: &Facts<'_>,
        globals: &Globals,
        actions: &mut Vec<Action>,
    ) {
        let now = facts.boot;
        if self.is_request_pending || now < self.request_at {
            return;
        }
        let request = match matches!(self.phase, Phase::Isolated | Phase::Waiting) {
            true if self.asserts_by_itself(facts, globals) => Some(Action::AssertPartnerDown),
            _ if !facts.raft.leads => None,
            _ => self.plan_hand_over(facts, globals).map(Action::HandOverLead),
        };
        let request = request.or_else(|| self.plan_voters(facts, globals));
        if let Some(request) = request {
            self.is_request_pending = true;
            self.request_at = now.plus_millis(limits::REQUEST_INTERVAL_MILLIS);
            actions.push(request);
        }
    }

    /// Notes for how long a large entry may be on its way to some member. The log stands still there
    /// meanwhile, and another leader would send it again from the beginning.
    // [AV-N2]
    pub(super) fn watch_transfers(&mut self, facts: &Facts<'_>, globals: &Globals) {
        let settings = &globals.settings;
        let is_new = std::mem::replace(&mut self.revision, settings.revision) != settings.revision;
        let bytes =
            facts.raft.uncommitted_bytes.max(if is_new { settings.source.len() } else { 0 });
        // An ordinary entry has no such time.
        if bytes > limits::PROPOSAL_MESSAGE_BYTES_MAX {
            let until = facts.boot.plus_millis(transfer_millis(bytes));
            self.transfer_until = self.transfer_until.max(until);
        }
    }

    /// Returns the member that should take over the lead; `None` if this one should keep it.
    pub(super) fn plan_hand_over(&self, facts: &Facts<'_>, globals: &Globals) -> Option<MemberId> {
        let heir = best_heir(self.me, facts, &self.peers, globals)?;
        let is_quick = |member: MemberId| {
            let state = self.peers.in_contact(member, facts.boot);
            member != self.me && state.is_some_and(|state| state.has_quick_disk())
        };
        // [AV-D2] Otherwise, as in a pair, this member keeps the lead. An election would need its
        // disk, and the other member's authority depends on its echoes.
        let others_are_quorum = facts.raft.is_quorum(is_quick);
        let since =
            self.leading.as_ref().map_or(facts.boot, |leading| leading.since.max(self.since));
        // [AV-D4] A leader that has not served for 10 s hands over, because only another leader can
        // commit it as lost.
        let is_away = self.role == Role::Server
            && self.phase != Phase::Serving
            && facts.boot.millis_since(since.max(self.transfer_until))
                >= limits::NOT_SERVING_MILLIS;
        let is_drained = globals.draining.contains(&self.me) && !globals.draining.contains(&heir);
        let gives_up = (self.phase == Phase::Stalled || is_away) && others_are_quorum;
        // Only servers have the keys for DNS updates. A witness leads until a server can.
        let heir_serves = globals.members.get(&heir).is_some_and(|member| member.serves())
            && self.peers.state(heir).is_some_and(|state| state.report.mode.commits());
        let is_stand_in = self.role == Role::Witness
            && heir_serves
            && !globals.draining.contains(&heir)
            && facts.boot.millis_since(since) >= limits::WITNESS_LEAD_MILLIS;
        (gives_up || is_drained || is_stand_in).then_some(heir)
    }

    pub(super) fn plan_voters(&self, facts: &Facts<'_>, globals: &Globals) -> Option<Action> {
        if !self.writes_log_time(facts) || !self.has_session {
            return None;
        }
        // A change that lost its leader half-way needs majorities of both voter sets until another
        // leader completes it.
        if let [_, .., newest] = &facts.raft.voters[..] {
            return Some(Action::AddVoters(newest.clone()));
        }
        let learners = facts.raft.members.iter().filter(|member| !facts.raft.is_voter(**member));
        let is_ready = |member: &MemberId| {
            let state = self.peers.in_contact(*member, facts.boot);
            let is_enrolled = globals.members.get(member).is_some_and(|known| !known.removed);
            is_enrolled
                && state.is_some_and(|state| state.has_quick_disk())
                && facts.raft.matched.contains_key(member)
                && facts.raft.entries_behind(*member) <= limits::PROMOTION_LAG_MAX
                && !self.drains.keeps_learner(*member, globals)
                && self.unreached_from(*member, facts).is_empty()
        };
        if let Some(learner) = learners.copied().find(is_ready) {
            return Some(Action::AddVoters(BTreeSet::from([learner])));
        }
        let leaving = self.drains.leaving_voters(self.me, facts, &self.peers, &self.drain_progress);
        leaving.map(Action::RemoveVoters)
    }

    /// The leader and the voters in contact, except those that can connect to this learner.
    // [AV-Q9] A voter that others cannot reach would count for the quorum, but could not answer.
    pub fn unreached_from(&self, learner: MemberId, facts: &Facts<'_>) -> Vec<MemberId> {
        let from = self.peers.unreached_from(self.me, learner, facts.boot);
        from.into_iter().filter(|from| facts.raft.is_voter(*from)).collect()
    }

    // [AV-E2] Only the member that the configuration names asserts partner-down by itself. It does
    // so only in a plain pair, because there its log holds all committed promises.
    pub(super) fn asserts_by_itself(&self, facts: &Facts<'_>, globals: &Globals) -> bool {
        let Some(order) = globals.settings.auto_partner_down else { return false };
        authority_terms::may_assert(self.me, facts, globals)
            && self.quorum.away_millis(facts.boot) >= i64::from(order.seconds) * 1000
            && self.voting_position(facts) == VotingPosition::PlainPair
    }

    // [AV-I5] The journal is kept until this member has applied its merge, and has the merge
    // durable in its own log.
    pub(super) fn forget_journal(
        &mut self,
        facts: &Facts<'_>,
        globals: &Globals,
        actions: &mut Vec<Action>,
    ) {
        let merged = merged_sequence(globals, self.me);
        let is_merged = facts.disk.journal_len > 0
            && merged >= facts.disk.journal_last
            // [AV-E1] The journal of a replaced member is the list that it hands over.
            && self.phase != Phase::Isolated
            && !self.phase.is_final()
            && facts.turn > self.closed_turn;
        if !is_merged {
            self.merged_at = None;
            return;
        }
        let applied_index = *self.merged_at.get_or_insert(globals.applied_index);
        if facts.disk.durable_index >= applied_index {
            actions.push(Action::ForgetJournal(merged));
        }
    }

    pub(super) fn store_clocks(
        &mut self,
        facts: &Facts<'_>,
        globals: &Globals,
        actions: &mut Vec<Action>,
    ) {
        let (boot, wall) = (facts.boot, facts.wall);
        let is_due = self.clocks_stored.is_none_or(|(boot_then, wall_then)| {
            let passed = boot.millis_since(boot_then);
            // After a step of the wall clock, the stored clocks would show a wrong length of an
            // absence.
            let stepped = wall.millis_since(wall_then).abs_diff(passed);
            passed >= limits::AUTHORITY_STORED_INTERVAL_MILLIS
                || stepped > limits::CLOCK_STEP_MILLIS
        });
        if is_due && let Some((authority, clock)) = self.clocks_to_store(boot, globals) {
            self.clocks_stored = Some((boot, wall));
            actions.push(Action::StoreClocks(authority, clock));
        }
    }

    /// Returns the present values for [`Action::StoreClocks`]. A final phase stores none.
    pub fn clocks_to_store(
        &self,
        now: BootTime,
        globals: &Globals,
    ) -> Option<(Option<StoredAuthority>, StoredClock)> {
        let clock = self.clock.to_store(now, globals.log_time);
        (!self.phase.is_final()).then(|| (self.authority.to_store(), clock))
    }
}
