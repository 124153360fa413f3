//! Decides how the hosts change after an answer. It only reads the ledger.

use super::answer::Accept;
use crate::identity;
use replication_ledger::{
    Binding, BindingState, ClientKey, Host, Host6, HostChange, HostKey, HostScope, IdentifyBy4,
    LeaseKey, LedgerView, Prefix, Prefix6, PrefixPool, RadiusRecord, RadiusSettings, ReplacedHost,
    ReservationKey, Reserved, Settings, Subnet6, VpnAddress, stable_hash_64,
};
use server_rules::radius::Subscriber;
use server_rules::{NetworkIndex, host_of_lease};
use std::net::Ipv4Addr;

/// The number of characters of the user name in the name of a host.
const NAME_PART_LEN_MAX: usize = 64;

const OFF_LINK: &str = "it is not a usable address on the client's link";
const REFUSED: &str = "it conflicts with a pool or another reservation";

/// The changes that store an Access-Accept.
#[derive(Debug, Default)]
pub(super) struct Plan {
    /// They are committed together. Empty if the ledger already has the answer.
    pub(super) changes: Vec<HostChange>,
    /// The subscribers whose hosts have an address of the answer. RADIUS may have moved it.
    pub(super) rivals: Vec<Subscriber>,
}

/// The leases that are left out because the ledger has refused the host with them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Refused {
    Nothing,
    Prefixes,
    All,
}

/// Returns the plan for an Access-Accept. It is empty if the link no longer uses RADIUS.
pub(super) fn accept(
    subscriber: &Subscriber,
    accept: &Accept,
    refused: Refused,
    view: &impl LedgerView,
) -> Plan {
    let settings = &view.globals().settings;
    let link = subscriber.subnets(settings);
    let Some(radius) = settings.radius.as_deref().filter(|_| !link.is_empty()) else {
        return Plan::default();
    };
    let known = subscriber.host(view.hosts(), settings);
    let name = known.map_or_else(|| new_name(subscriber, radius, view), |host| host.name.clone());
    let host = Host { vpn: subscriber.vpn, ..Host::new(&name, [subscriber.key.clone()]) };
    let ignored = accept.malformed.iter().map(|name| format!("{name}: the value is malformed"));
    let mut builder =
        Builder { view, link, refused, host, ignored: ignored.collect(), plan: Plan::default() };
    builder.set_link(subscriber.link);
    accept.address.into_iter().for_each(|address| builder.add_address(address));
    accept.leases6.iter().for_each(|lease| builder.add_lease6(*lease));
    builder.add_classes(accept, subscriber.is_ipv6());

    let Builder { mut host, ignored, mut plan, .. } = builder;
    let record = RadiusRecord {
        hardware: subscriber.hardware,
        circuit_id: subscriber.circuit_id.clone(),
        session_seconds: accept.session_seconds,
        class_attributes: accept.class_attributes.clone().into(),
        ignored: ignored.into_iter().map(String::into_boxed_str).collect(),
    };
    // Only the answer counts as a change, and not the device or port that the request came from.
    let earlier = known.and_then(|host| host.radius.as_deref()).unwrap_or(&record);
    let hardware = earlier.hardware;
    let circuit_id = earlier.circuit_id.clone();
    host.radius = Some(Box::new(RadiusRecord { hardware, circuit_id, ..record.clone() }));
    host.changed_index = known.map_or(0, |known| known.changed_index);
    if known != Some(&host) {
        host.radius = Some(Box::new(record));
        let replaces = known.map_or(ReplacedHost::None, version_of);
        plan.changes.push(HostChange { name, replaces, host: Some(Box::new(host)) });
    }
    plan
}

/// Returns the change that blocks a host.
pub(super) fn block(host: &Host) -> HostChange {
    replacement(host, Host { is_blocked: true, ..host.clone() })
}

/// Returns the active leases of a subscriber's blocked host, as far as an index finds them. Those of
/// other devices on its line are refused at their next renewal.
pub(super) fn blocked_leases(
    subscriber: &Subscriber,
    view: &impl LedgerView,
    index: &NetworkIndex,
) -> Vec<LeaseKey> {
    let settings = &view.globals().settings;
    let Some(host) = subscriber.host(view.hosts(), settings).filter(|host| host.is_blocked) else {
        return Vec::new();
    };
    let mut keys = Vec::new();
    let mut check = |lease: &Binding| {
        let own = || host_of_lease(lease, view.hosts(), settings, index);
        if lease.state == BindingState::Active && own().is_some_and(|own| own.name == host.name) {
            keys.push(lease.address);
        }
    };
    if !subscriber.hardware.octets().is_empty() {
        view.bindings_of_hardware(&subscriber.hardware).for_each(&mut check);
    }
    match &subscriber.key {
        ReservationKey::ClientIdentifier(id) => {
            view.bindings_of_client(&ClientKey::from_identifier(id)).for_each(&mut check);
        }
        ReservationKey::Duid(duid) => view.bindings_of_duid(duid).for_each(&mut check),
        ReservationKey::RemoteId(id) => view.bindings_of_remote_id(id).for_each(&mut check),
        _ => {}
    }
    let reserved = host.vpn_addresses().chain(host.lease_keys());
    reserved.filter_map(|key| view.binding(key)).for_each(check);
    keys.sort_unstable();
    keys.dedup();
    keys
}

fn version_of(host: &Host) -> ReplacedHost {
    ReplacedHost::Version(host.changed_index)
}

fn replacement(old: &Host, new: Host) -> HostChange {
    HostChange { name: old.name.clone(), replaces: version_of(old), host: Some(Box::new(new)) }
}

/// Returns an unused name that shows the user name. The hash tells links and families apart.
fn new_name(subscriber: &Subscriber, radius: &RadiusSettings, view: &impl LedgerView) -> Box<str> {
    let user_name = identity::user_name(&subscriber.key, radius);
    let is_plain = |c: char| c.is_ascii_alphanumeric() || ".:@_".contains(c);
    let shown = user_name.chars().map(|c| if is_plain(c) { c } else { '-' });
    let shown: String = shown.take(NAME_PART_LEN_MAX).collect();
    let place = [
        u64::from(subscriber.vpn.0),
        subscriber.link.number(),
        HostKey::of(&subscriber.key).map_or(0, HostKey::hash),
    ];
    let mut suffix = stable_hash_64(place.into_iter().flat_map(u64::to_be_bytes)) as u32;
    loop {
        let name = format!("radius-{shown}-{suffix:08x}");
        if view.hosts().get(&name).is_none() {
            return name.into();
        }
        suffix = suffix.wrapping_add(1);
    }
}

/// Collects the usable parts of an Access-Accept in a host.
struct Builder<'v, V> {
    view: &'v V,
    link: Vec<HostScope>,
    refused: Refused,
    host: Host,
    ignored: Vec<String>,
    plan: Plan,
}

impl<'v, V: LedgerView> Builder<'v, V> {
    fn settings(&self) -> &'v Settings {
        &self.view.globals().settings
    }

    fn set_link(&mut self, subnet: HostScope) {
        match subnet {
            HostScope::Vpn => {}
            HostScope::Subnet(prefix) => self.set_subnet(prefix),
            HostScope::Subnet6(prefix) => self.ipv6().subnet = Some(prefix),
        }
    }

    fn set_subnet(&mut self, prefix: Prefix) {
        let settings = self.settings();
        let subnet = settings.subnet_of(VpnAddress { vpn: self.host.vpn, ip: prefix.address });
        let belongs_to_line =
            subnet.is_some_and(|subnet| subnet.clients.identify_by != IdentifyBy4::Client);
        self.host.subnet = Some(prefix);
        // [AV-Q16] A replacement device gets the address, as it would from a pool.
        self.host.allows_transfer =
            belongs_to_line && self.host.keys.iter().all(|key| key.names_line(&settings.keys));
    }

    fn ipv6(&mut self) -> &mut Host6 {
        self.host.ipv6.get_or_insert_default()
    }

    fn add_address(&mut self, ip: Ipv4Addr) {
        let address = VpnAddress { vpn: self.host.vpn, ip };
        let subnet = self.settings().subnet_of(address).filter(|subnet| {
            self.link.contains(&subnet.prefix.into()) && subnet.prefix.host_range().contains(ip)
        });
        let checked = match subnet {
            None => Err(OFF_LINK.to_owned()),
            Some(subnet) if server_rules::routers(&subnet.options).any(|own| own == ip) => {
                Err("it belongs to a router".to_owned())
            }
            Some(_) if self.refused == Refused::All => Err(REFUSED.to_owned()),
            Some(subnet) => self.claim(address).map(|()| subnet.prefix),
        };
        match checked {
            Ok(prefix) => {
                self.set_subnet(prefix);
                self.host.addresses = [ip].into();
            }
            Err(reason) => self.ignored.push(format!("Framed-IP-Address {ip}: {reason}")),
        }
    }

    fn add_lease6(&mut self, lease: Prefix6) {
        if self.host.leases6().any(|own| own == lease) {
            return;
        }
        let key = self.view.globals().spaces.key_of(self.host.vpn, lease);
        let checked =
            self.check_place6(lease).and_then(|()| key.map_or(Ok(()), |key| self.claim(key)));
        let own = self.ipv6();
        match (checked, lease.is_address()) {
            (Ok(()), true) => {
                own.addresses = [&own.addresses[..], &[lease.address]].concat().into()
            }
            (Ok(()), false) => own.prefixes = [&own.prefixes[..], &[lease]].concat().into(),
            (Err(reason), true) => {
                self.ignored.push(format!("Framed-IPv6-Address {}: {reason}", lease.address));
            }
            (Err(reason), false) => {
                self.ignored.push(format!("Delegated-IPv6-Prefix {lease}: {reason}"));
            }
        }
    }

    /// Checks that a client of this link can use the lease.
    fn check_place6(&self, lease: Prefix6) -> Result<(), String> {
        let settings = &self.settings().ipv6;
        let vpn = self.host.vpn;
        let mut subnets = self.link.iter().filter_map(|scope| match scope {
            HostScope::Subnet6(prefix) => settings.subnet_of(vpn, prefix.address),
            _ => None,
        });
        let problem = if lease.is_address() {
            let has_address = |subnet: &Subnet6| {
                self.host.leases6().any(|own| own.is_address() && subnet.prefix.covers(&own))
            };
            match subnets.find(|subnet| subnet.prefix.contains(lease.address)) {
                None => Some(OFF_LINK),
                Some(_) if lease.has_reserved_interface_id() => Some(OFF_LINK),
                Some(subnet) if has_address(subnet) => Some("a host has one address per subnet"),
                Some(_) => (self.refused == Refused::All).then_some(REFUSED),
            }
        } else {
            let mut pools = subnets.flat_map(|subnet| settings.prefix_pools_of(subnet));
            if !can_be_delegated(lease) {
                Some("it cannot be delegated")
            } else if settings.on_link(vpn, lease).next().is_some() {
                Some("it overlaps a subnet")
            } else if settings.in_pool(vpn, lease) && !pools.any(|pool| pool.delegates(lease)) {
                Some("it is in a prefix pool of another link")
            } else {
                (self.refused != Refused::Nothing).then_some(REFUSED)
            }
        };
        problem.map_or(Ok(()), |problem| Err(problem.to_owned()))
    }

    /// Checks that nobody else has reserved the lease, or plans to take it from a host that has no
    /// claim to it any more.
    fn claim(&mut self, key: LeaseKey) -> Result<(), String> {
        let hosts = self.view.hosts();
        let Some(other) = hosts.with_address(key).or_else(|| hosts.with_lease_key(key)) else {
            return match Reserved::of(self.view, key) {
                Some(_) => Err("network.toml reserves it for another client".to_owned()),
                None => Ok(()),
            };
        };
        if other.name == self.host.name {
            return Ok(());
        }
        let change = if other.radius.is_some() && other.is_blocked {
            replacement(other, without_leases(other))
        } else if other.radius.is_some() && other.keys == self.host.keys {
            // The subscriber has moved here from another link. If it returns, RADIUS is asked again.
            HostChange { name: other.name.clone(), replaces: version_of(other), host: None }
        } else {
            self.plan.rivals.extend(Subscriber::of_host(other, self.settings()));
            return Err(format!("it belongs to the host {}", other.name));
        };
        if !self.plan.changes.contains(&change) {
            self.plan.changes.push(change);
        }
        Ok(())
    }

    fn add_classes(&mut self, accept: &Accept, is_ipv6: bool) {
        let classes = &self.settings().classes;
        let exists = |name: &&String| {
            classes.iter().any(|class| class.name == **name && class.family.has(is_ipv6))
        };
        let protocol = if is_ipv6 { "DHCPv6" } else { "DHCPv4" };
        for name in accept.pools.iter().filter(|name| !exists(name)) {
            self.ignored.push(format!("pool {name}: there is no {protocol} class with this name"));
        }
        let names = accept.pools.iter().chain(&accept.shared_pools).filter(exists);
        let mut names: Vec<Box<str>> = names.map(|name| name.as_str().into()).collect();
        names.sort_unstable();
        names.dedup();
        self.host.classes = names.into();
    }
}

/// True for a global or unique local prefix of a length that a pool can have.
fn can_be_delegated(prefix: Prefix6) -> bool {
    let is_global = prefix.address.segments()[0] >> 13 == 1;
    PrefixPool::LENGTHS.contains(&prefix.len) && (is_global || prefix.address.is_unique_local())
}

/// Returns the host without its addresses and prefixes.
fn without_leases(host: &Host) -> Host {
    let mut host = Host { addresses: Box::default(), ..host.clone() };
    if let Some(ipv6) = &mut host.ipv6 {
        **ipv6 = Host6 { subnet: ipv6.subnet, ..Host6::default() };
    }
    host
}

#[cfg(test)]
mod tests;
