//! Checks that affect several parts of network.toml.

use super::SubnetDraft;
use crate::limits::EXPRESSION_RESERVATIONS_MAX;
use ops_config_file::ConfigValue;
use replication_ledger::{AddressRange, Prefix, ReservationKey, VpnAddress, VpnNumber};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// Subnets with a longer prefix have no network and broadcast address (RFC 3021).
const LEN_WITH_BROADCAST_MAX: u8 = 30;

/// Sorts subnets, pools and reservations, and reports all conflicts.
pub(super) fn subnets(drafts: &mut [SubnetDraft<'_>]) {
    drafts.sort_by_key(|draft| (draft.vpn.number(), draft.prefix));
    let mut widest: Option<(Prefix, &ConfigValue<'_>)> = None;
    let mut vpn = VpnNumber::GLOBAL;
    for draft in drafts.iter() {
        if vpn != draft.vpn.number() {
            // The same address may be leased in several VPNs (RFC 6607 section 7).
            (vpn, widest) = (draft.vpn.number(), None);
        }
        if let Some((prefix, item)) = widest
            && prefix.contains(draft.prefix.address)
        {
            draft.item.fail(format!(
                "{} overlaps {prefix} in {}; subnets must not overlap",
                draft.prefix, item.path
            ));
        } else {
            widest = Some((draft.prefix, &draft.item));
        }
    }
    relays(drafts);
    vpns(drafts);
    pings(drafts);
    ignored_client_ids(drafts);
    for draft in drafts.iter_mut() {
        pools(draft);
        reservations(draft);
    }
}

/// Checks that the subnets of one link are in one VPN, because a client's message names one.
fn vpns(drafts: &[SubnetDraft<'_>]) {
    let mut first_of: BTreeMap<&str, &SubnetDraft<'_>> = BTreeMap::new();
    for draft in drafts {
        let Some(network) = draft.network.as_deref() else { continue };
        let first = *first_of.entry(network).or_insert(draft);
        if first.vpn != draft.vpn {
            draft.item.fail(format!(
                "{} in shared network {network} is in a different VPN from {}; put the subnets \
                 in the same VPN or in separate shared networks",
                draft.prefix, first.prefix
            ));
        }
    }
}

/// Refuses pings in VPNs. A member can reach only hosts of the global one.
fn pings(drafts: &[SubnetDraft<'_>]) {
    let in_vpns = drafts.iter().filter(|draft| draft.vpn.number() != VpnNumber::GLOBAL);
    for draft in in_vpns.filter(|draft| draft.clients.ping_check_millis > 0) {
        draft.item.fail(format!(
            "{} is in a VPN, where ping_check is not supported; set clients = {{ ping_check = \
             \"0s\" }} in the subnet or its shared network",
            draft.prefix
        ));
    }
}

/// Refuses reservations by an identifier that their link ignores, because they match no client.
fn ignored_client_ids(drafts: &[SubnetDraft<'_>]) {
    let ignoring = || drafts.iter().filter(|draft| draft.clients.ignore_client_id);
    let networks: BTreeSet<&str> = ignoring().filter_map(|d| d.network.as_deref()).collect();
    for draft in drafts {
        let is_on_link = draft.network.as_deref().is_some_and(|name| networks.contains(name));
        if !draft.clients.ignore_client_id && !is_on_link {
            continue;
        }
        for (reservation, item) in &draft.reservations {
            if matches!(reservation.key, ReservationKey::ClientIdentifier(_)) {
                item.fail(
                    "this reservation uses `client-id`, but `ignore_client_id` is set for a \
                     subnet on this link; use `mac` instead",
                );
            }
        }
    }
}

fn pools(draft: &mut SubnetDraft<'_>) {
    draft.pools.ranges.sort_by_key(|(pool, _)| *pool);
    let prefix = draft.prefix;
    let whole = prefix.range();
    let mut before: Option<&(AddressRange, ConfigValue<'_>)> = None;
    for entry in &draft.pools.ranges {
        let (pool, item) = entry;
        if pool.intersection(&whole) != Some(*pool) {
            item.fail(format!("{pool} is not inside {prefix}; {}", inside(prefix)));
        } else if prefix.len <= LEN_WITH_BROADCAST_MAX
            && (pool.contains(whole.first) || pool.contains(whole.last))
        {
            let network_or_broadcast = match pool.contains(whole.first) {
                true => format!("{} is the network address", whole.first),
                false => format!("{} is the broadcast address", whole.last),
            };
            item.fail(format!("{network_or_broadcast} of {prefix}; {}", inside(prefix)));
        }
        if let Some((other, place)) = before
            && other.intersection(pool).is_some()
        {
            item.fail(format!("{pool} overlaps {other} in {}; merge them", place.path));
        }
        if before.is_none_or(|(other, _)| other.last < pool.last) {
            before = Some(entry);
        }
    }
    draft.pools.excluded.sort_by_key(|(range, _)| *range);
    for (range, item) in &draft.pools.excluded {
        let mut pools = draft.pools.ranges.iter();
        if !pools.any(|(pool, _)| pool.intersection(range).is_some()) {
            item.fail(format!("{range} is not in any pool in {prefix}; remove it from `exclude`"));
        }
    }
}

fn inside(prefix: Prefix) -> String {
    let AddressRange { first, last } = prefix.range();
    match prefix.len <= LEN_WITH_BROADCAST_MAX {
        // The prefix has at least four addresses, so both neighbours exist.
        true => {
            let (first, last) = (u32::from(first) + 1, u32::from(last) - 1);
            format!("use {}-{}", Ipv4Addr::from(first), Ipv4Addr::from(last))
        }
        false => format!("use {first}-{last}"),
    }
}

fn reservations(draft: &mut SubnetDraft<'_>) {
    let prefix = draft.prefix;
    let mut by_address: BTreeMap<Ipv4Addr, &ConfigValue<'_>> = BTreeMap::new();
    let mut by_key: BTreeMap<&ReservationKey, &ConfigValue<'_>> = BTreeMap::new();
    for (reservation, item) in &draft.reservations {
        let address = reservation.address;
        if !prefix.contains(address) {
            item.fail(format!("{address} is not inside {prefix}; {}", inside(prefix)));
        }
        if let Some(first) = by_address.get(&address) {
            item.fail(format!(
                "{address} is already reserved by {}; remove one of the reservations",
                first.path
            ));
        } else {
            by_address.insert(address, item);
        }
        if let Some(first) = by_key.get(&reservation.key) {
            item.fail(format!(
                "{} already has a reservation in this subnet ({}); remove one of the two",
                reservation.key, first.path
            ));
        } else {
            by_key.insert(&reservation.key, item);
        }
    }
    let mut by_expression = draft.reservations.iter().filter(|(r, _)| r.condition.is_some());
    if let Some((_, item)) = by_expression.nth(EXPRESSION_RESERVATIONS_MAX) {
        item.fail(format!(
            "too many reservations with `match`; the limit per subnet is \
             {EXPRESSION_RESERVATIONS_MAX}"
        ));
    }
    draft.reservations.sort_by_key(|(reservation, _)| reservation.address);
}

/// Checks that a relay agent is on one link of its VPN, whichever rule finds it.
fn relays(drafts: &[SubnetDraft<'_>]) {
    let same_link = |one: &SubnetDraft<'_>, other: &SubnetDraft<'_>| {
        let (vpn, other_vpn) = (one.vpn.number(), other.vpn.number());
        (vpn, one.prefix) == (other_vpn, other.prefix)
            || (one.network.is_some() && one.network == other.network)
    };
    let mut seen: BTreeMap<VpnAddress, (&SubnetDraft<'_>, &ConfigValue<'_>)> = BTreeMap::new();
    for draft in drafts {
        let vpn = draft.vpn.number();
        for (relay, item) in &draft.relays {
            if let Some((other, place)) = seen.get(&VpnAddress { vpn, ip: *relay }) {
                if !same_link(draft, other) {
                    item.fail(format!(
                        "relay agent {relay} is also listed for another link ({}); remove one of \
                         the entries, or put both subnets in the same shared network",
                        place.path
                    ));
                }
                continue;
            }
            seen.insert(VpnAddress { vpn, ip: *relay }, (draft, item));
            // They are sorted by VPN and prefix. Overlaps were reported before.
            let before = |other: &SubnetDraft<'_>| {
                (other.vpn.number(), other.prefix.address) <= (vpn, *relay)
            };
            let around = drafts.partition_point(before).checked_sub(1).map(|at| &drafts[at]);
            let holds = |around: &&SubnetDraft<'_>| {
                around.vpn.number() == vpn && around.prefix.contains(*relay)
            };
            let around = around.filter(holds);
            if let Some(around) = around.filter(|around| !same_link(draft, around)) {
                item.fail(format!(
                    "{relay} is inside {} ({}), which is on another link; remove this relay \
                     address, or put both subnets in the same shared network",
                    around.prefix, around.item.path
                ));
            }
        }
    }
}
