//! `dhcp-host`, and the file `ethers` of the old server.

use super::lines::Line;
use super::matchers::{by_hardware, by_name};
use super::names::{beside, rows};
use super::ranges::LEASE_MIN;
use super::values;
use super::{Importer, advice};
use crate::condition::Condition;
use crate::hosts::{Host, KeyKind};
use crate::network::{Class, Reservation};
use crate::option_type::hexadecimal;
use crate::parameters::{LeaseTimes, Parameters};
use crate::prefix::Prefix;
use crate::report::FileLine;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

const CONDITIONAL: &str = "a host reservation cannot be conditional on a tag; remove the tag, or \
    add a [[subnet.reservation]] with a `match` expression";

const WRONG_FORMAT: &str = "it has the format of /etc/hosts; if two copied files have the same \
    name, put the `dhcp-hostsfile` in its original subdirectory and import again";

/// A `dhcp-host`.
pub(super) struct HostLine {
    host: Host,
    /// Hardware addresses with a `*`.
    patterns: Vec<Condition>,
    seconds: Option<u32>,
    has_ipv6: bool,
    ignores_client_id: bool,
}

impl HostLine {
    /// # Errors
    /// A host cannot say what the line says.
    pub(super) fn parse(line: &Line) -> Result<HostLine, String> {
        let mut own = HostLine::new(&line.place);
        let host = &mut own.host;
        for text in line.texts().filter(|text| !text.is_empty()) {
            match text.split_once(':') {
                _ if text.starts_with('[') => own.has_ipv6 = true,
                Some(("id" | "ID", "*")) => own.ignores_client_id = true,
                Some(("id" | "ID", identifier)) => {
                    let octets =
                        values::pattern(identifier).and_then(|it| it.into_iter().collect());
                    host.keys.insert((KeyKind::ClientId, octets.unwrap_or(identifier.into())));
                    // Most clients send a text after a zero, and dnsmasq accepts both.
                    if !identifier.contains(':') {
                        host.keys.insert((KeyKind::ClientId, format!("\0{identifier}").into()));
                    }
                }
                Some(("set" | "net", tag)) => drop(host.classes.insert(tag.to_owned())),
                Some(("tag", _)) => {
                    return Err(CONDITIONAL.to_owned());
                }
                Some(_) => {
                    let pattern = values::ethernet(text)?;
                    match pattern.iter().copied().collect::<Option<Vec<u8>>>() {
                        Some(mac) if mac.len() == 6 => drop(host.keys.insert((KeyKind::Mac, mac))),
                        _ => own.patterns.push(by_hardware(&pattern)),
                    }
                }
                None if is_hosts_entry(text) => return Err(WRONG_FORMAT.to_owned()),
                None if text == "ignore" => host.blocked = true,
                None => match (text.parse(), values::seconds(text)) {
                    (Ok(address), _) => host.addresses = [address].into(),
                    (_, Some(time)) => own.seconds = Some(time.max(LEASE_MIN)),
                    _ => name(host, text),
                },
            }
        }
        Ok(own)
    }

    fn new(place: &FileLine) -> HostLine {
        HostLine {
            host: Host::new("", place),
            patterns: Vec::new(),
            seconds: None,
            has_ipv6: false,
            ignores_client_id: false,
        }
    }

    /// True if only the name that a client sends selects this line.
    fn is_by_name(&self) -> bool {
        self.host.keys.is_empty() && self.patterns.is_empty()
    }

    pub(super) fn add_tags(&mut self, tags: impl IntoIterator<Item = String>) {
        self.host.classes.extend(tags);
    }

    pub(super) fn tags(&self) -> &BTreeSet<String> {
        &self.host.classes
    }

    fn parameters(&self) -> Parameters {
        let lease =
            LeaseTimes { default: self.seconds, max: self.seconds, ..LeaseTimes::default() };
        Parameters { lease, ..Parameters::default() }
    }
}

/// True for an address followed by names.
fn is_hosts_entry(text: &str) -> bool {
    text.split_once(char::is_whitespace).is_some_and(|(first, _)| first.parse::<Ipv4Addr>().is_ok())
}

/// Sets the name. Option 12 has only its first label.
fn name(host: &mut Host, name: &str) {
    host.name = name.split('.').next().unwrap_or_default().to_owned();
    host.host_name = Some(host.name.clone());
}

impl Importer<'_> {
    /// Adds the hosts of `ethers`. A `dhcp-host` for the same hardware address gets their values.
    pub(super) fn read_ethers(&mut self, place: &FileLine, config: &FileLine) {
        let Some((path, text)) = beside(self.sources, &config.file, "ethers") else {
            let advice = "Copy /etc/ethers into the same directory as the configuration file, \
                and import again.";
            return self.report.missing(place, "read-ethers", advice);
        };
        let keys = self.host_lines.iter().enumerate();
        let keys = keys.flat_map(|(position, line)| {
            line.host.keys.iter().map(move |key| (key.clone(), position))
        });
        let (by_key, file): (BTreeMap<_, _>, _) = (keys.collect(), path.into());
        for (line, words) in rows(&text).filter(|(_, words)| !words.is_empty()) {
            let place = FileLine { file: std::sync::Arc::clone(&file), line };
            let mac = hexadecimal(words[0]).filter(|octets| octets.len() == 6);
            let (Some(mac), Some(value)) = (mac, words.get(1)) else {
                self.report.missing(
                    &place,
                    &words.join(" "),
                    "Expected a MAC address, and a name or an IP address. Correct this line.",
                );
                continue;
            };
            let position =
                by_key.get(&(KeyKind::Mac, Vec::clone(&mac))).copied().unwrap_or_else(|| {
                    self.host_lines.push(HostLine::new(&place));
                    self.host_lines.len() - 1
                });
            let own = &mut self.host_lines[position];
            own.host.keys.insert((KeyKind::Mac, mac));
            match value.parse() {
                Ok(address) => own.host.addresses = [address].into(),
                Err(_) => name(&mut own.host, value),
            }
        }
    }

    /// Gives a host the address of its name.
    fn look_up(&mut self, host: &mut Host) {
        let addresses = self.names.get(&host.name);
        host.addresses.extend(addresses.first());
        let advice = match (addresses, &self.names.unread) {
            ([], Some(file)) => format!(
                "This host has no IP address, so dnsmasq looked up its name in {file}. Copy that \
                 file into the same directory as the configuration file, and import again."
            ),
            ([_, _, ..], _) => advice::SEVERAL_ADDRESSES.to_owned(),
            _ => return,
        };
        self.report.changed(&host.place, &format!("host {}", host.name), advice);
    }

    /// Finds the address and the subnet of a line. False if it applies to no DHCPv4 client.
    fn locate(&mut self, line: &mut HostLine) -> bool {
        let host = &mut line.host;
        if host.addresses.is_empty() && !host.blocked && host.host_name.is_some() {
            self.look_up(host);
        }
        let shown = format!("host {}", host.name);
        if line.has_ipv6 {
            self.report.missing(&host.place, &format!("the IPv6 address of {shown}"), advice::IPV6);
        }
        let Some(address) = host.addresses.first() else {
            if line.ignores_client_id {
                let advice = "Client identifiers cannot be ignored for a single host without an \
                    address. Reserve an address, or set `ignore_client_id` in the subnet.";
                self.report.changed(&host.place, &shown, advice);
            }
            return !line.has_ipv6;
        };
        host.subnet = Prefix::find(&self.prefixes, *address);
        match host.subnet {
            Some(prefix) => self.with_hosts.entry(prefix).or_default().push(host.place.clone()),
            // The range may be in another file, be left out, or have a wider mask than was guessed.
            None => {
                let advice = "This host was left out, because no imported `dhcp-range` has its \
                    subnet. If dnsmasq did serve it, check the ranges and their netmasks, and \
                    import again.";
                self.report.changed(&host.place, &format!("{shown} {address}"), advice);
            }
        }
        host.subnet.is_some()
    }

    /// Returns the hosts with their lease times, and the reservations of clients that only an
    /// expression can name.
    pub(super) fn hosts(&mut self, has_subscribers: bool) -> (Vec<Host>, Vec<Reservation>) {
        let (mut hosts, mut reservations, mut seen) = (Vec::new(), Vec::new(), BTreeSet::new());
        let mut seen_names = BTreeSet::new();
        // The last line for a client counts.
        for mut line in std::mem::take(&mut self.host_lines).into_iter().rev() {
            if !self.locate(&mut line) {
                continue;
            }
            let link = line.host.subnet.map(|it| self.link_of(it));
            if line.is_by_name()
                && !seen_names.insert((line.host.name.to_ascii_lowercase(), link.clone()))
            {
                line.host.classes.iter().for_each(|tag| self.tags.set(tag, &line.host.place, None));
                continue;
            }
            if line.host.keys.is_empty() || !line.patterns.is_empty() {
                reservations.extend(self.without_key(&line, has_subscribers));
            }
            let mut host = Host { parameters: line.parameters(), ..line.host };
            host.keys.retain(|key| {
                !seen.contains(&(key.clone(), None)) && seen.insert((key.clone(), link.clone()))
            });
            match host.keys.is_empty() {
                true => host.classes.iter().for_each(|tag| self.tags.set(tag, &host.place, None)),
                false => hosts.push(host),
            }
        }
        hosts.reverse();
        (hosts, reservations)
    }

    /// Reads a line that names its clients by a pattern, or by the name that they send. Hosts count
    /// before it.
    fn without_key(&mut self, line: &HostLine, has_subscribers: bool) -> Option<Reservation> {
        let host = &line.host;
        let named = host.host_name.as_deref().map(by_name).filter(|_| line.patterns.is_empty());
        let own = Condition::any(line.patterns.iter().cloned().chain(named));
        let link = host.subnet.map(|prefix| (self.links.get(&prefix).map(String::as_str), prefix));
        let clients = own.clone().and(match link {
            Some(link) => Condition::on_links([link].into_iter()),
            None => Condition::Known.not(),
        });
        self.tags.also_known.extend(link.is_none().then(|| own.clone()));
        host.classes.iter().for_each(|tag| self.tags.set(tag, &host.place, Some(clients.clone())));
        if host.blocked {
            self.generated.ignore(clients, &host.place);
            return None;
        }
        if line.seconds.is_some() {
            let name = self.generated.free_name(&format!("host-{}", host.place.line));
            let class = Class::new(name, &host.place, clients.clone());
            self.generated.last.push(Class { parameters: line.parameters(), ..class });
        }
        let address = *host.addresses.first()?;
        let Some(expression) = own.text().ok().filter(|_| host.keys.is_empty()) else {
            let advice = "The address is reserved only for this line's Ethernet addresses and \
                client identifiers, and not for its other patterns. Add the exact `mac` or \
                `client-id` of those clients to hosts.jsonl.";
            self.report.missing(&host.place, &format!("host {} {address}", host.name), advice);
            return None;
        };
        // With subscribers, `known` becomes a class that only hosts are assigned to.
        self.tags.also_known.extend(has_subscribers.then_some(clients));
        Some(Reservation {
            place: host.place.clone(),
            expression,
            address,
            host_name: host.host_name.clone(),
            parameters: Parameters::default(),
        })
    }
}
