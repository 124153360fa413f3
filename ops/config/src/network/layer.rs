//! Settings that can stand at three levels: the whole cluster, a network, a subnet. For each key,
//! the innermost level that has it counts.

use super::boot::BootKeys;
use super::clients::ClientKeys;
use super::conditionals::{self, Unconditional};
use super::definitions::Definitions;
use super::lease::LeaseKeys;
use super::v6::layer::Layer6;
use super::vpns::Vpns;
use super::{options, pools};
use crate::expression::Names;
use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{
    Allocation, Boot, ClassFamily, Conditional, KeyDefinition, OptionValue, Settings, VendorClass,
    Vpn,
};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// Settings of one subnet or network. A key that is missing there comes from the level above.
#[derive(Default)]
pub(super) struct Layer<'a> {
    pub(super) lease: LeaseKeys<'a>,
    pub(super) clients: ClientKeys,
    pub(super) boot: Boot,
    /// The options of networks and subnets. Options of the whole cluster are kept in [`Settings`].
    pub(super) options: Vec<OptionValue>,
    /// The VPN that a network or subnet is in.
    pub(super) vpn: Vpn,
    /// The VPNs that the file has named so far.
    pub(super) vpns: Rc<Vpns<'a>>,
    /// The method to choose a new address, if the file sets it.
    pub(super) allocation: Option<Allocation>,
    /// The options that the file defines.
    pub(super) definitions: Rc<Definitions>,
    /// The names of its classes, in their order.
    pub(super) class_names: Rc<Vec<String>>,
    pub(super) class_families: Rc<[ClassFamily]>,
    /// Its named keys.
    pub(super) keys: Rc<[KeyDefinition]>,
    pub(super) conditionals: Vec<Conditional>,
    /// The settings for the IPv6 subnets of the cluster or network.
    pub(super) ipv6: Rc<Layer6>,
    /// True if the file has `[radius]`.
    pub(super) has_radius: bool,
}

/// A `[[network]]`: the common settings of the subnets on one link.
pub(super) struct NetworkKeys<'a> {
    item: ConfigValue<'a>,
    pub(super) layer: Layer<'a>,
}

impl<'a> Layer<'a> {
    /// Reads `[lease]`, `[clients]` and `[boot]` of the file.
    pub(super) fn read(root: &mut Section<'a>, settings: &mut Settings) -> Layer<'a> {
        let lease = root.section("lease").map(LeaseKeys::read).unwrap_or_default();
        // The check is here, so that a problem is not reported again for each subnet.
        lease.check();
        let vpns: Rc<Vpns<'a>> = Rc::default();
        let definitions = Definitions::read(root).merging(settings.merges_vendor_options);
        let clients = root.section("clients").map(|mut section| {
            let packet_rules = &mut settings.packet_rules;
            let mut set = |key, rule: &mut bool| {
                if let Some(given) = section.take(key).and_then(|item| item.boolean()) {
                    *rule = given;
                }
            };
            set("short_messages", &mut packet_rules.short_messages);
            set("subnet_selection", &mut packet_rules.subnet_selection);
            let chosen = section.take("vpn_option").map(|item| item.items()).unwrap_or_default();
            let chosen = chosen.iter().filter_map(|item| vpns.read(item));
            settings.packet_rules.vpn_option = chosen.map(|vpn| vpn.number()).collect();
            settings.packet_rules.vpn_option.sort_unstable();
            let relays = section.take("permitted_relays");
            let relays = relays.map(|item| item.parse_each(value::prefix));
            settings.packet_rules.permitted_relays = relays.unwrap_or_default();
            ClientKeys::read(section, &definitions)
        });
        let boot = root.section("boot").map(|section| BootKeys::read(section, &definitions).values);
        Layer {
            lease,
            clients: clients.unwrap_or_default(),
            boot: boot.unwrap_or_default(),
            options: Vec::new(),
            vpn: Vpn::GLOBAL,
            vpns,
            allocation: None,
            class_names: Rc::default(),
            class_families: Rc::default(),
            keys: Rc::default(),
            ipv6: Rc::new(Layer6::of_cluster(root, &definitions, &mut settings.ipv6)),
            definitions: Rc::new(definitions),
            conditionals: Vec::new(),
            has_radius: false,
        }
    }

    /// Returns the names that expressions can use.
    pub(super) fn names(&self) -> Names<'_> {
        Names {
            definitions: &self.definitions,
            classes: &self.class_names,
            keys: &self.keys,
            family: ClassFamily::Ipv4,
        }
    }

    /// Returns the settings of a section inside this level. Missing keys come from this level.
    pub(super) fn with(&self, section: &mut Section<'a>) -> Layer<'a> {
        let own_lease = section.section("lease").map(LeaseKeys::read);
        let written = own_lease.as_ref().map(LeaseKeys::written).unwrap_or_default();
        let lease = match own_lease {
            Some(keys) => {
                let lease = keys.within(&self.lease);
                lease.check();
                lease
            }
            None => self.lease.clone(),
        };
        let clients = match section.section("clients") {
            Some(keys) => ClientKeys::read(keys, &self.definitions).within(&self.clients),
            None => self.clients.clone(),
        };
        let boot = section.section("boot").map(|keys| BootKeys::read(keys, &self.definitions));
        let boot = boot.unwrap_or_default();
        let own = section.section("options").map(|keys| options::read(&keys, &self.definitions));
        let own = own.unwrap_or_default();
        let vpn = section.take("vpn").and_then(|item| self.vpns.read(&item));
        let allocation = section.take("allocation").and_then(|item| item.parse(pools::allocation));
        let for_all = Unconditional { options: &own, boot: boot.written, lease: written };
        let outer = conditionals::beside(&self.conditionals, &for_all);
        Layer {
            conditionals: conditionals::read(section, self.names(), lease.fits_default(), outer),
            lease,
            clients,
            boot: boot.within(&self.boot),
            options: options::within(own, &self.options),
            vpn: vpn.unwrap_or_else(|| self.vpn.clone()),
            vpns: Rc::clone(&self.vpns),
            allocation: allocation.or(self.allocation),
            definitions: Rc::clone(&self.definitions),
            class_names: Rc::clone(&self.class_names),
            class_families: Rc::clone(&self.class_families),
            keys: Rc::clone(&self.keys),
            has_radius: self.has_radius,
            ipv6: Rc::clone(&self.ipv6),
        }
    }
}

/// Reads every `[[network]]`.
pub(super) fn networks<'a>(
    root: &mut Section<'a>,
    cluster: &Layer<'a>,
) -> BTreeMap<&'a str, NetworkKeys<'a>> {
    let mut networks: BTreeMap<&str, NetworkKeys<'a>> = BTreeMap::new();
    for item in root.take("network").map(|item| item.items()).unwrap_or_default() {
        let Some(mut section) = item.section() else { continue };
        let name = section
            .need(
                "name",
                "specify the name of the shared network, as used in the `network` key of its \
                 subnets",
            )
            .and_then(|item| item.text());
        let ipv6 = Rc::new(cluster.ipv6.of_network(&mut section, cluster.names()));
        let layer = Layer { ipv6, ..cluster.with(&mut section) };
        section.finish();
        let Some(name) = name else { continue };
        if let Some(first) = networks.get(name) {
            item.fail(format!(
                "{name} is already defined by {}; merge the two entries",
                first.item.path
            ));
            continue;
        }
        networks.insert(name, NetworkKeys { item, layer });
    }
    networks
}

/// Reads every `[[vendor_class]]`, sorted by identifier.
pub(super) fn vendor_classes(
    root: &mut Section<'_>,
    definitions: &Definitions,
) -> Vec<VendorClass> {
    let mut classes: Vec<VendorClass> = Vec::new();
    for item in root.take("vendor_class").map(|item| item.items()).unwrap_or_default() {
        let Some(mut section) = item.section() else { continue };
        let identifier = section
            .need(
                "identifier",
                "specify the vendor class identifier (option 60) exactly as the clients send it",
            )
            .and_then(|item| item.parse(value::identifier));
        let options = section.section("options").map(|keys| options::read(&keys, definitions));
        section.finish();
        let Some(identifier) = identifier else { continue };
        if classes.iter().any(|known| known.identifier == identifier) {
            item.fail("a vendor class with this identifier already exists; merge the two classes");
            continue;
        }
        classes.push(VendorClass { identifier, options: options.unwrap_or_default() });
    }
    classes.sort_by(|one, other| one.identifier[..].cmp(&other.identifier[..]));
    classes
}

/// Reports networks without subnets. Their names are probably misspelled.
pub(super) fn check_used(networks: &BTreeMap<&str, NetworkKeys<'_>>, settings: &Settings) {
    let mut used: BTreeSet<&str> =
        settings.subnets.iter().filter_map(|s| s.network.as_deref()).collect();
    used.extend(settings.ipv6.subnets.iter().filter_map(|s| s.network.as_deref()));
    for (name, network) in networks {
        if !used.contains(name) {
            network.item.fail(format!(
                "no subnet has network = \"{name}\"; correct the name or remove this entry"
            ));
        }
    }
}
