//! Checks that affect several IPv6 subnets.

use super::Places;
use crate::network::outline::{self, Outline};
use crate::value;
use replication_ledger::{IdentifyBy, Prefix6, Range6, Settings, Settings6, Subnet6};
use std::collections::{BTreeMap, BTreeSet};

/// Reports all conflicts between subnets. `places` has one entry for each of them.
pub(super) fn subnets(settings: &Settings, places: &[Places<'_>]) {
    let all = settings.ipv6.subnets.iter().zip(places);
    let outlines: Vec<_> = all.map(|(subnet, places)| outline_of(subnet, places)).collect();
    outline::check(&outlines, &settings.subnets);
    let interface_ids = outlines.iter().zip(places).flat_map(|(subnet, places)| {
        places
            .interface_ids
            .iter()
            .map(move |(id, item)| (subnet, value::identifier_text(id), item))
    });
    outline::check_selectors("interface ID", interface_ids);
    links(settings, places);
    warn_of_unpaired(&settings.ipv6, places);
    warn_of_shared_identity(&settings.ipv6, places);
}

fn outline_of<'a>(subnet: &'a Subnet6, places: &'a Places<'_>) -> Outline<'a, Prefix6, Range6> {
    let reservations = places.reservations.iter();
    Outline {
        item: &places.subnet,
        id: subnet.description.id,
        vpn: &subnet.vpn,
        prefix: subnet.prefix,
        network: subnet.network.as_deref(),
        pools: &places.pools,
        excluded: &places.excluded,
        relays: places.relays.iter().map(|(relay, item)| ((*relay).into(), item)).collect(),
        reservations: reservations
            .map(|(it, item)| (&it.key, it.address.map(Into::into), item))
            .collect(),
    }
}

/// Checks what must be known about a message before one subnet of its link is chosen.
fn links(settings: &Settings, places: &[Places<'_>]) {
    let mut first_of = BTreeMap::new();
    for (subnet, places) in settings.ipv6.subnets.iter().zip(places) {
        let Some(network) = &subnet.network else { continue };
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

/// Warns if `global_and_local` has no effect anywhere. Links with one subnet may just inherit it.
fn warn_of_unpaired(settings: &Settings6, places: &[Places<'_>]) {
    fn kind(subnet: &Subnet6) -> Option<(&str, bool)> {
        Some((subnet.network.as_deref()?, subnet.prefix.address.is_unique_local()))
    }
    let kinds: BTreeSet<_> = settings.subnets.iter().filter_map(kind).collect();
    let is_paired =
        |it| kind(it).is_some_and(|(name, is_local)| kinds.contains(&(name, !is_local)));
    let mut asking =
        settings.subnets.iter().zip(places).filter(|(it, _)| it.clients.global_and_local);
    if !asking.clone().any(|(subnet, _)| is_paired(subnet))
        && let Some((subnet, places)) = asking.next()
    {
        places.subnet.warn(format!(
            "`global_and_local` has no effect on {}; give a global and a unique local subnet the \
             same `network`",
            subnet.prefix
        ));
    }
}

fn warn_of_shared_identity(settings: &Settings6, places: &[Places<'_>]) {
    let is_shared = |it: &Subnet6| it.clients.identify_by == IdentifyBy::Mac && it.shares_macs();
    if let Some((subnet, places)) =
        settings.subnets.iter().zip(places).find(|(it, _)| is_shared(it))
    {
        places.subnet.warn(format!(
            "all devices behind one modem or line in {} will receive the same lease, because \
             `mac_from` gives them one MAC address; set identify_by = \"duid\" if there can be \
             more than one",
            subnet.prefix
        ));
    }
}
