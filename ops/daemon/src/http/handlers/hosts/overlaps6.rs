//! Finds the reserved IPv6 addresses and prefixes that overlap, so that a refusal can name both.
//! The ledger refuses them in any case, but it knows only their keys.

use crate::http::state::Api;
use crate::scan::SCAN_LEN;
use ops_config::PrefixMap;
use replication_ledger::{Host, HostChange, LedgerView, Prefix6};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the first result of `find` for the IPv6 reservations of all hosts.
pub(crate) fn find_reserved<T>(
    api: &Api,
    mut find: impl FnMut(&Host, Prefix6) -> Option<T>,
) -> Option<T> {
    let mut after = None::<Box<str>>;
    loop {
        let portion: Vec<_> = api
            .backend
            .read(|view| view.hosts().after(after.as_deref()).take(SCAN_LEN).cloned().collect());
        after = Some(portion.last()?.name.clone());
        let found = portion.iter().find_map(|host| host.leases6().find_map(|it| find(host, it)));
        if found.is_some() {
            return found;
        }
    }
}

/// Returns a changed host whose reservation would overlap another one, with the reason.
pub(super) fn first<'a>(api: &Api, asked: &'a [HostChange]) -> Option<(&'a str, String)> {
    let mut wanted = PrefixMap(BTreeMap::new());
    for host in asked.iter().filter_map(|change| change.host.as_deref()) {
        for lease in host.leases6() {
            if let Some((other, name)) = wanted.overlapping(host.vpn, lease).next() {
                return Some((&host.name, reason(lease, other, &format!("host {name}"))));
            }
            wanted.0.insert((host.vpn, lease), &*host.name);
        }
    }
    if wanted.0.is_empty() {
        return None;
    }
    let clash = |vpn, other, owner: &dyn Fn() -> String| {
        let (own, name) = wanted.overlapping(vpn, other).next()?;
        Some((*name, reason(own, other, &owner())))
    };
    let of_settings = api.backend.read(|view| {
        view.globals().settings.ipv6.reservations().find_map(|(subnet, reservation)| {
            let owner = || format!("{} in network.toml", reservation.key);
            reservation.leases().find_map(|other| clash(subnet.vpn.number(), other, &owner))
        })
    });
    let changed: BTreeSet<&str> = asked.iter().map(|change| &*change.name).collect();
    of_settings.or_else(|| {
        find_reserved(api, |host, other| {
            clash(host.vpn, other, &|| format!("host {}", host.name))
                .filter(|_| !changed.contains(&*host.name))
        })
    })
}

fn reason(own: Prefix6, other: Prefix6, owner: &str) -> String {
    match own == other {
        true => format!("{own} is reserved for {owner}"),
        false => format!("{own} overlaps {other}, which is reserved for {owner}"),
    }
}
