//! ADDR-REG-INFORM (RFC 9686): a client reports an address that it has chosen itself.

use super::grant::device;
use super::{Decided, Intent};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::REGISTERED_SECONDS_MAX;
use crate::v6::answer::LeaseReply;
use crate::v6::association::Association;
use crate::v6::reply::ReplyPlan;
use crate::v6::request::Request;
use crate::why::drop_reason::DropReason;
use replication_ledger::{
    Binding, BindingState, Command, Details6, LedgerView, Prefix6, Registration,
};
use server_wire::v6::{IaLease, IaType, MessageType, OptionCode};
use std::net::Ipv6Addr;

/// Records the address. The ADDR-REG-REPLY follows the commit.
// The history keeps it for its lifetime. It is no binding, so it keeps no address from
// other clients, and a lifetime of 0 adds a record that ends at once.
pub(super) fn register<'m, V: LedgerView>(
    request: Request<'m>,
    _: &[Association<'m>],
    context: &DecisionContext<'m, V>,
    _: &mut Offers,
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
    let command = Command::Register(Box::new(Registration { hardware: request.hardware, details }));
    let plan = ReplyPlan {
        message_type: MessageType::ADDR_REG_REPLY,
        ..ReplyPlan::new(request, Vec::new())
    };
    Ok(Intent::Promise { commands: vec![command], reply: LeaseReply::new(plan, 1) })
}

// The address is on the link and not leased, or in a prefix that is delegated to the client.
fn may_choose(address: Ipv6Addr, request: &Request<'_>, view: &impl LedgerView) -> bool {
    let link = request.link;
    let running =
        view.bindings_around(link.vpn, address).find(|it| it.state == BindingState::Active);
    match running.and_then(Binding::ipv6) {
        Some(lease) => {
            !lease.prefix.is_address() && lease.duid() == request.duid && !link.is_elsewhere(lease)
        }
        None => link.subnet_of(address).is_some(),
    }
}
