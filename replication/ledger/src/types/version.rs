//! The version in which members write data and apply entries (docs/develop/decisions/0007).

/// The version of all data on disk and between members, and of the rules of [`crate::apply`]. The
/// cluster has one version, which a log entry raises.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Version(pub u8);

impl Version {
    /// The version of an empty ledger, and the oldest that can be read.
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
