//! Imports kea-dhcp4.conf, kea-dhcp6.conf and the lease files of Kea.
//!
//! [`json`] reads the file with its lines. Each object is a [`object::KeaObject`]. Kea's objects
//! have about a hundred keys, and nearly every site uses different ones. So keys that the importer
//! does not read are reported.
//!
//! Kea's order of options differs from ours. [`precedence`] makes up for that.

mod advice;
mod classes;
mod dns;
mod expression;
mod hosts;
mod json;
mod leases;
mod object;
mod options;
mod parameters;
mod precedence;
mod subnets;
mod v6;

use crate::generated_classes::GeneratedClasses;
use crate::hosts::Host;
use crate::leases::Leases;
use crate::network::Network;
use crate::prefix::Prefix;
use crate::report::{FileLine, ImportReport};
use crate::sources::Sources;
use crate::{Import, ImportError};
use classes::Required;
use expression::{Data, ExpressionReader};
use json::Node;
use object::KeaObject;
use options::OptionNames;
use parameters::{Inherited, Level};
use std::net::IpAddr;

/// See [`crate::kea`].
pub(crate) fn import(
    configs: &[String],
    lease_files: &[String],
    sources: &mut dyn Sources,
    now: i64,
) -> Result<Import, ImportError> {
    let files = configs.iter().map(|config| json::read(config, sources));
    let files = files.collect::<Result<Vec<Node>, _>>()?;
    let mut leases = Leases::default();
    let mut report = ImportReport::default();
    for file in lease_files {
        let (ipv4, ipv6) = leases::read(file, sources, &mut report)?;
        leases.join(ipv4);
        leases.join6(ipv6);
    }
    let mut ipv6 = None;
    for node in files.iter().filter_map(|file| file.get("Dhcp6")) {
        if ipv6.is_some() {
            let advice = "Only one kea-dhcp6 configuration can be imported at a time. Import \
                this file separately.";
            report.missing(&node.place, "\"Dhcp6\"", advice);
        } else if let Some(section) = KeaObject::new(node, &mut report) {
            let mut importer = Importer::new(sources, report);
            let network6 = v6::read(&mut importer, section, lease_files);
            ipv6 = Some((network6, importer.network, importer.updates_dns));
            report = importer.report;
        }
    }
    let mut importer = Importer::new(sources, report);
    for file in &files {
        importer.file(file);
    }
    // Both families use the zones of kea-dhcp-ddns.
    let updates_ipv4 = importer.updates_dns.is_some();
    importer.updates_dns = importer.updates_dns.or(ipv6.as_ref().and_then(|(.., on)| on.clone()));
    importer.finish_dns();
    if let Some((network6, mut beside, updates)) = ipv6 {
        let zones = &mut importer.network.dns.zones;
        if updates.is_some() {
            beside.dns.zones = if updates_ipv4 { zones.clone() } else { std::mem::take(zones) };
        }
        importer.network.add_ipv6(network6, beside);
    }
    Ok(importer.finish(leases, now))
}

struct Importer<'s> {
    sources: &'s mut dyn Sources,
    report: ImportReport,
    network: Network,
    names: OptionNames,
    hosts: Vec<Host>,
    generated: GeneratedClasses,
    /// The places where classes are evaluated on request.
    required: Required,
    /// The field with which `flex-id` is compared.
    flexible_key: Option<Data>,
    /// The subnets in which hosts outside of subnets count.
    global_hosts_in: Vec<Prefix>,
    /// The classes that a client must be in to get a subnet.
    guards: Vec<(FileLine, String)>,
    /// The key that turns DNS updates on.
    updates_dns: Option<FileLine>,
}

impl<'s> Importer<'s> {
    fn new(sources: &'s mut dyn Sources, report: ImportReport) -> Importer<'s> {
        Importer {
            sources,
            report,
            network: Network::default(),
            names: OptionNames::default(),
            hosts: Vec::new(),
            generated: GeneratedClasses::default(),
            required: Required::default(),
            flexible_key: None,
            global_hosts_in: Vec::new(),
            guards: Vec::new(),
            updates_dns: None,
        }
    }

    fn file(&mut self, file: &Node) {
        let Some(mut root) = KeaObject::new(file, &mut self.report) else { return };
        if let Some(node) = root.take("Dhcp4")
            && let Some(section) = KeaObject::new(node, &mut self.report)
        {
            self.dhcp4(section);
        }
        if let Some(node) = root.take("DhcpDdns")
            && let Some(section) = KeaObject::new(node, &mut self.report)
        {
            self.ddns_server(section);
        }
        // An importer of its own has read this section.
        root.take("Dhcp6");
        for other in ["Control-agent", "Netconf", "Logging"] {
            if let Some(node) = root.take(other) {
                let advice = "This section was skipped because it does not configure the DHCP \
                    service.";
                self.report.unneeded(&node.place, &format!("\"{other}\""), advice);
            }
        }
        root.finish(&mut self.report);
    }

    fn dhcp4(&mut self, mut section: KeaObject<'_>) {
        for hook in section.sections("hooks-libraries", &mut self.report) {
            self.hook(hook);
        }
        for definition in section.sections("option-def", &mut self.report) {
            self.define(definition);
        }
        let global = self.parameters(&mut section, &Inherited::default(), Level::Global);
        self.network.parameters = global.parameters.within(&self.network.parameters);
        self.network.serve_like_others(&[
            "routers",
            "domain-name-servers",
            "domain-name",
            "host-name",
        ]);
        self.ddns_client(&mut section);
        let classes = section.sections("client-classes", &mut self.report);
        let subnets = section.take("subnet4");
        let networks = section.sections("shared-networks", &mut self.report);
        let reservations = section.sections("reservations", &mut self.report);
        self.reserve_names(&classes);
        for network in networks {
            self.shared_network(network, &global);
        }
        for subnet in subnets.map(Node::items).unwrap_or_default() {
            if let Some(subnet) = KeaObject::new(subnet, &mut self.report) {
                self.subnet(subnet, &global, None);
            }
        }
        for reservation in reservations {
            self.global_host(reservation);
        }
        // The order of classes depends on the hosts that name them.
        self.classes(classes);
        section.finish(&mut self.report);
    }

    /// Reads a hook library. Most of them are not needed, because Leasehold has their functions.
    fn hook(&mut self, mut hook: KeaObject<'_>) {
        let library = hook.text("library").unwrap_or_default();
        let parameters = hook.take("parameters");
        let mut section = parameters.and_then(|node| KeaObject::new(node, &mut self.report));
        if library.contains("libdhcp_bootp") {
            self.network.parameters.set_client("bootp", "automatic");
        } else if library.contains("libdhcp_lease_query") {
            let requestors = section.map(|mut section| section.texts("requesters"));
            let addresses =
                requestors.iter().flatten().filter_map(|text| text.parse::<IpAddr>().ok());
            self.network.requestors.extend(addresses);
        } else if library.contains("libdhcp_flex_id") {
            let text = section.as_mut().and_then(|section| section.text("identifier-expression"));
            let text = text.unwrap_or_default();
            match ExpressionReader::new(text, &self.network.definitions).data() {
                Ok(data) => self.flexible_key = Some(data),
                Err(reason) => {
                    let shown = format!("\"identifier-expression\": {text:?}");
                    self.report.missing(&hook.place, &shown, reason);
                }
            }
        } else {
            let (weight, advice) = advice::hook(library);
            self.report.add(weight, &hook.place, &format!("\"library\": {library:?}"), advice);
        }
    }

    fn finish(mut self, leases: Leases, now: i64) -> Import {
        self.qualify_names();
        self.report_order_of_hosts();
        precedence::arrange(&mut self.network, &mut self.hosts, &mut self.report);
        self.network.into_import(self.generated, self.hosts, (leases, now), self.report)
    }
}

#[cfg(test)]
mod tests;
