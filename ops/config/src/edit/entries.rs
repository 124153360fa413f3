//! The JSON forms of subnets, pools and classes. They have the keys and values of network.toml.

use crate::value;
use replication_ledger::{Octets, Range6};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};
use sha2::{Digest, Sha256};
use utoipa::ToSchema;

/// A table of network.toml.
pub type Keys = Map<String, Value>;

/// A `[[subnet]]` or `[[subnet6]]` of network.toml. IPv6 has no `allocation` or `boot`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SubnetEntry {
    /// Its addresses.
    #[schema(example = "10.30.0.0/24")]
    pub prefix: String,
    /// Its VPN; absent for that of its network, or the global one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vpn: Option<String>,
    /// Its display name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// A free-form note.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The number of its VLAN.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 4094)]
    pub vlan: Option<u16>,
    /// The groups that it belongs to, for synchronizations and limited tokens.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<String>,
    /// Its shared network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network: Option<String>,
    /// Address ranges for all clients, such as `10.30.0.50-10.30.0.250`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pools: Vec<String>,
    /// Ranges that are excluded from its pools.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// Relay agents outside the prefix that select it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub relays: Vec<String>,
    /// IPv6 only: Interface-Ids of relay agents that select it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub interface_ids: Vec<String>,
    /// IPv6 only: the names of its prefix pools, the preferred one first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prefix_pools: Vec<String>,
    /// Which free address a new client gets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allocation: Option<String>,
    /// Options by name, such as `{"routers": ["10.30.0.1"]}`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub options: Keys,
    /// The keys of `[lease]`, such as `{"default": "12h"}`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub lease: Keys,
    /// The keys of `[clients]`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub clients: Keys,
    /// The keys of `[boot]`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub boot: Keys,
    /// Pools that have their own settings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pool: Vec<PoolEntry>,
    /// Its `[[subnet.when]]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub when: Vec<Keys>,
    /// Its `[[subnet.reservation]]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "reservations")]
    #[schema(value_type = Vec<Object>)]
    pub reservation: Vec<Keys>,
    /// The version that was read. If a change includes it, only that version is replaced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// A `[[subnet.pool]]`, or a range in `pools` if it has no other key.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PoolEntry {
    /// Its addresses.
    #[schema(example = "10.30.0.50-10.30.0.250")]
    pub range: String,
    /// Ranges that are excluded from the pool.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// Only clients of one of these classes get its addresses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub classes: Vec<String>,
    /// Which free address a new client gets.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allocation: Option<String>,
    /// Options by name.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub options: Keys,
    /// `default`, `min` and `max` of `[lease]`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub lease: Keys,
    /// The keys of `[boot]`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub boot: Keys,
    /// Its `[[subnet.pool.when]]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub when: Vec<Keys>,
}

/// A `[[class]]` of network.toml.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClassEntry {
    /// The name that pools, hosts and other classes use.
    #[schema(example = "phones")]
    pub name: String,
    /// The expression that selects its clients; absent if it contains only hosts.
    #[serde(rename = "match", skip_serializing_if = "Option::is_none")]
    pub expression: Option<String>,
    /// The clients that can be in it: `ipv4`, `ipv6` or `all`. Absent for `ipv4`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub family: Option<String>,
    /// DHCPv6 options by name.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub options6: Keys,
    /// `preferred` and `valid` of `[lease6]`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub lease6: Keys,
    /// Its clients are ignored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ignore: Option<bool>,
    /// Maximum number of addresses for all its clients together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses: Option<u32>,
    /// Maximum number of addresses per Agent Remote ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses_per_remote_id: Option<u16>,
    /// Maximum number of addresses per Agent Circuit ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses_per_circuit_id: Option<u16>,
    /// Maximum number of IPv6 addresses for all its clients together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses6: Option<u32>,
    /// Maximum number of delegated prefixes for all its clients together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefixes: Option<u32>,
    /// Maximum number of IPv6 addresses per line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses_per_line: Option<u16>,
    /// Maximum number of delegated prefixes per line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefixes_per_line: Option<u16>,
    /// Options by name.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub options: Keys,
    /// `default`, `min` and `max` of `[lease]`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub lease: Keys,
    /// The keys of `[boot]`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub boot: Keys,
    /// The version that was read. If a change includes it, only that version is replaced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// Reads reservations, whose keys may be spelt as those of leases.
fn reservations<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Keys>, D::Error> {
    let mut all = Vec::<Keys>::deserialize(deserializer)?;
    for keys in &mut all {
        for own in ["address", "client-id", "circuit-id", "remote-id", "subscriber-id", "relay-id"]
        {
            let other = if own == "address" { "ip".to_owned() } else { own.replace('-', "_") };
            // With both, the other one is reported as unknown.
            if !keys.contains_key(own)
                && let Some(value) = keys.remove(&other)
            {
                keys.insert(own.to_owned(), value);
            }
        }
    }
    Ok(all)
}

/// Returns the table of an entry: without its version, and without what TOML cannot say.
pub(super) fn table_of(entry: &impl Serialize) -> Value {
    // Entries have only text keys, so they always have a JSON form.
    let mut table = serde_json::to_value(entry).unwrap_or_default();
    table.as_object_mut().map(|keys| keys.remove("version"));
    remove_nulls(&mut table);
    table
}

pub(super) fn remove_nulls(value: &mut Value) {
    match value {
        Value::Object(keys) => {
            keys.retain(|_, value| !value.is_null());
            keys.values_mut().for_each(remove_nulls);
        }
        Value::Array(items) => {
            items.retain(|item| !item.is_null());
            items.iter_mut().for_each(remove_nulls);
        }
        _ => {}
    }
}

/// Returns a text that changes with every value of an entry.
pub(super) fn version_of(entry: &impl Serialize) -> String {
    let mut table = table_of(entry);
    table.sort_all_objects();
    Octets::from(&Sha256::digest(table.to_string())[..8]).to_string()
}

impl SubnetEntry {
    /// Returns its pools of both forms, by their first addresses.
    pub fn all_pools(&self) -> Vec<PoolEntry> {
        let plain = self.pools.iter().cloned().map(PoolEntry::plain);
        let mut all: Vec<PoolEntry> = plain.chain(self.pool.iter().cloned()).collect();
        all.sort_by_cached_key(|pool| any_range(&pool.range));
        all
    }

    /// Returns the pool with this range, however it is written.
    pub fn find_pool(&self, range: &str) -> Option<PoolEntry> {
        self.all_pools().into_iter().find(|pool| is_same_range(&pool.range, range))
    }

    /// Replaces the pool with this range, adds one, or removes it.
    pub(super) fn set_pool(&mut self, range: &str, pool: Option<PoolEntry>) {
        let plain = self.pools.iter().position(|known| is_same_range(known, range));
        let table = self.pool.iter().position(|known| is_same_range(&known.range, range));
        plain.map(|position| self.pools.remove(position));
        table.map(|position| self.pool.remove(position));
        let Some(pool) = pool else { return };
        match table.is_none() && pool == PoolEntry::plain(pool.range.clone()) {
            true => self.pools.insert(plain.unwrap_or(self.pools.len()), pool.range),
            false => self.pool.insert(table.unwrap_or(self.pool.len()), pool),
        }
    }
}

impl PoolEntry {
    fn plain(range: String) -> PoolEntry {
        PoolEntry { range, ..PoolEntry::default() }
    }
}

pub(super) fn is_same_range(one: &str, other: &str) -> bool {
    one == other || any_range(one).is_some_and(|range| any_range(other) == Some(range))
}

/// Parses a range of either family, so that it can be compared with others of that family.
pub(super) fn any_range(text: &str) -> Option<Range6> {
    let mapped = value::range(text).map(|range| Range6 {
        first: range.first.to_ipv6_mapped(),
        last: range.last.to_ipv6_mapped(),
    });
    mapped.or_else(|_| value::range6(text)).ok()
}
