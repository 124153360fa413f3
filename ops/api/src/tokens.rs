//! The JSON shapes of `/v1/tokens`.

use serde::{Deserialize, Serialize};
use std::fmt;
use utoipa::ToSchema;

/// All tokens of this member.
pub const TOKENS_PATH: &str = "/v1/tokens";
/// One token.
pub const TOKEN_PATH: &str = "/v1/tokens/{name}";

/// The permission of a token. Each one includes those before it.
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
    /// Also release leases, drain servers and choose the leader.
    Operate,
    /// Also change the members, the configuration and the tokens, and take backups.
    Admin,
}

impl fmt::Display for Permission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Permission::Read => "read",
            Permission::Operate => "operate",
            Permission::Admin => "admin",
        })
    }
}

/// A new token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewToken {
    /// Its name in listings and in the log.
    pub name: String,
    /// The permission of its holder.
    pub role: Permission,
}

/// The secret of a new token. It is not stored, so it cannot be read again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct TokenSecret {
    /// 64 hexadecimal digits.
    pub secret: String,
}

/// Answer of `GET /v1/tokens`.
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
    /// Its name.
    pub name: String,
    /// The permission of its holder.
    pub role: Permission,
}
