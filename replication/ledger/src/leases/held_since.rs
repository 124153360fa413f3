//! The beginning of a binding's [`Holding`](crate::Holding), and whether its end is published.

use crate::{Timestamp, Version, WallClock};
use serde::{Deserialize, Serialize};

/// A moment, and some facts in the highest bits of its number. So a binding has the same size and
/// the same form in all versions. Before [`HeldSince::SINCE`], none of these bits is set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HeldSince(u64);

const DELETED: u64 = 1 << 59;
const TRANSFERRED: u64 = 1 << 60;
const IS_WALL: u64 = 1 << 61;
const WITHHELD: u64 = 1 << 62;
const PUBLISHED: u64 = 1 << 63;
const MILLIS: u64 = DELETED - 1;

/// Whether the end of a holding is in the history and the events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// It is published when the binding leaves the state `Active`.
    WithBinding,
    /// The binding has expired, but a merge may take that back.
    Withheld,
    /// It is published, whatever the state of the binding is.
    Published,
}

impl HeldSince {
    /// The version from which merges keep the history whole (AV-J2, AV-J3).
    pub const SINCE: Version = Version(7);

    /// A moment of the log's time.
    pub fn at(moment: Timestamp) -> HeldSince {
        HeldSince(moment.0.min(MILLIS))
    }

    /// A moment of the wall clock. The log's time may have stood still then.
    pub(crate) fn at_wall(wall: Timestamp) -> HeldSince {
        HeldSince(wall.0.min(MILLIS) | IS_WALL)
    }

    /// The moment by the wall clock.
    pub fn wall(self, clock: &WallClock) -> Timestamp {
        let moment = Timestamp(self.0 & MILLIS);
        if self.0 & IS_WALL == 0 { clock.wall_of(moment) } else { moment }
    }

    /// The moment by the log's time. `None` if a merge has recorded it by the wall clock.
    pub fn in_log(self) -> Option<Timestamp> {
        (self.0 & IS_WALL == 0).then_some(Timestamp(self.0 & MILLIS))
    }

    /// Moves a moment of the log's time back to `latest`, if it is later.
    pub fn not_after(self, latest: Timestamp) -> HeldSince {
        if self.0 <= MILLIS { HeldSince(self.0.min(latest.0)) } else { self }
    }

    pub(crate) fn is_transferred(self) -> bool {
        self.0 & TRANSFERRED != 0
    }

    /// Notes whether the lease was taken over from an earlier identity. Never so before version 8.
    pub(crate) fn with_transfer(self, is_transferred: bool) -> HeldSince {
        HeldSince(if is_transferred { self.0 | TRANSFERRED } else { self.0 & !TRANSFERRED })
    }

    pub(crate) fn is_deleted(self) -> bool {
        self.0 & DELETED != 0
    }

    /// Notes whether [`crate::Command::DeleteLease`] named the lease. Never so before version 9.
    pub(crate) fn with_deletion(self, is_deleted: bool) -> HeldSince {
        HeldSince(if is_deleted { self.0 | DELETED } else { self.0 & !DELETED })
    }

    pub(crate) fn ending(self) -> Ending {
        match self.0 & (WITHHELD | PUBLISHED) {
            0 => Ending::WithBinding,
            WITHHELD => Ending::Withheld,
            _ => Ending::Published,
        }
    }

    pub(crate) fn with_ending(self, ending: Ending) -> HeldSince {
        let bits = match ending {
            Ending::WithBinding => 0,
            Ending::Withheld => WITHHELD,
            Ending::Published => PUBLISHED,
        };
        HeldSince(self.0 & !(WITHHELD | PUBLISHED) | bits)
    }
}
