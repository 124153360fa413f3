//! The decision about a message.

use crate::leasequery::AnswerPlan;
use crate::v4::allocation::probe::Probe;
use crate::v4::answer::PendingReply;
use crate::v4::reply::ReplyPlan;
use crate::v4::reply::lease_ack::LeaseAck;
use crate::why::drop_reason::DropReason;
use replication_ledger::Command;

/// The decision of this member about a message.
#[derive(Debug)]
pub enum Intent<'m> {
    /// Send nothing, for this reason.
    Drop(DropReason),
    /// Send this reply now. It grants no lease.
    Reply(ReplyPlan<'m>),
    /// Propose this command. `ack` is encoded now and sent when [`crate::answer`] permits it.
    Promise {
        /// The promise to propose, or the report of a conflict, which leads to a DHCPNAK.
        command: Command,
        /// The DHCPACK, if the promise is committed.
        ack: LeaseAck<'m>,
        /// The arguments of [`crate::answer`].
        pending: PendingReply,
    },
    /// Propose this command without a reply (DHCPRELEASE, DHCPDECLINE).
    Record(Command),
    /// The address must be probed before it is offered. Then the message is decided again.
    Probe(Probe),
    /// Send this leasequery answer now.
    Leasequery(AnswerPlan<'m>),
}
