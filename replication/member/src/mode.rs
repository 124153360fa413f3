//! The mode: the phase of a member as operators see it.

use serde::{Deserialize, Serialize};
use std::fmt;

/// The mode of a member (docs/develop/promises.md, section 2). It follows from its
/// [`Phase`](crate::Phase).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Mode {
    /// A leader with a quorum is reachable, and this member's return is complete. Every promise is
    /// committed before the reply.
    Quorum,
    /// The member serves without a quorum. Every promise is limited, and in the journal before the
    /// reply.
    Isolated,
    /// The member answers leasequeries and the admin API, but no DHCP clients.
    Silent(SilentReason),
    /// Partner-down was asserted, and this member is the only voter.
    Sole,
}

/// The reason why a member is silent. The list is closed, because each reason is a metric label.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum SilentReason {
    /// The member has had no contact with a quorum since it started.
    Starting,
    /// There is no working quorum, and the member has no authority to serve without one.
    NoQuorum,
    /// The member is in contact again, but its return is not committed and applied yet.
    Returning,
    /// The member has no vote.
    NotVoter,
    /// The disk does not finish writes.
    DiskSlow,
    /// The disk refuses writes.
    DiskFailed,
    /// The cluster continued without this member.
    Replaced,
    /// The member's state differs from that of all others.
    StateDiffers,
}

impl Mode {
    /// All modes, with all reasons.
    pub const ALL: [Mode; 11] = [
        Mode::Quorum,
        Mode::Isolated,
        Mode::Sole,
        Mode::Silent(SilentReason::Starting),
        Mode::Silent(SilentReason::NoQuorum),
        Mode::Silent(SilentReason::Returning),
        Mode::Silent(SilentReason::NotVoter),
        Mode::Silent(SilentReason::DiskSlow),
        Mode::Silent(SilentReason::DiskFailed),
        Mode::Silent(SilentReason::Replaced),
        Mode::Silent(SilentReason::StateDiffers),
    ];

    /// True if the member serves DHCP clients.
    pub fn serves(self) -> bool {
        !matches!(self, Mode::Silent(_))
    }

    /// True if promises are committed before the reply.
    pub fn commits(self) -> bool {
        matches!(self, Mode::Quorum | Mode::Sole)
    }

    /// The lower-case name used in metrics and JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            Mode::Quorum => "quorum",
            Mode::Isolated => "isolated",
            Mode::Silent(_) => "silent",
            Mode::Sole => "sole",
        }
    }
}

impl fmt::Display for Mode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mode::Silent(reason) => write!(f, "silent ({})", reason.as_str()),
            mode => f.write_str(mode.as_str()),
        }
    }
}

impl SilentReason {
    /// True if an operator may give the member a new id. Its disk must work for that.
    pub fn permits_rejoin(self) -> bool {
        use SilentReason::{DiskFailed, DiskSlow, Returning};
        !matches!(self, Returning | DiskSlow | DiskFailed)
    }

    /// A short text for status output.
    pub fn as_str(self) -> &'static str {
        match self {
            SilentReason::Starting => "starting",
            SilentReason::NoQuorum => "no quorum",
            SilentReason::Returning => "returning",
            SilentReason::NotVoter => "not a voter",
            SilentReason::DiskSlow => "disk slow",
            SilentReason::DiskFailed => "disk failed",
            SilentReason::Replaced => "replaced",
            SilentReason::StateDiffers => "state differs",
        }
    }
}
