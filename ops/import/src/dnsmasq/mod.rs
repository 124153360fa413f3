//! Imports the DHCP settings and the lease file of dnsmasq.
//!
//! dnsmasq has no blocks. Lines give [`tags`] to clients, and other lines ask for these tags. So
//! all lines are read first. Then [`levels`] decides for each range what its clients get.

mod advice;
mod hosts;
mod leases;
mod levels;
mod lines;
mod options;
mod ranges;
mod tags;
#[cfg(test)]
mod tests;
mod values;

pub use ranges::ServerAddress;

use crate::generated_classes::GeneratedClasses;
use crate::leases::Leases;
use crate::network::Network;
use crate::options::written_by_server;
use crate::prefix::Prefix;
use crate::report::{FileLine, ImportReport};
use crate::sources::Sources;
use crate::{Import, ImportError};
use hosts::HostLine;
use lines::{Line, LineReader};
use options::OptionLines;
use ranges::{Domain, Range};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, Ipv6Addr};
use tags::{Filter, Tags};

/// See [`crate::dnsmasq`].
pub(crate) fn import(
    configs: &[String],
    lease_files: &[String],
    addresses: &[ServerAddress],
    sources: &mut dyn Sources,
    now: i64,
) -> Result<Import, ImportError> {
    let (mut report, mut leases) = (ImportReport::default(), Leases::default());
    let lines = LineReader::read(configs, sources, &mut report)?;
    for file in lease_files {
        leases.join(leases::read(file, sources, now, &mut report)?);
    }
    let listening = lines.iter().filter(|line| line.name == "listen-address").flat_map(Line::texts);
    let listening = listening.filter_map(|text| text.parse::<ServerAddress>().ok());
    let listening = listening.filter(|own| !own.address.is_loopback());
    let mut importer = Importer::new(sources, report);
    importer.addresses = addresses.iter().cloned().chain(listening).collect();
    for line in lines {
        if let Err(reason) = importer.line(&line) {
            let advice = format!("This line was left out: {reason}.");
            importer.report.missing(&line.place, &line.shown(), advice);
        }
    }
    let file = configs.first().map_or("", String::as_str).into();
    Ok(importer.finish(&FileLine { file, line: 1 }, leases, now))
}

struct Importer<'s> {
    sources: &'s mut dyn Sources,
    report: ImportReport,
    network: Network,
    generated: GeneratedClasses,
    addresses: Vec<ServerAddress>,
    tags: Tags,
    options: OptionLines,
    ranges: Vec<Range>,
    domains: Vec<Domain>,
    host_lines: Vec<HostLine>,
    /// The lines of the hosts that have addresses in each subnet.
    with_hosts: BTreeMap<Prefix, Vec<FileLine>>,
    /// The files of `addn-hosts`.
    host_files: Vec<String>,
    reads_hosts: bool,
    reads_ethers: Option<FileLine>,
    ignored: Vec<(FileLine, Filter)>,
    /// The pairs of addresses of `shared-network`.
    shared: Vec<(FileLine, [Ipv4Addr; 2])>,
    /// The names of the networks of subnets.
    links: BTreeMap<Prefix, String>,
    serves_dns: bool,
    is_sequential: bool,
}

impl<'s> Importer<'s> {
    fn new(sources: &'s mut dyn Sources, report: ImportReport) -> Importer<'s> {
        let mut network = Network::default();
        network.parameters.set_client("ping_check", "1s");
        network.parameters.set_client("bootp", "reserved");
        Importer {
            sources,
            report,
            network,
            generated: GeneratedClasses::default(),
            addresses: Vec::new(),
            tags: Tags::default(),
            options: OptionLines::default(),
            ranges: Vec::new(),
            domains: Vec::new(),
            host_lines: Vec::new(),
            with_hosts: BTreeMap::new(),
            host_files: Vec::new(),
            reads_hosts: true,
            reads_ethers: None,
            ignored: Vec::new(),
            shared: Vec::new(),
            links: BTreeMap::new(),
            serves_dns: true,
            is_sequential: false,
        }
    }

    fn line(&mut self, line: &Line) -> Result<(), String> {
        let has = |is_wanted: fn(&str) -> bool| line.texts().any(is_wanted);
        let clients = &mut self.network.parameters;
        match &line.name[..] {
            "dhcp-range" | "shared-network" if has(|text| text.parse::<Ipv6Addr>().is_ok()) => {
                self.report.missing(&line.place, &line.shown(), advice::IPV6);
            }
            "dhcp-option" | "dhcp-option-force" if has(|text| text.starts_with("option6:")) => {
                self.report.unneeded(&line.place, &line.shown(), advice::IPV6);
            }
            "dhcp-range" if has(|text| text == "proxy") => {
                return Err(
                    "Leasehold cannot act as a PXE proxy; configure `[boot]` instead".to_owned()
                );
            }
            "dhcp-range" => self.ranges.push(Range::parse(line, &self.addresses)?),
            "dhcp-host" => self.host_lines.push(HostLine::parse(line)?),
            "dhcp-option" | "dhcp-option-force" => self.option(line)?,
            "dhcp-boot" => self.options.boot(line, self.sources)?,
            "dhcp-no-override" => self.options.keeps_header = true,
            "dhcp-vendorclass" | "dhcp-userclass" | "dhcp-circuitid" | "dhcp-remoteid"
            | "dhcp-subscrid" | "dhcp-mac" | "dhcp-name-match" | "dhcp-match" => {
                self.tags.matcher(line)?;
            }
            "tag-if" => self.tags.rule(line),
            "dhcp-ignore" => self.ignored.push((line.place.clone(), Filter::of(line))),
            "domain" => self.domains.push(Domain::parse(line, &self.addresses)?),
            "shared-network" => self.shared_network(line)?,
            "dhcp-authoritative" => clients.set_client("authoritative", "link"),
            "dhcp-ignore-clid" => clients.set_client("ignore_client_id", true),
            "dhcp-rapid-commit" => clients.set_client("rapid_commit", true),
            "dhcp-broadcast" if line.fields.is_empty() => {
                clients.set_client("always_broadcast", true)
            }
            "bootp-dynamic" if line.fields.is_empty() => clients.set_client("bootp", "automatic"),
            "bootp-dynamic" => {
                return Err("set `clients.bootp` in the subnets that need BOOTP".to_owned());
            }
            "no-ping" => drop(clients.clients.remove("ping_check")),
            "dhcp-sequential-ip" => self.is_sequential = true,
            "port" => self.serves_dns = has(|text| text == "53"),
            "no-hosts" => self.reads_hosts = false,
            "addn-hosts" => self.host_files.extend(line.texts().map(str::to_owned)),
            "read-ethers" => self.reads_ethers = Some(line.place.clone()),
            name => {
                let (weight, advice) = advice::of(name);
                self.report.add(weight, &line.place, &line.shown(), advice);
            }
        }
        Ok(())
    }

    fn option(&mut self, line: &Line) -> Result<(), String> {
        let code = self.options.option(line)?;
        let Some(option) = self.options.by_code.get(&code).and_then(|lines| lines.last()) else {
            return Ok(());
        };
        if let Some(advice) = written_by_server(code).filter(|_| !matches!(code, 58 | 59)) {
            self.report.missing(&line.place, &line.shown(), advice);
        } else if option.names_server() && self.addresses.is_empty() {
            let advice = "In dnsmasq, 0.0.0.0 stands for the server's own address. Import again \
                with `--address` set to the old server's address.";
            self.report.missing(&line.place, &line.shown(), advice);
        } else if option.is_of_vendor() {
            let advice = "dnsmasq echoed the client's option 60 when it sent these vendor \
                options. If a client relies on this behavior, set `vendor-class-identifier` \
                alongside the vendor options.";
            self.report.changed(&line.place, &line.shown(), advice);
        }
        Ok(())
    }

    fn shared_network(&mut self, line: &Line) -> Result<(), String> {
        let address = |text: &str| {
            let own = self.addresses.iter().find(|own| own.interface.as_deref() == Some(text));
            let found = text.parse().ok().or(own.map(|own| own.address));
            found.ok_or(format!(
                "the interface address is unknown; import again with `--address \
                 {text}=ADDRESS/LENGTH`"
            ))
        };
        let addresses = line.texts().map(address).collect::<Result<Vec<_>, _>>()?;
        let pair = addresses.try_into().map_err(|_| "expected two addresses")?;
        self.shared.push((line.place.clone(), pair));
        Ok(())
    }

    /// Gives one name to the subnets of each link. Returns the relay agents outside of them.
    fn join_links(&mut self) -> Vec<(Prefix, Ipv4Addr)> {
        let prefixes: BTreeSet<Prefix> = self.ranges.iter().map(|range| range.prefix).collect();
        let (prefixes, mut relays) = (Vec::from_iter(prefixes), Vec::new());
        let mut names: BTreeMap<Ipv4Addr, String> = BTreeMap::new();
        for (place, [link, address]) in &self.shared {
            let Some(added) = Prefix::find(&prefixes, *address) else {
                self.report.unneeded(
                    place,
                    "shared-network",
                    "This subnet contains no address range.",
                );
                continue;
            };
            let own = Prefix::find(&prefixes, *link);
            let key = own.map_or(*link, Prefix::first);
            let name = names.entry(key).or_insert_with(|| format!("link-{key}"));
            for prefix in own.into_iter().chain([added]) {
                if *self.links.entry(prefix).or_insert_with(|| name.clone()) != *name {
                    let advice = "A subnet can be on only one link. Put all subnets that share a \
                        link in the same shared network, using the `network` key.";
                    self.report.missing(place, "shared-network", advice);
                }
            }
            relays.extend(own.is_none().then_some((added, *link)));
        }
        relays
    }

    fn finish(mut self, config: &FileLine, leases: Leases, now: i64) -> Import {
        let relays = self.join_links();
        if let Some(place) = self.reads_ethers.take() {
            self.read_ethers(&place, config);
        }
        self.tags.classes().for_each(|class| self.generated.reserve_name(&class.name));
        let (hosts, reservations) = self.hosts(config);
        self.check_tags();
        self.options.report_forcing(&mut self.report);
        self.ignore();
        if self.serves_dns && !self.ranges.is_empty() {
            let advice = "dnsmasq answered DNS queries for its clients. Leasehold is not a DNS \
                server; it sends dynamic updates to an external DNS server instead. See \
                docs/operate/dns.md.";
            self.report.changed(config, "client DNS names", advice);
        }
        self.levels(config);
        self.network.classes = self.tags.classes().collect();
        self.network.serve_like_others(&["broadcast-address"]);
        for subnet in &mut self.network.subnets {
            let own = relays.iter().filter(|(prefix, _)| *prefix == subnet.prefix);
            subnet.relays.extend(own.map(|(_, relay)| *relay));
        }
        self.network.add_reservations(reservations, &mut self.report);
        self.network.into_import(self.generated, hosts, (leases, now), self.report)
    }

    fn check_tags(&mut self) {
        let interfaces = self.addresses.iter().filter_map(|own| own.interface.as_deref());
        let others = self.ranges.iter().filter_map(|range| range.tag.as_deref()).chain(interfaces);
        let options = self.options.by_code.values().flatten().map(|it| (&it.place, &it.filter));
        let boots = self.options.boots.iter().map(|(place, filter, _)| (place, filter));
        let ignored = self.ignored.iter().map(|(place, filter)| (place, filter));
        self.tags.check(options.chain(boots).chain(ignored), &others.collect(), &mut self.report);
    }

    /// Makes the classes of `dhcp-ignore`. It does not see the tags of ranges.
    fn ignore(&mut self) {
        for (place, filter) in &self.ignored {
            let clients = self.passing(filter);
            self.generated.ignore(clients, place);
        }
    }
}
