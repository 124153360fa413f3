//! The JSON form of a host. Host files have the same one, an object on each line.

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

/// A host reservation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct HostEntry {
    /// The reservation's unique name.
    pub name: String,
    /// The host's VPN (VRF), as named in network.toml. Omitted for the global address space.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vpn: Option<String>,
    /// Restricts the reservation to clients on the network segment that uses this subnet. If
    /// omitted, the reservation applies to every subnet in the host's VPN (VRF).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subnet: Option<String>,
    /// The host's MAC addresses.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub mac: Vec<String>,
    /// The host's client identifiers (option 61), in hexadecimal.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "client_id")]
    pub client_id: Vec<String>,
    /// The circuit IDs that identify the host, as text or as hexadecimal with a `0x` prefix.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "circuit_id")]
    pub circuit_id: Vec<String>,
    /// The remote IDs that identify the host, as text or as hexadecimal with a `0x` prefix.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "remote_id")]
    pub remote_id: Vec<String>,
    /// The subscriber IDs that identify the host, as text or as hexadecimal with a `0x` prefix.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "subscriber_id")]
    pub subscriber_id: Vec<String>,
    /// The relay IDs that identify the host, as text or as hexadecimal with a `0x` prefix.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    #[serde(alias = "relay_id")]
    pub relay_id: Vec<String>,
    /// The named keys that identify the host, each as `NAME=VALUE`, where `NAME` is that of a
    /// `[[key]]` in network.toml. For a port of a switch, use `switch-port=REMOTE-ID,CIRCUIT-ID`.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub key: Vec<String>,
    /// If true, a new device on the host's port or subscriber line takes over its IPv4 lease.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub transfer: bool,
    /// IPv4 addresses reserved for the host, at most one per subnet.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub address: Vec<String>,
    /// The hostname sent to the client (option 12).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hostname: Option<String>,
    /// The lease time, such as `7d` or `infinite`. Defaults to the class or subnet lease time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease: Option<String>,
    /// The host's network boot settings.
    #[serde(skip_serializing_if = "HostBoot::is_empty")]
    pub boot: HostBoot,
    /// DHCP options, keyed by name, in the same format as in network.toml.
    #[serde(skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
    pub options: Map<String, Value>,
    /// Classes that the host is assigned to, regardless of their `match` expressions.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub classes: Vec<String>,
    /// If true, the host is blocked and is not assigned an address.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub blocked: bool,
    /// A free-form note.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Labels for grouping reservations. A bulk update can be limited to one particular label.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub labels: Vec<String>,
    /// The host's DHCPv6 settings. In an update, omit this field to keep the current settings,
    /// or set it to null to remove them.
    #[serde(skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Option<HostEntry6>)]
    pub ipv6: Option<Option<Box<HostEntry6>>>,
    /// Read-only. Present if the host stores a RADIUS Access-Accept. Such a host cannot be added or
    /// changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub radius: Option<HostRadius>,
    /// The version of this definition, used to detect concurrent changes. An update that
    /// includes this field is rejected if the value differs from the stored version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

/// The parts of an Access-Accept that have no other field in a host reservation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, rename_all = "kebab-case")]
pub struct HostRadius {
    /// The Session-Timeout in seconds, which limits the lease time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub session_timeout: Option<u32>,
    /// The Class attributes, as text or as hexadecimal with a `0x` prefix.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub class: Vec<String>,
    /// The addresses and pool names that could not be used, each with the reason.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ignored: Vec<String>,
}

/// The DHCPv6 settings in a host reservation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct HostEntry6 {
    /// Restricts the reservation to clients on the network segment that uses this IPv6 subnet. If
    /// you set this field, the reservation applies to DHCPv4 only if you also set the host's IPv4
    /// `subnet` field.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub subnet: Option<String>,
    /// The valid lifetime, such as `7d`. The preferred lifetime is half of this value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease: Option<String>,
    /// The host's DUIDs, in hexadecimal. A DHCPv6 client can also match the reservation by MAC
    /// address or by an identifier that a relay agent adds.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub duid: Vec<String>,
    /// IPv6 addresses reserved for the host, at most one per subnet.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub address: Vec<String>,
    /// Delegated prefixes reserved for the host.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "one_or_several")]
    pub prefix: Vec<String>,
    /// DHCPv6 options, keyed by name, in the same format as `[options6]` in network.toml.
    #[serde(skip_serializing_if = "Map::is_empty")]
    #[schema(value_type = BTreeMap<String, Value>)]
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

/// A host's network boot settings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct HostBoot {
    /// The boot server's address (the `siaddr` field).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_server: Option<String>,
    /// The boot server's hostname (the `sname` field).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub server_name: Option<String>,
    /// The boot file name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The boot script sent to iPXE clients in place of `file`, once iPXE has been chain-loaded.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub script: Option<String>,
    /// The network boot settings to omit from replies, even if a class or subnet defines them.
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
