//! The DHCPv6 part of network.toml: `[[subnet6]]`, `[[prefix_pool]]` and the sections whose names
//! end in 6.

mod clients;
mod conditionals;
pub(crate) mod definitions;
pub(super) mod layer;
pub(crate) mod lifetimes;
pub(crate) mod option_names;
pub(crate) mod options;
mod pools;
mod prefix_pools;
pub(crate) mod reservations;
mod validate;

use super::description;
use super::layer::{Layer, NetworkKeys};
use super::placed::{Placed, listed, placed, values};
use crate::value;
use ops_config_file::{ConfigValue, Section};
use prefix_pools::PrefixPools;
use replication_ledger::{
    ClientRules6, Octets, Prefix6, Range6, Reservation6, Settings, Subnet6, VpnNumber,
};
use std::collections::BTreeMap;
use std::net::Ipv6Addr;

/// The positions of those values of a subnet that may conflict with other parts of the file.
struct Places<'a> {
    subnet: ConfigValue<'a>,
    pools: Placed<'a, Range6>,
    excluded: Placed<'a, Range6>,
    relays: Placed<'a, Ipv6Addr>,
    interface_ids: Placed<'a, Octets>,
    reservations: Placed<'a, Reservation6>,
}

/// Reads everything for `settings.ipv6`, after the IPv4 subnets. `refused` has further problems of
/// reservations, by what they reserve.
pub(super) fn read<'a>(
    root: &mut Section<'a>,
    cluster: &Layer<'a>,
    networks: &BTreeMap<&str, NetworkKeys<'a>>,
    refused: &BTreeMap<(VpnNumber, Prefix6), String>,
    settings: &mut Settings,
) {
    let own = &mut settings.ipv6;
    own.server_duid = root.take("server_duid").and_then(|item| item.parse(value::duid));
    own.former_server_duids = values(&placed(root.take("former_server_duids"), value::duid));
    own.options = options::read(root.section("options6"), &cluster.definitions);
    own.unknown_link = cluster.ipv6.unknown_link(&cluster.clients);
    let prefix_pools = PrefixPools::read(root.take("prefix_pool"), cluster);
    let subnets = listed(root.take("subnet6"));
    let mut subnets: Vec<_> =
        subnets.filter_map(|item| read_subnet(item, cluster, networks, &prefix_pools)).collect();
    subnets.sort_by_key(|(subnet, _)| (subnet.vpn.number(), subnet.prefix));
    let places: Vec<Places<'_>>;
    (own.subnets, places) = subnets.into_iter().unzip();
    own.prefix_pools = values(&prefix_pools.sorted);
    prefix_pools.check(own);
    reservations::check(own, &places, refused);
    validate::subnets(settings, &places);
}

fn read_subnet<'a>(
    item: ConfigValue<'a>,
    cluster: &Layer<'a>,
    networks: &BTreeMap<&str, NetworkKeys<'a>>,
    prefix_pools: &PrefixPools<'a>,
) -> Option<(Subnet6, Places<'a>)> {
    let mut section = item.section()?;
    let prefix = section
        .need("prefix", "add a setting such as prefix = \"2001:db8:1::/64\"")
        .and_then(|item| item.parse(value::routable_prefix6));
    let description = description::read(&mut section);
    let network = section.take("network").and_then(|item| item.text());
    let outer = network.and_then(|name| networks.get(name)).map_or(cluster, |known| &known.layer);
    let vpn = section.take("vpn").and_then(|item| outer.vpns.read(&item));
    let vpn = vpn.unwrap_or_else(|| outer.vpn.clone());
    let layer = outer.ipv6.of_subnet(&mut section, outer.names());
    let (whole_pools, excluded) = pools::read(&mut section, outer);
    let pools = pools::without(&whole_pools, values(&excluded));
    let prefix_pools = prefix_pools.positions(section.take("prefix_pools"), &vpn);
    let reservations = listed(section.take("reservation"))
        .filter_map(|item| Some((reservations::read(&item, outer.names())?, item)));
    let places = Places {
        subnet: item,
        pools: whole_pools.into_iter().map(|(pool, item)| (pool.range, item)).collect(),
        excluded,
        relays: placed(section.take("relays"), value::address6),
        interface_ids: placed(section.take("interface_ids"), value::identifier),
        reservations: reservations.collect(),
    };
    let uses_radius = super::radius::is_used(&mut section, cluster.has_radius);
    section.finish();
    let mut reservations = values(&places.reservations);
    reservations.sort_by_key(|reservation| (reservation.address, reservation.prefix));
    let subnet = Subnet6 {
        prefix: prefix?,
        vpn,
        network: network.map(str::to_owned),
        pools,
        prefix_pools,
        relays: values(&places.relays),
        interface_ids: values(&places.interface_ids),
        lifetimes: layer.lifetimes.active(),
        clients: ClientRules6 { uses_radius, ..layer.client_rules(&outer.clients) },
        options: layer.options,
        conditionals: layer.conditionals,
        reservations,
        description,
    };
    Some((subnet, places))
}

#[cfg(test)]
mod tests;
