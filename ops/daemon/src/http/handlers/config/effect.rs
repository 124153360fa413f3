//! The effect of a new configuration on the clients with present leases.

use super::effect6;
use crate::running_member::RunningMember;
use crate::scan::SCAN_LEN;
use ops_api::config::{ConfigEffect, PoolEffect};
use ops_config::{vendor_options_change, vpn_text};
use replication_ledger::{
    AddressRange, Binding, BindingState, ConfigPreview, LedgerView, Prefix, Settings, Timestamp,
    VpnNumber, VpnRange,
};
use std::collections::BTreeMap;

/// The subnet and the pool of an address. Reserved addresses may be outside pools.
type PoolPosition = (VpnNumber, Prefix, Option<AddressRange>);

/// Counts the leases that a new configuration ends, by the pools of the present one. With many
/// leases this takes long, so tasks that serve callers must not run it themselves.
pub(crate) fn effect(backend: &RunningMember, after: &Settings, now: Timestamp) -> ConfigEffect {
    let preview = backend.read(|view| ConfigPreview::new(view, after));
    let mut pools = BTreeMap::new();
    each_binding(backend, preview.ended, |settings, binding| {
        if binding.state == BindingState::Active {
            pool(&mut pools, settings, binding).leases_ended += 1;
        }
    });
    for addresses in preview.reserved.chunks(SCAN_LEN) {
        backend.read(|view| {
            let settings = &view.globals().settings;
            let bindings = addresses.iter().filter_map(|address| view.binding(*address));
            let is_refused = |binding: &&Binding| {
                let reservation = after.reservation_of(binding.address);
                binding.state == BindingState::Active
                    && reservation.is_some_and(|known| !known.may_name_holder(binding, after))
            };
            for binding in bindings.filter(is_refused) {
                pool(&mut pools, settings, binding).leases_not_renewed += 1;
            }
        });
    }
    let pools: Vec<PoolEffect> = pools.into_values().collect();
    let pools6 = effect6::pools(backend, preview.ended6, after);
    ConfigEffect {
        leases_ended: pools.iter().chain(&pools6).map(|pool| pool.leases_ended).sum(),
        leases_not_renewed: pools.iter().chain(&pools6).map(|pool| pool.leases_not_renewed).sum(),
        addresses_freed: preview.freed,
        pools,
        pools6,
        prefixes_wait_seconds: effect6::wait_seconds(backend, preview.overlapped6, now),
        vendor_options: backend.read(|view| vendor_options_change(&view.globals().settings, after)),
    }
}

/// Calls `count` with all bindings of these ranges, without holding the lock for long.
pub(super) fn each_binding(
    backend: &RunningMember,
    mut ranges: Vec<VpnRange>,
    mut count: impl FnMut(&Settings, &Binding),
) {
    // The next range is the last one.
    ranges.reverse();
    while !ranges.is_empty() {
        backend.read(|view| {
            visit(view, &mut ranges, |binding| count(&view.globals().settings, binding))
        });
    }
}

/// Calls `count` with the bindings of the last ranges, and removes these ranges. It stops
/// after [`SCAN_LEN`] bindings, and leaves the rest of the range.
fn visit(view: &impl LedgerView, ranges: &mut Vec<VpnRange>, mut count: impl FnMut(&Binding)) {
    let mut visited = 0;
    while visited < SCAN_LEN {
        let Some(range) = ranges.pop() else { return };
        visited += 1;
        let inside = view.bindings_from(range.first_address());
        for binding in inside.take_while(|binding| binding.address <= range.last_address()) {
            if visited >= SCAN_LEN {
                ranges.push(range.part(binding.address.ip, range.last));
                return;
            }
            visited += 1;
            count(binding);
        }
    }
}

/// Returns the counts for the pool of this binding.
fn pool<'a>(
    pools: &'a mut BTreeMap<Option<PoolPosition>, PoolEffect>,
    settings: &Settings,
    binding: &Binding,
) -> &'a mut PoolEffect {
    let subnet = settings.subnet_of(binding.address);
    let pool = subnet.and_then(|subnet| subnet.pool_of(binding.address.ip));
    let place = subnet.map(|subnet| (binding.address.vpn, subnet.prefix, pool));
    pools.entry(place).or_insert_with(|| PoolEffect {
        vpn: subnet.and_then(|subnet| vpn_text(&subnet.vpn)),
        subnet: subnet.map(|subnet| subnet.prefix.to_string()).unwrap_or_default(),
        pool: pool.map(|pool| pool.to_string()),
        leases_ended: 0,
        leases_not_renewed: 0,
    })
}
