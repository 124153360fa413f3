//! The DHCPv6 part of the new configuration, and its text.
//!
//! The importers of Kea and dhcpd fill a [`Network6`] as the old files have it. [`settle`] fits it
//! to our rules and joins it with the IPv4 part.

pub(crate) mod conditions;
pub(crate) mod hosts;
mod join;
pub(crate) mod leases;
mod lifetimes;
pub(crate) mod options;
pub(crate) mod parameters;
pub(crate) mod prefix_pools;
mod prefixes;
mod settle;
#[cfg(test)]
pub(crate) mod tests;
pub(crate) mod vendor;

use crate::condition::{Condition, Field, Kind, Relation};
use crate::hosts::{Host, KeyKind, key_text};
use crate::network::{Class, SectionWriter};
use crate::report::FileLine;
use crate::toml_text::section;
use parameters::Parameters6;
use prefix_pools::PrefixPool;
pub(crate) use prefixes::{overlapping, parse_prefix, parse_range};
use replication_ledger::{Prefix6, Range6};
use serde_json::{Value, json};
use server_wire::options::format::hexadecimal;
use std::collections::BTreeSet;
use std::net::Ipv6Addr;

/// The configuration of an old DHCPv6 server.
pub(crate) struct Network6 {
    /// The beginning of that configuration.
    pub(crate) place: FileLine,
    pub(crate) parameters: Parameters6,
    /// The DUIDs of the old servers. The first one becomes ours.
    pub(crate) server_duids: Vec<Vec<u8>>,
    pub(crate) classes: Vec<Class>,
    pub(crate) subnets: Vec<Subnet6>,
    pub(crate) hosts: Vec<Host>,
    /// True if a host makes its client `known` even on links where the host does not apply.
    pub(crate) knows_hosts_everywhere: bool,
    /// The class that has replaced `known`, once the classes are settled.
    known_class: Option<String>,
    /// Empty until the pools of the subnets are settled.
    prefix_pools: Vec<PrefixPool>,
}

/// A `[[subnet6]]`.
pub(crate) struct Subnet6 {
    pub(crate) prefix: Prefix6,
    pub(crate) id: Option<u32>,
    pub(crate) place: FileLine,
    pub(crate) network: Option<String>,
    pub(crate) relays: Vec<Ipv6Addr>,
    pub(crate) interface_id: Option<String>,
    pub(crate) uses_radius: bool,
    /// Its settings, and those of its shared network.
    pub(crate) parameters: Parameters6,
    pub(crate) pools: Vec<Pool6>,
    /// The names of its prefix pools, once these are settled.
    prefix_pools: Vec<String>,
    /// Clients that the host file cannot have.
    reservations: Vec<Host>,
}

/// A shared network, or a subnet that is not in one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Link {
    Network(String),
    Subnet(Prefix6),
}

/// A pool of addresses or of prefixes.
#[derive(Clone)]
pub(crate) struct Pool6 {
    pub(crate) range: Range6,
    /// The delegated length. `None` for addresses.
    pub(crate) length: Option<u8>,
    /// The number of the /64 in each prefix that is for the client's link (RFC 6603).
    pub(crate) link_subnet: Option<u64>,
    /// Kea's `pool-id`.
    pub(crate) id: Option<u32>,
    pub(crate) place: FileLine,
    /// The classes whose clients get a lease. Empty if all do.
    pub(crate) classes: Vec<String>,
    /// The `match` that they must satisfy too. It has a text, and only fields of DHCPv6.
    pub(crate) condition: Condition,
    pub(crate) parameters: Parameters6,
}

impl Network6 {
    pub(crate) fn new(place: &FileLine) -> Network6 {
        Network6 {
            place: place.clone(),
            parameters: Parameters6::default(),
            server_duids: Vec::new(),
            classes: Vec::new(),
            subnets: Vec::new(),
            hosts: Vec::new(),
            knows_hosts_everywhere: false,
            known_class: None,
            prefix_pools: Vec::new(),
        }
    }

    /// Returns the keys that stand before the first section of network.toml.
    pub(crate) fn head(&self) -> String {
        let duids: Vec<String> = self.server_duids.iter().map(|duid| hexadecimal(duid)).collect();
        let mut text = String::new();
        if let Some((own, former)) = duids.split_first() {
            let keys = [("server_duid", json!(own)), ("former_server_duids", json!(former))];
            section(
                &mut text,
                "\n# DHCPv6 clients address their renewals to this server DUID.",
                &given(keys),
            );
        }
        text
    }

    /// Writes all sections except the classes.
    pub(crate) fn write(&self, writer: &mut SectionWriter<'_>) {
        for (name, table) in given(self.parameters.tables()) {
            let entries = table.as_object().into_iter().flatten();
            let keys: Vec<_> = entries.map(|(key, value)| (&key[..], value.clone())).collect();
            writer.section(&format!("[{name}6]"), &self.place, &keys);
        }
        self.parameters
            .when
            .iter()
            .for_each(|it| writer.section("[[when6]]", &it.place, &it.keys()));
        self.prefix_pools.iter().for_each(|pool| pool.write(writer));
        self.subnets.iter().for_each(|subnet| subnet.write(writer));
    }
}

impl Subnet6 {
    /// Returns a subnet that has nothing but its prefix.
    pub(crate) fn new(prefix: Prefix6, place: &FileLine) -> Subnet6 {
        Subnet6 {
            prefix,
            id: None,
            place: place.clone(),
            network: None,
            relays: Vec::new(),
            interface_id: None,
            uses_radius: false,
            parameters: Parameters6::default(),
            pools: Vec::new(),
            prefix_pools: Vec::new(),
            reservations: Vec::new(),
        }
    }

    /// Returns the settings of its pools, and its own.
    pub(crate) fn levels(&mut self) -> impl Iterator<Item = &mut Parameters6> {
        self.pools.iter_mut().map(|pool| &mut pool.parameters).chain([&mut self.parameters])
    }

    pub(crate) fn link(&self) -> Link {
        self.network.clone().map_or(Link::Subnet(self.prefix), Link::Network)
    }

    /// Returns the position of the one of these sorted, disjoint subnets that has the address.
    fn find(subnets: &[Subnet6], address: Ipv6Addr) -> Option<usize> {
        let position = subnets.partition_point(|subnet| subnet.prefix.last() < address);
        subnets.get(position)?.prefix.contains(address).then_some(position)
    }

    /// Returns an address of each /64 that must not be delegated, once the pools are settled.
    fn on_link(&self) -> impl Iterator<Item = Ipv6Addr> {
        let own = (self.prefix.len >= 64).then_some(self.prefix.address);
        own.into_iter().chain(self.pools.iter().map(|pool| pool.range.first))
    }

    fn write(&self, writer: &mut SectionWriter<'_>) {
        let (plain, others): (Vec<_>, Vec<_>) =
            self.pools.iter().partition(|pool| pool.id.is_none() && pool.rules().is_empty());
        let interface_id = |id: &String| key_text(KeyKind::CircuitId, id.as_bytes());
        let mut keys = given([
            ("prefix", json!(self.prefix.to_string())),
            ("id", json!(self.id)),
            ("network", json!(self.network)),
            ("pools", plain.iter().map(|pool| pool.text()).collect()),
            ("prefix_pools", json!(self.prefix_pools)),
            ("relays", json!(self.relays)),
            ("interface_ids", self.interface_id.iter().map(interface_id).collect()),
            ("radius", json!(self.uses_radius.then_some(true))),
            self.parameters.cases(),
        ]);
        keys.extend(self.parameters.tables());
        writer.section("[[subnet6]]", &self.place, &keys);
        for pool in others {
            let own = given([("range", json!(pool.text())), ("id", json!(pool.id))]);
            let keys = [own, pool.rules()].concat();
            writer.section("[[subnet6.pool]]", &pool.place, &keys);
        }
        for host in &self.reservations {
            writer.section("[[subnet6.reservation]]", &host.place, &hosts::reservation_keys(host));
        }
    }
}

impl Pool6 {
    /// Returns a pool for all clients, without settings of its own.
    pub(crate) fn new(range: Range6, length: Option<u8>, place: &FileLine) -> Pool6 {
        let (place, parameters) = (place.clone(), Parameters6::default());
        Pool6 {
            range,
            length,
            link_subnet: None,
            id: None,
            place,
            classes: Vec::new(),
            condition: Condition::ALWAYS,
            parameters,
        }
    }

    /// Returns its range, as a prefix if it is one.
    pub(crate) fn text(&self) -> String {
        match self.range.enclosing_prefix() {
            prefix if prefix.range() == self.range => prefix.to_string(),
            _ => self.range.to_string(),
        }
    }

    /// Returns the keys for its clients, lifetimes and options.
    fn rules(&self) -> Vec<(&'static str, Value)> {
        let [lease, _, options] = self.parameters.tables();
        given([
            ("classes", json!(self.classes)),
            ("match", json!(self.condition.restriction())),
            lease,
            options,
            self.parameters.cases(),
        ])
    }
}

/// Returns the condition that a client is on the link of one of these subnets.
pub(crate) fn on_links(subnets: &[Subnet6]) -> Condition {
    let names = subnets.iter().flat_map(|subnet| &subnet.network);
    let names: BTreeSet<_> = names.map(|name| name.as_bytes().to_vec()).collect();
    let alone = subnets.iter().filter(|subnet| subnet.network.is_none());
    let addresses = alone.map(|subnet| subnet.prefix.address.octets().to_vec()).collect();
    let fields = [("network", Kind::Any, names), ("subnet", Kind::Address6, addresses)];
    let used = fields.into_iter().filter(|(.., values)| !values.is_empty());
    Condition::any(used.map(|(name, kind, values)| {
        Condition::Is(Field::new(name, kind).whole(), Relation::Among, Vec::from_iter(values))
    }))
}

/// Returns the keys that have a value.
fn given<const N: usize>(keys: [(&str, Value); N]) -> Vec<(&str, Value)> {
    let nothing = [Value::Null, json!([]), json!({})];
    keys.into_iter().filter(|(_, value)| !nothing.contains(value)).collect()
}
