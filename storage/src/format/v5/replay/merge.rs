//! The rules by which format 5 merged journal records.

use super::Ledger;
use super::leases::inherit;
use crate::format::v5::bytes::Frozen;
use crate::format::v5::bytes::records::{JournalKind, JournalRecord};
use replication_ledger::BindingState::{Active, Declined, Released};
use replication_ledger::{
    Binding, CONFLICTS_LEN_MAX, CommittedBinding, Conflict, HeldSince, Ownership, PastTime,
    RequestedNames, ReservationKey, Session,
};
use std::collections::BTreeSet;

/// The relation between a journal record and the committed state of its address.
#[derive(PartialEq, Eq)]
enum Meeting {
    /// The record's client has the address, had it last, or declined it.
    Own,
    /// The member was permitted to promise the address.
    Free,
    /// Another client or server has the address, but the record's promise is over.
    Over,
    /// Another client or server has the address.
    Foreign,
}

impl Ledger {
    /// Merges the journal of one member. Returns the number of records that the log did not have.
    ///
    /// # Errors
    /// The number of a record whose predecessor is neither in the journal nor merged.
    pub(in crate::format::v5) fn merge_journal(
        &mut self,
        mut journal: Vec<JournalRecord>,
    ) -> Result<u64, u64> {
        // A promise would change the binding, and then its own release would no longer fit.
        let mut ended = BTreeSet::new();
        for record in journal.iter_mut().rev() {
            let lease = (record.address, record.client.clone());
            match record.kind {
                JournalKind::Promise => record.given_up = ended.contains(&lease),
                JournalKind::Release | JournalKind::Decline => _ = ended.insert(lease),
            }
        }
        journal.into_iter().map(|record| self.merge(record).map(u64::from)).sum()
    }

    /// Returns false if the record was merged before. The error is that of `merge_journal`.
    pub(super) fn merge(&mut self, record: JournalRecord) -> Result<bool, u64> {
        let member = self.globals.members.get_mut(&record.member).ok_or(record.sequence)?;
        match record.sequence.saturating_sub(member.merged_sequence) {
            0 => return Ok(false),
            1 => member.merged_sequence = record.sequence,
            _ => return Err(record.sequence),
        }
        let binding = Binding {
            address: record.address,
            state: Active,
            client: record.client,
            hardware: record.hardware.today(),
            state_since: PastTime::at(self.stamp.latest),
            held_since: HeldSince::at(record.cltt),
            until: record.until,
            cltt: PastTime::at(record.cltt),
            end_index: 0,
            changed_index: self.index(),
            promised_by: record.member,
            giaddr: record.giaddr,
            details: record.details.today(),
            classes: record.classes,
        };
        let meeting = self.meeting(&binding, record.reservation.today().as_ref());
        match (record.kind, meeting) {
            (JournalKind::Promise, _) if record.given_up => {}
            (JournalKind::Promise, Meeting::Over) => {}
            (JournalKind::Promise, Meeting::Own) => self.merge_into_own(binding, record.names),
            (JournalKind::Promise, Meeting::Free) => self.put_promised(binding, record.names),
            (JournalKind::Promise, Meeting::Foreign) => {
                self.keep_conflict(binding, record.session, record.sequence);
            }
            (kind, meeting) => self.merge_end(binding, kind, record.base_index, meeting),
        }
        Ok(true)
    }

    fn meeting(&self, merged: &Binding, key: Option<&ReservationKey>) -> Meeting {
        let is_over = merged.until <= self.stamp.earliest;
        let lost = if is_over { Meeting::Over } else { Meeting::Foreign };
        if let Some(binding) = self.taken(merged.address) {
            // After a lossy recovery, only declines and promises of the new epoch stand.
            let gives_way = self.lossy_wait().is_some_and(|(since, _)| {
                binding.state != Declined
                    && !(binding.state == Active && binding.cltt.log_time() > since)
            });
            return match self.is_holder(binding, &merged.client, key) {
                true => Meeting::Own,
                false if gives_way && !is_over => Meeting::Free,
                false => lost,
            };
        }
        let was_permitted = match self.globals.ownership.of(merged.address) {
            Some(Ownership::Owned(owner)) => owner == merged.promised_by,
            Some(Ownership::Disowned { last, .. }) => last.is_none_or(|m| m == merged.promised_by),
            Some(Ownership::Reserved) => self.is_reserved_for(merged.address, key),
            None => false,
        };
        if was_permitted || self.lossy_wait().is_some() { Meeting::Free } else { lost }
    }

    /// The later end counts, and the details of the newer transaction.
    fn merge_into_own(&mut self, mut merged: Binding, names: RequestedNames) {
        let Some(known) = self.bindings.get_mut(&merged.address) else { return };
        merged.until = merged.until.max(known.until);
        if merged.cltt > known.cltt {
            inherit(&mut merged, known);
            return self.put_promised(merged, names);
        }
        (known.until, known.changed_index) = (merged.until, merged.changed_index);
        if known.state.is_ended() {
            (known.state, known.state_since) = (Active, merged.state_since);
        }
    }

    fn put_promised(&mut self, merged: Binding, names: RequestedNames) {
        self.request_names(merged.address, &merged.client, names);
        self.put(merged);
    }

    /// A release or decline ends only the promise that its member knew.
    fn merge_end(
        &mut self,
        mut merged: Binding,
        kind: JournalKind,
        base_index: u64,
        meeting: Meeting,
    ) {
        let address = merged.address;
        if self.bindings.get(&address).map_or(0, |known| known.changed_index) != base_index {
            return;
        }
        match self.taken(address) {
            Some(known) if known.state == Active && known.client == merged.client => {
                inherit(&mut merged, known);
            }
            None if meeting == Meeting::Free => {}
            _ => return,
        }
        self.put(merged);
        self.end(address, if kind == JournalKind::Decline { Declined } else { Released });
    }

    fn keep_conflict(&mut self, merged: Binding, session: Session, sequence: u64) {
        let committed = self.bindings.get(&merged.address).map(|known| CommittedBinding {
            client: known.client.clone(),
            hardware: known.hardware,
            state: known.state,
            until: known.until,
            promised_by: known.promised_by,
        });
        let Binding { address, client, hardware, until, cltt, promised_by: member, .. } = merged;
        let (at, index) = (self.stamp.latest, self.index());
        let events = &mut self.globals.conflict_events;
        if events.len() >= CONFLICTS_LEN_MAX {
            events.pop_front();
        }
        events.push_back(Conflict {
            at,
            index,
            address,
            member,
            session,
            sequence,
            client,
            hardware,
            until,
            cltt,
            committed,
            ipv6: None,
            is_of_transfer: false,
        });
        self.globals.conflicts = self.globals.conflicts.saturating_add(1);
    }
}
