//! ADDR-REG-INFORM (RFC 9686): a client reports an address that it has chosen itself.

use super::grant::{device, limited_classes};
use super::release::{check_place, releasing};
use super::{Decided, Intent};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::{REGISTERED_HOLD_SECONDS, REGISTERED_SECONDS_MAX};
use crate::v6::allocation::Search;
use crate::v6::answer::LeaseReply;
use crate::v6::association::{Association, registration_iaid};
use crate::v6::parameters;
use crate::v6::reply::ReplyPlan;
use crate::v6::request::Request;
use crate::why::drop_reason::DropReason;
use replication_ledger::{
    Bind, Binding, BindingState, Command, Details6, LedgerView, Prefix6, Registration, Reserved,
};
use server_wire::v6::{IaLease, IaType, MessageType, OptionCode};
use std::net::Ipv6Addr;

/// Records the address. The ADDR-REG-REPLY follows the commit.
// The history keeps it for its lifetime. A lifetime of 0 adds a record that ends at once.
pub(super) fn register<'m, V: LedgerView>(
    request: Request<'m>,
    ias: &[Association<'m>],
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Decided<'m> {
    if !request.link.named.clients.address_registration {
        return Err(DropReason::RegistrationOff);
    }
    //
    let options = request.message.options;
    if options.has(OptionCode::OPTION_REQUEST) {
        return Err(DropReason::ForbiddenOption);
    }
    let reported =
        options.get(OptionCode::IA_ADDRESS).and_then(|it| IaLease::decode(IaType::Address, it));
    let reported = reported.ok_or(DropReason::MissingOption)?;
    if reported.address != request.parsed.client_address()
        || !may_choose(reported.address, &request, context.view)
    {
        return Err(DropReason::RegistrationRefused);
    }
    if !context.mode.commits() {
        return Err(DropReason::RegistrationWithoutQuorum);
    }
    let valid_seconds = reported.valid_seconds.min(REGISTERED_SECONDS_MAX);
    let details = Details6 {
        valid_seconds,
        preferred_seconds: reported.preferred_seconds.min(valid_seconds),
        ..Details6::of(device(&request)?, Prefix6::single(reported.address), 0)
    };
    let search = ias.first().map(|ia| Search { request: &request, ia, context, earlier: &[] });
    let held = search.and_then(|search| hold(&search, &details, offers));
    let record = Command::Register(Box::new(Registration { hardware: request.hardware, details }));
    let plan = ReplyPlan {
        message_type: MessageType::ADDR_REG_REPLY,
        ..ReplyPlan::new(request, Vec::new())
    };
    let reply = LeaseReply { optional_len: held.iter().len(), ..LeaseReply::new(plan, 1) };
    Ok(Intent::Promise { commands: std::iter::once(record).chain(held).collect(), reply })
}

/// Returns the command that keeps an address of a pool from other clients, or ends that.
// The client gets a binding only where a Request for the address would get one. [AV-Q3] For a
// free address, that is at its owner, which therefore answers the message.
fn hold<V: LedgerView>(
    search: &Search<'_, '_, V>,
    reported: &Details6,
    offers: &mut Offers,
) -> Option<Command> {
    let Search { request, ia, context, .. } = *search;
    let own = search.own_record(reported.prefix).filter(|it| it.state == BindingState::Active);
    if let Some(binding) = own {
        check_place(binding, binding.ipv6()?, request).ok()?;
    }
    if reported.valid_seconds == 0 {
        return own.map(|binding| releasing(binding, offers));
    }
    // Such a line has one address, and may have no other limit.
    if request.link.named.clients.identify_by.is_line() {
        return None;
    }
    let choice = search.wished(reported.prefix, offers)?;
    search.offer(&choice, offers).ok()?;
    let of_leases = parameters::lifetimes(request, &ia.client, &choice, context).valid_seconds;
    let valid_seconds = reported.valid_seconds.min(of_leases.max(REGISTERED_HOLD_SECONDS));
    let details = Details6 {
        iaid: ia.sent.iaid,
        valid_seconds,
        preferred_seconds: reported.preferred_seconds.min(valid_seconds),
        ..reported.clone()
    };
    let bind = Bind::ipv6(choice.key, ia.client.clone(), request.hardware, details);
    Some(Command::Bind(Box::new(Bind {
        classes: limited_classes(request, ia.client.ia_type()?).collect(),
        ..bind
    })))
}

// The address is on the link and not assigned, or in a prefix that is delegated to the client.
fn may_choose(address: Ipv6Addr, request: &Request<'_>, view: &impl LedgerView) -> bool {
    let link = request.link;
    let running =
        view.bindings_around(link.vpn, address).find(|it| it.state == BindingState::Active);
    match running.and_then(Binding::ipv6) {
        Some(lease) if !lease.prefix.is_address() => {
            lease.duid() == request.duid && !link.is_elsewhere(lease)
        }
        Some(lease) if lease.iaid != registration_iaid(address) => false,
        _ => link.subnet_of(address).is_some() && !is_reserved_for_another(address, request, view),
    }
}

fn is_reserved_for_another(
    address: Ipv6Addr,
    request: &Request<'_>,
    view: &impl LedgerView,
) -> bool {
    let address = Prefix6::single(address);
    let key = view.globals().spaces.key_of(request.link.vpn, address);
    key.is_some_and(|key| Reserved::of(view, key).is_some())
        && request.reserved().all(|(own, _)| own != address)
}
