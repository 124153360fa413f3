//! Turns the chosen leases of a message into commands for the ledger.

use super::release::check_place;
use super::{Decided, Intent};
use crate::allocation::conflict;
use crate::context::DecisionContext;
use crate::v6::allocation::{Choice, Search};
use crate::v6::answer::LeaseReply;
use crate::v6::reply::{Grant, IaReply, ReplyPlan};
use crate::v6::request::Request;
use crate::v6::{names, parameters, reconfigure};
use crate::why::drop_reason::DropReason;
use replication_ledger::{
    Bind, Binding, BindingState, ClassNumber, Command, Details6, Device6, IaType, LedgerView,
    Octets, Prefix6, Refusal, VALID_SECONDS_MIN, Version,
};
use server_wire::v6::MessageType;

/// Returns the answer that gives this lease to the IA of the search.
pub(super) fn granting<'m, V: LedgerView>(
    search: &Search<'_, 'm, V>,
    choice: Choice<'m>,
) -> IaReply<'m> {
    let client = search.ia.client.clone();
    let lifetimes = parameters::lifetimes(search.request, &client, &choice, search.context);
    let mut reply = IaReply::empty(search.ia);
    reply.lease = Some(Grant { choice, client, lifetimes });
    reply
}

/// Checks that this member may still promise a useful lifetime.
// [AV-S6] A shorter one would replace the longer lease that the client may have. With a short
// MCLT, half of it must do.
pub(super) fn check_authority<V: LedgerView>(
    context: &DecisionContext<'_, V>,
) -> Result<(), DropReason> {
    let useful = VALID_SECONDS_MIN.min(context.settings().mclt_seconds / 2).max(1);
    match context.view.valid_limit_seconds() {
        Some(limit) if limit < useful => Err(DropReason::Refused(Refusal::NoAuthority)),
        _ => Ok(()),
    }
}

/// Returns a command for each lease of a Reply, followed by the `optional` ones, on which the Reply
/// does not depend. A Reply without commands is sent at once.
// [V-22] So a Reply has no lease that is not committed.
pub(super) fn promise<'m, V: LedgerView>(
    mut plan: ReplyPlan<'m>,
    optional: Vec<Command>,
    context: &DecisionContext<'m, V>,
) -> Decided<'m> {
    let (request, len) = (&plan.request, plan.grants().count());
    let optional_len = optional.len();
    if len + optional_len == 0 {
        return Ok(Intent::Reply(plan));
    } else if len == 0 {
        let reply = LeaseReply { optional_len, ..LeaseReply::new(plan, 0) };
        return Ok(Intent::Promise { commands: optional, reply });
    }
    plan.reconfigure_key = reconfigure::key_for(request, context);
    let running = |grant: &Grant<'_>| {
        context.view.binding(grant.choice.key).filter(|it| it.state == BindingState::Active)?.ipv6()
    };
    // A client keeps its key while it renews, also if it does not ask for it again.
    let may_keep_key = request.link.named.clients.reconfigure && is_renewal(request);
    let had_key = |held: &Details6| held.accepts_reconfigure && held.duid() == request.duid;
    let has_key = plan.reconfigure_key.is_some()
        || may_keep_key && plan.grants().filter_map(running).any(had_key);
    let grants = plan.ias.iter().filter_map(|ia| Some((ia.iaid, ia.lease.as_ref()?)));
    let version = context.globals().version;
    let mut shared = device(request)?;
    // Leases with the same name then share the client's memory.
    if let Some(first) = plan.grants().next() {
        shared.set_name_state(names::state(request, first, version));
    }
    let devices = std::iter::repeat_n(shared, len);
    let mut commands = Vec::with_capacity(len);
    commands.extend(
        grants
            .zip(devices)
            .map(|((iaid, grant), device)| command(request, iaid, grant, device, has_key, version)),
    );
    commands.extend(optional);
    let has_other_duid = |held: &Details6| held.duid() != request.duid;
    let duid_changed = request.chosen_identity().is_some()
        && plan.grants().filter_map(running).any(has_other_duid);
    Ok(Intent::Promise {
        commands,
        reply: LeaseReply { optional_len, duid_changed, ..LeaseReply::new(plan, len) },
    })
}

/// Returns the report of a conflict, if a resumption or a transfer gave this lease to another client.
// [AV-W4] IPv6 has no probe, so this is the only trace of a lease that had two clients.
pub(super) fn conflict<V: LedgerView>(
    search: &Search<'_, '_, V>,
    lease: Prefix6,
) -> Option<Command> {
    let Search { request, ia, context, .. } = *search;
    let key = context.globals().spaces.key_of(request.link.vpn, lease)?;
    let claim = ia.claim(request, (key, lease), None);
    // [AV-Q13] Two IAs of one message are one client.
    let is_at_place = |known: &Binding| {
        known.ipv6().is_some_and(|held| check_place(known, held, request).is_ok())
            && !search.is_of_sibling(known)
    };
    conflict::to_report(claim, &request.hardware, context, is_at_place)?;
    // A client of another link cannot have used it there.
    search.configured(lease).ok()?;
    let details = Details6::of(device(request).ok()?, lease, ia.sent.iaid);
    let bind = Bind::ipv6(key, ia.client.clone(), request.hardware, details);
    Some(Command::ReportConflict(Box::new(bind)))
}

fn command(
    request: &Request<'_>,
    iaid: u32,
    grant: &Grant<'_>,
    mut device: Device6,
    accepts_reconfigure: bool,
    version: Version,
) -> Command {
    let Grant { choice, client, lifetimes } = grant;
    device.set_name_state(names::state(request, grant, version));
    let details = Details6 {
        valid_seconds: lifetimes.valid_seconds,
        preferred_seconds: lifetimes.preferred_seconds,
        accepts_reconfigure,
        ..Details6::of(device, choice.prefix, iaid)
    };
    // [AV-S5] [V-40] The client counts from the Reply, so the promise outlasts the valid lifetime.
    let mut bind = Box::new(Bind::ipv6(choice.key, client.clone(), request.hardware, details));
    bind.names = names::requested(request, grant);
    let ia_type = IaType::of(choice.prefix);
    let of_keys = request.keys.limits(request.classes, request.settings, Some(ia_type));
    let of_keys = of_keys.filter(|_| choice.reservation.is_none()).map(|(number, _)| number);
    bind.classes = limited_classes(request, ia_type).chain(of_keys).collect();
    bind.reservation = choice.reservation.cloned();
    bind.is_renewal = is_renewal(request);
    match choice.transferred {
        Some(earlier) => Command::Transfer { bind, base_index: earlier.changed_index },
        None if choice.is_adopted => Command::Adopt(bind),
        None => Command::Bind(bind),
    }
}

fn is_renewal(request: &Request<'_>) -> bool {
    matches!(request.message.message_type, MessageType::RENEW | MessageType::REBIND)
}

/// Returns the client's classes that limit this type of lease.
pub(super) fn limited_classes(
    request: &Request<'_>,
    ia_type: IaType,
) -> impl Iterator<Item = ClassNumber> {
    request.classes.of(request.settings).filter_map(move |class| class.limited6(ia_type))
}

/// Returns what the ledger stores of the client.
pub(super) fn device(request: &Request<'_>) -> Result<Device6, DropReason> {
    let (link, name, path) = (request.link, requested_host_name(request), request.parsed.path()?);
    Ok(Device6::new(link.vpn, request.duid, &name, path).on_link(link.named.prefix.address))
}

/// Returns the name in the Client FQDN option as text. Empty if there is none, or it is too long.
fn requested_host_name(request: &Request<'_>) -> Octets {
    let fqdn = request.message.client_fqdn().filter(|it| it.domain_name.len() <= u8::MAX.into());
    let labels = fqdn.and_then(|fqdn| fqdn.to_v4().labels());
    labels.map(|labels| labels.join(&b"."[..]).into()).unwrap_or_default()
}
