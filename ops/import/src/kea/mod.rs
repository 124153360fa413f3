//! Imports kea-dhcp4.conf, kea-dhcp6.conf, kea-dhcp-ddns.conf and the lease files of Kea.
//!
//! [`json`] parses the files. [`walk`] resolves the structure that both DHCP servers share, and
//! [`v4`] and [`v6`] convert it. They read values through [`object`], which marks each one that
//! was understood. Finally, [`audit`] reports all other values, at any depth.

mod additional;
mod advice;
mod audit;
mod classes;
mod dns;
mod dns_names;
mod expression;
mod flex_id;
mod flex_option;
mod hooks;
mod hosts;
mod json;
mod layers;
mod leases;
mod object;
mod options;
mod radius;
mod templates;
mod timers;
mod v4;
mod v6;
mod walk;

use crate::generated_classes::GeneratedClasses;
use crate::hosts::Host;
use crate::leases::Leases;
use crate::network::Network;
use crate::report::{FileLine, ImportReport};
use crate::sources::Sources;
use crate::{Import, ImportError};
use classes::ClassUses;
use dns::DnsUse;
use flex_id::FlexId;
use flex_option::FlexOptions;
use json::Node;
use object::{KeaObject, Setting};
use ops_config::limits::CLASSES_MAX;
use options::Dictionary;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Family {
    V4,
    V6,
}

/// The parts of the new configuration that one DHCP server contributes.
#[derive(Default)]
struct Output {
    /// The sub-option of option 82 that Kea stores in place of client identifiers.
    replaced_client_id: Option<u8>,
    network: Network,
    hosts: Vec<Host>,
    generated: GeneratedClasses,
    dns: DnsUse,
    radius: Option<radius::RadiusHook>,
}

/// Converts the section `Dhcp4` or `Dhcp6`.
struct Importer<'s> {
    family: Family,
    sources: &'s mut dyn Sources,
    report: &'s mut ImportReport,
    dictionary: Dictionary,
    class_uses: ClassUses,
    flex_id: FlexId,
    /// The line of the flexible identifier, if Kea did not look up reservations by it.
    unlisted_flex_id: Option<FileLine>,
    flex_options: FlexOptions,
    /// True if the hook `limits` is loaded.
    has_limits: bool,
    /// True if the review already explains `relay6[0]`.
    has_relay_note: bool,
    out: Output,
}

impl<'s> Importer<'s> {
    fn new(family: Family, sources: &'s mut dyn Sources, report: &'s mut ImportReport) -> Self {
        Importer {
            family,
            sources,
            report,
            dictionary: Dictionary::new(family),
            class_uses: ClassUses::default(),
            flex_id: FlexId::default(),
            unlisted_flex_id: None,
            flex_options: FlexOptions::default(),
            has_limits: false,
            has_relay_note: false,
            out: Output::default(),
        }
    }
}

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
    let (mut has_leases4, mut has_leases6) = (false, false);
    for file in lease_files {
        let (ipv4, ipv6) = leases::read(file, sources, &mut report)?;
        has_leases4 |= !ipv4.is_empty();
        has_leases6 |= !ipv6.is_empty();
        leases.join(ipv4);
        leases.join6(ipv6);
    }
    let roots = || files.iter().map(|node| Setting { key: "", node });
    let objects: Vec<KeaObject<'_>> = roots().filter_map(Setting::object).collect();
    let sections = |key| objects.iter().filter_map(move |root| root.object(key));
    let mut out = sections("Dhcp4").next().map_or_else(Output::default, |section| {
        leases::report_database(section, has_leases4, &mut report);
        Importer::new(Family::V4, sources, &mut report).dhcp4(section)
    });
    if let Some(sub_option) = out.replaced_client_id {
        leases.restore_lines(sub_option);
    }
    let mut ipv6 = sections("Dhcp6").next().map(|section| {
        leases::report_database(section, has_leases6, &mut report);
        let mut importer = Importer::new(Family::V6, sources, &mut report);
        importer.out.network.keys = out.network.keys.clone();
        let (mut network6, mut beside) = importer.dhcp6(section, lease_files);
        if network6.classes.len() + out.network.classes.len() > CLASSES_MAX {
            network6.fold_classes(&mut beside.network.keys, &mut beside.generated, &mut report);
        }
        (network6, beside)
    });
    radius::join(&mut out, ipv6.as_mut(), &mut report);
    let daemon = dns::read_daemon(sections("DhcpDdns"), sources, &mut report);
    dns::distribute(daemon, &mut out, ipv6.as_mut().map(|(_, beside)| beside), &mut report);
    if let Some((mut network6, beside)) = ipv6 {
        dns_names::separate_families(&out.network, &mut network6, &mut report);
        out.network.add_ipv6(network6, beside.network);
    }
    roots().for_each(|root| audit::audit("", root, &mut report));
    Ok(out.network.into_import(out.generated, out.hosts, (leases, now), report))
}

#[cfg(test)]
mod tests;
