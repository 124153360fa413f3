//! Runs in which nothing happens only once: every DHCPv6 message reaches each server with its own
//! delay, clients move between lines and restart in loops, and operators repeat their steps.

use crate::ipv6::packets::Sent;
use crate::leased::{Leased, device};
use crate::oracle::{ADDRESSES_LEN, CLOCK_ERROR_MILLIS, Proof, address_of};
use crate::world::{World, trace};
use replication_ledger::{BindingState, LedgerView, MemberId, Role, Version};
use std::collections::{BTreeMap, BTreeSet};

/// The longest way of a message from its relay agent to a server.
const DELAY_MILLIS_MAX: i64 = 1_500;
/// Changes a client's circuit to one that no other client has at first, and back.
const OTHER_LINE: u8 = 0x80;
const CIRCUIT_ID: u8 = 1;

#[derive(Default)]
pub(crate) struct Churn {
    /// Copies of messages, each with the time of its arrival and the position of its server.
    copies: Vec<(i64, usize, Sent)>,
    /// When each client moved last.
    moved_at: BTreeMap<usize, i64>,
}

impl World {
    /// Sends a message that one server has got to all others, and sometimes to that one again.
    pub(crate) fn copy_to_servers(&mut self, first: usize, sent: &Sent) {
        if self.churn.is_none() || self.healed {
            return;
        }
        for me in 0..self.nodes.len() {
            if self.nodes[me].role == Role::Server && (me != first || self.draws.one_in(4)) {
                let due = self.now + self.draws.between(0, DELAY_MILLIS_MAX);
                self.churn.iter_mut().for_each(|churn| churn.copies.push((due, me, sent.clone())));
            }
        }
    }

    /// Delivers the copies that are due. One that has missed its time by far is lost.
    pub(crate) fn deliver_copies(&mut self) {
        let (now, Some(churn)) = (self.now, &mut self.churn) else { return };
        let due: Vec<_> = churn.copies.extract_if(.., |(due, ..)| *due <= now).collect();
        for (_, me, sent) in due.into_iter().filter(|(due, ..)| now - due < DELAY_MILLIS_MAX) {
            if self.nodes[me].awake(now) {
                let (standing, mode) = self.nodes[me].standing_now(now);
                if mode.serves() {
                    self.counts.copies += 1;
                    self.exchange6(me, standing.number, sent);
                }
            }
        }
    }

    /// Lets a client move or restart in a loop, or an operator do something twice.
    pub(crate) fn stir(&mut self) {
        let (client, Some(me)) = (self.draws.below(self.clients.len()), self.any_server()) else {
            return;
        };
        match self.draws.below(12) {
            0..=4 => self.move_client(client),
            5..=9 => (0..5).for_each(|_| self.restart_client(me, client)),
            10 => (0..2).for_each(|_| {
                let variant = self.draws.below(5);
                self.configure(me, variant);
                self.deliver_all();
            }),
            _ => (0..2).for_each(|_| self.disturb()),
        }
    }

    /// Moves a client to another line, if the run has churn.
    pub(crate) fn move_any_client(&mut self) {
        let client = self.draws.below(self.clients.len());
        self.move_client(client);
    }

    fn move_client(&mut self, client: usize) {
        let Some(churn) = &mut self.churn else { return };
        churn.moved_at.insert(client, self.now);
        self.clients[client].circuit ^= OTHER_LINE;
        trace!(self, "client {client} moves to another line");
    }

    fn restart_client(&mut self, me: usize, client: usize) {
        if self.nodes[me].awake(self.now) {
            self.client_gives_up(me, client, false);
            self.now += 20;
            self.clients[client].quiet_until = 0;
            self.client_requests_in(me, client, self.busy_vpn);
            self.plain_steps(10);
        }
    }

    /// True if both the identity and the line of a router have changed since its last message.
    // [AV-S2] The server must then take it for another router with a cloned DUID.
    pub(crate) fn looks_cloned(&self, me: usize, client: usize, lease: Leased) -> bool {
        let (Leased::V6(prefix), Some(_)) = (lease, &self.packets) else { return false };
        let both = self.bind6(me, client, prefix, 0).zip(lease.binding(&self.nodes[me].table));
        both.is_some_and(|(bind, binding)| {
            let line = [self.clients[client].circuit];
            // The third octet of a key is the kind of its identity.
            let is_renamed = bind.client.octets().get(2) != binding.client.octets().get(2);
            is_renamed && binding.relay_sub_option(CIRCUIT_ID) != Some(&line)
        })
    }

    /// Checks that a leasequery names the present line of each lease that was promised there.
    // proves [AV-T2]
    pub(crate) fn check_lines(&mut self, leader: usize, voters: &BTreeSet<MemberId>) {
        let table = &self.nodes[leader].table;
        let is_exact = self.lineages == 0
            && table.globals().version >= Version(8)
            && self.nodes.iter().all(|node| !node.clocks.was_wrong);
        let Some(churn) = self.churn.as_ref().filter(|_| is_exact) else { return };
        let mut wrong = None;
        for number in 0..ADDRESSES_LEN {
            let lease = address_of(number);
            // A DHCPv4 renewal by unicast, and an IPv6 promise without a message, name no line.
            let names_line = matches!(lease, Leased::V6(_)) == self.packets.is_some();
            let promise = self.oracle.newest(number, self.now).filter(|_| names_line);
            let Some((promise, binding)) = promise.zip(lease.binding(table)) else { continue };
            let client = self.clients.iter().position(|it| it.key == promise.client);
            let Some(client) = client else { continue };
            let maker = &self.nodes[promise.promised_by];
            let is_known = matches!(promise.proof, Proof::Entry { .. })
                || !maker.destroyed && voters.contains(&maker.id);
            let late = CLOCK_ERROR_MILLIS + self.merge_delays.get(&lease).copied().unwrap_or(0);
            let moved_at = churn.moved_at.get(&client).copied();
            if is_known
                && moved_at.is_some_and(|at| at + late < promise.requested_at)
                && binding.state == BindingState::Active
                && device(&binding.client, &binding.hardware) == promise.client
            {
                self.counts.lines += 1;
                let line = [self.clients[client].circuit];
                if binding.relay_sub_option(CIRCUIT_ID) != Some(&line) {
                    wrong = Some(format!("{lease} is reported on its old line: {binding:?}"));
                }
            }
        }
        self.check(wrong.map_or(Ok(()), Err));
    }
}
