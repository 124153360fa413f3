//! The versions in which members write data and apply entries (docs/develop/decisions/0007).

use serde::{Deserialize, Serialize};

/// The version of all data on disk and between members. The cluster has one version, which a log
/// entry raises.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Version(pub u8);

impl Version {
    /// The version of a new cluster, and the oldest that can be read.
    pub const FIRST: Version = Version(6);
}

impl Default for Version {
    fn default() -> Self {
        Version::FIRST
    }
}

impl std::fmt::Display for Version {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(f)
    }
}

/// The version of the rules of [`crate::apply`]. All members must apply an entry by the same rules.
/// So new rules count from the entry that raises this version, and the old ones remain for earlier
/// entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ApplyVersion(pub u8);

impl ApplyVersion {
    /// The version of a new cluster.
    pub const FIRST: ApplyVersion = ApplyVersion(1);
    /// The newest version that this program supports.
    pub const NEWEST: ApplyVersion = ApplyVersion(1);
}

impl Default for ApplyVersion {
    fn default() -> Self {
        ApplyVersion::FIRST
    }
}
