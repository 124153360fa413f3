//! Requests beyond a rate limit (AV-Q10).
//!
//! The simulation has no token buckets. The seed draws which requests are beyond the rate, so every
//! setting of the limits is covered. The production code decides about each of them.

use crate::leased::Leased;
use crate::members::Node;
use crate::oracle::position_of;
use crate::world::{PROPOSAL_TIMEOUT_MILLIS, World, trace};
use replication_ledger::{Bind, Command, LeaseKey};
use replication_member::{BeyondRate, RepeatFacts, beyond_rate};

impl World {
    /// Draws whether a request is beyond the rate, and decides about it if it is. Returns true if
    /// the request goes on to a gate.
    pub(crate) fn passes_rate(&mut self, me: usize, client: usize, bind: &Bind) -> bool {
        if !self.draws_beyond_rate() {
            return true;
        }
        let (lease, told_seconds) = Leased::told(bind);
        let (now, node, vpn) = (self.now, &self.nodes[me], position_of(lease));
        let is_extending = self.oracle.held_by(&self.clients[client].key, vpn, now) == Some(lease)
            && self.may_extend(client, vpn);
        let facts = || node.repeat_facts(bind.address, now);
        let view = node.journal.view(&node.table);
        match beyond_rate(&view, bind, is_extending, node.promise_time(now).lease, facts) {
            BeyondRate::Repeat { lease_seconds, .. } => {
                let untold = bind.lease_seconds - told_seconds;
                self.repeated(me, client, lease, lease_seconds.saturating_sub(untold));
                false
            }
            BeyondRate::Propose => true,
            BeyondRate::Drop => false,
        }
    }

    pub(crate) fn draws_beyond_rate(&mut self) -> bool {
        !self.healed && self.beyond_rate_one_in.is_some_and(|n| self.draws.one_in(n))
    }

    /// A client renews an address that it has, but not directly after a new start.
    pub(crate) fn may_extend(&self, client: usize, vpn: usize) -> bool {
        self.now - self.clients[client].gave_up_at[vpn] > 2 * PROPOSAL_TIMEOUT_MILLIS
    }

    /// Sends a client a lease that is repeated from memory.
    pub(crate) fn repeated(
        &mut self,
        me: usize,
        client: usize,
        address: Leased,
        lease_seconds: u32,
    ) {
        let node = &self.nodes[me];
        let index =
            address.binding(&node.journal.view(&node.table)).map_or(0, |it| it.changed_index);
        let proof = node.proof_of(index as usize);
        trace!(self, "member {me} repeats a lease");
        self.counts.repeats += 1;
        self.reply(me, client, address, lease_seconds, self.now, proof);
    }

    /// Lets these clients send requests beyond the rate, in every VPN.
    fn rush(&mut self, me: usize, clients: &[usize]) {
        let before = self.beyond_rate_one_in.replace(1);
        for client in clients {
            (0..self.positions_len()).for_each(|vpn| self.client_requests_in(me, *client, vpn));
        }
        self.beyond_rate_one_in = before;
    }

    // proves [AV-Q10]
    /// Clients exceed their rate while their leases wait for the disk. Then the power fails.
    pub(crate) fn rush_before_power_loss(&mut self) -> Option<()> {
        let me = self.any_server()?;
        if !self.draws.one_in(3) {
            self.cut_off(me);
            (0..2).for_each(|_| self.quiet_second());
        }
        let clients = self.some_clients(5);
        self.all_request(me, &clients);
        self.deliver_all();
        self.rush(me, &clients);
        self.crash(me, true);
        self.restart(me);
        self.mend_all();
        let seconds = 10 + self.draws.below(20);
        self.serve_clients(me, seconds);
        Some(())
    }

    // proves [AV-Q10]
    /// Clients release at one server, which may be cut off, and exceed their rate at another.
    pub(crate) fn release_then_rush(&mut self) -> Option<()> {
        let me = self.any_server()?;
        let other = self.server_besides(me)?;
        let clients = self.some_clients(5);
        self.all_request(me, &clients);
        (0..2).for_each(|_| self.quiet_second());
        self.rush(other, &clients);
        if self.draws.one_in(2) {
            self.cut_off(me);
            (0..2).for_each(|_| self.quiet_second());
        }
        clients.iter().for_each(|client| self.client_gives_up(me, *client, false));
        self.now += self.draws.between(1, 20);
        self.rush(other, &clients);
        self.quiet_second();
        self.mend_all();
        let seconds = 10 + self.draws.below(20);
        self.serve_clients(other, seconds);
        Some(())
    }
}

impl Node {
    pub(crate) fn repeat_facts(&self, address: LeaseKey, now: i64) -> RepeatFacts {
        let own = self.proposals.undecided().flat_map(|commands| &commands.0);
        let ends = |command: &Command| command.ended_address() == Some(address);
        RepeatFacts {
            me: self.id,
            mode: self.standing_now(now).1,
            durable_index: self.durable as u64,
            peers: RepeatFacts::peers_of(self.member.peers(), self.boot(now)),
            is_end_pending: own.chain(self.unapplied()).any(ends),
        }
    }
}
