//! Requests beyond a rate limit (AV-Q10).
//!
//! The simulation has no token buckets. The seed draws which requests are beyond the rate, so every
//! setting of the limits is covered. The production code decides about each of them.

use crate::oracle::{VPNS_LEN, position_of};
use crate::world::{PROPOSAL_TIMEOUT_MILLIS, World, trace};
use replication_ledger::{Bind, Command, LedgerView};
use replication_member::{BeyondRate, RepeatFacts, beyond_rate};

impl World {
    /// Draws whether a request is beyond the rate, and decides about it if it is. Returns true if
    /// the request goes on to a gate.
    pub(crate) fn passes_rate(&mut self, me: usize, client: usize, bind: &Bind) -> bool {
        if self.healed || !self.beyond_rate_one_in.is_some_and(|n| self.draws.one_in(n)) {
            return true;
        }
        let (now, node, vpn) = (self.now, &self.nodes[me], position_of(bind.address));
        // A client renews an address that it has, and not directly after a new start.
        let is_extending = self.oracle.held_by(&bind.client, vpn, now) == Some(bind.address)
            && now - self.clients[client].gave_up_at[vpn] > 2 * PROPOSAL_TIMEOUT_MILLIS;
        let facts = || {
            let own = node.proposals.undecided().flat_map(|commands| &commands.0);
            let ends = |command: &Command| command.ended_address() == Some(bind.address);
            RepeatFacts {
                me: node.id,
                mode: node.standing_now(now).1,
                durable_index: node.durable as u64,
                peers: RepeatFacts::peers_of(node.member.peers(), node.boot(now)),
                is_end_pending: own.chain(node.unapplied()).any(ends),
            }
        };
        let view = node.journal.view(&node.table);
        match beyond_rate(&view, bind, is_extending, node.promise_time(now).lease, facts) {
            BeyondRate::Repeat { lease_seconds, .. } => {
                let index = view.binding(bind.address).map_or(0, |binding| binding.changed_index);
                let proof = node.proof_of(index as usize);
                trace!(self, "member {me} repeats a lease");
                self.counts.repeats += 1;
                self.reply(me, client, bind.address, lease_seconds, now, proof);
                false
            }
            BeyondRate::Propose => true,
            BeyondRate::Drop => false,
        }
    }

    /// Lets these clients send requests beyond the rate, in every VPN.
    fn rush(&mut self, me: usize, clients: &[usize]) {
        let before = self.beyond_rate_one_in.replace(1);
        for client in clients {
            (0..VPNS_LEN).for_each(|vpn| self.client_requests_in(me, *client, vpn));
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
