//! Tells the allocator which IPv6 addresses the members have.

use crate::backend::LeaseBackend;
use crate::limits::{MEMBERS_READ_EVERY, STOP_CHECK_EVERY};
use crate::packets::receive::Dispatcher;
use crate::v6::Dhcp6;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// Follows the list of members until this one stops.
pub(crate) fn watch<P: LeaseBackend>(dispatcher: &Dispatcher<P, Dhcp6>, stop: &AtomicBool) {
    let Dispatcher { service, sockets, .. } = dispatcher;
    let mut due = Instant::now();
    while !stop.load(Ordering::Acquire) {
        if Instant::now() >= due {
            due = Instant::now() + MEMBERS_READ_EVERY;
            let own = sockets.udp.iter().map(|socket| *socket.local.ip());
            let all = own.chain(service.backend.peer_addresses6().into_values()).collect();
            service.offers.lock().infrastructure.members = all;
        }
        std::thread::sleep(STOP_CHECK_EVERY);
    }
}
