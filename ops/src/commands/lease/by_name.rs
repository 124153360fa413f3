//! Finds the leases of a client by its MAC address, host name or reservation name.

use crate::client::{AdminClient, RequestRefused, escape, fill};
use crate::commands::pages;
use anyhow::Result;
use ops_api::hosts::HOST_PATH;
use ops_api::leases::{LEASES_PATH, Lease};
use ops_api::leases6::{LEASES6_PATH, Lease6};
use ops_api::reservations::{RESERVATIONS_PATH, ReservationPage};
use ops_config::{HostEntry, value};
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;

/// Leases of both families.
#[derive(Default)]
pub(crate) struct Leases {
    pub(crate) ipv4: Vec<Lease>,
    pub(crate) ipv6: Vec<Lease6>,
}

impl Leases {
    pub(super) fn is_empty(&self) -> bool {
        self.ipv4.is_empty() && self.ipv6.is_empty()
    }

    fn add(&mut self, api: &AdminClient, query: &str) -> Result<()> {
        self.ipv4.extend(all(api, LEASES_PATH, query)?);
        match all(api, LEASES6_PATH, query) {
            // Release 0.1.0 has no IPv6.
            Err(error) if error.downcast_ref().is_some_and(RequestRefused::is_not_found) => {}
            leases => self.ipv6.extend(leases?),
        }
        Ok(())
    }
}

/// Returns the leases of the client that `text` names. `filter` has more query parameters.
pub(super) fn find(api: &AdminClient, text: &str, filter: &str) -> Result<Leases> {
    let mut others = Leases::default();
    if value::mac(text).is_ok() {
        others.add(api, &format!("&mac={}{filter}", escape(text)))?;
        return Ok(others);
    }
    let mut leases = with_hostname(api, text, filter)?;
    if !leases.ipv4.is_empty() && !leases.ipv6.is_empty() {
        return Ok(leases);
    }
    // Many clients send their host name in only one address family.
    let host = reservation(api, text);
    let mut macs = BTreeSet::from_iter(host.iter().flat_map(|host| &host.mac));
    macs.extend(leases.ipv4.iter().map(|lease| &lease.mac).filter(|mac| value::mac(mac).is_ok()));
    macs.extend(leases.ipv6.iter().flat_map(|lease| &lease.assignment.mac));
    for mac in macs {
        others.add(api, &format!("&mac={}{filter}", escape(mac)))?;
    }
    for duid in host.iter().flat_map(HostEntry::ipv6).flat_map(|ipv6| &ipv6.duid) {
        others.ipv6.extend(all(api, LEASES6_PATH, &format!("&duid={}{filter}", escape(duid)))?);
    }
    if leases.ipv4.is_empty() {
        leases.ipv4 = others.ipv4;
    }
    if leases.ipv6.is_empty() {
        let mut seen = BTreeSet::new();
        others.ipv6.retain(|Lease6 { assignment, .. }| {
            seen.insert((assignment.vpn.clone(), assignment.prefix.clone()))
        });
        leases.ipv6 = others.ipv6;
    }
    Ok(leases)
}

/// Returns the leases with this host name, which may lack its domain.
pub(crate) fn with_hostname(api: &AdminClient, name: &str, filter: &str) -> Result<Leases> {
    let mut leases = Leases::default();
    leases.add(api, &format!("&hostname={}{filter}", escape(name)))?;
    // The API also returns longer names that start with this one.
    let is_whole = |hostname: Option<&str>| {
        let rest = hostname.and_then(|hostname| hostname.get(name.len()..));
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    };
    leases
        .ipv4
        .retain(|lease| is_whole(lease.hostname_text.as_deref().or(lease.hostname.as_deref())));
    leases.ipv6.retain(|Lease6 { assignment, .. }| {
        is_whole(assignment.hostname_text.as_deref().or(assignment.hostname.as_deref()))
    });
    Ok(leases)
}

/// Returns the reservation with this name, or else with this host name.
pub(crate) fn reservation(api: &AdminClient, name: &str) -> Option<HostEntry> {
    api.get(&fill(HOST_PATH, name)).ok().or_else(|| {
        let page: ReservationPage =
            api.get(&format!("{RESERVATIONS_PATH}?search={}", escape(name))).ok()?;
        let mut hosts = page.items.into_iter().map(|reservation| reservation.host);
        hosts.find(|host| host.hostname.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(name)))
    })
}

fn all<T: DeserializeOwned>(api: &AdminClient, path: &str, query: &str) -> Result<Vec<T>> {
    let mut items = Vec::new();
    pages::for_each(api, path, query, |page| {
        items.extend(page.items);
        Ok(())
    })?;
    Ok(items)
}
