//! Transfers a lease to a new identity of the device that has it [AV-Q13], or to a new device on the
//! line to which it belongs [AV-Q16].
//!
//! The promise to the replaced identity must be kept, but a binding has no room for a second end,
//! and the globals must stay small. So the binding is only marked. The end goes into one of a fixed
//! number of slots, which keeps the latest end of its leases. That may be too late, never too early.
//!
//! The replaced identities are not stored either. Any other identity with the MAC address of a marked
//! lease counts as one, so a chain of transfers needs no more room than a single transfer. A replaced
//! device has another MAC address, so `former_holders` remembers it.

use super::{Applied, Applying, epoch};
use crate::leases::{line_address, reuse};
use crate::{
    Bind, Binding, BindingEvent, BindingState, Claim, ClientKey, Command, Conflict, Globals,
    HardwareAddress, IdentifyBy4, JournalRecord, Layout, LeaseKey, LedgerTable, LedgerView,
    MemberId, Refusal, Reserved, Successor, Timestamp, stable_hash_64, waits_for_unseen_in,
};

/// The number of slots in [`Globals::transferred`]. It is part of the stored format.
const SLOTS_LEN: u64 = 4096;

fn slot_of(address: LeaseKey) -> u64 {
    stable_hash_64(address.to_bits().to_be_bytes()) % SLOTS_LEN
}

/// Checks whether the client of the claim may take over the lease, and returns its present record.
///
/// # Errors
/// The reason for which a [`Command::Transfer`] would be refused.
pub fn may_transfer<'v>(
    view: &'v impl LedgerView,
    claim: Claim<'_>,
    successor: Successor<'_>,
) -> Result<&'v Binding, Refusal> {
    let globals = view.globals();
    Layout::of(view).admit(claim)?;
    let binding = view.binding(claim.address).ok_or(Refusal::NoSuchBinding)?;
    let is_replacement = !is_same_device(globals, claim, successor, binding);
    match binding.state {
        // Only the owner gives out a free address.
        BindingState::Free => Err(Refusal::NoSuchBinding),
        BindingState::Declined => Err(Refusal::Declined),
        _ if is_replacement && !is_on_its_line(view, successor, binding) => {
            Err(Refusal::HeldByAnother)
        }
        // [AV-Q16] The old device may be renewing at a server that this one cannot reach.
        _ if is_replacement
            && (reuse::lost_server_may_renew(globals)
                || waits_for_unseen_in(globals, claim.address.vpn)) =>
        {
            Err(Refusal::NotYetFree)
        }
        // [AV-W4] Two running clients would take the lease from each other in turn.
        _ if globals.has_open_conflict(claim.address) && binding.client != *claim.client => {
            Err(Refusal::HeldByAnother)
        }
        _ => epoch::may_renew(globals, binding).map(|()| binding),
    }
}

/// Returns the time until which a replaced identity may use the lease, unless that is over.
pub(super) fn earlier_identity_until(
    view: &impl LedgerView,
    address: LeaseKey,
) -> Option<Timestamp> {
    let binding = view.binding(address).filter(|binding| binding.is_transferred())?;
    let latest = view.globals().transferred.get(&slot_of(address))?;
    Some(binding.promised_until().min(*latest)).filter(|until| *until > view.globals().log_time.at)
}

/// Returns the end of the promise to another identity with this MAC address, if both that identity
/// and the client of the binding may be using the lease.
pub(super) fn displaced_until(
    view: &impl LedgerView,
    binding: &Binding,
    hardware: &HardwareAddress,
) -> Option<Timestamp> {
    let is_shared = view.globals().version >= Conflict::OPEN_SINCE
        && matches!(binding.state, BindingState::Active | BindingState::Reset)
        && binding.hardware == *hardware;
    earlier_identity_until(view, binding.address).filter(|_| is_shared)
}

/// True if the record and the binding are one lease before and after a transfer. An isolated server
/// renews the identity that it knows.
pub(super) fn joins(view: &impl LedgerView, record: &JournalRecord, binding: &Binding) -> bool {
    let successor = record.successor();
    is_same_device(view.globals(), record.claim(), successor, binding)
        || is_on_its_line(view, successor, binding)
}

/// True if the record is of the identity before a transfer, whatever the clocks show.
pub(super) fn is_superseded(
    view: &impl LedgerView,
    record: &JournalRecord,
    binding: &Binding,
) -> bool {
    let (globals, claim) = (view.globals(), record.claim());
    let is_shared = || {
        Reserved::of(view, record.address)
            .is_some_and(|it| it.may_be_neighbors(binding, claim, globals))
    };
    // A removed member may hand over a transfer that this ledger lacks. The reservation of one
    // device passes to a new identity without a quorum, unless its MAC address is shared [AV-Q15].
    let may_be_later = globals.members.get(&record.member).is_none_or(|it| it.removed)
        || record.reservation.as_ref().is_some_and(|key| key.names_device() && !is_shared());
    !may_be_later && !claim.continues(binding) && joins(view, record, binding)
}

fn is_same_device(
    globals: &Globals,
    claim: Claim<'_>,
    successor: Successor<'_>,
    held: &Binding,
) -> bool {
    globals.version >= Command::TRANSFER_SINCE
        && claim.is_for(held)
        && successor.device.is_some_and(|device| device.holds(held, &globals.settings))
}

fn is_on_its_line(view: &impl LedgerView, successor: Successor<'_>, held: &Binding) -> bool {
    successor.location.is_some_and(|location| line_address::belongs_to(view, held, location))
}

impl<T: LedgerTable> Applying<'_, T> {
    pub(super) fn transfer(&mut self, sender: MemberId, bind: Bind, base_index: u64) -> Applied {
        let successor = bind.successor();
        if successor.device.is_none() && self.table.globals().version < IdentifyBy4::SINCE {
            return Err(Refusal::HeldByAnother);
        }
        let binding = may_transfer(self.table, bind.claim(), successor)?;
        if binding.client == bind.client {
            return self.promise(sender, bind, BindingEvent::Renew);
        }
        // The old identity has just renewed, or a third one was faster.
        if binding.changed_index > base_index {
            return Err(Refusal::HeldByAnother);
        }
        let replaced = (binding.hardware != bind.hardware).then(|| binding.client.clone());
        let is_replacement = replaced.is_some();
        self.keep_for_earlier_identity(bind.address, binding.promised_until(), replaced);
        self.promise_after(sender, bind, BindingEvent::Renew, is_replacement)
    }

    /// Remembers the promise to a replaced identity, which may be a clone that is still running.
    /// `replaced` is that identity, if it has another MAC address than its successor.
    pub(super) fn keep_for_earlier_identity(
        &mut self,
        address: LeaseKey,
        until: Timestamp,
        replaced: Option<ClientKey>,
    ) {
        let now = self.now;
        if let Some(client) = replaced {
            self.remember_former_holder(address, client, until);
        }
        if until > now {
            self.table.amend(address, |it| it.held_since = it.held_since.with_transfer(true));
            let slots = &mut self.table.globals_mut().transferred;
            if let Some(latest) = slots.get_mut(&slot_of(address)) {
                *latest = until.max(*latest);
            } else {
                slots.retain(|_, latest| *latest > now);
                slots.insert(slot_of(address), until);
            }
        }
    }
}
