//! Records that a client was told to stop using its lease, so that leasequeries stop reporting it.

use crate::context::DecisionContext;
use replication_ledger::{Binding, BindingState, Command, LeaseKey, LedgerView};

/// A running lease that a reply takes from its client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Revocation {
    address: LeaseKey,
    base_index: u64,
}

impl Revocation {
    /// Returns `None` if the lease does not run, or the cluster cannot record its end now.
    pub(crate) fn of<V: LedgerView>(
        binding: &Binding,
        context: &DecisionContext<'_, V>,
    ) -> Option<Revocation> {
        let is_possible = binding.state == BindingState::Active
            && context.mode.commits()
            && context.globals().version >= Command::REVOKE_SINCE;
        let Binding { address, changed_index: base_index, .. } = *binding;
        is_possible.then_some(Revocation { address, base_index })
    }

    /// Returns the command. It must follow the message's promises, and no reply depends on it.
    pub fn command(self) -> Command {
        Command::Revoke { address: self.address, base_index: self.base_index }
    }
}
