//! Follows whether replies may be joined, which depends on the interfaces of this machine.

use crate::limits::{INTERFACES_CHECK_EVERY, STOP_CHECK_EVERY};
use crate::packets::stop::Stop;
use crate::packets::threads::AllSockets;
use crate::targets;
use server_link::{InterfaceChanges, undividing_interface};
use std::os::fd::AsFd;
use std::sync::atomic::Ordering;

/// Checks after each change that the kernel reports, and every [`INTERFACES_CHECK_EVERY`], until
/// the member stops. While in doubt, replies are not joined.
pub(crate) fn watch(sockets: &AllSockets, stop: &Stop) {
    let Ok(changes) = InterfaceChanges::open(STOP_CHECK_EVERY) else { return };
    while !stop.is_requested() {
        let found = undividing_interface();
        let may_join = matches!(found, Ok(None));
        sockets.v6.may_join.store(may_join, Ordering::Relaxed);
        if sockets.v4.may_join.swap(may_join, Ordering::Relaxed) != may_join {
            tracing::debug!(target: targets::SEND, may_join, interface = ?found, "dhcp.joining");
        }
        if stop.wait_for_input(changes.as_fd(), INTERFACES_CHECK_EVERY) {
            changes.wait();
        }
    }
}
