//! Decides which member answers [AV-Q7]. All members have one DUID, so no message names one.
//!
//! 1. A Request is answered by the member whose offer it names.
//! 2. A message that names a free lease is answered by its owner, which alone can promise it, or
//!    knows that it was not promised.
//! 3. Any other message is answered by the owner of the client's bucket. An isolated member that
//!    can be outvoted leaves it to the majority, which has full lifetimes and the held prefixes.
//!    Buckets do not apply to a relay agent in `single_server_relays`.
//!
//! The others answer if that member does not serve, or if the client has waited for
//! `cluster.takeover`. With a quorum, the ledger refuses the lease of the second answer. Otherwise the
//! lease that the client does not take runs out.

use super::association::Association;
use super::path::address_of_path;
use super::request::Request;
use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::takeover::has_waited;
use replication_ledger::{
    BindingState, LedgerView, MemberId, Ownership, VALID_SECONDS_MIN, bucket_of,
};
use replication_member::Mode;
use server_wire::v6::MessageType;

/// RFC 3074 hashes at most so many octets.
const HASHED_LEN_MAX: usize = 16;

/// True if this member answers the message.
pub(super) fn answers<V: LedgerView>(
    request: &Request<'_>,
    ias: &[Association<'_>],
    context: &DecisionContext<'_, V>,
    offers: &mut Offers,
) -> bool {
    if !is_for_another(request, ias, context, offers) {
        return true;
    }
    let message = request.message;
    let takeover = u32::from(context.settings().takeover_secs) * 100;
    // A client keeps its transaction id only while it has no reply, so no record need be read.
    let exchange = (request.duid, message.message_type, message.transaction_id);
    // A registration needs no Elapsed Time, and each member that answers it would add a record.
    let assumed = (message.message_type == MessageType::ADDR_REG_INFORM).then_some(0);
    message.elapsed_centiseconds().or(assumed).is_none_or(|elapsed| u32::from(elapsed) >= takeover)
        || has_waited(exchange, std::iter::empty, context, offers)
}

fn is_for_another<V: LedgerView>(
    request: &Request<'_>,
    ias: &[Association<'_>],
    context: &DecisionContext<'_, V>,
    offers: &Offers,
) -> bool {
    let globals = context.globals();
    let is_request = request.message.message_type == MessageType::REQUEST;
    let mut owner_of_free = None;
    for ia in ias {
        for key in ia.named().filter_map(|lease| globals.spaces.key_of(request.link.vpn, lease)) {
            if is_request && offers.client_of(key, context.now) == Some(&ia.client) {
                return false;
            }
            if context.view.is_free(key)
                && let Some(Ownership::Owned(owner)) = globals.ownership.of(key)
            {
                owner_of_free.get_or_insert(owner);
            }
        }
    }
    let is_first_request = is_request && request.message.elapsed_centiseconds() == Some(0);
    let is_not_lost = |owner| globals.members.get(&owner).is_some_and(|it| it.serves());
    let may_be_outvoted = || globals.members.values().filter(|it| !it.removed).count() > 2;
    match owner_of_free {
        Some(owner) if owner == context.me.id => false,
        _ if context.mode == Mode::Isolated && may_be_outvoted() => {
            !is_urgent(request, ias, context)
        }
        // In a partition both sides advertise. The client has just heard the other one.
        Some(_) if is_request && context.mode == Mode::Isolated => true,
        // A member that has lost its direct links does not count as serving, but answers relay agents.
        Some(owner) if is_first_request && is_not_lost(owner) => true,
        Some(owner) if context.serves_instead(owner) => true,
        _ => {
            bucket_owner(request, context).is_some_and(|owner| context.leaves_to(owner))
                && !reaches_one_server(request)
        }
    }
}

/// True if the operator has declared that no other server receives this message.
fn reaches_one_server(request: &Request<'_>) -> bool {
    !request.settings.single_server_relays.is_empty()
        && address_of_path(request.parsed, request.link)
            .is_some_and(|address| request.settings.is_single_server_path(address.into()))
}

/// True if the client renews a lease that may expire before its retransmission is answered.
fn is_urgent<V: LedgerView>(
    request: &Request<'_>,
    ias: &[Association<'_>],
    context: &DecisionContext<'_, V>,
) -> bool {
    let soon = context.now.plus_seconds(VALID_SECONDS_MIN);
    let named = ias.iter().flat_map(Association::named);
    let mut known = named.filter_map(|lease| context.view.binding6(request.link.vpn, lease));
    matches!(request.message.message_type, MessageType::RENEW | MessageType::REBIND)
        && known.any(|it| it.state == BindingState::Active && it.until < soon)
}

/// Returns the member that has the client's bucket. All IAs of a client have the same one.
pub(super) fn bucket_owner<V: LedgerView>(
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> Option<MemberId> {
    let identity = request.chosen_identity().map_or(request.duid, |(_, octets)| octets);
    // Long identifiers of one network differ at their ends.
    let end = &identity[identity.len().saturating_sub(HASHED_LEN_MAX)..];
    context.globals().buckets.owner(bucket_of(end))
}
