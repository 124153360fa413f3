//! `[dns]`: zones, their servers and keys.

mod kerberos;

use super::key_secret::key_secret;
use super::vpns::Vpns;
use crate::secrets::refuse_hidden;
use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{
    DnsKey, DnsKeyAlgorithm, DnsSettings, DnsZone, IP6_ARPA, NameOwnership, Octets, Prefix,
    TakeOver, VpnNumber,
};
use server_wire::Format;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The port of DNS.
const DNS_PORT: u16 = 53;
/// The labels above the reverse zones, in wire format.
const REVERSE_ROOT: &[u8] = b"\x07in-addr\x04arpa\0";
/// The default time after which a name that belongs to another client is tried again, in seconds.
const CONFLICT_RETRY_SECONDS: u32 = 3600;
const REFRESH_SECONDS_MIN: u32 = 10;

/// Reads the section. `vpns` has the VPNs that the file has named so far.
pub(super) fn read<'a>(mut section: Section<'a>, vpns: &Vpns<'a>) -> DnsSettings {
    let mut settings = DnsSettings {
        forward: Vec::new(),
        reverse: Vec::new(),
        keys: Vec::new(),
        conflict_retry_seconds: CONFLICT_RETRY_SECONDS,
        update_on_renew: section.take("update_on_renew").and_then(|item| item.boolean())
            == Some(true),
    };
    if let Some(item) = section.take("conflict_retry")
        && let Some(seconds) = item.parse(value::duration)
    {
        if seconds == 0 {
            item.fail("must not be 0");
        }
        settings.conflict_retry_seconds = seconds;
    }
    let invalid_keys = read_keys(section.take("key"), &mut settings);
    let zones = section.need("zone", "add a [[dns.zone]] section with `name` and `servers`");
    let mut seen: Vec<(DnsZone, ConfigValue<'_>)> = Vec::new();
    for item in zones.map(|zones| zones.items()).unwrap_or_default() {
        let Some((zone, classless)) = read_zone(&item, &settings.keys, &invalid_keys, vpns) else {
            continue;
        };
        let mut clashes = seen.iter().filter(|(known, _)| *known.name == *zone.name);
        if let Some(said) = clashes.find_map(|(known, first)| clash(&zone, known, &first.path)) {
            item.fail(said);
            continue;
        }
        seen.push((zone.clone(), item.clone()));
        let is_nibble = |label: &[u8]| matches!(label, [1, digit] if digit.is_ascii_hexdigit());
        let labels = zone.name.strip_suffix(IP6_ARPA).unwrap_or_default();
        if labels.len() >= 64 || !labels.chunks(2).all(is_nibble) {
            item.fail(
                "the zone name does not correspond to an IPv6 prefix; write the prefix's hex \
                 digits in reverse order, as in \"8.b.d.0.1.0.0.2.ip6.arpa\" for 2001:db8::/32",
            );
        }
        let prefix = match (classless, zone.name.strip_suffix(REVERSE_ROOT)) {
            (None, None) => {
                settings.forward.push(zone);
                continue;
            }
            (Some(prefix), _) => Some((prefix, true)),
            (None, Some(labels)) => (covered(labels).map(|prefix| (prefix, false)))
                .or_else(|| delegated(labels).map(|prefix| (prefix, true))),
        };
        let is_covered = |prefix| {
            settings.reverse.iter().any(|(known, other)| (*known, other.vpn) == (prefix, zone.vpn))
        };
        match prefix {
            Some((prefix, _)) if is_covered(prefix) => {
                item.fail(format!(
                    "another reverse zone already covers {prefix}; remove one of the zones"
                ));
            }
            Some((prefix, is_classless)) => {
                settings.reverse.push((prefix, DnsZone { is_classless, ..zone }));
            }
            None => item.fail(
                "the zone name does not correspond to a prefix on an octet boundary; use a name \
                 such as \"2.0.192.in-addr.arpa\", or set `prefix`",
            ),
        }
    }
    settings.forward.sort_by(|one, other| (one.vpn, &one.name).cmp(&(other.vpn, &other.name)));
    settings.reverse.sort_by_key(|(prefix, zone)| (zone.vpn, *prefix));
    section.finish();
    settings
}

/// Returns the problem if two zones with the same name cannot be distinguished. Zones of two VPNs
/// need different servers, or different keys for views at the same server.
fn clash(zone: &DnsZone, known: &DnsZone, place: &str) -> Option<String> {
    if zone.vpn == known.vpn {
        return Some(format!("this is the same zone as {place}; merge the two entries"));
    }
    let both = zone.servers.iter().find(|server| known.servers.contains(server));
    both.filter(|_| zone.key == known.key).map(|server| {
        format!(
            "this zone on {server} is also used by {place}, which is in another VPN; use a \
             separate DNS server for each VPN, or use separate DNS views with different TSIG keys"
        )
    })
}

/// Reads `[[dns.key]]`. Returns the names of invalid keys, which zones must not report as missing.
fn read_keys(list: Option<ConfigValue<'_>>, settings: &mut DnsSettings) -> Vec<Octets> {
    let mut invalid = Vec::new();
    for item in list.map(|list| list.items()).unwrap_or_default() {
        let Some(mut section) = item.section() else { continue };
        let name =
            section.need("name", "specify the key name that is configured on the DNS server");
        let name = name.and_then(|item| item.parse(wire_name));
        let algorithm = match section.take("algorithm") {
            Some(item) => item.parse(algorithm),
            None => Some(DnsKeyAlgorithm::HmacSha256),
        };
        let secret = match algorithm {
            Some(DnsKeyAlgorithm::GssTsig) => kerberos::read(&mut section, &settings.keys)
                .map(|(password, account)| (password, Some(account))),
            _ => read_secret(&mut section).map(|secret| (secret, None)),
        };
        section.finish();
        let Some(name) = name else { continue };
        let (Some(algorithm), Some((secret, account))) = (algorithm, secret) else {
            invalid.push(name);
            continue;
        };
        if settings.keys.iter().any(|known| known.name == name) {
            item.fail("a TSIG key with this name already exists; remove one of the two keys");
            continue;
        }
        settings.keys.push(DnsKey { name, algorithm, secret, account });
    }
    invalid
}

/// Reads the secret of an HMAC key.
fn read_secret(section: &mut Section<'_>) -> Option<Octets> {
    for item in [section.take("principal"), section.take("password")].into_iter().flatten() {
        item.fail("requires algorithm = \"gss-tsig\"");
    }
    let secret = section.need("secret", "specify the secret in base64, as printed by tsig-keygen");
    // The message does not have the text, which may be most of a secret.
    secret?.parse(|text| {
        refuse_hidden(text)?;
        key_secret(text).map_err(|error| error.to_string())
    })
}

/// Reads a server's address and host name. `uses_kerberos` is `None` if the zone's key is invalid.
fn read_server(
    item: &ConfigValue<'_>,
    uses_kerberos: Option<bool>,
) -> Option<(SocketAddr, Option<String>)> {
    let server = |text: &str| socket_address(text, DNS_PORT);
    if !item.is_table() {
        let address = item.parse(server)?;
        if uses_kerberos == Some(true) {
            item.fail(format!(
                "GSS-TSIG requires the server's host name; use a value such as \
                 {{ address = \"{address}\", host = \"dc1.ad.example.net\" }}"
            ));
        }
        return Some((address, None));
    }
    if uses_kerberos == Some(false) {
        item.fail("`host` is used only with a GSS-TSIG key; set `key`, or list just the address");
    }
    let mut section = item.section()?;
    let address = section.need("address", "specify the server's IP address");
    let host = section.need("host", "specify the server's fully qualified host name");
    section.finish();
    let host = host.and_then(|item| item.parse(kerberos::host));
    Some((address?.parse(server)?, host))
}

/// Reads a zone, and its `prefix` if it has one.
fn read_zone<'a>(
    item: &ConfigValue<'a>,
    keys: &[DnsKey],
    invalid_keys: &[Octets],
    vpns: &Vpns<'a>,
) -> Option<(DnsZone, Option<Prefix>)> {
    let mut section = item.section()?;
    let name = section.need("name", "add a setting such as name = \"example.net\"");
    let name = name.and_then(|item| item.parse(wire_name));
    let servers = section.need("servers", "add a setting such as servers = [\"192.0.2.53\"]");
    let servers = servers.map(|item| {
        let servers = item.items();
        if servers.is_empty() {
            item.fail("must list at least one server");
        }
        servers
    });
    let vpn = section.take("vpn").and_then(|item| vpns.read(&item));
    let vpn = vpn.map_or(VpnNumber::GLOBAL, |vpn| vpn.number());
    let key = section.take("key").map(|item| {
        let name = item.parse(wire_name)?;
        let place = keys.iter().position(|known| known.name == name);
        if place.is_none() && !invalid_keys.contains(&name) {
            item.fail("there is no [[dns.key]] with this name");
        }
        // A file with so many keys would be too long.
        place.and_then(|place| u16::try_from(place).ok())
    });
    let uses_kerberos =
        key.map_or(Some(false), |place| Some(keys[usize::from(place?)].account.is_some()));
    let servers = servers.map(|items| {
        Vec::from_iter(items.iter().filter_map(|item| read_server(item, uses_kerberos)))
    });
    let ownership = section.take("ownership").and_then(|item| item.parse(ownership));
    let take_over = section.take("take_over").and_then(|item| item.parse(take_over));
    let refresh_seconds = section.take("refresh").and_then(|item| item.parse(refresh));
    let prefix = section.take("prefix").map(|item| {
        item.parse(|text| match value::prefix(text)? {
            prefix if prefix.len >= 24 => Ok(prefix),
            _ => Err("the prefix contains more than 256 addresses; define one zone for each /24"
                .to_owned()),
        })
    });
    section.finish();
    let key = match key {
        None => None,
        Some(known) => Some(known?),
    };
    let prefix = match prefix {
        None => None,
        Some(read) => Some(read?),
    };
    let servers = servers?;
    let zone = DnsZone {
        servers: servers.iter().map(|(address, _)| *address).collect(),
        server_hosts: servers.into_iter().filter_map(|(at, host)| Some((at, host?))).collect(),
        key,
        take_over: take_over.unwrap_or_default(),
        ownership: ownership.unwrap_or_default(),
        refresh_seconds,
        ..DnsZone::new(vpn, name?)
    };
    Some((zone, prefix))
}

/// Returns the interval in seconds, or 0 for none.
fn refresh(text: &str) -> Result<u32, String> {
    match (text, value::duration(text)) {
        ("off", _) => Ok(0),
        (_, Ok(seconds)) if seconds >= REFRESH_SECONDS_MIN => Ok(seconds),
        _ => Err(format!(
            "`{text}` is not a valid value; use \"off\", or a duration of at least \
             {REFRESH_SECONDS_MIN} seconds, such as \"1d\""
        )),
    }
}

fn ownership(text: &str) -> Result<NameOwnership, String> {
    match text {
        "dhcid" => Ok(NameOwnership::Dhcid),
        "txt" => Ok(NameOwnership::Txt),
        _ => Err(format!("`{text}` is not a valid value; use \"dhcid\" or \"txt\"")),
    }
}

fn take_over(text: &str) -> Result<TakeOver, String> {
    match text {
        "no" => Ok(TakeOver::Nothing),
        "dhcpd" => Ok(TakeOver::Dhcpd),
        "unowned" => Ok(TakeOver::Unowned),
        "all" => Ok(TakeOver::All),
        _ => Err(format!(
            "`{text}` is not a valid value; use \"no\", \"dhcpd\", \"unowned\" or \"all\""
        )),
    }
}

/// Returns a domain name in canonical wire format.
fn wire_name(text: &str) -> Result<Octets, String> {
    let wrong = || format!("`{text}` is not a DNS name; use a name such as \"example.net\"");
    if text.contains('\\') || !text.is_ascii() || text.trim_end_matches('.').is_empty() {
        return Err(wrong());
    }
    let wire = Format::DomainList.parse_text(&[text]).map_err(|_| wrong())?;
    Ok(wire.to_ascii_lowercase().into())
}

/// Parses an address with or without a port.
fn socket_address(text: &str, default_port: u16) -> Result<SocketAddr, String> {
    let address = text.parse::<IpAddr>().map(|address| SocketAddr::new(address, default_port));
    address.or_else(|_| text.parse()).map_err(|_| {
        format!(
            "`{text}` is not an address; use a value such as \"192.0.2.53\" or \
             \"192.0.2.53:{default_port}\""
        )
    })
}

fn algorithm(text: &str) -> Result<DnsKeyAlgorithm, String> {
    DnsKeyAlgorithm::ALL.into_iter().find(|known| known.as_str() == text).ok_or_else(|| {
        let known = DnsKeyAlgorithm::ALL.map(DnsKeyAlgorithm::as_str).join(", ");
        format!("`{text}` is not a supported algorithm; use one of {known}")
    })
}

/// Returns the addresses of a zone by its labels before in-addr.arpa. These are up to three octets,
/// the lowest first.
fn covered(labels: &[u8]) -> Option<Prefix> {
    let (mut rest, mut octets) = (labels, Vec::new());
    while let [len, tail @ ..] = rest {
        let (label, after) = tail.split_at_checked(usize::from(*len))?;
        let text = std::str::from_utf8(label).ok()?;
        let octet: u8 = text.parse().ok()?;
        if octet.to_string() != text {
            return None;
        }
        octets.push(octet);
        rest = after;
    }
    let mut address = [0; 4];
    if octets.len() > 3 {
        return None;
    }
    for (place, octet) in address.iter_mut().zip(octets.iter().rev()) {
        *place = *octet;
    }
    // There are at most three octets.
    Some(Prefix { address: Ipv4Addr::from(address), len: 8 * octets.len() as u8 })
}

/// Returns the addresses of a zone of RFC 2317. Its first label has the first address and then the
/// length of the prefix or the last address: `64/26`, `64-26` or `64-127`. `None` if both fit.
fn delegated(labels: &[u8]) -> Option<Prefix> {
    let (len, rest) = labels.split_first()?;
    let (label, outer) = rest.split_at_checked(usize::from(*len))?;
    let outer = covered(outer).filter(|outer| outer.len == 24)?;
    let (first, second) = std::str::from_utf8(label).ok()?.split_once(['/', '-'])?;
    let (first, second): (u8, u8) = (first.parse().ok()?, second.parse().ok()?);
    let address = Ipv4Addr::from(u32::from(outer.address) | u32::from(first));
    let mut fitting = (25..=32).map(|len| Prefix { address, len }).filter(|prefix| {
        let is_last = !label.contains(&b'/') && prefix.range().last.octets()[3] == second;
        address & prefix.mask() == address && (prefix.len == second || is_last)
    });
    fitting.next().filter(|_| fitting.next().is_none())
}

#[cfg(test)]
mod tests;
