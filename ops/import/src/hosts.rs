//! The host file: the clients that the operator knows.

use crate::keys::{KeyId, Keys};
use crate::network::Network;
use crate::options::{Definitions, octets_text};
use crate::parameters::Parameters;
use crate::prefix::Prefix;
use crate::report::{FileLine, ImportReport};
use crate::v6::hosts::Host6;
use ops_config::value::display_lease_time;
use serde::Serialize;
use serde_json::{Map, Value};
use server_wire::options::format::hexadecimal;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// The longest name in octets. A number may follow it.
const NAME_LEN_MAX: usize = 120;

/// The kind of a client's key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum KeyKind {
    Mac,
    ClientId,
    CircuitId,
    RemoteId,
    SubscriberId,
    RelayId,
    Duid,
    /// A `[[key]]`.
    Named(KeyId),
}

impl KeyKind {
    /// Returns its name in a reservation.
    pub(crate) fn name(self) -> &'static str {
        match self {
            KeyKind::Mac => "mac",
            KeyKind::ClientId => "client-id",
            KeyKind::CircuitId => "circuit-id",
            KeyKind::RemoteId => "remote-id",
            KeyKind::SubscriberId => "subscriber-id",
            KeyKind::RelayId => "relay-id",
            KeyKind::Duid => "duid",
            KeyKind::Named(_) => "key",
        }
    }
}

/// A key with its octets.
pub(crate) type HostKey = (KeyKind, Vec<u8>);

/// A host of the old configuration.
#[derive(Clone, Debug)]
pub(crate) struct Host {
    pub(crate) name: String,
    pub(crate) place: FileLine,
    pub(crate) keys: BTreeSet<HostKey>,
    /// The subnet in which the host counts. `None`: everywhere.
    pub(crate) subnet: Option<Prefix>,
    pub(crate) addresses: BTreeSet<Ipv4Addr>,
    pub(crate) host_name: Option<String>,
    /// The options and the boot fields, and the lease times if no class was left for them.
    pub(crate) parameters: Parameters,
    pub(crate) classes: BTreeSet<String>,
    pub(crate) blocked: bool,
    /// The old server gives the address to whichever device has one of the keys.
    pub(crate) ignores_leases: bool,
    /// False if it replaces a class, whose clients were not `known` to the old server.
    pub(crate) is_known: bool,
    pub(crate) note: Option<String>,
    pub(crate) ipv6: Option<Box<Host6>>,
}

/// A line of the host file.
#[derive(Serialize)]
struct HostLine<'h> {
    name: &'h str,
    #[serde(skip_serializing_if = "Option::is_none")]
    subnet: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    mac: Vec<String>,
    #[serde(rename = "client-id", skip_serializing_if = "Vec::is_empty")]
    client_id: Vec<String>,
    #[serde(rename = "circuit-id", skip_serializing_if = "Vec::is_empty")]
    circuit_id: Vec<String>,
    #[serde(rename = "remote-id", skip_serializing_if = "Vec::is_empty")]
    remote_id: Vec<String>,
    #[serde(rename = "subscriber-id", skip_serializing_if = "Vec::is_empty")]
    subscriber_id: Vec<String>,
    #[serde(rename = "relay-id", skip_serializing_if = "Vec::is_empty")]
    relay_id: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    key: Vec<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    transfer: bool,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    address: &'h BTreeSet<Ipv4Addr>,
    #[serde(skip_serializing_if = "Option::is_none")]
    hostname: Option<&'h str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    lease: Option<String>,
    #[serde(skip_serializing_if = "Map::is_empty")]
    boot: Map<String, Value>,
    #[serde(skip_serializing_if = "Map::is_empty")]
    options: Map<String, Value>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    classes: &'h BTreeSet<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    blocked: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<&'h str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ipv6: Option<Value>,
}

impl Host {
    pub(crate) fn new(name: &str, place: &FileLine) -> Host {
        Host {
            name: name.to_owned(),
            place: place.clone(),
            keys: BTreeSet::new(),
            subnet: None,
            addresses: BTreeSet::new(),
            host_name: None,
            parameters: Parameters::default(),
            classes: BTreeSet::new(),
            blocked: false,
            ignores_leases: false,
            is_known: true,
            note: None,
            ipv6: None,
        }
    }

    /// Returns the line of the host file, without its end of line.
    pub(crate) fn line(&self, definitions: &Definitions, named: &Keys) -> String {
        let keys = |kind| {
            let own = self.keys.iter().filter(move |(own, _)| *own == kind);
            own.map(|(kind, octets)| key_text(*kind, octets)).collect()
        };
        let has_line = self.keys.iter().any(|(kind, _)| match kind {
            KeyKind::Mac | KeyKind::ClientId | KeyKind::Duid => false,
            KeyKind::Named(key) => named.get(*key).is_line(),
            _ => true,
        });
        let key = self.keys.iter().filter_map(|(kind, octets)| match kind {
            KeyKind::Named(key) => {
                Some(format!("{}={}", named.get(*key).name, key_text(*kind, octets)))
            }
            _ => None,
        });
        let line = HostLine {
            name: &self.name,
            subnet: self.subnet.map(|subnet| subnet.to_string()),
            mac: keys(KeyKind::Mac),
            client_id: keys(KeyKind::ClientId),
            circuit_id: keys(KeyKind::CircuitId),
            remote_id: keys(KeyKind::RemoteId),
            subscriber_id: keys(KeyKind::SubscriberId),
            relay_id: keys(KeyKind::RelayId),
            key: key.collect(),
            transfer: self.ignores_leases && has_line && !self.addresses.is_empty(),
            address: &self.addresses,
            hostname: self.host_name.as_deref(),
            lease: self.parameters.lease.default.map(display_lease_time),
            boot: self.parameters.boot.table(),
            options: definitions.table(&self.parameters.options),
            classes: &self.classes,
            blocked: self.blocked,
            note: self.note.as_deref(),
            ipv6: self.ipv6.as_ref().map(|own| own.table(keys(KeyKind::Duid))),
        };
        // These values always have a JSON form.
        serde_json::to_string(&line).unwrap_or_default()
    }

    /// True if it gives its client more than classes.
    pub(crate) fn has_settings(&self) -> bool {
        let has_ipv6 =
            |own: &Host6| !own.leases.is_empty() || !own.options.is_empty() || own.valid.is_some();
        !self.addresses.is_empty()
            || self.parameters != Parameters::default()
            || self.host_name.is_some()
            || self.blocked
            || self.ipv6.as_deref().is_some_and(has_ipv6)
    }

    /// True if the hosts differ only in their names, keys and addresses.
    pub(crate) fn is_alike(&self, other: &Host) -> bool {
        self.host_name == other.host_name
            && self.parameters == other.parameters
            && self.classes == other.classes
            && self.blocked == other.blocked
            && self.is_known == other.is_known
    }
}

/// Returns a key as in `[[subnet.reservation]]`.
pub(crate) fn key_text(kind: KeyKind, octets: &[u8]) -> String {
    let is_text = octets.iter().all(|octet| (0x20..0x7f).contains(octet));
    match kind {
        KeyKind::Mac | KeyKind::ClientId | KeyKind::Duid => hexadecimal(octets),
        _ if is_text && !octets.starts_with(b"0x") => String::from_utf8_lossy(octets).into_owned(),
        KeyKind::Named(_) => octets_text(octets),
        _ => format!("0x{}", hexadecimal(octets)),
    }
}

/// Corrects the hosts for the import: an address belongs to one host, and so does a key on its
/// link. Reports what is left out.
pub(crate) fn settle(hosts: Vec<Host>, network: &Network, report: &mut ImportReport) -> Vec<Host> {
    let prefixes: Vec<Prefix> = network.subnets.iter().map(|subnet| subnet.prefix).collect();
    let ignores_client_ids = network.ignores_client_ids();
    let prefix_of = |address| Prefix::find(&prefixes, address);
    let mut settled: Vec<Host> = Vec::new();
    let mut by_address: BTreeMap<Ipv4Addr, usize> = BTreeMap::new();
    for mut host in hosts {
        if host.subnet.is_some_and(|subnet| prefixes.binary_search(&subnet).is_err()) {
            let advice =
                "This host's subnet was not imported. Add the host to another subnet manually.";
            report.missing(&host.place, &format!("host {}", host.name), advice);
            continue;
        }
        check_addresses(&mut host, &prefix_of, report);
        if ignores_client_ids
            && !host.keys.is_empty()
            && host.keys.iter().all(|(kind, _)| *kind == KeyKind::ClientId)
        {
            let advice = "This host has only a client identifier, which is ignored in subnets \
                that set `ignore_client_id`. Add the client's MAC address to its entry in \
                hosts.jsonl.";
            report.changed(&host.place, &format!("host {}", host.name), advice);
        }
        let twin = host.addresses.iter().find_map(|address| by_address.get(address).copied());
        match twin {
            None => {
                by_address.extend(host.addresses.iter().map(|address| (*address, settled.len())));
                settled.push(host);
            }
            // This is one machine with two interfaces, such as a dock and Wi-Fi.
            Some(twin)
                if settled[twin].is_alike(&host) && settled[twin].addresses == host.addresses =>
            {
                settled[twin].subnet = settled[twin].subnet.or(host.subnet);
                settled[twin].keys.append(&mut host.keys);
            }
            Some(twin) => report.missing(
                &host.place,
                &format!("host {}", host.name),
                format!(
                    "{} ({}) has the same address but different settings. Merge the two hosts in \
                     hosts.jsonl.",
                    settled[twin].name, settled[twin].place
                ),
            ),
        }
    }
    separate_keys(&mut settled, &prefix_of, &network.links(), report);
    settled
}

/// Removes addresses outside of all subnets, and the second ones in a subnet.
fn check_addresses(
    host: &mut Host,
    prefix_of: &impl Fn(Ipv4Addr) -> Option<Prefix>,
    report: &mut ImportReport,
) {
    let mut seen = BTreeSet::new();
    let (place, name, subnet) = (&host.place, &host.name, host.subnet);
    host.addresses.retain(|address| {
        let advice = match prefix_of(*address) {
            None => {
                "This address is not in any subnet defined in network.toml. Add the subnet, or \
                 correct the address."
            }
            Some(prefix) if subnet.is_some_and(|subnet| subnet != prefix) => {
                "This reserved address is outside the host's subnet. Correct the address or the \
                 subnet."
            }
            Some(prefix) if !seen.insert(prefix) => {
                "This host has another address in the same subnet. Only one address per subnet \
                 is allowed."
            }
            Some(_) => return true,
        };
        report.missing(place, &format!("host {name}: {address}"), advice);
        false
    });
}

/// If a client has several hosts, those with an address count only in its subnet.
fn separate_keys(
    hosts: &mut Vec<Host>,
    prefix_of: &impl Fn(Ipv4Addr) -> Option<Prefix>,
    links: &BTreeMap<Prefix, Prefix>,
    report: &mut ImportReport,
) {
    let mut uses: BTreeMap<HostKey, usize> = BTreeMap::new();
    for key in hosts.iter().flat_map(|host| &host.keys) {
        *uses.entry(key.clone()).or_default() += 1;
    }
    for host in hosts.iter_mut().filter(|host| host.subnet.is_none()) {
        let is_shared = host.keys.iter().any(|key| uses.get(key).is_some_and(|count| *count > 1));
        let needs_subnet = host.keys.iter().any(|(kind, _)| *kind == KeyKind::CircuitId);
        if let (true, [address]) =
            (is_shared || needs_subnet, &host.addresses.iter().copied().collect::<Vec<_>>()[..])
        {
            host.subnet = prefix_of(*address);
        }
    }
    let mut seen: BTreeMap<(HostKey, Option<Prefix>), (String, FileLine)> = BTreeMap::new();
    hosts.retain_mut(|host| {
        let (place, name) = (&host.place, &host.name);
        let subnet = host.subnet.and_then(|prefix| links.get(&prefix).copied());
        host.keys.retain(|key| {
            let advice = match seen.get(&(key.clone(), subnet)) {
                Some((other, at)) => {
                    format!(
                        "{other} ({at}) is a reservation for the same client. Merge the two \
                         hosts in hosts.jsonl."
                    )
                }
                None if key.0 == KeyKind::CircuitId && subnet.is_none() => {
                    "A circuit ID is not unique across relay agents. Add the host manually and \
                     specify its subnet."
                        .to_owned()
                }
                None => {
                    seen.insert((key.clone(), subnet), (name.clone(), place.clone()));
                    return true;
                }
            };
            report.missing(place, &format!("host {name}: {}", key_text(key.0, &key.1)), advice);
            false
        });
        !host.keys.is_empty()
    });
}

/// Replaces the characters that would need quotes in a shell, and shortens the name.
fn permitted(name: &str) -> String {
    let stays = |c: char| match c.is_ascii() {
        true => c.is_ascii_alphanumeric() || "-_.:".contains(c),
        false => !c.is_control() && !c.is_whitespace(),
    };
    let start = name.char_indices().take_while(|(at, c)| at + c.len_utf8() <= NAME_LEN_MAX);
    start.map(|(_, c)| if stays(c) { c } else { '-' }).collect()
}

/// Gives every host a unique name with permitted characters.
pub(crate) fn name(hosts: &mut [Host]) {
    let mut numbers: BTreeMap<String, u32> = BTreeMap::new();
    for host in hosts {
        let mut name = permitted(&host.name);
        if name.is_empty() {
            let first = host.keys.first().map(|(kind, octets)| key_text(*kind, octets));
            name = permitted(&first.unwrap_or_default());
        }
        host.name = name.clone();
        while numbers.contains_key(&host.name) {
            let number = numbers.entry(name.clone()).or_insert(1);
            *number += 1;
            host.name = format!("{name}-{number}");
        }
        numbers.insert(host.name.clone(), 1);
    }
}
