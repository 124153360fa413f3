//! Imports dhcpd.conf and dhcpd.leases of ISC dhcpd.
//!
//! [`files`] reads all statements. [`declarations`] builds the blocks, and [`steps`] what the
//! statements of each set, with their conditions. When all is read, [`levels`] and [`clients`] work
//! out what dhcpd would have run for a lease, and write that as settings.

mod advice;
mod classes;
mod clients;
mod composition;
mod computed;
mod declarations;
mod dns;
mod dns_names;
mod encapsulation;
mod expression;
mod files;
mod hosts;
mod lease_limits;
mod leases;
mod levels;
mod lexer;
mod members;
mod omapi;
mod operand;
mod options;
mod parameter;
mod pattern;
mod scope;
mod spaces;
mod statement;
mod steps;
mod subnets;
mod subscribers;
mod switch;
mod v6;
mod variables;
mod verdict;

use crate::condition::Condition;
use crate::generated_classes::GeneratedClasses;
use crate::hosts::Host;
use crate::leases::Leases;
use crate::network::Network;
use crate::options::{Definition, OptionSetting};
use crate::prefix::Prefix;
use crate::report::{FileLine, ImportReport};
use crate::sources::Sources;
use crate::{Import, ImportError};
use classes::ClassDraft;
use composition::Composition;
use declarations::Around;
use dns_names::NameFindings;
use encapsulation::Encapsulation;
use files::ConfigFiles;
use hosts::HostDraft;
use options::{KnownOption, OptionNames};
use scope::{Block, BlockIndex, Blocks, Level};
use spaces::SpaceValue;
use statement::Statement;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use variables::Variables;

/// The lease times of a dhcpd.conf that has none.
const DEFAULT_SECONDS: u32 = 43_200;
const MIN_SECONDS: u32 = 300;
const MAX_SECONDS: u32 = 86_400;

/// See [`crate::isc_dhcpd`] and [`crate::isc_dhcpd6`].
pub(crate) fn import(
    config: Option<&str>,
    config6: Option<&str>,
    lease_files: &[String],
    sources: &mut dyn Sources,
    now: i64,
) -> Result<Import, ImportError> {
    let mut importer = Importer::new(sources, ImportReport::default());
    if let Some(config) = config {
        importer.read(config)?;
    }
    let (mut leases, mut stored6) = (Leases::default(), Vec::new());
    let mut idle_duids = Vec::new();
    for path in lease_files {
        let mut file = leases::read(path, &mut importer.sources, &mut importer.report)?;
        // dhcpd writes a DUID into its file for IPv4, too. Without leases, only the name tells them
        // apart, and no client depends on that DUID.
        let is_named6 = path.rsplit('/').next().is_some_and(|name| name.contains("dhcpd6"));
        if !file.ipv6.is_empty() {
            stored6.extend(file.server_duid);
        } else if file.ipv4.is_empty() && (config.is_none() || is_named6) {
            idle_duids.extend(file.server_duid);
        }
        // These hosts were added while dhcpd ran.
        match file.ipv6.is_empty() && config.is_some() {
            true => importer.block(&file.declarations, &Around::default()),
            false => stored6.append(&mut file.declarations),
        }
        leases.join(file.ipv4);
        leases.join6(file.ipv6);
    }
    stored6.append(&mut idle_duids);
    let hosts = if config.is_some() { importer.finish() } else { Vec::new() };
    let Importer { mut network, generated, mut report, .. } = importer;
    if let Some(config) = config6 {
        let mut importer = Importer::new(sources, report);
        importer.names.is_ipv6 = true;
        importer.network.keys = network.keys.clone();
        importer.ipv4_classes =
            network.classes.len() + generated.first.len() + generated.last.len();
        importer.read(config)?;
        importer.block(&stored6, &Around::default());
        let mut network6 = importer.finish6(config);
        dns_names::separate_families(&network.parameters, &mut network6);
        network.add_ipv6(network6, importer.network);
        report = importer.report;
    }
    Ok(network.into_import(generated, hosts, (leases, now), report))
}

/// Reads addresses as dhcpd does, and records that DNS was queried.
struct Names<'s> {
    sources: &'s mut dyn Sources,
    has_asked: bool,
}

impl Sources for Names<'_> {
    fn read(&mut self, path: &str) -> std::io::Result<Vec<u8>> {
        self.sources.read(path)
    }

    fn show_progress(&mut self, done: usize) {
        self.sources.show_progress(done);
    }

    fn addresses(&mut self, name: &str) -> Vec<Ipv4Addr> {
        // Each part is a decimal number, also after a zero.
        let parts: Option<Vec<u8>> = name.split('.').map(|part| part.parse().ok()).collect();
        if let Some(&[a, b, c, d]) = parts.as_deref() {
            return vec![Ipv4Addr::new(a, b, c, d)];
        }
        self.has_asked = true;
        self.sources.addresses(name)
    }
}

struct Importer<'s> {
    sources: Names<'s>,
    report: ImportReport,
    network: Network,
    names: OptionNames,
    blocks: Blocks,
    /// The block of each shared network.
    network_blocks: Vec<BlockIndex>,
    /// The block of each subnet, and for each of its ranges that of its pool.
    subnet_blocks: Vec<(BlockIndex, Vec<Option<BlockIndex>>)>,
    /// IPv4 subnets by their prefixes.
    subnet_of: BTreeMap<Prefix, usize>,
    network_names: GeneratedClasses,
    /// Groups by their names.
    group_of: BTreeMap<String, BlockIndex>,
    ipv6: v6::Declared6,
    hosts: Vec<HostDraft>,
    /// The hosts that stand for subclasses and for classes per subscriber.
    members: Vec<HostDraft>,
    /// The number of classes that the settings of subclasses need.
    subclass_classes: usize,
    /// The number of classes that the IPv4 configuration has, while that for IPv6 is read.
    ipv4_classes: usize,
    /// The test for hosts with a fixed address, once a limit needs it.
    fixed_class: Option<Condition>,
    variables: Variables,
    composition: Composition,
    /// The space and code of each option that needs a definition without a format.
    unformatted: BTreeSet<(String, u32)>,
    classes: Vec<ClassDraft>,
    /// Classes by their names.
    class_of: BTreeMap<String, usize>,
    generated: GeneratedClasses,
    /// Hosts by their names.
    host_of: BTreeMap<String, usize>,
    /// Definitions of options in spaces: name, option, place, statement.
    defined: Vec<(String, KnownOption, FileLine, String)>,
    in_spaces: Vec<SpaceValue>,
    /// The statement that turns DNS updates on.
    updates_dns: Option<(FileLine, String)>,
    name_findings: NameFindings,
    /// True if a pool or a condition asks whether a client is known.
    uses_known: bool,
    /// Every `min-lease-time`.
    minimums: Vec<(FileLine, u32)>,
}

impl<'s> Importer<'s> {
    fn new(sources: &'s mut dyn Sources, report: ImportReport) -> Importer<'s> {
        Importer {
            sources: Names { sources, has_asked: false },
            report,
            network: Network::default(),
            names: OptionNames::default(),
            blocks: Blocks(vec![Block { level: Level::Global, outer: None, steps: Vec::new() }]),
            network_blocks: Vec::new(),
            subnet_blocks: Vec::new(),
            subnet_of: BTreeMap::new(),
            network_names: GeneratedClasses::default(),
            group_of: BTreeMap::new(),
            ipv6: v6::Declared6::default(),
            hosts: Vec::new(),
            members: Vec::new(),
            subclass_classes: 0,
            ipv4_classes: 0,
            fixed_class: None,
            variables: Variables::default(),
            composition: Composition::default(),
            unformatted: BTreeSet::new(),
            classes: Vec::new(),
            class_of: BTreeMap::new(),
            generated: GeneratedClasses::default(),
            host_of: BTreeMap::new(),
            defined: Vec::new(),
            in_spaces: Vec::new(),
            updates_dns: None,
            name_findings: NameFindings::default(),
            uses_known: false,
            minimums: Vec::new(),
        }
    }

    fn read(&mut self, config: &str) -> Result<(), ImportError> {
        let files = ConfigFiles::read(config, &mut self.sources)?;
        let statements = files.statements(config, &mut self.report)?;
        self.names.encapsulation =
            Encapsulation::new(&statements, self.names.is_ipv6, &mut self.report);
        self.variables = Variables::new(&statements);
        self.report_leading_zeros(&statements);
        self.block(&statements, &Around::default());
        Ok(())
    }

    /// Returns the addresses of a name, or the address itself.
    fn addresses(&mut self, name: &str) -> Vec<Ipv4Addr> {
        self.sources.addresses(name)
    }

    /// Reports that a statement has names, which dhcpd looks up each time it starts.
    fn report_names(&mut self, statement: &Statement<'_>) {
        if std::mem::take(&mut self.sources.has_asked) {
            let advice = "The importer replaced this DNS name with the address that it currently \
                resolves to. Update the address manually if the DNS record changes.";
            self.report.changed(&statement.place, &statement.shown(), advice);
        }
    }

    /// Adds a definition, or reports why it is not needed.
    fn define(&mut self, definition: Definition, place: &FileLine, shown: &str) {
        if !self.network.definitions.add(definition) {
            let advice = "This definition is not needed: either the option is predefined in \
                Leasehold, or the imported configuration refers to it by its numeric code.";
            self.report.unneeded(place, shown, advice);
        }
    }

    /// Completes the IPv4 part of the network, and returns its hosts.
    fn finish(&mut self) -> Vec<Host> {
        self.define_spaces();
        self.finish_forced_options();
        self.composition.startup = self.variables.at_startup(&self.blocks.0[scope::GLOBAL].steps);
        self.composition.finish(&self.names);
        self.report_minimums();
        self.finish_dns_names();
        let has_other_masks = self.has_other_masks();
        let hosts = self.resolve();
        if !has_other_masks {
            self.network.subnets.iter_mut().for_each(|it| drop(it.parameters.options.remove(&1)));
        }
        let global = &mut self.network.parameters;
        global.lease.default.get_or_insert(DEFAULT_SECONDS);
        global.lease.min.get_or_insert(MIN_SECONDS);
        global.lease.max.get_or_insert(MAX_SECONDS);
        global.lease.fits_default = true;
        global.clients.entry("ping_check").or_insert("1s".into());
        self.network.serve_like_others(&[]);
        self.serve_bootp(&hosts);
        self.finish_dns();
        hosts
    }

    fn all_steps(&self) -> impl Iterator<Item = &scope::Step> {
        let of_blocks = self.blocks.0.iter().flat_map(|block| &block.steps);
        let of_hosts = self.hosts.iter().flat_map(|host| &host.steps);
        of_blocks.chain(of_hosts).chain(self.classes.iter().flat_map(ClassDraft::all_steps))
    }

    fn all_steps_mut(&mut self) -> impl Iterator<Item = &mut scope::Step> {
        let of_blocks = self.blocks.0.iter_mut().flat_map(|block| &mut block.steps);
        let of_hosts = self.hosts.iter_mut().flat_map(|host| &mut host.steps);
        of_blocks.chain(of_hosts).chain(self.classes.iter_mut().flat_map(ClassDraft::all_steps_mut))
    }

    /// True if a netmask is set that does not follow from the prefix of its subnet.
    fn has_other_masks(&self) -> bool {
        let subnets = self.network.subnets.iter().zip(&self.subnet_blocks);
        let usual = subnets.flat_map(|(subnet, (block, _))| {
            let mask = OptionSetting::usual(subnet.prefix.mask().octets());
            let steps = self.blocks.0[*block].steps.iter();
            steps.filter(move |step| step.values.parameters.options.get(&1) == Some(&mask))
        });
        let all = self.all_steps().filter(|step| step.values.parameters.options.contains_key(&1));
        all.count() > usual.count()
    }

    /// Reports a shortest lease time above a longest one. dhcpd gives the first, and we the second.
    fn report_minimums(&mut self) {
        let longest = self.all_steps().filter_map(|step| step.values.parameters.lease.max);
        let lowest = longest.fold(MAX_SECONDS, u32::min);
        for (place, _) in self.minimums.iter().filter(|(_, seconds)| *seconds > lowest) {
            let advice = "For some clients, this minimum lease time may exceed the maximum lease \
                time. When the two conflict, dhcpd uses the minimum, but Leasehold uses the \
                maximum. Raise `max` if those clients need longer leases.";
            self.report.changed(place, "min-lease-time", advice);
        }
    }

    /// Enables BOOTP for clients with a fixed address, unless the configuration forbids it. dhcpd
    /// does the same.
    fn serve_bootp(&mut self, hosts: &[Host]) {
        if self.network.parameters.clients.get("bootp") == Some(&"no".into()) {
            for subnet in &mut self.network.subnets {
                subnet.parameters.clients.remove("bootp");
            }
        }
        for subnet in self.network.subnets.iter().filter(|subnet| subnet.pools.len() > 1) {
            if subnet.parameters.clients.get("bootp") == Some(&"automatic".into()) {
                let advice = "`dynamic-bootp` now applies to all pools of this subnet. To keep \
                    BOOTP clients out of a pool, restrict it to a class that matches `exists \
                    message-type`.";
                self.report.changed(&subnet.place, &format!("subnet {}", subnet.prefix), advice);
            }
        }
        let has_fixed = hosts.iter().any(|host| host.is_known && !host.addresses.is_empty());
        if has_fixed && !self.network.parameters.clients.contains_key("bootp") {
            self.network.parameters.set_client("bootp", "reserved");
        }
    }
}

#[cfg(test)]
mod tests;
