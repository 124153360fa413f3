//! Revisions of the network configuration: who made each of them, when and why.
//!
//! The ledger has the revision in force. Its database also has earlier ones, so that an operator
//! can read them and go back.

use crate::Octets;
use serde::{Deserialize, Serialize};

/// The origin of a revision: its caller, its time and its message.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigChange {
    /// The caller of the admin API: the name of its token, and its address.
    pub caller: String,
    /// The wall-clock time of the member that was called, in seconds since 1970. The log's time
    /// would be wrong after an outage of all members.
    pub at_seconds: u64,
    /// The message of the operator. It may be empty.
    pub message: String,
}

/// A revision of the configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigRevision {
    /// The number of the revision.
    pub number: u64,
    /// Its origin.
    pub change: ConfigChange,
    /// See [`crate::Settings::source`].
    pub source: Octets,
}
