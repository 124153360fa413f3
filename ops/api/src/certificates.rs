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
    /// peer (towards other members), admin or leasequery.
    pub port: String,
    /// The common name of the CA that signed it.
    pub issuer: String,
    /// Its expiry time, as a Unix timestamp; null if it never expires.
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
    /// The names. One with a dot includes the names below it.
    pub names: Vec<String>,
}

/// The DNS names that were added to the cluster's CA after it was created.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuthorityNames {
    /// The added names.
    pub added: Vec<String>,
    /// The names of the answering member's machine that its certificate lacks.
    pub lacking: Vec<String>,
}
