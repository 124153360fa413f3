//! `dhcp-host`, and the files `hosts` and `ethers` of the old server.

use super::Importer;
use super::lines::Line;
use super::ranges::LEASE_MIN;
use super::tags::{by_hardware, by_name};
use super::values;
use crate::condition::Condition;
use crate::hosts::{Host, KeyKind};
use crate::network::{Class, Reservation};
use crate::parameters::{LeaseTimes, Parameters};
use crate::prefix::Prefix;
use crate::report::FileLine;
use crate::sources::read_text;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// A `dhcp-host`.
pub(super) struct HostLine {
    host: Host,
    /// Hardware addresses with a `*`.
    patterns: Vec<Condition>,
    seconds: Option<u32>,
}

impl HostLine {
    /// # Errors
    /// A host cannot say what the line says.
    pub(super) fn parse(line: &Line) -> Result<HostLine, String> {
        let mut own = HostLine::new(&line.place);
        let host = &mut own.host;
        for text in line.texts().filter(|text| !text.is_empty() && !text.starts_with('[')) {
            match text.split_once(':') {
                Some(("id" | "ID", "*")) => {}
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
                    return Err("a host reservation cannot be conditional on a tag".to_owned());
                }
                Some(_) => {
                    let pattern =
                        values::hardware(text).ok_or(format!("`{text}` is not a MAC address"))?;
                    match pattern.iter().copied().collect::<Option<Vec<u8>>>() {
                        Some(mac) if mac.len() == 6 => drop(host.keys.insert((KeyKind::Mac, mac))),
                        _ => own.patterns.push(by_hardware(&pattern)),
                    }
                }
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
        HostLine { host: Host::new("", place), patterns: Vec::new(), seconds: None }
    }

    fn parameters(&self) -> Parameters {
        let lease =
            LeaseTimes { default: self.seconds, max: self.seconds, ..LeaseTimes::default() };
        Parameters { lease, ..Parameters::default() }
    }
}

/// Sets the name. Option 12 has only its first label.
fn name(host: &mut Host, name: &str) {
    host.name = name.split('.').next().unwrap_or_default().to_owned();
    host.host_name = Some(host.name.clone());
}

/// Returns the words of each line of a file such as `hosts`, with the number of the line.
fn rows(text: &str) -> impl Iterator<Item = (u32, Vec<&str>)> {
    let words =
        text.lines().map(|line| line.split('#').next().unwrap_or_default().split_whitespace());
    (1..).zip(words.map(Vec::from_iter))
}

impl Importer<'_> {
    /// Reads a file of /etc that lies beside the configuration. Returns its path and its text.
    fn beside(&mut self, config: &FileLine, name: &str) -> Option<(String, String)> {
        let folder = config.file.rfind('/').map_or("", |end| &config.file[..=end]);
        let above = folder.strip_suffix("dnsmasq.d/").into_iter();
        [folder].into_iter().chain(above).map(|folder| format!("{folder}{name}")).find_map(|path| {
            let octets = read_text(self.sources, &path).ok()?;
            Some((path, String::from_utf8_lossy(&octets).into_owned()))
        })
    }

    /// Adds the hosts of `ethers`. A `dhcp-host` for the same hardware address gets their values.
    pub(super) fn read_ethers(&mut self, place: &FileLine, config: &FileLine) {
        let Some((path, text)) = self.beside(config, "ethers") else {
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
            let mac = values::pattern(words[0]).and_then(|octets| octets.into_iter().collect());
            let (Some(mac), Some(value)) = (mac, words.get(1)) else {
                self.report.unneeded(
                    &place,
                    &words.join(" "),
                    "This line is invalid, and dnsmasq cannot parse it either.",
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

    /// Returns the addresses by their names in lower case, and whether all files were found.
    fn named_addresses(&mut self, config: &FileLine) -> (BTreeMap<String, Ipv4Addr>, bool) {
        let main = self.reads_hosts.then(|| self.beside(config, "hosts").map(|(_, text)| text));
        let more = std::mem::take(&mut self.host_files).into_iter().map(|path| {
            self.sources
                .read(&path)
                .ok()
                .map(|octets| String::from_utf8_lossy(&octets).into_owned())
        });
        let texts: Vec<Option<String>> = main.into_iter().chain(more).collect();
        let mut addresses = BTreeMap::new();
        for (_, words) in texts.iter().flatten().flat_map(|text| rows(text)) {
            let address = words.first().and_then(|word| word.parse::<Ipv4Addr>().ok());
            if let Some(address) = address.filter(|address| !address.is_loopback()) {
                for name in &words[1..] {
                    addresses.entry(name.to_ascii_lowercase()).or_insert(address);
                }
            }
        }
        (addresses, texts.iter().all(Option::is_some))
    }

    /// Returns the hosts, and the reservations of clients that only an expression can name.
    pub(super) fn hosts(&mut self, config: &FileLine) -> (Vec<Host>, Vec<Reservation>) {
        let (named, is_complete) = self.named_addresses(config);
        let prefixes: BTreeSet<Prefix> = self.ranges.iter().map(|range| range.prefix).collect();
        let prefixes = Vec::from_iter(prefixes);
        let (mut hosts, mut reservations, mut seen) = (Vec::new(), Vec::new(), BTreeSet::new());
        // The last line for a client counts.
        for mut line in std::mem::take(&mut self.host_lines).into_iter().rev() {
            let host = &mut line.host;
            if host.addresses.is_empty() && !host.blocked && host.host_name.is_some() {
                host.addresses.extend(named.get(&host.name.to_ascii_lowercase()));
                if host.addresses.is_empty() && !is_complete {
                    let advice = "This host has no IP address, so dnsmasq looked up its name in \
                        /etc/hosts. Copy that file into the same directory as the configuration \
                        file, and import again.";
                    self.report.changed(&host.place, &format!("host {}", host.name), advice);
                }
            }
            host.subnet = host.addresses.first().and_then(|it| Prefix::find(&prefixes, *it));
            if host.subnet.is_none() && !host.addresses.is_empty() {
                let advice = "This address is not in any subnet that has a `dhcp-range`, so \
                    dnsmasq never assigned the address.";
                self.report.unneeded(&host.place, &format!("host {}", host.name), advice);
                continue;
            }
            if let Some(prefix) = host.subnet {
                self.with_hosts.entry(prefix).or_default().push(host.place.clone());
            }
            host.classes.iter().for_each(|tag| self.tags.set(tag, &host.place, None));
            if host.keys.is_empty() || !line.patterns.is_empty() {
                reservations.extend(self.without_key(&line));
            }
            let link = line.host.subnet.map(|it| self.links.get(&it).cloned().ok_or(it));
            line.host.keys.retain(|key| {
                !seen.contains(&(key.clone(), None)) && seen.insert((key.clone(), link.clone()))
            });
            if !line.host.keys.is_empty() {
                let parameters = line.parameters();
                self.generated.for_host(&mut line.host, parameters, &mut self.report);
                hosts.push(line.host);
            }
        }
        hosts.reverse();
        (hosts, reservations)
    }

    /// Reads a line that names its clients by a pattern, or by the name that they send. Hosts count
    /// before it.
    fn without_key(&mut self, line: &HostLine) -> Option<Reservation> {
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
            let class = Class::new(name, &host.place, clients);
            self.generated.last.push(Class { parameters: line.parameters(), ..class });
        }
        Some(Reservation {
            place: host.place.clone(),
            expression: own.text().ok()?,
            address: *host.addresses.first()?,
            host_name: host.host_name.clone(),
            parameters: Parameters::default(),
        })
    }
}
