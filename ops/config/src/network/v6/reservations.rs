//! `[[subnet6.reservation]]`, and the checks that the reservations of hosts share with it.

use super::{Places, options};
use crate::expression::Names;
use crate::network::span::overlaps;
use crate::network::{ReadKey, take_keys};
use crate::value;
use ops_config_file::ConfigValue;
use replication_ledger::{Prefix6, PrefixPool, Reservation6, ReservationKey, Settings6, VpnNumber};
use std::collections::BTreeMap;
use std::net::Ipv6Addr;

pub(super) fn read(item: &ConfigValue<'_>, names: Names<'_>) -> Option<Reservation6> {
    let mut section = item.section()?;
    let (own_address, own_prefix) = (section.take("address"), section.take("prefix"));
    let host_name = section.take("hostname").and_then(|item| item.text().map(str::to_owned));
    let options = options::read(section.section("options"), names.definitions);
    let duid: ReadKey = |text| value::duid(text).map(ReservationKey::Duid);
    let mut keys = take_keys(&mut section, names.keys, true);
    keys.extend(section.take("duid").map(|item| item.parse(duid)));
    section.finish();
    if own_address.is_none() && own_prefix.is_none() {
        item.fail("the reservation has no address or prefix; set `address`, `prefix` or both");
    }
    if keys.len() != 1 {
        item.fail(format!(
            "the reservation has {} client identifiers; specify exactly one of mac, duid, \
             circuit-id, remote-id, subscriber-id, relay-id or key",
            keys.len()
        ));
    }
    Some(Reservation6 {
        address: own_address.and_then(|item| item.parse(address)),
        prefix: own_prefix.and_then(|item| item.parse(prefix)),
        key: keys.pop().flatten()?,
        host_name,
        options,
    })
}

/// Parses an address that a client may have.
pub(crate) fn address(text: &str) -> Result<Ipv6Addr, String> {
    let address = value::address6(text)?;
    match Prefix6::single(address).has_reserved_interface_id() {
        true => Err(format!(
            "{address} has a reserved interface identifier (RFC 5453); choose another \
                address"
        )),
        false => Ok(address),
    }
}

/// Parses a prefix that can be delegated.
pub(crate) fn prefix(text: &str) -> Result<Prefix6, String> {
    let (prefix, lengths) = (value::routable_prefix6(text)?, PrefixPool::LENGTHS);
    match lengths.contains(&prefix.len) {
        true => Ok(prefix),
        false => Err(format!(
            "{prefix} cannot be delegated; the length must be /{} to /{}",
            lengths.start(),
            lengths.end()
        )),
    }
}

/// Returns the reason why a pool or subnet keeps this address or prefix from being reserved.
pub fn obstacle(settings: &Settings6, vpn: VpnNumber, lease: Prefix6) -> Option<String> {
    let mut pools = settings.prefix_pools_near(vpn, lease).iter();
    if let Some(pool) = pools.find(|pool| pool.length != lease.len && pool.overlaps(lease.range()))
    {
        return Some(format!(
            "{lease} overlaps the prefix pool {}, which delegates /{} prefixes; add the reserved \
             prefix to that pool's `exclude` list",
            pool.name, pool.length
        ));
    }
    if lease.is_address() {
        return None;
    }
    let link = settings.on_link(vpn, lease).next()?;
    Some(format!("{lease} overlaps the subnet {link}; choose another prefix"))
}

/// Reports conflicts between reservations, and with pools and subnets.
pub(super) fn check(
    settings: &Settings6,
    places: &[Places<'_>],
    refused: &BTreeMap<(VpnNumber, Prefix6), String>,
) {
    let mut all = Vec::new();
    for (subnet, places) in settings.subnets.iter().zip(places) {
        let vpn = subnet.vpn.number();
        for (reservation, item) in &places.reservations {
            if matches!(reservation.key, ReservationKey::Hardware(_))
                && subnet.clients.mac_from.is_empty()
            {
                item.warn(
                    "this reservation matches no client, because `mac_from` is empty; use `duid`",
                );
            }
            for lease in reservation.leases() {
                let given = refused.get(&(vpn, lease)).cloned();
                if let Some(reason) = given.or_else(|| obstacle(settings, vpn, lease)) {
                    item.fail(reason);
                }
                all.push((vpn, lease, item));
            }
        }
    }
    all.sort_by_key(|(vpn, lease, _)| (*vpn, *lease));
    overlaps(all.into_iter().map(|(vpn, lease, item)| (vpn, lease.range(), item)), "remove one");
}
