//! The settings that limit a member without a quorum.
//!
//! A configuration in the end of the log may be committed, and the others may count on it. So the
//! strictest terms hold, of the applied configuration and of all later ones.

use replication_ledger::Settings;

/// The part of a configuration that limits a member without a quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AuthorityTerms {
    /// The MCLT, in seconds.
    pub mclt_seconds: u32,
}

impl AuthorityTerms {
    /// The terms of a configuration.
    pub fn of(settings: &Settings) -> AuthorityTerms {
        AuthorityTerms { mclt_seconds: settings.mclt_seconds }
    }

    /// The stricter of each term.
    // [AV-Q12] The largest MCLT falls for a member that has the smaller one in its log.
    pub(crate) fn and(self, other: AuthorityTerms) -> AuthorityTerms {
        AuthorityTerms { mclt_seconds: self.mclt_seconds.min(other.mclt_seconds) }
    }
}
