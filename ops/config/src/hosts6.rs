//! Converts the IPv6 part of a host between its JSON form and the ledger's record.

use crate::host_entry::HostEntry6;
use crate::hosts::{HostReader, options_source, read_options};
use crate::limits::HOST_PREFIXES_MAX;
use crate::network::v6::{lifetimes, options, reservations};
use crate::value;
use replication_ledger::{Host, Host6, Prefix6, ReservationKey, Settings, Subnet6, VpnAddress};
use std::net::Ipv6Addr;

/// Parses everything but the DUIDs, which are among the keys of `host`. `None` if nothing is left.
pub(crate) fn read(
    reader: &HostReader,
    entry: &HostEntry6,
    host: &Host,
    settings: &Settings,
) -> Result<Option<Box<Host6>>, String> {
    let subnet = entry.subnet.as_deref().map(|text| named_subnet(text, host, settings)).transpose();
    let subnet = subnet.map_err(|reason| format!("ipv6.subnet: {reason}"))?;
    let counts =
        |it: &Subnet6| subnet.map_or_else(|| counts_in(host, it, settings), |own| own == it.prefix);
    if let Some(subnet) =
        host.subnet.filter(|_| subnet.is_none() && *entry != HostEntry6::default())
        && !settings.ipv6.subnets.iter().any(counts)
    {
        return Err(format!(
            "ipv6: the reservation is limited to subnet {subnet}, but there is no IPv6 subnet on \
             the same link; put the IPv4 and IPv6 subnets in the same shared network, or set \
             `ipv6.subnet`"
        ));
    }
    let options =
        read_options(reader, &entry.options, "ipv6.options", &settings.source, |section, known| {
            options::read(Some(section), known)
        });
    let valid_seconds = entry.lease.as_deref().map(lifetimes::lifetime).transpose();
    let part = Host6 {
        subnet,
        valid_seconds: valid_seconds.map_err(|reason| format!("ipv6.lease: {reason}"))?,
        addresses: addresses(&entry.address, host, settings, counts)
            .map_err(|reason| format!("ipv6.address: {reason}"))?,
        prefixes: prefixes(&entry.prefix).map_err(|reason| format!("ipv6.prefix: {reason}"))?,
        options: options?.into(),
        options_source: options_source(&entry.options),
        ..Host6::default()
    };
    let mut leases: Vec<_> = part.addresses.iter().copied().map(Prefix6::single).collect();
    leases.extend(&part.prefixes);
    let is_of_ipv4 = |key: &ReservationKey| matches!(key, ReservationKey::ClientIdentifier(_));
    if !leases.is_empty() && host.keys.iter().all(is_of_ipv4) {
        return Err(
            "ipv6: DHCPv6 clients are not identified by client-id; add a `mac` or `duid` to the \
             reservation"
                .into(),
        );
    }
    leases.sort_unstable();
    if let Some([one, other]) = leases.windows(2).find(|pair| pair[0].overlaps(&pair[1])) {
        return Err(format!("ipv6.prefix: {one} overlaps {other}; remove one of them"));
    }
    match leases.iter().find_map(|lease| reservations::obstacle(&settings.ipv6, host.vpn, *lease)) {
        Some(reason) => Err(format!("ipv6: {reason}")),
        None => Ok((part != Host6::default()).then(|| Box::new(part))),
    }
}

fn named_subnet(text: &str, host: &Host, settings: &Settings) -> Result<Prefix6, String> {
    let prefix = value::prefix6(text)?;
    match settings.ipv6.subnet_of(host.vpn, prefix.address) {
        Some(subnet) if subnet.prefix == prefix => Ok(prefix),
        _ => Err(format!("{prefix} is not defined in network.toml")),
    }
}

/// True unless the host names an IPv4 subnet of another link.
fn counts_in(host: &Host, subnet: &Subnet6, settings: &Settings) -> bool {
    host.subnet.is_none_or(|own| {
        let own = settings.subnet_of(VpnAddress { vpn: host.vpn, ip: own.address });
        subnet.network.is_some() && own.is_some_and(|own| own.network == subnet.network)
    })
}

fn addresses(
    texts: &[String],
    host: &Host,
    settings: &Settings,
    counts: impl Fn(&Subnet6) -> bool,
) -> Result<Box<[Ipv6Addr]>, String> {
    let mut addresses = Vec::new();
    for text in texts {
        let address = reservations::address(text)?;
        let subnet = settings.ipv6.subnet_of(host.vpn, address);
        let Some(subnet) = subnet.filter(|subnet| counts(subnet)) else {
            return Err(format!("{address} is not in any subnet where this reservation applies"));
        };
        if addresses.iter().any(|other| subnet.prefix.contains(*other)) {
            return Err(format!(
                "{address} would be this host's second address in {}; a host can have only one \
                 address per subnet",
                subnet.prefix
            ));
        }
        addresses.push(address);
    }
    Ok(addresses.into())
}

fn prefixes(texts: &[String]) -> Result<Box<[Prefix6]>, String> {
    if texts.len() > HOST_PREFIXES_MAX {
        return Err(format!(
            "{} prefixes are listed; the limit per host is {HOST_PREFIXES_MAX}",
            texts.len()
        ));
    }
    texts.iter().map(|text| reservations::prefix(text)).collect()
}

/// Returns the JSON form, which is empty if the host has nothing for DHCPv6.
pub(crate) fn entry(host: &Host) -> HostEntry6 {
    let duids = host.keys.iter().filter_map(|key| match key {
        ReservationKey::Duid(octets) => Some(octets.to_string()),
        _ => None,
    });
    let mut entry = HostEntry6 { duid: duids.collect(), ..HostEntry6::default() };
    if let Some(part) = &host.ipv6 {
        entry.subnet = part.subnet.map(|subnet| subnet.to_string());
        entry.lease = part.valid_seconds.map(value::display_lease_time);
        entry.address = part.addresses.iter().map(Ipv6Addr::to_string).collect();
        entry.prefix = part.prefixes.iter().map(Prefix6::to_string).collect();
        entry.options = serde_json::from_str(&part.options_source).unwrap_or_default();
    }
    entry
}
