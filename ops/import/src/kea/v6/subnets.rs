//! Shared networks, subnets and pools of kea-dhcp6.

use super::Importer6;
use crate::kea::object::KeaObject;
use crate::kea::parameters::reservation_modes;
use crate::kea::subnets::{admitted, guards, relays, required};
use crate::v6::parameters::Parameters6;
use crate::v6::{Pool6, Subnet6, on_links, parse_prefix, parse_range};
use replication_ledger::Prefix6;
use std::net::Ipv6Addr;

/// The keys that a subnet inherits.
#[derive(Clone, Default)]
pub(super) struct Link {
    network: Option<String>,
    parameters: Parameters6,
    /// For each level, a list of classes. A client must be in one class of each list.
    guards: Vec<Vec<String>>,
    /// The classes that are evaluated on request.
    required: Vec<String>,
    relays: Vec<Ipv6Addr>,
    interface_id: Option<String>,
    uses_global_hosts: bool,
    ignores_own_hosts: bool,
}

impl Link {
    /// Reads which reservations count.
    pub(super) fn with_modes(mut self, section: &mut KeaObject<'_>) -> Link {
        let (global, own) = reservation_modes(section);
        self.uses_global_hosts = global.unwrap_or(self.uses_global_hosts);
        self.ignores_own_hosts = own.map_or(self.ignores_own_hosts, |counts| !counts);
        self
    }
}

impl Importer6<'_, '_> {
    fn link(&mut self, section: &mut KeaObject<'_>, outer: &Link) -> Link {
        let mut link = outer.clone().with_modes(section);
        link.parameters = self.link_parameters(section, false).within(&outer.parameters);
        link.guards.extend(guards(section));
        link.required.extend(required(section));
        link.relays = Some(relays(section)).filter(|own| !own.is_empty()).unwrap_or(link.relays);
        link.interface_id = section.text("interface-id").map(str::to_owned).or(link.interface_id);
        if let Some(name) = section.text("interface") {
            let advice = "Leasehold selects subnets by address, not by interface name. To serve \
                directly attached clients, the server's interface must have an address in this \
                subnet.";
            self.common.report.changed(&section.place, &format!("\"interface\": {name:?}"), advice);
        }
        link
    }

    pub(super) fn shared_network(&mut self, mut section: KeaObject<'_>, all: &Link) {
        let network = section.text("name").map(str::to_owned);
        let link = Link { network, ..self.link(&mut section, all) };
        self.each(&mut section, "subnet6", |this, subnet| this.subnet(subnet, &link));
        section.finish(&mut self.common.report);
    }

    pub(super) fn subnet(&mut self, mut section: KeaObject<'_>, outer: &Link) {
        let written = section.text("subnet").unwrap_or_default();
        let Some(prefix) = parse_prefix(written) else {
            let advice = "This is not a valid IPv6 prefix. Add the subnet manually.";
            return self.common.report.missing(
                &section.place,
                &format!("subnet {written}"),
                advice,
            );
        };
        let (link, mut subnet) =
            (self.link(&mut section, outer), Subnet6::new(prefix, &section.place));
        (subnet.network, subnet.parameters) = (link.network, link.parameters);
        (subnet.relays, subnet.interface_id) = (link.relays, link.interface_id);
        for name in link.required {
            let here = on_links(std::slice::from_ref(&subnet));
            self.common.required.places.entry(name).or_default().push(here);
        }
        if !link.guards.is_empty() {
            let advice = "This subnet's client class now controls access to the subnet's pools, \
                not to the whole subnet. Reservations and options apply regardless of class.";
            self.common.report.changed(&subnet.place, &format!("subnet {prefix}"), advice);
        }
        for key in ["pools", "pd-pools"] {
            self.each(&mut section, key, |this, pool| {
                subnet.pools.extend(this.pool(pool, &link.guards))
            });
        }
        self.each(&mut section, "reservations", |this, host| match link.ignores_own_hosts {
            true => {
                let advice = "`reservations-in-subnet` is off, so this reservation had no effect.";
                this.common.report.unneeded(&host.place, "a reservation", advice);
            }
            false => this.host(host, Some(&subnet)),
        });
        self.global_hosts_len += usize::from(link.uses_global_hosts);
        self.network.subnets.push(subnet);
        section.finish(&mut self.common.report);
    }

    fn pool(&mut self, mut section: KeaObject<'_>, levels: &[Vec<String>]) -> Option<Pool6> {
        let length = section.number("delegated-len").and_then(|len| u8::try_from(len).ok());
        let range = match length {
            Some(_) => prefix(&mut section, "prefix").map(|prefix| prefix.range()),
            None => section.text("pool").and_then(parse_range),
        };
        let Some(range) = range else {
            let advice =
                "This is not a valid range of IPv6 addresses or prefixes. Add the pool manually.";
            self.common.report.missing(&section.place, "a pool", advice);
            return None;
        };
        let mut pool = Pool6::new(range, length, &section.place);
        match (prefix(&mut section, "excluded-prefix"), length) {
            (None | Some(Prefix6 { len: 0, .. }), _) => {}
            (Some(Prefix6 { address, len: 64 }), Some(length @ ..64)) => {
                pool.link_subnet = Some((address.to_bits() >> 64) as u64 & (u64::MAX >> length));
            }
            (Some(excluded), _) => {
                let advice = "Only a single /64 can be excluded from each delegated prefix. To \
                    choose which /64, set `link_subnet` in the [[prefix_pool]] section.";
                self.common.report.missing(
                    &pool.place,
                    &format!("excluded-prefix {excluded}"),
                    advice,
                );
            }
        }
        for name in required(&mut section) {
            let advice = "Kea's required (additional) classes cannot be imported for a pool. Set \
                each class's options directly in the pool.";
            self.common.report.missing(&pool.place, &format!("class {name}"), advice);
        }
        let admitted = admitted(&[levels, &guards(&mut section)].concat());
        pool.classes = self.common.generated.for_pool(admitted, &pool.place);
        pool.parameters = self.parameters(&mut section, false);
        section.finish(&mut self.common.report);
        Some(pool)
    }
}

/// Reads a prefix whose length has a key of its own.
fn prefix(section: &mut KeaObject<'_>, key: &str) -> Option<Prefix6> {
    parse_prefix(&format!("{}/{}", section.text(key)?, section.text(&format!("{key}-len"))?))
}
