//! Checks that affect several IPv6 subnets.

use super::Places;
use crate::value;
use ops_config_file::ConfigValue;
use replication_ledger::{Prefix6, Range6, Settings, Settings6, Subnet6, VpnNumber};
use std::collections::BTreeMap;

/// Reports all conflicts between subnets. `places` has one entry for each of them.
pub(super) fn subnets(settings: &Settings, places: &[Places<'_>]) {
    let all = || settings.ipv6.subnets.iter().zip(places);
    overlaps(
        all().map(|(subnet, places)| (subnet.vpn.number(), subnet.prefix.range(), &places.subnet)),
        "subnets must not overlap",
    );
    links(settings, places);
    let mut relays = BTreeMap::new();
    let mut interface_ids = BTreeMap::new();
    for (subnet, places) in all() {
        let vpn = subnet.vpn.number();
        for (relay, item) in &places.relays {
            let around = settings.ipv6.subnet_of(vpn, *relay);
            let first = *relays.entry((vpn, relay)).or_insert(around.unwrap_or(subnet));
            one_link(subnet, first, &relay.to_string(), item);
        }
        for (id, item) in &places.interface_ids {
            let first = *interface_ids.entry((vpn, id)).or_insert(subnet);
            one_link(subnet, first, &value::identifier_text(id), item);
        }
    }
}

/// Checks that two subnets that the same value selects are on one link.
fn one_link(subnet: &Subnet6, other: &Subnet6, selector: &str, item: &ConfigValue<'_>) {
    if subnet.prefix != other.prefix
        && (subnet.network.is_none() || subnet.network != other.network)
    {
        item.fail(format!(
            "{selector} is also mapped to subnet {}, which is on another link; remove this \
             entry, or put both subnets in the same shared network",
            other.prefix
        ));
    }
}

/// Checks what must be known about a message before one subnet of its link is chosen.
fn links(settings: &Settings, places: &[Places<'_>]) {
    let ipv4 = settings.subnets.iter();
    let mut vpns: BTreeMap<_, _> =
        ipv4.filter_map(|it| Some((it.network.as_ref()?, &it.vpn))).collect();
    let mut first_of = BTreeMap::new();
    for (subnet, places) in settings.ipv6.subnets.iter().zip(places) {
        let Some(network) = &subnet.network else { continue };
        if **vpns.entry(network).or_insert(&subnet.vpn) != subnet.vpn {
            places.subnet.fail(format!(
                "{} is in a different VPN from the rest of shared network {network}; put the \
                 subnets in the same VPN or in separate shared networks",
                subnet.prefix
            ));
        }
        let first: &Subnet6 = first_of.entry(network).or_insert(subnet);
        let (own, other) = (&subnet.clients, &first.clients);
        if own.identify_by != other.identify_by || own.mac_from != other.mac_from {
            places.subnet.fail(format!(
                "{} is on the same link as {}; both subnets must have the same `identify_by` and \
                 `mac_from` settings",
                subnet.prefix, first.prefix
            ));
        }
    }
}

/// Reports each range that overlaps an earlier one. They are sorted by VPN and first address.
pub(super) fn overlaps<'i>(
    ranges: impl Iterator<Item = (VpnNumber, Range6, &'i ConfigValue<'i>)>,
    advice: &str,
) {
    let mut before: Option<(VpnNumber, Range6, &ConfigValue<'_>)> = None;
    for (vpn, range, item) in ranges {
        match before {
            Some((other_vpn, other, place)) if other_vpn == vpn && range.first <= other.last => {
                item.fail(format!("{range} overlaps {other} in {}; {advice}", place.path));
            }
            _ => before = Some((vpn, range, item)),
        }
    }
}

/// Returns the parts of a prefix in which clients of a subnet have their addresses. A subnet that is
/// larger than a /64 may also contain delegated prefixes, so only its address pools count.
pub(super) fn on_link(
    settings: &Settings6,
    vpn: VpnNumber,
    prefix: Prefix6,
) -> impl Iterator<Item = Prefix6> {
    let links = settings.subnets_near(vpn, prefix).iter().flat_map(|subnet| {
        let of_pools = subnet.pools.iter().map(|pool| Prefix6::new(pool.range.first, 64));
        (subnet.prefix.len >= 64).then_some(subnet.prefix).into_iter().chain(of_pools)
    });
    links.filter(move |link| link.overlaps(&prefix))
}
