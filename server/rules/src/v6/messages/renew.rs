//! Renew and Rebind (RFC 9915 sections 18.3.4 and 18.3.5): a client asks to extend its leases.
//!
//! Lifetimes of 0 and NoBinding take a working lease from a client, in the name of all members. So
//! they need certain knowledge. An IA that is left out stays with the client until its lifetime
//! ends, and so does an IA that the client leaves out: some renew each in a message of its own.

use super::grant::{check_authority, conflict, granting, promise};
use super::release::check_place;
use super::solicit::assign;
use super::{Decided, address_pair};
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::radius::Admission;
use crate::revocation::Revocation;
use crate::v6::allocation::{Choice, Search};
use crate::v6::association::Association;
use crate::v6::reply::{IaReply, ReplyPlan};
use crate::v6::request::Request;
use crate::why::drop_reason::DropReason;
use replication_ledger::{
    BindingState, LedgerView, Prefix6, REPLY_SECONDS, Refusal, Reserved, settled_everywhere,
    waits_for_unseen_in,
};
use server_wire::v6::{MessageType, StatusCode};

/// The knowledge of this member about a lease that a client names.
enum Verdict<'m> {
    /// The client may keep it.
    Extend(Choice<'m>),
    /// The client must stop using it.
    Wrong(DropReason),
    /// Its pool serves the link no longer. The client may use it for so many more seconds.
    Deprecated(u32),
    /// It may fit the link, but no member has promised it to the client.
    Unbound,
    /// Another member may know more.
    Uncertain(DropReason),
}

pub(super) fn renew<'m, V: LedgerView>(
    request: Request<'m>,
    ias: &[Association<'m>],
    context: &DecisionContext<'m, V>,
    offers: &mut Offers,
) -> Decided<'m> {
    check_authority(context)?;
    let split = address_pair::split(&request, ias, context, offers);
    let ias = split.as_deref().unwrap_or(ias);
    let (mut replies, mut reason) = (Vec::with_capacity(ias.len()), None);
    let mut records = Vec::new();
    for ia in ias {
        let search = Search { request: &request, ia, context, earlier: &replies };
        match extend(&search, offers) {
            Ok(reply) => {
                records.extend(reply.revoked.iter().filter_map(|lease| {
                    let end = revocation(&search, *lease).map(Revocation::command);
                    end.or_else(|| conflict(&search, *lease))
                }));
                replies.push(reply);
            }
            Err(uncertain) => reason = reason.or(Some(uncertain)),
        }
    }
    address_pair::join(ias, &mut replies);
    // [V-30] [AV-S7] A Reply that says nothing about the client's leases would end its attempts.
    let has_news = |ia: &IaReply<'_>| {
        ia.lease.is_some() || !ia.revoked.is_empty() || ia.status == Some(StatusCode::NO_BINDING)
    };
    if replies.is_empty() || reason.is_some() && !replies.iter().any(has_news) {
        return Err(reason.unwrap_or(DropReason::MissingOption));
    }
    promise(ReplyPlan { reason, ..ReplyPlan::new(request, replies) }, records, context)
}

/// Returns the end of a lease that gets lifetimes of 0, if this message could also release it.
fn revocation<V: LedgerView>(search: &Search<'_, '_, V>, lease: Prefix6) -> Option<Revocation> {
    let binding = search.own_record(lease)?;
    let held = binding.ipv6().filter(|held| held.duid() == search.request.duid)?;
    check_place(binding, held, search.request).ok()?;
    Revocation::of(binding, search.context)
}

/// Returns the answer to one IA, or the reason why it is left out.
// [V-27] The client keeps its lease, also beside a hint. A wrong one gets lifetimes of 0.
fn extend<'m, V: LedgerView>(
    search: &Search<'_, 'm, V>,
    offers: &mut Offers,
) -> Result<IaReply<'m>, DropReason> {
    if search.ia.is_surplus {
        return Err(DropReason::TooManyIas);
    }
    let (mut kept, mut uncertain, mut cause) = (None, None, None);
    let (mut revoked, mut unbound, mut deprecated) = (Vec::new(), Vec::new(), Vec::new());
    for lease in search.ia.named() {
        match judge(search, lease, offers) {
            // If two members have answered one Request, the second lease runs out.
            Verdict::Extend(choice) => kept = kept.or(Some(choice)),
            Verdict::Wrong(reason) => {
                revoked.push(lease);
                cause = Some(reason);
            }
            Verdict::Deprecated(seconds) => deprecated.push((lease, seconds)),
            Verdict::Unbound => unbound.push(lease),
            Verdict::Uncertain(reason) => uncertain = Some(reason),
        }
    }
    if let Some(old) = kept
        && let Some(reserved) = reserved_instead(search, &old, offers)
    {
        revoked.push(old.prefix);
        (kept, cause) = (Some(reserved), Some(DropReason::ReservedInstead));
    }
    let mut reply = match (kept, uncertain) {
        (Some(choice), _) => granting(search, choice),
        (None, Some(reason)) => return Err(reason),
        (None, None) => replace(search, offers)?,
    };
    // Without a replacement, the client keeps the old prefix as it is, and asks again.
    if !deprecated.is_empty() && reply.lease.is_none() {
        return Err(reply.reason.unwrap_or(DropReason::NoPrefix));
    }
    reply.deprecated = deprecated;
    if let Some(grant) = &reply.lease {
        revoked.append(&mut unbound);
        revoked.retain(|lease| *lease != grant.choice.prefix);
    }
    if !revoked.is_empty() {
        // Some clients skip an IA with a status, and would keep its leases.
        reply.status = None;
        reply.reason = cause.or(Some(DropReason::NoBinding));
        reply.revoked = revoked;
    }
    Ok(reply)
}

// [AV-S7] Without a quorum, only an address of another link is certain to be wrong.
fn judge<'m, V: LedgerView>(
    search: &Search<'_, 'm, V>,
    lease: Prefix6,
    offers: &mut Offers,
) -> Verdict<'m> {
    let context = search.context;
    let choice = match search.configured(lease) {
        Ok(choice) => choice,
        Err(reason @ DropReason::NotOnLink) if lease.is_address() => return Verdict::Wrong(reason),
        Err(reason) if !context.mode.commits() => return Verdict::Uncertain(reason),
        // RADIUS may reserve the lease, or assign the class of its pool.
        Err(reason) if search.request.admission == Admission::Provisional => {
            return Verdict::Uncertain(reason);
        }
        Err(DropReason::NotOnLink) if let Some(seconds) = deprecated_for(search, lease) => {
            return Verdict::Deprecated(seconds);
        }
        // Another server may have pools or clients of its own on this link.
        Err(DropReason::Refused(Refusal::NoPool) | DropReason::NotKnown)
            if search.own_record(lease).is_none() =>
        {
            return Verdict::Unbound;
        }
        Err(reason) => return Verdict::Wrong(reason),
    };
    let adopted = search.adopted(choice, offers);
    let checked = if adopted.is_some() { Ok(()) } else { search.check(&choice, offers) };
    if checked.is_ok() && search.has(&choice) {
        // A lease that has moved to a subscriber at its limit runs out.
        return match search.is_key_full(&choice, offers) {
            true => Verdict::Uncertain(DropReason::KeyLimit),
            false => Verdict::Extend(choice),
        };
    }
    let is_certain = context.knows_all_about(choice.key)
        && !waits_for_unseen_in(context.globals(), choice.key.vpn);
    // An IA with a running lease does not collect its former ones, unless a server that has not
    // seen their end may have given them to it again [AV-S7].
    let is_former = || {
        search.own_record(lease).is_some_and(|record| {
            !settled_everywhere(context.globals(), record.end_index)
                || !search.recorded(|_| true, offers).is_some_and(|it| search.has(&it))
        })
    };
    match checked {
        Ok(()) if adopted.is_some() || choice.reservation.is_some() || is_former() => {
            match search.offer(&choice, offers) {
                Ok(()) => Verdict::Extend(adopted.unwrap_or(choice)),
                Err(limit) if is_certain => Verdict::Wrong(limit),
                Err(limit) => Verdict::Uncertain(limit),
            }
        }
        Err(reason @ DropReason::Refused(Refusal::UnseenPromises | Refusal::NotWhileIsolated)) => {
            Verdict::Uncertain(reason)
        }
        _ if !is_certain => Verdict::Uncertain(DropReason::LeaseUncertain),
        Ok(()) => Verdict::Unbound,
        Err(reason) => Verdict::Wrong(reason),
    }
}

/// Returns the rest of the valid lifetime of a prefix whose pool was taken from the client's link.
// [AV-S5] It ends within the committed promise, so it promises nothing new.
fn deprecated_for<V: LedgerView>(search: &Search<'_, '_, V>, lease: Prefix6) -> Option<u32> {
    let Search { request, context, .. } = *search;
    let binding = search.own_record(lease).filter(|it| it.state == BindingState::Active)?;
    let may_keep = request.check_admitted().is_ok()
        && !request.link.is_elsewhere(binding.ipv6()?)
        && Reserved::of(context.view, binding.address).is_none();
    let left = binding.until.seconds_since(context.now);
    // [AV-T1] The promise has 1/1000 more for drift.
    let valid = left.saturating_sub(left / 1000 + REPLY_SECONDS);
    (may_keep && valid > 0).then_some(valid)
}

/// Returns the lease that is reserved for a client that has one from a pool.
fn reserved_instead<'m, V: LedgerView>(
    search: &Search<'_, 'm, V>,
    kept: &Choice<'_>,
    offers: &Offers,
) -> Option<Choice<'m>> {
    if kept.reservation.is_some() || !search.context.mode.commits() {
        return None;
    }
    // Another IA or interface of the same machine may use it.
    search.reserved(offers).filter(|reserved| {
        let binding = search.context.view.binding(reserved.key);
        search.has(reserved) || binding.is_none_or(|it| it.state != BindingState::Active)
    })
}

/// Returns the answer to an IA that keeps none of its leases.
// [V-29] A Renew gets a new lease. [V-30] Other servers may answer a Rebind, too. So it gets one only
// where a Solicit would, or if this cluster knows the IA.
fn replace<'m, V: LedgerView>(
    search: &Search<'_, 'm, V>,
    offers: &mut Offers,
) -> Result<IaReply<'m>, DropReason> {
    let Search { request, ia, context, .. } = *search;
    let has_leases = ia.named().next().is_some();
    match request.check_admitted() {
        Ok(()) => {}
        Err(reason @ (DropReason::Blocked | DropReason::RadiusRejected)) => {
            return Ok(IaReply::unavailable(ia, reason));
        }
        Err(reason) => return Err(reason),
    }
    let may_create = request.message.message_type == MessageType::RENEW
        || request.link.named.clients.rapid_commit
        || ia.named().any(|lease| search.own_record(lease).is_some())
        || search.recorded(|_| true, offers).is_some();
    match may_create.then(|| assign(search, offers)) {
        Some(reply) if reply.lease.is_some() || !has_leases => Ok(reply),
        None if !has_leases && !context.mode.commits() => Err(DropReason::LeaseUncertain),
        refused => {
            let reason = refused.and_then(|reply| reply.reason).unwrap_or(DropReason::NoBinding);
            Ok(IaReply::refusing(ia, StatusCode::NO_BINDING, reason))
        }
    }
}
