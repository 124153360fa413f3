//! Converts hosts between their JSON form and the ledger's records.

use super::host_entry::{HostBoot, HostEntry};
use super::network::boot::{self, BootKeys};
use super::network::definitions::Definitions;
use super::network::{options, vpns};
use super::{labels, stored_text, value};
use ops_config_file::{Problems, Section, parse};
use replication_ledger::{Boot, Globals, Host, Octets, OptionValue, ReservationKey, VpnAddress};
use serde_json::{Map, Value};
use std::net::Ipv4Addr;

/// The most keys of one host.
const KEYS_LEN_MAX: usize = 64;
/// The most octets of a name.
const NAME_LEN_MAX: usize = 128;

/// Parses a host. Without a name, its first key is the name.
///
/// # Errors
/// The problem, with the key.
pub fn host(entry: &HostEntry, globals: &Globals) -> Result<Host, String> {
    let keys = host_keys(entry)?;
    if keys.is_empty() || keys.len() > KEYS_LEN_MAX {
        return Err(format!(
            "has {} keys; give 1 to {KEYS_LEN_MAX} of mac, client-id, circuit-id, remote-id, \
             subscriber-id, relay-id",
            keys.len()
        ));
    }
    let name = match entry.name.is_empty() {
        true => keys[0].to_string().replace([' ', '/'], "-"),
        false => entry.name.clone(),
    };
    if name.len() > NAME_LEN_MAX || name.chars().any(|c| c.is_control() || c == '/') {
        return Err(format!(
            "name: must have at most {NAME_LEN_MAX} octets, and neither `/` nor control characters"
        ));
    }
    let vpn = entry.vpn.as_deref().unwrap_or_default();
    let vpn = vpns::number_of_vpn(globals, vpn).map_err(|error| format!("vpn: {error}"))?;
    let subnet = entry.subnet.as_deref().map(value::prefix).transpose();
    let subnet = subnet.map_err(|reason| format!("subnet: {reason}"))?;
    if subnet.is_none() && keys.iter().any(|key| matches!(key, ReservationKey::CircuitId(_))) {
        return Err("circuit-id: two relay agents may use the same one; add the subnet".into());
    }
    if let Some(subnet) = subnet
        && !globals.settings.subnets.iter().any(|s| s.prefix == subnet && s.vpn.number() == vpn)
    {
        return Err(format!("subnet: {subnet} is not in network.toml"));
    }
    let mut places = Vec::new();
    let addresses = entry.address.iter().map(|text| {
        let address = value::address(text).map_err(|reason| format!("address: {reason}"))?;
        let place = globals.settings.subnet_of(VpnAddress { vpn, ip: address });
        let place = place.filter(|place| subnet.is_none_or(|subnet| subnet == place.prefix));
        let Some(place) = place else {
            return Err(format!("address: {address} is in no subnet of this host"));
        };
        if places.contains(&place.prefix) {
            return Err(format!("address: {address} is the second one in {}", place.prefix));
        }
        places.push(place.prefix);
        Ok(address)
    });
    let addresses = addresses.collect::<Result<Vec<Ipv4Addr>, String>>()?;
    for class in &entry.classes {
        if !globals.settings.classes.iter().any(|known| known.name == *class) {
            return Err(format!("classes: there is no [[class]] `{class}` in network.toml"));
        }
    }
    labels::check_all(&entry.labels).map_err(|reason| format!("labels: {reason}"))?;
    let lease_seconds = entry.lease.as_deref().map(value::lease_time).transpose();
    let texts = serde_json::to_string(&entry.options).unwrap_or_default();
    Ok(Host {
        vpn,
        subnet,
        addresses: addresses.into(),
        host_name: entry.hostname.as_deref().map(Into::into),
        options: read_options(&entry.options, &globals.settings.source)?.into(),
        options_source: if entry.options.is_empty() { Box::default() } else { texts.into() },
        boot: read_boot(&entry.boot)?,
        lease_seconds: lease_seconds.map_err(|reason| format!("lease: {reason}"))?,
        classes: entry.classes.iter().map(|class| class.as_str().into()).collect(),
        is_blocked: entry.blocked,
        note: entry.note.as_deref().unwrap_or_default().into(),
        labels: entry.labels.iter().map(|label| label.as_str().into()).collect(),
        ..Host::new(&name, keys)
    })
}

/// Returns the keys of a host.
///
/// # Errors
/// The problem of one of them.
pub fn host_keys(entry: &HostEntry) -> Result<Vec<ReservationKey>, String> {
    type Read = fn(&str) -> Result<ReservationKey, String>;
    let kinds: [(&str, &[String], Read); 6] = [
        ("mac", &entry.mac, |text| value::mac(text).map(ReservationKey::Hardware)),
        ("client-id", &entry.client_id, |text| {
            value::hex(text).map(ReservationKey::ClientIdentifier)
        }),
        ("circuit-id", &entry.circuit_id, |text| {
            value::identifier(text).map(ReservationKey::CircuitId)
        }),
        ("remote-id", &entry.remote_id, |text| {
            value::identifier(text).map(ReservationKey::RemoteId)
        }),
        ("subscriber-id", &entry.subscriber_id, |text| {
            value::identifier(text).map(ReservationKey::SubscriberId)
        }),
        ("relay-id", &entry.relay_id, |text| value::identifier(text).map(ReservationKey::RelayId)),
    ];
    let mut keys = Vec::new();
    for (name, texts, read) in kinds {
        for text in texts {
            let key = read(text).map_err(|reason| format!("{name}: {reason}"))?;
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
    }
    Ok(keys)
}

/// Parses options as in network.toml. Only if it defines options of its own, `source` is read for
/// them.
fn read_options(options: &Map<String, Value>, source: &Octets) -> Result<Vec<OptionValue>, String> {
    if options.is_empty() {
        return Ok(Vec::new());
    }
    let text = toml::to_string(options).map_err(|error| format!("options: {error}"))?;
    match read_options_with(&text, &Definitions::default()) {
        Err(_) if !source.is_empty() => {
            let source = stored_text(source).unwrap_or_default();
            let problems = Problems::new(&source);
            let table = parse(&source, &problems);
            let definitions =
                table.as_ref().map(|table| Definitions::read(&mut Section::root(table, &problems)));
            read_options_with(&text, &definitions.unwrap_or_default())
        }
        read => read,
    }
}

fn read_options_with(text: &str, definitions: &Definitions) -> Result<Vec<OptionValue>, String> {
    read_toml(text, "options", |section| options::read(&section, definitions))
}

fn read_boot(boot: &HostBoot) -> Result<Boot, String> {
    if boot.is_empty() {
        return Ok(Boot::default());
    }
    let text = toml::to_string(boot).map_err(|error| format!("boot: {error}"))?;
    read_toml(&text, "boot", |section| BootKeys::read(section).values)
}

/// Parses a text that was made from JSON, so its lines have no meaning for the caller.
fn read_toml<T>(text: &str, key: &str, read: impl FnOnce(Section<'_>) -> T) -> Result<T, String> {
    let problems = Problems::new(text);
    let table = parse(text, &problems);
    let value = table.as_ref().map(|table| read(Section::root(table, &problems)));
    drop(table);
    let concluded = problems.conclude(key, value);
    concluded.map(|(value, _)| value).map_err(|invalid| {
        let reasons = invalid.problems.iter().map(|p| format!("{key}.{}: {}", p.key, p.reason));
        reasons.collect::<Vec<_>>().join("; ")
    })
}

/// Returns the JSON form of a host.
pub fn host_entry(host: &Host, globals: &Globals) -> HostEntry {
    let mut entry = HostEntry {
        name: host.name.to_string(),
        vpn: vpns::vpn_of_number(globals, host.vpn),
        subnet: host.subnet.map(|subnet| subnet.to_string()),
        address: host.addresses.iter().map(Ipv4Addr::to_string).collect(),
        hostname: host.host_name.as_deref().map(str::to_owned),
        boot: HostBoot {
            next_server: Some(host.boot.next_server)
                .filter(|server| !server.is_unspecified())
                .map(|server| server.to_string()),
            server_name: Some(host.boot.server_name.clone()).filter(|name| !name.is_empty()),
            file: Some(host.boot.file.clone()).filter(|file| !file.is_empty()),
            script: Some(host.boot.script.to_string()).filter(|script| !script.is_empty()),
            without: (boot::FIELDS.iter().filter(|(_, field)| host.boot.without & field != 0))
                .map(|(name, _)| (*name).to_owned())
                .collect(),
        },
        lease: host.lease_seconds.map(value::display_lease_time),
        options: serde_json::from_str(&host.options_source).unwrap_or_default(),
        classes: host.classes.iter().map(|class| class.to_string()).collect(),
        blocked: host.is_blocked,
        note: Some(host.note.to_string()).filter(|note| !note.is_empty()),
        labels: host.labels.iter().map(|label| label.to_string()).collect(),
        version: Some(host_version(globals.epoch, host.changed_index)),
        ..HostEntry::default()
    };
    for key in &host.keys {
        match key {
            ReservationKey::Hardware(hardware) => entry.mac.push(hardware.to_string()),
            ReservationKey::ClientIdentifier(octets) => entry.client_id.push(octets.to_string()),
            ReservationKey::CircuitId(octets) => entry.circuit_id.push(identifier_text(octets)),
            ReservationKey::RemoteId(octets) => entry.remote_id.push(identifier_text(octets)),
            ReservationKey::SubscriberId(octets) => {
                entry.subscriber_id.push(identifier_text(octets));
            }
            ReservationKey::RelayId(octets) => entry.relay_id.push(identifier_text(octets)),
            ReservationKey::Matching(_) => {}
        }
    }
    entry
}

/// Returns the text that [`value::identifier`] parses: the identifier itself if it is printable. It
/// has no space, because spaces separate identifiers in a CSV file.
fn identifier_text(octets: &Octets) -> String {
    let is_plain = !octets.starts_with(b"0x") && octets.iter().all(|o| o.is_ascii_graphic());
    match is_plain {
        true => String::from_utf8_lossy(octets).into_owned(),
        false => format!("0x{octets}"),
    }
}

/// Returns the version of a host. After a partner-down, a log index may be repeated with other
/// contents, so the epoch is part of it.
fn host_version(epoch: u64, changed_index: u64) -> String {
    format!("{epoch}-{changed_index}")
}
