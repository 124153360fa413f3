//! Confirm and Information-request (RFC 9915 sections 18.3.3 and 18.3.6). The configuration alone
//! answers them.

use super::{Decided, Intent};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::v6::association::Association;
use crate::v6::reply::ReplyPlan;
use crate::v6::request::Request;
use crate::why::drop_reason::DropReason;
use server_wire::v6::{Ia, IaType, StatusCode};

/// Tells a client whether it is still on the link of its addresses.
pub(super) fn confirm<'m, V>(
    request: Request<'m>,
    _: &[Association<'m>],
    _: &DecisionContext<'m, V>,
    _: &mut Offers,
) -> Decided<'m> {
    request.check_admitted()?;
    let ias = request.message.ias().filter(|ia| ia.ia_type == IaType::Address);
    let mut addresses = ias.flat_map(Ia::leases).peekable();
    // [V-26]
    addresses.peek().ok_or(DropReason::MissingOption)?;
    // [V-25]
    let (status, reason) = match addresses.all(|it| request.link.subnet_of(it.address).is_some()) {
        true => (StatusCode::SUCCESS, None),
        false => (StatusCode::NOT_ON_LINK, Some(DropReason::NotOnLink)),
    };
    Ok(Intent::Reply(ReplyPlan {
        status: Some(status),
        reason,
        ..ReplyPlan::new(request, Vec::new())
    }))
}

/// Sends options without a lease.
pub(super) fn inform<'m, V>(
    request: Request<'m>,
    _: &[Association<'m>],
    _: &DecisionContext<'m, V>,
    _: &mut Offers,
) -> Decided<'m> {
    request.check_admitted()?;
    Ok(Intent::Reply(ReplyPlan::new(request, Vec::new())))
}
