//! The answer to a call that was refused or has failed.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A problem document (RFC 9457).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProblemDocument {
    /// The type as a URN. Scripts can compare it, because it never changes.
    #[serde(rename = "type")]
    pub kind: String,
    /// The type as text.
    pub title: String,
    /// The HTTP status.
    pub status: u16,
    /// The problem and the next step, as text.
    pub detail: String,
    /// The id of the leader, if only the leader can do this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader: Option<u64>,
    /// The problems of a refused configuration.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<ProblemLine>,
}

/// One problem of a configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProblemLine {
    /// The name of the file, if there are several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The line number, starting at 1.
    pub line: usize,
    /// The key as a path.
    pub key: String,
    /// The problem and how to correct it.
    pub reason: String,
}
