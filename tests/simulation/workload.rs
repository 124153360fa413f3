//! The steps of a run: random events, the passing of time, and the checks at the end.

use crate::leased::device;
use crate::members::{Node, Payload};
use crate::oracle::{Proof, VPNS_LEN};
use crate::raft::Message;
use crate::world::{World, trace};
use replication_ledger::{Command, LedgerView, Role, invariants};
use replication_member::{Mode, Phase};

/// Seconds after which a cluster without faults must have recovered.
const CONVERGE_SECONDS: usize = 400;

impl Node {
    /// True if this record has left the journal, and a restart has taken back the entry that merged it.
    pub(crate) fn has_only_in_log(&self, sequence: u64) -> bool {
        let is_merge = |command: &Command| matches!(command, Command::Merge(it) if it.record.member == self.id && it.record.sequence == sequence);
        let mut unapplied = self.log.iter().skip(self.applied);
        !self.disk.durable.journal.contains_key(&sequence)
            && unapplied.any(|entry| match &entry.payload {
                Payload::Batch(batch) => {
                    batch.proposals.iter().flat_map(|it| &it.commands).any(is_merge)
                }
                Payload::Blank | Payload::Voters(_) => false,
            })
    }
}

impl World {
    pub(crate) fn step(&mut self) {
        match self.draws.below(1000) {
            0..=2 => self.seconds_pass(),
            3..=16 if self.draws.below(14) < self.trouble => self.disturb(),
            _ => self.plain_step(),
        }
    }

    /// Plays a step without a new fault. Messages may still be lost, late or out of order.
    pub(crate) fn plain_step(&mut self) {
        self.now += self.draws.between(0, 8);
        match self.draws.below(1000) {
            0..=459 => self.deliver_any(),
            460..=549 => self.heartbeat_any(),
            550..=609 => self.report_any(),
            610..=699 => self.sync_any(),
            700..=819 => self.client_acts(),
            820..=889 => self.turn_any(),
            890..=949 => drop(self.deliver_late_event()),
            950..=955 => self.promise_late(),
            956..=963 => self.start_any_election(),
            964..=991 => self.time_passes(),
            992..=994 => self.check_replies(),
            995 => self.plan_wrongly(),
            997 if self.packets.is_some() && self.draws.one_in(2) => self.check_any_client(),
            996 if self.purges => self.purge_any(),
            _ => self.deliver_late(),
        }
        self.query_if_due();
    }

    /// Delivers a proposal that a connection has delayed for long.
    fn deliver_late(&mut self) {
        if !self.held_back.is_empty() {
            let position = self.draws.below(self.held_back.len());
            let (sent_at, envelope) = self.held_back.swap_remove(position);
            // No second copy of an applied proposal arrives so late: members stop resending
            // earlier.
            let applied = matches!(&envelope.message, Message::Proposal(proposal)
                if self.applied_proposals.contains(&(proposal.member, proposal.sequence)));
            if !applied {
                self.note_delay(&envelope.message, self.now - sent_at);
                self.deliver(envelope);
            }
        }
    }

    fn deliver_any(&mut self) {
        if self.under_way.is_empty() {
            return self.heartbeat_any();
        }
        // In one of four cases, a message overtakes others.
        let len = self.under_way.len();
        let position = if self.draws.one_in(4) { self.draws.below(len) } else { 0 };
        let envelope = self.under_way.remove(position);
        self.deliver(envelope);
    }

    fn heartbeat_any(&mut self) {
        let leaders = self.leaders();
        if let Some(me) = self.draws.pick(&leaders).copied() {
            self.heartbeat(me);
        }
    }

    fn report_any(&mut self) {
        if let Some(me) = self.any_awake() {
            self.report(me);
        }
    }

    fn sync_any(&mut self) {
        if let Some(me) = self.any_awake() {
            self.sync(me);
        }
    }

    /// Proposes commands that a leader would not plan. `apply` must refuse them.
    fn plan_wrongly(&mut self) {
        let leaders = self.leaders();
        if let Some(me) = self.draws.pick(&leaders).copied() {
            self.propose_hastily(me);
        }
    }

    fn turn_any(&mut self) {
        if let Some(me) = self.any_awake() {
            self.turn(me);
        }
    }

    fn start_any_election(&mut self) {
        if let Some(me) = self.any_awake() {
            let node = &self.nodes[me];
            let quiet = !node.member.is_in_contact(node.boot(self.now));
            if quiet || self.draws.one_in(6) {
                self.start_election(me);
            }
        }
    }

    fn client_acts(&mut self) {
        self.steps += 1;
        let servers: Vec<usize> = self
            .awake()
            .into_iter()
            .filter(|me| self.nodes[*me].role == Role::Server && !self.nodes[*me].is_replaced())
            .collect();
        let Some(any) = self.draws.pick(&servers).copied() else { return };
        let client = self.draws.below(self.clients.len());
        // Most clients use one member for a while.
        if self.draws.one_in(30) {
            self.clients[client].prefers = any;
        }
        let prefers = self.clients[client].prefers;
        let stays = servers.contains(&prefers) && !self.draws.one_in(12);
        let me = if stays { prefers } else { any };
        match self.draws.below(20) {
            0..=1 => self.client_gives_up(me, client, false),
            2 => self.client_gives_up(me, client, true),
            _ => self.client_requests(me, client),
        }
    }

    fn time_passes(&mut self) {
        let millis = match self.draws.below(10) {
            calm if calm < self.calm => self.draws.between(1, 250),
            9 => self.draws.between(1_500, 4_000),
            _ => self.draws.between(300, 1_500),
        };
        if millis > 300 {
            // A working disk needs less time than this.
            self.awake().into_iter().for_each(|me| self.sync(me));
        }
        self.now += millis;
    }

    fn seconds_pass(&mut self) {
        let seconds = [3, 15, 40, 80, 170][self.draws.below(5)];
        match self.draws.one_in(4) {
            true => (0..seconds).for_each(|_| self.quiet_second()),
            false => self.busy(seconds),
        }
    }

    /// Lets seconds pass while clients send requests.
    pub(crate) fn busy(&mut self, seconds: usize) {
        trace!(self, "{seconds} busy seconds");
        for _ in 0..seconds {
            for _ in 0..self.draws.below(4) {
                self.client_acts();
            }
            self.quiet_second();
            if self.draws.one_in(10) {
                self.check_replies();
            }
        }
    }

    /// Lets a second pass without client requests. Disks sync, members send reports, leaders send
    /// heartbeats, and drivers take turns.
    pub(crate) fn quiet_second(&mut self) {
        for _ in 0..4 {
            if self.failure.is_some() {
                return;
            }
            self.now += 250;
            for me in self.awake() {
                self.turn(me);
                self.sync(me);
                self.report(me);
            }
            self.deliver_all();
            for _ in 0..2 {
                for me in self.leaders() {
                    self.heartbeat(me);
                }
                self.deliver_all();
                self.awake().into_iter().for_each(|me| self.sync(me));
            }
            self.query_if_due();
        }
    }

    pub(crate) fn deliver_all(&mut self) {
        loop {
            let is_quiet = self.under_way.is_empty();
            if !is_quiet {
                let envelope = self.under_way.remove(0);
                self.deliver(envelope);
            }
            if !self.deliver_late_event() && is_quiet {
                return;
            }
        }
    }

    /// Checks invariant 6 for one address, by the lease clock and without messages. This covers the
    /// formats in which the requestor (leasequery/) does not run.
    fn check_replies(&mut self) {
        let number = self.any_number();
        let Some(promise) = self.oracle.newest(number, self.now).cloned() else { return };
        if self.oracle.falsely_asserted || !self.nodes[promise.promised_by].awake(self.now) {
            return;
        }
        // After a pause of the machine, its lease clock is late until the member has caught up.
        let mut newest: Option<((bool, i64), replication_ledger::Binding)> = None;
        for me in self.awake() {
            let Some(shown) = self.shown(me, number) else { continue };
            let age =
                self.nodes[me].promise_time(self.now).lease.millis_since(shown.cltt.log_time());
            // A restart may have taken the promise from its maker. It then ranks like the others.
            let is_maker = me == promise.promised_by
                && device(&shown.client, &shown.hardware) == promise.client;
            let lacks_time = !is_maker && self.lacks_time(me, promise.promised_by);
            if newest.as_ref().is_none_or(|(known, _)| (lacks_time, age) < *known) {
                newest = Some(((lacks_time, age), shown));
            }
        }
        let newest = newest.map(|(_, shown)| shown);
        // A member that has just started may not have applied the entry of its promise again, or
        // the merge of its record.
        let node = &self.nodes[promise.promised_by];
        let merged = replication_ledger::merged_sequence(node.table.globals(), node.id);
        let knows = match promise.proof {
            Proof::Entry { index, .. } => node.applied >= index,
            Proof::Record { sequence, .. } => {
                merged >= sequence
                    || node.journal.last_sequence() >= sequence && !node.has_only_in_log(sequence)
            }
        };
        if knows
            && newest
                .as_ref()
                .is_none_or(|shown| device(&shown.client, &shown.hardware) != promise.client)
        {
            self.fail(format!("the newest reply names another client: {promise:?}\n  {newest:?}"));
        }
    }

    /// True if the machine was off or paused, and the lease clock of this member is therefore
    /// behind that of another.
    fn lacks_time(&self, me: usize, other: usize) -> bool {
        let (node, other) = (&self.nodes[me], &self.nodes[other]);
        let lease = |node: &Node| node.promise_time(self.now).lease;
        let is_behind = lease(other).millis_since(lease(node)) > 1_000;
        // A member of an earlier epoch catches up when it hands over.
        let is_silent = matches!(node.standing.mode, Mode::Silent(_));
        node.was_off(self.now) || (node.lineage == other.lineage || is_silent) && is_behind
    }

    // The end.

    /// Repairs everything. The members must return, merge their journals, have equal ledgers, and
    /// serve.
    pub(crate) fn heal_and_converge(&mut self) {
        trace!(self, "everything is repaired");
        self.healed = true;
        self.mend_all();
        self.under_way.clear();
        for me in 0..self.nodes.len() {
            let failed = self.nodes[me].disk.has_failed;
            self.nodes[me].disk.is_full = false;
            self.nodes[me].disk.hangs_until = 0;
            self.nodes[me].clocks.wake(self.now);
            self.nodes[me].clocks.set_wall(0);
            if failed && self.nodes[me].up {
                self.crash(me, false);
            }
            if !self.nodes[me].up && !self.nodes[me].destroyed {
                self.restart(me);
            }
        }
        let is_replaced = |node: &Node| node.lineage == self.lineages && node.is_replaced();
        let may_go_on = |node: &Node| node.role == Role::Server && !node.is_replaced();
        let is_over = !self.nodes.iter().any(is_replaced) || !self.present().any(may_go_on);
        if !self.can_have_quorum() && is_over {
            return;
        }
        for second in 0..CONVERGE_SECONDS {
            if self.failure.is_some() {
                return;
            }
            let leaderless =
                self.leaders().iter().all(|me| self.nodes[*me].lineage != self.lineages);
            if (leaderless || second % 40 == 39 && !self.is_converged())
                && let Some(me) = self.most_current()
            {
                self.start_election(me);
            }
            if second > 3 {
                self.continue_without_replaced();
            }
            self.rejoin_any();
            for me in self.leaders() {
                self.finish_removal(me);
            }
            self.quiet_second();
            if second > 3 && self.is_converged() {
                self.counts.converged += 1;
                return self.check_service();
            }
        }
        self.fail("the members did not recover after everything was repaired".into());
    }

    /// Continues without replaced members, which do not vote any more. If the others have no
    /// quorum, an operator stops the replaced and removed members, asserts partner-down, and starts
    /// them again to hand over their promises.
    fn continue_without_replaced(&mut self) {
        let nodes = 0..self.nodes.len();
        if self.can_have_quorum() {
            for me in nodes {
                if !self.nodes[me].up && !self.nodes[me].destroyed {
                    self.restart(me);
                }
            }
            return;
        }
        let removed: Vec<usize> = self.most_current().map_or(Vec::new(), |current| {
            let members = &self.nodes[current].table.globals().members;
            members.iter().filter(|(_, m)| m.removed).map(|(id, _)| id.0 as usize - 1).collect()
        });
        let is_replaced_or_removed = |me: &usize| {
            self.nodes[*me].up && (self.nodes[*me].is_replaced() || removed.contains(me))
        };
        let replaced: Vec<usize> = nodes.filter(is_replaced_or_removed).collect();
        for me in &replaced {
            self.crash(*me, false);
        }
        if replaced.is_empty()
            && let Some(survivor) = self.most_current()
            && self.nodes[survivor].role == Role::Server
        {
            self.assert_at(survivor, false);
        }
    }

    fn present(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|member| member.up && member.lineage == self.lineages)
    }

    fn can_have_quorum(&self) -> bool {
        let up = |position: usize| {
            let node = &self.nodes[position];
            node.up && node.lineage == self.lineages && !node.is_replaced()
        };
        let current = self.most_current();
        current.and_then(|me| self.nodes[me].voters()).is_some_and(|voters| voters.is_quorum(up))
    }

    pub(crate) fn most_current(&self) -> Option<usize> {
        let voters = self.present().filter(|member| member.may_lead() && !member.is_replaced());
        voters.max_by_key(|m| (m.last_term(), m.log.len())).map(|member| member.position())
    }

    fn is_converged(&self) -> bool {
        let Some(leader) =
            self.leaders().into_iter().find(|me| self.nodes[*me].lineage == self.lineages)
        else {
            return false;
        };
        let voters = self.nodes[leader].voters().map(|voters| voters.all()).unwrap_or_default();
        let is_any_replaced = self.nodes.iter().any(|member| member.up && member.is_replaced());
        let applied = self.nodes[leader].applied;
        !is_any_replaced
            && voters.iter().all(|id| {
                let member = &self.nodes[id.0 as usize - 1];
                member.destroyed
                    || member.standing.phase == Phase::Serving
                        && member.journal.records_len() == 0
                        && member.applied + 40 >= applied
            })
    }

    /// Checks invariants 4 and 5, and that every promise is kept or shown as a conflict.
    fn check_service(&mut self) {
        let Some(leader) =
            self.leaders().into_iter().find(|me| self.nodes[*me].lineage == self.lineages)
        else {
            return;
        };
        self.settle_down();
        let voters = self.nodes[leader].voters().map(|voters| voters.all()).unwrap_or_default();
        for id in &voters {
            let member = &self.nodes[id.0 as usize - 1];
            let same = member.applied == self.nodes[leader].applied;
            if same
                && let Err(violation) =
                    invariants::converged(&member.table, &self.nodes[leader].table)
            {
                let position = member.position();
                return self.fail(format!("members {leader} and {position}: {violation}"));
            }
        }
        if let Err(violation) = invariants::names_follow_promises(&self.nodes[leader].table) {
            return self.fail(violation.to_string());
        }
        if let Err(violation) = invariants::events_follow_leases(&self.nodes[leader].table) {
            return self.fail(violation.to_string());
        }
        if let Err(violation) = invariants::prefixes_are_apart(&self.nodes[leader].table) {
            return self.fail(violation.to_string());
        }
        if !invariants::addresses_sum(&self.nodes[leader].table) {
            return self.fail("the addresses of a pool do not sum".into());
        }
        let checked =
            self.oracle.nothing_is_hidden(&self.nodes[leader].table, self.now, |promise| {
                let node = &self.nodes[promise.promised_by];
                // A server that was removed while cut off cannot hand over its promises. The others
                // wait until these have expired.
                let present = node.up && !node.destroyed && voters.contains(&node.id);
                // A clock that is set forward between the last contact and the hand-over may hide a
                // conflict (docs/develop/promises.md, "What is not proven").
                let handed_over = node.handed_over && !node.clocks.was_set_forward;
                match promise.proof {
                    Proof::Entry { .. } => promise.lineage == self.lineages || handed_over,
                    Proof::Record { .. } => present || handed_over,
                }
            });
        self.check(checked);
        self.check_history(leader, &voters);
        self.check_lines(leader, &voters);
        self.check_followers(leader);
        for client in 0..self.clients.len() {
            (0..self.positions_len()).for_each(|vpn| self.check_served(client, vpn));
        }
        (0..3).for_each(|_| self.check_any_client());
    }

    fn settle_down(&mut self) {
        for _ in 0..3 {
            self.quiet_second();
        }
    }

    /// Checks that a client can renew its address in a VPN.
    fn check_served(&mut self, client: usize, vpn: usize) {
        self.clients[client].quiet_until = 0;
        let key = self.clients[client].key.clone();
        let serving: Vec<usize> = self
            .awake()
            .into_iter()
            .filter(|me| {
                let node = &self.nodes[*me];
                node.role == Role::Server && node.standing_now(self.now).1.commits()
            })
            .collect();
        let Some(me) = self.draws.pick(&serving).copied() else { return };
        let globals = self.nodes[me].table.globals();
        if replication_ledger::waits_for_unseen(globals) {
            return;
        }
        let held = self.oracle.held_by(&key, vpn, self.now + 5_000);
        // The client renews its newest lease, also if that is about to end.
        let held = held.filter(|_| held == self.oracle.held_by(&key, vpn, self.now));
        let kept_by_ledger = held.is_some_and(|address| {
            let table = &self.nodes[me].table;
            address.is_in_pool(table)
                && address.binding(table).is_some_and(|binding| {
                    device(&binding.client, &binding.hardware) == key
                        && binding.state == replication_ledger::BindingState::Active
                        && replication_ledger::Reserved::of(table, binding.address).is_none()
                        && !replication_ledger::waits_for_unseen_in(globals, binding.address.vpn)
                })
        });
        // A DHCPNAK sends a client to the address that is reserved for it.
        let must_move = self.packets.is_some()
            && match vpn < VPNS_LEN {
                true => self.clients[client].reserved(vpn, &self.nodes[me].table).is_some(),
                false => self.has_reservation6(me, client, vpn),
            };
        let looks_cloned = held.is_some_and(|lease| self.looks_cloned(me, client, lease));
        if !kept_by_ledger || must_move || looks_cloned {
            return;
        }
        let before = self.oracle.promises_in[vpn];
        self.client_requests_in(me, client, vpn);
        self.quiet_second();
        let served = self.oracle.promises_in[vpn] > before;
        if !served {
            self.fail(format!("member {me} does not renew {held:?} of client {client}"));
        }
        let half = i64::from(self.lease_seconds) * 500;
        let now_held = self.oracle.held_by(&key, vpn, self.now + half);
        if served && now_held.is_none() {
            self.fail(format!("client {client} lost {held:?} at member {me}"));
        }
    }
}
