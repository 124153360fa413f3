//! Lets a device with a new client identifier, DUID or IAID take over its own lease [AV-Q13].
//!
//! The device gets the same address or prefix again. A new one would keep the old one from everybody
//! until it expires, so a device that restarts in a loop would drain the pool.

use crate::context::DecisionContext;
use replication_ledger::{Binding, Claim, LedgerView, Successor, may_transfer};

/// Returns the record of the claimed lease if this member may transfer it now.
pub(crate) fn transferable<'a, V: LedgerView>(
    claim: Claim<'_>,
    successor: Successor<'_>,
    context: &DecisionContext<'a, V>,
) -> Option<&'a Binding> {
    let binding = may_transfer(context.view, claim, successor).ok()?;
    (context.mode.commits() && binding.client != *claim.client).then_some(binding)
}
