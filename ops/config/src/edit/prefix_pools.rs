//! The JSON form of a prefix pool, and the changes of the list of them.

use super::changes::{Edit, EditError, Plan, check_version, differ, exists};
use super::entries::Keys;
use super::objects::NetworkObjects;
use crate::value;
use replication_ledger::Prefix6;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A prefix delegation pool (`[[prefix_pool]]` in network.toml).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PrefixPoolEntry {
    /// The pool's name, which subnets refer to in `prefix_pools`.
    #[schema(example = "homes")]
    pub name: String,
    /// The aggregate prefix from which client prefixes are delegated.
    #[schema(example = "2001:db8:100::/40")]
    pub prefix: String,
    /// The length of each delegated prefix.
    #[schema(example = 56, minimum = 16, maximum = 64)]
    pub length: u8,
    /// The `pool-id` in the Kea API. If omitted, the pool is numbered automatically.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub id: Option<u32>,
    /// The pool's VPN (VRF). Omitted for the global address space.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vpn: Option<String>,
    /// Parts of the pool that are excluded from dynamic prefix delegation. Excluded prefixes can
    /// still be reserved for specific hosts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// The index of the /64 within each delegated prefix that is set aside for the client's
    /// upstream (WAN) link. The server sends this /64 in the Prefix Exclude option (RFC 6603).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub link_subnet: Option<u64>,
    /// Restricts the pool to clients in at least one of these classes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub classes: Vec<String>,
    /// Restricts the pool to clients that satisfy this expression.
    #[serde(rename = "match", skip_serializing_if = "Option::is_none")]
    pub expression: Option<String>,
    /// Labels that control access to the pool. If an API token is restricted to one of these
    /// labels, the token's user can assign this pool to subnets and use it in host reservations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<String>,
    /// DHCPv6 options, keyed by name.
    #[serde(default, skip_serializing_if = "Keys::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub options: Keys,
    /// Prefix lifetimes: `preferred` and `valid`, as in the `[lease6]` section of network.toml.
    #[serde(default, skip_serializing_if = "Keys::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub lease: Keys,
    /// The pool's conditional settings (`[[prefix_pool.when]]` in network.toml).
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<BTreeMap<String, Value>>)]
    pub when: Vec<Keys>,
    /// The version of this definition, used to detect concurrent changes. An update that
    /// includes this field is rejected if the value differs from the stored version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

impl PrefixPoolEntry {
    pub(super) fn whole(&self) -> Option<Prefix6> {
        value::prefix6(&self.prefix).ok()
    }
}

impl NetworkObjects {
    /// Returns the position of a prefix pool.
    ///
    /// # Errors
    /// There is none with this name.
    pub fn find_prefix_pool(&self, name: &str) -> Result<usize, EditError> {
        let position = self.prefix_pools.iter().position(|pool| pool.name == name);
        position.ok_or_else(|| EditError::NotFound(described(name)))
    }
}

/// Returns the prefix pools after a change. `None` if it is about something else.
pub(super) fn plan(
    edit: &Edit,
    objects: &NetworkObjects,
) -> Result<Option<Plan<PrefixPoolEntry>>, EditError> {
    let old = &objects.prefix_pools;
    let mut plan = Plan::keeping(old);
    match edit {
        Edit::AddPrefixPool(entry) | Edit::PutPrefixPool(entry) => {
            let (position, what) =
                (objects.find_prefix_pool(&entry.name).ok(), described(&entry.name));
            let known = position.map(|position| &old[position]);
            if matches!(edit, Edit::AddPrefixPool(_)) && known.is_some_and(|it| differ(it, entry)) {
                return Err(exists(&what));
            }
            check_version(known, Some(entry), entry.version.as_deref(), &what)?;
            plan.set(old, position, entry.clone());
        }
        Edit::RemovePrefixPool(name, version) => {
            let position = objects.find_prefix_pool(name)?;
            check_version(Some(&old[position]), None, version.as_deref(), &described(name))?;
            if let Some(subnet) = objects.all_subnets().find(|it| it.prefix_pools.contains(name)) {
                return Err(EditError::Taken(format!(
                    "subnet {} uses prefix pool {name}; remove the pool from that subnet's \
                     `prefix_pools` first",
                    objects.key(subnet)
                )));
            }
            plan.0.remove(position);
        }
        _ => return Ok(None),
    }
    Ok(Some(plan))
}

fn described(name: &str) -> String {
    format!("prefix pool {name}")
}
