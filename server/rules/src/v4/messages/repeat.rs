//! Answers a client that exceeds its message limit, so that it does not lose its address.

use super::decide;
use crate::allocation::offers::Offers;
use crate::context::{Arrival, DecisionContext};
use crate::intent::Intent;
use crate::policy::granted_times::GrantedTimes;
use crate::v4::parsed_message::ParsedMessage;
use crate::v4::reply::ReplyPlan;
use replication_ledger::{BindingState, Command, LedgerView};

/// Returns the DHCPACK for a DHCPREQUEST about an address that the client already has, with the
/// rest of the lease time. `None` if the request needs a promise.
///
/// This writes nothing to the log. So a sender that exceeds its rate can be answered, and nobody
/// can take away a client's address by sending in its name.
pub fn repeat<'m, V: LedgerView>(
    parsed: &ParsedMessage<'m>,
    arrival: Arrival,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Option<ReplyPlan<'m>> {
    let intent = decide(parsed, arrival, context, offers);
    let Intent::Promise { command: Command::Bind(bind), mut ack, .. } = intent else { return None };
    let binding = context.view.binding(bind.address)?;
    let seconds = binding.until.lease_seconds_left(context.now);
    if binding.state != BindingState::Active || binding.client != bind.client || seconds == 0 {
        return None;
    }
    let times = ack.parameters.as_ref()?.lease_times();
    ack.granted_times = Some(GrantedTimes::new(&times, seconds, &bind.client));
    Some(ack)
}
