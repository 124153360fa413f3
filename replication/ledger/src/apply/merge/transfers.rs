//! Merges the promise of an isolated server to an identity that a transfer has displaced [AV-Q13].
//!
//! The record is treated as the client's messages would have been with a quorum. A renewal after
//! the transfer is a conflict, and a new request transfers the lease back. Where the order is not
//! certain, the new identity stays and nothing is shown: a running client soon renews again.

use super::Arrived;
use super::holdings::TOLERANCE_MILLIS;
use crate::apply::{Applying, transfer};
use crate::{Binding, BindingState, Conflict, LedgerTable, LedgerView, Timestamp};

/// What a journal record proves about a displaced identity.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EarlierIdentity {
    /// Nothing: its device may have changed the identity since.
    MayBeGone,
    /// It kept renewing after the transfer, so it runs beside the new identity.
    StillRuns,
    /// It requested the lease anew, and was heard later than the new identity.
    IsBack,
}

impl EarlierIdentity {
    /// Returns `None` unless the binding was transferred away from the record's client.
    pub(super) fn of(
        view: &impl LedgerView,
        arrived: &Arrived,
        binding: &Binding,
    ) -> Option<EarlierIdentity> {
        if !transfer::is_superseded(view, &arrived.record, binding) {
            return None;
        }
        let (globals, clock) = (view.globals(), &view.globals().wall_clock);
        let is_after = |wall: Timestamp| {
            arrived.span.is_some_and(|span| span.last > wall.plus_millis(TOLERANCE_MILLIS))
        };
        let counts = globals.version >= Conflict::OPEN_SINCE
            && binding.state != BindingState::Declined
            && !globals.has_open_conflict(binding.address);
        let has_restarted = arrived.record.first.and_then(|first| first.has_restarted);
        Some(match has_restarted.filter(|_| counts) {
            Some(false) if is_after(binding.held_since.wall(clock)) => EarlierIdentity::StillRuns,
            Some(true)
                if is_after(clock.recorded_time_of(binding.cltt)) && arrived.is_newer(binding) =>
            {
                EarlierIdentity::IsBack
            }
            _ => EarlierIdentity::MayBeGone,
        })
    }
}

impl<T: LedgerTable> Applying<'_, T> {
    /// Keeps the promise to the identity that the merge displaces, and shows a conflict if it runs.
    pub(super) fn merge_identities(&mut self, arrived: &Arrived) {
        let address = arrived.record.address;
        let Some(known) = self.table.binding(address) else { return };
        let Some(identity) = EarlierIdentity::of(&*self.table, arrived, known) else { return };
        let committed_until = known.promised_until();
        let is_other_device = known.hardware != arrived.record.hardware;
        if identity == EarlierIdentity::IsBack {
            let replaced = is_other_device.then(|| known.client.clone());
            return self.keep_for_earlier_identity(address, committed_until, replaced);
        }
        let replaced = is_other_device.then(|| arrived.record.client.clone());
        self.keep_for_earlier_identity(address, arrived.until, replaced);
        let both_run = committed_until.min(arrived.until) > self.now && !arrived.is_over;
        if identity == EarlierIdentity::StillRuns && both_run {
            self.keep_conflict(arrived, true);
        } else if self.table.globals().has_open_conflict(address) {
            self.open_conflict(address, arrived.until);
        }
    }
}
