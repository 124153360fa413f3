//! Counts the used and free addresses of every pool.

use crate::running_member::{RunningMember, View};
use ops_config::vpn_text;
use replication_ledger::{
    Binding, BindingState, KeyRange, LeaseKey, LedgerView, MemberId, Prefix, VpnAddress, VpnRange,
};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The most bindings that are read under one lock. No log entry is applied meanwhile.
pub(crate) const SCAN_LEN: usize = 2048;

/// Bindings in each state, in the order of [`BindingState::ALL`].
pub(crate) type StateCounts = [u64; BindingState::ALL.len()];

/// The use of one pool.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PoolUsage {
    /// The name in network.toml of the subnet's VPN. `None` for the global one.
    pub(crate) vpn: Option<String>,
    /// The prefix of its subnet.
    pub(crate) subnet: Prefix,
    /// The name of its subnet.
    pub(crate) name: Option<String>,
    /// The pool.
    pub(crate) pool: VpnRange,
    /// Bindings in each state.
    pub(crate) states: StateCounts,
    /// Addresses that each server can give to new clients.
    pub(crate) free: BTreeMap<MemberId, u64>,
}

/// Counts the addresses of every pool. With many bindings this takes long, so tasks that serve
/// callers must not run it themselves.
pub(crate) fn usage(backend: &RunningMember) -> Vec<PoolUsage> {
    let mut pools = backend.read(|view| {
        let globals = view.globals();
        let servers: Vec<MemberId> =
            globals.servers().filter(|(_, member)| !member.removed).map(|(id, _)| id).collect();
        let mut pools = Vec::new();
        for subnet in &globals.settings.subnets {
            for pool in subnet.pool_ranges() {
                let free = servers.iter().map(|id| (*id, view.free_count(*id, pool))).collect();
                let states = [0; BindingState::ALL.len()];
                let name = subnet.description.name.clone();
                let (vpn, subnet) = (vpn_text(&subnet.vpn), subnet.prefix);
                pools.push(PoolUsage { vpn, subnet, name, pool, states, free });
            }
        }
        pools
    });
    for pool in &mut pools {
        count_states(backend, pool.pool, |_| true, &mut pool.states);
    }
    pools
}

/// Adds the bindings of these keys that `counts` accepts.
pub(crate) fn count_states(
    backend: &RunningMember,
    keys: KeyRange,
    counts: impl Fn(&Binding) -> bool,
    states: &mut StateCounts,
) {
    scan(backend, keys.first_address()..=keys.last_address(), |binding, _| {
        let state = BindingState::ALL.iter().position(|state| *state == binding.state);
        // `ALL` has every state.
        states[state.unwrap_or_default()] += u64::from(counts(binding));
    });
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
