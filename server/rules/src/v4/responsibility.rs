//! Decides which member answers: by client bucket, by the time that the client has waited, and by
//! option 54 [AV-Q7].

use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::WAITING_SECONDS_MAX;
use crate::takeover::{JITTER_MILLIS, has_waited};
use crate::v4::request::Request;
use crate::v4::{identity, subnet_selection};
use replication_ledger::{BindingState, LedgerView, MemberId, VpnAddress};
use server_wire::Message;
use std::net::Ipv4Addr;

/// True if this member answers a message that a client sent to all servers.
// [AV-Q7] [O-39] The owner of the client's bucket answers. [O-40] Others answer if `secs` shows
// that the client has waited too long. If the owner is not reachable, others answer immediately.
// Two answers do no harm.
pub(crate) fn answers<V: LedgerView>(
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let message = request.message;
    let responsible = || request.preferred_server.or_else(|| owner(message, context));
    message.header.secs >= context.settings().takeover_secs
        || !responsible().is_some_and(|owner| context.leaves_to(owner))
        || reaches_one_server(request, context)
}

/// True if the operator has declared that no other server receives this message.
fn reaches_one_server<V: LedgerView>(
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let settings = context.settings();
    if settings.single_server_relays.is_empty() {
        return false;
    }
    // An attached link is listed by its lowest subnet address, as in `cluster relays`.
    let address = match request.is_relayed() {
        true => Some(request.message.header.giaddr),
        false => subnet_selection::select(request, context)
            .and_then(|link| link.subnets().map(|subnet| subnet.prefix.address).min()),
    };
    address.is_some_and(|address| settings.is_single_server_path(address.into()))
}

/// True if this member granted the running lease that a relayed message renews.
// [AV-Q7] A proxy sends renewals only to that server.
pub(crate) fn has_granted<V: LedgerView>(
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let ip = request.message.header.ciaddr;
    let vpn = request.vpn.filter(|_| request.is_relayed() && !ip.is_unspecified());
    vpn.and_then(|vpn| context.view.binding(VpnAddress { vpn, ip })).is_some_and(|lease| {
        lease.promised_by == context.me.id
            && lease.state == BindingState::Active
            && (lease.client == request.client || lease.hardware == request.hardware)
    })
}

/// Does the same as [`answers`] for a message that its client repeats until it has a reply.
// [AV-Q7] [O-40] Small devices always send `secs` = 0, so this member counts the time itself.
pub(crate) fn answers_repeated<V: LedgerView>(
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
    offers: &mut Offers,
) -> bool {
    answers(request, context) || {
        let records = || context.view.bindings_of_client(&request.client);
        has_waited((request.vpn, &request.client), records, context, offers)
    }
}

/// True if a client repeats its request for the offer of a member that has fallen silent.
// [AV-Q7] The first request is left to that member, which may only be cut off from this one.
pub(crate) fn is_abandoned<V: LedgerView>(
    named: Ipv4Addr,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
    offers: &mut Offers,
) -> bool {
    let mut servers = context.globals().servers();
    let Some((id, _)) = servers.find(|(_, it)| it.server_identifier == Some(named)) else {
        return false;
    };
    if context.serving.contains(&id) {
        return false;
    }
    let key = (&request.client, request.message.header.xid, named);
    let since = offers.waiting.note(key, context.now);
    let takeover = u32::from(context.settings().takeover_secs.max(1));
    let is_due = context.now.plus_millis(JITTER_MILLIS) >= since.plus_seconds(takeover);
    // Some clients use one xid for ever.
    let is_recent = context.now < since.plus_seconds(takeover + WAITING_SECONDS_MAX);
    if is_due {
        *since = context.now;
    }
    is_due && is_recent
}

/// True if this member has the client's bucket.
pub(crate) fn owns<V: LedgerView>(message: &Message<'_>, context: &DecisionContext<'_, V>) -> bool {
    owner(message, context) == Some(context.me.id)
}

/// Returns the member that has the client's bucket.
fn owner<V: LedgerView>(
    message: &Message<'_>,
    context: &DecisionContext<'_, V>,
) -> Option<MemberId> {
    context.globals().buckets.owner(identity::bucket(message))
}

/// The servers that option 54 names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Addressee {
    /// Only this member.
    Me,
    /// This member, and others with the same identifier (anycast, VRRP, or an identifier from the
    /// relay agent).
    Several,
    /// Another server.
    Other,
}

/// Returns the servers that the client names with this option 54.
pub(crate) fn addressee<V: LedgerView>(
    server_identifier: Ipv4Addr,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> Addressee {
    let me = context.me;
    // [O-16] If the relay agent has replaced the identifier, all members behind this relay agent
    // have the same.
    let overridden = request.relay.server_identifier_override == Some(server_identifier);
    // [H-20] Each of our own addresses is valid.
    let mine = server_identifier == me.server_identifier
        || server_identifier == request.arrival.local
        || me.addresses.contains(&server_identifier);
    if !overridden && !mine {
        return Addressee::Other;
    }
    let shared = context.globals().members.iter().any(|(id, member)| {
        let same = overridden || member.server_identifier == Some(server_identifier);
        *id != me.id && member.serves() && same
    });
    if shared { Addressee::Several } else { Addressee::Me }
}
