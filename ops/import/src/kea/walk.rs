//! The structure that kea-dhcp4 and kea-dhcp6 share: shared networks, subnets and pools, and the
//! settings that they inherit.

use super::additional::{additional_classes, evaluation_order};
use super::expression::member;
use super::object::{KeaObject, Scope, Setting};
use super::{Family, Importer};
use crate::condition::Condition;
use crate::parameters::Parameters;
use crate::report::Weight::{Changed, Missing, Unneeded};
use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

/// The levels of one server. `P` is the type of a prefix, and `A` that of an address.
pub(super) struct Layout<'n, P, A> {
    pub(super) global: Level<'n, A>,
    pub(super) networks: Vec<Level<'n, A>>,
    pub(super) subnets: Vec<KeaSubnet<'n, P, A>>,
}

/// The global level, a shared network or a subnet, with the values that it inherits.
pub(super) struct Level<'n, A> {
    pub(super) object: KeaObject<'n>,
    pub(super) scope: Scope<'n>,
    /// Its own timers and DDNS settings.
    pub(super) parameters: Parameters,
    /// The name of its shared network.
    pub(super) network: Option<&'n str>,
    /// True if that network has several subnets.
    pub(super) is_divided: bool,
    /// A client must be in one class of each list.
    pub(super) guards: Vec<Vec<&'n str>>,
    /// The names of the additional classes to evaluate.
    pub(super) additional: Vec<Setting<'n>>,
    /// True if these depend on which subnet or pool of its link a client's lease is in.
    pub(super) has_local_classes: bool,
    pub(super) relays: Vec<A>,
    interface: Option<Setting<'n>>,
    pub(super) uses_global_hosts: bool,
    pub(super) uses_own_hosts: bool,
}

pub(super) struct KeaSubnet<'n, P, A> {
    pub(super) prefix: P,
    pub(super) id: Option<u32>,
    pub(super) level: Level<'n, A>,
    /// The reservations that are in effect.
    pub(super) reservations: Vec<KeaObject<'n>>,
}

impl Importer<'_> {
    /// Reads the hooks and option definitions of a server, and resolves its levels.
    pub(super) fn walk<'n, P, A: FromStr + Clone>(
        &mut self,
        server: KeaObject<'n>,
        parse_prefix: fn(&str) -> Option<P>,
    ) -> Layout<'n, P, A> {
        self.define_options(server);
        self.hooks(server);
        self.reserve_class_names(server);
        // Opening the object makes the audit judge each flag separately.
        server.object("compatibility");
        let key = if self.family == Family::V4 { "subnet4" } else { "subnet6" };
        let global = self.level(server, Scope::default().with(server));
        let (mut members, mut networks) = (Vec::new(), Vec::new());
        for object in server.objects("shared-networks") {
            let own = object.objects(key);
            let network = Some(object.text("name").unwrap_or_default());
            members.extend(own.iter().map(|subnet| (*subnet, Some(networks.len()))));
            networks.push(Level {
                network,
                is_divided: own.len() > 1,
                ..self.link(object, &global)
            });
        }
        members.extend(server.objects(key).into_iter().map(|subnet| (subnet, None)));
        let ids = subnet_ids(members.iter().map(|(object, _)| *object));
        self.report_ambiguous_ids(server, &members);
        let mut subnets = Vec::new();
        for ((object, network), id) in members.into_iter().zip(ids) {
            let outer = network.map_or(&global, |position| &networks[position]);
            subnets.extend(self.subnet(object, id, outer, parse_prefix));
        }
        self.find_local_classes(&mut subnets);
        self.report_interfaces(subnets.iter().map(|subnet| &subnet.level));
        self.report_ignored_hosts(&subnets);
        let scopes = subnets.iter().map(|subnet| &subnet.level.scope);
        self.out.dns.read(server, scopes.chain(subnets.is_empty().then_some(&global.scope)));
        Layout { global, networks, subnets }
    }

    /// Reads the keys that the global level shares with shared networks and subnets.
    fn level<'n, A>(&mut self, object: KeaObject<'n>, scope: Scope<'n>) -> Level<'n, A> {
        let mut parameters = Parameters { lease: self.timers(&scope), ..Parameters::default() };
        parameters.lease.quarantine = object.parse("decline-probation-period");
        self.dns_names(object, &scope, &mut parameters);
        Level {
            object,
            parameters,
            network: None,
            is_divided: false,
            guards: Vec::new(),
            additional: Vec::new(),
            has_local_classes: false,
            relays: Vec::new(),
            interface: None,
            uses_global_hosts: scope.find(|level| reservation_modes(level).0).unwrap_or(false),
            uses_own_hosts: scope.find(|level| reservation_modes(level).1).unwrap_or(true),
            scope,
        }
    }

    /// Reads a shared network or a subnet.
    fn link<'n, A: FromStr + Clone>(
        &mut self,
        object: KeaObject<'n>,
        outer: &Level<'n, A>,
    ) -> Level<'n, A> {
        self.keep_comment(object);
        Level {
            network: outer.network,
            is_divided: outer.is_divided,
            guards: [outer.guards.clone(), guards(object)].concat(),
            additional: evaluation_order(&outer.additional, object),
            relays: relays(object).unwrap_or_else(|| outer.relays.clone()),
            interface: object.text("interface").and(object.get("interface")).or(outer.interface),
            ..self.level(object, outer.scope.with(object))
        }
    }

    fn subnet<'n, P, A: FromStr + Clone>(
        &mut self,
        object: KeaObject<'n>,
        id: Option<u32>,
        outer: &Level<'n, A>,
        parse_prefix: fn(&str) -> Option<P>,
    ) -> Option<KeaSubnet<'n, P, A>> {
        let written = object.text("subnet").unwrap_or_default();
        let Some(prefix) = parse_prefix(written) else {
            let advice = "This is not a valid prefix, so the subnet was skipped with its pools \
                and reservations. Correct the prefix, and import again.";
            object.skip(self.report, Missing, &format!("subnet {written}"), advice);
            return None;
        };
        let level = self.link(object, outer);
        self.report_unusable_timers(&level.scope);
        let mut reservations = object.objects("reservations");
        for reservation in reservations.extract_if(.., |_| !level.uses_own_hosts) {
            let advice = "`reservations-in-subnet` is off, so this reservation had no effect.";
            reservation.skip(self.report, Unneeded, "a reservation", advice);
        }
        reservations.iter().for_each(|host| super::hosts::check_subnet_id(*host, id));
        Some(KeaSubnet { prefix, id, level, reservations })
    }

    /// Returns the pools in the list `key`, each with its range and the classes that may use it.
    pub(super) fn pools<'n, A, R>(
        &mut self,
        subnet: &Level<'n, A>,
        key: &str,
        read_range: fn(KeaObject<'n>) -> Option<R>,
    ) -> Vec<(KeaObject<'n>, R, Vec<String>)> {
        let mut pools = Vec::new();
        for object in subnet.object.objects(key) {
            let Some(range) = read_range(object) else {
                let written = object.text("pool").or(object.text("prefix")).unwrap_or_default();
                let advice = "This is not a valid range. Correct the pool, and import again.";
                object.skip(self.report, Missing, &format!("pool {written}"), advice);
                continue;
            };
            self.keep_comment(object);
            let condition = admitted(&subnet.guards).and(admitted(&guards(object)));
            pools.push((object, range, self.out.generated.for_pool(condition, object.place)));
        }
        pools
    }

    /// Marks the subnets of the links whose subnets and pools differ in their additional classes.
    fn find_local_classes<P, A>(&self, subnets: &mut [KeaSubnet<'_, P, A>]) {
        let keys = if self.family == Family::V4 { &["pools"][..] } else { &["pools", "pd-pools"] };
        let (mut firsts, mut local) = (BTreeMap::new(), BTreeSet::new());
        for (position, KeaSubnet { level, .. }) in subnets.iter().enumerate() {
            let link = level.network.ok_or(position);
            let names = Vec::from_iter(level.additional.iter().map(|name| name.node.text()));
            let mut pools = keys.iter().flat_map(|key| level.object.objects(key));
            if pools.any(|pool| additional_classes(pool).next().is_some())
                || *firsts.entry(link).or_insert_with(|| names.clone()) != names
            {
                local.insert(link);
            }
        }
        for (position, KeaSubnet { level, .. }) in subnets.iter_mut().enumerate() {
            level.has_local_classes = local.contains(&level.network.ok_or(position));
        }
    }

    pub(super) fn keep_comment(&mut self, object: KeaObject<'_>) {
        self.out.network.comments.extend(object.comment().map(|it| (object.place.clone(), it)));
    }

    /// `subnets` has each subnet with the position of its shared network.
    fn report_ambiguous_ids(
        &mut self,
        server: KeaObject<'_>,
        subnets: &[(KeaObject<'_>, Option<usize>)],
    ) {
        let is_automatic =
            |subnet: KeaObject<'_>| subnet.get("id").is_none_or(|id| id.node.text() == Some("0"));
        let automatic = subnets.iter().filter(|(subnet, _)| is_automatic(*subnet));
        if BTreeSet::from_iter(automatic.map(|(_, network)| network.is_some())).len() > 1 {
            let advice = "These subnets were numbered as in Kea 2.2, starting with the shared \
                networks. Other versions may use another order. If your tools depend on the IDs, \
                import the file that Kea's `config-write` command saves.";
            self.report.changed(server.place, "subnets without \"id\"", advice);
        }
    }

    fn report_interfaces<'l, 'n: 'l, A: 'l>(
        &mut self,
        subnets: impl Iterator<Item = &'l Level<'n, A>>,
    ) {
        const ONE_LINK: &str = "Leasehold selects subnets by address, not by interface name. To \
            serve directly attached clients, the server's interface must have an address in this \
            subnet or its shared network.";
        const SEVERAL_LINKS: &str = "Several subnets use this interface, but Leasehold serves new \
            clients from only one of them. Give these subnets the same `network`, and give the \
            server's interface an address in one of them.";
        let mut by_name: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (interface, network) in subnets.filter_map(|it| Some((it.interface?, it.network))) {
            by_name.entry(interface.node.text()).or_default().push((interface, network));
        }
        for uses in by_name.values() {
            let is_one = uses.windows(2).all(|pair| pair[0].1.is_some() && pair[0].1 == pair[1].1);
            let (weight, advice) =
                if is_one { (Changed, ONE_LINK) } else { (Missing, SEVERAL_LINKS) };
            uses.iter().for_each(|(interface, _)| interface.report(self.report, weight, advice));
        }
    }

    fn report_ignored_hosts<P, A>(&mut self, subnets: &[KeaSubnet<'_, P, A>]) {
        let ignoring = subnets.iter().filter(|subnet| !subnet.level.uses_own_hosts);
        let networks: BTreeSet<_> = ignoring.filter_map(|subnet| subnet.level.network).collect();
        let affected = subnets
            .iter()
            .filter(|it| it.level.network.is_some_and(|name| networks.contains(name)));
        for host in affected.flat_map(|subnet| &subnet.reservations) {
            let advice = "Kea sometimes ignored this reservation, because another subnet in the \
                shared network has `reservations-in-subnet` disabled. The reservation now always \
                applies. Remove the reservation if you do not need it.";
            self.report.changed(host.place, "a reservation", advice);
        }
    }
}

/// Returns the ID of each subnet. Kea 2.2 numbers those without an ID from 1, starting with the
/// shared networks.
fn subnet_ids<'n>(subnets: impl Iterator<Item = KeaObject<'n>>) -> Vec<Option<u32>> {
    let mut used = BTreeSet::from([u32::MAX]);
    let mut claim = |text: &str| text.parse().ok().filter(|id| *id == 0 || used.insert(*id));
    let written: Vec<_> = subnets.map(|subnet| subnet.read("id", &mut claim)).collect();
    let mut free = (1..u32::MAX).filter(|id| !used.contains(id));
    written.into_iter().map(|id| id.filter(|id| *id > 0).or_else(|| free.next())).collect()
}

/// Reads whether global reservations apply, and whether those of subnets do.
fn reservation_modes(object: KeaObject<'_>) -> (Option<bool>, Option<bool>) {
    let legacy = object.read("reservation-mode", |mode| match mode {
        "global" => Some((true, false)),
        "all" | "out-of-pool" => Some((false, true)),
        "disabled" | "off" => Some((false, false)),
        _ => None,
    });
    let (global, own) = legacy.unzip();
    (object.parse("reservations-global").or(global), object.parse("reservations-in-subnet").or(own))
}

/// Returns the condition that a client is in one class of each list.
pub(super) fn admitted(guards: &[Vec<&str>]) -> Condition {
    Condition::all(guards.iter().map(|names| Condition::any(names.iter().copied().map(member))))
}

/// Returns the class lists that restrict an object to some clients.
pub(super) fn guards(object: KeaObject<'_>) -> Vec<Vec<&str>> {
    let restricts = |names: &Vec<&str>| {
        !names.is_empty() && names.iter().all(|name| member(name) != Condition::ALWAYS)
    };
    let lists = ["client-class", "client-classes"].map(|key| object.texts(key));
    lists.into_iter().filter(restricts).collect()
}

fn relays<A: FromStr>(object: KeaObject<'_>) -> Option<Vec<A>> {
    let relay = object.object("relay")?;
    let mut addresses = relay.list("ip-addresses", |text| text.parse().ok());
    addresses.extend(relay.parse("ip-address"));
    (!addresses.is_empty()).then_some(addresses)
}
