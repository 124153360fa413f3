//! The JSON shapes of keys and certificates.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The CA certificate of the admin port.
pub const AUTHORITY_PATH: &str = "/v1/cluster/authority";

/// A TLS certificate or public key that identifies a cluster member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Certificate {
    /// The ID of the member that uses the key or certificate.
    pub member: u64,
    /// The port on which the key or certificate is used: `peer` (traffic between members), `admin`
    /// or `leasequery`.
    pub port: String,
    /// The common name of the CA that signed the certificate.
    pub issuer: String,
    /// When the certificate expires, as a Unix timestamp; null if it never expires.
    pub end: Option<i64>,
    /// The path to the certificate file; null if the cluster issues and renews the certificate
    /// itself.
    pub file: Option<String>,
    /// The SHA-256 fingerprint of the member's pinned public key; null if the key is not pinned. An
    /// unpinned key may change when the certificate is renewed.
    pub key: Option<String>,
}

/// The DNS names that were added to the name constraints of the cluster's CA.
pub const AUTHORITY_NAMES_PATH: &str = "/v1/cluster/authority/names";

/// A request to add DNS names or networks to the name constraints of the cluster CA.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAuthorityNames {
    /// The DNS names to add to the CA's name constraints. Adding a name that contains a dot, such
    /// as `example.net`, also permits its subdomains. IP addresses and networks are accepted once
    /// all members run release 0.4.0.
    pub names: Vec<String>,
}

/// The DNS names that have been added to the cluster CA's name constraints since the CA was
/// created.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuthorityNames {
    /// The DNS names, addresses and networks that have been added to the name constraints.
    pub added: Vec<String>,
    /// Any of this member's hostnames that its TLS certificate does not cover.
    pub lacking: Vec<String>,
}
