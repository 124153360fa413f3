//! Tells the allocator which IPv6 addresses the members have.

use crate::backend::LeaseBackend;
use crate::limits::MEMBERS_READ_EVERY;
use crate::packets::receive::Dispatcher;
use crate::packets::stop::Stop;
use crate::v6::Dhcp6;

/// Follows the list of members until this one stops.
pub(crate) fn watch<P: LeaseBackend>(dispatcher: &Dispatcher<P, Dhcp6>, stop: &Stop) {
    let Dispatcher { service, sockets, .. } = dispatcher;
    while !stop.is_requested() {
        let own = sockets.udp.iter().map(|socket| *socket.local.ip());
        let all = own.chain(service.backend.peer_addresses6().into_values()).collect();
        service.offers.lock().infrastructure.members = all;
        stop.sleep(MEMBERS_READ_EVERY);
    }
}
