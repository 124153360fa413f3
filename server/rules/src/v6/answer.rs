//! Holds a Reply until the outcomes of its commands are known, and decides whether it is sent.

use super::reply::{ReplyPlan, Summary, encode_reply};
use crate::allocation::offers::Offers;
use crate::why::drop_reason::DropReason;
use replication_ledger::{LeaseKey, Outcome, Prefix6, Refusal};
use replication_member::GatedOutcome;
use server_wire::v6::MessageType;
use std::net::Ipv6Addr;
use std::ops::Range;

/// The most offers that end with one Reply. Those of further leases expire.
const SETTLED_OFFERS_MAX: usize = 8;

/// A Reply that grants or ends leases. Only [`HeldReplies`] can encode it.
#[derive(Debug)]
pub struct LeaseReply<'m> {
    pub(super) plan: ReplyPlan<'m>,
    pub(super) commands_len: usize,
    /// The number of further commands, which follow. Their outcomes do not affect the Reply.
    pub(super) optional_len: usize,
    pub(super) duid_changed: bool,
    pub(super) ended: Vec<Prefix6>,
}

impl<'m> LeaseReply<'m> {
    pub(super) fn new(plan: ReplyPlan<'m>, commands_len: usize) -> LeaseReply<'m> {
        LeaseReply { plan, commands_len, optional_len: 0, duid_changed: false, ended: Vec::new() }
    }

    /// See [`ReplyPlan::leases`].
    pub fn leases(&self) -> impl Iterator<Item = (Prefix6, u32, u32)> {
        self.plan.leases()
    }

    /// Returns the leases that the client releases or declines.
    pub fn ended(&self) -> &[Prefix6] {
        &self.ended
    }
}

/// Encoded replies that wait for their outcomes.
#[derive(Debug, Default)]
pub struct HeldReplies(Vec<u8>);

/// One of the [`HeldReplies`].
#[derive(Debug)]
pub struct PendingReply {
    octets: Range<usize>,
    commands_len: usize,
    optional_len: usize,
    /// The keys of the leases that it grants.
    keys: [Option<LeaseKey>; SETTLED_OFFERS_MAX],
    summary: Summary,
    declined: Option<Ipv6Addr>,
}

impl HeldReplies {
    /// Encodes a reply while its request is available.
    pub fn hold(&mut self, reply: &LeaseReply<'_>) -> PendingReply {
        let LeaseReply { ref plan, commands_len, optional_len, duid_changed, ref ended } = *reply;
        let is_decline = plan.request.message.message_type == MessageType::DECLINE;
        let start = self.0.len();
        encode_reply(plan, &mut self.0);
        let mut granted = plan.grants().map(|grant| grant.choice.key);
        PendingReply {
            octets: start..self.0.len(),
            commands_len,
            optional_len,
            keys: std::array::from_fn(|_| granted.next()),
            summary: Summary { duid_changed, ..plan.summary() },
            declined: ended.first().filter(|_| is_decline).map(|lease| lease.address),
        }
    }

    /// Moves all replies into a new value. This one keeps its memory.
    pub fn take(&mut self) -> HeldReplies {
        HeldReplies(self.0.split_off(0))
    }

    /// Drops all replies.
    pub fn clear(&mut self) {
        self.0.clear();
    }
}

impl PendingReply {
    /// Returns the number of commands for whose outcomes it waits.
    pub fn commands_len(&self) -> usize {
        self.commands_len + self.optional_len
    }

    /// Returns the reply in short.
    pub fn summary(&self) -> Summary {
        self.summary
    }

    /// Returns the first address that its client has declined.
    pub fn declined(&self) -> Option<Ipv6Addr> {
        self.declined
    }

    /// Returns the answer if this outcome forbids the reply.
    // [AV-G4] Each lease uses up a permit, which follows its commit.
    fn objection(&self, outcome: Option<GatedOutcome>) -> Option<Answer> {
        let Some(GatedOutcome { outcome, permit }) = outcome else {
            return Some(Answer::Drop(DropReason::NotProposed));
        };
        match (self.summary.has_lease, outcome) {
            (true, _) if permit.is_some() => None,
            // A status in its place would leave the client without this lease until T1.
            (true, Outcome::Refused(refusal)) => {
                Some(Answer::DecideAgain(DropReason::Refused(refusal)))
            }
            (true, _) => Some(Answer::Drop(DropReason::NotProposed)),
            // A second decision about a Release would end a newer promise. The one that the client
            // has given up is over.
            (false, Outcome::Refused(Refusal::NoSuchBinding | Refusal::PromisedSince)) => None,
            (false, Outcome::Refused(refusal)) => Some(Answer::Drop(DropReason::Refused(refusal))),
            (false, _) => None,
        }
    }
}

/// The reply after the outcomes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The waiting Reply.
    Reply,
    /// The ledger refused a lease. Decide about the message once more: the leases that were
    /// committed are then renewed. After a second refusal, drop it for this reason.
    DecideAgain(DropReason),
    /// Nothing, for this reason.
    Drop(DropReason),
}

/// Decides by the next [`PendingReply::commands_len`] outcomes, and always takes that many. `None` is
/// an unknown outcome. The Reply is written to the end of `buffer`.
pub fn answer(
    pending: &PendingReply,
    outcomes: &mut impl Iterator<Item = Option<GatedOutcome>>,
    held: &HeldReplies,
    offers: &mut Offers,
    buffer: &mut Vec<u8>,
) -> Answer {
    let objections =
        (0..pending.commands_len).map(|_| pending.objection(outcomes.next().flatten()));
    let objection = objections.fold(None, Option::or);
    outcomes.take(pending.optional_len).for_each(drop);
    // The offers stay, so that this member also answers the second attempt.
    if let Some(answer) = objection {
        return answer;
    }
    pending.keys.iter().flatten().for_each(|key| offers.settle(*key));
    buffer.extend_from_slice(&held.0[pending.octets.clone()]);
    Answer::Reply
}
