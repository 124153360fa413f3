//! Decides whether a refused renewal is reported as a conflict [AV-W4].

use crate::context::DecisionContext;
use crate::limits::DELAYED_RENEWAL_MILLIS;
use replication_ledger::{Binding, Claim, Displacement, HardwareAddress, LedgerView, new_conflict};

/// Returns the cause of the conflict that this member should report for a client that renews or
/// rebinds. `is_at_place` checks that the message comes from where the lease is used.
pub(crate) fn to_report<V: LedgerView>(
    claim: Claim<'_>,
    hardware: &HardwareAddress,
    context: &DecisionContext<'_, V>,
    is_at_place: impl FnOnce(&Binding) -> bool,
) -> Option<Displacement> {
    let cause = new_conflict(context.view, claim, hardware).filter(|_| context.mode.commits())?;
    let lease = context.view.binding(claim.address)?;
    let may_be_delayed = (lease.held_since.in_log())
        .is_some_and(|transfer| context.now < transfer.plus_millis(DELAYED_RENEWAL_MILLIS));
    let is_reported = match cause {
        Displacement::Resumption => true,
        // [AV-Q13] A forged MAC address on another line must not suspend the transfers of a device.
        Displacement::Transfer { .. } => !may_be_delayed && is_at_place(lease),
        // [AV-Q16] The device may have moved, so its line proves nothing.
        Displacement::Replacement { .. } => !may_be_delayed,
    };
    is_reported.then_some(cause)
}
