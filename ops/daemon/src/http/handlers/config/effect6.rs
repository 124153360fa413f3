//! The effect of a new configuration on IPv6 leases.

use super::effect::each_binding;
use crate::running_member::RunningMember;
use crate::scan::SCAN_LEN;
use ops_api::config::PoolEffect;
use ops_config::vpn_text;
use replication_ledger::{
    Binding, BindingState, Details6, KeyRange, LedgerView, Prefix6, Range6, Reserved, Settings,
    Settings6, Timestamp, VpnNumber,
};
use std::collections::BTreeMap;

/// The counts by VPN, by subnet or prefix pool, and by pool. Reservations may be outside pools.
type Counts = BTreeMap<(VpnNumber, Prefix6, Option<Range6>), PoolEffect>;

/// Counts the leases that end or are not renewed, by the pools of the present configuration.
pub(super) fn pools(
    backend: &RunningMember,
    ended: Vec<KeyRange>,
    after: &Settings,
) -> Vec<PoolEffect> {
    let mut counts = Counts::new();
    each_binding(backend, ended, |settings, binding| {
        if let Some(lease) = active(binding) {
            pool(&mut counts, &settings.ipv6, lease).leases_ended += 1;
        }
    });
    for portion in Vec::from_iter(after.ipv6.reservations()).chunks(SCAN_LEN) {
        backend.read(|view| {
            for (subnet, reservation) in portion {
                let bindings =
                    reservation.leases().filter_map(|it| view.binding6(subnet.vpn.number(), it));
                // A lease whose reservation changes is counted above.
                let refused = bindings.filter(|binding| {
                    Reserved::of(view, binding.address).is_none()
                        && !Reserved::Reservation6(reservation).fits_holder(binding, after)
                });
                for lease in refused.filter_map(active) {
                    pool(&mut counts, &view.globals().settings.ipv6, lease).leases_not_renewed += 1;
                }
            }
        });
    }
    counts.into_values().collect()
}

/// Returns the time until the last lease expires that overlaps a new prefix [AV-S3].
pub(super) fn wait_seconds(
    backend: &RunningMember,
    overlapped: Vec<KeyRange>,
    now: Timestamp,
) -> Option<u32> {
    let mut last = None;
    each_binding(backend, overlapped, |_, binding| {
        // The change ends the hold of an expired or released prefix.
        if !matches!(
            binding.state,
            BindingState::Free | BindingState::Expired | BindingState::Released
        ) {
            last = last.max(Some(binding.until));
        }
    });
    let last = last?;
    Some(backend.read(|view| view.globals().log_time.to_wall(last)).seconds_since(now))
}

fn active(binding: &Binding) -> Option<&Details6> {
    binding.ipv6().filter(|_| binding.state == BindingState::Active)
}

fn pool<'a>(counts: &'a mut Counts, settings: &Settings6, lease: &Details6) -> &'a mut PoolEffect {
    let (vpn, prefix) = (lease.vpn(), lease.prefix);
    let delegating = settings.prefix_pool_of(vpn, prefix);
    let subnet =
        settings.subnet_of(vpn, if prefix.is_address() { prefix.address } else { lease.link() });
    let (around, range) = match (delegating, subnet) {
        (Some(pool), _) => (pool.prefix, Some(pool.prefix.range())),
        (None, Some(subnet)) => (subnet.prefix, subnet.pool_of(prefix.address).map(|it| it.range)),
        (None, None) => (prefix, None),
    };
    counts.entry((vpn, around, range)).or_insert_with(|| PoolEffect {
        vpn: settings.vpn(vpn).and_then(vpn_text),
        subnet: around.to_string(),
        pool: delegating.map(|pool| pool.name.clone()).or(range.map(|range| range.to_string())),
        leases_ended: 0,
        leases_not_renewed: 0,
    })
}
