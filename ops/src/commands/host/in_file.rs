//! Explains that a reservation is missing from the host database because it is in network.toml.

use super::list::{addresses, reservation_pages, subnets};
use super::{is_not_found, printable};
use crate::client::{AdminClient, escape};
use anyhow::{Error, anyhow};
use ops_config::{HostEntry, value};
use std::net::Ipv6Addr;

/// A hostname or a MAC address may be reserved in every subnet.
const PLACES_SHOWN: usize = 3;

/// Replaces "not found" if `name` is the hostname, address or identifier of a reservation in
/// network.toml. Any other error is returned unchanged.
pub(super) fn explain(api: &AdminClient, name: &str, error: Error) -> Error {
    if !is_not_found(&error) {
        return error;
    }
    let mut places = Vec::new();
    // If the search fails, as it does on an older member, the original error is still true.
    let _ = reservation_pages(api, &format!("&source=file&search={}", escape(name)), |rows| {
        let hosts = rows.iter().map(|row| &row.host);
        places.extend(hosts.filter(|host| is_known_as(host, name)).map(place));
        Ok(())
    });
    if places.is_empty() {
        return error;
    }
    if places.len() > PLACES_SHOWN {
        let rest = places.split_off(PLACES_SHOWN).len();
        places.push(format!("and {rest} more"));
    }
    anyhow!(printable(&format!(
        "{name} is reserved in network.toml, not in the host database: {}. To see it, run \
         `leasehold host list --source file`. To change or remove it, edit that subnet in \
         network.toml and run `leasehold config apply`",
        places.join(", ")
    )))
}

fn is_known_as(host: &HostEntry, name: &str) -> bool {
    let spellings = [
        Some(name.to_owned()),
        value::mac(name).ok().map(|mac| mac.to_string()),
        value::hex(name).ok().map(|octets| octets.to_string()),
        name.parse::<Ipv6Addr>().ok().map(|address| address.to_string()),
    ];
    let HostEntry { mac, client_id, circuit_id, remote_id, subscriber_id, relay_id, key, .. } =
        host;
    let identifiers = [mac, client_id, circuit_id, remote_id, subscriber_id, relay_id, key];
    let lists = identifiers.into_iter().chain(host.ipv6().map(|part| &part.duid));
    let mut own = lists.flatten().chain(&host.hostname).map(String::as_str).chain(addresses(host));
    own.any(|text| spellings.iter().flatten().any(|typed| typed.eq_ignore_ascii_case(text)))
}

fn place(host: &HostEntry) -> String {
    let vpn = host.vpn.as_ref().map(|vpn| format!(" of VPN {vpn}")).unwrap_or_default();
    let reserved = Vec::from_iter(addresses(host)).join(" and ");
    format!("{reserved} in subnet {}{vpn}", subnets(host))
}
