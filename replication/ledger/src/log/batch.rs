//! The content of one log entry.

use crate::{Command, LogTime, MemberId, Session};

/// Commands that one member sends to the leader together. It also receives their outcomes together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposal {
    /// The member that proposes these commands.
    pub member: MemberId,
    /// The member's session when it sent them [AV-Q3].
    pub session: Session,
    /// The member's number for this proposal, by which it recognises the outcomes.
    pub sequence: u64,
    /// The commands, in the order in which they are applied.
    pub commands: Vec<Command>,
}

/// One log entry: its log time and the proposals that the leader put into it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Batch {
    /// The time at which the leader proposed the entry [AV-Q6].
    pub log_time: LogTime,
    /// The proposals, in the order in which they are applied.
    pub proposals: Vec<Proposal>,
}
