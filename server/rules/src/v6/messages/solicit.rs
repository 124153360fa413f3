//! Solicit and Request (RFC 9915 sections 18.3.1 and 18.3.2): a client asks for new leases.

use super::grant::{check_authority, granting, promise};
use super::{Decided, Intent, address_pair};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::PARTIAL_AFTER_SECONDS;
use crate::v6::allocation::Search;
use crate::v6::association::Association;
use crate::v6::reply::{IaReply, ReplyPlan};
use crate::v6::request::Request;
use crate::v6::responsibility::bucket_owner;
use crate::why::drop_reason::DropReason;
use replication_ledger::{LedgerView, Refusal};
use replication_member::Mode;
use server_wire::v6::{MessageType, OptionCode, StatusCode};

/// Advertises leases and keeps them for the client, or promises them immediately.
pub(super) fn solicit<'m, V: LedgerView>(
    request: Request<'m>,
    ias: &[Association<'m>],
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Decided<'m> {
    // [V-17] Another member, which answers because nobody else did, would commit second leases.
    let commits_at_once = request.link.named.clients.rapid_commit
        && request.message.options.has(OptionCode::RAPID_COMMIT)
        && !request.parsed.is_overdue
        && bucket_owner(&request, context) == Some(context.me.id);
    let plan = assign_all(request, ias, context, offers)?;
    match commits_at_once && plan.grants().next().is_some() {
        true => promise(plan, Vec::new(), context),
        false => Ok(Intent::Reply(ReplyPlan { message_type: MessageType::ADVERTISE, ..plan })),
    }
}

/// Promises the advertised leases, or others if this member cannot promise those.
pub(super) fn request<'m, V: LedgerView>(
    request: Request<'m>,
    ias: &[Association<'m>],
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Decided<'m> {
    promise(assign_all(request, ias, context, offers)?, Vec::new(), context)
}

fn assign_all<'m, V: LedgerView>(
    request: Request<'m>,
    ias: &[Association<'m>],
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Result<ReplyPlan<'m>, DropReason> {
    request.check_admitted()?;
    check_authority(context)?;
    let is_request = request.message.message_type == MessageType::REQUEST;
    for ia in ias {
        context.view.prefetch(&ia.client, &request.hardware, request.parsed.remote_id());
    }
    let is_pair_pending = !is_request
        && ias.iter().any(|ia| {
            address_pair::is_pending(
                Search { request: &request, ia, context, earlier: &[] },
                offers,
            )
        });
    let split = address_pair::split(&request, ias, context, offers);
    let ias = split.as_deref().unwrap_or(ias);
    let mut replies = Vec::with_capacity(ias.len());
    for ia in ias {
        let reply = match is_request && ia.names_foreign_address(request.link) {
            // [V-21]
            true => IaReply::refusing(ia, StatusCode::NOT_ON_LINK, DropReason::NotOnLink),
            false => assign(&Search { request: &request, ia, context, earlier: &replies }, offers),
        };
        replies.push(reply);
    }
    address_pair::join(ias, &mut replies);
    let plan = ReplyPlan::new(request, replies);
    reason_for_silence(&plan, is_pair_pending, context, offers).map_or(Ok(plan), Err)
}

/// Chooses a lease for one IA, and keeps it from other clients.
pub(super) fn assign<'m, V: LedgerView>(
    search: &Search<'_, 'm, V>,
    offers: &mut Offers,
) -> IaReply<'m> {
    let chosen =
        if search.ia.is_surplus { Err(DropReason::TooManyIas) } else { search.choose(offers) };
    match chosen.and_then(|choice| search.offer(&choice, offers).map(|()| choice)) {
        Ok(choice) => granting(search, choice),
        Err(_) if let Some(choice) = search.transfer_at_limit(offers) => granting(search, choice),
        Err(reason) => IaReply::unavailable(search.ia, reason),
    }
}

/// Returns a reason if another member may have a lease that this one lacks, or if a reserved
/// address is about to become usable. A client that accepts a partial reply asks again only at T1,
/// so it had better repeat its message.
fn reason_for_silence<V>(
    plan: &ReplyPlan<'_>,
    is_pair_pending: bool,
    context: &DecisionContext<'_, V>,
    offers: &mut Offers,
) -> Option<DropReason> {
    let DecisionContext { mode, now, .. } = *context;
    let is_passing = |reason: &DropReason| {
        mode == Mode::Isolated
            || matches!(reason, DropReason::AddressesElsewhere | DropReason::Draining)
    };
    let lacking = plan.ias.iter().filter(|ia| ia.status != Some(StatusCode::NOT_ON_LINK));
    let pending = is_pair_pending.then_some(DropReason::Refused(Refusal::Disowned));
    let reason = lacking.filter_map(|ia| ia.reason).find(is_passing).or(pending)?;
    let elapsed = plan.request.message.elapsed_centiseconds().unwrap_or(u16::MAX);
    // Some clients always send an Elapsed Time of 0.
    let since = *offers.waiting.note((plan.request.duid, plan.request.message.transaction_id), now);
    let seconds = now.seconds_since(since).max(u32::from(elapsed / 100));
    // In a partition no leases move, and T1 comes soon.
    let is_worth_waiting = mode != Mode::Isolated && seconds < PARTIAL_AFTER_SECONDS.into();
    (is_worth_waiting || plan.grants().next().is_none()).then_some(reason)
}
