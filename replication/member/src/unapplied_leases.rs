//! The leases in log entries that a member cannot apply after a restart.
//!
//! The commit index reaches the disk only with the next write. A server may therefore acknowledge a
//! lease, lose power, and no longer know that the entry was committed. Without a quorum it cannot
//! find out. Leasequery reports these leases [AV-I6]. Nothing else may use them, because some may
//! never have been granted.

use crate::journal::Key;
use crate::journal::index::AddressIndex;
use replication_ledger::{
    Batch, Bind, Binding, BindingState, Command, HeldSince, LeaseKey, LedgerView, MemberId,
    PastTime, Timestamp, may_promise,
};
use std::collections::BTreeMap;

/// The bindings that would result from the unapplied end of the log at the start.
#[derive(Clone, Debug, Default)]
pub struct UnappliedLeases {
    /// Each with the wall time of its entry.
    bindings: BTreeMap<LeaseKey, (Binding, Timestamp)>,
    by_key: AddressIndex,
    /// The index of the last entry with a lease.
    last_index: u64,
}

impl UnappliedLeases {
    /// Adds the leases of the entry with this index. Entries must be added in order.
    pub fn add(&mut self, applied: &impl LedgerView, index: u64, batch: &Batch) {
        for proposal in &batch.proposals {
            // This member has decided its own promises on no later state than `applied`.
            let is_valid = |command: &&Command| match command {
                Command::Bind(bind) => may_promise(applied, proposal.member, bind.claim()).is_ok(),
                _ => true,
            };
            for bind in proposal.commands.iter().filter(is_valid).filter_map(Command::bind) {
                let known = self.get(bind.address).or(applied.binding(bind.address));
                let binding = bound_by(known, bind, proposal.member, batch.log_time.at);
                Key::of(&binding).for_each(|key| self.by_key.insert(key.hashed(), bind.address));
                self.bindings.insert(bind.address, (binding, batch.log_time.wall));
                self.last_index = index;
            }
        }
    }

    /// True until the member has applied these entries, or those that have replaced them.
    pub(crate) fn are_pending(&self, applied: &impl LedgerView) -> bool {
        applied.globals().applied_index < self.last_index
    }

    pub(crate) fn get(&self, address: LeaseKey) -> Option<&Binding> {
        self.bindings.get(&address).map(|(binding, _)| binding)
    }

    /// The cluster's wall time at which the lease of an address was proposed.
    pub(crate) fn recorded_at(&self, address: LeaseKey) -> Option<Timestamp> {
        self.bindings.get(&address).map(|(_, wall)| *wall)
    }

    /// Returns the bindings from `first` on, ascending by address.
    pub(crate) fn bindings_from(&self, first: LeaseKey) -> impl Iterator<Item = &Binding> {
        self.bindings.range(first..).map(|(_, (binding, _))| binding)
    }

    /// Returns the addresses that may have this key, ascending from `first`.
    pub(crate) fn addresses_by(
        &self,
        key: Key<'_>,
        first: LeaseKey,
    ) -> impl Iterator<Item = LeaseKey> + use<'_> {
        self.by_key.range(key.hashed(), first)
    }
}

/// Returns the binding after a promise at the log time `at`. `known` is the binding before it.
fn bound_by(known: Option<&Binding>, bind: &Bind, member: MemberId, at: Timestamp) -> Binding {
    let renewed =
        known.filter(|known| known.state == BindingState::Active && bind.claim().continues(known));
    let until = at.lease_end(bind.lease_seconds);
    Binding {
        address: bind.address,
        state: BindingState::Active,
        client: bind.client.clone(),
        hardware: bind.hardware,
        state_since: renewed.map_or(PastTime::at(at), |known| known.state_since),
        held_since: renewed.map_or(HeldSince::at(at), |known| known.held_since),
        until: renewed.map_or(until, |known| known.until.max(until)),
        cltt: PastTime::at(at),
        end_index: known.map_or(0, |known| known.end_index),
        changed_index: known.map_or(0, |known| known.changed_index),
        promised_by: member,
        giaddr: renewed
            .filter(|_| bind.giaddr.is_unspecified())
            .map_or(bind.giaddr, |known| known.giaddr),
        details: bind.details.clone().or(renewed.map(|known| &known.details)),
        classes: bind.classes.clone(),
    }
}
