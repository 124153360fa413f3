//! Answers a client that exceeds its message limit, so that it does not lose its address.

use super::decide;
use crate::allocation::offers::Offers;
use crate::context::{Arrival, DecisionContext};
use crate::intent::Intent;
use crate::v4::answer::RequestState;
use crate::v4::parsed_message::ParsedMessage;
use crate::v4::reply::lease_ack::LeaseAck;
use replication_ledger::{Command, LedgerView, VpnAddress};
use replication_member::{AckPermit, BeyondRate, RepeatFacts, beyond_rate};

/// The answer to a DHCPREQUEST beyond the rate, for an address that the client already has.
#[derive(Debug)]
pub enum Repeated<'m> {
    /// Send this DHCPACK now, with the rest of the lease time. It costs no write, so nobody can
    /// take away a client's address by sending in its name.
    FromMemory(LeaseAck<'m>, AckPermit),
    /// The lease of this address may not be repeated. The caller may carry out the ordinary
    /// decision, and must limit how often.
    ThroughGate(VpnAddress, Intent<'m>),
}

/// Decides about a DHCPREQUEST beyond the rate [AV-Q10]. `None` if the client does not have the
/// address. `facts` is called with the address if the answer depends on them.
pub fn repeat<'m, V: LedgerView>(
    parsed: &ParsedMessage<'m>,
    arrival: Arrival,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
    facts: impl FnOnce(VpnAddress) -> RepeatFacts,
) -> Option<Repeated<'m>> {
    let intent = decide(parsed, arrival, context, offers);
    let Intent::Promise { command, mut ack, pending } = intent else { return None };
    let Command::Bind(bind) = &command else { return None };
    let is_extending = matches!(pending.state, RequestState::Renewing | RequestState::Rebinding);
    match beyond_rate(context.view, bind, is_extending, context.now, || facts(bind.address)) {
        BeyondRate::Repeat { lease_seconds, permit } => {
            ack.set_lease_seconds(lease_seconds, &bind.client);
            Some(Repeated::FromMemory(ack, permit))
        }
        BeyondRate::Propose => {
            Some(Repeated::ThroughGate(pending.address, Intent::Promise { command, ack, pending }))
        }
        BeyondRate::Drop => None,
    }
}
