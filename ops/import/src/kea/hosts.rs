//! Reservations.

use super::Importer;
use super::expression::Data;
use super::object::KeaObject;
use super::options::binary;
use super::parameters::boot;
use crate::condition::{Condition, Field, Kind};
use crate::hosts::{Host, KeyKind};
use crate::network::Reservation;
use crate::option_type::hexadecimal;
use crate::parameters::{Boot, Parameters};
use crate::prefix::Prefix;
use ops_config::limits::EXPRESSION_RESERVATIONS_MAX;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// A global host that counts in at most so many subnets becomes one host for each.
const COPIES_MAX: usize = 16;

impl Importer<'_> {
    /// Reads a reservation of the last subnet. `is_divided` is there if that is in a network.
    pub(super) fn subnet_host(&mut self, section: KeaObject<'_>, is_divided: Option<bool>) {
        let prefix = self.network.subnets.last().map(|subnet| subnet.prefix);
        let Some(host) = self.host(section, prefix) else { return };
        let shown = format!("the reservation {}", host.name);
        if is_divided.is_some() && !host.classes.is_empty() {
            let advice = "In a shared network, Kea applied the classes listed in a reservation \
                only after choosing the address, and gave them the lowest precedence. Leasehold \
                applies these classes before choosing the address, so they also affect pool \
                selection and membership in other classes.";
            self.report.changed(&host.place, &shown, advice);
        }
        if is_divided == Some(true) && host.addresses.is_empty() {
            let advice = "This reservation now applies in all subnets of its shared network. To \
                keep the client in this subnet, reserve an address for it.";
            self.report.changed(&host.place, &shown, advice);
        }
        self.hosts.push(host);
    }

    /// Reads a reservation outside of subnets. It counts in those that ask for such ones.
    pub(super) fn global_host(&mut self, section: KeaObject<'_>) {
        if self.global_hosts_in.is_empty() {
            let advice = "`reservations-global` is not enabled in any subnet, so this \
                reservation had no effect.";
            return self.report.unneeded(&section.place, "a global reservation", advice);
        }
        let Some(mut host) = self.host(section, None) else { return };
        let shown = format!("the reservation {}", host.name);
        let (subnets, own) = (&self.network.subnets, &self.global_hosts_in);
        if !host.addresses.is_empty() && subnets.len() > 1 {
            let advice = "This host receives its reserved address only on the link that the \
                address belongs to. On other links, it receives a dynamic address. Kea versions \
                before 2.4 assigned the reserved address on every link.";
            self.report.changed(&host.place, &shown, advice);
        }
        if own.len() == subnets.len() {
            return self.hosts.push(host);
        }
        if own.len() > COPIES_MAX || subnets.iter().any(|subnet| subnet.network.is_some()) {
            let advice = "This reservation now applies in all subnets, including those where \
                `reservations-global` was disabled. To restrict it, set `subnet` in hosts.jsonl.";
            self.report.changed(&host.place, &shown, advice);
            return self.hosts.push(host);
        }
        let addresses = std::mem::take(&mut host.addresses);
        for prefix in own {
            let addresses = addresses.iter().copied().filter(|ip| prefix.contains(*ip)).collect();
            self.hosts.push(Host { subnet: Some(*prefix), addresses, ..host.clone() });
        }
    }

    /// Gives each host the name that Kea sent: with the suffix of its subnet, unless it ends with a
    /// dot.
    pub(super) fn qualify_names(&mut self) {
        let suffix =
            |level: &Parameters| Some(level.clients.get("name_suffix")?.as_str()?.to_owned());
        let global = suffix(&self.network.parameters);
        let shared = self.network.shared.iter().map(|it| (&it.name, suffix(&it.parameters)));
        let shared: BTreeMap<_, _> = shared.collect();
        let subnets = self.network.subnets.iter().map(|subnet| {
            let outer = || shared.get(subnet.network.as_ref()?)?.clone();
            (subnet.prefix, suffix(&subnet.parameters).or_else(outer).or(global.clone()))
        });
        let subnets: BTreeMap<_, _> = subnets.collect();
        let is_uniform = subnets.values().all(|suffix| *suffix == global);
        for host in &mut self.hosts {
            let Some(name) = &mut host.host_name else { continue };
            let suffix = host.subnet.and_then(|prefix| subnets.get(&prefix)).unwrap_or(&global);
            name.make_ascii_lowercase();
            if host.subnet.is_none() && !is_uniform && !name.ends_with('.') {
                let advice = "Kea appended the domain suffix of the client's subnet to this host \
                    name. Leasehold uses the global suffix instead. If you need different \
                    suffixes, create one reservation per subnet.";
                self.report.changed(&host.place, name, advice);
            }
            qualify(name, suffix.as_deref());
        }
    }

    /// Reports keys of different kinds on one link. A client may have several, and Kea tries them in
    /// another order.
    pub(super) fn report_order_of_hosts(&mut self) {
        let networks = self.network.subnets.iter().map(|it| (it.prefix, it.network.as_ref()));
        let networks: BTreeMap<_, _> = networks.collect();
        let mut first_of_kinds: BTreeMap<_, BTreeMap<KeyKind, &Host>> = BTreeMap::new();
        for host in &self.hosts {
            let link =
                host.subnet.map(|prefix| networks.get(&prefix).copied().flatten().ok_or(prefix));
            for (kind, _) in &host.keys {
                first_of_kinds.entry(link).or_default().entry(*kind).or_insert(host);
            }
        }
        let global = first_of_kinds.get(&None).cloned().unwrap_or_default();
        let mut reported = BTreeSet::new();
        for (link, mut kinds) in first_of_kinds {
            let has_both =
                link.is_some() && kinds.keys().any(|own| global.keys().any(|it| it < own));
            let has_client_id = kinds.len() > 1 && kinds.contains_key(&KeyKind::ClientId);
            let host = kinds.remove(&KeyKind::ClientId).or(kinds.into_values().next_back());
            if let Some(host) =
                host.filter(|it| (has_both || has_client_id) && reported.insert(&it.place))
            {
                let advice = "If a client matches several reservations, Leasehold prefers a \
                    match by client identifier, then by MAC address, then by option 82. Remove \
                    any reservation that should not apply.";
                self.report.changed(&host.place, &format!("the reservation {}", host.name), advice);
            }
        }
    }

    /// Reads a reservation. `None` if it has no key of a host.
    fn host(&mut self, mut section: KeaObject<'_>, subnet: Option<Prefix>) -> Option<Host> {
        let mut host = Host::new("", &section.place);
        host.subnet = subnet;
        host.host_name = section.text("hostname").map(str::to_owned);
        host.name = host.host_name.clone().unwrap_or_default();
        let address = section.text("ip-address").and_then(|text| text.parse::<Ipv4Addr>().ok());
        host.addresses.extend(address.filter(|address| !address.is_unspecified()));
        host.parameters = Parameters {
            boot: boot(&mut section, false, &Boot::default()),
            ..Parameters::default()
        };
        host.parameters.options = self.options(&mut section);
        let classes = section.texts("client-classes");
        host.blocked = classes.iter().any(|name| name == "DROP");
        if classes.len() > 1 {
            self.required.lists.push((host.place.clone(), classes.clone()));
        }
        host.classes.extend(classes.into_iter().filter(|name| name != "DROP"));
        host.note = self.comment(&mut section);
        let mut key = |name, kind| {
            let text = section.text(name)?;
            binary(text).ok().map(|octets| (kind, octets))
        };
        let mac = key("hw-address", KeyKind::Mac);
        let others = [key("client-id", KeyKind::ClientId), key("circuit-id", KeyKind::CircuitId)];
        host.keys.extend(mac.into_iter().chain(others.into_iter().flatten()));
        let condition = match (section.text("duid"), section.text("flex-id")) {
            (Some(text), _) => by_duid(text),
            (None, Some(text)) => self.flexible(text, &mut host),
            (None, None) => None,
        };
        section.finish(&mut self.report);
        if host.keys.is_empty() {
            self.by_expression(condition, host);
            return None;
        }
        Some(host)
    }

    /// Converts a flexible identifier: to a key if it is one of the usual ones, or else to an
    /// expression.
    fn flexible(&self, text: &str, host: &mut Host) -> Option<Condition> {
        let Some((Data::Part(part), octets)) = self.flexible_key.clone().zip(binary(text).ok())
        else {
            return None;
        };
        let is_whole = part.start == 0 && part.end.is_none();
        let Some(kind) = key_kind(&part.field.name).filter(|_| is_whole) else {
            return Some(part.among(vec![octets]));
        };
        host.keys.insert((kind, octets));
        None
    }

    /// Turns a host without a key into a reservation by expression.
    fn by_expression(&mut self, condition: Option<Condition>, host: Host) {
        let expression = condition.and_then(|condition| condition.text().ok());
        let subnet =
            self.network.subnets.last_mut().filter(|subnet| Some(subnet.prefix) == host.subnet);
        let room = subnet.filter(|subnet| subnet.reservations.len() < EXPRESSION_RESERVATIONS_MAX);
        let address = host.addresses.first().copied();
        let (Some(expression), Some(subnet), Some(address)) = (expression, room, address) else {
            let advice = "This host has no supported identifier. Use `leasehold host add` to add \
                it by MAC address or client identifier. To identify it in another way, add a \
                [[subnet.reservation]] with a `match` expression.";
            self.report.missing(&host.place, "a reservation", advice);
            return;
        };
        subnet.reservations.push(Reservation {
            place: host.place,
            expression,
            address,
            host_name: host.host_name,
            parameters: host.parameters,
        });
    }
}

/// Appends a suffix to a name in lower case, unless it has that or ends with a dot.
pub(super) fn qualify(name: &mut String, suffix: Option<&str>) {
    if let Some(suffix) = suffix.map(|suffix| format!(".{}", suffix.to_lowercase()))
        && !name.ends_with('.')
        && !name.ends_with(&suffix)
    {
        name.push_str(&suffix);
    }
}

/// Returns the expression for a DUID. The client identifier has a type and an IAID before it (RFC
/// 4361 section 6.1).
fn by_duid(text: &str) -> Option<Condition> {
    let identifier = Field::new("option.client-identifier", Kind::Any).whole();
    let duid = identifier.slice(5, None).among(vec![hexadecimal(text)?]);
    Some(identifier.slice(0, Some(1)).among(vec![vec![0xff]]).and(duid))
}

fn key_kind(field: &str) -> Option<KeyKind> {
    Some(match field {
        "chaddr" => KeyKind::Mac,
        "option.client-identifier" => KeyKind::ClientId,
        "relay.circuit-id" => KeyKind::CircuitId,
        "relay.remote-id" => KeyKind::RemoteId,
        "relay.subscriber-id" => KeyKind::SubscriberId,
        "relay.relay-id" => KeyKind::RelayId,
        _ => return None,
    })
}
