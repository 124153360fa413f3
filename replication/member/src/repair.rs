//! The limits of a member whose damaged log was replaced.
//!
//! The member may have lost its marks of address blocks and any part of its log. So it serves no
//! client before it has caught up and returned (AV-F2).
//!
//! If it may have lost journal records, there may be promises that no disk has: for its free
//! addresses, and extensions of any lease. All end within one MCLT. So its return disowns its
//! addresses, and it settles nothing for one MCLT. Until then AV-Q4 and AV-Q5 give no address to
//! another client or owner (AV-F3).

use replication_ledger::{Command, Globals, KeyRange, MemberId, Ownership, Resumed, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;

/// The state of a repair. It is stored until the repair is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Repair {
    /// The member has not returned since its log was replaced.
    Unproven {
        /// Journal records may be missing.
        lacks_journal: bool,
    },
    /// The member has returned. Promises that it has lost may last until this log time.
    KeepsBack {
        /// The end of the wait.
        until: Timestamp,
    },
}

impl Repair {
    /// The state after a log was replaced, perhaps during an earlier repair.
    pub fn after_damage(earlier: Option<Repair>, lacks_journal: bool) -> Repair {
        let lacked =
            earlier.is_some_and(|earlier| earlier != Repair::Unproven { lacks_journal: false });
        Repair::Unproven { lacks_journal: lacks_journal || lacked }
    }

    /// True until the member has returned.
    pub fn is_unproven(self) -> bool {
        matches!(self, Repair::Unproven { .. })
    }

    /// Returns the commands that must be in one entry with the member's return.
    // [AV-F3]
    pub(crate) fn with_return(self, me: MemberId, globals: &Globals) -> Vec<Command> {
        if self != (Repair::Unproven { lacks_journal: true }) {
            return Vec::new();
        }
        let owned = globals.ownership.iter().filter(|(_, owner)| *owner == Ownership::Owned(me));
        let vpns: BTreeSet<_> = owned.map(|(range, _)| range.vpn).collect();
        let all = |vpn| KeyRange { vpn, first: Ipv4Addr::UNSPECIFIED, last: Ipv4Addr::BROADCAST };
        vpns.into_iter().map(|vpn| Command::Disown { range: all(vpn) }).collect()
    }

    /// Returns the state while the member serves with a quorum; `None` if the repair is over. Its
    /// return was applied up to the log index `returned_index`.
    pub(crate) fn while_serving(self, globals: &Globals, returned_index: u64) -> Option<Repair> {
        let (now, settings) = (globals.log_time.at, &globals.settings);
        match self {
            Repair::Unproven { lacks_journal } => {
                let wait = settings.mclt_max_seconds.saturating_add(settings.margin_seconds);
                lacks_journal.then(|| Repair::KeepsBack { until: now.lease_end(wait) })
            }
            Repair::KeepsBack { until } => {
                // [AV-W3]
                let is_resumed = |resumed: &Resumed| resumed.base_index >= returned_index;
                (now < until && !globals.resumed.as_ref().is_some_and(is_resumed)).then_some(self)
            }
        }
    }
}
