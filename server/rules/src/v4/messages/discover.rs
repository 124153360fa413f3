//! DHCPDISCOVER (RFC 2131 section 4.3.1).

use super::{Decided, Grant, limited, promise, server_identifier};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::intent::Intent;
use crate::policy::granted_times::{GrantedTimes, granted, granted_again};
use crate::policy::parameters::Parameters;
use crate::v4::allocation::allocator::{self, Choice};
use crate::v4::allocation::left_address::LeftAddress;
use crate::v4::allocation::transfer::{Transfer, with_transfer};
use crate::v4::allocation::{admission, line_leases, no_address, probe};
use crate::v4::answer::RequestState;
use crate::v4::reply::ReplyPlan;
use crate::v4::reply::options::prevents_auto_configuration;
use crate::v4::request::Request;
use crate::v4::subnet_selection::Link;
use crate::v4::{other_key, responsibility, subnet_selection};
use crate::why::drop_reason::DropReason;
use replication_ledger::{BindingState, LedgerView, Reserved, VpnAddress};
use server_wire::{Message, OptionCode};
use std::net::Ipv4Addr;

/// The reason for no address if the client prefers IPv6 (RFC 8925).
const IPV6_ONLY: &str = "ipv6_only";

/// Offers an address and keeps it for the client, or promises it immediately.
pub(super) fn discover<'m, V: LedgerView>(
    request: &mut Request<'m>,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Decided<'m> {
    let message = request.message;
    request.preferred_server = line_leases::owner_of_last_free(request, context);
    if !responsibility::answers_repeated(request, context, offers) {
        return Err(DropReason::NotMyBucket);
    }
    let relay = request.relay;
    context.view.prefetch(&request.client, &request.hardware, relay.remote_id);
    other_key::recognize(request, context, offers);
    let link = subnet_selection::select(request, context).ok_or(DropReason::NoSubnet)?;
    request.locate(context, link.subnets().next(), &relay)?;
    request.authorize(context, &relay, offers)?;
    if let Some(reason) = request.block_reason() {
        return Err(reason);
    }
    if let Some(parameters) = ipv6_mostly(request, link, context) {
        return Ok(offer_nothing(request, parameters, IPV6_ONLY, context));
    }
    let admitted = admitted_address(request, link, context, offers);
    let is_refused = !matches!(admitted, Ok(Some(_)));
    if (is_refused || context.findings.get().unused_reservation.is_some())
        && let Some(left) = LeftAddress::needed_by(request, is_refused, link, context)
    {
        context.has_left(left);
    }
    let Some((choice, transfer)) = admitted? else {
        return without_address(request, link, context, offers);
    };
    let Choice { address, subnet, reservation } = choice;
    let settings = context.settings();
    let parameters = Parameters::for_request(request, settings, subnet, reservation, address.ip);
    let circuit = admission::circuit(subnet, request, &relay, context);
    offers.insert(address, &request.client, circuit, context.now);
    if choice.reservation.is_some() {
        offers.note_reservation(address, context.view);
    }
    if let Some(transfer) = transfer {
        offers.note_transfer(transfer.earlier);
    }
    if let Some(probe) = probe::needed(&choice, transfer.is_some(), request, context, offers)? {
        return Ok(Intent::Probe(probe));
    }
    let lease_seconds = offered_seconds(request, &parameters, address, context);
    if !request.is_overdue && commits_at_once(message, &parameters, context) {
        let relay = request.relay;
        let grant = Grant {
            state: RequestState::Init,
            address,
            lease_seconds,
            subnet,
            reservation,
            relay,
            shared_identifier: false,
        };
        return Ok(with_transfer(promise(request, grant, context), transfer));
    }
    let lease_seconds = limited(lease_seconds, request, context);
    let times = GrantedTimes::new(&subnet.lease, lease_seconds, &request.client);
    let identifier = server_identifier(request, &request.relay, context);
    let plan = ReplyPlan::offer(message, settings, identifier, parameters, address.ip, times);
    Ok(Intent::Reply(plan))
}

/// Returns the client's address, with its transfer if it needs one. `None` if there is no address.
///
/// # Errors
/// The limit that forbids another address.
fn admitted_address<'m, V: LedgerView>(
    request: &Request<'m>,
    link: Link<'m>,
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Result<Option<(Choice<'m>, Option<Transfer<'m>>)>, DropReason> {
    let findings = context.findings.get();
    let transferred = |transfer: Transfer<'m>| {
        // The client is served, so the obstacles on the way are not reported.
        context.findings.set(findings);
        Ok(Some((transfer.choice, Some(transfer))))
    };
    let transfer = Transfer::of_reservation(request, link, context, offers);
    if let Some(transfer) = transfer.or_else(|| Transfer::of_line(request, link, context, offers)) {
        return transferred(transfer);
    }
    let admitted = allocator::choose(request, link, context, offers).map(|choice| {
        admission::within_limit(&choice, request, &request.relay, context, offers)?;
        Ok((choice, None))
    });
    match admitted.transpose() {
        served @ Ok(Some(_)) => served,
        refused => Transfer::at_limit(request, link, context, offers).map_or(refused, transferred),
    }
}

/// Returns the configuration of a client that requests option 108, on a link where it gets that
/// option.
// [O-59] Such a client is offered no address. If it requests one, it gets it.
fn ipv6_mostly<'m, V: LedgerView>(
    request: &Request<'m>,
    link: Link<'m>,
    context: &DecisionContext<'m, V>,
) -> Option<Parameters<'m>> {
    let wanted = OptionCode::IPV6_ONLY_PREFERRED;
    request.message.parameter_request_list().find(|code| *code == wanted)?;
    let parameters = place_of(request, link, context)?;
    parameters.prefers_ipv6(request.message).then_some(parameters)
}

/// Decides about a client for which there is no address. Only a client that must not choose a
/// link-local address gets a reply.
fn without_address<'m, V: LedgerView>(
    request: &Request<'m>,
    link: Link<'m>,
    context: &DecisionContext<'m, V>,
    offers: &Offers,
) -> Decided<'m> {
    let parameters = place_of(request, link, context).ok_or(DropReason::NoAddress)?;
    let reason = no_address::reason(request, link, context, offers);
    match prevents_auto_configuration(request.message, parameters.subnet) {
        true => Ok(offer_nothing(request, parameters, reason.as_str(), context)),
        false => Err(reason),
    }
}

/// Returns the client's reservation with its subnet, or else the first subnet of the link that has
/// pools.
fn place_of<'m, V: LedgerView>(
    request: &Request<'m>,
    link: Link<'m>,
    context: &DecisionContext<'m, V>,
) -> Option<Parameters<'m>> {
    let settings = context.settings();
    let relay = &request.relay;
    let reservation = context.index.reservations(settings, link.positions, request, relay).next();
    let reserved = reservation.and_then(|reservation| link.subnet_of(reservation.address));
    let with_pools = || link.subnets().find(|subnet| !subnet.pools.is_empty());
    let subnet = reserved.or_else(with_pools).or_else(|| link.subnets().next())?;
    let nowhere = Ipv4Addr::UNSPECIFIED;
    let reservation = reservation.map(Reserved::Reservation);
    Some(Parameters::for_request(request, settings, subnet, reservation, nowhere))
}

/// Returns a DHCPOFFER of 0.0.0.0, for this reason.
fn offer_nothing<'m, V: LedgerView>(
    request: &Request<'m>,
    parameters: Parameters<'m>,
    reason: &'static str,
    context: &DecisionContext<'m, V>,
) -> Intent<'m> {
    let times = &parameters.lease_times();
    let times = GrantedTimes::new(times, times.default_seconds, &request.client);
    let (settings, identifier) =
        (context.settings(), server_identifier(request, &request.relay, context));
    let nowhere = Ipv4Addr::UNSPECIFIED;
    let mut plan =
        ReplyPlan::offer(request.message, settings, identifier, parameters, nowhere, times);
    plan.explanation = reason;
    Intent::Reply(plan)
}

/// True if this DHCPDISCOVER is answered with a DHCPACK.
// [O-27] Both the client and the subnet must have enabled this. The promise is committed first,
// like any other. [O-30] Only the member with the client's bucket does it. Another member, which
// answers because nobody else did, would give the client a second address. [O-31] A client that
// prefers IPv6 will not use the address.
fn commits_at_once<V: LedgerView>(
    message: &Message<'_>,
    parameters: &Parameters<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    message.rapid_commit()
        && parameters.subnet.clients.rapid_commit
        && responsibility::owns(message, context)
        && !parameters.prefers_ipv6(message)
}

fn offered_seconds<V: LedgerView>(
    request: &Request<'_>,
    parameters: &Parameters<'_>,
    address: VpnAddress,
    context: &DecisionContext<'_, V>,
) -> u32 {
    let (times, asked) = (&parameters.lease_times(), request.message.lease_time_seconds());
    match context.view.binding(address) {
        Some(binding)
            if binding.state == BindingState::Active && binding.client == request.client =>
        {
            granted_again(times, asked, binding.until, context.now)
        }
        _ => granted(times, asked),
    }
}
