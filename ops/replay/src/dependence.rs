//! Finds the parts of a reply that depend on data in which the two servers may rightly differ.

use crate::cause::{Cause, Difference};
use crate::{v4, v6};
use replication_ledger::{
    Boot, ComputedPart, Condition, Field, Host, HostTable, LeaseTimeOverrides, OptionValue,
    OptionValue6, Question, ReservationKey, Settings, Value,
};
use server_wire::OptionCode;
use std::collections::BTreeSet;

/// Some parts of a reply.
#[derive(Default)]
pub(crate) struct Parts {
    /// The subjects of option differences.
    options: BTreeSet<String>,
    causes: BTreeSet<Cause>,
}

impl Parts {
    pub(crate) fn contain(&self, difference: &Difference) -> bool {
        self.causes.contains(&difference.cause)
            || matches!(difference.cause, Cause::Option | Cause::UnrequestedOption)
                && self.options.contains(&difference.subject)
    }

    fn add_option(&mut self, code: OptionCode) {
        self.options.insert(v4::option_name(code));
        // Classless routes replace these in a reply.
        if code == OptionCode::CLASSLESS_STATIC_ROUTES {
            self.options
                .extend([OptionCode::ROUTERS, OptionCode::STATIC_ROUTES].map(v4::option_name));
        }
    }

    /// Adds the settings of a level that are computed from a field. With `is_whole`, adds all.
    fn add_level(&mut self, level: &Level<'_>, is_whole: bool, is_input: fn(Field) -> bool) {
        for option in level.options {
            if is_whole || any_uses(&option.computed, is_input) {
                self.add_option(OptionCode(option.code));
            }
        }
        let has_boot = level.boot.is_some_and(|boot| {
            is_whole && boot.decided() != 0
                || boot.computed.iter().any(|(_, value)| uses(value, is_input))
        });
        self.causes.extend(has_boot.then_some(Cause::Boot));
        self.causes.extend((is_whole && level.sets_times).then_some(Cause::LeaseTime));
        if is_whole && level.sets_name {
            self.add_option(OptionCode::HOST_NAME);
        }
    }
}

/// The dependencies of a configuration and its hosts.
#[derive(Default)]
pub(crate) struct Dependence {
    /// The parts of a DHCPv4 reply that depend on giaddr or option 82.
    pub(crate) on_relay: Parts,
    /// True if giaddr or option 82 can decide about a client's classes or reservation.
    pub(crate) relay_selects_clients: bool,
    /// The parts that are computed from the leased address.
    pub(crate) on_address: Parts,
    /// The same for DHCPv6.
    pub(crate) on_address6: Parts,
}

/// The DHCPv4 settings of one level of the configuration.
#[derive(Default)]
struct Level<'a> {
    options: &'a [OptionValue],
    boot: Option<&'a Boot>,
    sets_times: bool,
    sets_name: bool,
}

impl<'a> Level<'a> {
    fn new(options: &'a [OptionValue], boot: &'a Boot, times: LeaseTimeOverrides) -> Level<'a> {
        let sets_times = times != LeaseTimeOverrides::default();
        Level { options, boot: Some(boot), sets_times, sets_name: false }
    }
}

impl Dependence {
    pub(crate) fn of(settings: &Settings, hosts: &HostTable) -> Dependence {
        let is_by_relay =
            |keys: &[ReservationKey]| keys.iter().any(|key| is_of_relay(key, settings));
        let all_hosts = || hosts.after(None).map(|host| &**host);
        let by_relay: Vec<&Host> = all_hosts().filter(|host| is_by_relay(&host.keys)).collect();
        let has_lines = !by_relay.is_empty()
            || settings
                .reservations()
                .any(|(_, reservation)| is_of_relay(&reservation.key, settings));
        let assigned: BTreeSet<&str> =
            by_relay.iter().flat_map(|host| &host.classes).map(|name| &**name).collect();
        let mut classes: Vec<bool> = Vec::new();
        let tests_relay = |condition: &Condition, classes: &[bool]| {
            condition.fields().any(is_relay_field)
                || condition.steps.iter().any(|step| match step.question {
                    Question::Member(class) => classes.get(usize::from(class)) == Some(&true),
                    Question::Known => has_lines,
                    _ => false,
                })
        };

        let mut found = Dependence::default();
        for class in &settings.classes {
            let depends =
                assigned.contains(&*class.name) || tests_relay(&class.condition, &classes);
            found.add(&Level::new(&class.options, &class.boot, class.lease), depends);
            classes.push(depends);
        }
        found.relay_selects_clients = has_lines || classes.contains(&true);
        let of_vendors = settings.vendor_classes.iter().map(|class| &class.options);
        for options in of_vendors.chain([&settings.options]) {
            found.add(&Level { options, ..Level::default() }, false);
        }
        for subnet in &settings.subnets {
            found.add(&Level::new(&subnet.options, &subnet.boot, Default::default()), false);
            for pool in &subnet.pool_rules {
                found.add(&Level::new(&pool.options, &pool.boot, pool.lease), false);
                found.relay_selects_clients |=
                    pool.condition.as_ref().is_some_and(|own| tests_relay(own, &classes));
            }
            for when in subnet.all_conditionals() {
                let depends = tests_relay(&when.condition, &classes);
                found.add(&Level::new(&when.options, &when.boot, when.lease), depends);
            }
            for reservation in &subnet.reservations {
                let level = Level::new(&reservation.options, &reservation.boot, Default::default());
                let level = Level { sets_name: reservation.host_name.is_some(), ..level };
                found.add(&level, is_of_relay(&reservation.key, settings));
            }
            if subnet.clients.names.computed.as_ref().is_some_and(|name| uses(name, is_address)) {
                found.on_address.causes.insert(Cause::DnsName);
                found.on_address6.causes.insert(Cause::DnsName);
            }
        }
        for host in all_hosts() {
            let (sets_times, sets_name) = (host.lease_seconds.is_some(), host.host_name.is_some());
            let level =
                Level { options: &host.options, boot: Some(&host.boot), sets_times, sets_name };
            found.add(&level, is_by_relay(&host.keys));
        }
        let of_hosts = all_hosts().flat_map(|host| &host.ipv6).flat_map(|part| &part.options);
        for OptionValue6 { code, computed, .. } in settings.all_options6().chain(of_hosts) {
            if any_uses(computed, is_address) {
                found
                    .on_address6
                    .options
                    .insert(v6::option_name(server_wire::v6::OptionCode(*code)));
            }
        }
        found
    }

    /// `is_by_relay` says whether relay data decides which clients get this level.
    fn add(&mut self, level: &Level<'_>, is_by_relay: bool) {
        self.on_relay.add_level(level, is_by_relay, is_relay_field);
        self.on_address.add_level(level, false, is_address);
    }
}

/// True if a client's match with this key may depend on giaddr or option 82.
pub(crate) fn is_of_relay(key: &ReservationKey, settings: &Settings) -> bool {
    match key.defined().and_then(|named| settings.key(&named.name)) {
        Some(key) => {
            uses(&key.value, is_relay_field)
                || key.condition.iter().flat_map(Condition::fields).any(is_relay_field)
        }
        None => !key.names_device(),
    }
}

fn any_uses(parts: &[ComputedPart], is_input: fn(Field) -> bool) -> bool {
    parts.iter().any(|part| uses(&part.value, is_input))
}

fn uses(value: &Value, is_input: fn(Field) -> bool) -> bool {
    value.fields().any(is_input)
}

fn is_relay_field(field: Field) -> bool {
    matches!(field, Field::RelayAddress | Field::RelaySubOption(_))
        || field == Field::Option(OptionCode::RELAY_AGENT_INFORMATION.0)
}

fn is_address(field: Field) -> bool {
    field == Field::LeasedAddress
}
