//! The phases of a member. This table shows when a member is silent:
//!
//! | phase | operators see | clients are served | the phase ends when |
//! |---|---|---|---|
//! | `NoCluster` | silent: starting | no | the member founds or joins a cluster |
//! | `NewEpoch` | silent: starting | no | the first command of the new epoch is applied |
//! | `Renewing` | silent: returning | no | a new session number is on the disk |
//! | `Waiting` | silent: no quorum (1) | no | a quorum is trusted, or isolated service is allowed |
//! | `Isolated` | isolated | yes, journal first | a quorum is trusted (3), or the authority is over |
//! | `Merging` | silent: returning | no | the journal is merged, a batch times out, or the quorum is lost |
//! | `Asking` | silent: returning | no | the return succeeds or fails, or the quorum is lost |
//! | `Serving` | quorum, or sole | yes, log first | the quorum or this member counts as lost |
//! | `Stalled` | silent: disk slow | no | the disk is quick again |
//! | `Failed` | silent: disk failed | no | the process starts again |
//! | `Replaced` | silent: replaced (2) | no | never: the member joins under a new id |
//! | `Differing` | silent: state differs | no | never: the member joins under a new id |
//!
//! (1) Before the first contact with a quorum it is "starting", and without a vote "not a voter".
//!
//! (2) A rolled-back member that may keep its id shows "starting", until it restarts to rebuild.
//!
//! (3) Most of a large journal is merged before the phase ends; see `merge_progress.rs`.
//!
//! Every phase above `Failed` also ends with a slow or failed disk, when the member is replaced, or
//! when its state differs. `knowledge.rs` says what leasequeries get in each phase.
//!
//! A request to return may be committed long after it was sent. So its session is never used again:
//! `Asking` and `Serving` are left through `Renewing`.

use crate::mode::{Mode, SilentReason};

/// The exact state of a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Phase {
    /// The member belongs to no cluster.
    NoCluster,
    /// Partner-down was asserted, and the first command of the new epoch is not applied yet.
    NewEpoch,
    /// A new session number is being stored.
    Renewing,
    /// The member trusts no quorum, and may not serve without one.
    Waiting,
    /// The member serves without a quorum.
    Isolated,
    /// The member sends its journal to the leader.
    Merging,
    /// The member has requested its return from the leader.
    Asking,
    /// The member serves with a quorum.
    Serving,
    /// The disk does not finish writes.
    Stalled,
    /// The disk refused a write.
    Failed,
    /// The cluster continued without this member.
    Replaced,
    /// The member's state differs from that of all others.
    Differing,
}

impl Phase {
    /// All phases, in the order of the table.
    pub const ALL: [Phase; 12] = [
        Phase::NoCluster,
        Phase::NewEpoch,
        Phase::Renewing,
        Phase::Waiting,
        Phase::Isolated,
        Phase::Merging,
        Phase::Asking,
        Phase::Serving,
        Phase::Stalled,
        Phase::Failed,
        Phase::Replaced,
        Phase::Differing,
    ];

    /// The mode that operators see.
    pub(crate) fn mode(self, is_sole: bool, is_voter: bool, had_contact: bool) -> Mode {
        Mode::Silent(match self {
            Phase::Serving if is_sole => return Mode::Sole,
            Phase::Serving => return Mode::Quorum,
            Phase::Isolated => return Mode::Isolated,
            Phase::NoCluster | Phase::NewEpoch => SilentReason::Starting,
            Phase::Waiting if !had_contact => SilentReason::Starting,
            Phase::Waiting if !is_voter => SilentReason::NotVoter,
            Phase::Waiting => SilentReason::NoQuorum,
            Phase::Renewing | Phase::Merging | Phase::Asking => SilentReason::Returning,
            Phase::Stalled => SilentReason::DiskSlow,
            Phase::Failed => SilentReason::DiskFailed,
            Phase::Replaced => SilentReason::Replaced,
            Phase::Differing => SilentReason::StateDiffers,
        })
    }

    /// True if the member cannot leave this phase before its process starts again, or never.
    pub fn is_final(self) -> bool {
        matches!(self, Phase::Failed | Phase::Replaced | Phase::Differing)
    }
}
