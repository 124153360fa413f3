//! The lease history after a run: every DHCPACK lies in one of its records.

use crate::leased::{Leased, device};
use crate::oracle::{Promise, Proof};
use crate::raft::Message;
use crate::world::World;
use replication_ledger::{
    Command, Holding, LeaseKey, LedgerView, MemberId, ReferenceTable, Timestamp,
};
use std::collections::BTreeSet;

/// The clocks of two members, and the way of a merge into the log, may shift a record by so much.
const TOLERANCE_MILLIS: i64 = 5_000;

fn holdings(table: &ReferenceTable) -> Vec<Holding> {
    let ended = table.events.iter().filter_map(|(_, event)| event.ended_holding());
    let open = table.bindings_from(LeaseKey::FIRST).filter(|it| it.has_open_holding());
    let open = open.map(|it| Holding::of(it, it.until, &table.globals().wall_clock));
    ended.chain(&table.holdings).cloned().chain(open).collect()
}

impl World {
    /// Raises the version, and notes all promises from then on.
    pub(crate) fn begin_history(&mut self) {
        self.healed = true;
        self.raise_version();
        (0..2).for_each(|_| self.quiet_second());
        self.oracle.given = self.raise_version().then(Vec::new);
        self.healed = false;
    }

    /// Notes that a connection has delayed this message. The times of a merge count back from its
    /// entry, so they are late by as much.
    pub(crate) fn note_delay(&mut self, message: &Message, millis: i64) {
        let Message::Proposal(proposal) = message else { return };
        for command in &proposal.commands {
            if let Command::Merge(merge) = command {
                let longest =
                    self.merge_delays.entry(Leased::of_record(&merge.record)).or_default();
                *longest = millis.max(*longest);
            }
        }
    }

    /// Checks the history of the leader. Its times are those of wall clocks, so these must have been
    /// right. After a partner-down, it lacks what only the lost members knew.
    // proves [AV-J2]
    pub(crate) fn check_history(&mut self, leader: usize, voters: &BTreeSet<MemberId>) {
        let is_exact = self.lineages == 0 && self.nodes.iter().all(|node| !node.clocks.was_wrong);
        let Some(given) = self.oracle.given.take().filter(|_| is_exact) else { return };
        let holdings = holdings(&self.nodes[leader].table);
        let is_known = |promise: &Promise| {
            let node = &self.nodes[promise.promised_by];
            // Devices that change ports do it more often than a journal keeps former holdings.
            matches!(promise.proof, Proof::Entry { .. })
                || !node.destroyed && voters.contains(&node.id) && self.ports.is_none()
        };
        let lacking =
            given.iter().filter(|(_, promise)| is_known(promise)).find_map(|(address, promise)| {
                let millis = |moment: Timestamp| moment.millis_since(Timestamp(0));
                let own = holdings.iter().filter(|it| {
                    Leased::of(it.address, it.ipv6.as_deref()) == *address
                        && device(&it.client, &it.hardware) == promise.client
                });
                let times: Vec<_> = own.map(|it| (millis(it.begin), millis(it.end))).collect();
                let delay = self.merge_delays.get(address).copied().unwrap_or(0);
                let has_it = times.iter().any(|(begin, end)| {
                    *begin <= promise.acked_at + TOLERANCE_MILLIS + delay
                        && *end >= promise.requested_at - TOLERANCE_MILLIS
                });
                (!has_it).then(|| format!("no holding of {address} has {promise:?}: {times:?}"))
            });
        self.counts.histories += 1;
        self.check(lacking.map_or(Ok(()), Err));
    }
}
