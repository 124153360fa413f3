//! The JSON shapes of keys and certificates.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The CA certificate of the admin port.
pub const AUTHORITY_PATH: &str = "/v1/cluster/authority";

/// The key or certificate with which a member authenticates itself at one of its ports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Certificate {
    /// The member.
    pub member: u64,
    /// The port: peer (between members), admin or leasequery.
    pub port: String,
    /// The common name of the CA that signed the certificate.
    pub issuer: String,
    /// The expiry time, as a Unix timestamp; null if it never expires.
    pub end: Option<i64>,
    /// The file with the certificate; null if the cluster issues and renews it.
    pub file: Option<String>,
    /// SHA-256 of the member's public key, which is the only one that the others accept; null if
    /// renewals may change the key.
    pub key: Option<String>,
}

/// The DNS names that were added to the name constraints of the cluster's CA.
pub const AUTHORITY_NAMES_PATH: &str = "/v1/cluster/authority/names";

/// The request to add DNS names to the cluster's CA.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAuthorityNames {
    /// The DNS names. A name that contains a dot also covers its subdomains.
    pub names: Vec<String>,
}

/// The DNS names that were added to the cluster's CA after it was created.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuthorityNames {
    /// The added names.
    pub added: Vec<String>,
    /// Host names of the responding member that are missing from its certificate.
    pub lacking: Vec<String>,
}
