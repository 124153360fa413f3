//! The JSON form of a host. Host files have the same one, an object on each line.

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

/// A host reservation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct HostEntry {
    /// Its unique name.
    pub name: String,
    /// The name of its VPN in network.toml; absent for the global one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vpn: Option<String>,
    /// The subnet on whose link it applies; absent if it applies everywhere in its VPN.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subnet: Option<String>,
    /// Hardware addresses.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub mac: Vec<String>,
    /// Client identifiers in hexadecimal.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "client_id")]
    pub client_id: Vec<String>,
    /// Agent Circuit IDs: text, or hexadecimal after `0x`.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "circuit_id")]
    pub circuit_id: Vec<String>,
    /// Agent Remote IDs, as `circuit-id`.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "remote_id")]
    pub remote_id: Vec<String>,
    /// Subscriber-IDs, as `circuit-id`.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "subscriber_id")]
    pub subscriber_id: Vec<String>,
    /// Relay Agent Identifiers, as `circuit-id`.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "relay_id")]
    pub relay_id: Vec<String>,
    /// Addresses that are reserved for it, at most one in each subnet.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub address: Vec<String>,
    /// Option 12 for this client.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hostname: Option<String>,
    /// Its lease time, such as `7d` or `infinite`; absent for that of its class or subnet.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease: Option<String>,
    /// The fields of the header for booting.
    #[serde(skip_serializing_if = "HostBoot::is_empty")]
    pub boot: HostBoot,
    /// Options with the names and values of network.toml.
    #[serde(skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub options: Map<String, Value>,
    /// Classes that it belongs to, regardless of their expressions.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub classes: Vec<String>,
    /// It gets no address.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub blocked: bool,
    /// A free-form note.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The groups that it belongs to, for synchronizations.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub labels: Vec<String>,
    /// Its DUIDs, reservations and options for DHCPv6. A change that omits this field keeps them,
    /// and null removes them.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<HostEntry6>)]
    pub ipv6: Option<Option<Box<HostEntry6>>>,
    /// The version that was read. If a change includes it, only that version is replaced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// The part of a host that only DHCPv6 uses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct HostEntry6 {
    /// The IPv6 subnet on whose link it applies. For DHCPv4, the host then applies only in its
    /// `subnet`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subnet: Option<String>,
    /// Its valid lifetime, such as `7d`. The preferred lifetime is half of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease: Option<String>,
    /// DUIDs in hexadecimal. The host is also matched by its `mac` and its line identifiers.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub duid: Vec<String>,
    /// IPv6 addresses that are reserved for it, at most one in each subnet.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub address: Vec<String>,
    /// Prefixes that are reserved for it.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub prefix: Vec<String>,
    /// Options with the names and values of `[options6]`.
    #[serde(skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = Object)]
    pub options: Map<String, Value>,
}

impl HostEntry {
    /// Returns its IPv6 part, if it has one.
    pub fn ipv6(&self) -> Option<&HostEntry6> {
        self.ipv6.as_ref()?.as_deref()
    }

    /// Replaces its IPv6 part. An empty one becomes null only if there is one to remove, because
    /// members of older releases do not know the field.
    pub fn set_ipv6(&mut self, part: HostEntry6) {
        self.ipv6 = match part == HostEntry6::default() {
            true => self.ipv6.is_some().then_some(None),
            false => Some(Some(Box::new(part))),
        };
    }
}

/// The boot server and boot file of a host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct HostBoot {
    /// siaddr.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_server: Option<String>,
    /// sname.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub server_name: Option<String>,
    /// The boot file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The boot file for iPXE, when the firmware has chain-loaded it as `file`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub script: Option<String>,
    /// The fields that stay empty, regardless of its classes and its subnet.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub without: Vec<String>,
}

impl HostBoot {
    /// True if nothing is set.
    pub fn is_empty(&self) -> bool {
        *self == HostBoot::default()
    }
}

/// Tells a member that is null from one that is absent.
fn present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(from: D) -> Result<Option<T>, D::Error> {
    T::deserialize(from).map(Some)
}

/// Parses a list, or a single text in its place.
fn one_or_several<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Texts {
        One(String),
        Several(Vec<String>),
    }
    Ok(match Texts::deserialize(deserializer)? {
        Texts::One(text) => vec![text],
        Texts::Several(texts) => texts,
    })
}
