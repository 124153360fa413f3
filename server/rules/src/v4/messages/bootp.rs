//! BOOTREQUEST without option 53 (RFC 951, RFC 1534 section 2).
//!
//! A BOOTP client accepts one reply, and keeps the address for ever. There is no lease time, no
//! second message and no refusal. So the promise is infinite and must be committed before the reply
//! is sent. A member without a quorum only confirms an existing one, through its journal.

use super::{Decided, Grant, promise, server_identifier};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::intent::Intent;
use crate::policy::granted_times::INFINITE_SECONDS;
use crate::policy::parameters::Parameters;
use crate::radius::Admission;
use crate::v4::allocation::allocator::{self, Choice};
use crate::v4::allocation::{admission, no_address, probe};
use crate::v4::answer::RequestState;
use crate::v4::reply::ReplyPlan;
use crate::v4::request::Request;
use crate::v4::subnet_selection::Link;
use crate::v4::{other_key, responsibility, subnet_selection};
use crate::why::drop_reason::DropReason;
use replication_ledger::{Binding, BindingState, BootpService, LedgerView, Timestamp};

/// Gives the client an infinite lease. A client that has an address gets only the other data.
pub(super) fn bootp<'m, V: LedgerView>(
    request: &mut Request<'m>,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Decided<'m> {
    let link = subnet_selection::select(request, context).ok_or(DropReason::NoSubnet)?;
    // [H-56] If BOOTP is not configured, the message is silently discarded.
    if link.subnets().all(|subnet| subnet.clients.bootp == BootpService::Refused) {
        return Err(DropReason::Bootp);
    }
    if !responsibility::answers_repeated(request, context, offers) {
        return Err(DropReason::NotMyBucket);
    }
    other_key::recognize(request, context, offers);
    let relay = request.relay;
    request.locate(context, link.subnets().next(), &relay)?;
    request.authorize(context, &relay, offers)?;
    if let Some(reason) = request.block_reason() {
        return Err(reason);
    }
    if request.admission == Admission::Provisional {
        // A BOOTREPLY cannot grant a short lease.
        return Err(DropReason::RadiusUnreachable);
    }
    if !request.message.header.ciaddr.is_unspecified() {
        return configure(request, link, context);
    }
    let choice = allocator::choose(request, link, context, offers)
        .ok_or_else(|| no_address::reason(request, link, context, offers))?;
    let Choice { address, subnet, reservation } = choice;
    let settings = context.settings();
    let parameters = Parameters::for_request(request, settings, subnet, reservation, address.ip);
    is_wanted(request, &parameters)?;
    admission::within_limit(&choice, request, &request.relay, context, offers)?;
    if context.view.lease_limit_seconds().is_some() {
        // [AV-I4] Promises without a quorum are short, and this one cannot be. So the client must
        // have it already.
        let stands = |b: &&Binding| b.client == request.client && is_for_ever(b);
        context.view.binding(address).filter(stands).ok_or(DropReason::NoPermanentPromise)?;
    }
    let circuit = admission::circuit(subnet, request, &relay, context);
    offers.insert(address, &request.client, circuit, context.now);
    if choice.reservation.is_some() {
        offers.note_reservation(address, context.view);
    }
    if let Some(probe) = probe::needed(&choice, false, request, context, offers)? {
        return Ok(Intent::Probe(probe));
    }
    let relay = request.relay;
    // [H-57] The promise never expires. Only an operator can end it.
    let grant = Grant {
        state: RequestState::Bootp,
        address,
        lease_seconds: INFINITE_SECONDS,
        subnet,
        reservation,
        relay,
        shared_identifier: false,
    };
    Ok(promise(request, grant, context))
}

fn is_for_ever(binding: &Binding) -> bool {
    binding.state == BindingState::Active && binding.until == Timestamp::NEVER
}

/// Answers a client that has an address, and needs the server from which it loads its system.
fn configure<'m, V: LedgerView>(
    request: &Request<'m>,
    link: Link<'m>,
    context: &DecisionContext<'m, V>,
) -> Decided<'m> {
    let own = link.subnet_of(request.message.header.ciaddr);
    let subnet = own.or_else(|| link.subnets().next()).ok_or(DropReason::NoSubnet)?;
    if !admission::serves(subnet, request) {
        return Err(DropReason::Bootp);
    }
    let address = request.message.header.ciaddr;
    let reservation = allocator::reservation_at(request, subnet, address, &request.relay);
    let settings = context.settings();
    let parameters = Parameters::for_request(request, settings, subnet, reservation, address);
    is_wanted(request, &parameters)?;
    let identifier = server_identifier(request, &request.relay, context);
    // [H-58] A BOOTREPLY has no message type and no lease times.
    let plan = ReplyPlan::configuration(request.message, settings, identifier, parameters, None);
    Ok(Intent::Reply(plan))
}

/// RFC 951 section 7.3: a client may request one server by its name.
fn is_wanted(request: &Request<'_>, from: &Parameters<'_>) -> Result<(), DropReason> {
    let ours = from.server_name();
    let wanted = request.message.sname();
    match wanted.is_empty() || ours.is_empty() || wanted.eq_ignore_ascii_case(&ours) {
        true => Ok(()),
        false => Err(DropReason::OtherServer),
    }
}
