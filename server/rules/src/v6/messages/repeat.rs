//! Answers a client that exceeds its message limit, so that it does not lose its leases.

use super::{Intent, decide};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::v6::parameters::at_most;
use crate::v6::parsed_message::ParsedMessage;
use crate::v6::reply::ReplyPlan;
use replication_ledger::{Command, LeaseKey, LedgerView, REPLY_SECONDS, VALID_SECONDS_MIN};
use replication_member::{BeyondRate, RepeatFacts, beyond_rate};
use server_wire::v6::MessageType;

/// The answer to a message beyond the rate, for leases that the client already has.
#[derive(Debug)]
pub enum Repeated<'m> {
    /// Send this Reply now, with the rest of the lifetimes. Each of its leases has had a permit.
    FromMemory(ReplyPlan<'m>),
    /// The lease with this key may not be repeated. The caller may carry out the ordinary decision,
    /// and must limit how often.
    ThroughGate(LeaseKey, Intent<'m>),
}

/// Decides about a message beyond the rate [AV-Q10]. `None` unless the client has all leases that it
/// would get. `facts` is called with each key for which the answer depends on them.
pub fn repeat<'m, V: LedgerView>(
    parsed: &'m ParsedMessage<'m>,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
    mut facts: impl FnMut(LeaseKey) -> RepeatFacts,
) -> Option<Repeated<'m>> {
    let is_extending = match parsed.packet.message.message_type {
        MessageType::RENEW | MessageType::REBIND => true,
        MessageType::REQUEST => false,
        _ => return None,
    };
    let Intent::Promise { commands, mut reply } = decide(parsed, context, offers) else {
        return None;
    };
    let (mut rests, mut gated) = (Vec::new(), None);
    for command in &commands {
        let Command::Bind(bind) = command else { return None };
        // Only the log can record another DUID.
        let may_repeat = is_extending && !reply.duid_changed;
        match beyond_rate(context.view, bind, may_repeat, context.now, || facts(bind.address)) {
            // [AV-S5]
            BeyondRate::Repeat { lease_seconds, .. }
                if lease_seconds >= VALID_SECONDS_MIN + REPLY_SECONDS =>
            {
                rests.push(lease_seconds - REPLY_SECONDS);
            }
            BeyondRate::Repeat { .. } | BeyondRate::Propose => gated = gated.or(Some(bind.address)),
            BeyondRate::Drop => return None,
        }
    }
    if let Some(key) = gated {
        return Some(Repeated::ThroughGate(key, Intent::Promise { commands, reply }));
    }
    for (grant, rest) in reply.plan.ias.iter_mut().filter_map(|ia| ia.lease.as_mut()).zip(rests) {
        grant.lifetimes = at_most(grant.lifetimes, rest);
    }
    Some(Repeated::FromMemory(reply.plan))
}
