//! Reads many bindings in short batches.

use crate::running_member::{RunningMember, View};
use ops_status::capacity::Pool;
use replication_ledger::{Binding, BindingState, LeaseKey, LedgerView, VpnAddress};
use std::ops::RangeInclusive;

/// The most bindings that are read under one lock. No log entry is applied meanwhile.
pub(crate) const SCAN_LEN: usize = 2048;

/// Bindings in each state, in the order of [`BindingState::ALL`].
pub(crate) type StateCounts = [u64; BindingState::ALL.len()];

/// Counts the bindings of a pool. With many bindings this takes long, so tasks that serve callers
/// must not run it themselves.
pub(crate) fn count_states(backend: &RunningMember, pool: &Pool) -> StateCounts {
    let mut states = StateCounts::default();
    for keys in &pool.keys {
        scan(backend, keys.first_address()..=keys.last_address(), |binding, _| {
            let state = BindingState::ALL.iter().position(|state| *state == binding.state);
            // `ALL` has every state.
            states[state.unwrap_or_default()] += u64::from(pool.contains(binding));
        });
    }
    states
}

/// Visits the bindings of these keys in order, and releases the lock between batches.
pub(crate) fn scan(
    backend: &RunningMember,
    keys: RangeInclusive<LeaseKey>,
    mut visit: impl FnMut(&Binding, &View<'_>),
) {
    let mut next = Some(*keys.start());
    while let Some(first) = next {
        next = scan_batch(backend, first..=*keys.end(), &mut visit);
    }
}

/// Visits the first [`SCAN_LEN`] bindings of these keys, and returns the key of the next one.
pub(crate) fn scan_batch(
    backend: &RunningMember,
    keys: RangeInclusive<LeaseKey>,
    mut visit: impl FnMut(&Binding, &View<'_>),
) -> Option<LeaseKey> {
    backend.read(|view| {
        let mut inside =
            view.bindings_from(*keys.start()).take_while(|it| it.address <= *keys.end());
        inside.by_ref().take(SCAN_LEN).for_each(|binding| visit(binding, view));
        inside.next().map(|binding| binding.address)
    })
}

/// Returns the next address. After the last address of a VPN comes the first one of the next VPN.
pub(crate) fn following(address: VpnAddress) -> Option<VpnAddress> {
    address.to_bits().checked_add(1).map(VpnAddress::from_bits)
}

/// Returns the first key after the VPN or the IPv6 space of this one.
pub(crate) fn next_space(key: LeaseKey) -> Option<LeaseKey> {
    following(LeaseKey::new(key.vpn, u32::MAX))
}
