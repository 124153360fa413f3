//! Transitions between the phases of a member. The table of all phases is in `phase.rs`.

use super::Member;
use crate::authority::{BootTime, PromiseLimit, VotingPosition, voting_position};
use crate::authority_terms;
use crate::event::{Action, LogEvent, Ticket};
use crate::facts::Facts;
use crate::limits;
use crate::merge_progress::MergeProgress;
use crate::phase::Phase;
use replication_ledger::{Command, Globals, MemberRecord, Role, Session, Version, merged_sequence};

impl Member {
    /// Returns the phase that has to follow now; `None` if the member stays in its phase.
    pub(super) fn next_phase(&self, facts: &Facts<'_>, globals: &Globals) -> Option<Phase> {
        if self.phase.is_final() {
            return None;
        }
        if self.replaced.is_some() {
            return Some(Phase::Replaced);
        }
        if self.state_check.is_outvoted() {
            return Some(Phase::Differing);
        }
        if facts.disk.has_failed {
            return Some(Phase::Failed);
        }
        if self.phase != Phase::Stalled && self.is_disk_slow(facts) {
            return Some(Phase::Stalled);
        }
        let now = facts.boot;
        let has_quorum = self.has_quorum(now);
        let own = globals.members.get(&self.me).filter(|own| !own.removed);
        let votes = facts.raft.is_voter(self.me) || globals.draining.contains(&self.me);
        match self.phase {
            Phase::NoCluster => facts.has_cluster.then_some(Phase::Renewing),
            Phase::Stalled => self.is_disk_quick(facts).then_some(Phase::Renewing),
            Phase::Renewing if !self.has_session => None,
            Phase::Renewing if self.assertion.is_some() => Some(Phase::NewEpoch),
            Phase::Renewing => Some(Phase::Waiting),
            Phase::NewEpoch => {
                let epoch = self.assertion.as_ref().map_or(0, |assertion| assertion.epoch);
                (globals.epoch >= epoch).then_some(Phase::Waiting)
            }
            // [AV-F2]
            Phase::Waiting if self.lacks_entries => None,
            Phase::Waiting | Phase::Isolated => {
                let may_isolate = self.may_isolate(facts, globals);
                // A member that may not serve without a quorum is silent already. It returns at
                // once, although the quorum has not been steady for long enough.
                let is_trusted = has_quorum && (self.trusts_quorum(now) || !may_isolate);
                let next = match (is_trusted && votes && own.is_some(), may_isolate) {
                    // [AV-J6] Clients cannot wait for the merge of a large journal.
                    (true, true) if self.merge.needs_pass(facts.disk.journal_last) => {
                        Phase::Isolated
                    }
                    (true, _) => Phase::Merging,
                    (false, true) => Phase::Isolated,
                    (false, false) => Phase::Waiting,
                };
                (next != self.phase).then_some(next)
            }
            Phase::Merging if !has_quorum => Some(Phase::Waiting),
            Phase::Merging if self.is_overdue(self.merge.moved_at, facts, globals) => {
                Some(Phase::Waiting)
            }
            Phase::Merging => {
                // [AV-G2] The return is requested only after every record of the closed journal is
                // merged.
                let is_merged = facts.turn > self.closed_turn
                    && merged_sequence(globals, self.me) >= facts.disk.journal_last;
                is_merged.then_some(Phase::Asking)
            }
            Phase::Asking if !has_quorum || self.is_return_refused => Some(Phase::Renewing),
            Phase::Asking => {
                // [AV-Q8] The marks from before are forgotten with the return. So the log up to
                // it must be on this disk.
                let is_durable =
                    self.returned_index.is_some_and(|index| facts.disk.durable_index >= index);
                match is_durable && own.is_some_and(|own| self.is_in_session(own)) {
                    true => Some(Phase::Serving),
                    false => self.is_overdue(self.since, facts, globals).then_some(Phase::Renewing),
                }
            }
            Phase::Serving => {
                let stands = own.is_some_and(|own| self.is_in_session(own));
                let is_lost = !has_quorum
                    || !stands
                    || !votes
                    || self.is_too_slow(facts)
                    || facts.raft.unknown_commands > limits::UNKNOWN_COMMANDS_MAX;
                is_lost.then_some(Phase::Renewing)
            }
            Phase::Failed | Phase::Replaced | Phase::Differing => None,
        }
    }

    fn has_quorum(&self, now: BootTime) -> bool {
        self.quorum.is_in_contact(now) && self.quorum.works(now)
    }

    /// A merge in progress has its own timeout. On a slow link, its batches cause gaps in the log.
    fn trusts_quorum(&self, now: BootTime) -> bool {
        self.merge.is_in_pass() || self.quorum.is_trusted(now)
    }

    /// True if this member should merge its journal while it keeps serving.
    fn may_merge_isolated(&self, now: BootTime) -> bool {
        self.phase == Phase::Isolated && self.has_quorum(now) && self.trusts_quorum(now)
    }

    /// Notes the progress of the merge. Without a merge in progress, it prepares the next attempt.
    pub(super) fn watch_merge(
        &mut self,
        facts: &Facts<'_>,
        globals: &Globals,
        actions: &mut Vec<Action>,
    ) {
        let (now, merged) = (facts.boot, merged_sequence(globals, self.me));
        self.merge.observe(merged, now);
        let is_in_pass = self.merge.is_in_pass() && self.may_merge_isolated(now);
        // [AV-D3] [AV-N2] A pass that stalls is a failed return too.
        let has_stalled = is_in_pass && self.is_overdue(self.merge.moved_at, facts, globals);
        if has_stalled {
            self.quorum.failed(now);
            actions.push(Action::Log(LogEvent::ReturnTimedOut));
        }
        if has_stalled || !is_in_pass && self.phase != Phase::Merging {
            self.merge = MergeProgress::begin(merged, now);
        }
    }

    /// True if the quorum commits this member's promises too late for their clients.
    // [AV-D1] Two disks that each need a second for every write would otherwise leave all clients
    // without an answer, while the log moves.
    fn is_too_slow(&self, facts: &Facts<'_>) -> bool {
        facts.raft.oldest_promise_millis >= limits::PROMISE_LATE_MILLIS
    }

    /// True if the ledger records this member as returned in its present session.
    pub(super) fn is_in_session(&self, own: &MemberRecord) -> bool {
        own.lost.is_none() && own.session == self.session
    }

    /// True if the step of a return that began at this moment has timed out.
    // [AV-N2] A member may receive the log, and still be unable to reach the leader.
    fn is_overdue(&self, begun: BootTime, facts: &Facts<'_>, globals: &Globals) -> bool {
        facts.boot.millis_since(begun)
            >= self.quorum.return_millis(self.may_isolate(facts, globals))
    }

    // [AV-I4] Isolated service needs a server that is enrolled, has a vote and still has authority.
    pub(super) fn may_isolate(&self, facts: &Facts<'_>, globals: &Globals) -> bool {
        // Directly after the start there was no contact yet, but an election may be under way.
        let has_waited = self.had_contact
            || facts.boot.millis_since(self.started_at) >= limits::ISOLATION_DELAY_MILLIS;
        let is_enrolled = globals.members.get(&self.me).is_some_and(|own| !own.removed);
        let limit = self.limit(facts, globals);
        let mclt_seconds = authority_terms::mclt_seconds(facts, globals);
        self.role == Role::Server
            && has_waited
            // [AV-F2]
            && !self.is_unproven()
            // `limit` counts voter sets from the end of the log, which Raft may not show yet. The
            // member must have a vote in both.
            && facts.raft.is_voter(self.me)
            && is_enrolled
            && limit.lease_seconds_max(facts.boot, mclt_seconds).is_some()
    }

    /// The limit for promises that this member makes without a quorum.
    pub fn limit(&self, facts: &Facts<'_>, globals: &Globals) -> PromiseLimit {
        if self.is_unconfirmed(facts, globals) && self.lookout.is_clear(facts.boot) {
            return PromiseLimit::Open;
        }
        let (position, is_lost) = (self.voting_position(facts), self.is_held_lost(facts, globals));
        self.authority.limit(position, is_lost, authority_terms::mclt_seconds(facts, globals))
    }

    fn is_held_lost(&self, facts: &Facts<'_>, globals: &Globals) -> bool {
        let own = globals.members.get(&self.me);
        own.is_none_or(|own| own.lost.is_some() || own.removed)
            || facts.raft.losses.contains(&self.me)
    }

    /// True if this server of a pair has had no contact since it started or was paused, and may go on
    /// all the same.
    // [AV-I7] A release that reads only version 6 does not warn of this at its partner-down.
    pub(super) fn is_unconfirmed(&self, facts: &Facts<'_>, globals: &Globals) -> bool {
        self.authority.is_interrupted()
            && self.role == Role::Server
            && !self.phase.is_final()
            && globals.version > Version::FIRST
            && self.voting_position(facts) == VotingPosition::PlainPair
            && facts.raft.voter_sets.iter().all(|set| set.len() == 2)
            && !self.is_held_lost(facts, globals)
            && !authority_terms::waits_after_restart(self.me, facts, globals)
    }

    /// True if this isolated server has had no contact since it started or was paused, and may only
    /// lack a network. Its id may have been replaced meanwhile.
    // [AV-I7] A host that refuses the connection is reachable, and runs no member.
    pub(super) fn awaits_network(&self, facts: &Facts<'_>) -> bool {
        let mut others = facts.raft.voters.iter().flatten().filter(|voter| **voter != self.me);
        self.phase == Phase::Isolated
            && self.authority.is_interrupted()
            && !self.lookout.has_had_network(facts.boot)
            && others.any(|voter| self.peers.may_run(*voter))
    }

    /// Returns the time until which client messages should wait, because this member is between two
    /// phases that serve them, or is about to lose its quorum to a member that stops.
    pub(super) fn holds_until(&self, facts: &Facts<'_>) -> Option<BootTime> {
        let since = match self.phase {
            Phase::Renewing | Phase::Merging | Phase::Asking => self.served_until,
            Phase::Serving => {
                let exiting_since = |id| self.peers.in_contact(id, facts.boot)?.exiting_since;
                let since = self.peers.iter().filter_map(|(id, _)| exiting_since(id)).max()?;
                let stays = |id| {
                    id == self.me
                        || self.peers.in_contact(id, facts.boot).is_some()
                            && exiting_since(id).is_none()
                };
                (!facts.raft.is_quorum(stays)).then_some(since)
            }
            _ => None,
        };
        since.map(|since| since.plus_millis(limits::HOLD_MILLIS))
    }

    pub(super) fn watch_lookout(
        &mut self,
        facts: &Facts<'_>,
        globals: &Globals,
        actions: &mut Vec<Action>,
    ) {
        if !self.authority.is_interrupted() {
            self.lookout.had_contact();
        }
        let goes_on = self.phase == Phase::Isolated
            && self.is_unconfirmed(facts, globals)
            && self.lookout.is_clear(facts.boot);
        if !std::mem::replace(&mut self.goes_on_alone, goes_on) && goes_on {
            actions.push(Action::Log(LogEvent::GoesOnAlone));
        }
    }

    /// This member's position in the voter sets: it decides whether others can outvote the member.
    pub fn voting_position(&self, facts: &Facts<'_>) -> VotingPosition {
        voting_position(self.me, &facts.raft.voter_sets)
    }

    // [AV-D2] A mark is written every second, so that a disk without other writes is tested too.
    pub(super) fn is_disk_slow(&self, facts: &Facts<'_>) -> bool {
        let limit = match self.peers.serving(facts.boot).next() {
            Some(_) => limits::DISK_SLOW_MILLIS,
            None => limits::DISK_SLOW_ALONE_MILLIS,
        };
        facts.disk.oldest_write_millis > limit
    }

    // [AV-D2] If no other server serves, the member serves again as soon as no write is unfinished.
    // Otherwise two slow disks would leave all clients without a server.
    pub(super) fn is_disk_quick(&self, facts: &Facts<'_>) -> bool {
        match self.peers.serving(facts.boot).next() {
            Some(_) => self
                .disk_slow_at
                .is_none_or(|at| facts.boot.millis_since(at) >= limits::DISK_QUICK_MILLIS),
            None => facts.disk.oldest_write_millis == 0,
        }
    }

    pub(super) fn enter(
        &mut self,
        next: Phase,
        facts: &Facts<'_>,
        globals: &Globals,
        actions: &mut Vec<Action>,
    ) {
        let now = facts.boot;
        let before = std::mem::replace(&mut self.phase, next);
        self.number += 1;
        if matches!(before, Phase::Serving | Phase::Isolated) {
            self.served_until = Some(now);
        }
        if matches!(next, Phase::Serving | Phase::Isolated) {
            self.was_paused = false;
        }
        if before == Phase::Isolated {
            self.closed_turn = facts.turn;
            actions.push(Action::CloseJournal);
        }
        self.note_failure(before, facts, actions);
        self.since = now;
        (self.way_back, self.way_back_at) = (None, now);
        (self.is_return_refused, self.returned_index) = (false, None);
        if next == Phase::Renewing || next == Phase::Stalled || next.is_final() {
            (self.has_session, self.duty) = (false, None);
            actions.push(Action::CloseProposals);
        }
        match next {
            // [AV-Q3] Once the ledger has the new session number, commands of earlier sessions are
            // refused.
            Phase::Renewing => {
                self.session = Session(self.session.0 + 1);
                actions.push(Action::StoreSession(self.session));
            }
            Phase::Isolated => actions.push(Action::OpenJournal(self.number)),
            Phase::Merging if self.merge.is_in_pass() => self.merge.end_passes(),
            Phase::Merging => {
                self.merge = MergeProgress::begin(merged_sequence(globals, self.me), now);
            }
            Phase::Asking => {
                let returned = Command::ContactRestored { member: self.me, session: self.session };
                let mut commands = vec![returned];
                commands.extend(self.repair.iter().flat_map(|it| it.with_return(self.me, globals)));
                // [AV-F4]
                if self.is_lossy && self.is_unproven() {
                    commands.push(Command::AssertLostEntries);
                }
                self.way_back = Some(self.propose(commands, actions));
                self.asked_at = Some(self.authority.send_time(now));
            }
            Phase::Serving => {
                // [AV-I4] A committed return is an echo of its request: every loss that still
                // counts comes later in the log. The quorum may be gone before the first real echo.
                if let Some(asked_at) = self.asked_at {
                    self.authority.echoed(asked_at);
                }
                self.serving_index = globals.applied_index;
                actions.push(Action::Returned(self.session));
                actions.push(Action::OpenProposals(self.number));
            }
            // [AV-R1] A leader that never promises again must not keep the lead.
            _ if next.is_final() => actions.push(Action::StopRaft),
            _ => {}
        }
        if before == Phase::NewEpoch
            && next == Phase::Waiting
            && let Some(assertion) = self.assertion.take()
        {
            actions.push(Action::EpochStarted(assertion.epoch));
        }
    }

    /// Records a failure of the quorum: it committed nothing, or not this member's return, or the
    /// contact was lost during the return.
    // [AV-D1] [AV-D3]
    pub(super) fn note_failure(
        &mut self,
        before: Phase,
        facts: &Facts<'_>,
        actions: &mut Vec<Action>,
    ) {
        let now = facts.boot;
        let relied_on_it = matches!(before, Phase::Merging | Phase::Asking | Phase::Serving);
        if !relied_on_it || !self.quorum.is_in_contact(now) {
            let has_returned = matches!(self.phase, Phase::Asking | Phase::Serving);
            if matches!(before, Phase::Merging | Phase::Asking) && !has_returned {
                self.quorum.failed(now);
            }
            return;
        }
        if !self.quorum.works(now) || before == Phase::Serving && self.is_too_slow(facts) {
            self.quorum.failed(now);
            actions.push(Action::Log(LogEvent::QuorumStandsStill));
        } else if matches!(
            (before, self.phase),
            (Phase::Merging, Phase::Waiting) | (Phase::Asking, Phase::Renewing)
        ) && !self.is_return_refused
        {
            self.quorum.failed(now);
            actions.push(Action::Log(LogEvent::ReturnTimedOut));
        }
    }

    /// Sends the next command that the present phase needs before it can end.
    pub(super) fn go_on(
        &mut self,
        facts: &Facts<'_>,
        globals: &Globals,
        actions: &mut Vec<Action>,
    ) {
        let merges_isolated = self.may_merge_isolated(facts.boot);
        if merges_isolated {
            self.merge.continue_passes(facts.disk.journal_last);
        }
        if self.way_back.is_some() || facts.boot < self.way_back_at {
            return;
        }
        match (self.phase, &self.assertion) {
            (Phase::NewEpoch, Some(assertion)) if facts.raft.own_term_applied => {
                let command = Command::AssertPartnerDown(Box::new(assertion.clone()));
                self.way_back = Some(self.propose(vec![command], actions));
            }
            (Phase::Merging, _) if facts.turn > self.closed_turn => {
                let merged = merged_sequence(globals, self.me);
                // Only durable records are merged. After a crash, the number of a lost record is
                // used again for another one.
                let is_durable = facts.disk.journal_durable >= facts.disk.journal_last;
                if is_durable && merged < facts.disk.journal_last {
                    self.send_batch(merged, actions);
                }
            }
            (Phase::Isolated, _) if merges_isolated && self.merge.is_in_pass() => {
                self.send_batch(merged_sequence(globals, self.me), actions);
            }
            _ => {}
        }
    }

    fn send_batch(&mut self, merged: u64, actions: &mut Vec<Action>) {
        let ticket = self.ticket();
        self.way_back = Some(ticket);
        actions.push(Action::MergeJournal(ticket, merged, self.merge.batch_len));
    }

    pub(super) fn ticket(&mut self) -> Ticket {
        self.next_ticket += 1;
        Ticket(self.next_ticket)
    }

    pub(super) fn propose(&mut self, commands: Vec<Command>, actions: &mut Vec<Action>) -> Ticket {
        let ticket = self.ticket();
        actions.push(Action::Propose(ticket, commands));
        ticket
    }
}
