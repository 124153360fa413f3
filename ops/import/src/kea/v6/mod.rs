//! Imports the section `Dhcp6`.

pub(super) mod leases;
mod options;
mod server_id;
mod softwire;
mod subnets;

use super::Importer;
use super::expression::{Data, ExpressionReader};
use super::hosts::qualify;
use super::object::KeaObject;
use super::options::binary;
use super::parameters::{VALID_SECONDS, dns_rules, lease_parts};
use crate::condition::Condition;
use crate::hosts::{Host, KeyKind, key_text};
use crate::network::Class;
use crate::v6::hosts::{Host6, key_of_option};
use crate::v6::options::option_code;
use crate::v6::parameters::Parameters6;
use crate::v6::{Network6, Subnet6, parse_prefix, vendor};
use server_wire::v6::OptionCode;
use subnets::Link;

/// The preferred lifetime of Kea 2.2 if the configuration has none, in seconds.
const PREFERRED_SECONDS: u32 = 3600;

/// Reads the section. Its comments and its settings for DNS stay in `common`.
pub(super) fn read(
    common: &mut Importer<'_>,
    mut section: KeaObject<'_>,
    lease_files: &[String],
) -> Network6 {
    let mut network = Network6::new(&section.place);
    network.server_duids = server_id::read(&mut section, lease_files, common.sources);
    let mut importer = Importer6 {
        common,
        network,
        definitions: Vec::new(),
        flexible_option: None,
        global_hosts_len: 0,
    };
    importer.dhcp6(section);
    importer.network
}

struct Importer6<'i, 's> {
    /// Reads what both families write alike.
    common: &'i mut Importer<'s>,
    network: Network6,
    definitions: Vec<options::Definition>,
    /// The option with which `flex-id` is compared.
    flexible_option: Option<u16>,
    /// The number of subnets in which hosts outside of subnets count.
    global_hosts_len: usize,
}

impl Importer6<'_, '_> {
    fn dhcp6(&mut self, mut section: KeaObject<'_>) {
        self.each(&mut section, "hooks-libraries", Self::hook);
        self.each(&mut section, "option-def", Self::define);
        self.common.ddns_client(&mut section);
        let mut global = self.link_parameters(&mut section, true);
        global.common = global.common.within(&self.common.network.parameters);
        global.common.lease.default.get_or_insert(VALID_SECONDS);
        global.preferred.get_or_insert(PREFERRED_SECONDS);
        global.common.set_client("mac_from", self.mac_sources(&mut section));
        self.network.parameters = global;
        if let Some(node) = section.take("interfaces-config") {
            let advice = "Addresses and interfaces are configured per server, in the `[dhcp6]` \
                section of member.toml.";
            self.common.report.changed(&node.place, "\"interfaces-config\"", advice);
        }
        let classes = section.sections("client-classes", &mut self.common.report);
        self.common.reserve_names(&classes);
        let all = Link::default().with_modes(&mut section);
        self.each(&mut section, "shared-networks", |this, it| this.shared_network(it, &all));
        self.each(&mut section, "subnet6", |this, it| this.subnet(it, &all));
        self.each(&mut section, "reservations", Self::global_host);
        classes.into_iter().for_each(|class| self.class(class));
        self.network.classes.append(&mut self.common.generated.last);
        for class in &mut self.network.classes {
            class.condition = vendor::rewrite(&class.condition, vendor::by_class_name);
        }
        self.keep_stateless_service();
        section.finish(&mut self.common.report);
    }

    /// Kea answers an Information-request with its global options even if no subnet matches.
    fn keep_stateless_service(&mut self) {
        let Network6 { parameters, subnets, .. } = &mut self.network;
        if subnets.is_empty() || !parameters.options.is_empty() {
            parameters.common.set_client("answer_unknown_links", true);
        }
    }

    /// Reads the objects of a list.
    fn each<'n>(
        &mut self,
        section: &mut KeaObject<'n>,
        key: &str,
        mut read: impl FnMut(&mut Self, KeaObject<'n>),
    ) {
        for object in section.sections(key, &mut self.common.report) {
            read(self, object);
        }
    }

    fn hook(&mut self, mut hook: KeaObject<'_>) {
        if !hook.peek("library").is_some_and(|library| library.contains("libdhcp_flex_id")) {
            return self.common.hook(hook);
        }
        let parameter = {
            let all = hook.take("parameters");
            move |key| all?.get(key)?.text()
        };
        let text = parameter("identifier-expression").unwrap_or_default();
        let data = ExpressionReader::new(text, &self.common.network.definitions).for_ipv6().data();
        if let Ok(Data::Part(part)) = data
            && (part.start, part.end) == (0, None)
        {
            self.flexible_option =
                part.field.name.split_once('.').and_then(|(_, name)| option_code(name));
        }
        if parameter("replace-client-id") == Some("true") {
            let advice = "To identify clients by something other than their DUID, set \
                `identify_by` in `[clients6]`. Existing clients will receive new leases, because \
                `replace-client-id` replaced their real DUIDs in Kea's lease file.";
            self.common.report.missing(&hook.place, "\"replace-client-id\": true", advice);
        }
    }

    fn mac_sources(&mut self, section: &mut KeaObject<'_>) -> Vec<&'static str> {
        const ANY: &[&str] = &["relay", "duid", "link-local"];
        let mut sources = Vec::new();
        for source in section.texts("mac-sources") {
            let ours = match &source[..] {
                "any" => ANY,
                "raw" => &["frame"],
                "duid" => &["duid"],
                "ipv6-link-local" => &["link-local"],
                "client-link-addr-option" | "rfc6939" => &["relay"],
                "remote-id" | "rfc4649" => &["remote-id"],
                "docsis-cmts" => &["docsis-cmts"],
                "docsis-modem" => &["docsis-modem"],
                _ => {
                    let advice = "This method of determining a client's MAC address is not \
                        supported. Identify the affected hosts by `duid` or `remote-id` instead.";
                    self.common.report.missing(
                        &section.place,
                        &format!("mac-sources: {source}"),
                        advice,
                    );
                    &[]
                }
            };
            for ours in ours {
                sources.extend((!sources.contains(ours)).then_some(*ours));
            }
        }
        if sources.is_empty() { ANY.to_vec() } else { sources }
    }

    /// Reads lifetimes and options. `is_link` is false for pools and classes.
    fn parameters(&mut self, section: &mut KeaObject<'_>, is_link: bool) -> Parameters6 {
        if let Some(comment) = self.common.comment(section) {
            self.common.network.comments.insert(section.place.clone(), comment);
        }
        let mut own = self.options(section, is_link);
        [own.common.lease.default, own.preferred] = ["valid", "preferred"].map(|kind| {
            let [usual, min, max] =
                ["", "min-", "max-"].map(|it| section.number(&format!("{it}{kind}-lifetime")));
            if [min, max].iter().any(|limit| limit.is_some() && *limit != usual) {
                let advice =
                    "Leasehold always grants the default lifetime, regardless of the lifetime \
                     that a client requests.";
                self.common.report.changed(
                    &section.place,
                    &format!("minimum and maximum {kind}-lifetime"),
                    advice,
                );
            }
            usual.or(min).or(max).filter(|seconds| *seconds > 0)
        });
        own
    }

    /// Reads the settings of all clients, of a shared network or of a subnet.
    fn link_parameters(&mut self, section: &mut KeaObject<'_>, is_global: bool) -> Parameters6 {
        let mut own = self.parameters(section, true);
        lease_parts(section, &mut own.common.lease, true);
        own.common.lease.quarantine = section.number("decline-probation-period");
        if let Some(is_on) = section.boolean("rapid-commit") {
            own.common.set_client("rapid_commit", is_on);
        }
        dns_rules(section, &mut own.common);
        self.common.conflict_rules(section, is_global);
        own
    }

    fn class(&mut self, mut section: KeaObject<'_>) {
        let (name, place) = (section.text("name").unwrap_or_default(), section.place.clone());
        if section.peek("test").is_some_and(|test| test.contains("relay6[0]")) {
            let advice = "This class tests an option that relay agents add. If several relay \
                agents add the option, Leasehold uses the value from the relay agent closest to \
                the client.";
            self.common.report.changed(&place, name, advice);
        }
        let mut condition = self.common.class_condition(&mut section, name, true);
        if ["only-if-required", "only-in-additional-list"]
            .map(|key| section.boolean(key))
            .contains(&Some(true))
        {
            let links = self.common.required.places.remove(name).unwrap_or_default();
            condition = Condition::any(Condition::listed(&links)).and(condition);
        }
        let own = self.parameters(&mut section, false);
        let mut levels = self.network.subnets.iter().flat_map(|subnet| {
            subnet.pools.iter().map(|pool| &pool.parameters).chain([&subnet.parameters])
        });
        if levels.any(|level| level.options.overlaps(&own.options)) {
            let advice = "This class's options now take precedence over subnet and pool options. \
                To keep a subnet's own options, exclude that subnet in the class's `match` \
                expression.";
            self.common.report.changed(&place, name, advice);
        }
        let rules = Vec::from_iter((name == "DROP").then(|| ("ignore", true.into())));
        let class = Class::new(name.to_owned(), &place, condition);
        self.network.classes.push(Class { rules, ipv6: Some(own.into()), ..class });
        section.finish(&mut self.common.report);
    }

    fn global_host(&mut self, section: KeaObject<'_>) {
        let (report, shown) = (&mut self.common.report, "a global reservation");
        if self.global_hosts_len == 0 {
            let advice = "`reservations-global` is not enabled in any subnet, so this \
                reservation had no effect.";
            return report.unneeded(&section.place, shown, advice);
        }
        if self.global_hosts_len < self.network.subnets.len() {
            let advice = "This reservation now applies in all subnets, including those where \
                `reservations-global` was disabled.";
            report.changed(&section.place, shown, advice);
        }
        self.host(section, None);
    }

    fn host(&mut self, mut section: KeaObject<'_>, subnet: Option<&Subnet6>) {
        let mut host = Host::new(section.peek("hostname").unwrap_or_default(), &section.place);
        host.host_name = section.text("hostname").map(str::to_ascii_lowercase);
        let levels = [subnet.map(|it| &it.parameters), Some(&self.network.parameters)];
        let suffix = levels
            .iter()
            .flatten()
            .find_map(|level| level.common.clients.get("name_suffix")?.as_str());
        host.host_name.iter_mut().for_each(|name| qualify(name, suffix));
        host.classes.extend(section.texts("client-classes"));
        host.blocked = host.classes.remove("DROP");
        host.note = self.common.comment(&mut section);
        let [mac, duid, flexible] =
            ["hw-address", "duid", "flex-id"].map(|key| binary(section.text(key)?).ok());
        host.keys.extend(mac.filter(|mac| mac.len() == 6).map(|mac| (KeyKind::Mac, mac)));
        let by_option =
            [Some(OptionCode::CLIENT_ID.0).zip(duid), self.flexible_option.zip(flexible)];
        host.keys
            .extend(by_option.iter().flatten().filter_map(|(code, it)| key_of_option(*code, it)));
        let texts = ["ip-addresses", "prefixes"].map(|key| section.texts(key)).concat();
        let leases: Option<Vec<_>> = texts.iter().map(|text| parse_prefix(text)).collect();
        let options = self.options(&mut section, false).options;
        section.finish(&mut self.common.report);
        let Some(leases) = leases.filter(|_| !host.keys.is_empty()) else {
            let advice = "This host has an invalid address, or no supported identifier. Add it with \
                 `leasehold host add`.";
            return self.common.report.missing(&host.place, "a reservation", advice);
        };
        if let Some((kind, octets)) = host.keys.first().filter(|_| host.name.is_empty()) {
            host.name = key_text(*kind, octets);
        }
        let (subnet, is_of_one_link) = (subnet.map(|it| it.prefix), subnet.is_some());
        host.ipv6 = Some(Box::new(Host6 { subnet, is_of_one_link, leases, options, valid: None }));
        self.network.hosts.push(host);
    }
}
