//! The JSON shapes of `/v1/audit`.

use crate::open_enum::open_enum;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// The recent changes made through the admin API.
pub const AUDIT_PATH: &str = "/v1/audit";

/// The response to `GET /v1/audit`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditPage {
    /// The entries, newest first. The last 2,000 changes and 200 unsuccessful attempts are kept.
    pub items: Vec<AuditEntry>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
    /// The names of the members that are not reporting. Their newest entries may be missing.
    pub missing: Vec<String>,
}

/// A change, or an attempted change, made by an authenticated caller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditEntry {
    /// When the request completed, as a Unix timestamp.
    pub at: u64,
    /// The name of the member that handled the request.
    pub member: String,
    /// The name of the token or the signed-in user.
    pub user: String,
    /// The caller's IP address; null if it is unknown.
    pub address: Option<String>,
    /// The change, such as `host set`. For an unsuccessful attempt, the HTTP method and path.
    pub action: String,
    /// The other fields of the `admin_change` log event, such as `name` or `revision`.
    pub details: BTreeMap<String, String>,
    /// The outcome of the request.
    pub result: AuditResult,
    /// The HTTP status code of an unsuccessful attempt; otherwise null.
    pub status: Option<u16>,
}

open_enum! {
    /// The outcome of an audited request.
    AuditResult {
        /// The change was made.
        Succeeded = "succeeded",
        /// The caller lacks the permission.
        Denied = "denied",
        /// The request returned another error.
        Failed = "failed",
    }
}
