//! The JSON shapes of `/v1/tokens`.

use crate::open_enum::open_enum;
use replication_ledger::TokenRole;
use serde::{Deserialize, Serialize};
use std::fmt;
use utoipa::ToSchema;

/// All tokens that this member accepts.
pub const TOKENS_PATH: &str = "/v1/tokens";
/// One token.
pub const TOKEN_PATH: &str = "/v1/tokens/{name}";
/// Moves the tokens in the files of all members into the cluster.
pub const ADOPT_TOKENS_PATH: &str = "/v1/cluster/adopt-tokens";
/// In the answer to a removal: the ids of the members that accept the token until they are back,
/// separated by commas.
pub const AWAY_HEADER: &str = "Leasehold-Away";

/// The role of a token. Each role includes the permissions of the roles listed before it.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    ToSchema,
    clap::ValueEnum,
)]
#[serde(rename_all = "lowercase")]
pub enum Permission {
    /// Read everything but secrets.
    Read,
    /// Also change hosts, release leases, drain servers and transfer the leadership.
    Operate,
    /// Also change subnets, pools, classes and options.
    Network,
    /// Also change the members, the whole configuration and the tokens, and take backups.
    Admin,
}

impl fmt::Display for Permission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Permission::Read => "read",
            Permission::Operate => "operate",
            Permission::Network => "network",
            Permission::Admin => "admin",
        })
    }
}

impl From<TokenRole> for Permission {
    fn from(role: TokenRole) -> Permission {
        match role {
            TokenRole::Read => Permission::Read,
            TokenRole::Operate => Permission::Operate,
            TokenRole::Network => Permission::Network,
            TokenRole::Admin => Permission::Admin,
        }
    }
}

impl From<Permission> for TokenRole {
    fn from(permission: Permission) -> TokenRole {
        match permission {
            Permission::Read => TokenRole::Read,
            Permission::Operate => TokenRole::Operate,
            Permission::Network => TokenRole::Network,
            Permission::Admin => TokenRole::Admin,
        }
    }
}

open_enum! {
    /// Where a token is valid.
    TokenScope {
        /// At the member that has it in its file.
        Member = "member",
        /// At all members.
        Cluster = "cluster",
    }
}

open_enum! {
    /// Whether a token is accepted.
    TokenState {
        /// It is.
        Valid = "valid",
        /// Its time is over.
        Expired = "expired",
        /// This member refuses it. The others do when this one has a quorum again.
        Removed = "removed",
    }
}

/// A new token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToken {
    /// The token name, shown in listings and in the log.
    pub name: String,
    /// The token's role.
    pub role: Permission,
    /// The token's lifetime in seconds. Without it, the token never expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lifetime_seconds: Option<u32>,
    /// Limits the token's changes to the subnets with this label, with their hosts and leases. Only
    /// for the roles `operate` and `network`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// The token's secret, for example from a vault: at least 32 random printable characters.
    /// Supplying a secret makes the call idempotent. Otherwise the member generates one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<String>,
}

/// The secret of a new token. It is not stored, so it cannot be read again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TokenSecret {
    /// 64 hexadecimal digits, or the secret of the request.
    pub secret: String,
    /// True if the token already existed with the secret of the request; absent otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub existed: bool,
    /// `cluster`, or `member` if it could not be stored in the cluster.
    #[serde(default)]
    pub scope: TokenScope,
    /// Additional information for the caller, as text.
    pub warning: Option<String>,
}

/// Response of `GET /v1/tokens`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TokenPage {
    /// The tokens.
    pub items: Vec<TokenEntry>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// A token in a listing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TokenEntry {
    /// The name.
    pub name: String,
    /// The token's role.
    pub role: Permission,
    /// Where the token is valid: cluster or member.
    #[serde(default)]
    pub scope: TokenScope,
    /// The token's state: valid, expired or removed.
    #[serde(default)]
    pub state: TokenState,
    /// The id of the member on which the token was created.
    pub member: Option<u64>,
    /// When the token expires, as a Unix timestamp; null if it never expires.
    pub expires: Option<u64>,
    /// When the token was last used, as a Unix timestamp. A use at another member may show a minute
    /// later. For a token in a file, only uses since the member's start count.
    pub last_used: Option<u64>,
    /// The label of the subnets to which its changes are limited; null if there is no limit.
    #[serde(default)]
    pub label: Option<String>,
}

/// The result of moving tokens from token files into the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Adoption {
    /// The tokens that were moved into the cluster, or would be in a dry run.
    pub adopted: Vec<TokenEntry>,
    /// The tokens that remain in a file, and the members that did not respond, as text.
    pub left: Vec<String>,
}
