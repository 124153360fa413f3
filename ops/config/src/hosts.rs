//! Converts hosts between their JSON form and the ledger's records.

use super::host_entry::{HostBoot, HostEntry, HostRadius};
use super::network::boot::{self, BootKeys};
use super::network::definitions::Definitions;
use super::network::{options, vpns};
use super::{hosts6, labels, named_key, stored_text, value};
use ops_config_file::{Problems, Section, parse};
use replication_ledger::{
    Boot, Globals, Host, KeyDefinition, Octets, ReservationKey, Settings, VpnAddress,
};
use serde_json::{Map, Value};
use std::net::Ipv4Addr;
use std::sync::{Arc, OnceLock};

/// The most keys of one host.
const KEYS_LEN_MAX: usize = 64;
/// The most octets of a name.
const NAME_LEN_MAX: usize = 128;

pub(crate) const TRANSFER_NEEDS_LINE: &str = "only a reservation for a port or subscriber line can \
    pass to a new device; identify it by circuit-id, remote-id, subscriber-id, relay-id or a key \
    that uses only `relay.` fields, or turn off `transfer`";

const FROM_RADIUS: &str = "this host comes from RADIUS, and is read-only; change the subscriber in \
    the RADIUS database, or override it with a host that has the same identifier and another name";

/// Parses a host. Without a name, its first key is the name.
///
/// # Errors
/// The problem, with the key.
pub fn host(entry: &HostEntry, globals: &Globals) -> Result<Host, String> {
    changed_host(entry, globals, |_| None)
}

/// Does the same as [`HostReader::read`], for a single host.
///
/// # Errors
/// Those of [`host`].
pub fn changed_host(
    entry: &HostEntry,
    globals: &Globals,
    known: impl FnOnce(&str) -> Option<Arc<Host>>,
) -> Result<Host, String> {
    HostReader::default().read(entry, globals, known)
}

/// Parses many hosts for one configuration, and reads its option definitions at most once.
#[derive(Debug, Default)]
pub struct HostReader {
    definitions: OnceLock<Definitions>,
}

impl HostReader {
    /// Parses a host that may replace the one that `known` finds by name. An entry that says nothing
    /// about IPv6 keeps that part, so that a provisioning system that knows only IPv4 deletes nothing.
    ///
    /// # Errors
    /// Those of [`host`].
    pub fn read(
        &self,
        entry: &HostEntry,
        globals: &Globals,
        known: impl FnOnce(&str) -> Option<Arc<Host>>,
    ) -> Result<Host, String> {
        read_host(self, entry, globals, known)
    }

    fn definitions(&self, source: &Octets) -> &Definitions {
        self.definitions.get_or_init(|| {
            let source = stored_text(source).unwrap_or_default();
            let problems = Problems::new(&source);
            let table = parse(&source, &problems);
            let definitions =
                table.as_ref().map(|table| Definitions::read(&mut Section::root(table, &problems)));
            definitions.unwrap_or_default()
        })
    }
}

fn read_host(
    reader: &HostReader,
    entry: &HostEntry,
    globals: &Globals,
    known: impl FnOnce(&str) -> Option<Arc<Host>>,
) -> Result<Host, String> {
    let mut keys = host_keys(entry)?;
    let name = match keys.first().filter(|_| entry.name.is_empty()) {
        Some(key) => key.to_string().replace([' ', '/'], "-"),
        None => entry.name.clone(),
    };
    let known = known(&name);
    if entry.radius.is_some() || known.as_ref().is_some_and(|known| known.radius.is_some()) {
        return Err(FROM_RADIUS.to_owned());
    }
    let kept = known.filter(|_| entry.ipv6.is_none());
    let kept_keys = kept.iter().flat_map(|kept| &kept.keys);
    keys.extend(kept_keys.filter(|key| matches!(key, ReservationKey::Duid(_))).cloned());
    if keys.is_empty() || keys.len() > KEYS_LEN_MAX {
        return Err(format!(
            "the host has {} identifiers, but must have 1 to {KEYS_LEN_MAX}; the identifier \
             types are mac, client-id, circuit-id, remote-id, subscriber-id, relay-id, key and \
             ipv6.duid",
            keys.len()
        ));
    }
    let defined = &globals.settings.keys;
    for key in &keys {
        named_key::check(key, defined, &[]).map_err(|reason| format!("key: {reason}"))?;
    }
    if entry.transfer && !keys.iter().any(|key| key.names_line(defined)) {
        return Err(format!("transfer: {TRANSFER_NEEDS_LINE}"));
    }
    if name.len() > NAME_LEN_MAX || name.chars().any(|c| c.is_control() || c == '/') {
        return Err(format!(
            "name: must be at most {NAME_LEN_MAX} bytes long and must not contain `/` or control \
             characters"
        ));
    }
    let vpn = entry.vpn.as_deref().unwrap_or_default();
    let vpn =
        vpns::number_of_vpn(globals, vpn).map_err(|error| format!("vpn: there is no {error}"))?;
    if let Some(text) = entry.subnet.as_deref().filter(|text| value::prefix6(text).is_ok()) {
        return Err(format!(
            "subnet: `{text}` is not an IPv4 subnet; put an IPv6 subnet in \
            `ipv6.subnet`"
        ));
    }
    let subnet = entry.subnet.as_deref().map(value::prefix).transpose();
    let subnet = subnet.map_err(|reason| format!("subnet: {reason}"))?;
    let has_subnet6 = entry.ipv6().is_some_and(|part| part.subnet.is_some())
        || kept.as_ref().is_some_and(|kept| kept.subnet6().is_some());
    if subnet.is_none() && has_subnet6 && !(entry.address.is_empty() && entry.client_id.is_empty())
    {
        return Err(
            "subnet: an IPv4 subnet is required when `ipv6.subnet` is set; otherwise, the \
            reservation would not apply to DHCPv4"
                .into(),
        );
    }
    if subnet.is_none()
        && !has_subnet6
        && keys.iter().any(|key| matches!(key, ReservationKey::CircuitId(_)))
    {
        return Err(
            "circuit-id: a circuit ID is not unique across relay agents; specify the subnet as \
             well"
                .into(),
        );
    }
    if let Some(subnet) = subnet
        && globals
            .settings
            .subnet_of(VpnAddress { vpn, ip: subnet.address })
            .is_none_or(|it| it.prefix != subnet)
    {
        return Err(format!("subnet: {subnet} is not defined in network.toml"));
    }
    let mut places = Vec::new();
    let addresses = entry.address.iter().map(|text| {
        if value::address6(text).is_ok() {
            return Err(format!(
                "address: `{text}` is not an IPv4 address; put IPv6 addresses in \
                `ipv6.address`"
            ));
        }
        let address = value::address(text).map_err(|reason| format!("address: {reason}"))?;
        let place = globals.settings.subnet_of(VpnAddress { vpn, ip: address });
        let place = place.filter(|place| subnet.is_none_or(|subnet| subnet == place.prefix));
        let Some(place) = place else {
            return Err(format!(
                "address: {address} is not in any subnet where this reservation applies"
            ));
        };
        if places.contains(&place.prefix) {
            return Err(format!(
                "address: {address} would be this host's second address in {}; a host can have \
                 only one address per subnet",
                place.prefix
            ));
        }
        places.push(place.prefix);
        Ok(address)
    });
    let addresses = addresses.collect::<Result<Vec<Ipv4Addr>, String>>()?;
    let has_only_duids = keys.iter().all(|key| matches!(key, ReservationKey::Duid(_)));
    if has_only_duids && !addresses.is_empty() {
        return Err(
            "address: DHCPv4 clients are not identified by DUID; add a `mac` or `client-id` to \
             the reservation"
                .into(),
        );
    }
    let is_ipv6_only = subnet.is_none() && has_subnet6 || has_only_duids;
    for class in &entry.classes {
        let Some(known) = globals.settings.classes.iter().find(|known| known.name == *class) else {
            return Err(format!("classes: there is no [[class]] `{class}` in network.toml"));
        };
        if is_ipv6_only && !known.family.has_ipv6() {
            return Err(format!(
                "classes: `{class}` applies only to DHCPv4 clients; set family = \"all\" in that \
                 class"
            ));
        }
    }
    labels::check_all(&entry.labels).map_err(|reason| format!("labels: {reason}"))?;
    let lease_seconds = entry.lease.as_deref().map(value::lease_time).transpose();
    let options = read_options(
        reader,
        &entry.options,
        "options",
        &globals.settings.source,
        |section, known| options::read(&section, known),
    );
    let host = Host {
        vpn,
        subnet,
        addresses: addresses.into(),
        host_name: entry.hostname.as_deref().map(Into::into),
        options: options?.into(),
        options_source: options_source(&entry.options),
        boot: read_boot(&entry.boot)?,
        lease_seconds: lease_seconds.map_err(|reason| format!("lease: {reason}"))?,
        classes: entry.classes.iter().map(|class| class.as_str().into()).collect(),
        is_blocked: entry.blocked,
        allows_transfer: entry.transfer,
        note: entry.note.as_deref().unwrap_or_default().into(),
        labels: entry.labels.iter().map(|label| label.as_str().into()).collect(),
        ..Host::new(&name, keys)
    };
    let ipv6 = match entry.ipv6() {
        Some(part) => hosts6::read(reader, part, &host, &globals.settings)?,
        None => kept.and_then(|kept| kept.ipv6.clone()),
    };
    let host = Host { ipv6, ..host };
    check_key_families(&host, defined).map_err(|reason| format!("key: {reason}"))?;
    Ok(host)
}

/// Refuses reserved addresses of a family whose clients can have none of the host's keys.
fn check_key_families(host: &Host, defined: &[KeyDefinition]) -> Result<(), String> {
    let reserves = [(false, !host.addresses.is_empty()), (true, host.leases6().next().is_some())];
    for (is_ipv6, _) in reserves.into_iter().filter(|(_, reserves)| *reserves) {
        let checks = host.keys.iter().map(|key| named_key::check(key, defined, &[is_ipv6]));
        checks.reduce(Result::or).transpose()?;
    }
    Ok(())
}

/// Gives a host that has one address and no subnet the subnet of that address.
pub fn limit_to_own_subnet(host: &mut Host, settings: &Settings) {
    if let (None, &[ip]) = (host.subnet, &*host.addresses) {
        host.subnet = settings.subnet_of(VpnAddress { vpn: host.vpn, ip }).map(|it| it.prefix);
    }
    if let (None, [], Some(part)) = (host.subnet, &*host.addresses, &mut host.ipv6)
        && let (None, &[ip]) = (part.subnet, &*part.addresses)
    {
        part.subnet = settings.ipv6.subnet_of(host.vpn, ip).map(|it| it.prefix);
    }
}

/// Returns the keys of a host.
///
/// # Errors
/// The problem of one of them.
pub fn host_keys(entry: &HostEntry) -> Result<Vec<ReservationKey>, String> {
    type Read = fn(&str) -> Result<ReservationKey, String>;
    let kinds: [(&str, &[String], Read); 8] = [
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
        ("key", &entry.key, named_key::parse),
        ("duid", entry.ipv6().map_or(&[], |part| &part.duid), |text| {
            value::duid(text).map(ReservationKey::Duid)
        }),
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
pub(crate) fn read_options<T>(
    reader: &HostReader,
    options: &Map<String, Value>,
    key: &str,
    source: &Octets,
    read: fn(Section<'_>, &Definitions) -> Vec<T>,
) -> Result<Vec<T>, String> {
    if options.is_empty() {
        return Ok(Vec::new());
    }
    let text = toml::to_string(options).map_err(|error| format!("{key}: {error}"))?;
    let read_with = |known: &Definitions| read_toml(&text, key, |section| read(section, known));
    match read_with(&Definitions::default()) {
        Err(_) if !source.is_empty() => read_with(reader.definitions(source)),
        read => read,
    }
}

/// Returns options as a host keeps them for display.
pub(crate) fn options_source(options: &Map<String, Value>) -> Box<str> {
    let text = (!options.is_empty()).then(|| serde_json::to_string(options).unwrap_or_default());
    text.unwrap_or_default().into()
}

fn read_boot(boot: &HostBoot) -> Result<Boot, String> {
    if boot.is_empty() {
        return Ok(Boot::default());
    }
    let text = toml::to_string(boot).map_err(|error| format!("boot: {error}"))?;
    read_toml(&text, "boot", |section| BootKeys::read(section, &Definitions::default()).values)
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
        transfer: host.allows_transfer,
        note: Some(host.note.to_string()).filter(|note| !note.is_empty()),
        labels: host.labels.iter().map(|label| label.to_string()).collect(),
        radius: host.radius.as_ref().map(|record| HostRadius {
            session_timeout: record.session_seconds,
            class: record.class_attributes.iter().map(identifier_text).collect(),
            ignored: record.ignored.iter().map(ToString::to_string).collect(),
        }),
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
            ReservationKey::Named(key) => entry.key.push(named_key::text(key)),
            ReservationKey::Matching(_) | ReservationKey::Duid(_) => {}
        }
    }
    entry.set_ipv6(hosts6::entry(host));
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
