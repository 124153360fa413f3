//! What really happened, in true time: the transactions that servers have recorded, wrong wall
//! clocks, and recoveries that lost data.
//!
//! The oracle has only the promises that clients received. A reply may also name a later
//! transaction whose DHCPACK was lost.

use super::family::last;
use crate::leased::{Leased, device};
use crate::members::{Node, Payload};
use crate::oracle::{CLOCK_ERROR_MILLIS, Proof};
use crate::packets::CIRCUIT_ID;
use replication_ledger::{
    Binding, ClientKey, Command, Details, HardwareAddress, JournalKind, JournalRecord, LeaseKey,
    LedgerView, MemberId, Merged, Outcome, merged_sequence,
};
use std::collections::{BTreeMap, BTreeSet};

/// For so long after it has served, a member may answer as if it still did.
const PHASE_CHANGE_MILLIS: i64 = 1_000;

/// The newest entry of a member that serves is never so old, and no wrong clock errs by less.
const LOG_ERROR_MILLIS: i64 = 30_000;

/// A transaction that is in a committed entry or in a journal.
#[derive(Clone, Copy, Debug)]
pub(super) struct Transaction {
    pub(super) lease: Leased,
    pub(super) client: Option<u8>,
    pub(super) line: Option<u8>,
    /// False for a release or a decline.
    pub(super) is_grant: bool,
    /// The time at which it was written into the leader's log or the journal.
    pub(super) at: i64,
    pub(super) proof: Proof,
    /// The lineage of its entry. `None` for a journal record.
    pub(super) lineage: Option<u64>,
}

#[derive(Default)]
pub(crate) struct Truth {
    transactions: Vec<Transaction>,
    leases: BTreeSet<Leased>,
    /// The leases for which a merge was a conflict.
    conflicts: BTreeSet<Leased>,
    /// The last time at which each member was in a mode that serves clients.
    served_at: BTreeMap<usize, i64>,
    /// The last time at which each member used a wrong wall clock.
    wrong_clocks: BTreeMap<usize, i64>,
    /// The members whose own or whose leader's wall clock was wrong at their last contact. Its
    /// correction looks like an outage.
    miscalibrated: BTreeSet<usize>,
    /// The last time of a wrong wall clock that has entered the log, by an entry or a merge.
    wrong_log_clock: i64,
    /// For each lineage, the time of the last lossy recovery that led to it.
    lossy_recoveries: BTreeMap<u64, i64>,
    /// The members whose disk was reverted.
    reverted: BTreeSet<usize>,
}

impl Truth {
    /// Notes the mode and the wall clock of a member.
    pub(crate) fn note_turn(&mut self, node: &Node, now: i64) {
        if node.standing.mode.serves() {
            self.served_at.insert(node.position(), now);
        }
        let is_wrong = node.clocks.wall_offset.abs() > CLOCK_ERROR_MILLIS;
        if is_wrong || self.miscalibrated.contains(&node.position()) {
            self.wrong_clocks.insert(node.position(), now);
        }
        if node.standing.mode.commits() {
            let log_error = node.table.globals().log_time.wall.0 as i64 - now;
            match is_wrong || log_error.abs() > LOG_ERROR_MILLIS {
                true => self.miscalibrated.insert(node.position()),
                false => self.miscalibrated.remove(&node.position()),
            };
        }
    }

    /// Notes that a leader writes its wall clock into an entry.
    pub(crate) fn note_entry(&mut self, leader: &Node, now: i64) {
        if leader.clocks.wall_offset.abs() > CLOCK_ERROR_MILLIS {
            self.wrong_log_clock = now;
        }
    }

    /// Notes that a member sends journal records.
    pub(crate) fn note_merge(&mut self, node: &Node) {
        let wrong = self.wrong_clocks.get(&node.position()).copied().unwrap_or(0);
        self.wrong_log_clock = self.wrong_log_clock.max(wrong);
    }

    /// Notes a new journal record.
    pub(crate) fn note_record(&mut self, record: &JournalRecord, now: i64) {
        let member = record.member.0 as usize - 1;
        let proof = Proof::Record { member, sequence: record.sequence };
        let sender = (&record.client, &record.hardware, &record.details);
        self.add(record.address, sender, record.kind == JournalKind::Promise, now, proof, None);
    }

    /// Notes the leases that a member reports or hands over without applying them. They may never be committed.
    pub(crate) fn note_unapplied(&mut self, node: &Node) {
        for (index, entry) in (1..).zip(&node.log).skip(node.applied) {
            let Payload::Batch(batch) = &entry.payload else { continue };
            let commands = batch.proposals.iter().flat_map(|proposal| &proposal.commands);
            for bind in commands.filter_map(Command::bind) {
                let sender = (&bind.client, &bind.hardware, &bind.details);
                let proof = node.proof_of(index);
                self.add(bind.address, sender, true, entry.written_at, proof, Some(node.lineage));
            }
        }
    }

    /// Notes a command that `node` has just applied. Its entry was written at the time `at`.
    pub(crate) fn note_command(
        &mut self,
        node: &Node,
        command: &Command,
        outcome: &Outcome,
        at: i64,
    ) {
        let proof = node.proof_of(node.applied);
        let changed = |address| {
            node.table
                .binding(address)
                .filter(|binding| binding.changed_index == node.applied as u64)
        };
        let bind = match command {
            _ if matches!(outcome, Outcome::Refused(_)) => None,
            Command::Merge(merge) if matches!(outcome, Outcome::Merged(Merged::Conflict)) => {
                self.conflicts.insert(Leased::of_record(&merge.record));
                None
            }
            Command::Release { address, .. } | Command::Decline { address, .. } => {
                if let Some(Binding { client, hardware, details, .. }) = changed(*address) {
                    self.add(
                        *address,
                        (client, hardware, details),
                        false,
                        at,
                        proof,
                        Some(node.lineage),
                    );
                }
                None
            }
            Command::ImportLeases(leases) => leases.first().map(|lease| &lease.bind),
            _ => command.bind(),
        };
        if let Some(bind) = bind.filter(|bind| changed(bind.address).is_some()) {
            let sender = (&bind.client, &bind.hardware, &bind.details);
            self.add(bind.address, sender, true, at, proof, Some(node.lineage));
        }
    }

    fn add(
        &mut self,
        address: LeaseKey,
        (client, hardware, details): (&ClientKey, &HardwareAddress, &Details),
        is_grant: bool,
        at: i64,
        proof: Proof,
        lineage: Option<u64>,
    ) {
        let lease = Leased::of(address, details.v6());
        let peer = details.v6().and_then(|lease| lease.path().hops().last());
        let client = match peer {
            Some(hop) => last(&hop.peer_address.octets()),
            None => last(device(client, hardware).octets()),
        };
        let line = details.relay_sub_option(CIRCUIT_ID).and_then(last);
        self.leases.insert(lease);
        self.transactions.push(Transaction { lease, client, line, is_grant, at, proof, lineage });
    }

    /// Notes a partner-down, which begins `lineage`.
    pub(crate) fn note_recovery(&mut self, parent: u64, lineage: u64, is_lossy: bool, now: i64) {
        let at = is_lossy.then_some(now).or(self.lossy_recovery(parent));
        self.lossy_recoveries.extend(at.map(|at| (lineage, at)));
    }

    pub(crate) fn note_reverted_disk(&mut self, member: usize) {
        self.reverted.insert(member);
    }

    pub(super) fn has(&self, lease: Leased) -> bool {
        self.leases.contains(&lease)
    }

    pub(super) fn had_conflict(&self, lease: Leased) -> bool {
        self.conflicts.contains(&lease)
    }

    pub(super) fn of(&self, lease: Leased) -> impl Iterator<Item = &Transaction> {
        self.transactions.iter().rev().filter(move |transaction| transaction.lease == lease)
    }

    /// Returns the transactions of this lease, and of prefixes that overlap it.
    pub(super) fn around(&self, lease: Leased) -> impl Iterator<Item = &Transaction> {
        self.transactions.iter().rev().filter(move |transaction| transaction.lease.overlaps(lease))
    }

    /// Returns the transactions that a record of this lease may describe. A DHCPv6 record has the
    /// newest time and relay data of all leases of its client.
    pub(super) fn of_client(
        &self,
        lease: Leased,
        client: Option<u8>,
    ) -> impl Iterator<Item = &Transaction> {
        self.transactions.iter().rev().filter(move |known| {
            let is_shared = known.lease.ipv6().is_some() && lease.ipv6().is_some();
            known.client == client && (known.lease == lease || is_shared)
        })
    }

    pub(super) fn grants(
        &self,
        lease: Leased,
        client: Option<u8>,
    ) -> impl Iterator<Item = &Transaction> {
        self.of_client(lease, client).filter(|known| known.is_grant)
    }

    /// True if the wall clock of this member, or one in the log, was wrong after this time.
    pub(super) fn was_clock_wrong(&self, member: usize, since: i64) -> bool {
        let own = self.wrong_clocks.get(&member).copied().unwrap_or(0);
        own.max(self.wrong_log_clock) >= since - CLOCK_ERROR_MILLIS
    }

    /// True if a member serves clients, or has just changed its phase and may serve again at once.
    pub(super) fn is_serving(&self, node: &Node, now: i64) -> bool {
        let served_at = self.served_at.get(&node.position()).copied().unwrap_or(0);
        let is_changing = now - served_at <= PHASE_CHANGE_MILLIS && served_at > node.started_at;
        node.standing_now(now).1.serves() || is_changing && !node.standing.mode.serves()
    }

    pub(super) fn lossy_recovery(&self, lineage: u64) -> Option<i64> {
        self.lossy_recoveries.get(&lineage).copied()
    }

    pub(super) fn is_reverted(&self, member: usize) -> bool {
        self.reverted.contains(&member)
    }
}

impl Node {
    /// True if leasequery still shows the leases of this entry, which was not applied at the start.
    fn reports_unapplied(&self, proof: Proof) -> bool {
        let is_pending =
            |entry: &Proof| matches!(entry, Proof::Entry { index, .. } if *index > self.applied);
        self.unapplied_at_start.contains(&proof) && self.unapplied_at_start.iter().any(is_pending)
    }

    /// True if the applied state or the journal has this entry or record.
    pub(super) fn knows(&self, proof: Proof) -> bool {
        match proof {
            Proof::Entry { index, term } => {
                self.applied >= index && self.term_at(index) == Some(term)
                    || self.reports_unapplied(proof)
            }
            Proof::Record { member, sequence } => {
                merged_sequence(self.table.globals(), MemberId(member as u64 + 1)) >= sequence
                    || member == self.position()
                        && self.journal.records_len() > 0
                        && self.journal.last_sequence() >= sequence
                        && !self.has_only_in_log(sequence)
            }
        }
    }
}
