//! Identifies the client, and checks whether a reservation is for this client.

use crate::context::DecisionContext;
use crate::records::recent;
use crate::v4::parsed_message::{ParsedMessage, RelayOptions};
use crate::v4::request::Request;
use crate::v4::subnet_selection;
use replication_ledger::{
    BindingState, ClientKey, HostKey, LedgerView, NamedKeyRef, Reservation, ReservationKey,
    bucket_of,
};
use server_wire::Message;

/// Returns the client's key. `None` if the message has no identity of a client.
// [H-29] [O-24] The key is the client identifier if there is one, else chaddr. Both are opaque.
pub(crate) fn client_of(parsed: &ParsedMessage<'_>) -> Option<ClientKey> {
    match parsed.client_id {
        Some(identifier) => Some(ClientKey::from_identifier(identifier)),
        None if parsed.hardware.octets().is_empty() => None,
        None => Some(ClientKey::from_hardware(&parsed.hardware)),
    }
}

/// Returns the client's key by its hardware address, if its link ignores client identifiers. The
/// firmware of a machine and its system often send different ones.
///
/// A client that renews a lease with its identifier keeps that key, because the setting may be
/// newer than the lease.
pub(crate) fn client_by_hardware<V: LedgerView>(
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> Option<ClientKey> {
    let has_both = request.client.identifier().is_some() && !request.hardware.octets().is_empty();
    if !context.index.ignores_client_ids() || !has_both {
        return None;
    }
    let client = ClientKey::from_hardware(&request.hardware);
    let ciaddr = request.message.header.ciaddr;
    let has_ciaddr = |client: &ClientKey| {
        let mut records = recent(context.view.bindings_of_client(client));
        records.any(|b| b.address.ip == ciaddr && b.state == BindingState::Active)
    };
    let is_ignored = match subnet_selection::select(request, context) {
        Some(link) => link.subnets().any(|subnet| subnet.clients.ignore_client_id),
        // Without its relay agent, a client of a VPN is found by its lease.
        None => has_ciaddr(&client),
    };
    (is_ignored && !has_ciaddr(&request.client)).then_some(client)
}

/// Returns the client's bucket.
// [O-37] [O-38] The hash is over the client identifier, or over chaddr without its type.
// `bucket_of` uses at most 16 octets.
pub(crate) fn bucket(message: &Message<'_>) -> u8 {
    match message.client_identifier() {
        Some(identifier) => bucket_of(identifier.as_octets()),
        None => bucket_of(message.header.chaddr()),
    }
}

/// True if a reservation is for this client behind this relay agent.
// [O-06] Circuit-ids and remote-ids are opaque and compared exactly. A circuit-id is unique only at
// its relay agent. That is enough, because reservations are searched on the link of the relay
// agent.
pub(crate) fn is_meant(
    reservation: &Reservation,
    request: &Request<'_>,
    relay: &RelayOptions<'_>,
) -> bool {
    match &reservation.key {
        key @ (ReservationKey::Hardware(_) | ReservationKey::ClientIdentifier(_)) => {
            key.names_client(&request.client, &request.hardware)
        }
        ReservationKey::CircuitId(reserved) => relay.circuit_id == Some(&reserved[..]),
        ReservationKey::RemoteId(reserved) => relay.remote_id == Some(&reserved[..]),
        ReservationKey::SubscriberId(reserved) => relay.subscriber_id == Some(&reserved[..]),
        ReservationKey::RelayId(reserved) => relay.relay_id == Some(&reserved[..]),
        ReservationKey::Named(reserved) => {
            let reserved = reserved.borrowed();
            NamedKeyRef::switch_port(relay.remote_id, relay.circuit_id) == Some(reserved)
                || request.keys.host_keys().any(|key| key == HostKey::Named(reserved))
        }
        ReservationKey::Duid(_) => false,
        ReservationKey::Matching(_) => matches(reservation, request),
    }
}

/// True if the reservation has an expression that is true for the client.
pub(crate) fn matches(reservation: &Reservation, request: &Request<'_>) -> bool {
    reservation.condition.as_deref().is_some_and(|condition| request.inputs.satisfies(condition))
}
