//! The answer to a call that was refused or has failed.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// An error response in the Problem Details format (RFC 9457).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProblemDocument {
    /// A URN that identifies the error type. These URNs never change, so scripts can rely on them.
    #[serde(rename = "type")]
    pub kind: String,
    /// A short, human-readable summary of the error type.
    pub title: String,
    /// The HTTP status code.
    pub status: u16,
    /// A human-readable explanation of the error and how to resolve it.
    pub detail: String,
    /// The leader's member ID. Present if the request must be sent to the leader.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub leader: Option<u64>,
    /// The errors that caused the configuration to be rejected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<ProblemLine>,
}

/// A configuration error.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProblemLine {
    /// The name of the file that contains the error, if the configuration consists of several
    /// files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The number of the line that contains the error, starting at 1.
    pub line: usize,
    /// The full path of the configuration key that caused the error.
    pub key: String,
    /// A description of the error and how to correct it.
    pub reason: String,
}
