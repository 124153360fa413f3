//! Finds signs that the partner of this server serves without it [AV-I7].

use crate::context::DecisionContext;
use crate::v4::parsed_message::ParsedMessage;
use replication_ledger::{BindingState, LedgerView, MemberId, Ownership, VpnAddress};
use replication_member::Sign;
use server_wire::{MessageType, PairQuery, PairWord};
use std::net::Ipv4Addr;

/// Returns the sign in the message of a client. `local` is the address to which it was sent.
pub fn sign_in<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    local: Ipv4Addr,
    context: &DecisionContext<'_, V>,
) -> Option<Sign> {
    let (message, me) = (parsed.message, context.me);
    if message.message_type() != Some(MessageType::Request) {
        return None;
    }
    if !message.header.ciaddr.is_unspecified() {
        return contradicts(parsed, context).then_some(Sign::UnknownLease);
    }
    let named = message.server_identifier()?;
    let own = [Some(me.server_identifier), Some(local), parsed.relay.server_identifier_override];
    let is_own = own.contains(&Some(named)) || me.addresses.contains(&named);
    (!is_own).then_some(Sign::OtherServerChosen)
}

/// True if no member of this epoch can have promised the address that the client renews.
fn contradicts<V: LedgerView>(
    parsed: &ParsedMessage<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let (view, ip) = (context.view, parsed.message.header.ciaddr);
    // A renewal does not name its VPN, and the client may have the address in any of them.
    let of_client = || view.bindings_of_hardware(&parsed.hardware);
    if of_client().any(|binding| binding.address.ip == ip) {
        return false;
    }
    let address = VpnAddress::global(ip);
    match view.binding(address) {
        Some(binding) if binding.state == BindingState::Active => {
            parsed.client_id.is_none_or(|id| binding.client.octets() != id)
        }
        // The view of a silent member has the addresses that the end of its log names.
        _ => {
            context.mode.serves()
                && view.is_free(address)
                && view.globals().ownership.of(address) == Some(Ownership::Owned(context.me.id))
        }
    }
}

/// Returns the question of this server, and the address of its partner. `None` if both have the
/// same address.
pub fn ask_partner<V: LedgerView>(
    nonce: u64,
    context: &DecisionContext<'_, V>,
) -> Option<(PairQuery, Ipv4Addr)> {
    let (globals, me) = (context.globals(), context.me);
    let server_identifier = globals.members.get(&me.id)?.server_identifier?;
    let mut others = globals.servers().filter(|(id, other)| *id != me.id && !other.removed);
    let partner = others.find_map(|(_, other)| other.server_identifier)?;
    let (word, member, epoch) = (PairWord::Asked, me.id.0, globals.epoch);
    let query = PairQuery { word, nonce, member, epoch, server_identifier };
    (partner != server_identifier).then_some((query, partner))
}

/// Returns the answer to the question of another server, if this one knows it.
pub fn answer_partner<V: LedgerView>(
    query: PairQuery,
    context: &DecisionContext<'_, V>,
) -> Option<PairQuery> {
    let (globals, asking) = (context.globals(), MemberId(query.member));
    let is_paired = query.epoch == globals.epoch
        && asking != context.me.id
        && globals.members.get(&asking).is_some_and(|member| {
            !member.removed && member.server_identifier == Some(query.server_identifier)
        });
    // A silent member may be about to begin a new epoch, or may not have applied its log yet. Two
    // that are silent because of each other's offers must still find out that they are a pair.
    let knows = context.mode.serves() || is_paired && context.is_unconfirmed;
    let is_known = query.word == PairWord::Asked && knows;
    let word = if is_paired { PairWord::Paired } else { PairWord::WentOn };
    is_known.then_some(PairQuery { word, ..query })
}
