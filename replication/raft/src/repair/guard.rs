//! The limits that Raft must keep on a member whose log may lack what it once confirmed.

use crate::consensus::types::LogId;
use parking_lot::RwLock;

/// The knowledge that a member has about the completeness of its own log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Completeness {
    /// The log has every entry and vote that the member has confirmed.
    #[default]
    Whole,
    /// The log is an old copy. This lasts until the process starts again.
    RolledBack,
    /// The other voters have not all said yet what they have. The member answers none of them.
    Unknown,
    /// A log that is at least this new has every entry that was committed before the damage.
    Below(Option<LogId>),
}

/// The [`Completeness`] of this member's log, for all its tasks.
#[derive(Default)]
pub(crate) struct LogGuard(RwLock<Completeness>);

impl LogGuard {
    pub(crate) fn get(&self) -> Completeness {
        *self.0.read()
    }

    pub(crate) fn set(&self, completeness: Completeness) {
        let mut present = self.0.write();
        if *present != Completeness::RolledBack {
            *present = completeness;
        }
    }

    pub(crate) fn is_whole(&self) -> bool {
        self.get() == Completeness::Whole
    }

    pub(crate) fn is_rolled_back(&self) -> bool {
        self.get() == Completeness::RolledBack
    }

    /// True while the member takes no part in Raft, because it does not know what its log lacks.
    pub(crate) fn is_unknown(&self) -> bool {
        matches!(self.get(), Completeness::RolledBack | Completeness::Unknown)
    }

    /// True if a candidate whose log ends with this entry may get the member's vote. The member
    /// itself may be that candidate.
    // [AV-F2]
    pub(crate) fn admits(&self, last_of_candidate: Option<LogId>) -> bool {
        match self.get() {
            Completeness::Whole => true,
            Completeness::RolledBack | Completeness::Unknown => false,
            Completeness::Below(needed) => last_of_candidate >= needed,
        }
    }
}
