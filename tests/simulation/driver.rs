//! The driver, as in `replication-raft`: it reads the facts, passes an event to the member, and
//! carries out the actions. The member makes all decisions.

use crate::clients::Asker;
use crate::disk::Write;
use crate::leased::Leased;
use crate::members::{Commands, Node, Waiter, WaitingReply};
use crate::oracle::{Promise, Proof, position_of};
use crate::raft::Message;
use crate::world::{World, trace};
use replication_ledger::{
    Command, LedgerView, MemberId, Outcome, Proposal, Refusal, merged_sequence,
};
use replication_member::{
    Action, AuthorityTerms, DiskFacts, Event, Facts, GatedOutcome, Mode, Narrowing, Observation,
    Proposer, RaftFacts, Sign, Standing, Ticket, Unconfirmed, plan_merges,
};

/// Number of consecutive turns that may change the phase.
const TURNS_MAX: usize = 16;

impl World {
    /// Lets the driver take a turn. It takes more turns as long as the phase changes.
    pub(crate) fn turn(&mut self, me: usize) {
        self.handle(me, Event::Tick);
    }

    pub(crate) fn handle(&mut self, me: usize, event: Event) {
        self.steps += 1;
        // An operator starts a lost server only where it reaches the survivor, if only at its DHCP
        // address (docs/develop/promises.md, "What is not proven").
        if self.nodes[me].lineage < self.lineages && self.nodes[me].standing.is_unconfirmed {
            self.take_turn(me, Event::Observed(Observation::Sign(Sign::DhcpAddress)));
        }
        let mut event = Some(event);
        for _ in 0..TURNS_MAX {
            let number = self.nodes[me].standing.number;
            self.take_turn(me, event.take().unwrap_or(Event::Tick));
            if self.nodes[me].standing.number == number || !self.nodes[me].up {
                return;
            }
        }
        self.fail(format!("member {me} changes its phase at every turn"));
    }

    fn take_turn(&mut self, me: usize, event: Event) {
        let now = self.now;
        let node = &mut self.nodes[me];
        node.turn += 1;
        if let Some(requestor) = &mut self.requestor {
            requestor.truth.note_turn(node, now);
        }
        node.arrivals.note(node.log.len() as u64, node.clocks.boot(now));
        let applied_arrival = node.arrivals.of_applied(node.table.globals().applied_index);
        let (raft, disk) =
            (RaftFacts { applied_arrival, ..node.raft_facts(now) }, node.disk_facts(now));
        let facts = node.facts(&raft, disk, now);
        let actions = node.member.handle(event, &facts, &node.table);
        let facts = node.facts(&raft, disk, now);
        let standing = node.member.standing(&facts, node.table.globals());
        let before = node.standing.mode;
        let (closing, rest): (Vec<_>, Vec<_>) = actions
            .into_iter()
            .partition(|action| matches!(action, Action::CloseJournal | Action::CloseProposals));
        closing.into_iter().for_each(|action| self.carry_out(me, action));
        if standing.mode != before {
            self.counts.isolations += u64::from(standing.mode == Mode::Isolated);
            trace!(self, "member {me}: {before} -> {} ({:?})", standing.mode, standing.phase);
        }
        if standing.mode.commits() {
            self.nodes[me].clocks.was_set_forward = false;
            self.nodes[me].clocks.was_set_back = false;
        }
        self.nodes[me].standing = standing;
        rest.into_iter().for_each(|action| self.carry_out(me, action));
        self.expire_and_send_proposals(me);
    }

    fn carry_out(&mut self, me: usize, action: Action) {
        let now = self.now;
        let node = &mut self.nodes[me];
        match action {
            Action::CloseJournal => {
                node.journal.close();
                node.replies.clear();
            }
            Action::CloseProposals => {
                let waiters = node.proposals.close();
                self.unanswered(me, waiters);
            }
            Action::BeginSession(session) => node.proposals.begin_session(session),
            Action::OpenProposals(number) => node.proposals.open(number),
            Action::OpenJournal(number) => {
                let merged = merged_sequence(node.table.globals(), node.id);
                if node.journal.last_sequence() < merged {
                    node.disk.write(Write::ForgetJournal(merged), now);
                }
                let (unconfirmed, barred) = (node.unconfirmed(), node.marks.barred_ranges());
                let session = node.member.session();
                node.journal.open(number, session, &node.table, unconfirmed, barred);
            }
            Action::Returned(session) => {
                node.proposals.resolve_before(session);
                node.marks.returned();
                node.disk.write(Write::NoMarks, now);
                self.counts.returns += 1;
                trace!(self, "member {me} has returned in session {}", session.0);
            }
            Action::StoreSession(session) => node.disk.write(Write::Session(session), now),
            Action::StoreClocks(authority, clock) => {
                let knowledge = node.member.knowledge_to_store();
                node.disk.write(Write::Clocks(authority, clock, knowledge), now);
            }
            Action::StoreReplaced(reason) => {
                trace!(self, "member {me} is replaced: {reason:?}");
                self.nodes[me].disk.write(Write::Replaced(reason), now);
            }
            Action::StoreRepair(_) => unreachable!("no log is damaged here"),
            Action::EpochStarted(_) => node.assertion = None,
            Action::Propose(ticket, commands) => {
                self.propose_as(me, Proposer::Member, commands, Waiter::Member(ticket));
            }
            Action::MergeJournal(ticket, follows, _) => self.merge_journal(me, ticket, follows),
            Action::ForgetJournal(through) => {
                node.journal.forget(through);
                node.disk.write(Write::ForgetJournal(through), now);
                let merged = merged_sequence(self.nodes[me].table.globals(), self.nodes[me].id);
                let checked = self.oracle.forgotten(me, through, merged);
                self.check(checked);
            }
            Action::HandOverLead(to) => self.hand_over_lead(me, to),
            Action::AddVoters(voters) => self.change_voters_by(me, &voters, true),
            Action::RemoveVoters(voters) => self.change_voters_by(me, &voters, false),
            Action::AssertPartnerDown => {
                self.assert_by_itself(me);
                self.request_ended(me);
            }
            Action::StopRaft => {
                let term = node.term;
                node.has_left_raft = true;
                self.step_down(me, term);
            }
            Action::Log(event) => {
                trace!(self, "member {me}: {event:?}");
                if let replication_member::LogEvent::StateDiffers(..) = event {
                    self.fail(format!("member {me}: {event:?}"));
                }
            }
        }
    }

    /// Queues the event that Raft has finished a request.
    fn request_ended(&mut self, me: usize) {
        self.late_events.push((me, Event::RequestEnded));
    }

    /// Sends the heir the end of the log, and asks it to start an election. The old leader steps
    /// down at once, so that the others elect a leader even if the heir fails.
    fn hand_over_lead(&mut self, me: usize, to: MemberId) {
        let to = to.0 as usize - 1;
        trace!(self, "member {me} hands the lead to {to}");
        self.request_ended(me);
        let node = &self.nodes[me];
        if node.leading.is_none() {
            return;
        }
        let (term, last) = (node.term, node.log.len());
        let rest = self.append_for(me, to, node.turn);
        self.send(me, to, rest);
        self.step_down(me, term);
        self.send(me, to, Message::StartElection { term, last });
    }

    fn change_voters_by(
        &mut self,
        me: usize,
        changed: &std::collections::BTreeSet<MemberId>,
        adds: bool,
    ) {
        self.request_ended(me);
        let Some(mut voters) = self.nodes[me].voters().cloned() else { return };
        if self.nodes[me].is_changing() || voters.sets.len() > 1 {
            return;
        }
        let set = match adds {
            true => voters.sets[0].union(changed).copied().collect(),
            false => {
                voters.learners.extend(changed);
                voters.sets[0].difference(changed).copied().collect()
            }
        };
        self.change_voters(me, voters, set);
    }

    fn merge_journal(&mut self, me: usize, ticket: Ticket, follows: u64) {
        let now = self.nodes[me].promise_time(self.now);
        let len = 1 + self.draws.below(8);
        let journal = &self.nodes[me].disk.durable.journal;
        let records = journal.range(follows + 1..).take(len).map(|(_, record)| record.clone());
        let mut commands = self.nodes[me].journal.plan_ends(&self.nodes[me].table, now.lease);
        commands.extend(plan_merges(records.collect::<Vec<_>>(), follows, now));
        if let Some(requestor) = &mut self.requestor {
            requestor.truth.note_merge(&self.nodes[me]);
        }
        self.propose_as(me, Proposer::Member, commands, Waiter::Member(ticket));
    }

    // Proposals.

    /// Proposes commands whose outcome no caller waits for, for example those of an operator.
    pub(crate) fn propose(&mut self, me: usize, commands: Vec<Command>) {
        self.propose_as(me, Proposer::Member, commands, Waiter::Nobody);
    }

    pub(crate) fn propose_as(
        &mut self,
        me: usize,
        proposer: Proposer,
        commands: Vec<Command>,
        waiter: Waiter,
    ) {
        let (now, node) = (self.now, &mut self.nodes[me]);
        let Ok(number) = node.proposals.number(proposer, commands.len(), node.boot(now)) else {
            return self.unanswered(me, vec![waiter]);
        };
        let boot = node.boot(now);
        let taken = node.proposals.take(proposer, number, Commands(commands), waiter, boot);
        if let Err((_, waiter)) = taken {
            return self.unanswered(me, vec![waiter]);
        }
        self.send_proposals(me);
    }

    fn unanswered(&mut self, me: usize, waiters: Vec<Waiter>) {
        for waiter in waiters {
            if let Waiter::Member(ticket) = waiter {
                self.late_events.push((me, Event::Outcome(ticket, None)));
            }
        }
    }

    fn expire_and_send_proposals(&mut self, me: usize) {
        let boot = self.nodes[me].boot(self.now);
        let expired = self.nodes[me].proposals.expire(boot);
        self.unanswered(me, expired);
        self.send_proposals(me);
    }

    fn send_proposals(&mut self, me: usize) {
        let (now, node) = (self.now, &mut self.nodes[me]);
        if node.leader.is_none() || !node.proposals.has_unsent() {
            return;
        }
        let session = node.member.session();
        let boot = node.boot(now);
        for (sequence, Commands(commands)) in node.proposals.take_unsent(boot) {
            let proposal = Proposal { member: self.nodes[me].id, session, sequence, commands };
            self.send_proposal(me, proposal);
        }
    }

    fn send_proposal(&mut self, me: usize, proposal: Proposal) {
        match self.nodes[me].leader {
            Some(leader) if leader == me => self.append(me, vec![proposal]),
            Some(leader) => self.send(me, leader, Message::Proposal(proposal)),
            None => {}
        }
    }

    /// Passes on the outcome of an own proposal, which is committed, applied here and durable here.
    pub(crate) fn answered(
        &mut self,
        me: usize,
        index: usize,
        waiter: Waiter,
        outcomes: Vec<GatedOutcome>,
    ) {
        match waiter {
            Waiter::Member(ticket) => {
                let outcomes = outcomes.into_iter().map(|gated| gated.outcome).collect();
                self.late_events.push((me, Event::Outcome(ticket, Some(outcomes))));
            }
            Waiter::Client { asker, address, lease_seconds, marked } => {
                marked.into_iter().for_each(|proposal| self.nodes[me].marks.decided(proposal));
                let proof = self.nodes[me].proof_of(index);
                let outcomes = outcomes.into_iter().map(|outcome| (outcome, proof)).collect();
                self.answer_client(me, asker, (address, lease_seconds), outcomes);
            }
            Waiter::Import { client, address, lease_seconds, requested_at } => {
                // An import changes nothing if the client has a longer lease already.
                let binding = address.binding(&self.nodes[me].table);
                let is_new = binding.is_some_and(|binding| binding.changed_index == index as u64);
                if is_new && outcomes[0].outcome == (Outcome::Done { count: 1 }) {
                    self.counts.imports += 1;
                    let proof = self.nodes[me].proof_of(index);
                    self.reply(me, client, address, lease_seconds, requested_at, proof);
                }
            }
            Waiter::Nobody => {}
        }
    }

    /// Delivers the result of a member's request. Results arrive in any order. Those for a sleeping
    /// member wait until it is awake.
    pub(crate) fn deliver_late_event(&mut self) -> bool {
        let awake = |(_, (me, _)): &(usize, &(usize, Event))| self.nodes[*me].awake(self.now);
        let due: Vec<usize> =
            self.late_events.iter().enumerate().filter(awake).map(|(at, _)| at).collect();
        let Some(position) = self.draws.pick(&due).copied() else { return false };
        let (me, event) = self.late_events.remove(position);
        self.handle(me, event);
        true
    }

    // The disk.

    /// Lets the disk finish all waiting writes, or only the first ones.
    pub(crate) fn sync(&mut self, me: usize) {
        self.steps += 1;
        let len = self.nodes[me].disk.pending.len();
        let len =
            if !self.healed && self.draws.one_in(8) { self.draws.below(len + 1) } else { len };
        for _ in 0..len {
            let (now, node) = (self.now, &mut self.nodes[me]);
            let Some(write) = node.disk.finish_next(now) else { return };
            match write {
                Write::Session(session) => {
                    self.late_events.push((me, Event::SessionStored(session)))
                }
                Write::Journal { record, replaces } => {
                    if let Some(older) = replaces {
                        self.oracle.replaced(me, older, record.sequence);
                    }
                    self.journal_is_durable(me, record.sequence);
                }
                Write::Log(end) => {
                    node.durable = node.durable.max(end.min(node.log.len()));
                    let ready = node.proposals.durable(node.durable as u64, node.clocks.boot(now));
                    for (index, waiter, outcomes) in ready {
                        self.answered(me, index as usize, waiter, outcomes);
                    }
                    self.advance_commit(me);
                }
                _ => {}
            }
        }
    }

    fn journal_is_durable(&mut self, me: usize, sequence: u64) {
        let boot = self.nodes[me].boot(self.now);
        let (ready, waiting) = std::mem::take(&mut self.nodes[me].replies)
            .into_iter()
            .partition::<Vec<_>, _>(|reply| reply.sequence <= sequence);
        self.nodes[me].replies = waiting;
        for reply in ready {
            let WaitingReply { asker, address, lease_seconds, .. } = reply;
            let proof = |sequence| Proof::Record { member: me, sequence };
            let outcomes = reply.outcomes.into_iter().map(|recorded| match recorded {
                Some((own, held)) => {
                    Some((self.nodes[me].journal.answer(held, sequence, boot)?, proof(own)))
                }
                None => Some((Outcome::Refused(Refusal::NotWhileIsolated).into(), proof(sequence))),
            });
            if let Some(outcomes) = outcomes.collect() {
                self.answer_client(me, asker, (address, lease_seconds), outcomes);
            }
        }
    }

    fn answer_client(
        &mut self,
        me: usize,
        asker: Asker,
        (address, lease_seconds): (Leased, u32),
        mut outcomes: Vec<(GatedOutcome, Proof)>,
    ) {
        if asker.held.is_some() && address.ipv6().is_some() {
            return self.answer_held6(me, asker, outcomes);
        }
        let Some((outcome, proof)) = outcomes.pop() else { return };
        if asker.held.is_some() {
            self.answer_held(me, asker, outcome, proof);
        } else if outcome.permit.is_some() {
            self.reply(me, asker.client, address, lease_seconds, asker.requested_at, proof);
        }
    }

    /// Sends a client the reply with its promise.
    pub(crate) fn reply(
        &mut self,
        me: usize,
        client: usize,
        address: Leased,
        lease_seconds: u32,
        requested_at: i64,
        proof: Proof,
    ) {
        let now = self.now;
        trace!(self, "member {me} promises {address} to {client} for {lease_seconds} s, {proof:?}");
        // RFC 2131 §4.4.1: the client counts from its request. In DHCPv6 it counts from the reply.
        let begin = if address.ipv6().is_some() { now } else { requested_at };
        self.counts.leases6 += u64::from(address.ipv6().is_some());
        self.count_radius_lease(me, address);
        let promise = Promise {
            client: self.clients[client].key.clone(),
            requested_at,
            acked_at: now,
            over: begin + i64::from(lease_seconds) * 1000,
            promised_by: me,
            lineage: self.nodes[me].lineage,
            proof,
        };
        if self.clients[client].gave_up_at[position_of(address)] >= requested_at {
            // The client has given up the address since its request, so it ignores the reply.
            return;
        }
        let checked = self.oracle.promised(address, promise);
        self.check(checked);
    }
}

impl Node {
    pub(crate) fn facts<'a>(&self, raft: &'a RaftFacts, disk: DiskFacts, now: i64) -> Facts<'a> {
        Facts {
            boot: self.clocks.boot(now),
            wall: self.clocks.wall(now),
            turn: self.turn,
            has_cluster: !self.log.is_empty(),
            raft,
            disk,
            offered: &|_| Vec::new(),
        }
    }

    pub(crate) fn raft_facts(&self, now: i64) -> RaftFacts {
        let voters = self.voters().map(|voters| voters.sets.clone()).unwrap_or_default();
        let learners = self.voters().map(|voters| voters.learners.clone()).unwrap_or_default();
        let members: std::collections::BTreeSet<MemberId> =
            voters.iter().flatten().copied().chain(learners).collect();
        let leading = self.leading.as_ref();
        let matched = leading.map(|leading| {
            let others = members.iter().filter(|id| **id != self.id);
            others.map(|id| (*id, leading.matched[id.0 as usize - 1] as u64)).collect()
        });
        let losses = self.unapplied().filter_map(|command| match command {
            Command::ContactLost { member } | Command::Remove { member } => Some(*member),
            _ => None,
        });
        let losses: std::collections::BTreeSet<MemberId> = losses.collect();
        let terms = self.unapplied().filter_map(|command| match command {
            Command::Configure { settings, .. } => Some(AuthorityTerms::of(settings)),
            _ => None,
        });
        RaftFacts {
            term: self.term,
            leader: self.leader.map(|leader| MemberId(leader as u64 + 1)),
            leads: leading.is_some(),
            last_index: self.log.len() as u64,
            committed_index: self.commit as u64,
            applied_arrival: None,
            own_term_applied: leading.is_some() && self.term_at(self.applied) == Some(self.term),
            confirmed_turn: leading.and_then(|leading| leading.confirmed_turn),
            voter_sets: self.voter_sets().into_iter().cloned().collect(),
            voters,
            members,
            matched: matched.unwrap_or_default(),
            is_writing_loss: leading.is_some() && !losses.is_empty(),
            losses,
            unapplied_terms: terms.collect(),
            uncommitted_bytes: 0,
            unknown_commands: self.proposals.unknown_commands_len(),
            oldest_promise_millis: self.proposals.oldest_promise_millis(self.boot(now)),
        }
    }

    pub(crate) fn disk_facts(&self, now: i64) -> DiskFacts {
        let is_empty = self.journal.records_len() == 0;
        DiskFacts {
            oldest_write_millis: self.disk.oldest_write_millis(now),
            has_failed: self.disk.has_failed,
            durable_index: self.durable as u64,
            journal_last: if is_empty { 0 } else { self.journal.last_sequence() },
            journal_durable: self.disk.durable.journal_last,
            journal_len: self.journal.records_len() as u64,
        }
    }

    /// Returns the restrictions by the end of the log and by own commands of unknown outcome.
    pub(crate) fn unconfirmed(&self) -> Unconfirmed {
        let mut narrowing = Narrowing::default();
        narrowing.by_log(self.unapplied());
        narrowing.by_own(self.proposals.unknown().flat_map(|commands| &commands.0));
        Unconfirmed { narrowing, log_changes: self.log_changes }
    }

    /// Updates the journal's gate if the log has changed, and sets its limit.
    pub(crate) fn update_journal(&mut self, now: i64) {
        if self.journal.is_outdated(&self.table, self.log_changes) {
            let unconfirmed = self.unconfirmed();
            self.journal.update(&self.table, unconfirmed);
        }
        self.journal.limit(self.standing.limit, self.clocks.boot(now));
    }

    pub(crate) fn standing_now(&self, now: i64) -> (&Standing, Mode) {
        let mode = self.standing.mode_at(self.clocks.boot(now), self.clocks.wall(now));
        (&self.standing, mode)
    }
}
