//! Converts the section `Dhcp4`.

mod hosts;
mod parameters;
mod precedence;

use super::classes::{KeaClass, Turn};
use super::flex_option::Levels;
use super::layers::Layer;
use super::object::{KeaObject, Scope};
use super::timers::VALID_SECONDS;
use super::walk::{self, admitted};
use super::{Importer, Output};
use crate::condition::Condition;
use crate::network::{Class, Pool, SharedNetwork, Subnet};
use crate::parameters::{LeaseTimes, Parameters};
use crate::prefix::Prefix;
use ops_config::limits::CLASSES_MAX;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::take;
use std::net::Ipv4Addr;

type Level<'n> = walk::Level<'n, Ipv4Addr>;
type Layout<'n> = walk::Layout<'n, Prefix, Ipv4Addr>;
type KeaSubnet<'n> = walk::KeaSubnet<'n, Prefix, Ipv4Addr>;

/// The options that Kea sends even if a client does not request them.
const UNREQUESTED: [&str; 4] = ["routers", "domain-name-servers", "domain-name", "host-name"];

impl Importer<'_> {
    pub(super) fn dhcp4(mut self, server: KeaObject<'_>) -> Output {
        let layout: Layout<'_> = self.walk(server, Prefix::parse);
        let mut global = self.link_parameters4(&layout.global).within(&self.out.network.parameters);
        for time in [&mut global.lease.default, &mut global.lease.min, &mut global.lease.max] {
            time.get_or_insert(VALID_SECONDS);
        }
        self.out.network.parameters = global;
        self.out.network.serve_like_others(&UNREQUESTED);
        for level in &layout.networks {
            let (name, place) =
                (level.network.unwrap_or_default().to_owned(), level.object.place.clone());
            let parameters = self.link_parameters4(level);
            self.out.network.shared.push(SharedNetwork { name, place, parameters });
        }
        layout.subnets.iter().for_each(|subnet| self.subnet4(subnet));
        self.global_hosts4(&layout);
        self.report_order_of_hosts();
        self.classes4(server);
        self.arrange4();
        self.out
    }

    /// Changes all levels so that each client gets the options that it got.
    fn arrange4(&mut self) {
        precedence::inherit_sending(&mut self.out.network, &mut self.out.hosts, self.report);
        let (network, flex) = (&mut self.out.network, take(&mut self.flex_options));
        let local = self.class_uses.local_classes(
            (&mut network.classes, &self.out.hosts),
            |class| &mut class.parameters,
            self.report,
        );
        let moved = precedence::move_below_subnets(network, flex.overridden(), self.report);
        let of_classes = &network.parameters.cases()[..moved];
        let shared =
            BTreeMap::from_iter(network.shared.iter().map(|own| (&own.name, &own.parameters)));
        for (position, subnet) in network.subnets.iter_mut().enumerate() {
            let outer =
                Vec::from_iter(subnet.network.iter().filter_map(|name| shared.get(name).copied()));
            let pools = subnet.pools.iter_mut().map(|pool| &mut pool.parameters);
            local.place(position, (&mut subnet.parameters, pools), &outer, of_classes, self.report);
        }
        let mut links = Vec::from_iter(network.shared.iter_mut().map(|own| &mut own.parameters));
        let mut stronger =
            BTreeSet::from_iter(network.classes.iter().flat_map(|class| class.parameters.codes()));
        for subnet in &mut network.subnets {
            stronger.extend(subnet.reservations.iter().flat_map(|own| own.parameters.codes()));
            links.extend(subnet.levels());
        }
        for host in &self.out.hosts {
            stronger.extend(
                host.parameters
                    .codes()
                    .into_iter()
                    .chain(host.host_name.as_ref().map(|_| (None, 12))),
            );
        }
        flex.apply(
            self.family,
            Levels { global: &mut network.parameters, links, stronger },
            self.report,
        );
    }

    fn subnet4(&mut self, old: &KeaSubnet<'_>) {
        let level = &old.level;
        let mut subnet = Subnet {
            id: old.id,
            network: level.network.map(str::to_owned),
            relays: level.relays.clone(),
            allocation: level.scope.find(parameters::allocation).flatten(),
            parameters: self.link_parameters4(level),
            ..Subnet::new(old.prefix, level.object.place)
        };
        let link = Condition::on_links([subnet.link()].into_iter());
        let position = self.out.network.subnets.len();
        self.use_classes(level, position, &link);
        for (object, (first, last), classes) in self.pools(level, "pools", range) {
            self.use_pool_classes(level, object, (position, Some(subnet.pools.len())));
            let parameters = self.parameters4(object, &level.scope);
            subnet.pools.push(Pool {
                id: object.parse("pool-id"),
                classes,
                parameters,
                ..Pool::new(first, last, object.place)
            });
        }
        self.guard_reservations(old, link);
        old.reservations.iter().for_each(|host| self.subnet_host4(*host, level, &mut subnet));
        self.out.network.subnets.push(subnet);
    }

    /// A subnet's classes restrict its pools, but in Kea they also restrict its reservations.
    fn guard_reservations(&mut self, subnet: &KeaSubnet<'_>, link: Condition) {
        let (level, place) = (&subnet.level, subnet.level.object.place);
        let has_hosts = level.uses_global_hosts || !subnet.reservations.is_empty();
        if level.is_divided && !level.guards.is_empty() && (has_hosts || level.relays.is_empty()) {
            let advice = "This subnet's client class now controls access to the subnet's pools, \
                not to the whole subnet. A client outside the class still receives its reserved \
                address, if it has one. Without a reservation, the client is served from another \
                subnet in the shared network.";
            self.report.changed(place, &format!("subnet {}", subnet.prefix), advice);
        } else if has_hosts {
            self.out.generated.ignore(link.and(admitted(&level.guards).not()), place);
        }
    }

    fn classes4(&mut self, server: KeaObject<'_>) {
        let mut classes =
            self.classes(server, |this, object| this.parameters4(object, &Scope::default()));
        for KeaClass { turn, class, settings } in &mut classes {
            if *turn == Turn::Requested && take(&mut settings.lease) != LeaseTimes::default() {
                self.report_late_lifetime(class);
            }
        }
        self.put_hosts_first(&mut classes);
        let classes = classes.into_iter().map(|it| Class { parameters: it.settings, ..it.class });
        self.out.network.classes.extend(classes);
    }

    /// A class counts earlier for hosts that name it. If that matters, they get a copy at that turn.
    fn put_hosts_first(&mut self, classes: &mut Vec<KeaClass<Parameters>>) {
        let start = classes.partition_point(|it| it.turn <= Turn::OfHost);
        let (mut copies, mut before) = (Vec::new(), Parameters::default());
        let assigned = self.out.hosts.iter().flat_map(|host| host.classes.clone());
        let assigned = BTreeSet::from_iter(assigned);
        for KeaClass { class, settings, .. } in &classes[start..] {
            let own = settings.beside(&Parameters::default());
            if assigned.contains(&class.name)
                && own.beside(&before) != own
                && copies.len() < CLASSES_MAX
            {
                let name = self.out.generated.free_name(&format!("{}-hosts", class.name));
                let hosts =
                    self.out.hosts.iter_mut().filter(|host| host.classes.contains(&class.name));
                hosts.for_each(|host| _ = host.classes.insert(name.clone()));
                let class = Class::new(name, &class.place, Condition::Nobody);
                copies.push(KeaClass { turn: Turn::OfHost, class, settings: settings.clone() });
            }
            before = before.within(&own);
        }
        classes.splice(start..start, copies);
    }
}

fn range(pool: KeaObject<'_>) -> Option<(Ipv4Addr, Ipv4Addr)> {
    let range = pool.read("pool", |text| match text.split_once('-') {
        Some((first, last)) => first.trim().parse().ok().zip(last.trim().parse().ok()),
        None => Prefix::parse(text).map(|prefix| (prefix.first(), prefix.last())),
    });
    range.filter(|(first, last)| first <= last)
}
