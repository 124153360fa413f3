//! Faults of members, disks, clocks and links, and the actions of operators.

use crate::disk::{Disk, Write};
use crate::members::{Commands, MEMBERS_LEN_MAX, Node, Payload, Voters};
use crate::oracle::{CLOCK_ERROR_MILLIS, HOSTS_LEN, address_of};
use crate::world::{LEASE_SECONDS, World, trace};
use replication_ledger::{
    Command, JournalRecord, LedgerView, LossyRecovery, MemberId, ReferenceTable, Role, apply,
    lease_seconds_max, merged_sequence,
};
use replication_member::{
    Receiver, VotingPosition, needs_log_of, partner_down_case, plan_assertion, plan_hand_over,
    plan_merges,
};
use std::collections::BTreeSet;

pub(crate) const DAY_MILLIS: i64 = 86_400_000;

impl World {
    /// Causes one fault, or lets an operator act.
    pub(crate) fn disturb(&mut self) {
        match self.draws.below(104) {
            0..=11 => self.crash_any(),
            12..=27 => self.restart_any(),
            28..=37 => self.cut_any(),
            38..=48 => self.mend_any(),
            49..=51 => self.step_any_clock(),
            52..=54 => self.suspend_any(),
            55..=57 => self.fill_or_empty_any_disk(),
            100..=103 => self.hang_any_disk(),
            58..=61 => self.assert_any(),
            62..=67 => self.change_any_membership(),
            68..=70 => self.drain_any(),
            71..=73 => self.configure_any(),
            74..=75 => self.destroy_any(),
            76..=81 => self.rejoin_any(),
            82..=83 => self.reset_any(),
            _ => self.play_any_story(),
        }
    }

    fn crash_any(&mut self) {
        let Some(me) = self.any_awake() else { return };
        let power = self.draws.one_in(2);
        self.crash(me, power);
    }

    pub(crate) fn crash(&mut self, me: usize, power: bool) {
        self.stop(me, power);
        if power {
            let node = &mut self.nodes[me];
            // The wall clock is wrong until its time service has set it. It is never behind by less
            // than the time for which the machine was off, because only this clock measures that
            // time (docs/develop/promises.md, "What is not proven").
            let wrong = [0, 0, 0, -DAY_MILLIS, 40_000, DAY_MILLIS, 365 * DAY_MILLIS];
            let offset = wrong[self.draws.below(wrong.len())];
            let goes_back = node.clocks.wall_offset - offset;
            if !(CLOCK_ERROR_MILLIS..DAY_MILLIS / 2).contains(&goes_back) {
                node.clocks.set_wall(offset);
            }
        }
    }

    /// Ends the process, and leaves the wall clock as it is.
    pub(crate) fn stop(&mut self, me: usize, power: bool) {
        trace!(self, "member {me} {}", if power { "loses power" } else { "is killed" });
        self.counts.crashes += 1;
        let now = self.now;
        let node = &mut self.nodes[me];
        node.up = false;
        node.refuses = !power;
        node.leading = None;
        node.votes = None;
        node.receiving = None;
        if power {
            node.log.truncate(node.durable);
            node.disk.pending.clear();
            node.clocks.boot_id += 1;
            node.clocks.boot_origin = now;
            node.clocks.paused_millis = 0;
        } else {
            // The operating system still finishes the writes of a killed process.
            while let Some((_, write)) = node.disk.pending.pop_front() {
                node.disk.finish(write);
            }
            node.durable = node.log.len();
        }
        self.late_events.retain(|(member, _)| *member != me);
        self.late_promises.retain(|promise| promise.0 != me);
    }

    fn restart_any(&mut self) {
        let down: Vec<usize> = (0..self.nodes.len())
            .filter(|position| !self.nodes[*position].up && !self.nodes[*position].destroyed)
            .collect();
        if let Some(me) = self.draws.pick(&down).copied() {
            self.restart(me);
        }
    }

    pub(crate) fn restart(&mut self, me: usize) {
        trace!(self, "member {me} starts");
        let now = self.now;
        let node = &mut self.nodes[me];
        (node.up, node.refuses) = (true, false);
        node.clocks.wake(now);
        node.disk.has_failed = false;
        node.begin_behind_image();
        let (index, table) = node.image.clone();
        node.table = table;
        node.applied = index;
        // The commit index on the disk may be older than the one in memory was. Sometimes it is even
        // older than the stored one, as after a repair.
        let commit = node.commit.min(node.log.len()).max(index);
        let drawn = index + self.draws.below(commit - index + 1);
        node.commit_at_start = node.disk.stored_commit.min(node.log.len());
        let stored = node.commit_at_start.min(commit);
        node.commit = if drawn.is_multiple_of(4) { drawn } else { drawn.max(stored) };
        node.disk.reset_commit(node.commit_at_start);
        node.leader = None;
        node.start_process(now);
        let merged = merged_sequence(node.table.globals(), node.id);
        self.apply_committed(me);
        self.nodes[me].load_journal(merged, now);
        if let Some(requestor) = &mut self.requestor {
            // The ages of the journal's records are measured with the wall clock of this moment.
            requestor.truth.note_turn(&self.nodes[me], now);
            requestor.truth.note_unapplied(&self.nodes[me]);
        }
    }

    /// Lets a disk hang for a while. It reports no error.
    fn hang_any_disk(&mut self) {
        let Some(me) = self.any_awake() else { return };
        let millis = [800, 2_500, 12_000, 60_000][self.draws.below(4)];
        self.hang_disk(me, millis);
    }

    pub(crate) fn hang_disk(&mut self, me: usize, millis: i64) {
        trace!(self, "the disk of member {me} hangs for {millis} ms");
        self.nodes[me].disk.hangs_until = self.now + millis;
    }

    fn cut_any(&mut self) {
        let len = self.nodes.len();
        let (one, other) = (self.draws.below(len), self.draws.below(len));
        match self.draws.below(4) {
            // Cuts one direction.
            0 => self.cut[one][other] = true,
            1 => {
                self.cut[one][other] = true;
                self.cut[other][one] = true;
            }
            // Cuts one member off from all others.
            _ => {
                for other in 0..MEMBERS_LEN_MAX {
                    self.cut[one][other] = true;
                    self.cut[other][one] = true;
                }
            }
        }
        trace!(self, "links of {one} (and {other}) are cut");
    }

    fn mend_any(&mut self) {
        if self.draws.one_in(2) {
            self.mend_all();
        } else {
            let len = self.nodes.len();
            let one = self.draws.below(len);
            for other in 0..MEMBERS_LEN_MAX {
                self.cut[one][other] = false;
                self.cut[other][one] = false;
            }
        }
        trace!(self, "links are mended");
    }

    pub(crate) fn mend_all(&mut self) {
        self.cut = [[false; MEMBERS_LEN_MAX]; MEMBERS_LEN_MAX];
    }

    fn step_any_clock(&mut self) {
        let Some(me) = self.any_awake() else { return };
        let step = [-3_600_000, 3_600_000, 0, 0][self.draws.below(4)];
        self.set_wall_clock(me, step);
    }

    /// Sets the wall clock. `offset` is its difference from the true time, in milliseconds.
    pub(crate) fn set_wall_clock(&mut self, me: usize, offset: i64) {
        trace!(self, "the wall clock of member {me} is set, {offset} ms off");
        self.nodes[me].clocks.set_wall(offset);
        self.turn(me);
    }

    fn suspend_any(&mut self) {
        let Some(me) = self.any_awake() else { return };
        let millis = [2_000, 20_000, 120_000][self.draws.below(3)];
        let is_paused = self.draws.one_in(2);
        self.put_to_sleep(me, millis, is_paused);
    }

    /// Suspends a machine, or lets its host pause it. A pause also stops its boot clock.
    pub(crate) fn put_to_sleep(&mut self, me: usize, millis: i64, is_paused: bool) {
        trace!(self, "member {me} sleeps for {millis} ms, paused {is_paused}");
        let clocks = &mut self.nodes[me].clocks;
        clocks.asleep_since = self.now;
        clocks.asleep_until = self.now + millis;
        if is_paused {
            clocks.paused_millis += millis;
            clocks.paused_until = clocks.asleep_until;
        }
    }

    fn fill_or_empty_any_disk(&mut self) {
        let Some(me) = self.any_awake() else { return };
        let full = !self.nodes[me].disk.is_full && self.draws.one_in(2);
        self.nodes[me].disk.is_full = full;
        trace!(self, "disk of member {me}: full {full}");
    }

    fn destroy_any(&mut self) {
        let down: Vec<usize> = (0..self.nodes.len())
            .filter(|position| {
                let member = &self.nodes[*position];
                !member.up && !member.destroyed && member.lineage < self.lineages
            })
            .collect();
        if let Some(me) = self.draws.pick(&down).copied() {
            trace!(self, "member {me} is destroyed");
            (self.nodes[me].destroyed, self.nodes[me].refuses) = (true, false);
        }
    }

    pub(crate) fn configure_any(&mut self) {
        let leaders = self.leaders();
        let Some(me) = self.draws.pick(&leaders).copied() else { return };
        let variant = self.draws.below(5);
        trace!(self, "configuration {variant}");
        self.configure(me, variant);
    }

    pub(crate) fn change_any_hosts(&mut self) {
        let leaders = self.leaders();
        let Some(me) = self.draws.pick(&leaders).copied() else { return };
        self.change_hosts(me);
    }

    /// Lets an operator end a lease. The client does not learn of it.
    fn reset_any(&mut self) {
        let leaders = self.leaders();
        let Some(me) = self.draws.pick(&leaders).copied() else { return };
        let vpn = self.any_vpn();
        let lease = address_of(vpn * HOSTS_LEN + 1 + self.draws.below(9));
        let Some(address) = lease.key(&self.nodes[me].table) else { return };
        trace!(self, "an operator resets {address}");
        self.propose(me, vec![Command::Reset { address }]);
    }

    fn drain_any(&mut self) {
        let leaders = self.leaders();
        let Some(me) = self.draws.pick(&leaders).copied() else { return };
        let servers: Vec<MemberId> = self.nodes[me].table.globals().serving();
        let Some(member) = self.draws.pick(&servers).copied() else { return };
        let draining = !self.nodes[me].table.globals().draining.contains(&member);
        trace!(self, "member {} drains: {draining}", member.0 - 1);
        self.counts.drains += 1;
        self.propose(me, vec![Command::Drain { member, draining }]);
    }

    pub(crate) fn leaders(&self) -> Vec<usize> {
        let leads = |me: &usize| {
            let node = &self.nodes[*me];
            node.awake(self.now) && node.leading.is_some() && !node.is_replaced()
        };
        (0..self.nodes.len()).filter(leads).collect()
    }

    // Memberships.

    pub(crate) fn change_any_membership(&mut self) {
        let leaders = self.leaders();
        let Some(me) = self.draws.pick(&leaders).copied() else { return };
        let member = &self.nodes[me];
        let Some(voters) = member.voters().cloned() else { return };
        if member.is_changing() || member.term_at(member.commit) != Some(member.term) {
            return;
        }
        let len = voters.all().len();
        if voters.learners.is_empty() && len < 3 && self.nodes.len() < MEMBERS_LEN_MAX {
            let role = if self.draws.one_in(3) { Role::Witness } else { Role::Server };
            let lineage = self.nodes[me].lineage;
            let newcomer = self.new_member(role, lineage);
            return self.add_learner(me, newcomer, role);
        }
        if len > 1 && (len > 2 || self.draws.one_in(6)) {
            self.remove_any(me, &voters);
        }
    }

    pub(crate) fn add_learner(&mut self, me: usize, newcomer: usize, role: Role) {
        let Some(mut voters) = self.nodes[me].voters().cloned() else { return };
        voters.learners.insert(self.nodes[newcomer].id);
        self.enroll(me, newcomer, role);
        self.append_payload(me, Payload::Voters(voters));
        trace!(self, "member {newcomer} joins as {role:?}");
        self.counts.memberships += 1;
    }

    pub(crate) fn change_voters(&mut self, me: usize, voters: Voters, set: BTreeSet<MemberId>) {
        let learners = voters.learners.difference(&set).copied().collect();
        let joint = Voters { sets: vec![voters.sets[0].clone(), set], learners };
        trace!(self, "member {me} changes voters: {:?}", joint.sets);
        self.append_payload(me, Payload::Voters(joint));
        self.counts.memberships += 1;
    }

    fn remove_any(&mut self, me: usize, voters: &Voters) {
        let all: Vec<MemberId> = voters.sets[0].iter().copied().collect();
        if let Some(leaving) = self.draws.pick(&all).copied() {
            self.remove_from(me, leaving);
        }
    }

    /// Lets an operator remove a member, unless no server would be left.
    pub(crate) fn remove_from(&mut self, me: usize, leaving: MemberId) {
        let Some(voters) = self.nodes[me].voters().cloned() else { return };
        let all: Vec<MemberId> = voters.sets[0].iter().copied().collect();
        if self.nodes[me].is_changing() {
            return;
        }
        let globals = self.nodes[me].table.globals();
        let stays = |id: &MemberId| {
            *id != leaving
                && globals.members.get(id).is_some_and(|m| m.role == Role::Server && !m.removed)
        };
        if !all.iter().any(stays) {
            return;
        }
        self.propose(me, vec![Command::Remove { member: leaving }]);
        let mut set = voters.sets[0].clone();
        set.remove(&leaving);
        self.change_voters(me, voters, set);
    }

    /// Repeats a removal that was interrupted.
    pub(crate) fn finish_removal(&mut self, me: usize) {
        let member = &self.nodes[me];
        let Some(voters) = member.voters().cloned() else { return };
        let known = &member.table.globals().members;
        let removed = |id: &&MemberId| known.get(*id).is_some_and(|member| member.removed);
        let Some(leaving) = voters.sets[0].iter().find(removed).copied() else { return };
        if !member.is_changing() && voters.sets[0].len() > 1 {
            let mut set = voters.sets[0].clone();
            set.remove(&leaving);
            self.change_voters(me, voters, set);
        }
    }

    // Partner-down.

    /// Lets an operator assert partner-down. In one of four cases, the assertion may be false.
    fn assert_any(&mut self) {
        let candidates: Vec<usize> =
            self.awake().into_iter().filter(|me| self.may_assert(*me)).collect();
        if let Some(me) = self.draws.pick(&candidates).copied() {
            let falsely = self.draws.one_in(4);
            self.assert_at(me, falsely);
        }
    }

    /// True if the member accepts a partner-down assertion: no other member has reported lately.
    fn may_assert(&self, me: usize) -> bool {
        let node = &self.nodes[me];
        let (raft, disk) = (node.raft_facts(self.now), node.disk_facts(self.now));
        let facts = node.facts(&raft, disk, self.now);
        let case = partner_down_case(&node.member, node.id, 0, &facts, node.table.globals());
        !node.is_replaced() && !node.disk.is_full && node.assertion.is_none() && case.is_ok()
    }

    /// Lets an operator assert partner-down at this member, unless the member refuses.
    pub(crate) fn assert_at(&mut self, me: usize, falsely: bool) {
        if !self.nodes[me].awake(self.now) {
            return;
        }
        self.turn(me);
        if !self.may_assert(me) {
            return;
        }
        // The assertion is refused if another voter answers. A survivor of another lineage would
        // have stopped this member.
        let own = self.nodes[me].lineage;
        let voters = self.nodes[me].voters().map(|voters| voters.all()).unwrap_or_default();
        let others: Vec<usize> = (0..self.nodes.len())
            .filter(|other| *other != me && self.nodes[*other].lineage >= own)
            .filter(|other| {
                let node = &self.nodes[*other];
                node.lineage > own || voters.contains(&node.id)
            })
            .filter(|other| !self.nodes[*other].destroyed && !self.nodes[*other].is_replaced())
            .collect();
        let seems_alive = |other: &usize| !self.nodes[*other].seems_down(self.now);
        let alive: Vec<usize> = others.iter().copied().filter(seems_alive).collect();
        let reachable = alive.iter().any(|other| !self.cut[me][*other] || !self.cut[*other][me]);
        // A member that sleeps counts as down, because the operator cannot see the difference.
        if reachable || !alive.is_empty() && !falsely {
            return;
        }
        let before = self.lineages;
        self.assert_partner_down(me);
        let has_rival = own < before;
        if (!alive.is_empty() || has_rival) && self.lineages > before {
            self.oracle.falsely_asserted = true;
            self.counts.false_ones += 1;
        }
    }

    /// Lets a member assert partner-down by itself. Checks that it is the configured member, and
    /// has had no contact for the configured time.
    pub(crate) fn assert_by_itself(&mut self, me: usize) {
        let (before, node) = (self.lineages, &self.nodes[me]);
        let voters = node.voters().map(|voters| voters.all()).unwrap_or_default();
        let others = voters.into_iter().filter(|id| *id != node.id);
        let received_at = others.map(|id| node.received_at[id.0 as usize - 1]).max().unwrap_or(0);
        let order = self.nodes[me].table.globals().settings.auto_partner_down;
        self.assert_at(me, false);
        let silence_millis = self.now - received_at;
        // A clock may be a little fast.
        let needed = order.map_or(0, |order| i64::from(order.seconds) * 990);
        if self.lineages > before && silence_millis < needed {
            self.fail(format!(
                "member {me} asserts partner-down after {silence_millis} ms without contact"
            ));
        }
    }

    /// Lets the member begin a new epoch as its only voter. `replication-raft` does the same during
    /// a restart of the process.
    pub(crate) fn assert_partner_down(&mut self, me: usize) {
        let now = self.now;
        let node = &self.nodes[me];
        let (raft, disk) = (node.raft_facts(self.now), node.disk_facts(now));
        let facts = node.facts(&raft, disk, now);
        let globals = node.table.globals();
        let Ok(case) = partner_down_case(&node.member, node.id, 0, &facts, globals) else { return };
        let lossy = case.lossy.then(|| LossyRecovery {
            lease_seconds_max: lease_seconds_max(globals).max(LEASE_SECONDS),
            authority_over: case.authority_over,
        });
        let is_pair = node.member.voting_position(&facts) == VotingPosition::PlainPair;
        assert_eq!(is_pair, lossy.is_none());
        let all = self.all_applied(me);
        let node = &self.nodes[me];
        let unknown: Vec<Command> =
            node.proposals.unknown().flat_map(|Commands(commands)| commands.clone()).collect();
        let barred = node.marks.barred_ranges();
        let planned = plan_assertion(&node.table, &all, node.id, &unknown, &barred, lossy);
        let Ok(assertion) = planned else { return };
        trace!(self, "member {me} asserts partner-down: {assertion:?}");
        self.counts.assertions += 1;
        self.counts.lossy += u64::from(lossy.is_some());
        self.lineages += 1;
        let lineage = self.lineages;
        // The process is stopped and started again.
        self.crash(me, false);
        let node = &mut self.nodes[me];
        let parent = std::mem::replace(&mut node.lineage, lineage);
        node.term += 1;
        node.voted_for = Some(me);
        node.commit = node.log.len();
        node.assertion = Some(assertion);
        let voters = Voters { sets: vec![BTreeSet::from([node.id])], learners: BTreeSet::new() };
        let node = &self.nodes[me];
        self.oracle.adopt(parent, lineage, me, |index| node.term_at(index));
        if let Some(requestor) = &mut self.requestor {
            requestor.truth.note_recovery(parent, lineage, lossy.is_some(), now);
        }
        self.append_payload(me, Payload::Voters(voters));
        self.nodes[me].commit = self.nodes[me].log.len();
        self.nodes[me].durable = self.nodes[me].log.len();
        self.restart_with_all(me);
        self.become_leader(me);
        for _ in 0..4 {
            self.sync(me);
            self.turn(me);
            self.heartbeat(me);
        }
    }

    /// Starts the process after it has applied all of its log.
    fn restart_with_all(&mut self, me: usize) {
        let now = self.now;
        let node = &mut self.nodes[me];
        (node.up, node.refuses) = (true, false);
        node.disk.has_failed = false;
        node.leader = None;
        self.apply_committed(me);
        self.nodes[me].write_image();
        let node = &mut self.nodes[me];
        node.start_process(now);
        node.load_journal(merged_sequence(node.table.globals(), node.id), now);
    }

    /// Returns the ledger after all entries of the member's log, committed or not.
    fn all_applied(&self, me: usize) -> ReferenceTable {
        let node = &self.nodes[me];
        let mut table = node.table.clone();
        for (offset, entry) in node.log[node.applied..].iter().enumerate() {
            if let Payload::Batch(batch) = &entry.payload {
                apply(&mut table, (node.applied + offset + 1) as u64, batch.clone());
            }
        }
        table
    }

    /// Stores the list of records that a replaced member hands over, if that is not done yet.
    fn prepare_hand_over(&mut self, me: usize, receiver: Receiver) {
        if self.nodes[me].is_handing_over {
            return;
        }
        if let Some(requestor) = &mut self.requestor {
            requestor.truth.note_unapplied(&self.nodes[me]);
        }
        let all = self.all_applied(me);
        let now = self.nodes[me].promise_time(self.now);
        let node = &mut self.nodes[me];
        let journal: Vec<JournalRecord> = node.disk.durable.journal.values().cloned().collect();
        let (id, session) = (node.id, node.member.session());
        let records = plan_hand_over(&all, journal.iter().cloned(), id, session, receiver, now);
        let records: Vec<JournalRecord> = records.collect();
        let unmerged: Vec<JournalRecord> = journal
            .into_iter()
            .filter(|record| record.sequence > receiver.merged_sequence)
            .collect();
        self.oracle.renumbered(me, &unmerged, &records);
        let node = &mut self.nodes[me];
        node.is_handing_over = true;
        node.disk.durable.journal =
            records.into_iter().map(|record| (record.sequence, record)).collect();
        trace!(
            self,
            "member {me} hands over {} records",
            self.nodes[me].disk.durable.journal.len()
        );
    }

    /// Lets a replaced member hand over its journal. When all of it is merged, the machine joins
    /// again under another member id.
    pub(crate) fn rejoin_any(&mut self) {
        let replaced: Vec<usize> = (0..self.nodes.len())
            .filter(|p| self.nodes[*p].awake(self.now) && self.nodes[*p].is_replaced())
            .collect();
        let Some(me) = self.draws.pick(&replaced).copied() else { return };
        let leader = self.leaders().into_iter().find(|leader| {
            self.nodes[*leader].lineage == self.lineages
                && self.nodes[*leader].standing_now(self.now).1.commits()
                && !self.cut[me][*leader]
                && !self.cut[*leader][me]
        });
        let Some(leader) = leader else { return };
        let id = self.nodes[me].id;
        if self.nodes[me].lineage < self.nodes[leader].lineage && !self.hand_over(me, leader) {
            return;
        }
        let role = self.nodes[me].role;
        trace!(self, "member {me} begins anew");
        self.counts.rejoined += 1;
        self.nodes[me].handed_over = true;
        (self.nodes[me].destroyed, self.nodes[me].refuses) = (true, false);
        self.nodes[me].up = false;
        let voters = self.nodes[leader].voters().cloned();
        let votes = voters.as_ref().is_some_and(|voters| voters.all().contains(&id));
        let room = voters.is_some_and(|v| v.learners.is_empty() && v.all().len() < 3);
        if votes {
            self.remove_from(leader, id);
        } else if room && !self.nodes[leader].is_changing() && self.nodes.len() < MEMBERS_LEN_MAX {
            let newcomer = self.new_member(role, self.lineages);
            self.add_learner(leader, newcomer, role);
        }
    }

    /// Sends the next records. Returns true when all are merged.
    fn hand_over(&mut self, me: usize, leader: usize) -> bool {
        let (id, globals) = (self.nodes[me].id, self.nodes[leader].table.globals());
        let Some(assertion) = globals.assertion else { return false };
        let receiver = Receiver {
            merged_sequence: merged_sequence(globals, id),
            epoch_index: assertion.index,
            known_index: assertion.known_index,
            // After a false assertion, the log of the other side is needed, too.
            needs_log: needs_log_of(self.nodes[me].table.globals().epoch, globals.epoch, globals)
                || self.oracle.falsely_asserted,
        };
        if !globals.members.contains_key(&id) {
            return true;
        }
        self.prepare_hand_over(me, receiver);
        let now = self.nodes[me].promise_time(self.now);
        let journal = &self.nodes[me].disk.durable.journal;
        let next = journal.range(receiver.merged_sequence + 1..).take(8);
        let records: Vec<JournalRecord> = next.map(|(_, record)| record.clone()).collect();
        if records.is_empty() {
            return true;
        }
        if let Some(requestor) = &mut self.requestor {
            requestor.truth.note_merge(&self.nodes[me]);
        }
        self.propose(leader, plan_merges(records, receiver.merged_sequence, now));
        false
    }
}

/// A copy of a member's disk.
pub(crate) struct DiskCopy {
    term: u64,
    voted_for: Option<usize>,
    log: Vec<std::rc::Rc<crate::members::Entry>>,
    disk: Disk,
    image: (usize, ReferenceTable),
    purged: usize,
}

impl Node {
    /// Copies everything that is durable now.
    pub(crate) fn copy_disk(&self) -> DiskCopy {
        let mut disk = self.disk.clone();
        disk.pending.clear();
        DiskCopy {
            term: self.term,
            voted_for: self.voted_for,
            log: self.log[..self.durable].to_vec(),
            disk,
            image: self.image.clone(),
            purged: self.purged,
        }
    }

    /// Replaces the contents of the disk by an older copy.
    pub(crate) fn set_back(&mut self, copy: &DiskCopy) {
        (self.term, self.voted_for) = (copy.term, copy.voted_for);
        self.log.clone_from(&copy.log);
        self.durable = copy.log.len();
        self.disk = copy.disk.clone();
        self.image = copy.image.clone();
        self.purged = copy.purged;
        self.commit = self.commit.min(self.log.len());
        self.log_changes += 1;
    }
}

impl Disk {
    /// Finishes a write of a process that has ended.
    pub(crate) fn finish(&mut self, write: Write) {
        self.durable.change(write);
    }
}
