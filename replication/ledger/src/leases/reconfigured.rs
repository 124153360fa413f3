//! Finds the keys that another configuration would take from the pools or reservations.

use crate::{Globals, KeyRange, Settings};
use std::collections::BTreeSet;

/// Returns the keys that leave their pool or subnet with the settings `after`, or whose reservation
/// changes. Ranges may overlap. A key of a large IPv6 pool counts if any of its addresses leaves.
pub fn reconfigured_keys(globals: &Globals, after: &Settings) -> Vec<KeyRange> {
    let mut keys = ipv4_keys(&globals.settings, after);
    keys.extend(ipv6_keys(globals, after));
    keys
}

fn ipv4_keys(before: &Settings, after: &Settings) -> Vec<KeyRange> {
    let mut keys = Vec::new();
    for subnet in &before.subnets {
        let whole = subnet.prefix.range().within(subnet.vpn.number());
        match after.subnet_of(whole.first_address()).filter(|it| it.prefix == subnet.prefix) {
            None => keys.push(whole),
            Some(kept) => {
                let staying = KeyRange::union(kept.pool_ranges().collect());
                for pool in subnet.pool_ranges() {
                    keys.extend(
                        pool.without(staying.iter().filter_map(|it| it.intersection(&pool))),
                    );
                }
            }
        }
    }
    let reserved = before.reservations().chain(after.reservations()).map(|(key, _)| key);
    let changed = reserved.filter(|key| {
        let [one, other] = [before, after].map(|it| it.reservation_of(*key).map(|it| &it.key));
        one != other
    });
    keys.extend(changed.map(KeyRange::one));
    keys
}

fn ipv6_keys(globals: &Globals, after: &Settings) -> Vec<KeyRange> {
    let (before, spaces) = (&globals.settings, &globals.spaces);
    let staying: BTreeSet<_> = after.ipv6.pool_ranges().collect();
    let mut keys = Vec::new();
    for (vpn, range, len) in before.ipv6.pool_ranges().filter(|pool| !staying.contains(pool)) {
        let alike = staying.iter().filter(|it| (it.0, it.2) == (vpn, len));
        for part in range.without(alike.map(|it| it.1)) {
            keys.extend(spaces.keys_of_pool(vpn, part, len));
        }
    }
    let [one, other] = [before, after].map(|settings| {
        let reservations = settings.ipv6.reservations();
        let leases = reservations.flat_map(|(subnet, it)| {
            it.leases().map(move |lease| (subnet.vpn.number(), lease, &it.key))
        });
        leases.collect::<BTreeSet<_>>()
    });
    let changed = one.symmetric_difference(&other);
    let changed = changed.filter_map(|(vpn, lease, _)| spaces.key_of(*vpn, *lease));
    keys.extend(changed.map(KeyRange::one));
    keys
}
