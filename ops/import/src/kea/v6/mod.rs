//! Converts the section `Dhcp6`.

mod differences;
mod hosts;
pub(super) mod leases;
mod parameters;
mod precedence;
mod server_id;
mod subnets;

use super::classes::{KeaClass, Turn};
use super::flex_option::Levels;
use super::layers::Layer;
use super::object::KeaObject;
use super::timers::{PREFERRED_SECONDS, VALID_SECONDS};
use super::{Importer, Output, walk};
use crate::network::Class;
use crate::report::Weight::Missing;
use crate::v6::options::Options6;
use crate::v6::parameters::Parameters6;
use crate::v6::{Network6, parse_prefix, vendor};
use replication_ledger::Prefix6;
use std::collections::BTreeMap;
use std::net::Ipv6Addr;

type Level<'n> = walk::Level<'n, Ipv6Addr>;
type Layout<'n> = walk::Layout<'n, Prefix6, Ipv6Addr>;
type KeaSubnet<'n> = walk::KeaSubnet<'n, Prefix6, Ipv6Addr>;

impl Importer<'_> {
    /// The returned [`Output`] has the comments, requestors and DNS settings.
    pub(super) fn dhcp6(
        mut self,
        server: KeaObject<'_>,
        lease_files: &[String],
    ) -> (Network6, Output) {
        let layout: Layout<'_> = self.walk(server, parse_prefix);
        let mut network = Network6::new(server.place);
        network.server_duids = server_id::read(server, lease_files, self.sources);
        network.parameters = self.global6(&layout);
        let shared = layout.networks.iter().map(|it| (it.network, self.link_parameters6(it)));
        let shared: BTreeMap<_, _> = shared.collect();
        for (position, subnet) in layout.subnets.iter().enumerate() {
            network.subnets.push(self.subnet6(subnet, position, shared.get(&subnet.level.network)));
        }
        self.hosts6(&layout);
        network.classes = self.classes6(server);
        network.hosts = std::mem::take(&mut self.out.hosts);
        keep_stateless_service(&mut network, !self.flex_options.is_empty());
        differences::report(&layout, &network, self.report);
        self.arrange6(&mut network);
        (network, self.out)
    }

    /// Changes all levels so that each client gets the options that it got.
    fn arrange6(&mut self, network: &mut Network6) {
        precedence::arrange_sending(network, self.report);
        let local = self.class_uses.local_classes(
            (&mut network.classes, &network.hosts),
            |class| &mut **class.ipv6.get_or_insert_default(),
            self.report,
        );
        let flex = std::mem::take(&mut self.flex_options);
        let moved = precedence::move_below_subnets(network, flex.overridden(), self.report);
        let of_classes = &network.parameters.cases()[..moved];
        let mut links = Vec::new();
        for (position, subnet) in network.subnets.iter_mut().enumerate() {
            let pools = subnet.pools.iter_mut().map(|pool| &mut pool.parameters);
            local.place(position, (&mut subnet.parameters, pools), &[], of_classes, self.report);
            links.extend(subnet.levels());
        }
        let of_hosts = network.hosts.iter().flat_map(|host| &host.ipv6).map(|own| &own.options);
        let of_classes =
            network.classes.iter().flat_map(|class| &class.ipv6).map(|own| &own.options);
        let stronger = of_hosts.chain(of_classes).flat_map(Options6::keys).collect();
        flex.apply(
            self.family,
            Levels { global: &mut network.parameters, links, stronger },
            self.report,
        );
    }

    fn global6(&mut self, layout: &Layout<'_>) -> Parameters6 {
        let server = layout.global.object;
        let mut global = self.link_parameters6(&layout.global);
        global.common.lease.default.get_or_insert(VALID_SECONDS);
        global.preferred.get_or_insert(PREFERRED_SECONDS);
        global.common.set_client("mac_from", self.mac_sources(server));
        if let Some(is_on) = server.parse::<bool>("allow-address-registration") {
            global.common.set_client("address_registration", is_on);
        }
        if layout.subnets.iter().any(|it| it.level.scope.get("preferred-lifetime").is_none()) {
            let advice = "The import uses the default of Kea 2.2, which is one hour. Kea 2.4 and \
                later use 5/8 of the valid lifetime. To keep that, set `preferred` in `[lease6]`.";
            self.report.changed(server.place, "no \"preferred-lifetime\"", advice);
        }
        global
    }

    fn mac_sources(&mut self, server: KeaObject<'_>) -> Vec<&'static str> {
        const ANY: &[&str] = &["relay", "duid", "link-local"];
        let mut sources = Vec::new();
        for source in server.items("mac-sources") {
            let ours = match source.read(Some).unwrap_or_default() {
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
                    source.report(self.report, Missing, advice);
                    &[]
                }
            };
            for ours in ours {
                sources.extend((!sources.contains(ours)).then_some(*ours));
            }
        }
        if sources.is_empty() { ANY.to_vec() } else { sources }
    }

    fn classes6(&mut self, server: KeaObject<'_>) -> Vec<Class> {
        let mut classes = Vec::new();
        for KeaClass { turn, class, mut settings } in self.classes(server, Self::parameters6) {
            if turn == Turn::Requested
                && settings.preferred.take().or(settings.common.lease.default.take()).is_some()
            {
                self.report_late_lifetime(&class);
            }
            classes.push(Class { ipv6: Some(settings.into()), ..class });
        }
        classes.append(&mut self.out.generated.last);
        for class in &mut classes {
            class.condition = vendor::rewrite(&class.condition, vendor::by_class_name);
        }
        classes
    }
}

/// Kea answers an Information-request with global, class and flex options even if no subnet matches.
fn keep_stateless_service(network: &mut Network6, has_flex_options: bool) {
    let classes = network.classes.iter().filter_map(|class| class.ipv6.as_deref());
    let has_options = |level: &Parameters6| !level.options.is_empty() || !level.when.is_empty();
    if has_flex_options
        || network.subnets.is_empty()
        || classes.chain([&network.parameters]).any(has_options)
    {
        network.parameters.common.set_client("answer_unknown_links", true);
    }
}
