//! Recognizes a client that sends its client identifier in some messages only.
//!
//! Most identifiers are type 1 and the Ethernet address. Such a client has two keys, and the ledger
//! has the one with which it came first. Stored keys never change, so a message continues under the
//! key that has the lease. If both have one, both stay.

use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::SAME_HARDWARE_MAX;
use crate::records::recent;
use crate::v4::request::Request;
use crate::v4::subnet_selection;
use replication_ledger::{Binding, BindingState, ClientKey, HostKey, LedgerView, VpnAddress};

/// The hardware type of Ethernet, in `htype` and in a client identifier.
const ETHERNET: u8 = 1;

/// Gives the request the client's other key, if the client is known under that one.
// [H-29] Two different identifiers stay two clients.
pub(crate) fn recognize<V: LedgerView>(
    request: &mut Request<'_>,
    context: &DecisionContext<'_, V>,
    offers: &Offers,
) {
    if let Some(other) = other_key(request)
        && is_known_as(&other, request, context, offers)
    {
        request.client = other;
    }
}

/// True if this is one of the client's two keys.
pub(crate) fn is_own(key: &ClientKey, request: &Request<'_>) -> bool {
    *key == request.client || other_key(request).as_ref() == Some(key)
}

fn other_key(request: &Request<'_>) -> Option<ClientKey> {
    let hardware = &request.hardware;
    let (ETHERNET, &[a, b, c, d, e, f]) = (hardware.htype(), hardware.octets()) else {
        return None;
    };
    let usual = [ETHERNET, a, b, c, d, e, f];
    match request.client.identifier() {
        None => Some(ClientKey::from_identifier(&usual)),
        Some(identifier) => (identifier == usual).then(|| ClientKey::from_hardware(hardware)),
    }
}

fn is_known_as<V: LedgerView>(
    other: &ClientKey,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
    offers: &Offers,
) -> bool {
    let message = request.message;
    let named = Some(message.header.ciaddr).filter(|ciaddr| !ciaddr.is_unspecified());
    let named = named.or_else(|| message.requested_ip_address());
    let holder = request.vpn.zip(named).and_then(|(vpn, ip)| {
        let address = VpnAddress { vpn, ip };
        let lease = context.view.binding(address).filter(|binding| is_lease(binding));
        lease.map(|lease| &lease.client).or_else(|| offers.client_of(address, context.now))
    });
    if let Some(holder) = holder.filter(|holder| *holder == other || **holder == request.client) {
        return holder == other;
    }

    // `Some(true)` for a lease, which counts more than an old record, which counts more than none.
    let (mut of_own, mut of_other) = (None, None);
    let mut link = None;
    for binding in
        recent(context.view.bindings_of_hardware(&request.hardware).filter(|it| it.is_ipv4()))
            .take(SAME_HARDWARE_MAX)
    {
        let address = binding.address;
        let is_here = match *link.get_or_insert_with(|| subnet_selection::select(request, context))
        {
            Some(link) => link.vpn == address.vpn && link.subnet_of(address.ip).is_some(),
            // Without its relay agent, a client of a VPN is found by its address.
            None => Some(address.ip) == named,
        };
        let known = is_here.then(|| is_lease(binding));
        if binding.client == request.client {
            of_own = of_own.max(known);
        } else if binding.client == *other {
            of_other = of_other.max(known);
        }
    }
    match (is_reserved(&request.client, request, context), is_reserved(other, request, context)) {
        _ if of_own == Some(true) || of_other == Some(true) => of_other > of_own,
        (true, _) => false,
        (false, true) => true,
        (false, false) => of_other > of_own,
    }
}

fn is_lease(binding: &Binding) -> bool {
    binding.state == BindingState::Active
}

/// True if a host or a reservation has the identifier of this key.
fn is_reserved<V: LedgerView>(
    key: &ClientKey,
    request: &Request<'_>,
    context: &DecisionContext<'_, V>,
) -> bool {
    let Some((identifier, vpn)) = key.identifier().zip(request.vpn) else { return false };
    context.index.reservation_of_client_identifier(context.settings(), vpn, identifier).is_some()
        || context.view.hosts().with_key(HostKey::ClientIdentifier(identifier)).next().is_some()
}
