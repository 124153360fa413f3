//! Hand-over: a replaced member gives the newer epoch all promises that may be missing there.

use crate::event::ReplacedReason;
use crate::journal::PromiseTime;
use replication_ledger::{
    Binding, BindingState, Globals, JournalKind, JournalRecord, LeaseKey, LedgerView, MemberId,
    PastTime, RequestedNames, Reserved, Session,
};

/// The state of the newer epoch, as far as the member that hands over needs it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Receiver {
    /// The number of this member's newest record that is merged there. Records that are handed over
    /// get the numbers after it.
    pub merged_sequence: u64,
    /// The log index at which the newer epoch began. Smaller indexes mean the same entries on both
    /// sides.
    pub epoch_index: u64,
    /// The newer epoch lacks no committed entry up to this index.
    pub known_index: u64,
    /// The newer epoch may lack committed promises, or the assertion was false. Then it also needs
    /// all active promises from the member's log, whoever made them.
    pub needs_log: bool,
}

/// Returns [`Receiver::needs_log`] for a member of `their_epoch`, at a receiver of `own_epoch`.
pub fn needs_log_of(their_epoch: u64, own_epoch: u64, receiver: &Globals) -> bool {
    // [AV-E1] A member with the same epoch number has asserted partner-down itself. So it has
    // committed entries that no other member has.
    their_epoch >= own_epoch
        || receiver.assertion.is_some_and(|assertion| {
            // An earlier lossy recovery concerns only the members that it has replaced. The end of
            // any other log was never committed, and would be shown as conflicts.
            let lacks_nothing = assertion.lossy.is_none() && their_epoch + 1 == own_epoch;
            assertion.lacks_entries && !lacks_nothing
        })
}

/// True if this member has asserted partner-down, and has been alone since. No other epoch has its
/// entries then, whatever its number is.
fn went_on_alone(globals: &Globals, me: MemberId) -> bool {
    globals.assertion.is_some_and(|assertion| assertion.survivor == me)
        && globals.members.iter().all(|(id, member)| *id == me || member.removed)
}

/// Returns the records to hand over, in order. `all` is the state after the member's whole log.
/// `journal` are the member's journal records, ascending. The caller must store the whole list
/// before it sends any of it, and must send it unchanged.
pub fn plan_hand_over<'a>(
    all: &'a impl LedgerView,
    journal: impl Iterator<Item = JournalRecord> + 'a,
    me: MemberId,
    session: Session,
    receiver: Receiver,
    now: PromiseTime,
) -> impl Iterator<Item = JournalRecord> + 'a {
    // The receiver has every committed entry up to its known index. An entry of this member that
    // differs from it was never committed, so no client has its promise. A member that has asserted
    // partner-down itself has entries of its own after that.
    let own = all.globals().assertion.map_or(u64::MAX, |assertion| assertion.known_index);
    let known_index = receiver.known_index.min(own);
    let needs_log = receiver.needs_log || went_on_alone(all.globals(), me);
    let standing = all.bindings_from(LeaseKey::FIRST);
    let standing = standing
        .filter(move |binding| needs_log && binding.changed_index > known_index)
        .filter(move |binding| may_be_in_use(binding, now))
        .map(move |binding| record_of(all, binding, me, session, now));
    let unmerged = journal.filter(move |record| record.sequence > receiver.merged_sequence);
    // Promises from the log come first: the journal is newer, and may end them.
    let records = standing.chain(unmerged).zip(receiver.merged_sequence + 1..);
    records.map(move |(record, sequence)| {
        let is_common = record.base_index < receiver.epoch_index;
        let base_index = if is_common { record.base_index } else { 0 };
        JournalRecord { sequence, base_index, ..record }
    })
}

/// Returns the journal of a member that stopped for this reason, as [`plan_hand_over`] needs it.
// [AV-R2] A disk that was set back has used numbers a second time, so a merged number does not show
// that its record is merged. A record that is merged twice changes no lease to another client.
pub fn journal_to_hand_over(
    journal: Vec<JournalRecord>,
    reason: Option<ReplacedReason>,
    receiver: Receiver,
) -> impl Iterator<Item = JournalRecord> {
    let is_set_back =
        matches!(reason, Some(ReplacedReason::OlderDisk | ReplacedReason::RolledBack));
    let shift = if is_set_back { receiver.merged_sequence } else { 0 };
    journal.into_iter().map(move |it| JournalRecord { sequence: it.sequence + shift, ..it })
}

/// True if the client may still use the address.
// [AV-R2] The client of a revoked lease may not have been told, so it is handed over as a promise.
// The revocation is lost with the lineage, like the configuration that has caused it.
fn may_be_in_use(binding: &Binding, now: PromiseTime) -> bool {
    match binding.state {
        BindingState::Active => true,
        BindingState::Reset => binding.until > now.lease,
        _ => false,
    }
}

/// Converts a promise from the log into a journal record.
fn record_of(
    all: &impl LedgerView,
    binding: &Binding,
    member: MemberId,
    session: Session,
    now: PromiseTime,
) -> JournalRecord {
    let reservation = Reserved::of(all, binding.address);
    let is_revoked = binding.state == BindingState::Reset;
    // [AV-T2] The outages of this log are part of the age. So is the lag of the lease clock, if the
    // last entry arrived late. The receiver adds the time for which this machine was off since.
    let clock = &all.globals().wall_clock;
    let off_millis = now.off_millis.saturating_sub(now.contact_off_millis);
    let lag_millis = now.wall.millis_since(now.lease.plus_millis(clock.offset_millis()));
    let lag_millis = lag_millis.saturating_sub_unsigned(off_millis).max(0);
    let running_of = |time: PastTime| {
        now.running_of(time.log_time().plus_millis(-clock.outage_millis_since(time) - lag_millis))
    };
    JournalRecord {
        member,
        session,
        sequence: 0,
        kind: JournalKind::Promise,
        address: binding.address,
        client: binding.client.clone(),
        hardware: binding.hardware,
        until: now.running_of(binding.until),
        cltt: running_of(binding.cltt),
        since: running_of(if is_revoked { binding.cltt } else { binding.state_since }),
        // [AV-T2] The lease has also run while this machine was off since its last contact.
        off_millis: now.contact_off_millis,
        base_index: binding.changed_index,
        reservation: reservation.and_then(|r| r.key_of_holder(binding).cloned()),
        giaddr: binding.giaddr,
        details: binding.details.clone(),
        classes: binding.classes.clone(),
        names: names_of(all, binding),
        later_off_millis: 0,
        first: None,
    }
}

/// Returns the DNS names of a promise that is handed over.
fn names_of(all: &impl LedgerView, binding: &Binding) -> RequestedNames {
    let requested = all.names().get(binding.address).and_then(|entry| entry.requested.as_ref());
    match requested.filter(|requested| requested.client == binding.client) {
        Some(requested) => RequestedNames::Names(Box::new(requested.records.clone())),
        None => RequestedNames::Unsaid,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::BootTime;
    use crate::test_support::{bind, ip};
    use replication_ledger::{Command, ReferenceTable, RunningTime, Timestamp};

    fn record(sequence: u64) -> JournalRecord {
        let Command::Bind(bind) = bind(ip("10.0.0.7")) else { panic!("it is a bind") };
        JournalRecord {
            member: MemberId(2),
            session: Session(1),
            sequence,
            kind: JournalKind::Promise,
            address: bind.address,
            client: bind.client.clone(),
            hardware: bind.hardware,
            until: RunningTime(9),
            cltt: RunningTime(8),
            since: RunningTime(8),
            off_millis: 0,
            later_off_millis: 0,
            first: None,
            base_index: 0,
            reservation: None,
            giaddr: bind.giaddr,
            details: replication_ledger::Details::default(),
            classes: Default::default(),
            names: RequestedNames::Unsaid,
        }
    }

    // proves [AV-R2]
    #[test]
    fn a_disk_that_was_set_back_hands_over_numbers_that_look_merged() {
        let receiver =
            Receiver { merged_sequence: 5, epoch_index: 9, known_index: 9, needs_log: false };
        let now = PromiseTime {
            boot: BootTime(0),
            lease: Timestamp(0),
            wall: Timestamp(0),
            running: RunningTime(0),
            off_millis: 0,
            contact_off_millis: 0,
        };
        let planned = |reason| -> Vec<u64> {
            let journal = journal_to_hand_over(vec![record(3), record(8)], Some(reason), receiver);
            let all = ReferenceTable::default();
            let records = plan_hand_over(&all, journal, MemberId(2), Session(1), receiver, now);
            records.map(|record| record.sequence).collect()
        };
        assert_eq!(planned(ReplacedReason::OlderDisk), [6, 7]);
        assert_eq!(planned(ReplacedReason::RolledBack), [6, 7]);
        assert_eq!(planned(ReplacedReason::Removed), [6]);
    }
}
