//! Shared networks, subnets and pools.

use super::Importer;
use super::expression::member;
use super::object::KeaObject;
use super::parameters::{Inherited, Level};
use crate::condition::Condition;
use crate::network::{Pool, SharedNetwork, Subnet};
use crate::parameters::Parameters;
use crate::prefix::Prefix;
use std::net::Ipv4Addr;
use std::str::FromStr;

/// The settings of a shared network for its subnets.
pub(super) struct Outer {
    name: String,
    /// For each level, a list of classes. A client must be in one class of each list.
    guards: Vec<Vec<String>>,
    relays: Vec<Ipv4Addr>,
    /// The classes that it requests.
    required: Vec<String>,
    /// True if it has several subnets.
    is_divided: bool,
}

impl Importer<'_> {
    pub(super) fn shared_network(&mut self, mut section: KeaObject<'_>, global: &Inherited) {
        let name = section.text("name").unwrap_or_default().to_owned();
        let inherited = self.parameters(&mut section, global, Level::Link);
        let subnets = section.sections("subnet4", &mut self.report);
        let outer = Outer {
            required: required(&mut section),
            is_divided: subnets.len() > 1,
            guards: guards(&mut section),
            relays: relays(&mut section),
            name: name.clone(),
        };
        let place = section.place.clone();
        let parameters = inherited.parameters.clone();
        self.network.shared.push(SharedNetwork { name, place, parameters });
        let (first_host, mut ignores_hosts) = (self.hosts.len(), false);
        for subnet in subnets {
            ignores_hosts |= self.subnet(subnet, &inherited, Some(&outer));
        }
        for host in self.hosts[first_host..].iter().filter(|_| ignores_hosts) {
            let advice = "Kea sometimes ignored this reservation, because another subnet in the \
                shared network has `reservations-in-subnet` disabled. The reservation now always \
                applies. Remove the reservation if you do not need it.";
            self.report.changed(&host.place, &format!("the reservation {}", host.name), advice);
        }
        section.finish(&mut self.report);
    }

    /// Reads a subnet. Returns true if it has reservations turned off.
    pub(super) fn subnet(
        &mut self,
        mut section: KeaObject<'_>,
        inherited: &Inherited,
        outer: Option<&Outer>,
    ) -> bool {
        let written = section.text("subnet").unwrap_or_default();
        let Some(prefix) = Prefix::parse(written) else {
            let advice = "This is not a valid IPv4 prefix. Add the subnet manually.";
            self.report.missing(&section.place, &format!("subnet {written}"), advice);
            return false;
        };
        let own = self.parameters(&mut section, inherited, Level::Link);
        let mut levels = outer.map(|outer| outer.guards.clone()).unwrap_or_default();
        levels.extend(guards(&mut section));
        let mut relays = relays(&mut section);
        if relays.is_empty() {
            relays.extend(outer.map(|outer| &outer.relays[..]).unwrap_or_default());
        }
        let network = outer.map(|outer| outer.name.clone());
        let link = Condition::on_links([(network.as_deref(), prefix)].into_iter());
        let (place, shown) = (section.place.clone(), format!("subnet {prefix}"));
        let is_divided = outer.is_some_and(|outer| outer.is_divided);
        let own_required = required(&mut section);
        if is_divided && !own_required.is_empty() {
            let advice = "The required (additional) classes of this Kea subnet now apply to the \
                entire shared network. To limit their options to this subnet, move the options \
                into a [[subnet.when]] section.";
            self.report.changed(&place, &shown, advice);
        }
        let of_network = outer.into_iter().flat_map(|outer| outer.required.iter().cloned());
        let names: Vec<String> = of_network.chain(own_required).collect();
        for name in &names {
            self.required.places.entry(name.clone()).or_default().push(link.clone());
        }
        self.required.lists.extend((names.len() > 1).then(|| (place.clone(), names)));
        self.guards.extend(levels.iter().flatten().map(|name| (place.clone(), name.clone())));
        let allocation = match section.text("allocator") {
            Some("random") => Some("random"),
            Some("flq") => Some("least-recently-used"),
            _ => None,
        };
        let mut pools = Vec::new();
        for pool in section.sections("pools", &mut self.report) {
            pools.extend(self.pool(pool, &own, &levels));
        }
        let reservations = section.sections("reservations", &mut self.report);
        let has_hosts =
            own.uses_global_hosts || !(own.ignores_own_hosts || reservations.is_empty());
        if is_divided && !levels.is_empty() && (has_hosts || relays.is_empty()) {
            let advice = "This subnet's client class now controls access to the subnet's pools, \
                not to the whole subnet. A client outside the class still receives its reserved \
                address, if it has one. Without a reservation, the client is served from another \
                subnet in the shared network.";
            self.report.changed(&place, &shown, advice);
        } else if has_hosts {
            self.generated.ignore(link.and(admitted(&levels).not()), &place);
        }
        self.global_hosts_in.extend(own.uses_global_hosts.then_some(prefix));
        let parameters = own.parameters;
        let subnet = Subnet::new(prefix, &place);
        self.network.subnets.push(Subnet {
            network,
            relays,
            allocation,
            parameters,
            pools,
            ..subnet
        });
        for reservation in reservations {
            match own.ignores_own_hosts {
                true => {
                    let advice =
                        "`reservations-in-subnet` is off, so this reservation had no effect.";
                    self.report.unneeded(&reservation.place, "a reservation", advice);
                }
                false => self.subnet_host(reservation, outer.map(|outer| outer.is_divided)),
            }
        }
        section.finish(&mut self.report);
        own.ignores_own_hosts
    }

    fn pool(
        &mut self,
        mut section: KeaObject<'_>,
        inherited: &Inherited,
        levels: &[Vec<String>],
    ) -> Option<Pool> {
        let written = section.text("pool").unwrap_or_default();
        let range = match written.split_once('-') {
            Some((first, last)) => first.trim().parse().ok().zip(last.trim().parse().ok()),
            None => Prefix::parse(written).map(|prefix| (prefix.first(), prefix.last())),
        };
        let place = section.place.clone();
        let Some((first, last)) = range else {
            let advice =
                "This is not a valid address range. Add the correct range to the subnet's `pools`.";
            self.report.missing(&place, &format!("pool {written}"), advice);
            return None;
        };
        let own = self.parameters(&mut section, inherited, Level::Link).parameters;
        if !own.clients.is_empty() {
            let advice = "Some of this pool's settings can only be set for a whole subnet. Move \
                those settings to the subnet's `clients` section.";
            self.report.missing(&place, &format!("pool {written}"), advice);
        }
        let mut levels = levels.to_vec();
        levels.extend(guards(&mut section));
        let classes = self.generated.for_pool(admitted(&levels), &place);
        if !required(&mut section).is_empty() {
            let advice = "Kea's required (additional) classes cannot be imported for a pool. Copy \
                each class's expression and options into a [[subnet.pool.when]] section.";
            self.report.missing(&place, &format!("required classes for pool {written}"), advice);
        }
        section.finish(&mut self.report);
        let parameters = Parameters { clients: Default::default(), ..own };
        Some(Pool { first, last, place, classes, parameters })
    }
}

/// Returns the classes that are evaluated on request in this place.
pub(super) fn required(section: &mut KeaObject<'_>) -> Vec<String> {
    ["require-client-classes", "evaluate-additional-classes"].map(|key| section.texts(key)).concat()
}

/// Returns the condition that a client is in one class of each list.
pub(super) fn admitted(levels: &[Vec<String>]) -> Condition {
    Condition::all(levels.iter().map(|names| Condition::any(names.iter().map(|name| member(name)))))
}

/// Returns the classes of which a client must be in one. Empty if all clients are served.
pub(super) fn guards(section: &mut KeaObject<'_>) -> Vec<Vec<String>> {
    let lists = ["client-class", "client-classes"].map(|key| section.texts(key));
    let is_everybody = |name: &String| member(name) == Condition::All(Vec::new());
    let limits = |names: &Vec<String>| !names.is_empty() && !names.iter().any(is_everybody);
    lists.into_iter().filter(limits).collect()
}

/// Reads `"relay": { "ip-addresses": […] }`.
pub(super) fn relays<A: FromStr>(section: &mut KeaObject<'_>) -> Vec<A> {
    let mut report = crate::report::ImportReport::default();
    let mut sections = section.sections("relay", &mut report).into_iter();
    let texts = sections.next().map(|mut relay| {
        let mut texts = relay.texts("ip-addresses");
        texts.extend(relay.texts("ip-address"));
        texts
    });
    texts.into_iter().flatten().filter_map(|text| text.parse().ok()).collect()
}
