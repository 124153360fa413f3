//! Checks of IPv4 subnets. Those that IPv6 shares are in `outline.rs`.

use super::span::Span;
use super::{SubnetDraft, outline};
use crate::limits::EXPRESSION_RESERVATIONS_MAX;
use replication_ledger::{Prefix, ReservationKey, VpnNumber};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// Sorts subnets and reservations, and reports all conflicts.
pub(super) fn subnets(drafts: &mut [SubnetDraft<'_>]) {
    drafts.sort_by_key(|draft| (draft.vpn.number(), draft.prefix));
    for draft in drafts.iter() {
        pools(draft);
        reservations(draft);
    }
    outline::check(&Vec::from_iter(drafts.iter().map(SubnetDraft::outline)), &[]);
    pings(drafts);
    ignored_client_ids(drafts);
    for draft in drafts {
        draft.reservations.sort_by_key(|(reservation, _)| reservation.address);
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

fn pools(draft: &SubnetDraft<'_>) {
    let prefix = draft.prefix;
    for (pool, item) in &draft.pools.ranges {
        let ends = [pool.first, pool.last];
        if ends.iter().all(|end| prefix.contains(*end))
            && let Some(reason) = ends.iter().find_map(|end| special_address(prefix, *end))
        {
            item.fail(format!("{reason}; {}", prefix.advice()));
        }
    }
}

/// Describes an address if it is the network or broadcast address of the prefix.
fn special_address(prefix: Prefix, address: Ipv4Addr) -> Option<String> {
    let kind = if address == prefix.address { "network" } else { "broadcast" };
    let is_special = prefix.contains(address) && !prefix.host_range().contains(address);
    is_special.then(|| format!("{address} is the {kind} address of {prefix}"))
}

/// Returns the warning for a reserved address of this subnet that no client may have.
pub fn unassignable_reservation(prefix: Prefix, address: Ipv4Addr) -> Option<String> {
    let reason = special_address(prefix, address)?;
    Some(format!("{reason}, so it will never be assigned; {}", prefix.advice()))
}

fn reservations(draft: &SubnetDraft<'_>) {
    let mut by_address = BTreeMap::new();
    for (reservation, item) in &draft.reservations {
        let address = reservation.address;
        if let Some(warning) = unassignable_reservation(draft.prefix, address) {
            item.warn(warning);
        }
        if let Some(other) = by_address.insert(address, &item.path) {
            item.fail(format!(
                "{address} is already reserved by {other}; remove one of the reservations"
            ));
        }
    }
    let mut by_expression = draft.reservations.iter().filter(|(r, _)| r.condition.is_some());
    if let Some((_, item)) = by_expression.nth(EXPRESSION_RESERVATIONS_MAX) {
        item.fail(format!(
            "too many reservations with `match`; the limit per subnet is \
             {EXPRESSION_RESERVATIONS_MAX}"
        ));
    }
}
