//! The JSON forms of subnets, pools and classes. They have the keys and values of network.toml.

use crate::value;
use replication_ledger::{Octets, Range6};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};
use sha2::{Digest, Sha256};
use utoipa::ToSchema;

/// A table of network.toml.
pub type Keys = Map<String, Value>;

/// A `[[subnet]]` or `[[subnet6]]` section in network.toml. IPv6 subnets do not support
/// `allocation` or `boot`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SubnetEntry {
    /// The subnet prefix, in CIDR notation.
    #[schema(example = "10.30.0.0/24")]
    pub prefix: String,
    /// The subnet's VPN (VRF). Defaults to the shared network's VPN, if any, and otherwise to the
    /// global address space.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vpn: Option<String>,
    /// The numeric ID that Kea clients see. By default, the subnet keeps its current ID, and a new
    /// subnet is assigned one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 4294967294_u32)]
    pub id: Option<u32>,
    /// The subnet's display name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// A free-form note.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The subnet's VLAN ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, maximum = 4094)]
    pub vlan: Option<u16>,
    /// Labels for grouping subnets. API tokens and bulk updates can be restricted to one label.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<String>,
    /// The name of the shared network that the subnet belongs to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub network: Option<String>,
    /// Address pools that are open to all clients, such as `10.30.0.50-10.30.0.250`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pools: Vec<String>,
    /// Address ranges that are excluded from the subnet's pools.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// The addresses of relay agents whose clients are served from this subnet. Use this field for
    /// relay agent addresses that lie outside the subnet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub relays: Vec<String>,
    /// IPv6 only: relayed requests that carry one of these interface IDs are served from this
    /// subnet.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub interface_ids: Vec<String>,
    /// IPv6 only: the names of the subnet's prefix pools, in order of preference.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub prefix_pools: Vec<String>,
    /// If true, RADIUS authorizes and accounts for the clients on the subnet's link. In an update,
    /// omit this field to keep the current setting.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub radius: Option<bool>,
    /// The strategy for choosing a free address for a new client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allocation: Option<String>,
    /// DHCP options, keyed by name, such as `{"routers": ["10.30.0.1"]}`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub options: Keys,
    /// Lease times, as in the `[lease]` section of network.toml, such as `{"default": "12h"}`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub lease: Keys,
    /// Settings that control how the server handles clients in this subnet. The keys are the same
    /// as in the `[clients]` section of network.toml.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub clients: Keys,
    /// Network boot settings, as in the `[boot]` section of network.toml.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub boot: Keys,
    /// Address pools with pool-specific settings (`[[subnet.pool]]` in network.toml).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pool: Vec<PoolEntry>,
    /// The subnet's conditional settings (`[[subnet.when]]` in network.toml).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<BTreeMap<String, Value>>)]
    pub when: Vec<Keys>,
    /// Reservations defined in the subnet (`[[subnet.reservation]]` in network.toml).
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "reservations")]
    #[schema(value_type = Vec<BTreeMap<String, Value>>)]
    pub reservation: Vec<Keys>,
    /// The version of this definition, used to detect concurrent changes. An update that
    /// includes this field is rejected if the value differs from the stored version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// An address pool. A pool that sets only `range` is stored in the subnet's `pools` list in
/// network.toml. Any other pool is stored as a `[[subnet.pool]]` section.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PoolEntry {
    /// The pool's address range.
    #[schema(example = "10.30.0.50-10.30.0.250")]
    pub range: String,
    /// The `pool-id` in the Kea API. If omitted, the pool is numbered automatically.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<u32>,
    /// Ranges that are excluded from the pool.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// Restricts the pool to clients in at least one of these classes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub classes: Vec<String>,
    /// Restricts the pool to clients that satisfy this expression.
    #[serde(rename = "match", skip_serializing_if = "Option::is_none")]
    pub expression: Option<String>,
    /// The strategy for choosing a free address for a new client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allocation: Option<String>,
    /// DHCP options, keyed by name.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub options: Keys,
    /// Lease times: `default`, `min` and `max`, as in the `[lease]` section of network.toml.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub lease: Keys,
    /// Network boot settings, as in the `[boot]` section of network.toml.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub boot: Keys,
    /// The pool's conditional settings (`[[subnet.pool.when]]` in network.toml).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<BTreeMap<String, Value>>)]
    pub when: Vec<Keys>,
}

/// A client class (`[[class]]` in network.toml).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClassEntry {
    /// The name by which pools, host reservations and other classes refer to this class.
    #[schema(example = "phones")]
    pub name: String,
    /// The expression that determines class membership. If omitted, the class contains only the
    /// hosts that are explicitly assigned to it.
    #[serde(rename = "match", skip_serializing_if = "Option::is_none")]
    pub expression: Option<String>,
    /// The address family that the class applies to: `ipv4` (the default), `ipv6` or `all`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub family: Option<String>,
    /// DHCPv6 options, keyed by name.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub options6: Keys,
    /// DHCPv6 lifetimes: `preferred` and `valid`, as in the `[lease6]` section of network.toml.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub lease6: Keys,
    /// If true, requests from clients in this class are ignored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ignore: Option<bool>,
    /// Maximum total number of IPv4 addresses leased to clients in this class.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses: Option<u32>,
    /// Maximum number of addresses that can be leased per remote ID (option 82).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses_per_remote_id: Option<u16>,
    /// Maximum number of addresses that can be leased per circuit ID (option 82).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses_per_circuit_id: Option<u16>,
    /// Maximum total number of IPv6 addresses leased to clients in this class.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses6: Option<u32>,
    /// Maximum total number of prefixes delegated to clients in this class.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefixes: Option<u32>,
    /// Maximum number of IPv6 addresses per subscriber line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub addresses_per_line: Option<u16>,
    /// Maximum number of delegated prefixes per subscriber line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub prefixes_per_line: Option<u16>,
    /// Maximum number of leases for each value of a `[[key]]`, such as
    /// `{"per": "modem", "addresses": 4}`.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub limit: Keys,
    /// DHCP options, keyed by name.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub options: Keys,
    /// Lease times: `default`, `min` and `max`, as in the `[lease]` section of network.toml.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub lease: Keys,
    /// Network boot settings, as in the `[boot]` section of network.toml.
    #[serde(default, skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub boot: Keys,
    /// The version of this definition, used to detect concurrent changes. An update that
    /// includes this field is rejected if the value differs from the stored version.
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
