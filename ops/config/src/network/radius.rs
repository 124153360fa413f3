//! `[radius]`, and the key `radius` of subnets.

use crate::limits::{RADIUS_ATTRIBUTE_LEN_MAX, RADIUS_SECRET_LEN_MAX, RADIUS_SERVERS_MAX};
use crate::secrets::refuse_hidden;
use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{
    KeyDefinition, MacFormat, Octets, RadiusSettings, Settings, UserNameSource,
};
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// The port of Access-Requests (RFC 2865 section 3). Accounting uses the next one.
const ACCESS_PORT: u16 = 1812;
const RECHECK_SECONDS_DEFAULT: u32 = 3600;
const REJECT_LIMIT_PERCENT_DEFAULT: u8 = 30;
const INTERIM_SECONDS_DEFAULT: u32 = 3600;
/// The shortest interval that RFC 2869 section 5.16 recommends.
const INTERIM_SECONDS_MIN: u32 = 600;

/// Reads the key `radius` of a subnet. `is_configured` tells whether the file has `[radius]`.
pub(super) fn is_used(subnet: &mut Section<'_>, is_configured: bool) -> bool {
    let Some(item) = subnet.take("radius") else { return false };
    let is_used = item.boolean().unwrap_or(false);
    if is_used && !is_configured {
        item.fail(
            "there is no [radius] section; add one with `servers`, `secret` and `nas_address`",
        );
    }
    is_used
}

/// Reads `[radius]`, after the keys and the subnets of both families.
pub(super) fn read(item: Option<ConfigValue<'_>>, settings: &mut Settings) {
    let Some(item) = item else { return };
    let Some(mut section) = item.section() else { return };
    extend_to_links(settings);
    let has_subnet = settings.subnets.iter().any(|subnet| subnet.clients.uses_radius);
    let has_subnet6 = settings.ipv6.subnets.iter().any(|subnet| subnet.clients.uses_radius);
    if !has_subnet && !has_subnet6 {
        item.warn("no subnet uses RADIUS; add `radius = true` to a [[subnet]] or [[subnet6]]");
    }

    let listed = section.need("servers", "add a setting such as servers = [\"192.0.2.30\"]");
    let listed = listed.map(|item| servers(&item, ACCESS_PORT)).unwrap_or_default();
    let accounting_servers = match section.take("accounting_servers") {
        Some(item) => servers(&item, ACCESS_PORT + 1),
        None => listed.iter().map(|server| next_port(*server)).collect(),
    };
    let has_access = section.take("access").and_then(|item| item.boolean()).unwrap_or(true);
    let has_accounting = section.take("accounting").and_then(|item| item.boolean()).unwrap_or(true);
    if !has_access && !has_accounting {
        item.fail("`access` and `accounting` are both off; turn one on, or remove [radius]");
    }

    let secret = section.need("secret", "add the secret that the RADIUS servers have for us");
    let secret = secret.and_then(|item| item.parse(secret_text));
    let password = section.take("password").and_then(|item| item.parse(secret_text));
    let nas_address = section.need(
        "nas_address",
        "add the address that identifies this cluster, such as nas_address = \"192.0.2.1\"",
    );
    let nas_address = nas_address.and_then(|item| item.parse(ip_address));
    let nas_identifier = section.take("nas_identifier").and_then(|item| item.parse(identifier));

    let common_name = section.take("user_name");
    let own_name6 = section.take("user_name6");
    let source = |item: Option<&ConfigValue<'_>>| {
        item.and_then(|item| item.parse(|text| user_name(text, &settings.keys)))
    };
    let user_name = source(common_name.as_ref()).unwrap_or_default();
    let user_name6 = source(own_name6.as_ref()).unwrap_or_else(|| user_name.clone());
    if let Some(item) = common_name.as_ref().filter(|_| has_subnet) {
        check_family(item, &user_name, false, settings);
    }
    if let Some(item) = own_name6.as_ref().or(common_name.as_ref()).filter(|_| has_subnet6) {
        check_family(item, &user_name6, true, settings);
    }
    let mac_format = section.take("mac_format").and_then(|item| item.parse(mac_format));

    let recheck_seconds = section.take("recheck").and_then(|item| item.parse(recheck));
    let policy = |text: &str| value::choice(text, &[("known", false), ("all", true)]);
    let admits_all = section.take("unreachable").and_then(|item| item.parse(policy));
    let reject_limit = section.take("reject_limit").and_then(|item| item.integer(1..=100));
    let interim_seconds = section.take("interim").and_then(|item| item.parse(interim));
    section.finish();

    settings.radius = Some(Box::new(RadiusSettings {
        servers: if has_access { listed } else { Vec::new() },
        accounting_servers: if has_accounting { accounting_servers } else { Vec::new() },
        secret: secret.unwrap_or_default(),
        password: password.unwrap_or_default(),
        nas_address: nas_address.unwrap_or(Ipv4Addr::UNSPECIFIED.into()),
        nas_identifier: nas_identifier.unwrap_or_default(),
        user_name,
        user_name6,
        mac_format: mac_format
            .unwrap_or(MacFormat { separator: ":".to_owned(), is_upper_case: false }),
        recheck_seconds: recheck_seconds.unwrap_or(RECHECK_SECONDS_DEFAULT),
        admits_all_if_unreachable: admits_all.unwrap_or(false),
        reject_limit_percent: reject_limit
            .map_or(REJECT_LIMIT_PERCENT_DEFAULT, |percent| percent as u8),
        interim_seconds: interim_seconds.unwrap_or(INTERIM_SECONDS_DEFAULT),
    }));
}

/// Turns RADIUS on for the other subnets of each shared network that uses it. A client is
/// authorized before its subnet is chosen.
fn extend_to_links(settings: &mut Settings) {
    let used = settings.subnets.iter().filter(|subnet| subnet.clients.uses_radius);
    let networks: BTreeSet<String> = used.filter_map(|subnet| subnet.network.clone()).collect();
    for subnet in &mut settings.subnets {
        subnet.clients.uses_radius |=
            subnet.network.as_ref().is_some_and(|name| networks.contains(name));
    }
    let used = settings.ipv6.subnets.iter().filter(|subnet| subnet.clients.uses_radius);
    let networks: BTreeSet<String> = used.filter_map(|subnet| subnet.network.clone()).collect();
    for subnet in &mut settings.ipv6.subnets {
        subnet.clients.uses_radius |=
            subnet.network.as_ref().is_some_and(|name| networks.contains(name));
    }
}

fn servers(list: &ConfigValue<'_>, default_port: u16) -> Vec<SocketAddr> {
    let servers = list.parse_each(|text| server(text, default_port));
    if !(1..=RADIUS_SERVERS_MAX).contains(&list.items().len()) {
        list.fail(format!("list 1 to {RADIUS_SERVERS_MAX} servers"));
    } else if servers.iter().collect::<BTreeSet<_>>().len() < servers.len() {
        list.fail("a server is listed twice; remove the duplicate");
    }
    servers
}

fn server(text: &str, default_port: u16) -> Result<SocketAddr, String> {
    let without_port = |_| text.parse().map(|ip: IpAddr| SocketAddr::new(ip, default_port));
    let server = text.parse::<SocketAddr>().or_else(without_port).ok();
    let is_usable = |server: &SocketAddr| {
        server.port() != 0 && !server.ip().is_unspecified() && !server.ip().is_multicast()
    };
    server.filter(is_usable).ok_or_else(|| {
        format!(
            "`{text}` is not the IP address of a server; use a value such as \"192.0.2.30\", \
             \"192.0.2.30:{default_port}\" or \"[2001:db8::30]:{default_port}\""
        )
    })
}

fn next_port(server: SocketAddr) -> SocketAddr {
    SocketAddr::new(server.ip(), server.port().saturating_add(1))
}

/// Checks a secret or password. The error does not repeat it.
fn secret_text(text: &str) -> Result<Octets, String> {
    refuse_hidden(text)?;
    match text.len() {
        1..=RADIUS_SECRET_LEN_MAX => Ok(text.as_bytes().into()),
        _ => Err(format!("must be 1 to {RADIUS_SECRET_LEN_MAX} bytes long")),
    }
}

fn ip_address(text: &str) -> Result<IpAddr, String> {
    text.parse()
        .map_err(|_| format!("`{text}` is not an IP address; use a value such as \"192.0.2.1\""))
}

fn identifier(text: &str) -> Result<String, String> {
    match text.len() {
        1..=RADIUS_ATTRIBUTE_LEN_MAX => Ok(text.to_owned()),
        _ => Err(format!("must be 1 to {RADIUS_ATTRIBUTE_LEN_MAX} bytes long")),
    }
}

fn user_name(text: &str, keys: &[KeyDefinition]) -> Result<UserNameSource, String> {
    match text {
        "mac" => Ok(UserNameSource::Mac),
        "client-id" | "duid" => Ok(UserNameSource::ClientId),
        "circuit-id" | "interface-id" => Ok(UserNameSource::CircuitId),
        "remote-id" => Ok(UserNameSource::RemoteId),
        "subscriber-id" => Ok(UserNameSource::SubscriberId),
        _ => match keys.iter().find(|key| key.name == text) {
            Some(key) if key.is_stored_with_leases() => Ok(UserNameSource::Key(text.to_owned())),
            Some(_) => Err(format!(
                "the key `{text}` uses a field that leases do not store, so accounting could not \
                 name the subscriber; use only the MAC address, the client identifier or DUID, \
                 giaddr and `relay.` fields"
            )),
            None => Err(format!(
                "`{text}` is not a valid value; use \"mac\", \"client-id\", \"duid\", \
                 \"circuit-id\", \"remote-id\", \"subscriber-id\" or the name of a [[key]]"
            )),
        },
    }
}

/// Refuses a key that no client of this address family has.
fn check_family(
    item: &ConfigValue<'_>,
    source: &UserNameSource,
    is_ipv6: bool,
    settings: &Settings,
) {
    let UserNameSource::Key(name) = source else { return };
    if settings.key(name.as_bytes()).is_some_and(|key| !key.family.has(is_ipv6)) {
        let protocol = if is_ipv6 { "DHCPv6" } else { "DHCPv4" };
        item.fail(format!(
            "{protocol} clients do not have the key `{name}`; change its `family`, or set \
             `user_name` and `user_name6` to different values"
        ));
    }
}

fn mac_format(text: &str) -> Result<MacFormat, String> {
    let separator = [":", "-", ""].into_iter().find(|separator| {
        ["aa", "bb", "cc", "dd", "ee", "ff"].join(separator).eq_ignore_ascii_case(text)
    });
    let is_upper_case = text == text.to_ascii_uppercase();
    let has_one_case = is_upper_case || text == text.to_ascii_lowercase();
    match separator.filter(|_| has_one_case) {
        Some(separator) => Ok(MacFormat { separator: separator.to_owned(), is_upper_case }),
        None => Err(format!(
            "`{text}` is not a valid format; use \"aa:bb:cc:dd:ee:ff\", \"aa-bb-cc-dd-ee-ff\" or \
             \"aabbccddeeff\", in lower or upper case"
        )),
    }
}

fn recheck(text: &str) -> Result<u32, String> {
    match value::duration(text)? {
        0 => Err("must not be 0; the default is \"1h\"".to_owned()),
        seconds => Ok(seconds),
    }
}

fn interim(text: &str) -> Result<u32, String> {
    match value::duration(text)? {
        1..INTERIM_SECONDS_MIN => {
            Err("must be at least \"10m\", or \"0s\" to send no Interim-Updates".to_owned())
        }
        seconds => Ok(seconds),
    }
}

#[cfg(test)]
mod tests;
