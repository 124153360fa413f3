//! The proof that a DHCPACK may be sent (AV-G4).
//!
//! `server-rules` writes a reply that grants a lease into a send buffer only in exchange for an
//! [`AckPermit`]. No other crate can make or copy one. There are three sources:
//!
//! | source | the lease is |
//! | --- | --- |
//! | [`Proposals`](crate::Proposals) | committed, and durable in this member's log (AV-Q1) |
//! | [`JournalGate`](crate::JournalGate) | durable in this member's journal (AV-I5) |
//! | [`beyond_rate`](crate::beyond_rate) | part of an earlier one of the first kind (AV-Q10) |

use replication_ledger::Outcome;

/// Permits one DHCPACK or BOOTREPLY that grants a lease.
///
/// ```compile_fail
/// let forged = replication_member::AckPermit(());
/// ```
// [AV-G4] It has no public constructor, and must not get `Clone` or `Default`.
#[derive(Debug, PartialEq, Eq)]
pub struct AckPermit(pub(crate) ());

/// The outcome of a command, as a gate returns it.
#[derive(Debug, PartialEq, Eq)]
pub struct GatedOutcome {
    /// The outcome.
    pub outcome: Outcome,
    /// Set if the outcome is a promise that may be acknowledged now.
    pub permit: Option<AckPermit>,
}

impl GatedOutcome {
    /// Wraps an outcome that no crash can take back.
    pub(crate) fn durable(outcome: Outcome) -> GatedOutcome {
        let permit = matches!(outcome, Outcome::Bound { .. }).then_some(AckPermit(()));
        GatedOutcome { outcome, permit }
    }
}

/// An outcome that has passed no gate permits nothing.
impl From<Outcome> for GatedOutcome {
    fn from(outcome: Outcome) -> GatedOutcome {
        GatedOutcome { outcome, permit: None }
    }
}
