//! The global level, subnets and pools, each with what differs from the level around it.
//!
//! dnsmasq has only ranges. The range of a client's address gives its lease time and a tag. For the
//! address of a host outside of all ranges, the first `static` one of the subnet counts, or else the
//! first one.

use super::Importer;
use super::options::{IMPLIED, NEXT_SERVER, Setting};
use super::ranges::{LEASE_MIN, Range, RangeUse, ServerAddress, for_other_addresses};
use super::tags::Filter;
use crate::cases::{Cases, Oracle, cases_among};
use crate::condition::Condition;
use crate::network::{Pool, Subnet};
use crate::options::{OptionSetting, written_by_server};
use crate::parameters::{Boot, LeasePart, LeaseTimes, Parameters, TIMERS_PER_SUBNET, When};
use crate::prefix::Prefix;
use crate::report::FileLine;
use ops_config::limits::CONDITIONALS_MAX;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// The ranges of each subnet, in the order of the file.
pub(super) type Subnets<'r> = BTreeMap<Prefix, Vec<&'r Range>>;

/// All that the clients of one level get.
#[derive(Default)]
struct Level {
    options: BTreeMap<u8, Cases<Option<OptionSetting>>>,
    boot: Cases<Boot>,
    seconds: Cases<Option<u32>>,
    /// The options that have too many cases. They are left out.
    too_many: BTreeSet<u8>,
    /// True if this level stands in for unknown ranges, whose boot fields may be different.
    is_assumed: bool,
}

/// A range that may count at a level.
struct Choice<'t> {
    clients: Condition,
    setting: Setting<'t>,
    seconds: Option<u32>,
}

impl Importer<'_> {
    /// Makes all levels.
    pub(super) fn levels(&mut self, by_prefix: &Subnets<'_>, config: &FileLine) {
        let global = self.level(&[self.global_choice(&[])]);
        let len = |code: &u8| self.options.by_code.get(code).map_or(0, Vec::len);
        self.hopeless =
            global.too_many.iter().copied().filter(|code| len(code) > CONDITIONALS_MAX).collect();
        let mut parameters = self.parameters(&global, &Level::default(), config);
        parameters.lease.min = Some(LEASE_MIN);
        if let Some(domain) = self.domains.of(None) {
            parameters.set_client("name_suffix", domain);
        }
        self.network.parameters = parameters.within(&self.network.parameters);
        for (prefix, ranges) in by_prefix {
            let subnet = self.subnet(*prefix, ranges, &global);
            self.network.subnets.push(subnet);
        }
    }

    fn subnet(&mut self, prefix: Prefix, ranges: &[&Range], global: &Level) -> Subnet {
        let mut subnet = Subnet::new(prefix, &ranges[0].place);
        let choices = self.choices(&for_other_addresses(ranges), prefix.pool_limits().0, &[]);
        let served = Condition::any(choices.iter().map(|choice| choice.clients.clone()));
        let mut level = self.level(&choices);
        subnet.parameters = self.parameters(&level, global, &subnet.place);
        // Where the subnet's values were left out, its pools inherit the global ones.
        level.options.extend(
            level
                .too_many
                .iter()
                .filter_map(|code| Some((*code, global.options.get(code)?.clone()))),
        );
        if level.boot.is_empty() {
            level.boot.clone_from(&global.boot);
        }
        subnet.allocation = self.is_sequential.then_some("sequential");
        subnet.network = self.links.get(&prefix).cloned();
        let hosts = self.with_hosts.remove(&prefix).unwrap_or_default();
        let shown = format!("a host in {prefix}");
        if !ranges.iter().all(|range| range.is_shared()) {
            let advice = "Subscribers have their own ranges in this host's subnet. dnsmasq served \
                the host only if it matched the tags of a range, and took the lease time and range \
                tag from that one. Leasehold always assigns the reserved address, with the \
                settings of the subnet. Check the host's entry in hosts.jsonl.";
            hosts.iter().for_each(|place| self.report.changed(place, &shown, advice));
        } else if subnet.network.is_none() && !hosts.is_empty() {
            let on_link = Condition::on_links([subnet.link()].into_iter());
            self.generated.ignore(on_link.and(served.not()), &subnet.place);
        } else if served != Condition::ALWAYS {
            let advice = "dnsmasq served this host only if the host matched the tags on a \
                `dhcp-range` in its subnet. Leasehold always assigns the reserved address. If the \
                host should not be served, mark its reservation as `blocked`.";
            hosts.iter().for_each(|place| self.report.changed(place, &shown, advice));
        }
        self.check_subnet(&subnet, &level, ranges);
        let mut by_addresses: BTreeMap<_, Vec<&Range>> = BTreeMap::new();
        for range in ranges {
            let addresses =
                range.pool_end().map(|last| by_addresses.entry((range.first, last)).or_default());
            addresses.into_iter().for_each(|same| same.push(range));
        }
        for ((first, last), same) in by_addresses {
            let mut pool = Pool::new(first, last, &same[0].place);
            let choices = self.choices(&same, first, &[]);
            let mut clients = Condition::any(choices.iter().map(|choice| choice.clients.clone()));
            let own = self.level(&choices);
            // Here, too, a range with tags is tried first, even if everybody has them.
            if clients == Condition::ALWAYS && ranges.len() > 1 && !same[0].filter.0.is_empty() {
                clients = Condition::Known.or(Condition::Known.not());
            }
            let is_own = same.iter().all(|range| matches!(range.usage, RangeUse::Own(_)));
            match is_own && clients.text().is_ok() {
                true => pool.condition = clients,
                false => pool.classes = self.generated.for_pool(clients, &pool.place),
            }
            pool.parameters = self.parameters(&own, &level, &pool.place);
            pool.parameters.leave_out_timers(&pool.place, &mut self.report);
            subnet.pools.push(pool);
        }
        subnet
    }

    /// Returns the settings that a host gets from its own tags. `had` has its tags without and with
    /// these, and `ranges` are those that may apply to it.
    pub(super) fn of_host_tags(
        &mut self,
        ranges: &[&Range],
        had: [&[&str]; 2],
        place: &FileLine,
    ) -> Parameters {
        let [without, with] = had.map(|tags| match ranges.first() {
            Some(range) => self.level(&self.choices(ranges, range.first, tags)),
            None => Level { is_assumed: true, ..self.level(&[self.global_choice(tags)]) },
        });
        self.parameters(&with, &without, place)
    }

    /// Returns the settings that a subscriber gets in its own range, as far as they differ from
    /// those of the pool or subnet that `outer` defines.
    pub(super) fn of_own_range(
        &mut self,
        range: &Range,
        outer: &[&Range],
        [without, with]: [&[&str]; 2],
        place: &FileLine,
    ) -> Parameters {
        let is_reserved = range.usage == RangeUse::Reserved;
        let address = if is_reserved { range.prefix.pool_limits().0 } else { range.first };
        let outer = self.level(&self.choices(outer, address, without));
        let own = self.level(&self.choices(&[range], range.first, with));
        self.parameters(&own, &outer, place)
    }

    /// Returns the interface on which the old server received the messages of a subnet.
    pub(super) fn interface(&self, prefix: Prefix) -> Option<&str> {
        self.server(Some(prefix))?.interface.as_deref()
    }

    /// Returns the subnets of each interface.
    pub(super) fn by_interface(&self) -> BTreeMap<Option<&str>, Vec<Prefix>> {
        let mut subnets: BTreeMap<_, Vec<Prefix>> = BTreeMap::new();
        for prefix in &self.prefixes {
            subnets.entry(self.interface(*prefix)).or_default().push(*prefix);
        }
        subnets
    }

    /// Returns those clients with the tags `had` that pass a filter, which may name their interface.
    pub(super) fn passing(
        &self,
        filter: &Filter,
        by_interface: &BTreeMap<Option<&str>, Vec<Prefix>>,
        had: &[&str],
    ) -> Condition {
        let mut by_condition: Vec<(Condition, Vec<&[Prefix]>)> = Vec::new();
        for (interface, own) in by_interface {
            let clients = self.tags.view(had.iter().copied().chain(*interface)).condition(filter);
            match by_condition.iter_mut().find(|(known, _)| *known == clients) {
                Some((_, prefixes)) => prefixes.push(own),
                None => by_condition.push((clients, vec![own])),
            }
        }
        let is_same = by_condition.len() == 1;
        Condition::any(by_condition.into_iter().map(|(clients, prefixes)| {
            let links = prefixes
                .into_iter()
                .flatten()
                .map(|it| (self.links.get(it).map(String::as_str), *it));
            if is_same { clients } else { clients.and(Condition::on_links(links)) }
        }))
    }

    /// Returns the address of the old server for a subnet. Relay agents send to its first one.
    fn server(&self, prefix: Option<Prefix>) -> Option<&ServerAddress> {
        let on_link = |own: &&ServerAddress| prefix.is_some_and(|it| it.contains(own.address));
        self.addresses.iter().find(on_link).or(self.addresses.first())
    }

    fn global_choice<'t>(&'t self, had: &[&'t str]) -> Choice<'t> {
        Choice { clients: Condition::ALWAYS, setting: self.setting(None, None, had), seconds: None }
    }

    fn choices<'t>(
        &'t self,
        ranges: &[&'t Range],
        address: Ipv4Addr,
        had: &[&'t str],
    ) -> Vec<Choice<'t>> {
        let choice = |range: &&'t Range| {
            let setting = self.setting(Some(range), Some(address), had);
            let clients = match &range.usage {
                RangeUse::Shared(Some(clients)) | RangeUse::Own(clients) => clients.clone(),
                _ => setting.own_tags.condition(&self.effective_filter(range)),
            };
            Choice { clients, setting, seconds: Some(range.seconds) }
        };
        ranges.iter().map(choice).collect()
    }

    /// A required tag that nothing sets is the name of the interface that has the range's subnet.
    pub(super) fn effective_filter(&self, range: &Range) -> Filter {
        let is_set = |tag: &&String| tag.starts_with(['!', '#']) || self.is_tag(tag);
        Filter(range.filter.0.iter().filter(is_set).cloned().collect())
    }

    fn is_tag(&self, tag: &str) -> bool {
        let is_interface = self.addresses.iter().any(|own| own.interface.as_deref() == Some(tag));
        is_interface || tag.ends_with('*') || self.tags.has(tag)
    }

    pub(super) fn setting<'t>(
        &'t self,
        range: Option<&'t Range>,
        address: Option<Ipv4Addr>,
        had: &[&'t str],
    ) -> Setting<'t> {
        let own = self.server(range.map(|range| range.prefix));
        let server = own.map(|own| own.address);
        let interface = range.and(own).and_then(|own| own.interface.as_deref());
        let tag = range.and_then(|range| range.tag.as_deref());
        let router = server.filter(|own| range.is_some_and(|range| range.prefix.contains(*own)));
        let broadcast = range.map(|range| range.broadcast.unwrap_or(range.prefix.last()));
        let addresses = [(3, router), (6, server.filter(|_| self.serves_dns)), (28, broadcast)];
        let addresses =
            addresses.into_iter().filter_map(|it| Some((it.0, it.1?.octets().to_vec())));
        let domain = self.domains.of(address).map(|name| (15, name.into()));
        let had = had.iter().copied().chain(interface);
        Setting {
            own_tags: self.tags.view(had.clone()),
            all_tags: self.tags.view(had.chain(tag)),
            server,
            defaults: addresses.chain(domain).collect(),
        }
    }

    /// Decides all for the clients of a level. The first choice that fits a client counts.
    fn level(&self, choices: &[Choice<'_>]) -> Level {
        fn chosen<'c, 't>(choices: &'c [Choice<'t>], oracle: &mut Oracle<'_>) -> &'c Choice<'t> {
            let last = choices.len() - 1;
            &choices
                [choices[..last].iter().position(|it| oracle.holds(&it.clients)).unwrap_or(last)]
        }
        let (mut level, disjoint) = (Level::default(), &self.tags.disjoint);
        let codes = self.options.by_code.keys().copied().chain(IMPLIED);
        let is_sent = |code: &u8| {
            matches!(code, 58 | 59)
                || !matches!(*code, 0 | NEXT_SERVER) && written_by_server(*code).is_none()
        };
        for code in codes.filter(is_sent).collect::<BTreeSet<u8>>() {
            let decide = |oracle: &mut Oracle<'_>| {
                self.options.value(code, &chosen(choices, oracle).setting, oracle)
            };
            match (!self.hopeless.contains(&code)).then(|| cases_among(disjoint, &decide)).flatten()
            {
                Some(cases) => drop(level.options.insert(code, cases)),
                None => drop(level.too_many.insert(code)),
            }
        }
        let boot = cases_among(disjoint, &|oracle| {
            self.options.boot_fields(&chosen(choices, oracle).setting, oracle)
        });
        let seconds = cases_among(disjoint, &|oracle| chosen(choices, oracle).seconds);
        level.too_many.extend(
            boot.is_none().then_some(67).into_iter().chain(seconds.is_none().then_some(51)),
        );
        (level.boot, level.seconds) = (boot.unwrap_or_default(), seconds.unwrap_or_default());
        level
    }

    /// Returns the settings by which a level differs from the one around it.
    fn parameters(&mut self, level: &Level, outer: &Level, place: &FileLine) -> Parameters {
        for code in level.too_many.difference(&outer.too_many) {
            let advice = "The value of this option depends on too many tags to be imported. Set \
                the option in a [[class]] for each tag.";
            self.report.missing(place, &format!("option {code}"), advice);
            if *code == 67 && level.boot.is_empty() {
                self.report.missing(place, "boot file and server", advice);
            }
        }
        let mut own = Parameters::default();
        for (code, cases) in &level.options {
            // An unknown range may have another `dhcp-boot` line, which this level's replaces.
            let replaces_boot =
                outer.is_assumed && level.boot != outer.boot && self.options.is_set_by_boot(*code);
            if outer.options.get(code) == Some(cases) && !replaces_boot {
                continue;
            }
            let line = self.options.by_code.get(code).and_then(|lines| lines.last());
            let place = line.map_or(place, |line| &line.place);
            let has_outer = outer.options.get(code).into_iter().flatten().any(|it| it.1.is_some());
            let time = |it: &OptionSetting| {
                it.data.octets().first_chunk().copied().map(u32::from_be_bytes)
            };
            match (code, &cases[..]) {
                (58, [(_, it)]) => {
                    own.lease.renew = it.as_ref().and_then(time).map(LeasePart::Seconds)
                }
                (59, [(_, it)]) => {
                    own.lease.rebind = it.as_ref().and_then(time).map(LeasePart::Seconds)
                }
                (58 | 59, _) => self.report.missing(place, "T1 and T2", TIMERS_PER_SUBNET),
                _ => own.set_cases(*code, cases.clone(), has_outer || replaces_boot, place),
            }
        }
        // A field needs no value if all clients get the one of the outer level.
        let inherited = outer.boot.first().map_or_else(Boot::empty, |(_, boot)| boot.clone());
        let boot = level
            .boot
            .iter()
            .chain(&outer.boot)
            .fold(inherited, |it, case| it.shared_with(&case.1));
        // If dnsmasq had several addresses, only the subnet knows the right one.
        let next_server = boot.next_server.filter(Ipv4Addr::is_unspecified);
        let boot = if outer.is_assumed { Boot { next_server, ..Boot::default() } } else { boot };
        let common = Parameters { boot, ..Parameters::default() };
        let boots =
            level.boot.iter().filter(|_| level.boot != outer.boot).map(|(clients, boot)| {
                (
                    clients,
                    Parameters { boot: boot.clone(), ..Parameters::default() }.beside(&common),
                )
            });
        let times = level.seconds.iter().filter(|_| level.seconds != outer.seconds).map(
            |(clients, time)| {
                let lease = LeaseTimes { default: *time, max: *time, ..LeaseTimes::default() };
                (clients, Parameters { lease, ..Parameters::default() })
            },
        );
        for (clients, parameters) in boots.chain(times) {
            match *clients == Condition::ALWAYS {
                true => own = own.within(&parameters),
                false => own.when.push(When {
                    place: place.clone(),
                    condition: clients.clone(),
                    parameters,
                }),
            }
        }
        own.join_cases();
        own
    }

    /// Reports what dnsmasq knew of a subnet, and the files do not say.
    fn check_subnet(&mut self, subnet: &Subnet, level: &Level, ranges: &[&Range]) {
        let shown = format!("subnet {}", subnet.prefix);
        let ranges = Vec::from_iter(ranges.iter().filter(|range| range.usage != RangeUse::StandIn));
        for range in ranges.iter().filter(|range| range.is_guessed) {
            let advice = "The importer had to guess the netmask, because dnsmasq took it from a \
                network interface. Import again, and pass that interface's address with \
                `--address ADDRESS/LENGTH`.";
            self.report.changed(&range.place, &shown, advice);
        }
        for range in &ranges {
            if range.filter.names().all(|tag| self.is_tag(tag)) {
                continue;
            }
            let advice = "This range depends on a tag that no line sets. The importer assumed that \
                the range's clients pass this condition. If the tag is an interface name, import \
                again with `--address INTERFACE=ADDRESS/LENGTH`.";
            self.report.changed(&range.place, &shown, advice);
        }
        let has_line = |code| {
            ranges.iter().all(|range| {
                let had = Vec::from_iter(range.filter.required().filter(|tag| self.is_tag(tag)));
                self.options.has_line_for_all(code, &self.setting(Some(range), None, &had))
            })
        };
        let is_on_link = self.addresses.iter().any(|own| subnet.prefix.contains(own.address));
        let lacks = [
            !is_on_link && !has_line(3),
            self.addresses.is_empty() && self.serves_dns && !has_line(6),
        ];
        let advice = [
            "Because `option:router` was not set, dnsmasq sent either the relay agent's address \
             or its own address as the default router. Set `routers` in this subnet's `options`.",
            "Because `option:dns-server` was not set, dnsmasq sent its own address as the DNS \
             server. Set `domain-name-servers` in `[options]`.",
        ];
        for (_, advice) in lacks.into_iter().zip(advice).filter(|(is_lacking, _)| *is_lacking) {
            self.report.missing(&subnet.place, &shown, advice);
        }
        let loads_from_server = |boot: &Boot| {
            boot.next_server == Some(Ipv4Addr::UNSPECIFIED)
                && boot.file.as_ref().is_some_and(|it| !it.is_empty())
        };
        if level.boot.iter().any(|(_, boot)| loads_from_server(boot)) {
            let advice = "Because `dhcp-boot` did not specify a server, dnsmasq sent its own \
                address. Set `next_server` in `[boot]` to the address of the TFTP server.";
            self.report.missing(&subnet.place, &shown, advice);
        }
    }
}
