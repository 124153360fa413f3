//! The toy log: elections, replication, commits and memberships.

use crate::disk::Write;
use crate::images::Image;
use crate::leased::{Leased, device};
use crate::members::{Entry, Leading, Node, Payload, Voters};
use crate::world::{Envelope, World, trace};
use replication_ledger::{
    Batch, Command, LedgerView, LogTime, MemberId, Merged, Outcome, Proposal, Role, apply,
};
use replication_member::{Event, ReplacedReason, Report};
use std::rc::Rc;

/// Entries in one message, for each VPN or kind of IPv6 lease that has clients. This log has an entry
/// for each proposal, where a real leader packs them. So its capacity must grow with the load.
const ENTRIES_PER_POSITION: usize = 8;
/// Entries between two images of the ledger on disk.
const IMAGE_EVERY: usize = 48;

#[derive(Clone)]
pub(crate) enum Message {
    /// A heartbeat with entries. `turn` is the newest turn of the leader's driver.
    Append {
        term: u64,
        previous: (usize, u64),
        entries: Vec<Rc<Entry>>,
        commit: usize,
        turn: u64,
    },
    Acked {
        term: u64,
        /// The last durable index that matches the leader's log. `None` if the entries did not
        /// follow the receiver's log.
        matched: Option<usize>,
        log_len: usize,
        turn: u64,
    },
    /// A report of one member to another. It is answered with a report.
    Report {
        report: Box<Report>,
        is_answer: bool,
    },
    Vote {
        term: u64,
        last: (u64, usize),
    },
    Voted {
        term: u64,
    },
    NewerTerm {
        term: u64,
    },
    /// The leader of this term asks the receiver to start an election, if it has the whole log.
    StartElection {
        term: u64,
        last: usize,
    },
    Proposal(Proposal),
    ImagePart {
        term: u64,
        image: Rc<Image>,
        part: u8,
    },
    ImagePartRequest {
        term: u64,
        part: u8,
    },
    ImageTaken {
        term: u64,
        index: usize,
    },
}

/// A merge that needs longer into the log was held up on its way, as by a proxy that stores data.
const LATE_MERGE_MILLIS: i64 = 20_000;

impl World {
    /// Forms a cluster of the first `len` members. The first one leads.
    pub(crate) fn form(&mut self, len: usize) {
        let voters = (1..=len as u64).map(MemberId).collect();
        let voters = Voters { sets: vec![voters], learners: Default::default() };
        let entry = Rc::new(Entry {
            term: 1,
            payload: Payload::Voters(voters),
            membership_index: 1,
            written_at: 0,
            is_noted: true.into(),
        });
        for node in &mut self.nodes[..len] {
            node.term = 1;
            node.log.push(Rc::clone(&entry));
            node.durable = 1;
        }
        self.become_leader(0);
        // The first commands need a leader with a session and a log time.
        (0..3).for_each(|_| self.quiet_second());
        for position in 0..len {
            let role = self.nodes[position].role;
            self.enroll(0, position, role);
        }
        self.quiet_second();
        self.configure(0, 0);
    }

    pub(crate) fn enroll(&mut self, me: usize, newcomer: usize, role: Role) {
        let member = self.nodes[newcomer].id;
        let name = format!("member-{newcomer}");
        self.propose(
            me,
            vec![Command::Enroll { member, name, role, server_identifier: None, key: None }],
        );
    }

    // Elections.

    pub(crate) fn start_election(&mut self, me: usize) {
        self.steps += 1;
        let member = &mut self.nodes[me];
        // A candidate must store its own vote first.
        let disk_answers = !member.disk.is_full && self.now >= member.disk.hangs_until;
        if member.has_left_raft || member.leading.is_some() || !disk_answers {
            return;
        }
        if !member.may_lead() {
            return;
        }
        member.term += 1;
        member.voted_for = Some(me);
        member.votes = Some(1 << me);
        member.leader = None;
        let (term, last) = (member.term, (member.last_term(), member.log.len()));
        trace!(self, "member {me} starts an election in term {term}");
        self.count_votes(me);
        for other in 0..self.nodes.len() {
            self.send(me, other, Message::Vote { term, last });
        }
    }

    fn count_votes(&mut self, me: usize) {
        let member = &self.nodes[me];
        let (Some(votes), Some(voters)) = (member.votes, member.voters()) else { return };
        if voters.is_quorum(|position| votes & (1 << position) != 0) {
            self.become_leader(me);
        }
    }

    pub(crate) fn become_leader(&mut self, me: usize) {
        self.counts.elections += 1;
        let now = self.now;
        let member = &mut self.nodes[me];
        member.votes = None;
        member.leader = Some(me);
        member.leading = Some(Box::new(Leading::new(member.log.len())));
        let (lineage, term) = (member.lineage, member.term);
        trace!(self, "member {me} leads in term {term} of lineage {lineage}");
        let member = &self.nodes[me];
        let checked = self.oracle.elected(lineage, now, |index| member.term_at(index));
        self.check(checked);
        // The leader can commit earlier entries only with an entry of its own term.
        self.append_payload(me, Payload::Blank);
    }

    pub(crate) fn step_down(&mut self, me: usize, term: u64) {
        let member = &mut self.nodes[me];
        if term > member.term {
            member.term = term;
            member.voted_for = None;
            member.leader = None;
        }
        member.leading = None;
        member.votes = None;
    }

    // The leader.

    /// Appends a log entry with these proposals, if this leader may write entries now.
    pub(crate) fn append(&mut self, me: usize, proposals: Vec<Proposal>) {
        let node = &self.nodes[me];
        let (boot, wall) = (node.clocks.boot(self.now), node.clocks.wall(self.now));
        if !node.standing.writes_log_time || !node.standing.is_valid(boot, wall) {
            // The members send their proposals again.
            return;
        }
        let at = node.standing.clock.lease(boot, node.table.globals().log_time);
        let log_time = LogTime { at, wall };
        if let Some(requestor) = &mut self.requestor {
            requestor.truth.note_entry(node, self.now);
        }
        self.append_payload(me, Payload::Batch(Batch { log_time, proposals }));
    }

    pub(crate) fn append_payload(&mut self, me: usize, payload: Payload) {
        self.counts.entries += 1;
        let now = self.now;
        let node = &mut self.nodes[me];
        let membership_index = match (&payload, node.log.last()) {
            (Payload::Batch(_) | Payload::Blank, Some(last)) => last.membership_index,
            _ => node.log.len() + 1,
        };
        let (term, is_noted) = (node.term, false.into());
        node.log.push(Rc::new(Entry {
            term,
            payload,
            membership_index,
            written_at: now,
            is_noted,
        }));
        node.log_grew(now);
    }

    /// Sends every member a heartbeat with the entries that it lacks.
    pub(crate) fn heartbeat(&mut self, me: usize) {
        self.steps += 1;
        let node = &mut self.nodes[me];
        let Some(voters) = node.voters().cloned() else { return };
        let turn = node.turn;
        let Some(leading) = &mut node.leading else { return };
        if leading.turns.last().is_none_or(|(last, _)| *last < turn) {
            leading.turns.push((turn, 1 << me));
        }
        if leading.turns.len() > 16 {
            leading.turns.remove(0);
        }
        self.confirm_turns(me, &voters);
        for id in voters.all().into_iter().chain(voters.learners.iter().copied()) {
            let to = id.0 as usize - 1;
            if to != me {
                let append = self.append_for(me, to, turn);
                self.send(me, to, append);
                if self.nodes[me].needs_image(to)
                    && let Some(part) = self.image_part_for(me, to)
                {
                    self.send(me, to, part);
                }
            }
        }
        self.advance_commit(me);
    }

    /// Sends a report to every other member.
    pub(crate) fn report(&mut self, me: usize) {
        self.steps += 1;
        for id in self.nodes[me].raft_facts(self.now).members {
            let to = id.0 as usize - 1;
            if to != me {
                let report = self.report_to(me, to);
                self.send(me, to, Message::Report { report: report.into(), is_answer: false });
            }
        }
    }

    fn report_to(&self, me: usize, to: usize) -> Report {
        let node = &self.nodes[me];
        let (raft, disk) = (node.raft_facts(self.now), node.disk_facts(self.now));
        let facts = node.facts(&raft, disk, self.now);
        node.member.report_to(self.nodes[to].id, &facts, node.table.globals())
    }

    pub(crate) fn append_for(&self, me: usize, to: usize, turn: u64) -> Message {
        let member = &self.nodes[me];
        // Callers check that this member leads.
        let leading = member.leading.as_ref().expect("it leads");
        let next = match member.needs_image(to) {
            // The member gets only heartbeats until it has the image.
            true => 1,
            false => leading.next[to].clamp(1, member.log.len() + 1),
        };
        let entries = match member.needs_image(to) {
            true => 0,
            // Without faults, a new member gets the whole log at once.
            false if self.healed => member.log.len(),
            false => ENTRIES_PER_POSITION * self.positions_len(),
        };
        let end = (next - 1 + entries).min(member.log.len());
        Message::Append {
            term: member.term,
            previous: (next - 1, member.term_at(next - 1).unwrap_or(0)),
            entries: member.log[next - 1..end].to_vec(),
            commit: member.commit,
            turn,
        }
    }

    fn confirm_turns(&mut self, me: usize, voters: &Voters) {
        let Some(leading) = &mut self.nodes[me].leading else { return };
        let is_confirmed =
            |(_, acks): &(u64, u32)| voters.is_quorum(|position| acks & (1 << position) != 0);
        if let Some(position) = leading.turns.iter().rposition(is_confirmed) {
            leading.confirmed_turn = leading.turns.drain(..=position).next_back().map(|(t, _)| t);
            // Members of an older lineage have a quorum again, so the partner-down assertion counts
            // as false.
            self.oracle.falsely_asserted |= self.nodes[me].lineage < self.lineages;
        }
    }

    pub(crate) fn advance_commit(&mut self, me: usize) {
        let member = &self.nodes[me];
        let Some(leading) = &member.leading else { return };
        let Some(voters) = member.voters() else { return };
        let on_disk = |position: usize| {
            if position == me { member.durable } else { leading.matched[position] }
        };
        let mut commit = member.commit;
        for index in (member.commit + 1..=member.log.len()).rev() {
            if member.term_at(index) != Some(member.term) {
                break;
            }
            if voters.is_quorum(|position| on_disk(position) >= index) {
                commit = index;
                break;
            }
        }
        if commit > member.commit {
            let member = &mut self.nodes[me];
            member.commit = commit;
            self.finish_change(me);
            self.apply_committed(me);
        }
    }

    /// Ends a committed joint membership with the entry of the new one. When that is committed, a
    /// leader that is no longer a voter steps down.
    fn finish_change(&mut self, me: usize) {
        let member = &self.nodes[me];
        let Some(voters) = member.voters() else { return };
        let unconfirmed = member.log[member.commit..]
            .iter()
            .any(|entry| matches!(entry.payload, Payload::Voters(_)));
        if unconfirmed {
            return;
        }
        if let [_, new] = &voters.sets[..] {
            let sets = vec![new.clone()];
            let learners = voters.learners.difference(new).copied().collect();
            self.append_payload(me, Payload::Voters(Voters { sets, learners }));
        } else if !voters.all().contains(&member.id) {
            let term = member.term;
            self.step_down(me, term);
        }
    }

    // Messages.

    pub(crate) fn deliver(&mut self, envelope: Envelope) {
        self.steps += 1;
        let Envelope { from, to, lineage, message } = envelope;
        if self.cut[from][to] || !self.nodes[to].awake(self.now) {
            let is_refused = self.nodes[to].refuses && !self.cut[from][to] && !self.cut[to][from];
            if is_refused && matches!(message, Message::Report { is_answer: false, .. }) {
                self.handle(from, Event::PeerDown(self.nodes[to].id));
            }
            return;
        }
        let own = self.nodes[to].lineage;
        if lineage != own {
            // [AV-E1] The member of the older lineage learns that it is replaced.
            let replaced = Event::Refused(ReplacedReason::NewerEpoch);
            if lineage > own {
                self.handle(to, replaced);
            } else if !self.cut[to][from] && self.nodes[from].awake(self.now) {
                self.handle(from, replaced);
            }
            return;
        }
        if self.refuses_older_disk(to, from) || self.refuses_older_disk(from, to) {
            return;
        }
        if self.nodes[to].has_left_raft {
            return;
        }
        self.nodes[to].received_at[from] = self.now;
        match message {
            Message::Append { term, previous, entries, commit, turn } => {
                if term < self.nodes[to].term {
                    return self.send(to, from, Message::NewerTerm { term: self.nodes[to].term });
                }
                self.step_down(to, term);
                self.follow(to, from);
                self.take_entries(to, from, term, previous, &entries, commit, turn);
            }
            Message::Acked { term, matched, log_len, turn } => {
                self.acknowledged(to, from, term, matched, log_len, turn);
            }
            Message::Report { report, is_answer } => {
                let send_time = report.send_time;
                let event = if is_answer { Event::Answer(*report) } else { Event::Report(*report) };
                self.handle(to, event);
                if !is_answer && self.nodes[to].awake(self.now) {
                    // The answer is written after the report has arrived.
                    let report = Report { seen: Some(send_time), ..self.report_to(to, from) };
                    self.send(to, from, Message::Report { report: report.into(), is_answer: true });
                }
            }
            Message::StartElection { term, last } => {
                if term == self.nodes[to].term && last <= self.nodes[to].log.len() {
                    self.start_election(to);
                }
            }
            Message::ImagePart { term, image, part } => {
                if term < self.nodes[to].term {
                    return self.send(to, from, Message::NewerTerm { term: self.nodes[to].term });
                }
                self.step_down(to, term);
                self.follow(to, from);
                self.take_image_part(to, from, &image, part);
            }
            Message::ImagePartRequest { term, part } => {
                self.image_part_requested(to, from, term, part)
            }
            Message::ImageTaken { term, index } => self.image_taken(to, from, term, index),
            Message::Vote { term, last } => self.vote_requested(to, from, term, last),
            Message::Voted { term } => {
                let member = &mut self.nodes[to];
                if term == member.term
                    && let Some(votes) = &mut member.votes
                {
                    *votes |= 1 << from;
                    self.count_votes(to);
                }
            }
            Message::NewerTerm { term } => {
                if term > self.nodes[to].term {
                    self.step_down(to, term);
                }
            }
            Message::Proposal(proposal) => {
                if self.nodes[to].leading.is_some() {
                    self.append(to, vec![proposal]);
                }
            }
        }
    }

    fn vote_requested(&mut self, me: usize, from: usize, term: u64, last: (u64, usize)) {
        if term > self.nodes[me].term {
            self.step_down(me, term);
        } else if term < self.nodes[me].term {
            return self.send(me, from, Message::NewerTerm { term: self.nodes[me].term });
        }
        let member = &mut self.nodes[me];
        let current = last >= (member.last_term(), member.log.len());
        let free = member.voted_for.is_none_or(|voted| voted == from);
        if term == member.term && current && free && member.leading.is_none() {
            member.voted_for = Some(from);
            self.send(me, from, Message::Voted { term });
        }
    }

    /// Follows a leader. All waiting proposals are sent to a new one.
    fn follow(&mut self, me: usize, leader: usize) {
        let node = &mut self.nodes[me];
        if node.leader != Some(leader) {
            node.leader = Some(leader);
            node.proposals.resend_all();
        }
    }

    /// [AV-R1] Refuses a member whose disk was set back, before any vote or entry of it counts.
    fn refuses_older_disk(&mut self, me: usize, theirs: usize) -> bool {
        let id = self.nodes[theirs].id;
        let Some(known) = self.nodes[me].table.globals().members.get(&id) else { return false };
        let leading = self.nodes[me].leading.as_ref();
        let matched = leading.map_or(0, |leading| leading.matched[theirs] as u64);
        let node = &self.nodes[theirs];
        let reported = self.nodes[me].member.peers().state(id);
        let reported = reported.map_or(0, |state| state.settled_index_max);
        let is_older = known.session > node.disk.durable.session
            || known.settled_index.max(matched).max(reported)
                > node.durable.max(node.image.0) as u64;
        if is_older && node.awake(self.now) {
            self.handle(theirs, Event::Refused(ReplacedReason::OlderDisk));
        }
        is_older
    }

    #[expect(clippy::too_many_arguments, reason = "the fields of one message")]
    fn take_entries(
        &mut self,
        me: usize,
        leader: usize,
        term: u64,
        previous: (usize, u64),
        entries: &[Rc<Entry>],
        commit: usize,
        turn: u64,
    ) {
        let now = self.now;
        let member = &mut self.nodes[me];
        let fits = previous.0 == 0 || member.term_at(previous.0) == Some(previous.1);
        let mut matched = None;
        if fits && !member.disk.is_full {
            for (offset, entry) in entries.iter().enumerate() {
                let index = previous.0 + offset + 1;
                match member.term_at(index) {
                    Some(known) if known == entry.term => continue,
                    Some(_) => {
                        assert!(index > member.commit, "a committed entry would be overwritten");
                        member.log.truncate(index - 1);
                        member.log_is_cut(index - 1);
                        member.log_changes += 1;
                    }
                    None => {}
                }
                member.log.push(Rc::clone(entry));
                member.log_grew(now);
            }
            let end = previous.0 + entries.len();
            matched = Some(member.durable.min(end));
            member.commit = member.commit.max(commit.min(end));
        }
        let log_len = member.log.len();
        self.send(me, leader, Message::Acked { term, matched, log_len, turn });
        self.apply_committed(me);
    }

    fn acknowledged(
        &mut self,
        me: usize,
        from: usize,
        term: u64,
        matched: Option<usize>,
        log_len: usize,
        turn: u64,
    ) {
        let member = &mut self.nodes[me];
        let Some(voters) = member.voters().cloned() else { return };
        let Some(leading) = &mut member.leading else { return };
        if term != member.term {
            return;
        }
        // An answer to a heartbeat also confirms the earlier turns.
        for (_, acks) in leading.turns.iter_mut().filter(|(known, _)| *known <= turn) {
            *acks |= 1 << from;
        }
        match matched {
            Some(matched) => {
                leading.matched[from] = leading.matched[from].max(matched);
                leading.next[from] = leading.next[from].max(matched + 1);
            }
            None => {
                leading.next[from] = leading.next[from].min(log_len + 1).saturating_sub(1).max(1)
            }
        }
        self.confirm_turns(me, &voters);
        self.advance_commit(me);
    }

    // Applying.

    pub(crate) fn apply_committed(&mut self, me: usize) {
        let node = &mut self.nodes[me];
        if node.applied < node.commit {
            node.disk.note_commit(node.commit, self.now);
        }
        while self.nodes[me].applied < self.nodes[me].commit {
            self.apply_next(me);
        }
    }

    fn apply_next(&mut self, me: usize) {
        let now = self.now;
        let member = &mut self.nodes[me];
        let index = member.applied + 1;
        let entry = Rc::clone(&member.log[index - 1]);
        let outcomes = match &entry.payload {
            Payload::Batch(batch) => apply(&mut member.table, index as u64, batch.clone()),
            Payload::Voters(_) | Payload::Blank => Vec::new(),
        };
        member.applied = index;
        if index.is_multiple_of(IMAGE_EVERY) && index <= member.durable {
            member.image = (index, member.table.clone());
        }
        let lineage = member.lineage;
        if let Payload::Batch(batch) = &entry.payload {
            if let Some(requestor) = &mut self.requestor
                && !entry.is_noted.replace(true)
            {
                let commands = batch.proposals.iter().flat_map(|proposal| &proposal.commands);
                for (command, outcome) in commands.zip(outcomes.iter().flatten()) {
                    requestor.truth.note_command(member, command, outcome, entry.written_at);
                }
            }
            for (proposal, outcomes) in batch.proposals.iter().zip(outcomes) {
                self.proposal_applied(me, index, proposal, outcomes);
            }
        }
        let nodes = &self.nodes;
        let has_newer = |member: usize, merged: u64, address| {
            let mut newer = nodes[member].disk.durable.journal.range(merged + 1..);
            newer.any(|(_, record)| Leased::of_record(record) == address)
        };
        let table = &nodes[me].table;
        let checked = self.oracle.applied(lineage, index, now, table, has_newer);
        self.check(checked);
    }

    fn proposal_applied(
        &mut self,
        me: usize,
        index: usize,
        proposal: &Proposal,
        outcomes: Vec<Outcome>,
    ) {
        for (command, outcome) in proposal.commands.iter().zip(&outcomes) {
            if let (Command::Merge(merge), Outcome::Merged(merged)) = (command, outcome) {
                let record = &merge.record;
                self.counts.merges += 1;
                trace!(
                    self,
                    "member {me} merges {}'s record {} of {} as {merged:?}{}",
                    record.member.0 - 1,
                    record.sequence,
                    Leased::of_record(record),
                    if merge.is_over { ", over" } else { "" }
                );
                let kept = &self.nodes[me].table.globals().conflict_events;
                let shown =
                    kept.iter().any(|c| (c.member, c.sequence) == (record.member, record.sequence));
                if *merged == Merged::Conflict && !shown {
                    self.fail(format!("a conflict at {} is not kept", record.address));
                }
                let lineage = self.nodes[me].lineage;
                let sequence = (record.member.0 as usize - 1, record.sequence);
                let (address, client) =
                    (Leased::of_record(record), device(&record.client, &record.hardware));
                // A clock that is set forward may hide a conflict (docs/develop/promises.md, "What
                // is not proven"). This is judged when the first member applies the merge. Later,
                // the member that made the promise may have had contact again.
                let may_hide = merge.is_over
                    && (self.nodes[sequence.0].clocks.was_set_forward
                        || self.applied_proposals.contains(&(proposal.member, proposal.sequence)));
                // A promise that ran when it was sent may have ended on the way (the same section).
                let arrived_at = self.nodes[sequence.0].promise_time(self.now).running;
                let came_late = *merged == Merged::Conflict
                    && record.until <= arrived_at
                    && arrived_at.millis_since(merge.sent_at) > LATE_MERGE_MILLIS;
                // A clock that was set back hides for how long a lost member was off, so a promise
                // that is over is merged as one that runs (the same section).
                let maker = &self.nodes[sequence.0];
                let is_overlong = *merged == Merged::Conflict
                    && maker.clocks.was_set_back
                    && !self.oracle.holds(address, &client, self.now);
                if !may_hide && !came_late && !is_overlong {
                    let checked =
                        self.oracle.merged(address, &client, sequence, *merged, lineage, self.now);
                    self.check(checked);
                }
            }
        }
        self.applied_proposals.insert((proposal.member, proposal.sequence));
        let member = &mut self.nodes[me];
        if proposal.member != member.id {
            return;
        }
        let durable = Some(member.durable as u64);
        let boot = member.boot(self.now);
        let ready =
            member.proposals.applied(index as u64, durable, proposal.sequence, outcomes, boot);
        if let Some((waiter, outcomes)) = ready {
            self.answered(me, index, waiter, outcomes);
        }
    }
}

impl Node {
    /// Queues a new entry for the disk. It also restricts the next promise of an isolated member.
    pub(crate) fn log_grew(&mut self, now: i64) {
        self.log_changes += 1;
        self.disk.write(Write::Log(self.log.len()), now);
    }

    /// Removes the entries after `end` from the disk and from its waiting writes.
    pub(crate) fn log_is_cut(&mut self, end: usize) {
        self.durable = self.durable.min(end);
        self.arrivals.truncate_after(end as u64);
        for (_, write) in &mut self.disk.pending {
            if let Write::Log(through) = write {
                *through = end.min(*through);
            }
        }
    }

    pub(crate) fn is_replaced(&self) -> bool {
        self.member.phase() == replication_member::Phase::Replaced
    }

    /// True if the member is in any voter set since the last committed membership. A member that
    /// the newest set excludes may be the only one with the end of the log, and must be able to
    /// replicate it.
    pub(crate) fn may_lead(&self) -> bool {
        self.voter_sets().iter().any(|set| set.contains(&self.id))
    }

    /// True if this leader has purged entries that a member needs.
    pub(crate) fn needs_image(&self, to: usize) -> bool {
        let next = self.leading.as_ref().map_or(usize::MAX, |leading| leading.next[to]);
        // The entry before the first one that is sent must also be in the log.
        next.saturating_sub(1) < self.purged
    }
}
