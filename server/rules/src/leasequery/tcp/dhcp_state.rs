//! The state of an address as RFC 6926 section 6.2.7 defines it.

use replication_ledger::{Binding, BindingState, MemberId, Ownership};
use server_wire::DhcpState;

/// The state of one address at one time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct AddressState {
    /// The value of option 156.
    pub(crate) dhcp_state: DhcpState,
    /// True if another member made the newest change.
    pub(crate) is_remote: bool,
}

impl AddressState {
    /// Returns the state of the address with this binding. `free` is its state while no client has
    /// it, see [`state_while_free`]. `is_leased` if its lease runs.
    pub(crate) fn from_binding(
        binding: Option<&Binding>,
        free: DhcpState,
        me: MemberId,
        is_leased: bool,
    ) -> AddressState {
        let Some(binding) = binding else {
            return AddressState { dhcp_state: free, is_remote: false };
        };
        // [B-40] This is the closest of the eight states. The quarantine after a decline is
        // ABANDONED.
        let dhcp_state = match binding.state {
            BindingState::Active if is_leased => DhcpState::Active,
            BindingState::Active | BindingState::Expired => DhcpState::Expired,
            BindingState::Released => DhcpState::Released,
            BindingState::Declined => DhcpState::Abandoned,
            BindingState::Reset => DhcpState::Reset,
            BindingState::Free => free,
        };
        // [B-37] An expiry or a reset takes place on all members. It keeps the last transaction, so
        // as remote data it would lose against the outdated lease at the member that granted it.
        let is_common = matches!(binding.state, BindingState::Expired | BindingState::Reset);
        AddressState { dhcp_state, is_remote: binding.promised_by != me && !is_common }
    }
}

/// Returns the state of an address that no client has.
// [B-41] It depends on the member that answers: AVAILABLE at the owner, REMOTE at all others.
pub(crate) fn state_while_free(ownership: Option<Ownership>, me: MemberId) -> DhcpState {
    match ownership {
        Some(Ownership::Owned(owner)) if owner == me => DhcpState::Available,
        Some(Ownership::Owned(_)) => DhcpState::Remote,
        // Any member may give it to its client. Before that, no leasequery answer reports it
        // as leased.
        Some(Ownership::Reserved) => DhcpState::Available,
        // It moves from one owner to another, or never had one.
        Some(Ownership::Disowned { .. }) | None => DhcpState::Transitioning,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::view::contract;

    // proves [B-37] [B-40]
    #[test]
    fn every_state_of_a_binding_has_its_dhcp_state() {
        let check = |state, runs: bool, expected: DhcpState| {
            let binding = Binding { state, promised_by: MemberId(1), ..contract::sample() };
            let found =
                AddressState::from_binding(Some(&binding), DhcpState::Remote, MemberId(1), runs);
            assert_eq!(found.dhcp_state, expected, "{state}");
            assert!(!found.is_remote);
            let other =
                AddressState::from_binding(Some(&binding), found.dhcp_state, MemberId(2), runs);
            let is_common = [BindingState::Expired, BindingState::Reset].contains(&state);
            assert_eq!(other.is_remote, !is_common, "{state}");
        };
        check(BindingState::Active, true, DhcpState::Active);
        check(BindingState::Active, false, DhcpState::Expired);
        check(BindingState::Expired, false, DhcpState::Expired);
        check(BindingState::Released, true, DhcpState::Released);
        check(BindingState::Declined, true, DhcpState::Abandoned);
        check(BindingState::Reset, false, DhcpState::Reset);
        check(BindingState::Free, false, DhcpState::Remote);
        let never = AddressState::from_binding(None, DhcpState::Available, MemberId(1), false);
        assert_eq!(never.dhcp_state, DhcpState::Available);
    }

    // proves [B-41]
    #[test]
    fn free_is_relative_to_who_answers() {
        let check = |ownership, me, expected| {
            assert_eq!(state_while_free(ownership, MemberId(me)), expected)
        };
        check(Some(Ownership::Owned(MemberId(1))), 1, DhcpState::Available);
        check(Some(Ownership::Owned(MemberId(1))), 2, DhcpState::Remote);
        check(Some(Ownership::Reserved), 2, DhcpState::Available);
        let disowned = Ownership::Disowned { last: Some(MemberId(1)), index: 7 };
        check(Some(disowned), 1, DhcpState::Transitioning);
        check(None, 1, DhcpState::Transitioning);
    }
}
